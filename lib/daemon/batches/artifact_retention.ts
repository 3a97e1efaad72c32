/**
 * Decides when a node can drop the artifacts of a roll-out, long before its batch expires.
 *
 * No member starts without the origin. So only the origin keeps the artifacts for a member that may start
 * much later. The other nodes keep them only while the origin is waiting for a member, or cannot be asked.
 * @module
 */
import { RESULTS_COUNTS } from "../api/origin_results.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { isResumable, isSettled } from "../../gossip/batches/stages.ts";
import type { PeerView } from "../../gossip/batches/types.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { BatchId } from "../../model/id.ts";

/** What `mayDropArtifacts` needs of a node. */
export interface RetainingNode {
  readonly dissemination: Pick<Dissemination, "progress" | "isCancelled">;
  readonly peers: Pick<PeerView, "self" | "peer">;
  readonly calls: Pick<PeerCalls, "call">;
}

/** Whether no member will ask this node for the artifacts of a held batch any more. Never rejects. */
export async function mayDropArtifacts(
  { dissemination, peers, calls }: RetainingNode,
  batchId: BatchId,
  origin: string,
): Promise<boolean> {
  if (dissemination.isCancelled(batchId) || peers.peer(origin) === undefined) return true;
  if (origin === peers.self.name) {
    return [...dissemination.progress(batchId) ?? []].every(([name, progress]) => {
      // A member that went down after its start may still run its part.
      const mayRun = !isSettled(progress) || isResumable(progress) ||
        progress.state === "unreached";
      return !mayRun || peers.peer(name) === undefined;
    });
  }
  const result = await calls.call(origin, RESULTS_COUNTS, { batchIds: [batchId] });
  // An origin that has no counts of the batch starts no further member.
  return result.ok && result.response.every(({ counts }) =>
    counts === undefined ||
    counts.answered + counts.unreached + counts.skipped + counts.refused === counts.targeted
  );
}
