/**
 * The services of systemd as workloads. A host without systemd has none.
 * @module
 */
import type { ProbeContext } from "../../check_type.ts";
import { programError, runScript } from "../programs.ts";
import { listUnitEnds, type UnitProperties, uptimeMs } from "../unit_history.ts";
import type { Supervisor, Workload } from "./workload.ts";

const PROPERTIES = "Id,Names,InvocationID,NRestarts,ActiveState,SubState,ActiveEnterTimestamp," +
  "Transient,TriggeredBy,BusName,Slice,StateChangeTimestampMonotonic";

/** Each unit costs a call on the bus, so a pattern leaves out the inactive ones. */
const SHOW_SCRIPT = `
  [ -d /run/systemd/system ] || exit 0
  TZ=UTC systemctl show --state=active,reloading,activating,deactivating,failed -p ${PROPERTIES} -- "$@"
`;

/** Reads the services of systemd. */
export const SYSTEMD: Supervisor = {
  name: "systemd",
  async list(names, context) {
    const output = await runScript(SHOW_SCRIPT, names ?? ["*.service"], context);
    if (output.code !== 0) throw programError("systemctl", output);
    return output.stdout.split("\n\n").map(parseProperties)
      .filter((unit) => unit.InvocationID).map((unit) => toWorkload(unit, context));
  },
  listEnds: listUnitEnds,
};

function parseProperties(block: string): UnitProperties {
  return Object.fromEntries(Array.from(block.matchAll(/^(\w+)=(.*)$/gm), ([, ...pair]) => pair));
}

function toWorkload(unit: UnitProperties, context: ProbeContext): Workload {
  return {
    kind: "service",
    name: unit.Id!,
    aliases: unit.Names?.split(" "),
    state: readState(unit),
    start: unit.InvocationID!,
    restarts: Number(unit.NRestarts) || 0,
    load: ["active", "reloading"].includes(unit.ActiveState!)
      ? unit.StateChangeTimestampMonotonic
      : undefined,
    uptimeMs: uptimeMs(unit, context),
    trigger: readTrigger(unit),
  };
}

function readState({ ActiveState: state, SubState = "" }: UnitProperties): Workload["state"] {
  if (SubState.includes("auto-restart")) return "restarting";
  if (state === "deactivating") return "stopping";
  if (state === "failed") return "failed";
  return state === "inactive" || SubState === "exited" ? "ended" : "running";
}

function readTrigger(unit: UnitProperties): Workload["trigger"] {
  const { Transient, TriggeredBy = "", BusName, Slice = "" } = unit;
  // Each login starts units in the slice of its user.
  const isOfLogin = /^user-\d+\.slice$/.test(Slice);
  if (Transient === "yes" || isOfLogin || /\.(?:timer|path)(?: |$)/.test(TriggeredBy)) {
    return "task";
  }
  return TriggeredBy || BusName ? "on demand" : undefined;
}
