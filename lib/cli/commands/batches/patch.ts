/**
 * The command `patch`. It sends the check `updates` with its repair. `-reboot` adds the check of
 * `gcheck reboot -if-required`, and `-restart` adds `restart_required`, which simply passes after a
 * reboot.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { firstReleaseWith, supports } from "../../../base/features.ts";
import {
  ACTION_TIMEOUT_MAX_MS,
  RECHECK_DEFAULT_MS,
  RESTART_TIMEOUT_MS,
} from "../../../base/limits.ts";
import { printable } from "../../../base/printable.ts";
import { NO_COMMAND } from "../../../checks/repairs/repair.ts";
import type { Check, Condition } from "../../../model/check.ts";
import { isTargeted } from "../../../status/member_selection.ts";
import { foldNames } from "../../../status/name_list.ts";
import type { MemberInfo } from "../../../status/read_model.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import type { PlannedChange } from "../planned_change.ts";
import { planForHosts, rebootCheck } from "./reboot.ts";

/** The timeout of the `updates` check, which calls the package manager several times. */
const LOOK_TIMEOUT_MS = 120_000;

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
export async function planPatch(context: CommandContext): Promise<PlannedChange> {
  const { onlySecurity, reboots, killAfterMs = ACTION_TIMEOUT_MAX_MS } = context.settings;
  const { autoremoves, excluded, restartsServices, skipsUnavailable } = context.settings;
  const options = {
    ...(excluded && { exclude: excluded }),
    ...(skipsUnavailable && { skip_unavailable: true }),
    ...(autoremoves && { autoremove: true }),
  };
  const preview = await showsPreview(context) && { preview: true };
  const updates: Check = {
    name: "updates",
    type: "updates",
    fields: { [onlySecurity ? "security" : "pending"]: 0, repair: true, ...options, ...preview },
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
  const hasOptions = restartsServices || Object.keys(options).length > 0;
  return await planForHosts(context, checks, (members) => {
    if (hasOptions) {
      requireOptions(members.filter((each) => isTargeted(each, context.settings.target)));
    }
  });
}

/**
 * Whether a dry run lists package versions. It does so only on a terminal, and only if no targeted member
 * is too old for that field.
 */
async function showsPreview(context: CommandContext): Promise<boolean> {
  const { dryRun, output, target } = context.settings;
  if (!dryRun || !context.terminal || output !== "text") return false;
  const members = await apiOf(context).members();
  return !members.some((member) => isTargeted(member, target) && lacksOptions(member));
}

function lacksOptions(member: MemberInfo): boolean {
  return member.runsGossipcheck && member.state !== "left" && !supports(member, "patch_options");
}

/**
 * Raises `UsageError` if a member is too old for the options. It would update, and then fail at the
 * restart.
 */
function requireOptions(members: readonly MemberInfo[]): void {
  const tooOld = members.filter(lacksOptions);
  if (tooOld.length === 0) return;
  throw new UsageError(
    "-restart, -autoremove, -exclude and -skip-unavailable need gossipcheckd " +
      `${firstReleaseWith("patch_options")} or later: upgrade ${
        printable(foldNames(tooOld.map(({ name }) => name)).join(", "))
      } first, or leave them out; nothing was sent`,
  );
}
