/**
 * The states of a member's work on one schedule of a deployment. `judgeProgress` is the table, and
 * `run_outcome.ts` reads its facts.
 * @module
 */

/**
 * Before the end of the run:
 * - `paused`: it has rolled back to a paused version, which does not run.
 * - `draining`: it gives the load balancer time to notice its drain.
 * - `unfinished`: its checks or repairs run, or wait.
 *
 * After it:
 * - `silenced`: a silence has blocked a repair, so the version was not tried.
 * - `failed`: the run has a failure that no further run can end.
 * - `relapsed`: the watch has seen an action fail, or what the change has started crash or need a repair.
 * - `recovering`: it is still drained, and has the rest of `-healthy-timeout` to pass its checks.
 * - `stays drained`: its checks pass, but its drain has failed.
 * - `passed`: only an inspection can find a failure now.
 */
export type ProgressState =
  | "paused"
  | "draining"
  | "unfinished"
  | "silenced"
  | "failed"
  | "relapsed"
  | "recovering"
  | "stays drained"
  | "passed";

/** What a member knows of its work on one schedule. */
export interface ProgressFacts {
  /**
   * - `idle`: the version has not run to its end, and no repair is running or waiting.
   * - `queued`: a repair waits for its turn.
   * - `busy`: a repair runs, or waits because this is the last server in service.
   */
  readonly run: "idle" | "queued" | "busy" | "finished";
  /** The deployment's version is withdrawn, so the member runs the old one. */
  readonly isRolledBack: boolean;
  readonly isPaused: boolean;
  /** Its drain has begun, and nothing has been changed yet. */
  readonly isDraining: boolean;
  /** The schedule has `-healthy`, and its drain has neither ended nor failed. */
  readonly awaitsHealth: boolean;
  /** Its drain has failed after a repair of this deployment. */
  readonly hasFailedDrain: boolean;
  /** An earlier run of this version has passed. */
  readonly hasPassed: boolean;
  /** The watch has a failure. */
  readonly hasRelapse: boolean;
  /** A check with a repair, or of a log, has failed in the last run. */
  readonly hasFinalFailure: boolean;
  /** A silence has blocked the repair of such a check. */
  readonly isSilenced: boolean;
  /** Another check has failed in the last run. An inspection must confirm that. */
  readonly hasUnconfirmedFailure: boolean;
  /** That check asks a service that has had its time to start, and it passed before the deployment. */
  readonly hasBrokenService: boolean;
}

/** The state of a member's work on one schedule. */
export function judgeProgress(facts: ProgressFacts): ProgressState {
  const { run } = facts;
  if (run === "idle" && facts.isRolledBack && facts.isPaused) return "paused";
  // A repair that had to wait for its turn stays queued during the drain period.
  if ((run === "idle" || run === "queued") && facts.isDraining) return "draining";
  if (run !== "finished") return "unfinished";

  const isRecovering = facts.awaitsHealth && !facts.hasBrokenService;
  // Once the repairs have succeeded, a later failure may be drift, so only the watch and inspections judge it.
  if (facts.hasPassed) {
    if (facts.hasRelapse) return "relapsed";
    return isRecovering ? "recovering" : "passed";
  }
  if (facts.isSilenced) return "silenced";
  if (facts.hasFinalFailure) return "failed";
  if (facts.hasRelapse) return "relapsed";
  if (isRecovering) return "recovering";
  // A failing check says more than the failed drain, so it is left to the inspection.
  const staysDrained = facts.hasFailedDrain && !facts.hasUnconfirmedFailure && !facts.isRolledBack;
  return staysDrained ? "stays drained" : "passed";
}
