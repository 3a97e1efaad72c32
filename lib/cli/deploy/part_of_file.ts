/**
 * Keeps `-only` from changing the schedules that it leaves out.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { mayUseSecret } from "../../checks/secrets/named.ts";
import { listDefinitions } from "../../operations/schedules/versions.ts";
import type { CommandContext } from "../commands/context.ts";
import type { FleetFile } from "../commands/schedules/fleet_reader.ts";
import { type ClusterFacts, readIfPossible } from "../commands/schedules/schedule_plan.ts";
import type { SecretChange } from "../commands/secrets/secret_plan.ts";

/** Raises `UsageError` if the stored version of an omitted schedule would get a new value without a canary. */
export async function requireSharers(
  context: CommandContext,
  { omitted = [] }: FleetFile,
  { secrets, cluster }: {
    readonly secrets: readonly SecretChange[];
    readonly cluster: ClusterFacts;
  },
): Promise<void> {
  const changed = secrets.filter(({ change }) => change === "changed");
  if (changed.length === 0) return;
  const stored = await Promise.all(omitted.map((name) => readIfPossible(context, name, cluster)));
  for (const { secret: { name } } of changed) {
    const sharers = stored
      .filter(({ versions }) => listDefinitions(versions).some((it) => mayUseSecret(it, name)))
      .map((it) => it.name);
    if (sharers.length === 0) continue;
    throw new UsageError(
      `flag -only: secret ${name} changes, and is shared: add -only ${sharers.join()}; nothing was sent`,
    );
  }
}
