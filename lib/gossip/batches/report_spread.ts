/**
 * Spreads the reports on a batch, so that they do not fill the origin's receive buffer: the push
 * reaches thousands of members within a few milliseconds, and quick checks end at the same time. Each
 * member waits for a random time. If there are many, they send their reports through a few members,
 * which pool them (`relays.ts`): the origin then gets one message for many reports.
 * @module
 */
import type { NodeReference } from "../../base/address.ts";
import type { Batch } from "../../model/batch.ts";
import { matchesTarget, type Target } from "../../model/target.ts";
import type { Random } from "../../base/platform/runtime.ts";
import type { GossipContext } from "./context.ts";
import { idHash } from "./second_phase/digests.ts";
import { textHash } from "./hashes.ts";
import { draw, sample } from "./sample.ts";
import type { Peer } from "./types.ts";

/** The number of reports that fit into Linux's default receive buffer (208 KiB, 2.3 kB a packet). */
const AT_ONCE = 64;
/** The time that an origin needs for one report: up to two packets, each about 0.1 ms of CPU time. */
const REPORT_MS = 0.25;
/** The time that an origin needs for a pooled report: half for handling, half for its share of packets. */
const POOLED_REPORT_MS = 0.06;
/** Reports are pooled from this number on; fewer reach the origin within a tenth of a second anyway. */
const POOLED_FROM = 500;
/** Larger reports are not pooled: only few would fit into a message. */
const POOLED_MAX_BYTES = 1_024;
/**
 * No relay gets more than about this share of the reports. More relays mean fewer reports in each message,
 * and fewer relays mean more work for each.
 */
const LARGEST_SHARE = 1 / 16;
/** The sample size for estimating which share of the members a batch targets. */
const SAMPLE = 100;

/** The delay and the route for the first attempt to send a report. */
export interface ReportWay {
  readonly delayMs: number;
  /** The member that pools the report with others. If absent, the report is sent directly. */
  readonly relay?: NodeReference;
}

/** How this node is to send its report on a batch, with `bytes` of results. */
export function reportWay(
  { peers, random }: Pick<GossipContext, "peers" | "random">,
  { batch: { id, target, held, origin }, bytes }: { readonly batch: Batch; readonly bytes: number },
): ReportWay {
  // No spread is needed for a held batch, because the origin decides when each member starts.
  if (held) return { delayMs: 0 };
  const members = [...peers.peers()].filter(({ state, runsGossipcheck }) =>
    state === "alive" && runsGossipcheck
  );
  if (members.length <= AT_ONCE) return { delayMs: 0 };
  const reports = members.length * targetedShare(members, { target, random });
  const delayMs = random.next() * REPORT_MS * Math.max(0, reports - AT_ONCE);
  if (reports < POOLED_FROM || bytes > POOLED_MAX_BYTES) return { delayMs };
  const others = draw(members, Math.ceil(members.length * LARGEST_SHARE), random)
    .filter(({ name, unverified }) => name !== origin.name && !unverified);
  const relay = leastHash(others, id);
  if (relay === undefined) return { delayMs };
  return { delayMs: random.next() * POOLED_REPORT_MS * reports, relay };
}

/** Estimates which share of the members a batch is for. */
function targetedShare(
  members: readonly Peer[],
  { target, random }: { readonly target: Target; readonly random: Random },
): number {
  if (target.where === undefined && target.nodes === undefined) return 1;
  const some = sample(members, SAMPLE, random);
  return some.filter((peer) => matchesTarget(target, peer)).length / some.length;
}

/**
 * Chooses the member whose name has the lowest hash, which differs for each batch. Nodes that each take a
 * random sample of the same members mostly arrive at the same few.
 */
function leastHash(members: readonly Peer[], batchId: string): NodeReference | undefined {
  const seed = idHash(batchId);
  let least = Infinity;
  let found: NodeReference | undefined;
  for (const { name, address } of members) {
    const hashed = textHash(name, seed);
    if (hashed >= least) continue;
    least = hashed;
    found = { name, address };
  }
  return found;
}
