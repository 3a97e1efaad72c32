/**
 * Writes the entry of a schedule.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import type { WrittenEntry } from "../../../daemon/api/entry_changes.ts";
import type { ReplyOf } from "../../../daemon/api/protocol.ts";
import { decodeDefinition, DEFINITIONS } from "../../../operations/schedules/definition.ts";
import {
  type DefinitionVersions,
  encodeVersions,
  listDefinitions,
} from "../../../operations/schedules/versions.ts";
import { AgentError } from "../../../operations/security/ssh_agent.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { writerOf } from "../entries.ts";

/** Writes the entry after `current`. Versions with neither `present` nor `stage` remove the schedule. */
export async function writeVersions(
  context: CommandContext,
  { name, current }: { readonly name: string; readonly current: ReplyOf<"entry"> },
  versions: DefinitionVersions,
  signer: Signer | undefined,
): Promise<WrittenEntry> {
  const value = versions.present || versions.stage ? encodeVersions(versions) : undefined;
  const change = { collection: DEFINITIONS, key: name, value };
  try {
    return await writerOf(context, signer).write(current, change);
  } catch (error) {
    // A limited key may not sign a previous version that is for other members. Only the daemon knows the limit.
    const isRefusal = error instanceof UsageError && !(error instanceof AgentError);
    if (!(isRefusal && signer && hasChangedTarget(versions))) throw error;
    const rest = { ...versions, previous: undefined, previousNumber: undefined };
    return await writeVersions(context, { name, current }, rest, signer);
  }
}

function hasChangedTarget(versions: DefinitionVersions): boolean {
  if (versions.previous === undefined) return false;
  const { where } = decodeDefinition(versions.previous).target;
  return listDefinitions(versions).every(({ target }) => target.where !== where);
}
