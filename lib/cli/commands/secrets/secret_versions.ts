/**
 * Records in a new version of a schedule the versions of the secrets that its fleet file sets.
 * @module
 */
import { mayUseSecret } from "../../../checks/secrets/named.ts";
import { findVersion, type NamedVersion } from "../../../model/secret_versions.ts";
import { encodeDefinition } from "../../../operations/schedules/definition.ts";
import { findPresentNumber, type Plan } from "../schedules/schedule_plan.ts";

/** A version of a secret that a command is about to send, or that it leaves as it is. */
export interface PlannedVersion extends NamedVersion {
  /** Present if it is to be staged: the version that the members use now. */
  readonly replaces?: number | undefined;
}

/**
 * A plan whose definition names the planned versions of its secrets. An unchanged schedule gets a new
 * version if one of them is staged, or if it names a version that was dropped.
 */
export function withPlannedSecrets(plan: Plan, planned: readonly PlannedVersion[]): Plan {
  const { change, next: { present } } = plan;
  if (present === undefined) return plan;
  const used = planned.filter(({ name }) => mayUseSecret(present, name));
  const differences = used.flatMap(({ name, version, replaces }) => {
    const named = findVersion(plan.versions.present?.secrets, name) ?? 0;
    const before = replaces ?? (named > version ? named : undefined);
    if (before === undefined) return [];
    return { name: `secret ${name}`, before: `version ${before}`, after: `version ${version}` };
  });
  const isNew = change.change === "added" || change.change === "replaced";
  if (differences.length === 0) return isNew ? withVersions(plan, used) : plan;
  const all = [...isNew ? change.differences ?? [] : [], ...differences];
  if (isNew) return withVersions({ ...plan, change: { ...change, differences: all } }, used);
  const { schedule, runsOn } = change;
  const version = plan.current.entry!.counter + 1;
  const previousNumber = findPresentNumber(plan);
  return withVersions({
    ...plan,
    change: { schedule, version, change: "replaced", differences: all, runsOn },
    next: { present, previous: encodeDefinition(present), previousNumber },
  }, used);
}

function withVersions(plan: Plan, versions: readonly NamedVersion[]): Plan {
  if (versions.length === 0) return plan;
  const present = plan.next.present!;
  const kept = present.secrets?.filter(({ name }) => !findVersion(versions, name)) ?? [];
  const secrets = [...kept, ...versions.map(({ name, version }) => ({ name, version }))];
  return { ...plan, next: { ...plan.next, present: { ...present, secrets } } };
}
