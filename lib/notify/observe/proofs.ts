/**
 * Decides whether an incident that the status no longer shows is over. Absence proves nothing: the
 * member may be cut off, held, restarted or restored. The proof is a later run on that member.
 * @module
 */
import { weightOf } from "../../base/rendezvous.ts";
import { isSuccess } from "../../model/check.ts";
import type { FleetStatus, MemberStatus, RunState } from "../../status/fleet_model.ts";
import { type Finding, findingsOf } from "../../status/outcomes.ts";
import { checkOf, type ScheduleInfo, scheduleOn } from "../../status/schedule_model.ts";
import type { AlertSubject } from "../alert.ts";

/** Why an incident is over. The names are stored, and sent between nodes. */
export const RESOLUTIONS = [
  "passed",
  "forgotten",
  "schedule_removed",
  "check_removed",
  "not_targeted",
  "not_matched",
  "accepted",
  "skipped",
  "still_warning",
  "below_threshold",
  "shut_down",
] as const;

/** One of `RESOLUTIONS`. Only `passed` is a recovery. */
export type Resolution = typeof RESOLUTIONS[number];

/** The summary in which a sender has seen an incident. */
export interface IncidentStamp {
  /** A hash of the member's session. */
  readonly session: number;
  readonly sequence: number;
  /** The start of the last run of the incident's schedule, by the member's clock; 0 without one. */
  readonly runAtMs: number;
}

/** What a sender knows of an open incident. */
export interface OpenIncident {
  readonly node: string;
  /** Absent if the incident was taken over from a source that has no stamps. */
  readonly stamp?: IncidentStamp | undefined;
  /**
   * False while this node has only just learnt of the incident from another one. That node may know of
   * a schedule, a failure or a session that has not arrived here yet.
   */
  readonly isSettled: boolean;
}

/** Whether a receiver gets a problem, on one member or else on any. */
export type AlertSelector = (subject: AlertSubject, member?: MemberStatus) => boolean;

/** Options of `Proofs`. */
export interface ProofsOptions {
  /** Whether a member that was shut down alerts after some time. */
  readonly alertsOfLeft: boolean;
  /** Whether a member that the status lacks is known to be forgotten. */
  readonly isForgotten: (node: string) => boolean;
  /** The members of the status in their order, with stamps and times that may be newer. */
  readonly latest: () => readonly MemberStatus[];
  /** Default: all problems. */
  readonly selects?: AlertSelector;
}

/** The proofs in one status. */
export class Proofs {
  readonly #status: FleetStatus;
  readonly #options: ProofsOptions;
  readonly #schedules: ReadonlyMap<string, ScheduleInfo>;
  #indexes: ReadonlyMap<string, number> | undefined;
  /** By run, and then by check; undefined if some are not known. */
  readonly #findings = new WeakMap<RunState, ReadonlyMap<string, Finding> | undefined>();

  constructor(status: FleetStatus, options: ProofsOptions) {
    this.#status = status;
    this.#options = options;
    this.#schedules = new Map(status.schedules.map((info) => [info.name, info]));
  }

