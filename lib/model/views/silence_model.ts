/**
 * Silences, as clients and the status of the fleet see them.
 * @module
 */
import type { Severity } from "../check.ts";
import { matchesNames, matchesPattern } from "../node_patterns.ts";
import type { ReceiptRecord, Time } from "./records/json_types.ts";
import { compareNames } from "./name_list.ts";
import { isoTime } from "./text/times.ts";

/** The purposes of a silence. */
export const SILENCE_KINDS = ["silence", "maintenance", "ack", "accept"] as const;

/** One of `SILENCE_KINDS`. */
export type SilenceKind = typeof SILENCE_KINDS[number];

/** The values of `-hold`. By default, a plain silence both suppresses alerts and blocks repairs. */
export const HOLDS = ["alerts", "repairs"] as const;

/** One of `HOLDS`. */
export type Hold = typeof HOLDS[number];

/**
 * What a silence does. `alerts` and `reminders` are suppressed, and `repairs` are blocked. With `drain`, the
 * health endpoints return 503. With `accept`, a failure counts as a success.
 */
export type Effect = Hold | "reminders" | "drain" | "accept";

const EFFECTS: Readonly<Record<SilenceKind, readonly Effect[]>> = {
  silence: HOLDS,
  maintenance: [...HOLDS, "drain"],
  ack: ["reminders"],
  accept: [...HOLDS, "accept"],
};

/** What a silence covers. All fields that are present must match. Names may contain `*` and `?`. */
export interface SilenceScope {
  readonly nodes?: readonly string[];
  /** Conditions on tags and facts, as for `-target`. */
  readonly target?: string;
  readonly schedule?: string;
  readonly check?: string;
}

/**
 * An acknowledged problem. With `check`, it is the failure of that check. With only `schedule`, it concerns
 * the whole schedule. With neither, it concerns the members themselves, for example because they are down.
 */
export interface AcknowledgedProblemRecord {
  readonly schedule?: string;
  readonly check?: string;
  /** The members that had the problem. Absent if there are too many to list. */
  readonly nodes?: readonly string[];
  /**
   * Present if the problem was only a warning. The acknowledgement no longer applies if it becomes critical.
   */
  readonly severity?: "warning";
}

/** The parts of one check, such as disks or units, that failed when the check was accepted. */
export interface AcceptedPartsRecord {
  readonly schedule: string;
  readonly check: string;
  /** Mount points or units. */
  readonly names: readonly string[];
  /**
   * Present if different parts failed on different members: the members that had these. On a member that no
   * record lists, the parts of all records are accepted.
   */
  readonly nodes?: readonly string[];
}

/** The scope of a silence that a node has listed. */
export interface ListedScope extends SilenceScope {
  /**
   * For an `ack` that does not name a single check: the problems that existed when it was added. It covers
   * only these problems.
   */
  readonly problems?: readonly AcknowledgedProblemRecord[];
  /** For an `accept`: the only parts of some checks that it covers. It covers all parts of any other check. */
  readonly parts?: readonly AcceptedPartsRecord[];
  /** If `target` is present: the members that currently match both `target` and `nodes`. */
  readonly matched?: readonly string[];
}

/** The windows of a silence that recurs: each begins at a time of a cron expression. */
export interface Windows {
  readonly cron: string;
  readonly zone: string;
  readonly durationMs: number;
}

/** A period in which alerts are suppressed or repairs are blocked. Times are Unix milliseconds. */
export interface Silence extends SilenceScope {
  /** Default: `silence`. */
  readonly kind?: SilenceKind;
  /** Restricts the silence to this effect. Default: all effects of its kind. */
  readonly hold?: Hold;
  readonly problems?: readonly AcknowledgedProblemRecord[];
  readonly parts?: readonly AcceptedPartsRecord[];
  readonly createdAtMs: number;
  /** Default: at once. */
  readonly startsAtMs?: number;
  readonly windows?: Windows;
  readonly endsAtMs: number;
  readonly author: string;
  readonly comment: string;
}

/** A silence that a node knows, and that has not ended. */
export interface SilenceInfo extends Silence, ListedScope {
  readonly id: string;
  /** When it next takes effect; absent while it is in effect. */
  readonly nextAtMs?: number;
  /** With `windows`: the end of the present or the next one. */
  readonly untilMs?: number;
}

/**
 * A silence. The fields `nodes`, `target`, `schedule` and `check` define what it covers. All of them that are
 * present must match.
 */
