/**
 * Silences, as clients and the status of the fleet see them.
 * @module
 */
import type { Severity } from "../model/check.ts";
import { matchesNames, matchesPattern } from "../model/node_patterns.ts";
import type { ReceiptRecord, Time } from "./records/json_types.ts";
import { compareNames } from "./name_list.ts";
import { withOldNames } from "./records/old_names.ts";
import { isoTime } from "./text/times.ts";

/** The purposes of a silence. */
export const SILENCE_KINDS = ["silence", "maintenance", "ack", "accept"] as const;

/** One of `SILENCE_KINDS`. */
export type SilenceKind = typeof SILENCE_KINDS[number];

/** What a plain silence holds: both, or the one that it names. */
export const HOLDS = ["alerts", "repairs"] as const;

/** One of `HOLDS`. */
export type Hold = typeof HOLDS[number];

/**
 * What a silence does. It holds `alerts`, `repairs` or `reminders`; with `drain` the health routes
 * answer 503; with `accept` a failure counts as a success.
 */
export type Effect = Hold | "reminders" | "drain" | "accept";

const EFFECTS: Readonly<Record<SilenceKind, readonly Effect[]>> = {
  silence: HOLDS,
  maintenance: [...HOLDS, "drain"],
  ack: ["reminders"],
  accept: [...HOLDS, "accept"],
};

/** What a silence covers: all that it names must match. Names may have `*` and `?`. */
export interface SilenceScope {
  readonly nodes?: readonly string[];
  /** Conditions on tags and facts, as for `-target`. */
  readonly target?: string;
  readonly schedule?: string;
  readonly check?: string;
}

/** A problem that was acknowledged: of a check, of a whole schedule, or else of members themselves. */
export interface AcknowledgedProblemRecord {
  readonly schedule?: string;
  readonly check?: string;
  /** Those that had it; absent if they are too many to list. */
  readonly nodes?: readonly string[];
  /** Present if it was only a warning. It is not acknowledged once it is critical. */
  readonly severity?: "warning";
}

/** The scope of a silence that a node has listed. */
export interface ListedScope extends SilenceScope {
  /** Of an `ack` that names no single check: it covers only these. */
  readonly problems?: readonly AcknowledgedProblemRecord[];
  /** With `target`: the members that match it and `nodes` now. */
  readonly matched?: readonly string[];
}

/** The windows of a silence that recurs: each begins at a time of a cron expression. */
export interface Windows {
  readonly cron: string;
  readonly zone: string;
  readonly durationMs: number;
}

/** A time in which alerts or repairs are held. Times are Unix milliseconds. */
export interface Silence extends SilenceScope {
  /** Default: `silence`. */
  readonly kind?: SilenceKind;
  /** Its only effect. Default: those of its kind. */
  readonly hold?: Hold;
  readonly problems?: readonly AcknowledgedProblemRecord[];
  readonly createdAtMs: number;
  /** Default: at once. */
  readonly startsAtMs?: number;
  readonly windows?: Windows;
  readonly endsAtMs: number;
  readonly author: string;
  readonly comment: string;
}

/** A silence that a node holds, and that has not ended. */
export interface SilenceInfo extends Silence, ListedScope {
  readonly id: string;
  /** When it next takes effect; absent while it is in effect. */
  readonly nextAtMs?: number;
  /** With `windows`: the end of the present or the next one. */
  readonly untilMs?: number;
}

/** A silence. It covers what matches all of `nodes`, `target`, `schedule` and `check` that it has. */
export interface SilenceRecord extends ListedScope {
  readonly id: string;
  readonly kind: SilenceKind;
  /** Some of `alerts`, `repairs`, `reminders`, `drain` and `accept`. */
  readonly effects: readonly string[];
  /** False before its start, and between its windows. */
  readonly active: boolean;
  readonly author: string;
  readonly comment: string;
  readonly created_at: Time;
  /** When it next takes effect; absent if it is `active`. */
  readonly starts_at?: Time;
  /** With `cron`: the end of the present or the next window. */
  readonly ends_at: Time;
  /** The times at which its windows begin. */
  readonly cron?: string;
  readonly time_zone?: string;
  readonly window_ms?: number;
}

/** A list of silences. */
export interface SilencesRecord {
  readonly silences: readonly SilenceRecord[];
}

/** What the end of maintenance has changed. */
export interface SilenceChangesRecord {
  /** Those that were removed, and those that were added for the members that stay in maintenance. */
  readonly silences: readonly SilenceChangeRecord[];
}

/** A silence that was added or removed. */
export interface SilenceChangeRecord extends SilenceRecord {
  readonly change: "added" | "removed";
  readonly members: readonly ReceiptRecord[];
  /** In the API: the names of a new silence that match nothing. */
  readonly warnings?: readonly string[];
}

/** A change of a silence, and which members honor it. */
export interface SilenceChange {
  readonly silence: SilenceInfo;
  readonly change: SilenceChangeRecord["change"];
  readonly receipts: readonly ReceiptRecord[];
  /** Set if the silence was only there to end the drain of a failed roll-out on its members. */
  readonly endsDrain?: boolean;
}

/** What may be silenced: a member itself, its runs of a schedule, or one check of them. */
export interface Silenced {
  readonly node: string;
  readonly schedule?: string;
  readonly check?: string;
  /** Of its problem, if it has one and that is known. */
  readonly severity?: Severity;
}

/** Whether a silence covers something, whatever its time and its effects. */
export function covers(scope: ListedScope, subject: Silenced): boolean {
  const { node, schedule, check, severity } = subject;
  const matches = (pattern: string | undefined, name: string | undefined) =>
    pattern === undefined || name !== undefined && matchesPattern(pattern, name);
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

/** The maintenance that is added and removed at once to end the drain of a failed roll-out. */
export const DRAIN_END = { kind: "maintenance", for: 60_000, comment: "ends a drain" } as const;

/** Whether a silence is a `DRAIN_END`, and so no maintenance that an operator has started. */
export function isDrainEnd({ kind, comment, createdAtMs, endsAtMs }: Silence): boolean {
  return kind === DRAIN_END.kind && comment === DRAIN_END.comment &&
    endsAtMs - createdAtMs === DRAIN_END.for;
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
  return withOldNames("Silence", {
    id,
    kind,
    effects: effectsOf(silence),
    active: nextAtMs === undefined,
    ...{ nodes, target, matched, schedule, check, author, comment },
    ...(silence.problems && { problems: silence.problems }),
    created_at: isoTime(createdAtMs),
    starts_at: nextAtMs === undefined ? undefined : isoTime(nextAtMs),
    ends_at: isoTime(untilMs),
    cron: windows?.cron,
    time_zone: windows?.zone,
    window_ms: windows?.durationMs,
  });
}

/** The record of a change of a silence. */
export function silenceChangeRecord(
  { silence, change, receipts }: SilenceChange,
): SilenceChangeRecord {
  const members = receipts.toSorted((a, b) => compareNames(a.node, b.node));
  return { ...silenceRecord(silence), change, members };
}
