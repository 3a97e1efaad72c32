/**
 * Writes the entry of a schedule.
 * @module
 */
import type { WrittenEntry } from "../../../daemon/api/entry_changes.ts";
import type { ReplyOf } from "../../../daemon/api/protocol.ts";
import { DEFINITIONS } from "../../../operations/schedules/definition.ts";
import { type DefinitionVersions, encodeVersions } from "../../../operations/schedules/versions.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { writerOf } from "../entries.ts";

/** Writes the entry after `current`. Versions with neither `present` nor `stage` remove the schedule. */
export function writeVersions(
  context: CommandContext,
  { name, current }: { readonly name: string; readonly current: ReplyOf<"entry"> },
  versions: DefinitionVersions,
  signer: Signer | undefined,
): Promise<WrittenEntry> {
  const value = versions.present || versions.stage ? encodeVersions(versions) : undefined;
  return writerOf(context, signer).write(current, { collection: DEFINITIONS, key: name, value });
}
