/**
 * What the pipeline needs to judge an action that takes its host down.
 *
 * If a stop or a reboot has interrupted a recheck, the next session repeats it once the boot has finished.
 * @module
 */
import type { Check } from "../../../model/check.ts";
import type { RebootOptions } from "../../check_type.ts";
import { findType } from "../../registry.ts";
import { HostError } from "../../../base/errors.ts";
import type { Host } from "../../../base/platform/host.ts";

/** The current boot of the machine. */
export interface BootView {
  /** The kernel's boot id, if it is known. */
  readonly id: string | undefined;
  /** Resolves when the machine has finished booting. */
  finished(): Promise<void>;
}

/** Whether a check is the one that `gcheck reboot` sends, which only reboots. */
export function isPlainReboot(check: Check): boolean {
  return !!findType(check)?.isInternal && rebootOptions(check) !== undefined;
}

/** Returns the reboot options of a check; `undefined` if its action does not count as a reboot. */
export function rebootOptions(check: Check): RebootOptions | undefined {
  return findType(check)?.reboots?.(check.fields);
}

/**
 * Returns the shell command for the action of a check. Since systemd 257, a blocking inhibitor makes `reboot`
 * fail even for root, so a forced reboot falls back to a command that bypasses logind.
 */
export function withForcedReboot(check: Check, action: string): string {
  if (!rebootOptions(check)?.force || action !== "reboot") return action;
  return "reboot || { [ -d /run/systemd/system ] && " +
    "systemctl start --no-block --job-mode=replace-irreversibly reboot.target; }";
}

/** The service, object and interface of logind, for busctl. */
const LOGIND = "org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager";

const INHIBITORS_SCRIPT = `[ -d /run/systemd/system ] && busctl call ${LOGIND} "$1" 2>/dev/null`;
/** An inhibitor as busctl prints it: what, who, why, mode, user and pid. */
const INHIBITOR = /"([\w:-]+)" "((?:[^"\\]|\\.)*)" "((?:[^"\\]|\\.)*)" "([\w-]+)" \d+ (\d+)/g;

/** Describes the first systemd inhibitor that blocks a shutdown, if any. Rejects with `HostError`. */
export async function shutdownInhibitor(host: Pick<Host, "inspect">): Promise<string | undefined> {
  const { output } = await host.inspect(INHIBITORS_SCRIPT, { args: ["ListInhibitors"] });
  for (const [, what = "", who, why, mode = "", pid] of output.matchAll(INHIBITOR)) {
    if (!mode.startsWith("block") || !what.split(":").includes("shutdown")) continue;
    return `the inhibitor of ${who} (pid ${pid}): ${why}`;
  }
  return undefined;
}

/**
 * Prints `down` if systemd is shutting down, or if `shutdown` has scheduled that within `$1` seconds. While a
 * delay lock postpones a shutdown, only logind knows about it. Prints `unknown` without systemd.
 */
const SHUTDOWN_SCRIPT = `
  [ -d /run/systemd/system ] || { echo unknown; exit; }
  [ "$(systemctl is-system-running)" != stopping ] || { echo down; exit; }
  [ "$(busctl get-property ${LOGIND} PreparingForShutdown 2>/dev/null)" != "b true" ] || { echo down; exit; }
  at=$(sed -n 's/^USEC=//p' /run/systemd/shutdown/scheduled) && [ -n "$at" ] &&
    [ $((at / 1000000 - $(date +%s))) -le "$1" ] && echo down
`;

/** Whether the machine is shutting down, or is scheduled to within `ms`. Always false without systemd. */
export async function goesDownWithin(host: Pick<Host, "inspect">, ms: number): Promise<boolean> {
  return await findShutdown(host, ms) === "down";
}

/** Whether systemd says that the machine stays up for the next `ms`. Always false without systemd. */
export async function staysUpFor(host: Pick<Host, "inspect">, ms: number): Promise<boolean> {
  return await findShutdown(host, ms) === "none";
}

async function findShutdown(
  host: Pick<Host, "inspect">,
  ms: number,
): Promise<"down" | "none" | "unknown"> {
  try {
    const args = [String(Math.ceil(ms / 1_000))];
    const answer = (await host.inspect(SHUTDOWN_SCRIPT, { args })).output.trimEnd();
    if (answer.endsWith("down")) return "down";
    return answer.endsWith("unknown") ? "unknown" : "none";
  } catch (error) {
    if (error instanceof HostError) return "unknown";
    throw error;
  }
}