  /** The proofs for a receiver that gets only some problems. */
  within(selects: AlertSelector): Proofs {
    return new Proofs(this.#status, { ...this.#options, selects });
  }

  /** The stamp for an incident that the status shows. */
  stamp({ schedule }: AlertSubject, node: string): IncidentStamp | undefined {
    const { stamp, runs = [] } = this.#options.latest()[this.#indexOf(node)] ?? {};
    return stamp && {
      session: weightOf("", stamp.session) * 2 ** 32,
      sequence: stamp.sequence,
      runAtMs: runs.find((run) => run.schedule === schedule)?.atMs ?? 0,
    };
  }

  /** Why an incident that the status does not show is over; undefined if that is not proven. */
  resolve(subject: AlertSubject, incident: OpenIncident): Resolution | undefined {
    const member = this.#status.members[this.#indexOf(incident.node)];
    const known = this.#resolveSubject(subject) ?? this.#resolveMember(subject, incident, member);
    if (known !== undefined) return incident.isSettled ? known : undefined;
    if (member === undefined || !isOfRuns(subject)) return undefined;
    const resolution = this.#resolveRun(subject, member);
    // It is the other members that have changed then, so this one sends no new summary.
    const maySame = resolution === "below_threshold" && incident.isSettled;
    return resolution && this.#isLater(subject, incident, maySame) ? resolution : undefined;
  }

  /**
   * Why the incidents of an alert are over on the members that a log only counts, which are all but
   * `except`; undefined if one of them may still have it.
   */
  resolveOthers(subject: AlertSubject, except: (node: string) => boolean): Resolution | undefined {
    const whole = this.#resolveSubject(subject);
    if (whole !== undefined) return whole;
    let resolution: Resolution = "passed";
    for (const member of this.#status.members) {
      if (except(member.name) || !this.#mayHave(subject, member)) continue;
      const each = this.resolve(subject, { node: member.name, isSettled: true });
      if (each === undefined) return undefined;
      if (resolution === "passed" && each !== "not_matched") resolution = each;
    }
    return resolution;
  }

  #indexOf(node: string): number {
    this.#indexes ??= new Map(this.#status.members.map(({ name }, index) => [name, index]));
    return this.#indexes.get(node) ?? -1;
  }

  /** What ends an alert on all members. */
  #resolveSubject(subject: AlertSubject): Resolution | undefined {
    const { kind, schedule, check } = subject;
    if (schedule !== undefined && !this.#schedules.has(schedule)) return "schedule_removed";
    if (check !== undefined && !checkOf(this.#status.schedules, schedule, check)) {
      return "check_removed";
    }
    if (this.#options.selects?.(subject) === false) return "not_matched";
    // These are states of the schedule, which every node holds.
    return kind === "no_majority" || kind === "brake" && check === undefined ? "passed" : undefined;
  }

  /** What ends an incident without a run. */
  #resolveMember(
    subject: AlertSubject,
    { node }: OpenIncident,
    member: MemberStatus | undefined,
  ): Resolution | undefined {
    const { selects, isForgotten, alertsOfLeft } = this.#options;
    const { kind, schedule, check } = subject;
    if (member === undefined) {
      return this.#status.unjoinedPeers === undefined && isForgotten(node)
        ? "forgotten"
        : undefined;
    }
    if (selects?.(subject, member) === false) return "not_matched";
    if (kind === "member_drained") return "passed";
    if (kind === "repair") return member.stale ? undefined : "passed";
    if (schedule === undefined) {
      if (member.state === "alive") return "passed";
      const willAlert = kind === "member_left" && alertsOfLeft && member.schedules.length > 0;
      return member.state === "left" && !willAlert ? "shut_down" : undefined;
    }
    if (!member.schedules.includes(schedule) || member.standing === "too_old") {
      return "not_targeted";
    }
    const info = this.#schedules.get(schedule)!;
    const isInOtherStage = check !== undefined && info.stage !== undefined &&
      !scheduleOn(info, node).checks.some(({ name }) => name === check);
    return isInOtherStage ? "check_removed" : undefined;
  }

  /**
   * Whether the member's summary was made after the one that showed the incident. The last summary of a
   * member that has gone silent may be of any age, so only its stamp can say that.
   */
  #isLater(
    subject: AlertSubject,
    { node, stamp, isSettled }: OpenIncident,
    maySame: boolean,
  ): boolean {
    const present = this.stamp(subject, node);
    const { runs, stale } = this.#status.members[this.#indexOf(node)]!;
    const isCurrent = isSettled && !stale;
    if (present === undefined || stamp === undefined) return isCurrent;
    if (present.session === stamp.session) {
      return present.sequence > stamp.sequence || maySame && present.sequence === stamp.sequence;
    }
    // Sessions have no order, and the clock may have been set back between them.
    return present.runAtMs > stamp.runAtMs ||
      isCurrent &&
        runs.some((run) => run.schedule === subject.schedule && run.isRestored === false);
  }

  /** What the member's last run proves. */
  #resolveRun(
    { kind, schedule, check }: AlertSubject,
    member: MemberStatus,
  ): Resolution | undefined {
    const info = scheduleOn(this.#schedules.get(schedule!)!, member.name);
    const run = member.runs.find((each) => each.schedule === schedule);
    if (run === undefined || run.isRestored) return undefined;
    if (run.version.hash !== info.version.hash) return undefined;
    if (kind === "member_overdue") {
      const isBack = !member.stale && !info.paused && !member.waiting.includes(info.name);
      return isBack ? "passed" : undefined;
    }
    const findings = this.#findingsByCheck(run);
    if (findings === undefined) return undefined;
    const finding = findings.get(check ?? "");
    const outcome = finding?.outcome;
    if (outcome?.status === "skipped") {
      return outcome.accepted ? "accepted" : outcome.planned ? "skipped" : undefined;
    }
    if (outcome === undefined || isSuccess(outcome)) return "passed";
    if (kind === "brake") return hasHadRepair(finding!) ? "passed" : undefined;
    if (member.stale) return undefined;
    return outcome.status === "warning" ? "still_warning" : "below_threshold";
  }

  /** False for a member outside the schedule, and for one that was fine until it went down. */
  #mayHave({ kind, schedule, check }: AlertSubject, member: MemberStatus): boolean {
    if (schedule === undefined) return kind === "member_left" && member.state === "left";
    if (!member.schedules.includes(schedule)) return false;
    if (member.state === "alive" || member.state === "suspect") return true;
    const run = member.runs.find((each) => each.schedule === schedule);
    const findings = run && this.#findingsByCheck(run);
    return findings === undefined || check !== undefined && findings.has(check);
  }

  #findingsByCheck(run: RunState): ReadonlyMap<string, Finding> | undefined {
    if (!this.#findings.has(run)) {
      const { findings, isComplete } = findingsOf(run, this.#schedules.get(run.schedule));
      const byCheck = new Map(findings.map((finding) => [finding.check, finding]));
      this.#findings.set(run, isComplete ? byCheck : undefined);
    }
    return this.#findings.get(run);
  }
}

/** Whether an alert cannot return after a resolution, since its check or its member is gone. */
export function isFinal(resolution: Resolution): boolean {
  return ["forgotten", "schedule_removed", "check_removed", "not_targeted", "not_matched"]
    .includes(resolution);
}

/** Whether the repair of a check that still fails has run. A hold on repairs only hides their brakes. */
function hasHadRepair({ held, state }: Finding): boolean {
  const action = state?.result.action;
  return held === "back_off" || action !== undefined && action.end.type !== "refused";
}

/** Whether only a run can end the incidents of an alert. */
function isOfRuns({ kind, schedule }: AlertSubject): boolean {
  return schedule !== undefined && kind !== "repair";
}
