/**
 * The secrets that a file uses and does not set. Somebody else may change one during its deployment. The members
 * then make the repairs by themselves, so these do not fail the final plan.
 * @module
 */
import { listSecretNames, namesSecret } from "../../checks/secrets/named.ts";
import { findVersion, type NamedVersion } from "../../model/secret_versions.ts";
import type { CommandContext } from "../commands/context.ts";
import { readCurrentVersions } from "../commands/secrets/secret_requests.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange } from "./steps.ts";

/** The current versions of those secrets. Raises as `repliesTo` does. */
export function readForeignSecrets(
  context: CommandContext,
  { edits, facts }: FileComparison,
): Promise<NamedVersion[]> {
  const used = new Set(edits.flatMap(({ draft }) => draft ? listSecretNames(draft.checks) : []));
  const own = new Set(facts.secrets.map(({ secret }) => secret.name));
  return readCurrentVersions(context, [...used.difference(own)]);
}

/** For each final plan, the changes of the checks whose secret no longer has the version that it had `before`. */
export async function listForeignSteps(
  context: CommandContext,
  previews: readonly SchedulePreview[],
  before: readonly NamedVersion[],
): Promise<SchedulePreview["steps"][]> {
  const names = previews.some(({ steps }) => steps.some(isChange))
    ? before.map(({ name }) => name)
    : [];
  const changed = (await readCurrentVersions(context, names))
    .filter(({ name, version }) => version !== findVersion(before, name));
  return previews.map(({ draft, steps }) => {
    const users = draft?.checks.filter((check) =>
      changed.some(({ name }) => namesSecret([check], name))
    );
    return steps.filter((step) => isChange(step) && users?.some(({ name }) => name === step.check));
  });
}
