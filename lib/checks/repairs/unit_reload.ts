/**
 * Makes systemd and a service read changed files.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { isFollower, type Verb } from "../../model/change_groups.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import type { FieldProblem, FieldValues, ProbeContext } from "../probe_context.ts";
import {
  known,
  RUNNING_STATES,
  serviceManager,
  serviceStatus,
  unitName,
} from "../probes/service_managers.ts";
import type { Operation, ProgramOperation } from "./repair.ts";
import { isOwnUnit } from "./service.ts";

/** The folders from which systemd reads units and their drop-ins. */
const UNIT_PATH = /^(?:\/etc|\/run|(?:\/usr(?:\/local)?)?\/lib)\/systemd(?:\/?$|\/system(?:\/|$))/;

/** Reloads the units, unless systemd does not run. */
export const RELOAD_UNITS: ProgramOperation = {
  kind: "run",
  command: [],
  script: {
    name: "reload-units",
    text: `${TOOL_ENVIRONMENT}
[ ! -d /run/systemd/system ] || exec systemctl --no-ask-password daemon-reload`,
  },
};

/** A unit that has started too often refuses a start until it is reset. The journal says why it fails. */
const RESTART = {
  name: "restart-unit",
  text: `${TOOL_ENVIRONMENT}
systemctl reset-failed -- "$2" 2>/dev/null
since=$(date +%s)
problem=$(systemctl --no-ask-password "$1" -- "$2" 2>&1) && exit
journalctl --sync 2>/dev/null
journalctl -q -o cat -n 20 --since "@$since" --unit="$2" 2>/dev/null
printf '%s\\n' "$problem" | head -n 1
exit 1`,
};

/** Reads the state of a service that is to follow files. Rejects with `HostError` if it cannot now. */
export async function lookAtUnit(
  name: string,
  verbs: readonly Verb[],
  context: ProbeContext,
): Promise<{ unit: string; wasActive: boolean; needsUnitReload: boolean }> {
  const { manager } = await serviceManager(context);
  if (manager !== "systemd") throw new HostError(`it needs systemd, and this host has ${manager}`);
  const status = await serviceStatus(name, context);
  const unit = status?.unit?.Id ?? unitName(name);
  if (status?.isStarting) throw new HostError(`${unit} is still starting`);
  if (verbs.includes("restart") && await isOwnUnit(unit, context)) {
    throw new HostError(
      "gossipcheck cannot verify its own restart; use reload_after, or an action",
    );
  }
  return {
    unit,
    wasActive: RUNNING_STATES.includes(known(status?.state ?? "")),
    needsUnitReload: status?.unit?.NeedDaemonReload === "yes",
  };
}

/** Reloads or restarts a unit. One that cannot reload is restarted, and one that is down is started. */
export function restartUnit(verb: Verb, unit: string): ProgramOperation {
  const command = [verb === "reload" ? "reload-or-restart" : "restart", unit];
  return { kind: "run", script: RESTART, command };
}

/**
 * Whether operations change the file of a unit. systemd's own answer goes by the times of the files, and
 * so misses a new drop-in and a file that was put back.
 */
export function changesUnits(operations: readonly Operation[]): boolean {
  return operations.some((each) => "path" in each && UNIT_PATH.test(each.path));
}

/** The conflict of `reload_after`, `restart_after` and `validate` with the other fields of a service. */
export function findFollowerConflict(fields: FieldValues): Required<FieldProblem> | undefined {
  const field = "restart_after" in fields ? "restart_after" : "reload_after";
  if (isFollower({ fields })) {
    return fields.repair === true ? undefined : { field, message: 'needs "repair: true"' };
  }
  if (!("validate" in fields)) return undefined;
  return { field: "validate", message: 'needs "reload_after" or "restart_after"' };
}
