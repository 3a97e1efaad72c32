/**
 * The table of features that older releases lack, and `supports`, which tests for them.
 *
 * Code that treats an older member or daemon differently must call `supports`, and its comments must name the
 * feature. A search for a feature then finds all the code that can be deleted once older releases are no
 * longer supported.
 *
 * There are two related tables: `lib/api/requests.ts` lists the fields of client requests by release, and
 * `NODE_PROTOCOL` says which kinds of messages a member can decode.
 * @module
 */

/** The number of a release, such as `0.6.0`. */
export type Release = `${number}.${number}.${number}`;

/** Something that members of earlier releases lack. */
export interface Requirement {
  /** A phrase that continues the word "has": `the field purge`. */
  readonly what: string;
  readonly since: Release;
}

/** The release that is assumed for a daemon that does not state its version. */
export const FIRST_RELEASE = "0.1.0";

/** The oldest release whose members, daemons and clients work with this one: the previous release. */
export const OLDEST_PEER = "0.8.0";

/** What is wrong with a member below `OLDEST_PEER`, and the remedy. */
export const TOO_OLD = `older than ${OLDEST_PEER}: upgrade it`;

/**
 * Whether a member's release is below `OLDEST_PEER`. A member whose tags leave no room for its version counts
 * as `OLDEST_PEER`.
 */
export function isTooOld(
  { version = OLDEST_PEER }: { readonly version?: string | undefined },
): boolean {
  return isOlder(version, OLDEST_PEER);
}

/** A row of `FEATURES`. */
interface FeatureRow {
  /** The first release that has the feature. */
  readonly since: Release;
  /**
   * Whether a member that publishes no version is assumed to have the feature. Such a member either runs the
   * first release, or has so many tags that the version does not fit. Set this if the feature matters only
   * for members that run schedules or store replicated maps, since the first release does neither.
   */
  readonly isAssumed?: boolean;
}

