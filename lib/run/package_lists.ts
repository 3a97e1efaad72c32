/**
 * Renews the lists of packages before a check that installs updates: by old lists, it would find nothing
 * to do.
 * @module
 */
import { StoreError } from "../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../base/limits.ts";
import { environmentOf } from "../checks/environment.ts";
import { errorOutcome, withShortReason } from "../checks/outcomes.ts";
import type { Probe } from "../checks/probe.ts";
import { installsUpdates } from "../checks/repairs/traits.ts";
import { REFRESH } from "../checks/types/updates/plan.ts";
import { actionId, endText, type Outcome } from "../model/check.ts";
import type { Host } from "../runtime/host.ts";
import { abortReason } from "../runtime/on_abort.ts";
import type { Task } from "./task.ts";

/** A download of lists can be ended without harm. */
const REFRESH_TIMEOUT_MS = 15 * 60_000;

/** A role runs every few minutes, and must not ask the mirrors as often. */
const RENEWAL_INTERVAL_MS = 3_600_000;
const LAST_RENEWAL = "renewal of the lists of packages";

/** Whether a check of a schedule needs no new lists before it looks. Updates always get new ones. */
export function hasRecentLists({ run, check, pipeline }: Task, { options }: Probe): boolean {
  if (run.schedule === undefined || installsUpdates(check)) return false;
  try {
    const renewedAtMs = options.memory?.shared<number>(LAST_RENEWAL).read() ?? -Infinity;
    return Math.abs(pipeline.clock.wallMs() - renewedAtMs) < RENEWAL_INTERVAL_MS;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}

/**
 * Renews the lists, once for the checks that share their calls. Resolves with the outcome of the check if
 * that has failed. Never rejects.
 */
export function renewSharedLists(task: Task, probe: Probe): Promise<Outcome | undefined> {
  const { pipeline: { host, clock }, check, share } = task;
  if (installsUpdates(check)) return renewLists(host, probe);
  const renew = async () => {
    const failure = await renewLists(host, probe);
    if (!failure) await probe.options.memory?.shared<number>(LAST_RENEWAL).write(clock.wallMs());
    return failure;
  };
  return share?.renewOnce(renew) ?? renew();
}

async function renewLists(
  host: Pick<Host, "runShell">,
  { check, options, stopping }: Probe,
): Promise<Outcome | undefined> {
  try {
    options.beforeCommand?.(REFRESH.name);
    const { end, output, lastOutput = output } = await host.runShell(REFRESH.shell(check.fields), {
      id: actionId({ ...options, check: check.name }),
      environment: environmentOf({ check, options }),
      timeoutMs: Math.min(check.actionTimeoutMs, REFRESH_TIMEOUT_MS),
      outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
      keepsLastOutput: true,
      signal: stopping,
    });
    if (end.type === "exited" && end.code === 0) return undefined;
    if (end.type === "aborted") return { status: "skipped", reason: abortReason(stopping) };
    const cause = end.type === "exited" && lastOutput.trimEnd().split("\n").at(-1) || endText(end);
    const reason = `cannot refresh the package index: ${cause}`;
    return withShortReason({ status: "error", reason });
  } catch (error) {
    return errorOutcome(error);
  }
}
