/**
 * Decides whether an incident that the status no longer shows has ended. Its absence proves nothing, because
 * the member may be partitioned, silenced, restarted or restored from a backup. The proof is a later run on
 * that member.
 * @module
 */
import { weightOf } from "../../../base/rendezvous.ts";
import { isSuccess, type Severity } from "../../../model/check.ts";
import type { FleetStatus, MemberStatus, RunState } from "../../../model/views/fleet_model.ts";
import type { FleetVerdict } from "../../../model/views/fleet/fleet_verdict.ts";
import { awaitsSecondPass, FIRST_PASS_MS } from "../../../model/views/fleet/first_passes.ts";
import { type Finding, findingsOf, isGrave } from "../../../model/views/outcomes.ts";
import { isUp } from "../../../model/views/read_model.ts";
import { checkOf, type ScheduleInfo, scheduleOn } from "../../../model/views/schedule_model.ts";
import { type AlertSubject, hashIncident } from "../alert.ts";
import { findRules } from "../kinds.ts";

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

/**
 * The summary in which a sender has seen an incident. For a set of members, `session` is 0 and `runAtMs`
 * the latest of all.
 */
export interface IncidentStamp {
  /** A hash of the member's session. */
  readonly session: number;
  readonly sequence: number;
  /** The start of the last run of the incident's schedule, by the member's clock; 0 without one. */
  readonly runAtMs: number;
}

/** What a sender knows of an open incident. */
export interface OpenIncident {
  /** Undefined if this node knows of no member with the hash that the log has. */
  readonly node: string | undefined;
  /** Absent if the incident was taken over from a source that has no stamps. */
  readonly stamp?: IncidentStamp | undefined;
  /**
   * False while this node has only just learned of the incident from another node. That node may know of a
   * schedule, a failure or a session that has not been replicated here yet.
   */
  readonly isSettled: boolean;
}

/** Whether a receiver gets a problem on the given member, or on any member if none is given. */
export type AlertSelector = (subject: AlertSubject, member?: MemberStatus) => boolean;

export interface ProofsOptions {
  /** Whether a member that was shut down alerts after some time. */
  readonly alertsOfLeft: boolean;
  /** Whether a member that the status lacks is known to be forgotten. */
  readonly isForgotten: (node: string | undefined) => boolean;
  /** As in `ObservedFleet`. */
  readonly findSession: (node: string) => string | undefined;
  /** As in `ObservedFleet`. */
  readonly findReturnMs: (node: string) => number | undefined;
  /** As in `ObservedFleet`. */
  readonly downForMs: (node: string) => number;
  /** The present time, in Unix milliseconds. */
  readonly wallMs: () => number;
  /** The names of former members. */
  readonly former: () => Iterable<string>;
  /** The members of the status in their order, with stamps and times that may be newer. */
  readonly latest: () => readonly MemberStatus[];
  /** Default: all problems. */
  readonly selects?: AlertSelector;
  /** The least severity that the receiver gets. Default: `warning`. */
  readonly severity?: Severity;
}

/** The proofs in one status. */
export class Proofs {
  readonly #verdict: FleetVerdict;
  readonly #status: FleetStatus;
  readonly #options: ProofsOptions;
  readonly #schedules: ReadonlyMap<string, ScheduleInfo>;
  /** The schedules that some live member has not run yet. */
  #awaited: ReadonlySet<string> | undefined;
  #indexes: ReadonlyMap<string, number> | undefined;
  #names: ReadonlyMap<number, string> | undefined;
  /** By run, and then by check; undefined if some are not known. */
  readonly #findings = new WeakMap<RunState, ReadonlyMap<string, Finding> | undefined>();

  constructor(verdict: FleetVerdict, options: ProofsOptions) {
    this.#verdict = verdict;
    const status = verdict.status;
    this.#status = status;
    this.#options = options;
    this.#schedules = new Map(status.schedules.map((info) => [info.name, info]));
  }

