/**
 * Which replicated entries a limited key may sign, as pure functions. `operations/security/gate.ts` has the rules
 * for its batches. A target is _within_ a limit if its conditions imply it, so no rule depends on a member's tags.
 *
 * By itself (`findLimitExcess`), an entry is valid only if:
 * L1. It is a schedule, a stored version, a secret or a silence, and all its targets are within the limit. Or it is
 *     a deployment, an origin or a request for a run, which have no target. So a limited key signs no list of
 *     keys, countersignature, token, pause or `forget`, and no kind of entry that is added later.
 *
 * Among the stored entries (`findOverreach`), it is valid only if:
 * L2. The entry that it replaces passes L1 and L3 for that limit, whoever has signed it.
 * L3. Each stored schedule that it is about passes L1.
 * L4. The version that `schedule rollback` would restore is within the limit, or is the stored one.
 *
 * The order of arrival must not undo these rules (`daemon/limit_guard.ts`):
 * L5. A deployment commits or removes a schedule only while it passes L3 for that schedule.
 * L6. A new member that has got such an entry first gives it up for an older one of a key without a limit, if L2
 *     would have protected that.
 *
 * L7. A member outside the limit runs no check of such a schedule, whatever asks for it (`schedules/schedules.ts`).
 * @module
 */
import { equals } from "@std/bytes";
import { GossipcheckError } from "../../base/errors.ts";
import { decodeMessage } from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { Target } from "../../model/target.ts";
import { isWithinLimit } from "../../model/target_limit.ts";
import { decodeSilence, SILENCE_COLLECTIONS } from "../../monitoring/silences/entry.ts";
import { ORIGINS } from "../../operations/deployments/origins.ts";
import { DEPLOYMENT, DEPLOYMENTS } from "../../operations/deployments/record.ts";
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

/** Rule L1: why a key with this limit may not sign an entry. */
export function findLimitExcess(entry: Entry, limit: string): string | undefined {
  const { collection, key, value } = entry;
  const listTargets = TARGETS.get(collection);
  if (listTargets === undefined) {
    return `${
      describeLimit(limit)
    }, and a limited key may not write ${collection}: sign with another key`;
  }
  if (value === undefined || areWithin(() => listTargets(value, entry), limit)) return undefined;
  return `${
    describeLimit(limit)
  }, and the target of ${key} may select other members: add those conditions to -target`;
}

/** Rules L2 to L4: why a key with this limit may not sign an entry, given what is stored. */
export function findOverreach(
  entry: Entry,
  limit: string,
  { held, findSchedule }: StoredEntries,
): string | undefined {
  const schedules = [entry, ...held ? [held] : []].flatMap(listSchedules).map(findSchedule);
  const outside = [held, ...schedules].find((each) => each && findLimitExcess(each, limit));
  if (outside === undefined && !plantsPrevious(entry, held, limit)) return undefined;
  const { key } = outside ?? entry;
  return `${
    describeLimit(limit)
  }, and the stored ${key} may be for other members: sign with another key`;
}

function describeLimit(limit: string): string {
  return `the signing key is limited to ${JSON.stringify(limit)}`;
}

/** The names of the schedules that an entry is about, besides a schedule's own entry. */
function listSchedules({ collection, key, value }: Entry): string[] {
  if ([VERSIONS, ORIGINS, RUN_REQUESTS].includes(collection)) return [key.split("/")[0]!];
  if (collection !== DEPLOYMENTS || value === undefined) return [];
  const read = () => decodeMessage(value, { codec: DEPLOYMENT, what: "a deployment" });
  // The map refuses a malformed record.
  return unlessMalformed(read)?.steps.map(({ schedule }) => schedule) ?? [];
}

function plantsPrevious(entry: Entry, held: Entry | undefined, limit: string): boolean {
  if (entry.collection !== DEFINITIONS) return false;
  const [previous, stored] = [entry.value, held?.value]
    .map((value) => value && unlessMalformed(() => decodeVersions(value).previous));
  if (previous === undefined || (stored !== undefined && equals(previous, stored))) return false;
  return !areWithin(() => [decodeDefinition(previous).target], limit);
}

function areWithin(listTargets: () => readonly Target[], limit: string): boolean {
  return (unlessMalformed(listTargets) ?? [ALL_MEMBERS]).every((it) => isWithinLimit(it, limit));
}

function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof GossipcheckError) return undefined;
    throw error;
  }
}
