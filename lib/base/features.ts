/**
 * The oldest release that works with this one, and the features that it lacks.
 *
 * Code that treats such a member or daemon differently calls `supports`. When `OLDEST_PEER` rises,
 * `tests/project/oldest_peer_test.ts` names the features that all members have: delete them with their code.
 *
 * Check types and client requests declare their own `since`. `NODE_PROTOCOL` says which kinds of messages a
 * member can decode.
 *
 * Besides `FEATURES`, these exist only for members and clients of 0.14.0. Delete them when `OLDEST_PEER` rises:
 * - the comment and the duration that `makeDrainEnd` writes (`monitoring/silences/entry.ts`);
 * - the empty list `older` that a mark is written with (`operations/schedules/release_marks.ts`);
 * - the empty list `tooOld` of the replies `replaced_files` and `trusted_keys`.
 *
 * `keepNewFileModes` in the same file serves stored schedules, and stays.
 * @module
 */

/** The number of a release, such as `1.2.3`. */
export type Release = `${number}.${number}.${number}`;

/** Something that members of earlier releases lack. */
export interface Requirement {
  /** A phrase that continues the word "has": `the field purge`. */
  readonly what: string;
  readonly since: Release;
}

/** The oldest release whose members, daemons and clients work with this one: the previous release. */
export const OLDEST_PEER = "0.14.0";

/** What is wrong with the members below `OLDEST_PEER`, and the remedy. */
export const TOO_OLD = `too old, upgrade to ${OLDEST_PEER} or later`;

/**
 * Whether a member's release is below `OLDEST_PEER`. A member whose tags leave no room for its version counts
 * as `OLDEST_PEER`.
 */
export function isTooOld(
  { version = OLDEST_PEER }: { readonly version?: string | undefined },
): boolean {
  return isOlder(version, OLDEST_PEER);
}

/** The first release that has each feature. */
export const FEATURES = {
  /** Applies the end of a maintenance for some of its members, and so needs no copy for the others. */
  memberEnds: "0.15.0",
  /** Stores the receivers of `gcheck notify set`. */
  sharedReceivers: "0.15.0",
  /** Keeps the alerts of the kind `crash` in a notification log. A sender that drops them would make others repeat them. */
  crashAlerts: "0.15.0",
  /** Keeps the last hour of other members. */
  lastHour: "0.15.0",
} as const satisfies Record<string, Release>;

/** The name of a feature that not every release has. */
export type Feature = keyof typeof FEATURES;

/** Whether a member's release has a feature. A member is anything with the `version` that it publishes. */
export function supports(
  member: { readonly version?: string | undefined },
  feature: Feature,
): boolean {
  return !isOlder(member.version ?? OLDEST_PEER, FEATURES[feature]);
}

/** The first release that has a feature, for a message that asks for an upgrade. */
export function firstReleaseWith(feature: Feature): Release {
  return FEATURES[feature];
}

/**
 * Whether `release` precedes `other`. A suffix such as `-rc1` is ignored. A release that is not a version
 * number precedes all others.
 */
export function isOlder(release: string, other: string): boolean {
  const numbers = parseRelease(release);
  const otherNumbers = parseRelease(other);
  if (numbers === undefined || otherNumbers === undefined) return true;
  const index = numbers.findIndex((number, index) => number !== otherNumbers[index]);
  return index >= 0 && numbers[index]! < otherNumbers[index]!;
}

function parseRelease(release: string): number[] | undefined {
  return /^(\d+)\.(\d+)\.(\d+)/.exec(release)?.slice(1).map(Number);
}
