/**
 * One node's part in the status of the fleet. Each node owns its state and its history, and sends a summary
 * to three _collectors_. Any node can read the collectors, and asks the members for details.
 *
 * Invariants:
 * - Only a member itself produces its state. Collectors pass its summary on as opaque bytes.
 * - A full summary has the outcome of every check. Size limits cut only the details.
 * - A member with schedules is never `ok` without a current summary (`standing.ts`).
 * - The validity of a summary is measured by the receiver's monotonic clock, never by the sender's wall
 *   clock.
 * - Verdicts across members never change a member's own state (`judged_view.ts`).
 * @module
 */
import type { Target, TargetedMember } from "../../model/target.ts";
import { StoreError } from "../../base/errors.ts";
import { serveAsDelegate } from "../../gossip/transport/delegated_calls.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { encodeMessage } from "../../base/msgpack_codec.ts";
import type { Lag } from "../../base/platform/lag.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type {
  BatchControl,
  CheckState,
  Drain,
  FleetStatus,
  FleetView,
  History,
  HistoryEvent,
  HistoryQuery,
  OwnState,
  RunState,
} from "../../model/views/fleet_model.ts";
import type { Crash, CrashNote } from "../../model/views/crash.ts";
import { fingerprintOf } from "../../model/views/fleet/fingerprint.ts";
import {
  type RepairEvent,
  type RunBeforeUpgrade,
  type ScheduleEvent,
  type ScheduleInfo,
  scheduleOn,
  type ScheduleProbed,
  type ScheduleView,
} from "../../model/views/schedule_model.ts";
import type { ReceiverState } from "../../model/views/receiver_model.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { PublishedEdit } from "../../model/views/author.ts";
import type { Availability, AvailabilityQuery } from "../../model/views/availability.ts";
import { MemberAbsences } from "./absences.ts";
import { AvailabilityCache } from "./availability_cache.ts";
import { BARS, gatherAvailability, ownBars } from "./availability.ts";
import { withAccepted } from "../../model/views/fleet/accepted.ts";
import { withFirstPasses } from "../../model/views/fleet/first_passes.ts";
import { SUMMARY } from "./codec.ts";
import { Collector } from "./collector.ts";
import { CollectorChoice } from "./collector_choice.ts";
import { OwnJobs, OwnRollouts } from "./compared_values.ts";
import { CrashStore } from "./crash_store.ts";
import { CrashLoops } from "./crash_loops.ts";
import { checksPage, Details, fetchChecks } from "./details.ts";
import { Detour } from "./detour.ts";
import { EventLog } from "./event_log.ts";
import {
  dropUnrelatedEdits,
  gatherHistory,
  nameTargeted,
  serveHistoryAsDelegate,
} from "./history.ts";
import { findDrifting, readAllEvents } from "./drift.ts";
import type { LastHours } from "./last_hour/last_hours.ts";
import { LAST_HOUR_MS } from "./last_hour/methods.ts";
import { MemberTable } from "./member_table.ts";
import { COLLECTORS, fleetMembers, type FleetPeers, rankCollectors } from "./members.ts";
import { CHECKS, EVENTS, PUBLISH, READ } from "./methods.ts";
import { Spans } from "./own_availability.ts";
import { OwnChecks } from "./own_state.ts";
import { Publisher, type SummaryForm } from "./publisher.ts";
import { Reader } from "./reader.ts";
import { SelfMonitor } from "./self_monitor.ts";
import { NO_SUMMARY, withDrain } from "./standing.ts";
import { DETAILS_MAX_BYTES, detailsBytes, summaryOf } from "./summary.ts";
import { isUp } from "../../model/views/read_model.ts";
import { isFinding } from "../../model/views/outcomes.ts";
import { PendingRepairs } from "./pending_repairs.ts";
import { dropWithdrawn } from "./withdrawn.ts";

/** From this number of checks on, the repairs within `REPAIRS_SHARE_MS` are published together. */
const LARGE_SCHEDULE_CHECKS = 100;
const REPAIRS_SHARE_MS = 1_000;
/** How often a node tests whether it is overdue. */
const TICK_MS = 15_000;
/** How often old events and summaries are evicted. */
const PRUNE_MS = 3_600_000;

