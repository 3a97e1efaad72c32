/**
 * What the judge is given: the truth, which is what the test did, and what the product said and did.
 * All times are milliseconds of one clock, real or virtual.
 * @module
 */

/** A period of time. */
export interface Span {
  readonly fromMs: number;
  /** Absent while it lasts. */
  untilMs?: number;
}

/** A time in which something holds for a member. */
export interface Episode extends Span {
  readonly node: string;
}

/** A check is broken on a host. It ends with the repair, or when the member is forgotten. */
export interface Failure extends Episode {
  /** `SCHEDULE/CHECK`. */
  readonly check: string;
  readonly critical: boolean;
  /** When a run first found it over; `Infinity` while none has. Default: `untilMs`. */
  passedMs?: number;
  /** Its repair helps and no repair limit holds it, so it must be over at the next calm. */
  readonly repairable?: boolean;
  /** With `-alert-after 1`: a member that fails this soon after a message joins the alert unnamed. */
  readonly joinsWithinMs?: number | undefined;
}

/** A fault of a daemon. It ends when the daemon is started or reached again, or is forgotten. */
export interface Outage extends Episode {
  /**
   * - `down`: the daemon does not run, and that must be told if it lasts until a calm.
   * - `restart`: it does not run for a time that need not be told.
   * - `loop`: it dies in every run and restarts, and must be told as down or overdue.
   * - `cut`: it does not reach the others in time: a partition, loss, SIGSTOP, no processor time.
   * - `narrow`: its large packets are lost. Its failures must be told, or that it is down or overdue.
   * - `full`: its disk is full. That exempts only its repairs.
   */
  readonly kind: "down" | "restart" | "loop" | "cut" | "narrow" | "full";
  /** Of `cut`: the members that it still reaches. */
  readonly side?: readonly string[];
  /** Of `cut`: it reaches no receiver either, so what it sends it sends after its return. */
  readonly isIsolated?: boolean;
  /** Of `cut`: its cause is a lack of processor time. */
  readonly isStarved?: boolean;
}

/**
 * What a hold does. `results`: the check may not run. `removes`: its alert ends, since it no longer
 * applies or is accepted. `drains`: the member is out of use.
 */
export type Effect = "alerts" | "reminders" | "repairs" | "results" | "removes" | "drains";

/** The time in which a silence, a drain, a pause or a removal may be in force on some member. */
export interface Hold extends Episode {
  /** `SCHEDULE/CHECK`, `SCHEDULE`, or empty for the whole member. */
  readonly scope: string;
  readonly effects: readonly Effect[];
  /** The part of that time in which it is in force on all members, by their receipts. */
  confirmed?: Span;
}

/** One run of a daemon process. */
export interface Session {
  readonly node: string;
  readonly startMs: number;
  /** When it began to serve. */
  upMs?: number;
  /** Set if it has ended although the test did not end it: how, and its last words. */
  crash?: string;
  crashMs?: number;
}

/** One alert in a notification that a receiver has accepted. */
export interface Notice {
  readonly atMs: number;
  readonly receiver: string;
  /** Absent if the receiver cannot know it. */
  readonly sender?: string;
  /** `check`, `repair`, `brake`, `member_failed` and so on. */
  readonly kind: string;
  /** `SCHEDULE/CHECK`, `SCHEDULE`, or empty. */
  readonly about: string;
  readonly state: "firing" | "update" | "reminder" | "flapping" | "resolved";
  /** Whether it says that the check flaps on one of its members, whose incident then stays open. */
  readonly namesFlapping?: boolean;
  /** Of `resolved`: whether it says that it is no recovery. Absent if the receiver cannot know. */
  readonly isEnded?: boolean;
  /** Of `resolved`: set if the receiver has ended the alert by itself. */
  readonly isExpired?: boolean;
  /** Single names. A recovery without any is that of all members. */
  readonly nodes: readonly string[];
  /** Those of them that it names in the past tense. Absent if the receiver cannot know. */
  readonly past?: readonly string[];
}

/** One start of an action, by the action's own log. */
export interface Action {
  readonly node: string;
  readonly kind: "repair" | "batch";
  /** `SCHEDULE/CHECK` of a repair; of a batch any name that no other batch has. */
  readonly name: string;
  readonly startMs: number;
  /** The last time at which it is known to have run. */
  readonly endMs: number;
}

/** The status as one member shows it. */
export interface StatusView {
  readonly viewer: string;
  /** `SCHEDULE/CHECK` of all checks. */
  readonly checks: ReadonlySet<string>;
  readonly members: readonly {
    readonly node: string;
    /** `current`: alive, with recent results of all its schedules. `down`: failed or left. */
    readonly state: "current" | "down" | "unknown";
    /** `SCHEDULE/CHECK` of each check that does not pass. */
    readonly failing: readonly string[];
    /** The schedules that apply to it. */
    readonly schedules: readonly string[];
    readonly drain?: "changing" | "failed" | undefined;
  }[];
}

/** A moment by which the product has had the time to catch up with the truth. */
export interface Calm {
  readonly atMs: number;
  readonly views: readonly StatusView[];
}

/** A receiver that all members have. */
export interface ReceiverRule {
  readonly name: string;
  readonly criticalOnly?: boolean;
  /** It has one alert for each member, as Alertmanager does. */
  readonly perMember?: boolean;
  /** It is not told that a check flaps, as Alertmanager is not. */
  readonly getsNoUpdates?: boolean;
  /** The time between its reminders, if a trial is long enough for them. */
  readonly repeatMs?: number;
}

/** The repair limits of a schedule. */
export interface RepairBound {
  readonly schedule: string;
  readonly maxRepairing?: number;
  /** Of one check on one member, within `windowMs`. */
  readonly maxRepairs: number;
  readonly windowMs: number;
  /** If its repairs never help: how many members they may reach before the halt. */
  readonly maxMembers?: number;
}

/** All that the judge knows. Notices and calms are in the order of their times. */
export interface Evidence {
  readonly receivers: ReceiverRule[];
  readonly bounds: RepairBound[];
  /** How late a notification may be: it is true if it was so within this time, or since the last calm. */
  readonly lagMs: number;
  /** From the first start of each member until it is forgotten. */
  readonly members: Episode[];
  readonly failures: Failure[];
  readonly outages: Outage[];
  /** The times in which receivers refuse, or do not answer. None lasts until a calm. */
  readonly refusals: Span[];
  readonly holds: Hold[];
  readonly sessions: Session[];
  readonly notices: Notice[];
  readonly actions: Action[];
  readonly calms: Calm[];
}

/** An assertion that does not hold. */
export interface Violation {
  readonly rule: "status" | "untold" | "untrue" | "held" | "daemon" | "repair" | "twice";
  readonly atMs: number;
  readonly text: string;
}

/** Evidence in which nothing has happened yet. */
export function emptyEvidence(lagMs: number): Evidence {
  const truth = { members: [], failures: [], outages: [], refusals: [], holds: [], calms: [] };
  return { lagMs, receivers: [], bounds: [], ...truth, sessions: [], notices: [], actions: [] };
}

/** Whether a span includes any moment from `fromMs` to `untilMs`. */
export function overlaps(span: Span, fromMs: number, untilMs: number = fromMs): boolean {
  return span.fromMs <= untilMs && (span.untilMs ?? Infinity) > fromMs;
}
