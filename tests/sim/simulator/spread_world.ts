/**
 * Members that spread artifacts with the shipped classes, on uplinks of a given rate and in virtual time.
 * A chunk has a few bytes, and takes the time of a whole one.
 * @module
 */
import { StreamError } from "../../../lib/base/errors.ts";
import type { BulkChannel, BulkService } from "../../../lib/gossip/streams/bulk_streams.ts";
import type { PeerCalls } from "../../../lib/gossip/transport/peer_calls.ts";
import { type ArtifactNaming, Artifacts } from "../../../lib/operations/artifacts/artifacts.ts";
import { CHUNK_FRAME } from "../../../lib/operations/artifacts/methods.ts";
import {
  CHUNK_BYTES,
  digestOfChunk,
  encodeIndex,
  encodeRoot,
} from "../../../lib/model/artifact.ts";
import { MemoryChunkFiles } from "../../support/fakes/memory_folders.ts";
import { Schedule } from "./time.ts";

/** 100 Mbit/s. */
export const UPLINK_BYTES_PER_MS = 12_500;
const DELAY_MS = 1;
/** The size of the data of a chunk here. */
export const DATA_BYTES = 9;

/** One member. */
export class SpreadMember {
  readonly handlers = new Map<string, (request: never, from: string) => unknown>();
  readonly channels = new Set<BulkChannel>();
  readonly files = new MemoryChunkFiles();
  readonly logged: string[] = [];
  artifacts!: Artifacts;
  isUp = true;
  hasJoined = true;
  bytesPerMs = UPLINK_BYTES_PER_MS;
  freeBytes = Infinity;
  sentChunks = 0;
  busyUntilMs = 0;
  onSend = () => {};

  constructor(readonly name: string) {}

  kill(): void {
    this.isUp = false;
    this.artifacts.close();
    for (const channel of this.channels) channel[Symbol.dispose]();
  }
}

/** A cluster whose members all know the same batches and schedules. */
export class SpreadWorld {
  readonly time = new Schedule();
  readonly members: SpreadMember[] = [];
  readonly #byName = new Map<string, SpreadMember>();
  namings: ArtifactNaming[] = [];

  constructor(size: number, readonly maxBytes = Infinity) {
    for (let index = 0; index < size; index++) this.add();
  }

  add(): SpreadMember {
    const member = new SpreadMember(`n${this.members.length}`);
    const serve = ({ name }, handler) => void member.handlers.set(name, handler);
    const ask = async (to: string, name: string, request: unknown) => {
      await this.#delay(DELAY_MS);
      const peer = this.#byName.get(to)!;
      if (!peer.isUp) return undefined;
      const response = await peer.handlers.get(name)!(request as never, member.name);
      await this.#delay(DELAY_MS);
      return { peer, response };
    };
    const call = async (to, { name }, request) => {
      const answer = await ask(to, name, request);
      return answer
        ? { ok: true, response: answer.response }
        : { ok: false, failure: "unanswered" };
    };
    const open = async (to, { name }, request) => {
      const answer = await ask(to, name, request);
      if (!answer?.response || !answer.peer.isUp) return undefined;
      const [near, far] = this.#connect(member, answer.peer);
      answer.response(far).catch(() => {});
      return near;
    };
    member.artifacts = new Artifacts({
      self: member.name,
      clock: { nowMs: () => this.time.nowMs, wallMs: () => this.time.nowMs },
      timers: { after: (ms, callback) => this.time.after(ms, callback) },
      log: { write: (_, event) => member.logged.push(event) },
      calls: { serve, call } as PeerCalls,
      bulk: { serve, open } as BulkService,
      files: member.files,
      maxBytes: this.maxBytes,
      fileSystem: () => Promise.resolve({ totalBytes: 0, availableBytes: member.freeBytes }),
      others: () =>
        this.members.filter((each) => member.hasJoined && each.isUp && each !== member)
          .map(({ name }) => name),
      knowsMembers: () => member.hasJoined,
      namings: () => this.namings,
    });
    this.members.push(member);
    this.#byName.set(member.name, member);
    return member;
  }

  /** Gives the first member an artifact, and names it to all. Resolves with the digests of its data. */
  async publish(count: number, { seed = 0, isLasting = false } = {}) {
    const data = Array.from(
      { length: count },
      (_, index) => new TextEncoder().encode(`${seed}:${index}`.padEnd(DATA_BYTES)),
    );
    const digests = data.map(digestOfChunk);
    const index = encodeIndex(digests.map((digest) => ({ digest, size: DATA_BYTES })));
    const root = encodeRoot({ type: "file", parts: 0, index: [digestOfChunk(index)] });
    for (const chunk of [...data, index, root]) await this.members[0]!.artifacts.upload(chunk);
    const artifact = { list: digestOfChunk(root), size: count * CHUNK_BYTES };
    this.namings.push({ artifact, origin: "n0", targets: () => true, isLasting });
    for (const { artifacts, isUp } of this.members) if (isUp) artifacts.refresh();
    return { artifact, digests };
  }

  /** Lets members pull. Resolves with the seconds that each took, or with its error. */
  async pull({ artifact, digests }, members = this.members.slice(1)): Promise<(number | string)[]> {
    const [startMs, signal] = [this.time.nowMs, new AbortController().signal];
    let ends: (number | string)[] | undefined;
    void Promise.all(members.map(({ artifacts }) =>
      artifacts.pull(artifact, digests, { signal })
        .then(() => (this.time.nowMs - startMs) / 1_000, ({ message }) => message)
    )).then((all) => {
      ends = all;
    });
    while (ends === undefined) await this.pass(100);
    return ends;
  }

  pass(ms: number): Promise<void> {
    return this.time.passSettled(ms);
  }

  #delay(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.after(ms, resolve));
  }

  #connect(...ends: [SpreadMember, SpreadMember]): BulkChannel[] {
    const inboxes = ends.map(() => ({ frames: [], wake() {} }));
    let isClosed = false;
    return ends.map((member, side) => {
      const [own, other] = [inboxes[side], inboxes[1 - side]];
      const channel: BulkChannel = {
        send: async (kind, data = new Uint8Array()) => {
          const frame = { kind, data: data.slice() };
          if (side === 1 && kind === CHUNK_FRAME.chunk && data.length === DATA_BYTES) {
            member.busyUntilMs = Math.max(member.busyUntilMs, this.time.nowMs) +
              CHUNK_BYTES / member.bytesPerMs;
            await this.#delay(member.busyUntilMs - this.time.nowMs);
            member.sentChunks++;
            member.onSend();
          }
          if (isClosed) throw new StreamError("closed");
          this.time.after(DELAY_MS, () => {
            other.frames.push(frame);
            return other.wake();
          });
        },
        async sendEach(kind, contents) {
          for (const data of contents) await channel.send(kind, data);
        },
        async receive() {
          while (own.frames.length === 0 && !isClosed) {
            await new Promise((wake) => {
              own.wake = wake;
            });
          }
          if (isClosed) throw new StreamError("closed");
          return own.frames.shift();
        },
        [Symbol.dispose]() {
          isClosed = true;
          for (const { wake } of inboxes) wake();
        },
      };
      member.channels.add(channel);
      return channel;
    });
  }
}