export interface SilenceRecord extends ListedScope {
  readonly id: string;
  readonly kind: SilenceKind;
  /**
   * What the silence does: it suppresses `alerts` or `reminders`, blocks `repairs`, drains the member
   * (`drain`), or accepts a failure (`accept`).
   */
  readonly effects: readonly string[];
  /** False before the silence starts, and between the windows of a recurring silence. */
  readonly active: boolean;
  readonly author: string;
  readonly comment: string;
  readonly created_at: Time;
  /** When the silence next takes effect. Absent while it is `active`. */
  readonly starts_at?: Time;
  /** When the silence ends. For a recurring silence, the end of the current or next window. */
  readonly ends_at: Time;
  /** For a recurring silence: the times at which its windows begin. */
  readonly cron?: string;
  readonly time_zone?: string;
  readonly window_ms?: number;
}

/** A list of silences. */
export interface SilencesRecord {
  readonly silences: readonly SilenceRecord[];
}

/** The changes that `gcheck maintenance end` has made. */
export interface SilenceChangesRecord {
  /**
   * The maintenances that have ended. If one of them goes on for other members, its `nodes` are the members
   * that have left it.
   */
  readonly silences: readonly SilenceChangeRecord[];
  /** Only in the HTTP API: a warning if there was nothing to end. */
  readonly warnings?: readonly string[];
}

/** A silence that was added or removed. */
export interface SilenceChangeRecord extends SilenceRecord {
  readonly change: "added" | "removed";
  readonly members: readonly ReceiptRecord[];
  /** Only in the HTTP API: warnings about names in a new silence that match nothing. */
  readonly warnings?: readonly string[];
}

/** A change of a silence, and which members honor it. */
export interface SilenceChange {
  readonly silence: SilenceInfo;
  readonly change: SilenceChangeRecord["change"];
  readonly receipts: readonly ReceiptRecord[];
  /** What has ended on its `nodes`, if not the whole silence: their part in it, or their failed drain. */
  readonly ends?: "members" | "drain";
}

/** What may be silenced: a member itself, its runs of a schedule, or one check of them. */
export interface Silenced {
  readonly node: string;
  readonly schedule?: string;
  readonly check?: string;
  /** The severity of the subject's problem, if there is one and it is known. */
  readonly severity?: Severity;
}

/** Whether a silence covers something, whatever its time and its effects. */
export function covers(scope: ListedScope, subject: Silenced): boolean {
  const { node, schedule, check, severity } = subject;
  const matches = (pattern: string | undefined, name: string | undefined) =>
    pattern === undefined || (name !== undefined && matchesPattern(pattern, name));
  return matches(scope.schedule, schedule) && matches(scope.check, check) &&
    coversMember(scope, node) &&
    (scope.problems?.some((each) =>
      each.schedule === schedule && each.check === check && (each.nodes?.includes(node) ?? true) &&
      (each.severity === undefined || severity !== "critical")
    ) ?? true);
}

/** Whether a silence covers a member, or some of its checks. */
export function coversMember({ nodes, target, matched = [] }: ListedScope, node: string): boolean {
  const names = target === undefined ? nodes : matched;
  return names === undefined || matchesNames(names, node);
}

/** What a silence does while it is in effect. */
export function effectsOf({ kind = "silence", hold }: Silence): readonly Effect[] {
  return hold === undefined ? EFFECTS[kind] : [hold];
}

/** The silences that have an effect now. */
export function withEffect(silences: readonly SilenceInfo[], effect: Effect): SilenceInfo[] {
  return silences.filter((each) => each.nextAtMs === undefined && effectsOf(each).includes(effect));
}

/** The record of a silence. */
export function silenceRecord(silence: SilenceInfo): SilenceRecord {
  const { id, kind = "silence", nodes, target, matched, schedule, check, windows } = silence;
  const { author, comment, createdAtMs, nextAtMs, endsAtMs, untilMs = endsAtMs } = silence;
  return {
    id,
    kind,
    effects: effectsOf(silence),
    active: nextAtMs === undefined,
    ...{ nodes, target, matched, schedule, check, author, comment },
    ...(silence.problems && { problems: silence.problems }),
    ...(silence.parts && { parts: silence.parts }),
    created_at: isoTime(createdAtMs),
    starts_at: nextAtMs === undefined ? undefined : isoTime(nextAtMs),
    ends_at: isoTime(untilMs),
    cron: windows?.cron,
    time_zone: windows?.zone,
    window_ms: windows?.durationMs,
  };
}

/** The record of a change of a silence. */
export function silenceChangeRecord(
  { silence, change, receipts }: SilenceChange,
): SilenceChangeRecord {
  const members = receipts.toSorted((a, b) => compareNames(a.node, b.node));
  return { ...silenceRecord(silence), change, members };
}