export interface FleetOptions extends Runtime {
  readonly peers: FleetPeers;
  readonly lag: Pick<Lag, "report">;
  /** This node as targets see it. */
  readonly self: () => TargetedMember;
  /** The peers of a cluster that this node has not joined. */
  readonly unjoinedPeers: () => readonly string[];
  /** The silences that accept findings now. */
  readonly accepted: () => readonly SilenceInfo[];
  /** The acknowledgements that are in effect. Default: none. */
  readonly acks?: () => readonly SilenceInfo[];
  /**
   * The ids of the silences and drains during which this node's results may have been found. Default: none.
   */
  readonly heldBy?: () => readonly string[];
  /** Whether a roll-out of which this node is the origin is under way. Default: none is. */
  readonly isRollingOut?: () => boolean;
  /** Whether this node is in maintenance, or drained for a change. Default: it is not. */
  readonly isInMaintenance?: () => boolean;
  /** The drain of a member by a roll-out. Default: none. */
  readonly drainOf?: (member: string) => Drain | undefined;
  /** Whether the audit log, which may be on another disk, can be written. Default: it can. */
  readonly testAuditLog?: () => boolean;
  /** As `OwnState.refused`. Default: none. */
  readonly listRefused?: () => readonly string[];
  /** The copies of the members' last hours, which the fleet closes. Default: there are none. */
  readonly lastHours?: LastHours;
  readonly schedules: ScheduleView;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
}

type MemberEvent = HistoryEvent & { readonly type: "member" };

/** The fleet, from its construction to `close`. A node without schedules and receivers sends nothing. */
export class Fleet implements FleetView {
  readonly #options: FleetOptions;
  readonly #name: string;
  readonly #timers: TimerSet;
  readonly #log: EventLog;
  readonly #crashes: CrashStore;
  readonly #pending = new PendingRepairs();
  readonly #own: OwnChecks;
  readonly #publisher: Publisher;
  readonly #collector: Collector;
  readonly #reader: Reader;
  readonly #table: MemberTable;
  readonly #details: Details;
  readonly #rollouts: OwnRollouts;
  readonly #jobs: OwnJobs;
  readonly #monitor: SelfMonitor;
  readonly #absences: MemberAbsences;
  readonly #choice: CollectorChoice;
  readonly #availabilities: AvailabilityCache;
  #receivers: readonly ReceiverState[] = [];
  #schedules = new Map<string, ScheduleInfo>();
  #detailsBytes = DETAILS_MAX_BYTES;
  #fingerprint = "";
  #isPublishPlanned = false;
  /** Set from the first schedule or receiver on. */
  #isActive = false;

