/**
 * Refreshes the package index. With a stale index, a check that installs updates would find nothing to do.
 * @module
 */
import { StoreError } from "../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { environmentOf } from "../environment.ts";
import { errorOutcome, withShortReason } from "../outcomes.ts";
import type { Probe } from "../probe.ts";
import { installsUpdates } from "../repairs/traits.ts";
import { REFRESH } from "../packages/script.ts";
import { actionId, endText, type Outcome } from "../../model/check.ts";
import type { Host } from "../../base/platform/host.ts";
import { abortReason } from "../../base/platform/on_abort.ts";
import type { Task } from "./task.ts";

/** Timeout of a refresh, which is safe to interrupt. */
const REFRESH_TIMEOUT_MS = 15 * 60_000;

/**
 * Minimum time between refreshes. A role runs every few minutes, and must not query the mirrors that often.
 */
const RENEWAL_INTERVAL_MS = 3_600_000;
const LAST_RENEWAL = "renewal of the lists of packages";

/**
 * Whether the package index is recent enough for a check of a schedule. A check that installs updates always
 * refreshes it.
 */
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
 * Refreshes the package index, once for all checks that share their calls. If the refresh fails, resolves
 * with the outcome for the check. Never rejects.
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
    const cause = (end.type === "exited" && lastOutput.trimEnd().split("\n").at(-1)) ||
      endText(end);
    const reason = `cannot refresh the package index: ${cause}`;
    return withShortReason({ status: "error", reason });
  } catch (error) {
    return errorOutcome(error);
  }
}
