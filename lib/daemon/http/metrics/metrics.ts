/**
 * The metrics of one daemon, in the text format of Prometheus.
 *
 * Invariants:
 * - A scrape reads only this daemon's memory. It never runs a check or queries another member.
 * - Event counters increase as the events happen. All other series are rebuilt at each scrape, so a series
 *   disappears together with its schedule or check.
 * - A check has a result only while its schedule is `current`, so an old pass is never exported as a success.
 * - The series of checks and values are limited. If checks must be omitted, failing checks are kept first.
 * @module
 */
import { isLoopback } from "../../../base/address.ts";
import { rendezvous } from "../../../base/rendezvous.ts";
import { COMMIT, VERSION } from "../../../base/version.ts";
import type { Peer, PeerView } from "../../../gossip/batches/types.ts";
import { reportPassed } from "../../../model/report.ts";
import {
  covers,
  type Silenced,
  type SilenceInfo,
  withEffect,
} from "../../../model/views/silence_model.ts";
import { FamilySeries } from "./series.ts";
import { type AddSample, FAMILIES, type FamilyName, PREFIX } from "./families.ts";
import type { OwnSchedules } from "./own_schedules.ts";
import { addSchedules } from "./schedule_samples.ts";
import { isReady, type MetricSource } from "./source.ts";
import { DEGRADATIONS } from "../../../model/views/degradation.ts";
import { memberStateName } from "../../../model/progress.ts";

/** The media type of `Metrics.text`. */
export const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";
/** The number of nodes that export `member_silenced`. If all nodes did, there would be N² series. */
const EXPORTERS = 3;

/** The metrics of a daemon, since its construction. */
export class Metrics {
  readonly #source: MetricSource;
  readonly #schedules: OwnSchedules;
  readonly #families = new Map<string, FamilySeries>();
  /** The families that the last scrape has filled. */
  readonly #filled = new Set<FamilyName>();

  constructor(source: MetricSource, schedules: OwnSchedules) {
    this.#source = source;
    this.#schedules = schedules;
    for (const [name, family] of Object.entries(FAMILIES)) {
      this.#families.set(name, new FamilySeries(PREFIX + name, family));
    }
    this.#add("build_info", { version: VERSION, commit: COMMIT ?? "" }, 1);
    this.#add("start_time_seconds", {}, Math.floor(source.clock.wallMs()) / 1_000);
    this.#countEvents();
  }

  /** The present values. */
  text(): string {
    for (const name of this.#filled) this.#families.get(name)!.reset();
    this.#filled.clear();
    this.#addState((name, labels, value) => {
      this.#filled.add(name);
      this.#add(name, labels, value);
    });
    return Array.from(this.#families.values(), (series) => series.text()).join("\n");
  }

  readonly #add: AddSample = (name, labels, value) => {
    this.#families.get(name)!.add(labels, Number(value));
  };

  #countEvents(): void {
    const { events, peers, watchCommits } = this.#source;
    const add = this.#add;
    for (const outcome of ["pass", "fail"]) add("batch_runs_total", { outcome }, 0);
    events.on("batch_accepted", ({ batch }) => {
      add("batches_accepted_total", {}, 1);
      if (batch.origin.name === peers.self.name) add("batches_issued_total", {}, 1);
    });
    events.on("batch_refused", () => add("batches_refused_total", {}, 1));
    events.on("batch_done", ({ report, durationMs }) => {
      add("batch_runs_total", { outcome: reportPassed(report) ? "pass" : "fail" }, 1);
      add("batch_run_duration_seconds", {}, durationMs / 1_000);
    });
    events.on("rollout_stopped", () => add("rollouts_stopped_total", {}, 1));
    watchCommits(({ durationMs, lazy, errors }) => {
      if (!lazy) add("journal_commit_duration_seconds", {}, durationMs / 1_000);
      add("journal_write_errors_total", {}, errors);
    });
  }

  #addState(add: AddSample): void {
    const source = this.#source;
    const { self } = source.peers;
    const all = source.silences();
    const silences = withEffect(all, "alerts");
    const covering = (subject: Omit<Silenced, "node">) =>
      silences.filter((silence) => covers(silence, { node: self.name, ...subject }));
    addSchedules(add, this.#schedules.all(), (check) => covering(check).length > 0);
    const members = { alive: 0, suspect: 0, failed: 0, left: 0 };
    for (const { state, runsGossipcheck, unsupported } of [self, ...source.peers.peers()]) {
      if (runsGossipcheck || unsupported) members[memberStateName(state)]++;
    }
    for (const [state, count] of Object.entries(members)) add("members", { state }, count);
    for (const { name: receiver, kind, sent, failed, queued, error } of source.receivers()) {
      const labels = { receiver, kind };
      add("notifications_sent_total", labels, sent);
      add("notifications_failed_total", labels, failed);
      add("notifications_queued", labels, queued);
      add("receiver_failing", labels, error !== undefined);
    }
    add("silences", {}, all.filter(({ nextAtMs }) => nextAtMs === undefined).length);
    add("node_drained", {}, source.isDrained());
    const untilMs = Math.max(0, ...covering({}).map((each) => each.untilMs ?? each.endsAtMs));
    add("node_silenced_until_timestamp_seconds", {}, untilMs / 1_000);
    addSilencedMembers(add, source.peers, silences);
    const { waiting, oldestWaitMs } = source.batchQueue();
    add("batch_queue_length", {}, waiting);
    add("batch_queue_oldest_age_seconds", {}, Math.round(oldestWaitMs) / 1_000);
    for (const [reason, count] of source.drops()) add("inputs_dropped_total", { reason }, count);
    for (const [queue, length] of Object.entries(source.queues())) {
      add("queue_length", { queue }, length);
    }
    const { degraded = [] } = source.fleet.own();
    for (const reason of Object.keys(DEGRADATIONS)) {
      add("daemon_degraded", { reason }, degraded.includes(reason));
    }
    add("signatures_required", {}, source.requiresSignatures());
    add("ready", {}, isReady(source));
  }
}

/**
 * Adds the samples of `member_silenced`, if this node is one of its exporters. Other nodes must export it,
 * because a member that is down cannot report its own silence.
 */
function addSilencedMembers(
  add: AddSample,
  peers: PeerView,
  silences: readonly SilenceInfo[],
): void {
  const { self } = peers;
  const members = [self, ...peers.peers()];
  const exporters = rendezvous(
    "silenced",
    members.filter(isScraped).map(({ name }) => name),
    EXPORTERS,
  );
  if (!exporters.includes(self.name)) return;
  const whole = silences.filter(({ schedule, check }) => (schedule ?? check) === undefined);
  for (const { name: member } of members) {
    const isSilenced = whole.some((silence) => covers(silence, { node: member }));
    if (isSilenced || member === self.name) add("member_silenced", { member }, isSilenced);
  }
}

/** Whether a member is alive and serves metrics on an address that others can reach. */
function isScraped({ state, http, address }: Peer): boolean {
  return state === "alive" && http !== undefined &&
    (!isLoopback(http.hostname || address.host) || isLoopback(address.host));
}
