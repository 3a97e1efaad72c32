/**
 * Decides whether a member has the versions of the secrets that belong to a version of a schedule.
 * @module
 */
import type { Entry } from "../../gossip/replication/entry.ts";
import {
  type AwaitedSecret,
  findVersion,
  type ScheduleSecretNeeds,
} from "../../model/secret_versions.ts";
import { readSecretDefinition, valueVersion } from "./entry.ts";

/** The state of one secret on this member. */
export interface SecretView {
  readonly entry: Entry | undefined;
  /** The version of the value that the member would use for the schedule; absent if it has none. */
  readonly used: number | undefined;
  readonly isTargeted: boolean;
  readonly hasOwnFile: boolean;
}

/**
 * Lists the secrets that a schedule must not use yet. A member waits for the versions that the schedule
 * names. If it already uses a new value, it also waits for everything that the same `apply` has sent: the
 * other secrets, and the new version of the schedule.
 */
export function findAwaited(
  schedule: ScheduleSecretNeeds,
  held: Iterable<string>,
  view: (name: string) => SecretView,
): AwaitedSecret[] {
  const describeMissing = (name: string, version: number): string | undefined => {
    const { entry, used = 0, isTargeted, hasOwnFile } = view(name);
    const isKnown = entry !== undefined && entry.counter >= version;
    const isForOthers = isKnown && !isTargeted;
    if (hasOwnFile || used >= version || isForOthers) return undefined;
    const isStaged = entry?.counter === version && readSecretDefinition(entry)?.staged;
    const isDropped = isKnown && valueVersion(entry) < version && !isStaged;
    return `version ${version} of secret ${name}` +
      (isDropped ? ", which a deploy has dropped: deploy the schedule again" : "");
  };
  const awaited: AwaitedSecret[] = [];
  for (const { name: secret, version } of schedule.secrets ?? []) {
    const what = describeMissing(secret, version);
    if (what !== undefined) {
      awaited.push({ secret, what, hasValue: view(secret).used !== undefined });
    }
  }
  for (const secret of held) {
    if (!schedule.uses(secret)) continue;
    const { entry, used, hasOwnFile } = view(secret);
    if (entry === undefined || hasOwnFile || used !== valueVersion(entry)) continue;
    const { withSecrets = [], withSchedules } = readSecretDefinition(entry) ?? {};
    const wanted = findVersion(withSchedules, schedule.name) ?? 0;
    const missing = [
      ...withSecrets.flatMap(({ name, version }) =>
        (schedule.uses(name) && describeMissing(name, version)) || []
      ),
      ...schedule.version < wanted ? [`version ${wanted} of the schedule`] : [],
    ];
    if (missing.length === 0) continue;
    const what = `${missing[0]}, which was sent with version ${used} of secret ${secret}`;
    awaited.push({ secret, what, hasValue: true });
  }
  return awaited;
}
