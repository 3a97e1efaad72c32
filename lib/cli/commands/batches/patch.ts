/**
 * The command `patch`. It sends the check `updates` with its repair. `-reboot` adds the check of
 * `gcheck reboot -if-required`, and `-restart` adds `restart_required`, which simply passes after a
 * reboot.
 * @module
 */
import {
  ACTION_TIMEOUT_MAX_MS,
  RECHECK_DEFAULT_MS,
  RESTART_TIMEOUT_MS,
} from "../../../base/limits.ts";
import { NO_COMMAND } from "../../../checks/repairs/repair.ts";
import type { Check, Condition } from "../../../model/check.ts";
import type { ContextOf } from "../context.ts";
import type { PlannedChange } from "../planned_change.ts";
import { planForHosts, rebootCheck } from "./reboot.ts";

/** The timeout of the `updates` check, which calls the package manager several times. */
const PROBE_TIMEOUT_MS = 120_000;

/**
 * The condition of the reboot with `-restart`. If no reboot is needed, the check passes instead of being
 * skipped, because the restart depends on it and would be skipped too.
 */
const REBOOT_FOR_SERVICES: Condition = {
  type: "check",
  check: { type: "reboot_required", fields: { required: true, services: true } },
  passesOtherwise: true,
};

/** Plans to install the updates on the members. */
export async function planPatch(context: ContextOf<"patch">): Promise<PlannedChange> {
  const { onlySecurity, reboots, killAfterMs = ACTION_TIMEOUT_MAX_MS } = context.settings;
  const { autoremoves, excluded, restartsServices, skipsUnavailable } = context.settings;
  const options = {
    ...(excluded && { exclude: excluded }),
    ...(skipsUnavailable && { skip_unavailable: true }),
    ...(autoremoves && { autoremove: true }),
  };
  const preview = showsPreview(context) && { preview: true };
  const updates: Check = {
    name: "updates",
    type: "updates",
    fields: { [onlySecurity ? "security" : "pending"]: 0, repair: true, ...options, ...preview },
    action: NO_COMMAND,
    detach: true,
    timeoutMs: PROBE_TIMEOUT_MS,
    actionTimeoutMs: killAfterMs,
    recheckMs: RECHECK_DEFAULT_MS,
  };
  const reboot: Check = {
    ...rebootCheck({ ...context.settings, ifRequired: true }),
    fields: { inhibitors: true },
    dependsOn: [updates.name],
    ...(restartsServices && { onlyIf: REBOOT_FOR_SERVICES }),
  };
  const checks = reboots ? [updates, reboot] : [updates];
  const restart: Check = {
    ...updates,
    name: "restart",
    type: "restart_required",
    fields: { repair: true },
    actionTimeoutMs: RESTART_TIMEOUT_MS,
    dependsOn: checks.map(({ name }) => name),
  };
  if (restartsServices) checks.push(restart);
  return await planForHosts(context, checks);
}

/** Whether a dry run lists package versions. It does so only on a terminal. */
function showsPreview({ settings, terminal }: ContextOf<"patch">): boolean {
  return settings.dryRun === true && terminal && settings.output === "text";
}
