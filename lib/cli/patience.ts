/**
 * How long `gcheck` waits for a batch without `-timeout`.
 * @module
 */
import type { Check } from "../model/check.ts";
import { CHECK_TIMEOUT_MS } from "../base/limits.ts";
import { listArtifacts } from "../model/artifact.ts";

/** Caps the wait, because a timer cannot be set for more than about 24 days. */
const RUN_MAX_MS = 7 * 24 * 3_600_000;

const SLOWEST_BYTES_PER_MS = 50;

/** The longest time that a member can need for the checks: one after another, each up to its limits. */
export function runLimitMs(checks: readonly Check[]): number {
  return Math.min(RUN_MAX_MS, checks.reduce((sum, check) => sum + limitOf(check), 0));
}

function limitOf(check: Check): number {
  const { timeoutMs = CHECK_TIMEOUT_MS, retry, onlyIf, action, recheckMs = 0 } = check;
  const probeMs = (retry?.attempts ?? 1) * (timeoutMs + (retry?.delayMs ?? 0));
  const conditionMs = onlyIf?.type === "check" ? timeoutMs : 0;
  // A repair that had to wait runs its check again before its action, and the last recheck may time out.
  const repairMs = probeMs + check.actionTimeoutMs + recheckMs + timeoutMs;
  // The download of an artifact has no timeout while it makes progress, so assume a slow rate.
  const pullMs = listArtifacts([check]).reduce(
    (sum, { size }) => sum + size / SLOWEST_BYTES_PER_MS,
    0,
  );
  return Math.ceil(pullMs) + conditionMs + probeMs + (action === undefined ? 0 : repairMs);
}
