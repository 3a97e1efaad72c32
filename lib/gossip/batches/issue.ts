/**
 * Creates a batch from an operator's submission: its id, its sample of members and its stages.
 * @module
 */
import { issueContent, type Order } from "../../model/order.ts";
import { resolveAmount } from "../../model/amount.ts";
import { type Batch, batchOf, lifetimeMs } from "../../model/batch.ts";
import type { MemberProgress } from "../../model/progress.ts";
import { sample } from "./sample.ts";
import { resolveRollout, stageCount } from "../../model/stage_sizes.ts";
import { formatDuration } from "../../base/duration.ts";
import { UsageError } from "../../base/errors.ts";
import { nearWord, withNearest } from "../../base/near_word.ts";
import { BATCH_BODY_MAX_BYTES } from "../../base/limits.ts";
import type { Collection, Peer, PeerView, RestoredCollection, Submission } from "./types.ts";
import { type GossipContext, isGone, mayJoinSoon } from "./context.ts";
import { isPattern } from "../../model/node_patterns.ts";
import { matchesTarget, mustCompile, type Target } from "../../model/target.ts";

/** A batch and the members whose reports it waits for. */
export interface IssuedBatch {
  readonly batch: Batch;
  /** The members and, if there are any, the stages. */
  readonly collection: Collection;
}

/** What is needed to create a batch from an order. */
export type IssueContext = Pick<GossipContext, "peers" | "clock" | "random">;

/** Issues a batch with this node as origin. Raises `UsageError`. */
export function issueBatch(context: GossipContext, submission: Submission): IssuedBatch {
  const { order, limit, rollout } = submission;
  const held = limit !== undefined || rollout !== undefined;
  const batch = order.type === "signed"
    ? signedBatch(context, { order, held })
    : newBatch(context, { ...submission, order, held });
  const { members, leftOut } = chooseMembers(context, { target: batch.target, submission });
  if (rollout === undefined) return { batch, collection: { members, leftOut } };
  const stages = resolveRollout(rollout, members.length);
  const delaysMs = (stageCount(stages, members.length) - 1) * (stages.delayMs ?? 0);
  if (delaysMs >= lifetimeMs(batch)) {
    throw new UsageError(
      `the delays between the stages take ${
        formatDuration(delaysMs)
      }, and the batch expires after ` +
        `${formatDuration(lifetimeMs(batch))}: raise -expires, or lower -stage-delay`,
    );
  }
  if (rollout.healthy === undefined && !rollout.reboots) {
    return { batch, collection: { members, leftOut, rollout: stages } };
  }
  const { peers } = context;
  // Members that are not alive come last, so that they cannot stop a roll-out early. In a reboot,
  // the origin comes just before them.
  const sortKey = (name: string) => {
    if (peers.peer(name)!.state !== "alive") return 2;
    return Number(rollout.reboots === true && name === peers.self.name);
  };
  const sorted = members.toSorted((a, b) => sortKey(a) - sortKey(b));
  return { batch, collection: { members: sorted, leftOut, rollout: stages } };
}

/**
 * Chooses the members that the batch waits for, and those that are left out. Alive members come first. For a
 * held batch their order is random, so that the first stage is a fair sample. Suspect and failed members come
 * last, so that they do not stop a roll-out, and a sample includes them only if there are too few others.
 * Members that have been down for long are left out.
 */
function chooseMembers(
  { peers, random }: GossipContext,
  { target, submission }: { target: Target; submission: Submission },
): Required<Pick<Collection, "members" | "leftOut">> {
  const { limit, rollout, aliveOnly = false } = submission;
  const targeted = listTargeted(peers, target)
    .filter(({ state }) => limit === undefined || state !== "left");
  const listNames = (accept: (peer: Peer) => boolean | undefined) =>
    targeted.filter(accept).map(({ name }) => name);
  const alive = listNames(({ state }) => state === "alive");
  const longDown = listNames(({ isLongDown }) => isLongDown);
  const others = [
    ...listNames(({ state }) => state === "suspect"),
    ...listNames(({ state, isLongDown }) => (state === "dead" || state === "left") && !isLongDown),
    ...longDown,
  ];
  // A batch for only such members cannot pass without them.
  const total = aliveOnly ? alive.length : targeted.length - longDown.length || targeted.length;
  if (total === 0) {
    const which = aliveOnly ? "no member that is alive" : "no member";
    throw new UsageError(`the target names ${which}; list-members shows them all`);
  }
  const count = limit === undefined ? total : resolveAmount(limit, total);
  const isHeld = limit !== undefined || rollout !== undefined;
  const first = isHeld ? sample(alive, count, random) : alive;
  const added = count - first.length;
  return { members: [...first, ...others.slice(0, added)], leftOut: others.slice(added) };
}

