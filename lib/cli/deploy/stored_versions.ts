/**
 * Stores the old and the new versions of a deployment, and reads them for a rollback.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { type Entry, VALUE_MAX_BYTES } from "../../gossip/replication/entry.ts";
import {
  decodeStoredVersion,
  encodeStoredVersion,
  listStoredKeys,
  makeVersionKey,
  VERSIONS,
} from "../../operations/deployments/versions.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import { listArtifacts } from "../../model/artifact.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { diffOverrides } from "../../operations/schedules/overrides.ts";
import { verifyStored } from "../access/stored_entries.ts";
import { pollUntil } from "../poll.ts";
import { warn } from "../safety_checks.ts";
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { writerOf } from "../commands/entries.ts";
import type { Plan, Stored } from "../commands/schedules/schedule_plan.ts";
import type { PlannedVariables } from "./changed_variables.ts";
import type { DeploymentSession } from "./session.ts";
import { type Deployment, VERSIONS_STORED } from "../../operations/deployments/record.ts";

const READ_TIMEOUT_MS = 7_000;
const READ_PAUSE_MS = 1_000;

/** The key of a version of a stored schedule. */
export function findKey({ name, current }: Stored, definition: Definition): string {
  return makeVersionKey(name, current.entry?.removals ?? 0, definition);
}

/**
 * Stores the versions that the record names and the cluster lacks. Without room, the deployment goes on. It skips
 * the unchanged versions of the `last` deployment, which has stored them.
 */
export async function storeVersions(
  { context, signer, deployment }: DeploymentSession,
  { edits, variables }: {
    readonly edits: readonly { readonly plan: Plan }[];
    readonly variables: ReadonlyMap<string, PlannedVariables>;
  },
  last: Deployment | undefined,
): Promise<void> {
  for (const [index, { plan: { name, versions, next } }] of edits.entries()) {
    const { oldKey, newKey } = deployment.steps[index]!;
    const lastKey = last?.state === "committed" ? findStep(last, name)?.newKey : undefined;
    const isSame = diffOverrides(versions.present?.overrides, next.present?.overrides).length === 0;
    if (oldKey === newKey && newKey === lastKey && isSame) continue;
    for (const [key, definition] of new Map([[oldKey, versions.present], [newKey, next.present]])) {
      const current = key && await apiOf(context).entry(VERSIONS, key);
      if (!key || !current || !isOutdated(current.entry, definition!)) continue;
      const value = encodeStoredVersion(
        definition!,
        key === newKey ? variables.get(name)?.values : undefined,
      );
      try {
        if (value.length > VALUE_MAX_BYTES) throw new UsageError("it is too large");
        await writerOf(context, signer).write(current, { collection: VERSIONS, key, value });
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        warn(
          context,
          `a version of schedule ${name} is not stored for "gcheck rollback": ${error.message}`,
        );
      }
    }
  }
}

/** Whether a version must be stored. Its key does not cover its values of `-var`, so the latest ones count. */
function isOutdated(entry: Entry | undefined, { overrides }: Definition): boolean {
  if (entry === undefined) return true;
  const stored = overrides && decodeStoredVersion(entry);
  return !!stored && diffOverrides(stored.overrides, overrides).length > 0;
}

/**
 * Reads a version, unless it is gone. If the deployments in `all` say that it is stored, this waits a little for
 * a daemon that has just joined.
 */
export async function readVersion(
  context: CommandContext,
  stored: Stored,
  { key, all }: { readonly key: string; readonly all: readonly Deployment[] },
): Promise<Definition | undefined> {
  const { present } = stored.versions;
  if (present && !stored.current.hidden && findKey(stored, present) === key) return present;
  const isStored = listStoredKeys(all, () => stored.current.entry?.removals ?? 0).has(key);
  const { entry } = await pollUntil(context, {
    read: () => apiOf(context).entry(VERSIONS, key),
    isDone: ({ entry }) => decodeStoredVersion(entry) !== undefined,
    timeoutMs: isStored ? READ_TIMEOUT_MS : 0,
    intervalMs: READ_PAUSE_MS,
  });
  const definition = decodeStoredVersion(entry);
  if (definition === undefined || findKey(stored, definition) !== key) return undefined;
  const subject = `version of schedule ${stored.name}`;
  await verifyStored(context, entry, {
    collection: VERSIONS,
    key,
    subject,
    decode: () => definition,
  });
  return definition;
}

/** Resolves with the result of `readVersion`. Raises `UsageError` if it, or one of its artifacts, is gone. */
export async function requireVersion(
  context: CommandContext,
  name: string,
  definition: Definition | undefined,
): Promise<Definition> {
  const refuse = (why: string) =>
    new UsageError(
      `cannot restore schedule ${name}: ${why}; deploy its old files instead; nothing was sent`,
    );
  if (definition === undefined) {
    throw refuse(
      `that version is gone, since only the last ${VERSIONS_STORED} are stored, until the schedule is removed`,
    );
  }
  for (const check of definition.checks) {
    for (const { list: root } of listArtifacts([check])) {
      const { complete, isHere } = await apiOf(context).ask({ type: "content_copies", root });
      if (isHere || complete.length > 0) continue;
      throw refuse(
        `no member that is up still has the files of check ${JSON.stringify(check.name)}`,
      );
    }
  }
  return definition;
}
