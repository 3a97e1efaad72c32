/**
 * The repair of `service`, with systemd.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { ProbeContext } from "../check_type.ts";
import {
  known,
  RUNNING_STATES,
  serviceManager,
  serviceStatus,
  unitName,
} from "../probes/service_managers.ts";
import { type Operation, RepairRefusal, type RepairType } from "./repair.ts";
import { wording } from "./steps.ts";
import { OWES_AFTER_CHANGE, unrepairable } from "./wanted.ts";

/**
 * A unit that has failed too often refuses a start until it is reset. The journal says why it fails.
 * systemctl succeeds once a simple service is forked, so the recheck must not come at once.
 */
const START = {
  name: "start-unit",
  text: `${TOOL_ENVIRONMENT}
! systemctl -q is-failed -- "$1" || systemctl reset-failed -- "$1"
since=$(date +%s)
problem=$(systemctl --no-ask-password start -- "$1" 2>&1) && exec sleep 3
journalctl -q -o cat -n 10 --since "@$since" --unit="$1" 2>/dev/null
printf '%s\\n' "$problem" | head -n 1
exit 1`,
};

/** A unit as its repair sees it. */
export interface SeenUnit {
  readonly unit: string;
  /** Absent if there is no such unit. */
  readonly status: Awaited<ReturnType<typeof serviceStatus>>;
  readonly isBooted: boolean;
  /** Whether the daemon runs in it. */
  readonly isOwn: boolean;
}

/** The repair of `service`. */
export const SERVICE_REPAIR: RepairType<SeenUnit> = {
  detach: "allowed",
  problems: (fields, given) => [
    ...unrepairable(given, ["uptime", "succeeded", "failed", "runlevels"]),
    ...fields.absent === true
      ? [{ field: "absent", message: "cannot be repaired; remove the package or the unit's file" }]
      : [],
  ],
  subject: ({ name }) => `service ${String(name).replace(/\.service$/, "")}`,
  owes: OWES_AFTER_CHANGE,
  async look(fields, context) {
    const name = String(fields.name);
    const { manager, isBooted } = await serviceManager(context);
    if (manager !== "systemd") {
      throw new HostError(`a repair needs systemd, and this host has ${manager}`);
    }
    const enabledAs = fields.enabled_as === "systemctl" ? "systemctl" : "boot";
    const status = await serviceStatus(name, context, enabledAs);
    const unit = status?.unit?.Id ?? unitName(name);
    return { unit, status, isBooted, isOwn: await isOwnUnit(unit, context) };
  },
  plan(fields, { unit, status, isBooted, isOwn }) {
    const { enabled, running = enabled === undefined ? true : undefined } = fields;
    const verbs: ("enable" | "disable" | "start" | "stop")[] = [];
    if (enabled !== undefined && enabled !== known(status?.isEnabled ?? false)) {
      verbs.push(enabled ? "enable" : "disable");
    }
    // A start of an active unit still starts the instances that it wants.
    const isRunning = () =>
      RUNNING_STATES.includes(known(status?.state ?? "")) && !(running && status?.downInstance);
    if (running !== undefined && running !== isRunning()) {
      if (!isBooted) throw new HostError("systemd is installed but not running");
      verbs.push(running ? "start" : "stop");
    }

    const state = status?.unitFileState ?? "";
    if (state.startsWith("masked") && (verbs.includes("enable") || verbs.includes("start"))) {
      throw new RepairRefusal(`${unit} is masked; if it may run, use systemctl unmask`);
    }
    if (state === "static" && (verbs.includes("enable") || verbs.includes("disable"))) {
      throw new RepairRefusal(`${unit} is static: its file has no [Install] section`);
    }
    if ((verbs.includes("stop") || verbs.includes("disable")) && isOwn) {
      throw new RepairRefusal("a repair never stops or disables gossipcheck");
    }
    const refusal = `there is no unit ${unit}`;
    const operations = verbs.map((verb): Operation => ({
      kind: "run",
      ...wording(verb, String(fields.name)),
      ...verb === "start"
        ? { script: START, command: [unit] }
        : { command: ["systemctl", "--no-ask-password", "--quiet", verb, "--", unit] },
      ...status === undefined && { lacks: [{ kind: "unit", name: unit, refusal }] },
    }));
    if (operations.length === 0 || status?.unit?.NeedDaemonReload !== "yes") return { operations };
    const command = ["systemctl", "--no-ask-password", "daemon-reload"];
    const reload = { kind: "run", ...wording("reload", "the units of systemd"), command } as const;
    return { operations: [reload, ...operations] };
  },
};

/** Whether the daemon runs in a unit. */
export async function isOwnUnit(unit: string, context: ProbeContext): Promise<boolean> {
  if (/^gossipcheckd?\.service$/.test(unit)) return true;
  const groups = await context.host.kernelText("/proc/self/cgroup", context);
  return groups?.split(/[/\n]/).includes(unit) ?? false;
}
