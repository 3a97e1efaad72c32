/**
 * A network in virtual time: it carries packets and TCP connections between hosts, loses, delays and
 * reorders them, and cuts links. It knows no protocol.
 * @module
 */
import { isLoopback } from "../../../lib/base/address.ts";
import type { Address, Datagram } from "../../../lib/base/platform/runtime.ts";
import type { Capacity } from "./capacity.ts";
import { VirtualHost, type VirtualProcess } from "./host.ts";
import { RETRANSMIT_MS, RETRANSMITS_MAX, VirtualStream } from "./streams.ts";
import { Schedule, SeededRandom } from "./time.ts";

/** The quality of a link in one direction. */
export interface LinkQuality {
  /** Probability that a packet is lost; TCP is delayed instead. */
  readonly loss: number;
  /** Delay of every packet. */
  readonly delayMs: number;
  /** Highest random delay on top; packets are reordered if it exceeds the time between them. */
  readonly jitterMs: number;
  /** Probability that a packet arrives twice. */
  readonly duplicate: number;
}

/** A connection to open. */
export interface DialRequest {
  readonly to: Address;
  readonly timeoutMs: number;
  /** Called once if the connection is open, else `failed` is called once. */
  readonly opened: (stream: VirtualStream) => void;
  readonly failed: (reason: string) => void;
}

/** Counters of what went over the network. */
export interface Traffic {
  /** Packets sent. */
  packets: number;
  /** Bytes in packets. */
  packetBytes: number;
  largestPacketBytes: number;
  /** Connections that were tried. */
  streams: number;
  /** Bytes written on connections, in both directions. */
  streamBytes: number;
}

/** A slow link loses a packet that would wait longer than this behind others. */
const SLOW_LINK_BUFFER_MS = 300;
/** A smaller write fits in one segment. */
const SLOW_LINK_SEGMENT_BYTES = 1_400;

/** The link over which a host receives at a limited rate. */
interface SlowLink {
  readonly bytesPerMs: number;
  /** When it has carried all that was sent. */
  freeAtMs: number;
  /** When it has carried all packets. */
  packetsAtMs: number;
}

/** All hosts and the links between them. Hosts are told apart by their IP addresses. */
export class VirtualNetwork {
  /** The events to come. */
  readonly schedule = new Schedule();
  /** Randomness of the network alone. */
  readonly random: SeededRandom;
  /** Counted since the start. */
  readonly traffic: Traffic = {
    packets: 0,
    packetBytes: 0,
    largestPacketBytes: 0,
    streams: 0,
    streamBytes: 0,
  };
  /** The quality of all links. */
  quality: LinkQuality = { loss: 0, delayMs: 0.5, jitterMs: 0.5, duplicate: 0 };
  /** What each host can send and receive. Default: as much as comes, at once. */
  capacity: Capacity | undefined;
  readonly #hosts = new Map<string, VirtualHost>();
  readonly #cut = new Set<string>();
  readonly #cutPackets = new Set<string>();
  readonly #cutStreams = new Set<string>();
  /** By link: the size of the largest packet that it carries. */
  readonly #maxBytes = new Map<string, number>();
  #maxDatagramBytes = Infinity;
  /** By host. */
  readonly #slowLinks = new Map<string, SlowLink>();

  /** Has no hosts yet. */
  constructor(options: { readonly seed: number }) {
    this.random = new SeededRandom(`network ${options.seed}`);
  }

  /** Adds a host, on which no process runs yet. */
  addHost(address: Address): VirtualHost {
    const host = new VirtualHost({ network: this, address });
    this.#hosts.set(address.host, host);
    return host;
  }

  /** Removes a host; its process has ended. */
  removeHost(address: Address): void {
    this.#hosts.delete(address.host);
  }

  /** The host at an address. */
  hostAt(address: Address): VirtualHost | undefined {
    return this.#hosts.get(address.host);
  }

  /** Cuts one direction of a link. */
  cut(from: Address, to: Address): void {
    this.#cut.add(link(from, to));
  }

