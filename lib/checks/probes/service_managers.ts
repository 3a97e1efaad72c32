/**
 * Asks the service manager of the host (systemd, OpenRC or the init scripts of System V) about a
 * service.
 * @module
 */
import { HostError, UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { ProbeContext } from "../check_type.ts";
import { type Kind, NAME } from "../fields/kinds.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";
import { HISTORY_PROPERTIES, parseUnitProperties, type UnitProperties } from "./unit_history.ts";

/** Unit names of systemd, with its escapes; those of init scripts are among them. */
const NAME_PATTERN = "^[A-Za-z0-9_][A-Za-z0-9_.:@\\\\-]*$";

/** The name of a service, or of a unit of systemd. */
export const SERVICE_NAME: Kind<string> = {
  name: "name",
  schema: { type: "string", pattern: NAME_PATTERN },
  read(value) {
    const name = NAME.read(value);
    if (new RegExp(NAME_PATTERN).test(name)) return name;
    throw new UsageError(`is ${quote(name)}; expected a name such as "sshd" or "fstrim.timer"`);
  },
};

/** What a service manager says of a service. */
export interface ServiceStatus {
  /** The state as the manager names it, such as `active` or `stopped`; an error if it is not known. */
  readonly state: string | HostError;
  /** Whether the service is starting. Waiting for an automatic restart does not count. */
  readonly isStarting?: boolean;
  /** Whether it starts with the machine; an error if that is not known. */
  readonly isEnabled: boolean | HostError;
  /** The state of its unit file, such as `static`; only with systemd. */
  readonly unitFileState?: string;
  /** The runlevels in which the service starts; none with systemd. */
  readonly runlevels: readonly string[];
  /** Set if the unit is active, but only groups instances, and these do not run. */
  readonly downInstance?: {
    readonly name: string;
    readonly state: string;
    readonly isPausing: boolean;
  };
  /** Present if the unit only groups others: the lasting services that it starts, and that are `PartOf=` it. */
  readonly parts?: readonly UnitProperties[];
  /** Set for an active timer that is meant to repeat, but has no next time. */
  readonly isElapsed?: boolean;
  /** Present if a running systemd has answered. */
  readonly unit?: UnitProperties;
}

/** The states in which a service runs. */
export const RUNNING_STATES: readonly string[] = ["active", "reloading", "refreshing", "running"];
/** The states of a service that has failed. */
export const FAILED_STATES: readonly string[] = ["failed", "crashed"];

/** Whether a `LoadState` means that systemd has read the files of a unit, and cannot use them. */
export function isRejected(loadState: string | undefined): boolean {
  return loadState === "bad-setting" || loadState === "error";
}

const NO_MANAGER_MESSAGE =
  "this host has no service manager; expected systemd, OpenRC or init scripts";

/** Exit codes of the scripts. */
const MISSING = 3;
const NO_MANAGER = 4;
const NOT_BOOTED = 5;
const NO_RECORD = 6;

/**
 * Sets `manager`, and `booted` if it runs. In a chroot or while an image is built, a manager is
 * installed but does not run.
 */
const FIND_MANAGER = `
  booted=
  if [ -d /run/systemd/system ]; then manager=systemd booted=yes
  elif [ -e /run/openrc/softlevel ]; then manager=openrc booted=yes
  elif [ -d /etc/runlevels ] && command -v rc-service >/dev/null; then manager=openrc
  elif command -v systemctl >/dev/null && { [ ! -e /sbin/init ] ||
    [ /sbin/init -ef /lib/systemd/systemd ] || [ /sbin/init -ef /usr/lib/systemd/systemd ]; }; then
    manager=systemd
  elif [ -d /etc/init.d ]; then manager=scripts
  else exit ${NO_MANAGER}
  fi
`;

/** The targets that a normal boot reaches (bootup(7)). */
const BOOT_TARGETS = "sysinit basic multi-user graphical default sockets timers paths local-fs " +
  "remote-fs swap cryptsetup getty";

const SHOWN = [
  "Id",
  "LoadState",
  "ActiveState",
  "SubState",
  "NeedDaemonReload",
  "ReloadResult",
  "ConsistsOf",
  "TriggeredBy",
  "FragmentPath",
  "SourcePath",
  "DropInPaths",
  "StateChangeTimestampMonotonic",
  "Wants",
  "Requires",
  "TimersMonotonic",
  ...HISTORY_PROPERTIES,
];

/**
 * Prints `KEY=VALUE` lines about the service $1, whose unit is $2; with $3, also the exit code of
 * `systemctl is-enabled`. If $3 is `unread`, it leaves out the unit file; if `unless-active`, only that of an active unit. An init script gets 5 s, since
 * other checks wait for it.
 */
const SCRIPT = `
  ${FIND_MANAGER}
  name=$1 unit=$2
  links() {
    for link; do [ ! -e "$link" ] || printf 'Link=%s\\n' "$link"; done
  }
  status() {
    key=$1
    shift
    command -v timeout >/dev/null || { timeout; exit; } # The shell reports that it is missing.
    timeout 5 "$@" status >/dev/null 2>&1
    echo "$key=$?"
  }
  script_status() {
    [ -x "/etc/init.d/$name" ] && grep -qw status "/etc/init.d/$name" &&
      status Script "/etc/init.d/$name"
  }
  script() {
    [ -f "/etc/init.d/$name" ] && [ -x "/etc/init.d/$name" ] || exit ${MISSING}
    script_status
    links /etc/rc[0-9S].d/S[0-9][0-9]"$name" /etc/rc.d/rc[0-9].d/S[0-9][0-9]"$name"
    exit 0
  }
  directories='/etc/systemd/system /lib/systemd/system /usr/lib/systemd/system /run/systemd/generator'
  unit_file() {
    state=$(systemctl is-enabled -- "$unit")
    if [ "$state" = alias ]; then
      for directory in $directories; do [ ! -L "$directory/$unit" ] || break; done
      target=$(readlink -f "$directory/$unit")
      unit=\${target##*/}
      state=$(systemctl is-enabled -- "$unit")
    fi
  }

  case $manager in
  scripts) script ;;
  openrc)
    rc-service --exists "$name" || exit ${MISSING}
    if [ -z "$booted" ]; then echo 'ActiveState=OpenRC is not running'
    else status OpenRC rc-service "$name"
    fi
    links /etc/runlevels/*/"$name"
    exit 0
    ;;
  esac

  shown=
  # A template has only a file.
  [ -z "$booted" ] || [ -z "\${unit##*@.*}" ] || shown=$(TZ=UTC systemctl show -p ${
    SHOWN.join(",")
  } -- "$unit") || exit 1
  if [ -n "$shown" ]; then
    printf '%s\\n' "$shown"
    read -r seconds _ </proc/uptime && echo "Uptime=$seconds"
    [ "$3" != unread ] || exit 0
    set -f
    loaded='' active=''
    for line in $shown; do
      case $line in
      Id=*) unit=\${line#Id=} ;;
      LoadState=loaded) loaded=yes ;;
      ActiveState=active) active=yes ;;
      esac
    done
    set +f
    [ "$3,$loaded,$active" != unless-active,yes,yes ] || exit 0
    unit_file
  else
    export SYSTEMCTL_SKIP_SYSV=1
    unit_file
    case $state in '' | not-found)
      # Before systemd 253 a missing unit is an error like any other.
      case $(systemctl is-enabled -- "$unit" 2>&1) in not-found | *'No such file'*) script ;; esac
      exit 1
    esac
    # In a chroot of a machine that runs systemd, the state is not known.
    read -r first </proc/1/comm
    [ -n "$booted" ] || [ "\${first:-systemd}" = systemd ] ||
      script_status || echo 'ActiveState=systemd is not running'
  fi
  echo "UnitFileState=$state"
  [ "$3" != systemctl ] || { systemctl -q is-enabled -- "$2" 2>/dev/null; echo "IsEnabled=$?"; }
  case $state in static | generated | indirect)
    for directory in $directories; do
      for target in ${BOOT_TARGETS}; do
        links "$directory/$target.target.wants/$unit" "$directory/$target.target.requires/$unit"
      done
    done
  esac
`;

/** States by the exit code of `status`: the Linux Standard Base's for scripts, and OpenRC's. */
const STATES: Readonly<Record<"Script" | "OpenRC", Readonly<Record<string, string>>>> = {
  Script: { 0: "running", 1: "crashed", 2: "crashed", 3: "stopped" },
  OpenRC: {
    0: "running",
    3: "stopped",
    4: "stopping",
    8: "starting",
    16: "inactive",
    32: "crashed",
    64: "crashed",
  },
};

/** The runlevel in the path of a link of OpenRC or System V. */
const RUNLEVEL = /^\/etc\/(?:runlevels\/([^/]+)|(?:rc\.d\/)?rc(\d)\.d)\//;
/** Runlevels that a normal boot does not reach. */
const SPECIAL_RUNLEVELS = "0 1 6 shutdown reboot off single recovery nonetwork".split(" ");

const UNIT_TYPE = /\.(?:service|socket|device|(?:auto)?mount|swap|target|path|timer|slice|scope)$/;

/** The unit of systemd that a name stands for. */
export function unitName(name: string): string {
  return UNIT_TYPE.test(name) ? name : `${name}.service`;
}

/** The service manager of the host, in words, and whether it runs. Rejects with `HostError`. */
export async function serviceManager(
  context: ProbeContext,
): Promise<{ readonly manager: string; readonly isBooted: boolean }> {
  const { code, stdout } = await runScript(`${FIND_MANAGER} echo $manager $booted`, [], context);
  if (code === NO_MANAGER) throw new HostError(NO_MANAGER_MESSAGE);
  const [name = "", booted] = stdout.trim().split(" ");
  const manager = { openrc: "OpenRC", scripts: "init scripts" }[name] ?? name;
  return { manager, isBooted: booted !== undefined };
}

/**
 * The status of a service; `undefined` if there is none of this name. Rejects with `HostError`.
 *
 * @param enabledAs whether a unit of systemd is enabled if a boot starts it, or if systemctl says so. `unread` saves a call, and leaves that unknown; `unless-active` does so for a unit that is loaded and active.
 */
export async function serviceStatus(
  name: string,
  context: ProbeContext,
  enabledAs: "boot" | "systemctl" | "unread" | "unless-active" = "boot",
): Promise<ServiceStatus | undefined> {
  const args = [name.replace(/\.service$/, ""), unitName(name)];
  if (enabledAs !== "boot") args.push(enabledAs);
  const output = await runScript(SCRIPT, args, context);
  if (output.code === MISSING) return undefined;
  if (output.code === NO_MANAGER) throw new HostError(NO_MANAGER_MESSAGE);
  if (output.code !== 0) throw programError(`the state of ${name} is not known`, output);
  const lines = nonBlankLines(output.stdout);
  const values = (key: string) =>
    lines.filter((line) => line.startsWith(`${key}=`)).map((line) => line.slice(key.length + 1));
  const [active] = values("ActiveState");
  // A unit whose file was deleted may still run, or stay failed.
  const isDeleted = values("LoadState")[0] === "not-found";
  if (isDeleted && active === "inactive") return undefined;
  const [unitFileState] = isDeleted ? ["not-found"] : values("UnitFileState");

  const key = values("OpenRC").length > 0 ? "OpenRC" : "Script";
  const [code] = values(key);
  const cause = code !== undefined
    ? `its status command ${code === "124" ? "timed out" : `exited with ${code}`}`
    : unitFileState === undefined
    ? "its init script has no status command"
    : unitName(name).includes("@.")
    ? "it is a template; name an instance"
    : "systemd cannot be reached, as in a chroot";
  const state = active ?? STATES[key][code ?? ""] ??
    new HostError(`it is not known whether ${name} runs: ${cause}`);

  const levels = values("Link").map((link) => RUNLEVEL.exec(link)?.slice(1).join(""));
  const isLinked = levels.some((level = "") => !SPECIAL_RUNLEVELS.includes(level));
  const isUnread = enabledAs === "unread" ||
    (enabledAs === "unless-active" && unitFileState === undefined);
  const isUnknown = isUnread || unitFileState === "bad" ||
    (unitFileState === "" && !hasNoFile(output.stderr));
  const [exitCode] = values("IsEnabled");
  const startsAtBoot = unitFileState === "enabled" || isLinked;
  const isStarting = state === "starting" ||
    (state === "activating" && !values("SubState")[0]?.includes("auto-restart"));
  const unit = values("Id").length > 0
    ? Object.fromEntries([...SHOWN, "Uptime"].map((key) => [key, values(key)[0]]))
    : undefined;
  const parts = unit ? await readParts(unit, context) : [];
  const downInstance = unit && findDownInstance(unit, parts);
  const isElapsed = unit?.SubState === "elapsed" &&
    values("TimersMonotonic").some((timer) => timer.includes("OnUnit"));
  const isInstanceStarting = downInstance?.state === "activating" && !downInstance.isPausing;
  return {
    state,
    ...(isElapsed && { isElapsed }),
    ...(downInstance && { downInstance }),
    ...(parts.length > 0 && { parts }),
    ...((isStarting || isInstanceStarting) && { isStarting: true }),
    isEnabled: isUnknown
      ? programError(`it is not known whether ${name} is enabled`, output)
      : exitCode === undefined
      ? startsAtBoot
      : exitCode === "0",
    ...(unitFileState && { unitFileState }),
    ...(unit && { unit }),
    runlevels: [...new Set(levels.filter((level) => level !== undefined))],
  };
}

/**
 * Prints the lines `Alias=` of the units of the type $1, each after the path of its file. A unit file with the name
 * $2, or the unit to which a link of that name leads, counts as if it declared that alias.
 */
const ALIAS_SCRIPT = `
  for directory in /etc /usr/local/lib /usr/lib /lib; do
    grep -sH '^Alias *=' "$directory"/systemd/system/*."$1"
    own=$directory/systemd/system/$2
    [ ! -f "$own" ] || printf '%s\\n' "$(readlink -f -- "$own"):Alias=$2"
  done
`;

/**
 * As `serviceStatus`, but also finds a disabled unit by its alias, which systemd forgets when the unit is
 * disabled. `unitId` is then the unit's real name. An alias that several units declare is not resolved.
 */
export async function findService(
  name: string,
  context: ProbeContext,
  enabledAs: "boot" | "systemctl" | "unless-active" = "boot",
): Promise<ServiceStatus & { readonly unitId?: string } | undefined> {
  const status = await serviceStatus(name, context, enabledAs);
  if (status !== undefined || enabledAs === "systemctl") return status;
  const unitId = await findAliasOwner(name, context);
  if (unitId === undefined) return undefined;
  const found = await serviceStatus(unitId, context);
  return found?.unitFileState === undefined ? undefined : { ...found, unitId };
}

/** The only unit that declares an alias, even if its link is missing or masked. Rejects with `HostError`. */
export async function findAliasOwner(
  name: string,
  context: ProbeContext,
): Promise<string | undefined> {
  const alias = unitName(name);
  const { stdout } = await runScript(ALIAS_SCRIPT, [alias.replace(/.*\./, ""), alias], context);
  const [unitId, other] = new Set(
    stdout.matchAll(/([^/\n]+):Alias *=(.*)/g)
      .flatMap(([, unit, names]) => names!.split(/\s+/).includes(alias) ? [unit!] : []),
  );
  return other === undefined ? unitId : undefined;
}

/**
 * Prints the first file of the unit $1, and the target if that is a link. Prints nothing if the unit has a mask
 * that `systemctl unmask` removes.
 */
const MASK_SCRIPT = `
  for directory in /etc /run; do
    file=$directory/systemd/system/$1
    [ ! -e "$file" ] || [ -s "$file" ] || exit 0
  done
  for directory in /etc /run /usr/local/lib /usr/lib /lib; do
    file=$directory/systemd/system/$1
    [ -e "$file" ] || [ -L "$file" ] || continue
    printf '%s\\n' "$file"
    readlink -- "$file"
    exit 0
  done
`;

/**
 * Says why `systemctl unmask` would leave a masked unit as it is, and what to do; undefined if no such reason is
 * known. Rejects with `HostError`.
 */
export async function explainForeignMask(
  unit: string,
  context: ProbeContext,
): Promise<string | undefined> {
  const [file, target] = nonBlankLines((await runScript(MASK_SCRIPT, [unit], context)).stdout);
  if (file === undefined) return undefined;
  if (target !== undefined && UNIT_TYPE.test(target)) {
    const other = target.replace(/.*\//, "");
    if (other === unit) return undefined;
    return `${unit} is a link to ${other}, which is masked; to unmask that, write "name: ${other}"`;
  }
  if (target !== "/dev/null") return undefined;
  return `${unit} is masked by ${file}, which systemctl does not remove; install a unit file in its place`;
}

const PARTS_SCRIPT = "TZ=UTC systemctl show -p " +
  "Id,Type,ActiveState,SubState,Result,InvocationID,NRestarts,ActiveEnterTimestamp," +
  'ConsistsOf,Wants,Requires -- "$@"';

/**
 * Reads the parts of a unit that only groups others. A target, or a service such as Debian's `postgresql`, has no
 * process, and stays active whatever happens to its parts. A part that is a group itself stands for its own parts.
 */
async function readParts(
  unit: UnitProperties,
  context: ProbeContext,
  seen: Set<string> = new Set([unit.Id!]),
): Promise<UnitProperties[]> {
  const isGroup = unit.Id!.endsWith(".target")
    ? unit.ActiveState === "active"
    : unit.SubState === "exited";
  const started = listUnitNames(`${unit.Wants} ${unit.Requires}`);
  const args = listUnitNames(unit.ConsistsOf ?? "")
    .filter((name) =>
      /\.(?:service|target)$/.test(name) && started.includes(name) && !seen.has(name)
    );
  if (!isGroup || args.length === 0) return [];
  for (const name of args) seen.add(name);
  const output = await runScript(PARTS_SCRIPT, args, context);
  if (output.code !== 0) throw programError(`the instances of ${unit.Id} are not known`, output);
  const parts = output.stdout.split("\n\n").map(parseUnitProperties).filter(({ Id }) => Id);
  const isLasting = ({ Id, Type }: UnitProperties) =>
    Id!.endsWith(".service") && Type !== "oneshot";
  const lasting = parts.map((part) => isLasting(part) ? [part] : readParts(part, context, seen));
  return (await Promise.all(lasting)).flat();
}

/** `systemctl show` quotes a name with a backslash. */
function listUnitNames(list: string): string[] {
  return list.split(" ").map((name) => name.startsWith('"') ? JSON.parse(name) : name);
}

/** Whether systemd is going to start a unit again that has ended. */
export function isAwaitingRestart({ SubState = "" }: UnitProperties): boolean {
  return SubState.includes("auto-restart");
}

/**
 * Finds a failed instance of a grouping unit, or a stopped instance if none is running. Its other parts may be optional.
 */
function findDownInstance(
  unit: UnitProperties,
  parts: readonly UnitProperties[],
): ServiceStatus["downInstance"] {
  const prefix = unit.Id!.replace(UNIT_TYPE, "@");
  const instances = parts.filter(({ Id }) =>
    Id!.startsWith(prefix) || (unit.Id!.endsWith(".target") && Id!.includes("@"))
  )
    .map((part) => ({
      name: part.Id!,
      state: part.ActiveState ?? "",
      isPausing: isAwaitingRestart(part),
    }));
  const isAnyRunning = instances.some(({ state }) => RUNNING_STATES.includes(state));
  return instances.find(({ state }) => state === "failed") ??
    (isAnyRunning ? undefined : instances[0]);
}

/** Whether `systemctl is-enabled` failed because a unit, such as a device, has no unit file. */
function hasNoFile(stderr: string): boolean {
  return stderr.includes("No such file");
}

/** Prints the failed units, each on a line; `rc-status` exits with 1 if there is none. */
const FAILED_SCRIPT = `
  ${FIND_MANAGER}
  case $manager:$booted in
  systemd:yes) systemctl list-units --state=failed --plain --no-legend --full || exit 1 ;;
  openrc:yes) rc-status --crashed || [ $? = 1 ] || exit 1 ;;
  scripts:) exit ${NO_RECORD} ;;
  *) echo $manager; exit ${NOT_BOOTED} ;;
  esac
`;

/**
 * The names of the units of systemd that have failed, or of the services of OpenRC that have
 * crashed. Rejects with `HostError`.
 */
export async function failedUnits(context: ProbeContext): Promise<readonly string[]> {
  const output = await runScript(FAILED_SCRIPT, [], context);
  const { code, stdout, stderr } = output;
  if (code === NO_MANAGER) throw new HostError(NO_MANAGER_MESSAGE);
  if (code === NO_RECORD) {
    throw new HostError("init scripts do not record what has failed; use service for each service");
  }
  if (code === NOT_BOOTED) {
    throw new HostError(`${stdout.trim()} is installed but not running, so it records no failures`);
  }
  // In a chroot, systemctl says that it ignores the command and exits with 0.
  if (code !== 0 || (stdout === "" && stderr !== "")) {
    throw programError("the service manager does not say which units have failed", output);
  }
  // Some versions of systemctl mark each with a dot.
  return Array.from(stdout.matchAll(/^(?:[\u25cf*] )?(\S+)/gm), ([, name = ""]) => name);
}

/** A part of a `ServiceStatus`. Raises its `HostError` if it is not known. */
export function known<T>(value: T | HostError): T {
  if (value instanceof HostError) throw value;
  return value;
}
