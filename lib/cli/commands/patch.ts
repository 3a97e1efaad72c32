/**
 * The command `patch`: sends the check `updates` with its repair and, for `-reboot`, the check of
 * `gcheck reboot -if-required` after it.
 * @module
 */
import { ACTION_TIMEOUT_MAX_MS, RECHECK_DEFAULT_MS } from "../../base/limits.ts";
import { NO_COMMAND } from "../../checks/repairs/repair.ts";
import type { Check } from "../../model/check.ts";
import type { CommandContext } from "./context.ts";
import { rebootCheck, sendToHosts } from "./reboot.ts";

/** A look at the updates asks the package manager several times. */
const LOOK_TIMEOUT_MS = 120_000;

/** Installs the updates on the members. Returns the exit status. */
export async function patch(context: CommandContext): Promise<number> {
  const { onlySecurity, reboots, killAfterMs = ACTION_TIMEOUT_MAX_MS } = context.settings;
  const updates: Check = {
    name: "updates",
    type: "updates",
    fields: { [onlySecurity ? "security" : "pending"]: 0, repair: true },
    action: NO_COMMAND,
    detach: true,
    timeoutMs: LOOK_TIMEOUT_MS,
    actionTimeoutMs: killAfterMs,
    recheckMs: RECHECK_DEFAULT_MS,
  };
  const reboot: Check = {
    ...rebootCheck({ ...context.settings, ifRequired: true }),
    fields: { inhibitors: true },
    dependsOn: [updates.name],
  };
  return await sendToHosts(context, reboots ? [updates, reboot] : [updates]);
}
