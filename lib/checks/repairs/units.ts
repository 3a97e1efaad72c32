/**
 * Reads the state of a systemd unit for a change, and provides the program that restarts a unit.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { Verb } from "../../model/change_groups.ts";
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import type { ProbeContext } from "../probe_context.ts";
import {
  isAwaitingRestart,
  known,
  RUNNING_STATES,
  serviceManager,
  type ServiceStatus,
  serviceStatus,
  unitName,
} from "../probes/service_managers.ts";
import { printUnitLog, type UnitProperties, uptimeMs } from "../probes/unit_history.ts";
import { listDependents, listSockets } from "../probes/unit_relations.ts";
import { splitUserUnit, USER_SYSTEMCTL, type WorkloadName } from "../probes/workloads/workload.ts";
import type { ProgramOperation } from "./repair.ts";
import { hasGeneratedSocket } from "./ssh_socket.ts";
import { STALE_UNITS } from "./stale_units.ts";
import { isInUnitFolder } from "./unit_reload.ts";

/**
 * Runs a systemctl command on a unit. It resets the unit and the parts that it starts first, since systemd refuses to start a unit that
 * has started too often. On failure it prints the unit's journal. A restart of a service is also the only time at
 * which its sockets can get new addresses. A socket's service is stopped with it, because systemd refuses to start
 * a socket while its service runs.
 *
 * If somebody else stops the unit meanwhile, as a package upgrade does, systemd cancels the job. That says
 * nothing about the unit's files, so the command is retried twice, each time after the stop has ended.
 */
const RESTART = {
  name: "restart-unit",
  text: `${TOOL_ENVIRONMENT}
${STALE_UNITS}
[ "$1" != restart ] || revive_sockets "$2" || exit
parts=
for part in $(list_related ConsistsOf "$2"); do
  case " $(list_related Wants "$2") $(list_related Requires "$2") " in *" $part "*) parts="$parts $part" ;; esac
done
systemctl reset-failed -- "$2" $parts 2>/dev/null
since=$(date +%s)
control() { systemctl --no-ask-password "$@"; }
attempt() {
  service=
  case $1:$2 in *restart:*.socket) [ "$(property Accept "$2")" = yes ] || service=$(list_related Triggers "$2") ;; esac
  if [ -n "$service" ]; then restart_with_service control "$2" "$service"; else control "$1" -- "$2"; fi
}
for retries in 2 1 0; do
  problem=$(attempt "$1" "$2" 2>&1) && exit
  case $problem in *"Job for "*" canceled."*) ;; *) break ;; esac
  [ "$retries" != 0 ] || break
  sleep 1
  while [ "$(systemctl is-active -- "$2")" = deactivating ]; do sleep 1; done
done
${printUnitLog('"$2"', 20)}
printf '%s\\n' "$problem" | head -n 1
exit 1`,
};

/** Resets the unit `$1` of the system, or of the user with the id `$2`. */
const RESET = {
  name: "reset-unit",
  text: `${TOOL_ENVIRONMENT}
uid=$2
[ -n "$uid" ] || exec systemctl reset-failed -- "$1"
exec timeout -s KILL 10 ${USER_SYSTEMCTL} reset-failed -- "$1"`,
};

/** What a change does to a unit. */
export type UnitCommand = Verb | "start" | "stop";

/** A container of a Compose project. The optional fields are absent if Compose cannot read its files. */
export interface UnitPart {
  readonly id: string;
  /** The name of its service. */
  readonly name: string;
  /** It changes with each start. */
  readonly invocation: string;
  /** The number of automatic restarts that count as crashes. */
  readonly restarts: number;
  readonly exitCode: number;
  /** False for a one-shot service. */
  readonly isLasting?: boolean;
  /** Whether it has ended although it should run, or has failed as a one-shot service. */
  readonly isDown?: boolean;
  readonly isLooping?: boolean;
  /** Whether it has a health check, and passes it. */
  readonly isHealthy?: boolean;
  /** Why it does no work, such as `is unhealthy`. */
  readonly fault?: string | undefined;
}

/** The state of a unit, or of a Compose project, at one moment. */
export interface UnitState {
  readonly unit: string;
  /** `crashed`: it has failed, or waits for an automatic restart. */
  readonly state: "running" | "starting" | "crashed" | "stopped";
  readonly isAwaitingRestart: boolean;
  /** systemd's id of its last start. */
  readonly invocation?: string | undefined;
  /** A timestamp that changes with each state change, including a reload. */
  readonly changedAt?: string | undefined;
  /**
   * The number of automatic restarts since it was last started, reloaded by a change, or reset. For a unit that groups
   * others, this and `isAwaitingRestart` describe the `worstPart`.
   */
  readonly restarts: number;
  /** Present if a part of such a unit has crashed: the one that has done so most often. */
  readonly worstPart?: string | undefined;
  /** Whether systemd has noticed that a file of the unit has changed. */
  readonly needsUnitReload: boolean;
  /** Whether the unit becomes inactive again when it has finished its work. */
  readonly isOneshot: boolean;
  /** Whether its last reload is still running, or has timed out. */
  readonly hasOpenReload: boolean;
  /** Present for a project, which has no `invocation` and no `restarts` of its own. */
  readonly parts?: readonly UnitPart[];
}

