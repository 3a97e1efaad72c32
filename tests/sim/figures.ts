/**
 * Measurements of simulated clusters, for the tables of `tests/sim/README.md`.
 * @module
 */
import process from "node:process";
import type { DatagramSocket } from "../../lib/base/platform/runtime.ts";
import { LAN_SETTINGS, type SwimSettings } from "../../lib/gossip/swim/config.ts";
import { encodeMessage } from "../../lib/gossip/wire/codec.ts";
import { Envelope } from "../../lib/gossip/wire/envelope.ts";
import {
  type Alive,
  MESSAGE_TYPE,
  type NodeState,
  type PacketMessage,
} from "../../lib/gossip/wire/messages.ts";
import { World, type WorldNode } from "./simulator/world.ts";
import { aliveOf } from "./simulator/recorder.ts";
import { SeededRandom } from "./simulator/time.ts";

/** Figures of a cluster of one size. */
export interface ClusterFigures {
  readonly nodes: number;
  /** Virtual milliseconds until nodes see 99 % of all others on average; all join at once through one. */
  readonly joinedMs: number | undefined;
  /** Packets that a node sends per second at rest. */
  readonly restPackets: number;
  /** Bytes that a node sends per second in packets at rest. */
  readonly restBytes: number;
  /** Rounds of gossip until 99 % of the nodes have a new meta of one node. */
  readonly newsRounds: number;
  /** Number of nodes killed at the same time. */
  readonly killed: number;
  /** Virtual milliseconds until any node suspects the first killed one. */
  readonly firstSuspectedMs: number | undefined;
  /** Virtual milliseconds until 99 % of the other nodes see all killed ones as failed. */
  readonly detectedMs: number | undefined;
  /** Packets that a node sends per second until then. */
  readonly detectPackets: number;
  /** Members declared failed that were alive, in the whole run. */
  readonly falsePositives: number;
  /** The same at each packet loss, one after the other. */
  readonly lossy: readonly LossyFigures[];
}

/** Figures of a cluster that loses packets for a while. */
export interface LossyFigures {
  /** Probability that a packet is lost. */
  readonly loss: number;
  /** Members that are alive and were declared failed. */
  readonly falsePositives: number;
  /** Packets that a node sends per second. */
  readonly packets: number;
}

/** Duration of the measurement at rest. */
const REST_MS = 5_000;
/** Duration of the measurement at each packet loss: more than the timeout of a suspicion. */
const LOSSY_MS = 20_000;
/**
 * What most nodes know. A broadcast may miss a node, which then learns of the change by a push/pull, in
 * a large cluster after minutes.
 */
const MOST = 0.99;

/** Lets a cluster join, rest, spread one change of a meta, and lose some members. */
export async function measureCluster(
  options: { nodes: number; killed: number; seed: number; losses?: readonly number[] },
): Promise<ClusterFigures> {
  const world = new World(options);
  let firstSuspectedAtMs: number | undefined;
  let falsePositives = 0;
  const victims = new Set<string>();
  world.listen(({ event, atMs }) => {
    if (event.type === "member_suspected" && victims.has(event.member.name)) {
      firstSuspectedAtMs ??= atMs;
    }
    if (event.type === "member_failed" && !victims.has(event.member.name)) falsePositives++;
  });
  const nodes = world.addCluster(options.nodes);
  const seen = () => nodes.reduce((sum, { membership }) => sum + membership.size, 0);
  const joined = () => seen() >= MOST * options.nodes ** 2;
  const joinedMs = await world.passUntil(joined, { withinMs: 600_000, stepMs: 250 });
  await world.pass(15_000);
  const before = { ...world.network.traffic };
  await world.pass(REST_MS);
  const rest = { ...world.network.traffic };
  const newsRounds = await spreadNews(world, nodes[0]!) / LAN_SETTINGS.gossipIntervalMs;
  await world.pass(5_000);
  const startMs = world.nowMs;
  const packetsBefore = world.network.traffic.packets;
  for (const node of nodes.slice(-options.killed)) {
    victims.add(node.name);
    node.kill();
  }
  const isAlive = (state: NodeState | undefined) => state === "alive" || state === "suspect";
  const detected = () =>
    most(world.running, (node) => [...victims].every((name) => !isAlive(node.sees(name)?.state)));
  const detectedMs = await world.passUntil(detected, { withinMs: 300_000, stepMs: 250 });
  const detectPackets = (world.network.traffic.packets - packetsBefore) / options.nodes /
    ((world.nowMs - startMs) / 1_000);
  const lossy = await losePackets(world, {
    losses: options.losses ?? [],
    failures: () => falsePositives,
  });
  return {
    nodes: options.nodes,
    joinedMs,
    restPackets: (rest.packets - before.packets) / options.nodes / (REST_MS / 1_000),
    restBytes: (rest.packetBytes - before.packetBytes) / options.nodes / (REST_MS / 1_000),
    newsRounds,
    killed: options.killed,
    firstSuspectedMs: firstSuspectedAtMs && firstSuspectedAtMs - startMs,
    detectedMs,
    detectPackets,
    falsePositives,
    lossy,
  };
}

