/**
 * Refuses a roll-out whose target is about to gain a member. The members of a roll-out are fixed when it is sent, so it
 * would pass without that member.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import { readBody } from "../../model/body.ts";
import { matchesTarget, type Target } from "../../model/target.ts";

/** What the origin of a roll-out knows of the changes of tags. */
export interface TagChangeView {
  readonly batches: Pick<Dissemination, "batches" | "progress">;
  readonly peers: Pick<PeerView, "peer">;
}

/** Raises `UsageError` if a member that is up has yet to run a `gcheck tags` of this node that brings it into a target. */
export function requireSettledTags(target: Target, { batches, peers }: TagChangeView): void {
  if (target.where === undefined) return;
  for (const batch of batches.batches()) {
    const awaited = [...batches.progress(batch.id) ?? []].filter(([, it]) => !isSettled(it));
    const body = awaited.length > 0 ? readBody(batch.body) : undefined;
    if (body?.type !== "tags") continue;
    for (const peer of awaited.flatMap(([name]) => peers.peer(name) ?? [])) {
      const tags = new Map(peer.tags);
      for (const { key, value } of body.changes) {
        if (value === undefined) tags.delete(key);
        else tags.set(key, value);
      }
      if (matchesTarget(target, peer) || !matchesTarget(target, { ...peer, tags })) continue;
      throw new UsageError(
        `the roll-out would omit ${peer.name}, whose change of tags is still queued: wait until ` +
          `"gcheck results ${batch.id}" shows its end, or cancel it`,
      );
    }
  }
}