/** A unit just before its change. */
export interface UnitBefore extends UnitState {
  /** For how long it has run; undefined if that is not known. */
  readonly uptimeMs: number | undefined;
  /** The running units that stop if it is restarted. */
  readonly dependents: readonly string[];
  /** The listening sockets that start it on demand. */
  readonly sockets: readonly string[];
  /** Whether it is linked or generated, so that a file outside systemd's folders may be its source. */
  readonly hasOutsideSource: boolean;
  /** Whether the unit or one of its instances is starting. A change must not interrupt that. */
  readonly isStarting: boolean;
  /** Set for a project of which some services do not run as its files say. */
  readonly isPartial?: boolean;
}

/** Reads the state of a unit. Rejects with `HostError`. */
export async function readUnit(name: string, context: ProbeContext): Promise<UnitState> {
  return toUnitState(name, await serviceStatus(name, context, "unread"));
}

/** Reads a service before a change. Rejects with `HostError` if the service cannot be changed now. */
export async function readUnitBefore(
  name: string,
  verbs: readonly Verb[],
  context: ProbeContext,
): Promise<UnitBefore> {
  const { manager } = await serviceManager(context);
  if (manager !== "systemd") throw new HostError(`it needs systemd, and this host has ${manager}`);
  const status = await serviceStatus(name, context, "unread");
  const state = toUnitState(name, status);
  const { unit } = state;
  if (verbs.includes("restart") && await isOwnUnit(unit, context)) {
    throw new HostError(
      "gossipcheck cannot verify its own restart; use reload_after, or an action",
    );
  }
  const { FragmentPath = "", DropInPaths = "", SourcePath = "" } = status?.unit ?? {};
  const files = [FragmentPath, ...DropInPaths.split(" ")].filter(Boolean);
  const real = await Promise.all(files.map((it) => context.host.realPath(it).catch(() => it)));
  const sockets = await listSockets(status?.unit ?? {}, context);
  return {
    ...state,
    uptimeMs: status?.unit && uptimeMs(status.unit, context),
    dependents: state.state === "running" || state.isOneshot
      ? await listDependents(unit, context)
      : [],
    sockets,
    hasOutsideSource: SourcePath !== "" || real.some((path) => path && !isInUnitFolder(path)) ||
      await hasGeneratedSocket([unit, ...sockets], context),
    isStarting: status?.isStarting === true,
  };
}

/**
 * The program that runs a command on a unit. For `reload`, a unit that cannot reload is restarted, and a
 * stopped one is started.
 */
export function unitProgram(command: UnitCommand, unit: string): ProgramOperation {
  const verb = command === "reload" ? "reload-or-restart" : command;
  return { kind: "run", script: RESTART, command: [verb, unit] };
}

/** The program that resets the start limit of a service, which may be that of a user. */
export function resetProgram({ kind, name }: WorkloadName): ProgramOperation {
  const { unit, uid } = kind === "user service" ? splitUserUnit(name) : { unit: name, uid: "" };
  return { kind: "run", script: RESET, command: [unit, uid] };
}

/** Whether a service has `Type=oneshot`, and no `RemainAfterExit=`. */
export function isPlainOneshot(status: ServiceStatus | undefined): boolean {
  return status?.unit?.Type === "oneshot" && status.unit.RemainAfterExit !== "yes";
}

/** Whether the daemon runs in a unit. */
export async function isOwnUnit(unit: string, context: ProbeContext): Promise<boolean> {
  if (/^gossipcheckd?\.service$/.test(unit)) return true;
  const groups = await context.host.kernelText("/proc/self/cgroup", context);
  return groups?.split(/[/\n]/).includes(unit) ?? false;
}

function toUnitState(name: string, status: ServiceStatus | undefined): UnitState {
  const { unit = {} } = status ?? {};
  const active = known(status?.state ?? "");
  const countCrashes = (it: UnitProperties) =>
    (Number(it.NRestarts) || 0) + Number(isAwaitingRestart(it));
  const [worst] = (status?.parts ?? []).filter((it) => countCrashes(it) > 0)
    .sort((a, b) => countCrashes(b) - countCrashes(a));
  const down = active === "failed" || isAwaitingRestart(unit) ? "crashed" : "stopped";
  return {
    unit: unit.Id ?? unitName(name),
    state: RUNNING_STATES.includes(active) ? "running" : status?.isStarting ? "starting" : down,
    isAwaitingRestart: isAwaitingRestart(worst ?? unit),
    ...worst && { worstPart: worst.Id },
    invocation: unit.InvocationID || undefined,
    changedAt: unit.StateChangeTimestampMonotonic || undefined,
    restarts: Number((worst ?? unit).NRestarts) || 0,
    needsUnitReload: unit.NeedDaemonReload === "yes",
    isOneshot: isPlainOneshot(status),
    hasOpenReload: active === "reloading" || unit.ReloadResult === "timeout",
  };
}
