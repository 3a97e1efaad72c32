/**
 * Finds the queued changes of tags that would add a member to a target. The members of a roll-out are fixed when it is
 * sent, so it would pass without that member.
 * @module
 */
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { optional, row } from "../../base/msgpack_codec.ts";
import type { Batch } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID } from "../../model/id_codec.ts";
import { MEMBER } from "../../model/schedule_codec.ts";
import { matchesTarget, TARGET, type Target } from "../../model/target.ts";

/** A larger batch is no change of tags, and is not decoded. */
const TAGS_BODY_MAX_BYTES = 64 * 1024;
/** How long a roll-out waits for the origin of a change of tags. */
const ANSWER_MS = 2_000;

interface TagQuestion {
  readonly id: BatchId;
  readonly target: Target;
}

/** Asks the origin of a change of tags for a member that has yet to run it, and would then enter a target. */
const QUEUED_TAGS: Method<TagQuestion, { readonly member?: string | undefined }> = {
  name: "batch.queued_tags",
  request: row({ id: BATCH_ID, target: TARGET }),
  response: row({ member: optional(MEMBER) }),
};

/** What a node knows of the changes of tags. */
export interface TagChangeView {
  readonly batches: Pick<Dissemination, "batch" | "batches" | "progress">;
  readonly peers: PeerView;
}

/** Answers other nodes about the changes of tags that this one has sent. */
export function serveQueuedTags(calls: Pick<PeerCalls, "serve">, view: TagChangeView): void {
  calls.serve(QUEUED_TAGS, (question) => ({ member: findAwaited(question, view) }));
}

/** Why a roll-out to a target must wait; undefined if it need not. An origin that does not answer is skipped. */
export async function describeQueuedTags(
  target: Target,
  view: TagChangeView,
  calls: Pick<PeerCalls, "call">,
): Promise<string | undefined> {
  const changes = [...view.batches.batches()]
    .filter((batch) => listEntering(batch, target, view).length > 0);
  const reasons = await Promise.all(changes.map(async ({ id, origin }) => {
    const question = { id, target };
    const answer = origin.name === view.peers.self.name
      ? { ok: true, response: { member: findAwaited(question, view) } }
      : await calls.call(origin.name, QUEUED_TAGS, question, ANSWER_MS);
    const member = answer.ok ? answer.response.member : undefined;
    return member && `the roll-out would omit ${member}, whose change of tags is still queued: ` +
        `wait until "gcheck results ${id}" shows its end, or cancel it`;
  }));
  return reasons.find(Boolean);
}

/** Only the origin of a batch knows which members have yet to run it. */
function findAwaited({ id, target }: TagQuestion, view: TagChangeView): string | undefined {
  const batch = view.batches.batch(id);
  return batch && listEntering(batch, target, view).find((name) => {
    const progress = view.batches.progress(id)?.get(name);
    return progress !== undefined && !isSettled(progress);
  });
}

/** The members that a batch would bring into a target, if it changed their present tags. */
function listEntering(batch: Batch, target: Target, { peers }: TagChangeView): string[] {
  const body = batch.body.length <= TAGS_BODY_MAX_BYTES ? readBody(batch.body) : undefined;
  if (body?.type !== "tags") return [];
  return [peers.self, ...peers.peers()].filter((peer) => {
    if (!matchesTarget(batch.target, peer) || matchesTarget(target, peer)) return false;
    const tags = new Map(peer.tags);
    for (const { key, value } of body.changes) {
      if (value === undefined) tags.delete(key);
      else tags.set(key, value);
    }
    return matchesTarget(target, { ...peer, tags });
  }).map(({ name }) => name);
}