  /** The proofs for a receiver that gets only some problems. */
  within(selection: Pick<ProofsOptions, "selects" | "severity">): Proofs {
    return new Proofs(this.#verdict, { ...this.#options, ...selection });
  }

  /** The least severity that the receiver gets. */
  get severity(): Severity {
    return this.#options.severity ?? "warning";
  }

  /** The name of a present or former member, by the id of its incidents. */
  findName(id: number): string | undefined {
    this.#names ??= new Map(
      [...this.#options.former(), ...this.#status.members.map(({ name }) => name)]
        .map((name) => [hashIncident(name), name]),
    );
    return this.#names.get(id);
  }

  /** The state of a member; undefined if this node does not list it. */
  findState(node: string | undefined): MemberStatus["state"] | undefined {
    return this.#status.members[this.#indexOf(node)]?.state;
  }

  /** Whether this node has itself seen a member go down, and return since a time in Unix milliseconds. */
  hasSeenReturn(node: string | undefined, sinceMs = 0): boolean {
    return (this.#options.findReturnMs(node ?? "") ?? -1) >= sinceMs;
  }

  /**
   * Whether the problem of a schedule's alert may last on the other side of a partition: since the alert began, this
   * node has lost at least as many members as it still hears, and the schedule applies to one of them.
   */
  mayLastElsewhere(schedule: string, startedAtMs: number): boolean {
    const { wallMs, downForMs } = this.#options;
    const { members } = this.#status;
    // A member that has just returned has not reported yet.
    const isLost = ({ name, state, stale, schedules }: MemberStatus) =>
      state === "failed"
        ? wallMs() - downForMs(name) > startedAtMs
        : state !== "left" && stale && schedules.length > 0;
    const lost = members.filter(isLost);
    return lost.some(({ schedules }) => schedules.includes(schedule)) &&
      lost.length >= members.filter((each) => isUp(each) && !isLost(each)).length;
  }

  /** Whether the check of an acknowledged incident has passed only once, which does not end the incident. */
  awaitsSecondPass({ schedule, check }: AlertSubject, node: string | undefined): boolean {
    const member = this.#status.members[this.#indexOf(node)];
    const run = member?.runs.find((each) => each.schedule === schedule);
    if (check === undefined || !awaitsSecondPass(run, check)) return false;
    // A member that is down cannot report that the time is over.
    return !member!.stale || this.#options.wallMs() - run!.atMs < FIRST_PASS_MS;
  }

  /** One stamp for the incidents of several members. */
  stampAll({ schedule }: AlertSubject, nodes: Iterable<{ readonly node: string }>): IncidentStamp {
    const members = this.#options.latest();
    let runAtMs = 0;
    for (const { node } of nodes) {
      const run = members[this.#indexOf(node)]?.runs.find((each) => each.schedule === schedule);
      runAtMs = Math.max(runAtMs, run?.atMs ?? 0);
    }
    return { session: 0, sequence: 0, runAtMs };
  }

  /** The stamp for an incident that the status shows. */
  stamp(subject: AlertSubject, node: string | undefined): IncidentStamp | undefined {
    const { schedule } = subject;
    if (findRules(subject).endedBy === "return") {
      // A member without schedules has no summary.
      const session = this.#options.findSession(node ?? "");
      return session
        ? { session: weightOf("", session) * 2 ** 32, sequence: 0, runAtMs: 0 }
        : undefined;
    }
    const { stamp, runs = [] } = this.#options.latest()[this.#indexOf(node)] ?? {};
    return stamp && {
      session: weightOf("", stamp.session) * 2 ** 32,
      sequence: stamp.sequence,
      runAtMs: runs.find((run) => run.schedule === schedule)?.atMs ?? 0,
    };
  }

  /** Whether the receiver gets a problem of a member, even if its check is gone. */
  selects(subject: AlertSubject, node: string | undefined): boolean {
    return this.#options.selects?.(subject, this.#status.members[this.#indexOf(node)]) ?? true;
  }

  /** Why an incident that the status does not show is over; undefined if that is not proven. */
  resolve(subject: AlertSubject, incident: OpenIncident): Resolution | undefined {
    const member = this.#status.members[this.#indexOf(incident.node)];
    const known = this.#resolveSubject(subject) ?? this.#resolveMember(subject, incident, member);
    if (known !== undefined) return incident.isSettled ? known : undefined;
    if (member === undefined || !["result", "repair", "run"].includes(findRules(subject).endedBy)) {
      return undefined;
    }
    const resolution = this.#resolveRun(subject, member, incident);
    // These resolutions are caused by other members or by the receiver, so this member may send no new
    // summary.
    const isOfOthers = resolution !== "passed" ||
      checkOf(this.#status.schedules, subject.schedule, subject.check)?.same !== undefined;
    const maySame = incident.isSettled && isOfOthers;
    return resolution && this.#isLater(subject, incident, maySame) ? resolution : undefined;
  }

  #indexOf(node = ""): number {
    this.#indexes ??= new Map(this.#status.members.map(({ name }, index) => [name, index]));
    return this.#indexes.get(node) ?? -1;
  }

  /** A resolution that applies to all members of an alert. */
  #resolveSubject(subject: AlertSubject): Resolution | undefined {
    const { schedule, check } = subject;
    if (schedule !== undefined && !this.#schedules.has(schedule)) return "schedule_removed";
    if (check !== undefined && !checkOf(this.#status.schedules, schedule, check)) {
      return "check_removed";
    }
    if (this.#options.selects?.(subject) === false) return "not_matched";
    return findRules(subject).affectsAll && "passed";
  }

  /** A resolution that needs no new run. */
  #resolveMember(
    subject: AlertSubject,
    { node }: OpenIncident,
    member: MemberStatus | undefined,
  ): Resolution | undefined {
    const { selects, isForgotten, alertsOfLeft } = this.#options;
    const { kind, schedule, check } = subject;
    const { endedBy, listsNews } = findRules(subject);
    // The id of a repair or an unlisted alert is not the id of a member.
    if (node === undefined && listsNews) return "passed";
    if (member === undefined) {
      return this.#status.unjoinedPeers === undefined && isForgotten(node)
        ? "forgotten"
        : undefined;
    }
    if (selects?.(subject, member) === false) return "not_matched";
    if (endedBy === "state") return "passed";
    if (endedBy === "summary" && member.state !== "left") {
      // A member without schedules may send no summary, and is `ok` then.
      const isOpen = member.stale ? member.standing !== "ok" : member.degraded !== undefined;
      return isOpen ? undefined : "passed";
    }
    if (schedule === undefined) {
      if (member.state === "alive") return "passed";
      const willAlert = kind === "member_left" && alertsOfLeft && member.schedules.length > 0;
      return member.state === "left" && !willAlert ? "shut_down" : undefined;
    }
    if (!member.schedules.includes(schedule) || member.standing === "too_old") {
      return "not_targeted";
    }
    if (endedBy === "age") return member.stale ? undefined : "passed";
    const info = this.#schedules.get(schedule)!;
    const isInOtherStage = check !== undefined && info.stage !== undefined &&
      !scheduleOn(info, member.name).checks.some(({ name }) => name === check);
    return isInOtherStage ? "check_removed" : undefined;
  }

  /**
   * Whether the member's summary is newer than the summary that showed the incident. If a member has stopped
   * reporting, its last summary may be of any age, so only the stamp can decide.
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
      return present.sequence > stamp.sequence || (maySame && present.sequence === stamp.sequence);
    }
    // Sessions have no order, and the clock may have been set back between them.
    const hasRunInSession = runs.some((run) =>
      run.schedule === subject.schedule && run.isRestored === false
    );
    return present.runAtMs > stamp.runAtMs || (isCurrent && hasRunInSession);
  }

  /** What the member's last run proves. */
  #resolveRun(
    subject: AlertSubject,
    member: MemberStatus,
    { stamp }: OpenIncident,
  ): Resolution | undefined {
    const [{ schedule, check = "" }, { endedBy }] = [subject, findRules(subject)];
    const info = scheduleOn(this.#schedules.get(schedule!)!, member.name);
    const run = member.runs.find((each) => each.schedule === schedule);
    if (run === undefined || run.isRestored) return undefined;
    if (run.version.hash !== info.version.hash) return undefined;
    if (endedBy === "run") {
      const isBack = !member.stale && !info.paused && !member.waiting.includes(info.name);
      return isBack ? "passed" : undefined;
    }
    const findings = this.#findingsByCheck(run);
    if (findings === undefined) return undefined;
    const finding = findings.get(check);
    const outcome = finding?.outcome;
    if (outcome?.status === "skipped") {
      // The job's next run may have started before any sender saw the check pass.
      if (outcome.due && stamp && wasRepaired(member, subject, stamp.runAtMs)) return "passed";
      return outcome.accepted ? "accepted" : outcome.planned ? "skipped" : undefined;
    }
    if (finding === undefined) return this.#lacksVotes(info, check) ? undefined : "passed";
    const isPaged = this.#options.severity === "critical";
    const flaps = endedBy === "result" && (isPaged ? finding.isCriticalFlapping : finding.flapping);
    if (isSuccess(finding.outcome) && !flaps) return "passed";
    if (endedBy === "repair" && hasHadRepair(finding)) return "passed";
    if (member.stale) return undefined;
    const isMinor = checkOf([info], schedule, check)?.severity === "warning";
    if (isPaged && (isMinor || !isGrave(finding))) return "still_warning";
    const threshold = this.#verdict.checks(info.name).get(check)
      ?.[isPaged ? "critical" : "warning"];
    return threshold?.isBelow === false ? undefined : "below_threshold";
  }

  /** Whether a check with `same` may pass only because a member has booted, and has no value yet. */
  #lacksVotes(info: ScheduleInfo, check: string): boolean {
    if (!checkOf([info], info.name, check)?.same) return false;
    this.#awaited ??= new Set(
      this.#status.members.filter(isUp).flatMap(({ schedules, runs, overdue, standing }) =>
        standing === "too_old"
          ? []
          : schedules.filter((name) =>
            !overdue.includes(name) && !runs.some(({ schedule }) => schedule === name)
          )
      ),
    );
    return this.#awaited.has(info.name);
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

/** Whether a member in this state may be running on the other side of a partition. */
export function mayBeCutOff(state: MemberStatus["state"] | undefined): boolean {
  return state === "suspect" || state === "failed";
}

/** Whether an alert cannot return after a resolution, since its check or its member is gone. */
export function isFinal(resolution: Resolution): boolean {
  return ["forgotten", "schedule_removed", "check_removed", "not_targeted", "not_matched"]
    .includes(resolution);
}

/** Whether an operator has caused a resolution. */
export function isDeliberate(resolution: Resolution | undefined): boolean {
  return resolution !== undefined && (isFinal(resolution) || resolution === "accepted");
}

/** Whether a repair has made a check pass since a time, by the clock of its member. */
function wasRepaired({ repairs }: MemberStatus, subject: AlertSubject, sinceMs: number): boolean {
  return repairs.some(({ schedule, atMs, result: { check, outcome } }) =>
    schedule === subject.schedule && check === subject.check && atMs >= sinceMs &&
    outcome.status === "repaired"
  );
}

/**
 * Whether a check that still fails has had its repair. A silence on repairs does not count, because it only
 * hides the repair limit.
 */
function hasHadRepair({ held, state }: Finding): boolean {
  const action = state?.result.action;
  return held === "back_off" || (action !== undefined && action.end.type !== "refused");
}
