/**
 * The secrets that a file uses and does not set. Somebody else may change one during its deployment. The members
 * then make the repairs by themselves, so these do not fail the final plan.
 * @module
 */
import { listSecretNames, namesSecret } from "../../checks/secrets/named.ts";
import { findVersion } from "../../model/secret_versions.ts";
import type { CommandContext } from "../commands/context.ts";
import { readCurrentVersions } from "../commands/secrets/secret_requests.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange } from "./steps.ts";

/** By name; undefined for a secret that does not exist, whose checks may use a default. */
export type SecretVersions = ReadonlyMap<string, number | undefined>;

/** The current versions of those secrets. Raises as `repliesTo` does. */
export function readForeignSecrets(
  context: CommandContext,
  { edits, facts }: FileComparison,
): Promise<SecretVersions> {
  const used = new Set(edits.flatMap(({ draft }) => draft ? listSecretNames(draft.checks) : []));
  const own = new Set(facts.secrets.map(({ secret }) => secret.name));
  return readVersions(context, [...used.difference(own)]);
}

/** For each final plan, the changes of the checks whose secret no longer has the version that it had `before`. */
export async function listForeignSteps(
  context: CommandContext,
  previews: readonly SchedulePreview[],
  before: SecretVersions,
): Promise<SchedulePreview["steps"][]> {
  const hasChange = previews.some(({ steps }) => steps.some(isChange));
  const now = await readVersions(context, hasChange ? [...before.keys()] : []);
  const changed = [...now.keys()].filter((name) => now.get(name) !== before.get(name));
  return previews.map(({ draft, steps }) => {
    const users = draft?.checks.filter((check) =>
      changed.some((name) => namesSecret([check], name))
    );
    return steps.filter((step) => isChange(step) && users?.some(({ name }) => name === step.check));
  });
}

async function readVersions(context: CommandContext, names: string[]): Promise<SecretVersions> {
  const versions = await readCurrentVersions(context, names);
  return new Map(names.map((name) => [name, findVersion(versions, name)]));
}
