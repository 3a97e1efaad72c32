/**
 * The services of systemd as workloads: those of the system, and those of each user's own systemd. A host without
 * systemd has none.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { programError, runScript } from "../programs.ts";
import {
  MESSAGE_IDS,
  parseUnitMessages,
  parseUnitProperties,
  type UnitMessage,
  type UnitProperties,
  uptimeMs,
} from "../unit_history.ts";
import { findUnitEnds } from "./unit_ends.ts";
import {
  splitUserUnit,
  type Supervisor,
  USER_SYSTEMCTL,
  type Workload,
  type WorkloadKind,
} from "./workload.ts";

const PROPERTIES = "Id,Names,InvocationID,NRestarts,ActiveState,SubState,ActiveEnterTimestamp," +
  "Transient,TriggeredBy,BusName,Slice,StateChangeTimestampMonotonic,Type,RemainAfterExit," +
  "UnitFileState";
const ALL = "*.service";
/** Each unit costs a call on the bus, so a pattern leaves out the inactive ones. */
const SHOW = `show --state=active,reloading,activating,deactivating,failed -p ${PROPERTIES}`;

const SHOW_SCRIPT = `
  [ -d /run/systemd/system ] || exit 0
  TZ=UTC systemctl ${SHOW} -- "$@"
`;

const USER_TIMEOUT_S = 4;
/** The exit code of a program that `timeout` has killed. */
const KILLED = 137;

/** Asks each running systemd of a user. The uid before each name is added here, since the user controls the answer. */
const USER_SHOW_SCRIPT = `
  command -v setpriv >/dev/null || exit 0
  show() {
    uid=$1
    shift
    for name; do
      shift
      case $name in "$uid"/* | '${ALL}') set -- "$@" "\${name#*/}" ;; esac
    done
    [ $# != 0 ] || return 0
    units=$(timeout -s KILL ${USER_TIMEOUT_S} ${USER_SYSTEMCTL} ${SHOW} -- "$@")
    [ $? != ${KILLED} ] || exit ${KILLED}
    printf '%s\\n\\n' "$units" | sed "s|^Id=|Id=$uid/|"
  }
  for folder in /run/user/*; do
    [ ! -S "$folder/systemd/private" ] || show "\${folder##*/}" "$@" 2>/dev/null
  done
`;

/** The history of a unit is its last messages, up to this number. */
const MESSAGES_MAX = 100;
/** The ends before a reboot say nothing about this boot. */
const MESSAGES_SCRIPT = 'journalctl --quiet --no-pager --boot --output=json "$@" 2>/dev/null';

/** Reads the services of the system. */
export const SYSTEMD: Supervisor = {
  name: "systemd",
  async list(names, context) {
    const output = await runScript(SHOW_SCRIPT, names ?? [ALL], context);
    if (output.code !== 0) throw programError("systemctl", output);
    return parseUnits(output.stdout, names).map((it) => toWorkload(it, "service", context));
  },
  async listEnds(names, context) {
    const matches = ["_PID=1", ...names.map((it) => `UNIT=${it}`)];
    const all = await readMessages(matches, names.length, context);
    // The messages of one unit may have displaced those of the others.
    if (names.length > 1 && all.length === names.length * MESSAGES_MAX) {
      const each = await Promise.all(names.map((name) => SYSTEMD.listEnds([name], context)));
      return new Map(each.flatMap((ends) => [...ends]));
    }
    const listOwn = (name: string) => all.filter(({ unit }) => unit === name).slice(-MESSAGES_MAX);
    return new Map(names.map((name) => [name, findUnitEnds(listOwn(name))]));
  },
};

/** Reads the services of users. */
export const USER_SYSTEMD: Supervisor = {
  name: "the systemd of a user",
  async list(names, context) {
    const args = names ?? [ALL];
    const { code, output } = await context.host.inspect(USER_SHOW_SCRIPT, { ...context, args });
    if (code === KILLED) throw new HostError(`no answer from ${this.name} in ${USER_TIMEOUT_S} s`);
    return parseUnits(output, names).map((it) => toWorkload(it, "user service", context));
  },
  async listEnds(names, context) {
    const read = async (name: string) => {
      const { uid, unit } = splitUserUnit(name);
      const messages = await readMessages([`_UID=${uid}`, `USER_UNIT=${unit}`], 1, context);
      return [name, findUnitEnds(messages)] as const;
    };
    return new Map(await Promise.all(names.map(read)));
  },
};

/** The last messages about a number of `units`; none if the journal cannot be read. */
async function readMessages(
  matches: readonly string[],
  units: number,
  context: ProbeContext,
): Promise<UnitMessage[]> {
  const ids = Object.values(MESSAGE_IDS).map((id) => `MESSAGE_ID=${id}`);
  const args = [`--lines=${units * MESSAGES_MAX}`, ...matches, ...ids];
  const { code, output } = await context.host.inspect(MESSAGES_SCRIPT, { ...context, args });
  return code === 0 ? parseUnitMessages(output) : [];
}

/**
 * Without `names`, an inactive unit has ended while systemd was listing it. If it was transient, it is gone, and its
 * properties are those of an ordinary service.
 */
function parseUnits(output: string, names: readonly string[] | undefined): UnitProperties[] {
  return output.split("\n\n").map(parseUnitProperties)
    .filter(({ Id, ActiveState }) => Id && (names !== undefined || ActiveState !== "inactive"));
}

/** The name and the state of a unit. */
export function toUnitRun(unit: UnitProperties, kind: WorkloadKind = "service"): Workload {
  return {
    kind,
    name: unit.Id!,
    state: readState(unit),
    start: unit.InvocationID ?? "",
    restarts: Number(unit.NRestarts) || 0,
  };
}

function toWorkload(unit: UnitProperties, kind: WorkloadKind, context: ProbeContext): Workload {
  return {
    ...toUnitRun(unit, kind),
    aliases: unit.Names?.split(" "),
    load: ["active", "reloading"].includes(unit.ActiveState!)
      ? unit.StateChangeTimestampMonotonic
      : undefined,
    ...unit.ActiveState === "activating" && unit.Type !== "oneshot" &&
      readState(unit) === "running" && { isStarting: true },
    uptimeMs: uptimeMs(unit, context),
    trigger: readTrigger(unit),
    isEnabled: unit.UnitFileState?.startsWith("enabled"),
    mayFinish: unit.RemainAfterExit === "yes",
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
  if (TriggeredBy || BusName) return "on demand";
  return unit.Type === "oneshot" ? "one-shot" : undefined;
}