  /** Cuts all links between hosts of different groups; links that were cut before stay cut. */
  partition(groups: readonly (readonly Address[])[]): void {
    for (const one of groups) {
      for (const other of groups) {
        if (one === other) continue;
        for (const from of one) for (const to of other) this.cut(from, to);
      }
    }
  }

  /** Lets a host receive what is sent to another address too, as NAT with a forwarded port does. */
  forward(from: Address, to: VirtualHost): void {
    this.#hosts.set(from.host, to);
  }

  /** Loses all packets from and to a host; TCP works. */
  cutPackets(host: Address): void {
    this.#cutPackets.add(host.host);
  }

  /** Loses all of TCP from and to a host; packets pass. */
  cutStreams(host: Address): void {
    this.#cutStreams.add(host.host);
  }

  /**
   * Loses larger packets between a host and others, as a tunnel does that sends no ICMP. A connection
   * stalls at its first such segment. `Infinity` ends that; `heal` does not.
   */
  limitPackets(host: Address, others: readonly Address[], maxBytes: number): void {
    for (const key of others.flatMap((other) => [link(host, other), link(other, host)])) {
      if (maxBytes === Infinity) this.#maxBytes.delete(key);
      else this.#maxBytes.set(key, maxBytes);
    }
  }

  /** Loses all UDP packets with a larger payload, as a tunnel does that clamps only TCP's segments. */
  limitDatagrams(maxBytes: number): void {
    this.#maxDatagramBytes = maxBytes;
  }

  /**
   * Limits the rate at which a host receives. Large writes arrive one after the other, even if their
   * connections were closed. Packets and small writes overtake them.
   */
  limitRate(host: Address, bytesPerMs: number): void {
    this.#slowLinks.set(host.host, { bytesPerMs, freeAtMs: 0, packetsAtMs: 0 });
  }

  /** For connections: the time until a slow link has carried these bytes to a host. */
  transferMs(to: Address, bytes: number): number {
    const slow = this.#slowLinks.get(to.host);
    if (slow === undefined) return 0;
    const { nowMs } = this.schedule;
    slow.freeAtMs = Math.max(slow.freeAtMs, nowMs) + bytes / slow.bytesPerMs;
    return bytes < SLOW_LINK_SEGMENT_BYTES ? bytes / slow.bytesPerMs : slow.freeAtMs - nowMs;
  }

  /** Whether a link carries a packet of this size. */
  fits(from: Address, to: Address, bytes: number): boolean {
    return this.#maxBytes.size === 0 || bytes <= (this.#maxBytes.get(link(from, to)) ?? Infinity);
  }

  /** Restores everything that was cut. */
  heal(): void {
    this.#cut.clear();
    this.#cutPackets.clear();
    this.#cutStreams.clear();
  }

