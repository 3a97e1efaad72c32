/**
 * Records which release sent a schedule, so that an upgrade alone changes no host. If only a later release
 * finds a repair necessary, that repair waits until the schedule is sent again (`lib/checks/corrections.ts`).
 *
 * Each definition has a _mark_ with that release. Sending an unchanged schedule again writes a _renewal_,
 * which is an entry in a separate map under the schedule's name. A new version of the definition would not
 * do: it would discard the results of a cron schedule, and start a job outside its times.
 * @module
 */
import { isOlder } from "../../base/features.ts";
import { type Codec, decodeMessage, encodeMessage, list, row } from "../../base/msgpack_codec.ts";
import { hashChecks } from "../../model/encoded_checks.ts";
import type { Check } from "../../model/check.ts";
import { MEMBER, TOKEN } from "../../model/schedule_codec.ts";
import { memoize } from "../../base/memoize.ts";

/** The collection of the renewals. */
export const RENEWALS = "schedule_marks";
/** The last release that wrote no mark. */
export const UNMARKED_RELEASE = "0.6.0";
/** If more members than this run an older release, the mark records the oldest release for all members. */
const OLDER_MEMBERS_MAX = 500;

/** The releases that were in use when a schedule was sent. */
export interface ReleaseMark {
  /** The release of `gcheck`. */
  readonly release: string;
  /** The members that ran an earlier release. Their later upgrade must not change their hosts either. */
  readonly older: readonly MemberRelease[];
}

/** A member and its release. */
export interface MemberRelease {
  readonly name: string;
  readonly version: string;
}

/** The mark of a schedule that was sent again without a change. */
export interface Renewal {
  /**
   * The `digestChecks` of the version, so that the renewal still applies during a roll-out and after a
   * rollback.
   */
  readonly checks: string;
  readonly mark: ReleaseMark;
}

/** A mark as it is stored. */
export const RELEASE_MARK: Codec<ReleaseMark> = row<ReleaseMark>({
  release: TOKEN,
  older: list(row<MemberRelease>({ name: MEMBER, version: TOKEN }), OLDER_MEMBERS_MAX),
});

const RENEWAL = row<Renewal>({ checks: TOKEN, mark: RELEASE_MARK });

/** The mark for a schedule that `release` sends to these members. */
export function makeMark(
  release: string,
  members: readonly { readonly name: string; readonly version?: string | undefined }[],
): ReleaseMark {
  const older = members.flatMap(({ name, version }) =>
    version !== undefined && isOlder(version, release) ? { name, version } : []
  );
  if (older.length <= OLDER_MEMBERS_MAX) return { release, older };
  const oldest = older.map(({ version }) => version).reduce((a, b) => isOlder(a, b) ? a : b);
  return { release: oldest, older: [] };
}

/**
 * Returns the release by which a member interprets a schedule: the newest that any of the marks gives for it.
 */
export function findSentRelease(
  marks: readonly (ReleaseMark | undefined)[],
  member: string | undefined,
): string {
  return marks.filter((mark) => mark !== undefined)
    .map(({ release, older }) => older.find(({ name }) => name === member)?.version ?? release)
    .reduce((a, b) => isOlder(a, b) ? b : a, UNMARKED_RELEASE);
}

/** Identifies the checks of a version. */
export const digestChecks: (checks: readonly Check[]) => string = memoize(hashChecks);

/** Encodes a renewal. */
export function encodeRenewal(renewal: Renewal): Uint8Array {
  return encodeMessage(RENEWAL, renewal);
}

/** Decodes a renewal. Raises `WireError`. */
export function decodeRenewal(value: Uint8Array): Renewal {
  return decodeMessage(value, { codec: RENEWAL, what: "the mark of a schedule" });
}

/** Returns the mark of a stored renewal, if the renewal is for these checks. Raises `WireError`. */
export function findRenewedMark(
  value: Uint8Array | undefined,
  checks: readonly Check[],
): ReleaseMark | undefined {
  const renewal = value && decodeRenewal(value);
  return renewal && renewal.checks === digestChecks(checks) ? renewal.mark : undefined;
}
