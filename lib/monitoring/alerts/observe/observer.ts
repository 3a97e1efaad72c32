/**
 * Reads the status for this node's senders, and recomputes the alerts only if the status has changed.
 *
 * Invariants:
 * - `observe` returns the same object while nothing relevant changes, for up to `KEPT_MS`. An alert that has
 *   not changed also stays the same object. Later steps cache by object identity.
 * - If no collector responds, there is no observation, so no incident is opened or closed.
 * - A suppressed incident stays in its alert's `held` list, so suppression never looks like a recovery.
 * - An incident ends only through `Proofs`. A missing result proves nothing. A missing member ends its
 *   incidents only if it is known to be forgotten.
 * @module
 */
import { BoundedMap } from "../../../base/bounded_map.ts";
import type { PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import type { OpenRecords } from "../../../base/platform/records.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import { findHold } from "../../silences/holds.ts";
import { fingerprintOf } from "../../../model/views/fleet/fingerprint.ts";
import type { FleetStatus, FleetView, MemberStatus } from "../../../model/views/fleet_model.ts";
import { judgeFleet } from "../../../model/views/fleet/fleet_verdict.ts";
import { isUp } from "../../../model/views/read_model.ts";
import { checkOf, type DeploymentEnd } from "../../../model/views/schedule_model.ts";
import { covers, type SilenceInfo } from "../../../model/views/silence_model.ts";
import { type Alert, ALERT_RECORDS_MAX, alertKey, type Incident, isSameAlert } from "../alert.ts";
import { isEvent } from "../kinds.ts";
import { BootingMembers } from "./booting_members.ts";
import type { Isolation } from "./isolation.ts";
import { KeptIncidents } from "./kept_incidents.ts";
import { type AlertContext, findAlerts, type Observation } from "./observation.ts";
import { Proofs } from "./proofs.ts";
import { RemovedSchedules } from "./removed_schedules.ts";
import { RunDeadlines } from "./run_deadlines.ts";
import { StoredWaits } from "./stored_waits.ts";
import { WokenMembers } from "./woken_members.ts";

/**
 * An unchanged observation is rebuilt after this time, to update the reasons in reminders, and the age of
 * the repairs of removed schedules.
 */
const KEPT_MS = 5 * 60_000;
/** Replaces `KEPT_MS` while a summary lacks outcomes, since its member does not report their changes. */
const KEPT_WITH_GAPS_MS = 30_000;
/** How long after one member's repair the next queued member may take to request its lease. */
const HANDOVER_MS = 60_000;
/** Replaces `HANDOVER_MS` while daemons lack CPU time. It then also applies to the first request. */
const SLOW_HANDOVER_MS = 5 * 60_000;
/** After this time a node has learned of every member, even of those that are down. */
const UNLISTED_MS = 24 * 3_600_000;
/** Maximum names of present and former members that are remembered. */
const LISTED_MAX = 20_000;

/** What an observer needs of the fleet. */
export interface ObservedFleet extends Pick<FleetView, "status" | "detailed"> {
  /** For how long a member has been down. */
  downForMs(name: string): number;
  /** Whether a member has not been alive since the start of this node. */
  isUnheard(name: string): boolean;
  /** When a member has last returned after this session saw it go down, in Unix milliseconds. */
  findReturnMs(name: string): number | undefined;
  /** The session that the membership knows of a member. */
  findSession(name: string): string | undefined;
  /** The time without a run after which a member is overdue with a schedule. */
  overdueAfterMs(schedule: string): number;
}

export interface ObserverOptions {
  readonly fleet: ObservedFleet;
  readonly calls: Pick<PeerCalls, "isSlow">;
  readonly deploymentEnds?: () => readonly DeploymentEnd[];
  /** The silences that have not ended. */
  readonly silences: () => readonly SilenceInfo[];
  /** The names of the members that operators have forgotten. */
  readonly forgotten: () => readonly string[];
  /** How long a node lists a member that is down. */
  readonly forgetAfterMs: number;
  readonly clock: Clock;
  readonly records: OpenRecords;
  /** The kernel's id of this boot, if it is known. */
  readonly bootId?: string | undefined;
}

/** The settings that an observation depends on. */
export interface ObserverSettings {
  /** The time after which a member that was shut down alerts; 0 if it never does. */
  readonly alertLeftAfterMs: number;
  /** The URL of the web UI, for links. */
  readonly httpUrl?: string;
}

/** An observation, and what it was made of. */
interface Last {
  readonly observation: Observation;
  readonly inputs: string;
  readonly untilMs: number;
  /** The members in the newest status that has the same alerts. */
  members: readonly MemberStatus[];
}

/** Observes the fleet. */
export class Observer {
  readonly #options: ObserverOptions;
  readonly #isolation: Isolation;
  readonly #startMs: number;
  readonly #kept = new KeptIncidents();
  readonly #woken = new WokenMembers();
  readonly #removed = new RemovedSchedules();
  readonly #waits: Readonly<Record<"left" | "runs" | "leases" | "booting", StoredWaits>>;
  readonly #deadlines: RunDeadlines;
  readonly #booting: BootingMembers;
  /** The names of the members that any observation has had. */
  readonly #listed = new BoundedMap<string, true>({ max: LISTED_MAX });
  #last: Last | undefined;
  /** By schedule: a sum that changes when a repair ends, and when a repair was last noticed. */
  #repairs = new Map<string, { readonly sum: number; readonly atMs: number }>();

  /** Raises `StoreError`. */
  constructor(options: ObserverOptions, isolation: Isolation) {
    const { clock, bootId } = options;
    this.#options = options;
    this.#isolation = isolation;
    this.#startMs = clock.nowMs();
    const records = options.records("notify.waits");
    // A member that is still shut down has stayed so. The other conditions may have ended and returned unseen.
    const open = (key: string) =>
      new StoredWaits({ records, key, clock, countsDowntime: key === "left" });
    this.#waits = {
      left: open("left"),
      runs: open("runs"),
      leases: open("leases"),
      booting: open("booting"),
    };
    this.#deadlines = new RunDeadlines(this.#waits.runs);
    this.#booting = new BootingMembers({ records, waits: this.#waits.booting, bootId });
  }

  /** To be called when this node has a receiver, and so may become a sender. */
  prepare(): void {
    this.#booting.rememberBoot();
  }

  /** To be called when the node stops. */
  close(): void {
    for (const waits of Object.values(this.#waits)) waits.save();
  }

  /** The same object while nothing changes; undefined if no collector answers. Never rejects. */
  async observe(settings: ObserverSettings): Promise<Observation | undefined> {
    const { clock, fleet } = this.#options;
    const brief = await fleet.status();
    const { members, schedules, collectors, unjoinedPeers } = brief;
    this.#isolation.update(members, (name) => fleet.downForMs(name));
    if (collectors.length === 0) return undefined;
    const context = this.#readContext(brief, settings);
    const { isIsolated } = this.#isolation;
    // The version identifies the checks, so they need not be compared.
    const timeless = schedules.map((info) => ({ ...info, checks: [], nextRunAtMs: 0 }));
    const inputs = JSON.stringify([timeless, context, unjoinedPeers, settings.httpUrl]);
    const last = this.#last;
    if (last?.inputs === inputs && clock.nowMs() < last.untilMs && isSame(last.members, brief)) {
      last.members = members;
      return last.observation;
    }
    for (const { name } of members) this.#listed.set(name, true);
    const verdict = judgeFleet(await fleet.detailed(brief), context.silences);
    const { status } = verdict;
    const down = members.filter(isUp).flatMap(({ receivers }) => receivers)
      .filter(({ error }) => error);
    const byName = new Map(members.map((member) => [member.name, member]));
    const alerts = this.#explain(findAlerts(verdict, context, this.#kept), status, settings);
    const observation: Observation = {
      alerts,
      proofs: new Proofs(verdict, {
        alertsOfLeft: context.notBack !== undefined,
        isForgotten: (node) => this.#isForgotten(node),
        former: () => [...this.#listed.keys(), ...this.#options.forgotten()],
        findSession: (node) => fleet.findSession(node),
        findReturnMs: (node) => fleet.findReturnMs(node),
        downForMs: (node) => fleet.downForMs(node),
        wallMs: () => clock.wallMs(),
        latest: () => made.members,
      }),
      status,
      isHeld(subject, node) {
        const about = { schedule: subject.schedule, check: subject.check, node };
        const problem = { ...about, severity: "critical", isEvent: isEvent(subject) } as const;
        return findHold(context.silences, byName.get(node), problem) === "alerts";
      },
      isAcknowledged({ schedule, check }, node, severity) {
        const problem = { schedule, check, node, severity };
        return context.silences.some((each) => each.kind === "ack" && covers(each, problem));
      },
      isIsolated,
      isReturning: context.isReturning,
      downReceivers: [...new Set(down.map(({ name }) => name))],
    };
    const hasGaps = members.some(({ runs }) => runs.some((run) => run.omitted && !run.outcomes));
    const untilMs = clock.nowMs() + (hasGaps ? KEPT_WITH_GAPS_MS : KEPT_MS);
    const made: Last = { observation, inputs, untilMs, members };
    this.#last = made;
    return observation;
  }

  #readContext(status: FleetStatus, { alertLeftAfterMs }: ObserverSettings): AlertContext {
    const { clock, forgetAfterMs, silences, fleet } = this.#options;
    // A member must alert before it is forgotten.
    const leftAfterMs = Math.min(alertLeftAfterMs, forgetAfterMs / 2);
    const unheard = status.members
      .filter(({ name, state }) => state === "failed" && fleet.isUnheard(name))
      .map(({ name }) => name);
    return {
      silences: silences(),
      booting: this.#booting.find(unheard),
      notBack: leftAfterMs === 0 ? undefined : this.#findNotBack(status, leftAfterMs),
      repairing: this.#repairing(status),
      late: this.#deadlines.findLate(status, (name) => fleet.overdueAfterMs(name), clock.nowMs()),
      woken: this.#woken.findUnconfirmed(status.members, clock.nowMs()),
      removed: this.#removed.list(status.schedules, clock.nowMs()),
      isReturning: this.#isolation.isReturning,
      deploymentEnds: this.#options.deploymentEnds?.(),
    };
  }

  /** The members that have been shut down for `limitMs`. */
  #findNotBack({ members }: FleetStatus, limitMs: number): string[] {
    const { fleet } = this.#options;
    const left = members.filter(({ state }) => state === "left").map(({ name: node }) => {
      // Each shutdown ends another session, and so has its own wait.
      const name = `${fleet.findSession(node)} ${node}`;
      return { node, name, limitMs, elapsedMs: fleet.downForMs(node) };
    });
    const expired = this.#waits.left.findExpired(left);
    return left.filter(({ name }) => expired.has(name)).map(({ node }) => node);
  }

  /**
   * The alerts with their start, the description of their check, and their link. One that has not changed is
   * the same object as in the last observation.
   */
  #explain(alerts: Alert[], { schedules }: FleetStatus, { httpUrl }: ObserverSettings): Alert[] {
    const nowMs = Math.floor(this.#options.clock.wallMs());
    const lastAlerts = this.#last?.observation.alerts ?? [];
    const byKey = new Map(lastAlerts.map((alert) => [alertKey(alert), alert]));
    return alerts.map((alert) => {
      const before = byKey.get(alertKey(alert));
      const explained = {
        ...dateIncidents(alert, before, nowMs),
        seenAtMs: before?.seenAtMs ?? nowMs,
        description: checkOf(schedules, alert.schedule, alert.check)?.description,
        pageUrl: httpUrl,
      };
      return before && isSameAlert(before, explained) ? before : explained;
    });
  }

  /** The schedules for which a member is repairing or drained, now or within the last `HANDOVER_MS`. */
  #repairing({ members, schedules }: FleetStatus): string[] {
    const nowMs = this.#options.clock.nowMs();
    const sums = new Map<string, number>();
    const add = (schedule: string, ms: number) =>
      sums.set(schedule, (sums.get(schedule) ?? 0) + ms);
    const draining = schedules.filter(({ guard }) => guard).map(({ name }) => name);
    for (const { drain, repairing, repairs } of members) {
      // A schedule that drains also waits for the drains of other schedules and of roll-outs.
      if (drain?.isChanging) { for (const schedule of draining) add(schedule, nowMs); }
      for (const { schedule, atMs } of repairs) add(schedule, atMs);
      // A repair that runs changes the sum in each round.
      for (const { schedule } of repairing) add(schedule, nowMs);
    }
    this.#repairs = new Map(Array.from(sums, ([schedule, sum]) => {
      const before = this.#repairs.get(schedule);
      return [schedule, before?.sum === sum ? before : { sum, atMs: nowMs }];
    }));
    const sinceRepairMs = (schedule: string) =>
      nowMs - (this.#repairs.get(schedule)?.atMs ?? -Infinity);
    const slow = this.#findSlowQueues(members, sums);
    return schedules.map(({ name }) => name).filter((name) =>
      slow.get(name) ?? sinceRepairMs(name) < HANDOVER_MS
    );
  }

  /**
   * By each schedule whose members wait for a lease while one of them or this node lacks CPU time: whether its
   * queue has begun or advanced within `SLOW_HANDOVER_MS`. `sums` are as in `#repairs`.
   */
  #findSlowQueues(
    members: readonly MemberStatus[],
    sums: ReadonlyMap<string, number>,
  ): Map<string, boolean> {
    const queued = new Set<string>();
    const slow = new Set<string>();
    for (const { name, degraded, runs } of members) {
      for (const { schedule, checks } of runs) {
        if (!checks.some(({ held }) => held === "no_lease")) continue;
        queued.add(schedule);
        if (degraded?.includes("stalled") || this.#options.calls.isSlow(name)) slow.add(schedule);
      }
    }
    const nameWait = (schedule: string) => `${sums.get(schedule) ?? 0} ${schedule}`;
    const stuck = this.#waits.leases.findExpired(
      Array.from(queued, (it) => ({ name: nameWait(it), limitMs: SLOW_HANDOVER_MS, elapsedMs: 0 })),
    );
    return new Map(Array.from(slow, (schedule) => [schedule, !stuck.has(nameWait(schedule))]));
  }

  /**
   * Whether a missing member is known to be forgotten. A new node may never learn of a member that was shut
   * down, so absence alone proves nothing. But a sender that has started after the crash of an ephemeral member
   * never lists it, so a lasting absence counts.
   */
  #isForgotten(node: string | undefined): boolean {
    const { clock, forgotten, forgetAfterMs } = this.#options;
    const limitMs = forgetAfterMs === Infinity ? UNLISTED_MS : forgetAfterMs;
    if (clock.nowMs() - this.#startMs > limitMs) return true;
    if (node === undefined) return false;
    const wasListed = this.#listed.get(node) !== undefined;
    return wasListed || forgotten().includes(node);
  }
}