const FEATURES = {
  /** Answers calls, and therefore stores replicated maps, runs schedules and serves its results to peers. */
  calls: { since: "0.2.0" },
  /** Accepts the named tokens of `gcheck token`. */
  named_tokens: { since: "0.2.0" },
  /** Changes its tags by `gcheck tags`. */
  tag_changes: { since: "0.2.0" },
  /** Runs `gcheck copy`, and commands with `-script`, `-stdin` or `-follow`. */
  command_inputs: { since: "0.2.0" },
  /** States who has sent a batch. */
  batch_senders: { since: "0.2.0" },
  /** Orders the batches that change hosts, and reads the notes of a report. */
  batch_order: { since: "0.2.0" },
  /** Reads every spelling of an amount or a bound in a check. */
  free_spellings: { since: "0.2.0" },
  /** Reports the end and the digest of a command's output. */
  output_digests: { since: "0.2.0" },
  /** Lets a check pass instead of skipping it if its condition is not met, if the check asks for that. */
  passing_conditions: { since: "0.2.0" },
  /** Enforces the roles and limits that a token has in `later`; see `lib/access/token_entry.ts`. */
  scoped_tokens: { since: "0.3.0", isAssumed: true },
  /** Marks the checks of the role `check` that could reach a daemon's files, and confines them. */
  confined_checks: { since: "0.3.0" },
  /** Runs `gcheck reboot`, and changes that are guarded by `-healthy`. */
  guarded_rollouts: { since: "0.3.0" },
  /** Runs the new version of a schedule as a member of a stage. */
  schedule_stages: { since: "0.3.0" },
  /** Follows the arbiters of a schedule when they are replaced, and can be a successor. */
  arbiter_succession: { since: "0.3.0", isAssumed: true },
  /** Honors maintenance, acknowledgements and accepted findings, and not only plain silences. */
  silence_kinds: { since: "0.3.0" },
  /** Sends and reads the outcomes of all checks in a summary, also of those without details. */
  summary_outcomes: { since: "0.3.0", isAssumed: true },
  /** States the author and the ancestors of a replicated entry. */
  entry_authors: { since: "0.3.0" },
  /** Has the edits of schedules in the history, and reads a history up to a time. */
  timelines: { since: "0.3.0" },
  /** Decodes the hold `booting` in a summary. */
  boot_holds: { since: "0.3.0" },
  /** Includes the counts that the verdict of a batch needs in the list of batches. */
  verdict_counts: { since: "0.3.0" },
  /** Carries the requests of a command on one connection. */
  multiplexing: { since: "0.4.0" },
  /** Only counts the members that pass, if a client asks for that. */
  brief_status: { since: "0.4.0" },
  /** Runs `gcheck patch`, and makes a reboot wait for other changes. */
  patching: { since: "0.4.0" },
  /** Serves its files to `gcheck fetch`. An older member answers the call as `unsupported`. */
  file_fetch: { since: "0.4.0" },
  /** Compares the values of a schedule that it hides from a token. */
  hidden_comparisons: { since: "0.4.0" },
  /**
   * Asks the other members before a guarded change. Afterwards it reports only once it has been back in
   * service for the time of `-drain`.
   */
  shared_guard: { since: "0.4.0" },
  /** Accepts a schedule with `-drain`. */
  drained_repairs: { since: "0.4.0" },
  /** Accepts a schedule with `-fail-when`. */
  fail_when: { since: "0.4.0" },
  /** Hands over its seats as an arbiter before it stops, if it has asked to be forgotten. */
  seat_handover: { since: "0.4.0" },
  /** Keeps the severities of acknowledged problems, and narrows acknowledgements without being asked. */
  ack_reviews: { since: "0.4.0", isAssumed: true },
  /** Keeps a log of each receiver, and needs no ledger. */
  notify_log: { since: "0.4.0" },
  /** Follows the version of a receiver that its senders have agreed on. */
  agreed_receivers: { since: "0.5.0" },
  /** Accepts a schedule with `-job`, and `schedule run` with flags. */
  jobs: { since: "0.5.0" },
  /** Repairs packages, services, users, groups, paths and kernel parameters, and checks `ssh_keys`. */
  host_repairs: { since: "0.5.0" },
  /** Takes several schedules in `-healthy`. */
  several_healthy: { since: "0.5.0" },
  /** Runs the command of `gcheck run -detach`. An older member refuses it. */
  detached_commands: { since: "0.5.0" },
  /** Accepts `same` in a check, and compares the members when it reads the status. */
  same_checks: { since: "0.5.0" },
  /** Has `restart_required`, and runs `gcheck patch` with `-restart`, `-autoremove`, `-exclude` and `-skip-unavailable`. */
  patch_options: { since: "0.5.0" },
  /** Distributes large files and folders, and runs `directory_equals`. */
  contents: { since: "0.5.0" },
  /** Serves folders and patterns to `gcheck fetch`, and sends large files on a stream. */
  folder_fetch: { since: "0.5.0" },
  /** Picks values by target in a field, decides `omit`, has the fact `os_family`, and pulls a large template. */
  member_values: { since: "0.6.0" },
  /** Saves the files that it replaces, and shows the changed lines in a dry run with `-diff`. */
  file_differences: { since: "0.6.0" },
  /** Stores the secrets of `gcheck secret set`. An older member answers their calls as `unsupported`. */
  secrets: { since: "0.6.0", isAssumed: true },
  /**
   * Knows which release has sent a schedule, and blocks the repairs that are needed only because a later
   * release has corrected a check.
   */
  release_marks: { since: "0.7.0" },
  /** Keeps a previous and a staged value of a secret, accepts a binary one, and waits for versions. */
  secret_versions: { since: "0.7.0", isAssumed: true },
  /** Has the filter `envfile` in fields and templates. */
  envfile_filter: { since: "0.8.0" },
  /** Reports the entries of a folder and the target of a link to `gcheck add -repair`. */
  path_details: { since: "0.9.0" },
  /** Keeps the alert `daemon_degraded` in its notification logs. */
  degraded_alerts: { since: "0.8.0" },
  /** Stores the record of a deployment, reports its part as data, and rolls its own changes back. */
  deployments: { since: "0.8.0", isAssumed: true },
  /** Runs a dry run that names a stored version of a schedule by its digest. */
  stored_dry_runs: { since: "0.8.0" },
  /** Finds the members that have an entry from its hash, so that a client need not send it again. */
  entry_confirmations: { since: "0.9.0" },
  /** Restores the files that only a newer version has managed, when `gcheck rollback` asks for that. */
  restorations: { since: "0.9.0" },
} as const satisfies Record<string, FeatureRow>;

/** The name of a feature that not every release has. */
export type Feature = keyof typeof FEATURES;

/**
 * Whether a member's release has a feature. A member is anything with the `version` that it publishes.
 *
 * ```ts
 * supports({ version: "0.2.0" }, "schedule_stages"); // false
 * ```
 */
export function supports(
  member: { readonly version?: string | undefined },
  feature: Feature,
): boolean {
  const { since, isAssumed = false }: FeatureRow = FEATURES[feature];
  return member.version === undefined ? isAssumed : !isOlder(member.version, since);
}

/** The first release that has a feature, for a message that asks for an upgrade. */
export function firstReleaseWith(feature: Feature): Release {
  return FEATURES[feature].since;
}

/**
 * Whether `release` precedes `other`. A suffix such as `-rc1` is ignored. A release that is not a version
 * number precedes all others.
 */
export function isOlder(release: string, other: string): boolean {
  const [numbers, otherNumbers] = [parseRelease(release), parseRelease(other)];
  if (numbers === undefined || otherNumbers === undefined) return true;
  const index = numbers.findIndex((number, index) => number !== otherNumbers[index]);
  return index >= 0 && numbers[index]! < otherNumbers[index]!;
}

function parseRelease(release: string): number[] | undefined {
  return /^(\d+)\.(\d+)\.(\d+)/.exec(release)?.slice(1).map(Number);
}
