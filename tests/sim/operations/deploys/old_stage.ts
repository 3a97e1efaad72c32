/**
 * The stage without a deployment that an interrupted `apply -batch-size` of 0.13.0 leaves.
 * @module
 */
import { rendezvous } from "../../../../lib/base/rendezvous.ts";
import { encodeContent, entryOf } from "../../../../lib/gossip/replication/entry.ts";
import { decodeDefinition, DEFINITIONS } from "../../../../lib/operations/schedules/definition.ts";
import { decodeVersions, encodeVersions } from "../../../../lib/operations/schedules/versions.ts";

/** Turns a request that replaces a schedule into one that stages the new version on the first of `members`. */
export function toOldStage(request, members: readonly string[]) {
  if (request.type !== "put_entry" || request.entry.collection !== DEFINITIONS) return request;
  const { present: definition, previous, previousNumber } = decodeVersions(request.entry.value);
  const value = encodeVersions({
    present: decodeDefinition(previous),
    presentNumber: previousNumber,
    stage: { definition, nodes: rendezvous(request.entry.key, members).slice(0, 1) },
  });
  return { ...request, entry: entryOf(encodeContent({ ...request.entry, value })) };
}