async function losePackets(
  world: World,
  { losses, failures }: { losses: readonly number[]; failures: () => number },
): Promise<LossyFigures[]> {
  const figures: LossyFigures[] = [];
  for (const loss of losses) {
    const [packets, failed] = [world.network.traffic.packets, failures()];
    world.network.quality = { ...world.network.quality, loss };
    await world.pass(LOSSY_MS);
    const sent = world.network.traffic.packets - packets;
    const perSecond = sent / world.running.length / (LOSSY_MS / 1_000);
    figures.push({ loss, falsePositives: failures() - failed, packets: perSecond });
  }
  return figures;
}

function most(nodes: readonly WorldNode[], holds: (node: WorldNode) => boolean): boolean {
  return nodes.filter(holds).length >= MOST * nodes.length;
}

async function spreadNews(world: World, from: WorldNode): Promise<number> {
  const meta = new Uint8Array([1, 2, 3]);
  const others = world.running.filter((node) => node !== from);
  from.membership.updateMeta(meta);
  const told = () => most(others, (node) => node.sees(from.name)?.meta.length === meta.length);
  return await world.passUntil(told, { withinMs: 60_000, stepMs: 20 }) ?? Infinity;
}

/** Figures of a cluster of live members with packet loss. */
export interface LossFigures {
  /** Probability that a packet is lost. */
  readonly loss: number;
  /** Number of suspicions, the sum of all observers. */
  readonly suspicions: number;
  /** Members declared failed because the observer's own suspicion timed out. */
  readonly declared: number;
  /** Members seen as failed, whichever node declared them. */
  readonly believed: number;
  /** Packets that a node sends per second. */
  readonly packets: number;
}

/** Runs a cluster with packet loss in both directions for `durationMs`; TCP is delayed instead. */
export async function measureLoss(
  options: { nodes: number; loss: number; durationMs: number; seed: number },
): Promise<LossFigures> {
  const { nodes, loss, durationMs } = options;
  const world = new World(options);
  world.addCluster(nodes);
  await world.passUntil(() => world.converged(), { withinMs: 60_000 });
  const counts = { suspicions: 0, declared: 0, believed: 0 };
  world.listen(({ node, event }) => {
    if (event.type === "member_suspected") counts.suspicions++;
    if (event.type !== "member_failed") return;
    counts.believed++;
    if (event.by === node.name) counts.declared++;
  });
  world.network.quality = { loss, delayMs: 1, jitterMs: 1, duplicate: 0 };
  const before = world.network.traffic.packets;
  await world.pass(durationMs);
  const sent = world.network.traffic.packets - before;
  return { loss, ...counts, packets: sent / nodes / (durationMs / 1_000) };
}

/** Figures of a cluster with slow members: the experiment of the Lifeguard paper. */
export interface SlowFigures {
  /** Whether local health and shrinking suspicions were on. */
  readonly lifeguard: boolean;
  /** Number of times that a healthy member was declared failed. */
  readonly falsePositives: number;
  /** Number of times that any member was declared failed. */
  readonly failures: number;
}