/**
 * Gives a start to the incidents for which the status has none. Each keeps the start that it had in the last
 * observation, so a failure that begins to flap does not begin anew.
 */
function dateIncidents(alert: Alert, before: Alert | undefined, nowMs: number): Alert {
  const { check, incidents, held } = alert;
  // The members of a large failure of a check share one record, and so one time.
  if (check !== undefined && incidents.length + held.length > ALERT_RECORDS_MAX) return alert;
  const hasStart = ({ sinceMs }: Incident) => sinceMs !== undefined;
  if (incidents.every(hasStart) && held.every(hasStart)) return alert;

  const known = before ? [...before.incidents, ...before.held] : [];
  const starts = new Map(known.map(({ id, sinceMs }) => [id, sinceMs]));
  const date = (each: Incident): Incident =>
    hasStart(each) ? each : { ...each, sinceMs: starts.get(each.id) ?? nowMs, isSinceSeen: true };
  return { ...alert, incidents: incidents.map(date), held: held.map(date) };
}

function isSame(before: readonly MemberStatus[], { members, schedules }: FleetStatus): boolean {
  const alertAfter = (schedule: string) =>
    schedules.find(({ name }) => name === schedule)?.alertAfter ?? 1;
  return before.length === members.length &&
    members.every((member, index) =>
      member === before[index] ||
      fingerprintOf(member, alertAfter) === fingerprintOf(before[index]!, alertAfter)
    );
}