/** A batch that this node issues for an operator who did not sign it. */
export function newBatch(
  { peers, clock, random }: IssueContext,
  { order, held, after, precedence }: Submission & {
    order: Order & { type: "unsigned" };
    held: boolean;
  },
): Batch {
  const { body, expiresInMs } = order;
  if (body.length > BATCH_BODY_MAX_BYTES) {
    throw new UsageError(
      `the checks are ${body.length} bytes long; maximum ${BATCH_BODY_MAX_BYTES}: split the file`,
    );
  }
  if (!Number.isSafeInteger(expiresInMs) || expiresInMs < 0) {
    throw new UsageError(`the expiry of ${expiresInMs} ms must be a whole number, 0 for never`);
  }
  const { name: originName, address } = peers.self;
  const content = issueContent(order, { clock, random, originName, held, after, precedence });
  return batchOf({ content, address, signature: new Uint8Array(0) });
}

/** The batch that an operator issued and signed. */
export function signedBatch(
  { peers }: IssueContext,
  { order, held }: { order: Order & { type: "signed" }; held: boolean },
): Batch {
  const { name, address } = peers.self;
  const batch = batchOf({ ...order, address });
  if (batch.origin.name !== name) {
    throw new UsageError(
      `the batch is signed for node ${JSON.stringify(batch.origin.name)}; this is ` +
        `${JSON.stringify(name)}: sign it again`,
    );
  }
  if (batch.held !== held) {
    throw new UsageError("-limit and stages are not as they were signed: sign the batch again");
  }
  return batch;
}

/** The results of a new batch, before any member has answered. */
export function openCollection(
  context: GossipContext,
  { batch, collection }: IssuedBatch,
): RestoredCollection {
  const { members, leftOut = [], ...stages } = collection;
  const progress = (name: string): MemberProgress => {
    const peer = context.peers.peer(name);
    if (peer?.unsupported !== undefined && !isGone(peer)) {
      return { state: "refused", reason: peer.unsupported };
    }
    if (!isGone(peer) || mayJoinSoon(context, peer)) return { state: "pending" };
    return { state: "unreached", memberState: peer?.state ?? "dead" };
  };
  const skipped: MemberProgress = { state: "skipped", reason: "not_alive" };
  return {
    batchId: batch.id,
    target: batch.target,
    held: batch.held,
    members: new Map([
      ...members.map((name) => [name, progress(name)] as const),
      ...leftOut.map((name) => [name, skipped] as const),
    ]),
    ...stages,
  };
}

/** A name without wildcards must name a member: a mistyped one must not look like success. */
function mustNameMembers(peers: PeerView, target: Target): void {
  for (const name of exactNames(target)) {
    const peer = peers.peer(name);
    const shown = JSON.stringify(name);
    if (peer === undefined) {
      const nearest = nearWord(name, [peers.self, ...peers.peers()].map((each) => each.name));
      const problem = withNearest(`no member is named ${shown}`, nearest);
      throw new UsageError(`${problem}; list-members shows all names`, { kind: "unknown_member" });
    }
    if (!takesBatches(peer)) {
      throw new UsageError(`member ${shown} does not run gossipcheck: leave it out of the target`);
    }
  }
}

/**
 * Lists the members that the batch targets, this node included. Alive, suspect and failed members match by
 * their last known tags. A member that has left matches only if it is named without wildcards. Raises
 * `UsageError` for an invalid target.
 */
export function listTargeted(peers: PeerView, target: Target): Peer[] {
  mustCompile(target);
  mustNameMembers(peers, target);
  const exact = new Set(exactNames(target));
  const fits = (peer: Peer): boolean =>
    takesBatches(peer) && matchesTarget(target, peer) &&
    (peer.state !== "left" || exact.has(peer.name));
  return [peers.self, ...peers.peers()].filter(fits);
}

/** Whether a member takes part in batches, even if only to be reported as unsupported. */
function takesBatches({ runsGossipcheck, unsupported }: Peer): boolean {
  return runsGossipcheck || unsupported !== undefined;
}

function exactNames({ nodes = [] }: Target): string[] {
  return [...new Set(nodes)].filter((name) => !isPattern(name));
}
