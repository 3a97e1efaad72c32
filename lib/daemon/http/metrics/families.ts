/**
 * The name, type, labels and meaning of each metric. The registry and the manual are generated from this
 * table. The metrics about checks have the same names as in `-output prometheus`.
 * @module
 */

/** The prefix of every name. */
export const PREFIX = "gcheck_";

/** One metric family. */
export interface Family {
  readonly type: "gauge" | "counter" | "histogram";
  readonly labels: readonly string[];
  readonly help: string;
  /** The upper bounds of a histogram. */
  readonly buckets?: readonly number[];
}

const CHECK = ["schedule", "check"] as const;
const RECEIVER = ["receiver", "kind"] as const;

const gauge = <const L extends readonly string[]>(labels: L, help: string) =>
  ({ type: "gauge", labels, help }) as const;
const counter = <const L extends readonly string[]>(labels: L, help: string) =>
  ({ type: "counter", labels, help }) as const;
const histogram = (buckets: readonly number[], help: string) =>
  ({ type: "histogram", labels: [], buckets, help }) as const;

/** The families by their names without `PREFIX`, in the order of the output. */
export const FAMILIES = {
  check_success: gauge(
    CHECK,
    "1 if the check passed, was repaired, or was skipped as its check file specifies. 0 if it " +
      "did not, or if its schedule is overdue. Absent while the schedule is paused or waits for " +
      "its first run.",
  ),
  check_outcome: gauge(
    [...CHECK, "outcome"],
    "1 for the outcome of the check: pass, repaired, warning, fail, error or skipped. The " +
      "outcome is unknown if the schedule is not current.",
  ),
  check_duration_seconds: gauge(CHECK, "How long the check took, without its action."),
  check_value: gauge(
    [...CHECK, "name", "unit"],
    "A value that the check measured, converted to the base unit in the unit label.",
  ),
  check_failing: gauge(
    [...CHECK, "severity"],
    "1 for a check that is failing or gives a warning. The severity is warning if the outcome " +
      "is a warning or the check has that severity. Otherwise it is critical.",
  ),
  check_failing_since_timestamp_seconds: gauge(
    CHECK,
    "When the current failure began: the start of the first run in which the check did not " +
      "succeed.",
  ),
  check_flapping: gauge(CHECK, "1 for a check that keeps alternating between success and failure."),
  check_silenced: gauge(CHECK, "1 for a check whose alerts a silence suppresses on this member."),
  check_accepted: gauge(
    CHECK,
    "1 for a check whose failure was accepted. The check counts as skipped, and as a success.",
  ),
  check_repairing: gauge(CHECK, "1 for a check whose repair is running."),
  check_repair_held: gauge(
    [...CHECK, "reason"],
    "1 for a check whose repair was blocked in the last run. The reason is silence, no_lease, " +
      "back_off, max_repairs, halted or not_synced.",
  ),
  repairs_total: counter(
    [...CHECK, "outcome"],
    "Number of repairs of the check, by outcome: repaired or failed. This counter is not reset " +
      "when the daemon restarts.",
  ),
  schedule_state: gauge(
    ["schedule", "state"],
    "1 if the schedule is in this state on this member, else 0. The states are current, waiting" +
      " (for its first run), overdue and paused.",
  ),
  schedule_healthy: gauge(["schedule"], "1 if /healthz/SCHEDULE returns 200, else 0."),
  schedule_checks: gauge(
    ["schedule", "outcome"],
    "Number of the schedule's checks with each outcome.",
  ),
  schedule_version: gauge(["schedule"], "The version of the schedule that this member has."),
  schedule_repairs_halted: gauge(
    ["schedule"],
    "1 if -max-failures has halted the schedule's repairs, else 0.",
  ),
  schedule_repairs_blocked: gauge(
    ["schedule"],
    "1 if repairs are blocked because the schedule's voters (-arbiters) have no quorum, else 0.",
  ),
  schedule_last_run_timestamp_seconds: gauge(["schedule"], "Start of the last run."),
  schedule_last_run_duration_seconds: gauge(
    ["schedule"],
    "How long the last run took, including its repairs.",
  ),
  members: gauge(
    ["state"],
    "Number of gossipcheck members in each state, as this member sees them and including " +
      "itself. The states are alive, suspect, failed and left.",
  ),
  batches_issued_total: counter([], "Number of batches that were sent through this member."),
  batches_accepted_total: counter(
    [],
    "Number of batches that this member has accepted, including batches that do not target it.",
  ),
  batches_refused_total: counter(
    [],
    "Number of times that this member has refused a batch. A batch that arrives twice can count" +
      " twice.",
  ),
  batch_runs_total: counter(
    ["outcome"],
    "Number of batches that have run on this member. The outcome is pass if no check was worse " +
      "than a warning, else fail.",
  ),
  batch_run_duration_seconds: histogram(
    [0.01, 0.05, 0.25, 1, 5, 30, 120, 600, 3_600],
    "How long batches ran on this member.",
  ),
  batch_queue_length: gauge(
    [],
    "Number of batches that wait on this member for an earlier batch to arrive, start or end.",
  ),
  batch_queue_oldest_age_seconds: gauge(
    [],
    "How long the oldest of those batches has waited on this member; 0 if none waits. If it " +
      "keeps growing, gcheck results names the batch in front.",
  ),
  rollouts_stopped_total: counter(
    [],
    "Number of roll-outs that were sent through this member and stopped after too many " +
      "failures.",
  ),
  notifications_sent_total: counter(
    RECEIVER,
    "Number of notifications that the receiver has accepted.",
  ),
  notifications_failed_total: counter(
    RECEIVER,
    "Number of failed attempts to notify the receiver.",
  ),
  notifications_queued: gauge(
    RECEIVER,
    "Number of notifications that are waiting to be sent to the receiver.",
  ),
  receiver_failing: gauge(
    RECEIVER,
    "1 if the last attempt to notify the receiver failed and will be retried, else 0.",
  ),
  silences: gauge([], "Number of active silences in the cluster."),
  node_silenced_until_timestamp_seconds: gauge(
    [],
    "When the last silence that suppresses all alerts of this member ends. 0 if there is no " +
      "such silence.",
  ),
  node_drained: gauge(
    [],
    "1 while this member is in maintenance or drained, so that its health endpoints return 503." +
      " Else 0.",
  ),
  member_silenced: gauge(
    ["member"],
    "1 for a member whose alerts are all suppressed by a silence, even if that member is down. " +
      "Only three members export this metric. Each of them also exports 0 for itself while it is " +
      "not silenced.",
  ),
  queue_length: gauge(
    ["queue"],
    "Number of unfinished exchanges with other members: messages, outgoing_calls and " +
      "incoming_calls. If it stays above 0, a member is slow or unreachable.",
  ),
  inputs_dropped_total: counter(
    ["reason"],
    "Number of packets, streams and requests that were dropped. The reasons unexpected and " +
      "wrong_session are normal when members restart.",
  ),
  journal_commit_duration_seconds: histogram(
    [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
    "How long it took to write a commit of the daemon's journal to disk. There are no " +
      "observations with -state-dir none.",
  ),
  journal_write_errors_total: counter([], "Number of failed writes to the daemon's journal."),
  daemon_degraded: gauge(
    ["reason"],
    "1 if the daemon cannot write its state (state_unwritable) or keeps stalling (stalled), else 0.",
  ),
  signatures_required: gauge([], "1 if this member requires signatures (-trusted-keys), else 0."),
  ready: gauge([], "1 if the daemon has joined its cluster and is not shutting down, else 0."),
  start_time_seconds: gauge([], "When the daemon started, in Unix time."),
  build_info: gauge(
    ["version", "commit"],
    "Always 1. The labels give the release and the commit of the daemon.",
  ),
  metrics_omitted: gauge(
    ["kind"],
    "Number of checks or measured values that were omitted from this scrape because of the " +
      "limits on series.",
  ),
} satisfies Readonly<Record<string, Family>>;

/** The name of a family, without `PREFIX`. */
export type FamilyName = keyof typeof FAMILIES;

/** Adds a value to the series of a family with these labels; a histogram observes it. */
export type AddSample = <Name extends FamilyName>(
  name: Name,
  labels: Readonly<Record<typeof FAMILIES[Name]["labels"][number], string>>,
  value: number | boolean,
) => void;