  /** Carries one packet, or loses it. */
  carry(from: Address, packet: { readonly to: Address; readonly bytes: Uint8Array }): void {
    const { traffic, quality, random } = this;
    const { to, bytes } = packet;
    traffic.packets++;
    traffic.packetBytes += bytes.length;
    traffic.largestPacketBytes = Math.max(traffic.largestPacketBytes, bytes.length);
    const copies = random.chance(quality.duplicate) ? 2 : 1;
    if (!this.#packetsPass(from, to) || !this.fits(from, to, bytes.length)) return;
    if (bytes.length > this.#maxDatagramBytes) return;
    for (let copy = 0; copy < copies; copy++) {
      if (random.chance(quality.loss)) continue;
      // The receiver may keep or change the bytes.
      const own = copy === 0 ? bytes : bytes.slice();
      const leaveMs = this.#leaveMs(from, bytes.length) + this.#queuePacket(to, bytes.length);
      if (leaveMs === Infinity) continue;
      this.schedule.after(leaveMs + this.#legMs(), () => this.#arrive(to, { from, bytes: own }));
    }
  }

  /** Opens a connection. Calls back later, never from inside this call. */
  dial(process: VirtualProcess, { to, timeoutMs, opened, failed }: DialRequest): void {
    this.traffic.streams++;
    const from = process.host.address;
    const fail = (afterMs: number, reason: string) =>
      this.schedule.after(Math.min(afterMs, timeoutMs), () => process.input(() => failed(reason)));
    const noAnswer = `no answer within ${Math.round(timeoutMs)} ms`;
    if (!this.streamsPass(from, to)) return void fail(timeoutMs, noAnswer);
    const connectMs = this.reliableLegMs() + this.reliableLegMs();
    if (connectMs >= timeoutMs) return void fail(timeoutMs, noAnswer);
    const open = () => {
      const server = isLoopback(to.host) ? process.host.process : this.hostAt(to)?.process;
      const listener = server?.listener(to.port);
      if (server === undefined || listener === undefined) return failed("connection refused");
      const local = { host: from.host, port: process.freePort() };
      opened(VirtualStream.between({ process, local }, { process: server, listener, to }));
    };
    this.schedule.after(connectMs, () => process.input(open));
  }

  /** For connections: whether TCP gets from one host to the other and back. */
  streamsPass(from: Address, to: Address): boolean {
    // To name a link takes longer than all else.
    if (this.#cut.size === 0 && this.#cutStreams.size === 0) return true;
    return !this.#cut.has(link(from, to)) && !this.#cut.has(link(to, from)) &&
      !this.#cutStreams.has(from.host) && !this.#cutStreams.has(to.host);
  }

  /** For connections: hands what has arrived to a process, in its turn. */
  deliver(process: VirtualProcess, handle: () => void): void {
    const { capacity, schedule } = this;
    if (capacity === undefined) return process.input(handle);
    const waitMs = process.host.queues.handleMs(schedule.nowMs, capacity.segmentMs);
    schedule.after(waitMs, () => process.input(handle));
  }

  /**
   * For connections: the time from one host to the other. TCP does not lose anything; each lost packet
   * costs a retransmission timeout, doubled each time. `Infinity` if TCP gives up.
   */
  reliableLegMs(): number {
    let ms = this.#legMs();
    for (let attempt = 0; attempt < RETRANSMITS_MAX; attempt++) {
      if (!this.random.chance(this.quality.loss)) return ms;
      ms += RETRANSMIT_MS * 2 ** attempt;
    }
    return Infinity;
  }

  /** The time until a slow link has carried a packet to a host; `Infinity` if it is lost. */
  #queuePacket(to: Address, bytes: number): number {
    const slow = this.#slowLinks.get(to.host);
    if (slow === undefined) return 0;
    const { nowMs } = this.schedule;
    if (slow.packetsAtMs > nowMs + SLOW_LINK_BUFFER_MS) return Infinity;
    slow.packetsAtMs = Math.max(slow.packetsAtMs, nowMs) + bytes / slow.bytesPerMs;
    slow.freeAtMs = Math.max(slow.freeAtMs, nowMs) + bytes / slow.bytesPerMs;
    return slow.packetsAtMs - nowMs;
  }

  #leaveMs(from: Address, bytes: number): number {
    const { capacity, schedule } = this;
    if (capacity === undefined) return 0;
    return this.hostAt(from)?.queues.leaveMs(schedule.nowMs, { bytes, capacity }) ?? 0;
  }

  #arrive(to: Address, datagram: Datagram): void {
    const { capacity, schedule } = this;
    const host = this.hostAt(to);
    const process = host?.process;
    if (host === undefined || process === undefined) return;
    const handle = () => process.input(() => process.datagramSocket(to.port)?.arrived(datagram));
    if (capacity === undefined) return handle();
    const waitMs = host.queues.packetMs(schedule.nowMs, capacity);
    if (waitMs === undefined) return;
    schedule.after(waitMs, () => {
      host.queues.handled();
      handle();
    });
  }

  #packetsPass(from: Address, to: Address): boolean {
    if (this.#cut.size > 0 && this.#cut.has(link(from, to))) return false;
    if (this.#cutPackets.size === 0) return true;
    return !this.#cutPackets.has(from.host) && !this.#cutPackets.has(to.host);
  }

  #legMs(): number {
    return this.quality.delayMs + this.random.next() * this.quality.jitterMs;
  }
}

function link(from: Address, to: Address): string {
  return `${from.host}>${to.host}`;
}