  /** Raises `StoreError`. */
  constructor(options: FleetOptions) {
    const { peers, calls, records, clock, schedules } = options;
    const { name, session = "" } = peers.self;
    this.#options = options;
    this.#name = name;
    this.#absences = new MemberAbsences(peers, clock);
    const timers = new TimerSet(options.timers);
    this.#timers = timers;
    this.#crashes = new CrashStore(records("fleet.crash_events"));
    this.#log = new EventLog(records("fleet.history"), clock, name, this.#crashes);
    const { lastHours } = options;
    if (lastHours) this.#log.watch(clock.wallMs() - LAST_HOUR_MS, (it) => lastHours.addEvent(it));
    this.#own = new OwnChecks({
      self: name,
      records: records("fleet.runs"),
      spans: new Spans(records("fleet.spans")),
      crashes: new CrashLoops(records("fleet.crashes"), clock),
      clock,
      overdueAfterMs: (schedule, lastRunMs) => schedules.overdueAfterMs(schedule, lastRunMs),
      hasMissedRun: (schedule, atMs) => schedules.hasMissedRun(schedule, atMs),
      isRunMissed: (schedule) => schedules.isRunMissed(schedule),
      hasDefaultAlertAfter: (schedule) => schedules.hasDefaultAlertAfter(schedule),
      isInMaintenance: options.isInMaintenance,
      record: (event) => this.#log.append(event),
    });
    this.#collector = new Collector(session, records("fleet.summaries"), clock);
    this.#publisher = new Publisher({
      ...options,
      session,
      timers,
      detour: new Detour({ ...options, collector: this.#collector }),
      summary: (form) => encodeMessage(SUMMARY, this.#summary(form)),
      size: () => peers.peers().length + 1,
    });
    this.#reader = new Reader({ ...options, timers });
    this.#choice = new CollectorChoice({
      peers,
      calls,
      timers,
      history: this.#log,
      reader: this.#reader,
      collector: this.#collector,
      onChoice: (names, memberCount) => {
        this.#detailsBytes = detailsBytes(memberCount);
        this.#publisher.setCollectors(names.map((each) => peers.peer(each)!));
      },
    });
    this.#availabilities = new AvailabilityCache(peers, timers);
    this.#table = new MemberTable({
      ...options,
      own: () => this.#summary(),
      ownStamp: () => this.#publisher.stamp,
    });
    this.#rollouts = new OwnRollouts(options.isRollingOut ?? (() => false), clock);
    this.#jobs = new OwnJobs(schedules, clock);
    this.#monitor = new SelfMonitor({
      lag: options.lag,
      log: options.log,
      timers,
      records: records("fleet.test_writes"),
      testAuditLog: options.testAuditLog ?? (() => true),
      onChange: () => timers.after(0, () => this.#publishChanges()),
    });
    this.#monitor.start();
    this.#details = new Details(calls, timers);
    this.#serveCalls();
    this.notice({ type: "schedules_changed" });
    if (this.#isActive) this.#log.append(this.#memberEvent(name, "started"));
    this.#pruneLater();
  }

  /** To be called with every event of the schedules. */
  notice(event: ScheduleEvent): void {
    if (event.type !== "edit_lost" && event.type !== "schedules_changed") {
      this.#pending.notice(event);
    }
    if (event.type === "schedule_ran") this.#own.ran(event);
    else if (event.type === "edit_lost") this.#own.editLost(event);
    else if (event.type !== "schedules_changed") return this.#noteRepair(event);
    else {
      const { schedules, self } = this.#options;
      const all = schedules.list().map((info) => scheduleOn(info, this.#name));
      this.#schedules = new Map(all.map((info) => [info.name, info]));
      const applied = all.filter(({ name }) => schedules.applies(name, self()));
      this.#own.setSchedules(applied, new Set(this.#schedules.keys()));
      this.#pending.retain(new Set(applied.map(({ name }) => name)));
    }
    this.#publishChanges();
  }

  /** To be called with the results of the checks that have run for a deployment. */
  probed(event: ScheduleProbed): void {
    if (this.#own.probed(event)) this.#publishChanges();
  }

  /**
   * Records a change of a schedule or a silence. It uses the author's time, because the change may arrive
   * late. A change without an author is recorded only by the node through which it was made.
   */
  edited({ origin: node, targets, ...edit }: PublishedEdit): void {
    const atMs = Math.min(edit.author?.atMs ?? Infinity, Math.floor(this.#options.clock.wallMs()));
    if (!edit.author && node !== this.#name) return;
    const nodes = nameTargeted(targets, () => this.#listMembers());
    this.#log.append({ ...edit, atMs, node, nodes });
  }

  /** Records that a client of this node has paused, resumed or cancelled a batch. */
  recordControl(control: BatchControl): void {
    const atMs = Math.floor(this.#options.clock.wallMs());
    this.#log.append({ ...control, type: "batch_control", atMs, node: this.#name });
  }

  /** Records a crash on this node, or a further one of a loop. */
  recordCrash(crash: Crash): void {
    this.#log.append({ ...crash, type: "crash", node: this.#name });
    this.#publishChanges();
  }

  /** The crashes on this node, without their last lines. */
  listCrashes(): CrashNote[] {
    return this.#crashes.list();
  }

  /** To be called when a member has changed in any way. */
  memberChanged(name: string): void {
    const change = this.#absences.update(name);
    if (this.#isActive) this.#choice.memberChanged(change && this.#memberEvent(name, change));
  }

  /** Sets the state of this node's receivers, which its summary carries. */
  setReceivers(receivers: readonly ReceiverState[]): void {
    this.#receivers = receivers;
    this.#publishChanges();
  }

  /** To be called when a write of this node's state has failed. */
  writeFailed(): void {
    this.#monitor.writeFailed();
  }

  /** This node, with all its checks. */
  own(): OwnState {
    const state = this.#own.state();
    const counting = dropWithdrawn(this.#jobs.mark(state), [...this.#schedules.values()]);
    const runs = withFirstPasses(withAccepted(counting, this.#name, this.#options.accepted()), {
      node: this.#name,
      acks: this.#options.acks?.() ?? [],
      wallMs: this.#options.clock.wallMs(),
    });
    // A member without failures has no alerts to suppress. It omits `heldBy`, so that a silence of all
    // members causes few new summaries.
    const hasFindings = state.overdue.length > 0 ||
      runs.some(({ checks }) => checks.some(isFinding));
    const heldBy = (hasFindings && this.#options.heldBy?.()) || [];
    const degraded = this.#monitor.list();
    const rollingOut = this.#rollouts.listAffected(this.#schedules.values());
    const refused = this.#options.listRefused?.() ?? [];
    const crashes = this.#crashes.listNews(this.#options.clock.wallMs());
    return {
      ...state,
      runs,
      receivers: this.#receivers,
      ...(heldBy.length > 0 && { heldBy }),
      ...(rollingOut.length > 0 && { rollingOut }),
      ...(degraded.length > 0 && { degraded }),
      ...(this.#monitor.isSlow && { isSlow: true }),
      ...(refused.length > 0 && { refused }),
      ...(crashes.length > 0 && { crashes }),
    };
  }

  /** This node, as the status shows it. */
  #shown(): OwnState {
    return this.#pending.mark(this.own());
  }

  /** The state of one of this node's checks, without the effects of silences. */
  findCheck(schedule: string, check: string): CheckState | undefined {
    return this.#own.findCheck(schedule, check);
  }

  /** The schedules that have not run since an upgrade of this daemon. Raises `StoreError`. */
  listRunsBeforeUpgrade(findIntervalMs: (schedule: string) => number): RunBeforeUpgrade[] {
    const runs = this.#own.listRunsBeforeUpgrade();
    const events = runs.length > 0 ? readAllEvents(this.#log) : [];
    return runs.map(({ schedule, version, checks }) => {
      const [[firstRunMs = 0] = []] = this.#own.past(schedule).spans;
      const intervalMs = findIntervalMs(schedule);
      const drifting = findDrifting(events, { schedule, firstRunMs, intervalMs });
      return { schedule, version, results: checks.map(({ result }) => result), drifting };
    });
  }

  /** As `recordUpgrade` of this node's own state. */
  recordUpgrade(): void {
    this.#own.recordUpgrade();
  }

  /** To be called when `accepted`, `acks`, `heldBy` or `isRollingOut` may answer differently. */
  holdsChanged(): void {
    if (!this.#timers.closed) this.#publishChanges();
  }

  /** The status of the members of a target. It asks the collectors only for what has changed. */
  async status(target: Target = {}): Promise<FleetStatus> {
    const { peers, calls } = this.#options;
    const reading = await this.#reader.read(
      this.#isActive ? this.#choice.names : rankCollectors(peers, calls, COLLECTORS),
    );
    const schedules = this.#options.schedules.list();
    const members = this.#table.members(reading, schedules, target)
      .map((member) => this.#options.lastHours?.states.addCached(member) ?? member)
      .map((member) => withDrain(member, this.#options.drainOf?.(member.name)));
    const unjoinedPeers = this.#options.unjoinedPeers();
    const unjoined = unjoinedPeers.length > 0 && { unjoinedPeers };
    return { members, schedules, collectors: reading.answered, ...unjoined };
  }

  /** Asks a bounded number of members for the details that summaries omit, and for last known states. */
  async detailed(brief: FleetStatus): Promise<FleetStatus> {
    const [status, known] = await Promise.all([
      this.#details.addTo(brief),
      this.#options.lastHours?.states.add(brief.members),
    ]);
    if (known === undefined || known === brief.members) return status;
    const members = status.members.map((member, index) => isUp(member) ? member : known[index]!);
    return { ...status, members };
  }

  /** The time without a run after which a member is overdue with a schedule. */
  overdueAfterMs(schedule: string): number {
    return this.#options.schedules.overdueAfterMs(schedule);
  }

  /** For how long a member has been down. Only a shutdown also counts from before the start of this node. */
  downForMs(name: string): number {
    return this.#absences.downForMs(name);
  }

  /** Whether a member has not been alive since the start of this node. */
  isUnheard(name: string): boolean {
    return this.#options.peers.peer(name)?.unheard === true;
  }

  /** When a member has last returned after this session saw it go down, in Unix milliseconds. */
  findReturnMs(name: string): number | undefined {
    return this.#absences.findReturnMs(name);
  }

  /** The session that the membership knows of another member. */
  findSession(name: string): string | undefined {
    return this.#options.peers.peer(name)?.session;
  }

  /** Asks a member for all its checks; undefined if it does not answer. */
  async member(name: string): Promise<readonly RunState[] | undefined> {
    const { peers, calls } = this.#options;
    return isUp(peers.peer(name)) ? await fetchChecks(calls, name) : undefined;
  }

  /** Asks the members for their events. */
  async history(query: HistoryQuery, signal?: AbortSignal): Promise<History> {
    const history = await gatherHistory(query, this.#options, signal);
    const { schedules } = this.#options;
    const schedule = query.check?.split("/")[0] ?? "";
    const isOfSchedule = this.#schedules.has(schedule);
    if (query.nodes === undefined && !isOfSchedule) return history;
    const members = this.#listMembers()
      .filter((member) => !isOfSchedule || schedules.applies(schedule, member))
      .map(({ name }) => name);
    return { ...history, events: dropUnrelatedEdits(history.events, query, members) };
  }

  /** Asks the members for their availability. A large fleet keeps the answer for a while. */
  availability(query: AvailabilityQuery): Promise<Availability> {
    const { calls, clock } = this.#options;
    const downForMs = (name: string) => this.downForMs(name);
    const gather = (status: FleetStatus) =>
      gatherAvailability(query, status, { calls, nowMs: clock.wallMs(), downForMs });
    return this.#availabilities.get(query, () => this.status(query.target).then(gather));
  }

  /** Stores the state, and sends nothing more. */
  close(): void {
    this.#timers.close();
    this.#own.flush();
    if (this.#isActive) this.#log.append(this.#memberEvent(this.#name, "stopped"));
    this.#options.lastHours?.close();
  }

  #serveCalls(): void {
    const { calls, clock } = this.#options;
    const timers = this.#timers;
    calls.serve(PUBLISH, (publication, from) => {
      this.#collector.receive(from, publication);
      return true;
    });
    calls.serve(READ, (cursor) => this.#collector.read(cursor));
    calls.serve(CHECKS, (request) => checksPage(this.#shown().runs, request));
    calls.serve(EVENTS, (request) => this.#log.page(request));
    calls.serve(
      BARS,
      (request) =>
        ownBars(request, { log: this.#log, own: this.#own, timers, nowMs: clock.wallMs() }),
    );
    serveAsDelegate(calls, BARS);
    serveHistoryAsDelegate(calls);
  }

  #listMembers(): TargetedMember[] {
    const { peers, self } = this.#options;
    return fleetMembers(peers).map((peer) => peer.name === this.#name ? self() : peer);
  }

  #summary(form: SummaryForm = "full"): OwnState {
    if (form === "empty") return NO_SUMMARY;
    if (form === "brief") return summaryOf({ ...this.#shown(), repairs: [] }, this.#schedules, 0);
    const isSlow = this.#options.calls.isSlow(this.#name);
    return summaryOf(this.#shown(), this.#schedules, this.#detailsBytes, { isSlow });
  }

  /** A summary costs time for each check, so the repairs of a large schedule share one. */
  #noteRepair(event: RepairEvent): void {
    this.#own.repair(event);
    const { length = 0 } = this.#schedules.get(event.schedule)?.checks ?? {};
    if (length < LARGE_SCHEDULE_CHECKS) return this.#publishChanges();
    if (this.#isPublishPlanned) return;
    this.#isPublishPlanned = true;
    this.#timers.after(REPAIRS_SHARE_MS, () => {
      this.#isPublishPlanned = false;
      this.#publishChanges();
    });
  }

  #publishChanges(): void {
    if (!this.#isActive) {
      if (this.#schedules.size + this.#receivers.length === 0) return;
      this.#isActive = true;
      this.#choice.choose();
      this.#tickLater();
    }
    const alertAfter = (schedule: string) => this.#schedules.get(schedule)?.alertAfter ?? 1;
    const fingerprint = fingerprintOf(this.#summary(), alertAfter);
    if (fingerprint !== this.#fingerprint) this.#publisher.changed();
    this.#fingerprint = fingerprint;
  }

  #memberEvent(node: string, change: MemberEvent["change"]): MemberEvent {
    const atMs = Math.floor(this.#options.clock.wallMs());
    return { type: "member", atMs, node, change, seenBy: [this.#name] };
  }

  #tickLater(): void {
    this.#timers.after(TICK_MS, () => {
      this.#own.storeProblemTimes();
      this.#publishChanges();
      this.#tickLater();
    });
  }

  #pruneLater(): void {
    const { peers, clock } = this.#options;
    this.#timers.after(PRUNE_MS, () => {
      this.#pruneLater();
      const isCollector = this.#choice.names.includes(this.#name);
      this.#collector.prune(({ name, untilMs }) =>
        peers.peer(name) !== undefined &&
        (isCollector || untilMs > clock.nowMs() || !isUp(peers.peer(name)))
      );
      try {
        this.#log.prune();
      } catch (error) {
        // The next attempt is in an hour, and queries leave out what is too old.
        if (!(error instanceof StoreError)) throw error;
      }
    });
  }
}
