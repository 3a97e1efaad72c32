/**
 * Which replicated entries a limited key may sign, as pure functions. `operations/security/gate.ts` has the rules
 * for its batches. A target is _within_ a limit if its conditions imply it, so no rule depends on a member's tags.
 *
 * By itself (`findLimitExcess`), an entry is valid only if:
 * L1. It is a schedule, a stored version, a secret or a silence, and all its targets are within the limit. Or it is
 *     a deployment, an origin or a request for a run, which have no target. So a limited key signs no list of
 *     keys, countersignature, token, receiver, pause or `forget`, and no kind of entry that is added later.
 * L2. The version that `schedule rollback` would restore is within the limit too, and the numbers of the entry
 *     leave room for later ones. Otherwise nobody could replace it, or number the next deployment.
 *
 * Among the stored entries (`findOverreach`), it is valid only if:
 * L3. The entry that it replaces passes L1 and L4 for that limit, whoever has signed it.
 * L4. Each stored schedule that it is about passes L1.
 *
 * The order of arrival must not undo these rules (`daemon/limit_guard.ts`):
 * L5. A deployment commits or removes a schedule only while it passes L4 for that schedule.
 * L6. A member whose first version of a key is such an entry gives it up for an older one that L3 would have
 *     protected, if that arrives within 10 minutes.
 *
 * L7. A member outside the limit runs no check of such a schedule, whatever asks for it (`schedules/schedules.ts`).
 * @module
 */
import { GossipcheckError } from "../../base/errors.ts";
import { tryDecode } from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { Target } from "../../model/target.ts";
import { isWithinLimit } from "../../model/target_limit.ts";
import { decodeSilence, SILENCE_COLLECTIONS } from "../../monitoring/silences/entry.ts";
import { ORIGINS } from "../../operations/deployments/origins.ts";
import { DEPLOYMENT, type Deployment, DEPLOYMENTS } from "../../operations/deployments/record.ts";
import { decodeStoredVersion, VERSIONS } from "../../operations/deployments/versions.ts";
import { decodeDefinition, DEFINITIONS } from "../../operations/schedules/definition.ts";
import { RUN_REQUESTS } from "../../operations/schedules/run_request.ts";
import { decodeVersions, listDefinitions } from "../../operations/schedules/versions.ts";
import { readSecretDefinition, SECRETS } from "../../operations/secrets/entry.ts";

/** The stored entries that decide about a new one. */
export interface StoredEntries {
  /** The entry that it replaces. */
  readonly held: Entry | undefined;
  findSchedule(name: string): Entry | undefined;
}

/** The target of an entry that cannot be read. */
const ALL_MEMBERS: Target = {};

/** The highest version or deployment number that a limited key may sign. */
const NUMBER_MAX = 1e9;

/** By collection: the targets of an entry that has a value. */
const TARGETS = new Map<string, (value: Uint8Array, entry: Entry) => Target[]>([
  [DEFINITIONS, (value) => listDefinitions(decodeVersions(value)).map(({ target }) => target)],
  [VERSIONS, (_, entry) => [decodeStoredVersion(entry)?.target ?? ALL_MEMBERS]],
  [SECRETS, (_, entry) => [readSecretDefinition(entry)?.target ?? ALL_MEMBERS]],
  ...SILENCE_COLLECTIONS.map((name) =>
    [name, (value: Uint8Array) => [{ where: decodeSilence(value).target }]] as const
  ),
  ...[DEPLOYMENTS, ORIGINS, RUN_REQUESTS].map((name) => [name, (): Target[] => []] as const),
]);

/** Rules L1 and L2: why a key with this limit may not sign an entry. */
export function findLimitExcess(entry: Entry, limit: string): string | undefined {
  const { collection, key, value } = entry;
  const problem = describeLimit(limit);
  if (!TARGETS.has(collection)) {
    return `${problem}, and a limited key may not write ${collection}: sign with another key`;
  }
  if (!isEntryWithin(entry, limit)) {
    return `${problem}, and the target of ${key} may select other members: add those conditions to -target`;
  }
  if (Math.max(entry.counter, entry.removals, readDeployment(entry)?.number ?? 0) > NUMBER_MAX) {
    return `${problem}, and ${key} has a number above ${NUMBER_MAX}: sign with another key`;
  }
  if (collection !== DEFINITIONS || !value || areWithin(() => listPrevious(value), limit)) {
    return undefined;
  }
  return `${problem}, and the previous version of ${key} may be for other members: sign with another key`;
}

/** Rules L3 and L4: why a key with this limit may not sign an entry, given what is stored. */
export function findOverreach(
  entry: Entry,
  limit: string,
  { held, findSchedule }: StoredEntries,
): string | undefined {
  const schedules = [entry, ...held ? [held] : []].flatMap(listSchedules).map(findSchedule);
  const outside = [held, ...schedules].find((each) => each && !isEntryWithin(each, limit));
  const problem = describeLimit(limit);
  return outside &&
    `${problem}, and the stored ${outside.key} may be for other members: sign with another key`;
}

/** Whether an entry passes rule L1. */
export function isEntryWithin(entry: Entry, limit: string): boolean {
  const { collection, value } = entry;
  const listTargets = TARGETS.get(collection);
  return !!listTargets && (!value || areWithin(() => listTargets(value, entry), limit));
}

function describeLimit(limit: string): string {
  return `the signing key is limited to ${JSON.stringify(limit)}`;
}

/** The names of the schedules that an entry is about, besides a schedule's own entry. */
function listSchedules(entry: Entry): string[] {
  const { collection, key } = entry;
  if ([VERSIONS, ORIGINS, RUN_REQUESTS].includes(collection)) return [key.split("/")[0]!];
  return readDeployment(entry)?.steps.map(({ schedule }) => schedule) ?? [];
}

/** Undefined for other entries, and for a malformed record, which the map refuses. */
function readDeployment({ collection, value }: Entry): Deployment | undefined {
  return collection === DEPLOYMENTS && value ? tryDecode(DEPLOYMENT, value) : undefined;
}

function listPrevious(schedule: Uint8Array): Target[] {
  const { previous } = decodeVersions(schedule);
  return previous ? [decodeDefinition(previous).target] : [];
}

function areWithin(listTargets: () => readonly Target[], limit: string): boolean {
  try {
    return listTargets().every((target) => isWithinLimit(target, limit));
  } catch (error) {
    if (error instanceof GossipcheckError) return false;
    throw error;
  }
}