/** Runs a cluster of which some members stop for seconds, repeatedly. */
export async function measureSlow(
  options: { nodes: number; slow: number; lifeguard: boolean; seed: number },
): Promise<SlowFigures> {
  const settings: SwimSettings = options.lifeguard
    ? LAN_SETTINGS
    : { ...LAN_SETTINGS, awarenessMaxMultiplier: 1, suspicionMaxTimeoutMult: 1 };
  const world = new World({ seed: options.seed, settings });
  const nodes = world.addCluster(options.nodes);
  await world.passUntil(() => world.converged(), { withinMs: 120_000 });
  const slow = nodes.slice(0, options.slow);
  const counts = { falsePositives: 0, failures: 0 };
  world.listen(({ node, event }) => {
    if (event.type !== "member_failed" || event.by !== node.name) return;
    counts.failures++;
    if (!slow.some(({ name }) => name === event.member.name)) counts.falsePositives++;
  });
  const untilMs = world.nowMs + 120_000;
  while (world.nowMs < untilMs) {
    for (const { host } of slow) {
      if (world.random.chance(0.2)) host.pause(500 + 15_500 * world.random.next());
    }
    await world.pass(1_000);
  }
  return { lifeguard: options.lifeguard, ...counts };
}

/** Figures of the processor time of one node. */
export interface FlatnessFigures {
  /** Members of its cluster. */
  readonly members: number;
  /** Processor time in microseconds for each virtual second. */
  readonly microsPerSecond: number;
  /** Bytes sent per second; in a large cluster each broadcast is sent more often. */
  readonly bytesPerSecond: number;
}

/**
 * Measures the processor time of one node per virtual second: it is pinged and receives gossip at the
 * rate of a real cluster, which does not depend on its size, and probes and gossips itself. Push/pulls
 * are left out: they grow with the cluster and become rarer with it.
 */
export async function measureFlatness(members: number): Promise<FlatnessFigures> {
  const settings = { ...LAN_SETTINGS, pushPullIntervalMs: 1e12, tcpCheckEvery: 0 };
  const world = new World({ seed: 1, settings });
  const { membership } = world.addNode({ name: "me" });
  const envelope = new Envelope({
    label: "",
    keyring: undefined,
    random: new SeededRandom(1),
    compress: false,
  });
  const hear = (...messages: readonly PacketMessage[]) => {
    const parts = messages.map((message) => encodeMessage(message));
    membership.receivePacket(peer(1).address, envelope.sealPacket(parts));
  };
  let sentBytes = 0;
  for (let number = 1; number < members; number++) {
    const { address } = peer(number);
    const socket = world.network.addHost(address).start().listenDatagrams(address);
    socket.onDatagram = ({ bytes }) => {
      sentBytes += bytes.length;
      answer(socket, { bytes, envelope });
    };
    hear(peer(number));
  }
  const source = { name: peer(1).name, address: peer(1).address };
  let changes = 0;
  const liveSecond = async () => {
    hear({ type: "ping", sequence: changes, targetName: "me", source });
    // Ten members change, and the node receives each change from three peers.
    for (let heard = 0; heard < 30; heard++) {
      const change = changes + heard % 10;
      const incarnation = 2 + Math.floor(change / (members - 1));
      hear({ ...peer(1 + change % (members - 1)), incarnation });
    }
    changes += 10;
    await world.pass(1_000);
  };
  // The first round warms up; the best of the others is disturbed least by other programs.
  let bestMicros = Infinity;
  for (let round = 0; round < 6; round++) {
    const before = process.cpuUsage();
    for (let second = 0; second < SECONDS; second++) await liveSecond();
    const { user, system } = process.cpuUsage(before);
    if (round > 0) bestMicros = Math.min(bestMicros, user + system);
  }
  const bytesPerSecond = sentBytes / (6 * SECONDS);
  return { members, microsPerSecond: bestMicros / SECONDS, bytesPerSecond };
}

const SECONDS = 300;

/** Answers a packet if its first message is a ping; ignores its other messages. */
function answer(socket: DatagramSocket, packet: { bytes: Uint8Array; envelope: Envelope }): void {
  const { bytes, envelope } = packet;
  const start = bytes[0] === MESSAGE_TYPE.hasCrc ? 5 : 0;
  const compound = bytes[start] === MESSAGE_TYPE.compound;
  const first = compound ? start + 2 + 2 * (bytes[start + 1] ?? 0) : start;
  if (bytes[first] !== MESSAGE_TYPE.ping) return;
  const [ping] = envelope.openPacket(bytes);
  if (ping?.type !== "ping" || ping.source === undefined) return;
  const ack = encodeMessage({ type: "ack", sequence: ping.sequence, payload: new Uint8Array() });
  socket.send(ping.source.address, envelope.sealPacket([ack]));
}

function peer(number: number): Alive {
  const address = { host: `10.1.${number >> 8}.${number & 255}`, port: 7946 };
  return aliveOf(number, { address });
}
