/**
 * Renews the lists of packages before a check that installs updates: by old lists, it would find nothing
 * to do.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES } from "../base/limits.ts";
import { environmentOf } from "../checks/environment.ts";
import { errorOutcome, withShortReason } from "../checks/outcomes.ts";
import type { Probe } from "../checks/probe.ts";
import { REFRESH } from "../checks/repairs/updates.ts";
import { actionId, endText, type Outcome } from "../model/check.ts";
import type { Host } from "../runtime/host.ts";
import { abortReason } from "../runtime/on_abort.ts";

/** A download of lists can be ended without harm. */
const REFRESH_TIMEOUT_MS = 15 * 60_000;

/** Resolves with the outcome of the check if the lists could not be renewed. Never rejects. */
export async function renewLists(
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
    const reason = `cannot renew the lists of packages: ${cause}`;
    return withShortReason({ status: "error", reason });
  } catch (error) {
    return errorOutcome(error);
  }
}
