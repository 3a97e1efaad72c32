/**
 * The command `reboot`: sends one check whose detached action reboots the host, and which passes in
 * the next boot (`lib/checks/types/reboot.ts`).
 * @module
 */
import type { Reply } from "../../../daemon/api/protocol.ts";
import { UnreachableError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type { Check } from "../../../model/check.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { BOOT_TIMEOUT_MS } from "../../definitions/batches.ts";
import type { CommandContext, ContextOf, ContextWith, Requester } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { seeLater } from "./find_batch.ts";
import { isForAll, planChecks } from "./send_batch.ts";
import { makeRefusal } from "../../safety_checks.ts";
import type { PlannedChange } from "../planned_change.ts";
import { sendAhead } from "../send_ahead.ts";
import type { SettingsFor } from "../../client_flags.ts";

const RECONNECT_MS = 2_000;

/** Plans to reboot the members. */
export async function planReboot(context: ContextOf<"reboot">): Promise<PlannedChange> {
  return await planForHosts(context, [rebootCheck(context.settings)]);
}

/** The check that reboots a member. */
export function rebootCheck(settings: SettingsFor<"reboot" | "patch">): Check {
  const { bootTimeoutMs, forces, ifRequired, rebootCommand } = settings;
  const required = { type: "reboot_required", fields: { required: true } };
  return {
    name: "reboot",
    type: "reboot",
    fields: forces ? { force: true } : {},
    action: rebootCommand,
    detach: true,
    actionTimeoutMs: bootTimeoutMs,
    recheckMs: bootTimeoutMs,
    ...(ifRequired && { onlyIf: { type: "check", check: required } as const }),
  };
}

/**
 * Plans checks that may reboot their hosts, including the host of the connected daemon. `checkMembers`
 * gets the list of members first, and may raise an error.
 */
export async function planForHosts(
  context: ContextOf<"reboot" | "patch">,
  checks: readonly Check[],
): Promise<PlannedChange> {
  const { command, dryRun } = context.settings;
  if (isForAll(context.settings) && !dryRun) {
    throw makeRefusal(
      `${command} without a target would ${command} every member: give -target or -nodes, or ` +
        "-nodes '*' for all",
    );
  }
  return await planChecks(await overRestart(context), checks);
}

/** A context that keeps following a batch even if the connected daemon restarts. */
export async function overRestart(
  context: ContextWith<"healthy">,
): Promise<CommandContext> {
  const { healthy } = context.settings;
  const ahead = sendAhead(context, (api) => [api.members(), healthy && api.schedules()]);
  const members = await apiOf(ahead).members();
  const origin = members.find(({ self }) => self)!.name;
  return { ...ahead, client: overReboot(ahead, origin) };
}

/** A client that reconnects, and resumes following the batch, after the connected daemon has rebooted. */
function overReboot(
  context: ContextWith<"bootTimeoutMs" | "dryRun" | "quiet" | "reboots" | "wait">,
  origin: string,
): Requester {
  const { client, clock, printError, timers } = context;
  const { bootTimeoutMs = BOOT_TIMEOUT_MS, dryRun, quiet, wait } = context.settings;
  async function* request(...[source, options]: Parameters<Requester["request"]>) {
    let batchId: string | undefined;
    let lostMs: number | undefined;
    for (;;) {
      try {
        const again = batchId && { type: "results", batchId, wait: true } as const;
        for await (const reply of client.request(again || source, options)) {
          if (batchId === undefined) batchId = rebootOfOrigin(reply);
          lostMs = undefined;
          yield reply;
        }
        return;
      } catch (error) {
        if (!(error instanceof UnreachableError) || batchId === undefined) throw error;
        lostMs ??= clock.nowMs();
        if (clock.nowMs() - lostMs >= bootTimeoutMs) throw error;
        await pause(RECONNECT_MS, timers, options.signal);
      }
    }
  }
  /**
   * Returns the batch id if this reply shows that the connected daemon is targeted, and so may restart. It
   * also prints a notice if that daemon will reboot.
   */
  function rebootOfOrigin(reply: Reply): string | undefined {
    if (reply.type !== "accepted" || !reply.nodes.includes(origin) || dryRun) return undefined;
    const { command, reboots } = context.settings;
    if (wait && !quiet && (command === "reboot" || reboots)) {
      printError(
        `gcheck: ${
          printable(origin)
        }, which coordinates this roll-out, is its last member; if its reboot ends ` +
          `this command, "${seeLater(context, reply.batchId)}" shows the results\n`,
      );
    }
    return reply.batchId;
  }
  return { request };
}
