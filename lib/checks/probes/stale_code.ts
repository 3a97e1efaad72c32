/**
 * Finds the units of systemd whose processes have mapped a program or library that an update has since
 * replaced, and decides which of them may be restarted.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";

/** A unit that runs replaced code. */
export interface StaleUnit {
  /** Such as `nginx.service`; `SYSTEMD_UNIT` for systemd itself. */
  readonly unit: string;
  /** Its other names, such as `mysql.service` for `mariadb.service`. */
  readonly aliases: readonly string[];
  /** The name of one replaced file, without its folder. */
  readonly file: string;
  /** Whether only a reboot may replace its code. */
  readonly needsReboot: boolean;
  /** The running services that systemd restarts with it, since they require it or are a part of it. */
  readonly dependents?: readonly string[];
  /** Whether this process runs in the unit. */
  readonly isOwn: boolean;
}

/** The unit of the first process, which is not restarted but executed again. */
export const SYSTEMD_UNIT = "init.scope";

const NO_SYSTEMD = 3;
const NO_ACCESS = 4;

/**
 * Prints a line for each given unit that the host's needrestart would not restart. The configuration of
 * needrestart is a Perl program; if it has an error, the script fails, since the exemptions are then unknown.
 * The daemon's own unit is ignored: it is exempted only so that needrestart does not interrupt an upgrade
 * that the daemon is running.
 */
const NEEDRESTART = `
  spared() {
    [ -r /etc/needrestart/needrestart.conf ] && command -v perl >/dev/null || return 0
    perl -e 'our (%nrconf, $LOGPREF);
      eval do { local (@ARGV, $/) = "/etc/needrestart/needrestart.conf"; <> };
      die "error: the configuration of needrestart: " . ($@ =~ s/\\s+/ /gr) . "\\n" if $@;
      for my $unit (grep { $_ ne "gossipcheck.service" } @ARGV) {
        my ($rule) = grep { $unit =~ /$_/ } sort keys %{$nrconf{override_rc}};
        my $ignored = grep { $unit =~ /$_/ } @{$nrconf{blacklist_rc}};
        print "Spared=$unit\\n" if $ignored || defined $rule && !$nrconf{override_rc}{$rule};
      }' -- "$@"
  }
`;

/** Prints the running units that are restarted together with a unit, directly or indirectly. */
const DEPENDENTS = `
  dependents() {
    known=$1 level=$1
    while [ -n "$level" ]; do
      next=$(systemctl show -p RequiredBy,BoundBy,ConsistsOf -- $level | sed 's/^[^=]*=//') level=
      for each in $next; do
        case " $known " in *" $each "*) continue ;; esac
        known="$known $each"
        ! systemctl -q is-active -- "$each" || { level="$level $each"; printf '%s ' "$each"; }
      done
    done
  }
`;

/**
 * Prints `own UNIT`, then `process UNIT START FILE` for each process with replaced code, and then the
 * properties of these units, with the START of the main process. It ignores temporary files, from which
 * programs such as Java load code before deleting them. It also ignores processes in containers.
 */
const SCRIPT = `
  [ -d /run/systemd/system ] || exit ${NO_SYSTEMD}
  head -c 1 /proc/1/maps >/dev/null 2>&1 || exit ${NO_ACCESS}
  unit_of() {
    sed -n -E 's,^(0:|[0-9]+:name=systemd):(/[^/]+\\.slice)*/([^/]+\\.(service|scope))(/.*)?$,\\3,p' \\
      "/proc/$1/cgroup" 2>/dev/null | head -n 1
  }
  ${NEEDRESTART}
  ${DEPENDENTS}
  start_of() { sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d ' ' -f 20; }
  printf 'own %s\\n' "$(unit_of $$)"
  found=$(printf '%s\\n' /proc/[0-9]*/maps |
    xargs grep -sHE '^[^ ]+ ..x. [^/]+/(usr|opt|s?bin|lib[^/]*)/.* \\(deleted\\)$' |
    grep -vE '/(te?mp|\\.?cache)/' | sed -E 's,^/proc/([0-9]+)/.*/(.*) \\(deleted\\)$,\\1 \\2,' |
    sort -u -k 1,1n | while read -r pid file; do
      [ /proc/$pid/root -ef /proc/1/root ] || [ /proc/$pid/ns/pid -ef /proc/1/ns/pid ] || continue
      unit=$(unit_of $pid) start=$(start_of $pid)
      [ -z "$unit" ] || [ -z "$start" ] || printf 'process %s %s %s\\n' "$unit" "$start" "$file"
    done)
  printf '%s\\n' "$found"
  printf '%s\\n' "$found" | cut -d ' ' -f 2 | sort -u | while read -r unit; do
    [ -n "$unit" ] || continue
    shown=$(systemctl show -p MainPID,Type,ActiveState,Transient,TriggeredBy,RequiredBy,BoundBy \\
      -p Names,ConsistsOf,RefuseManualStart,RefuseManualStop -- "$unit") || exit
    main=$(printf '%s\\n' "$shown" | sed -n 's/^MainPID=//p')
    printf '\\nUnit=%s\\nStart=%s\\n%s\\n' "$unit" "$(start_of "$main")" "$shown"
    case $unit in *.service) ;; *) continue ;; esac
    others=$(dependents "$unit")
    printf 'Dependents=%s\\n' "$others"
    spared $(printf '%s\\n' "$shown" | sed -n 's/^Names=//p') $others || exit
  done
`;

/** Services whose restart would end sessions, containers or virtual machines, or cut off the host. It has those that needrestart spares by default. */
const PROTECTED = new RegExp(`^(?:${
  [
    ...["dbus(?:-broker)?", "(?:systemd-|e)logind"],
    ...["user@.*", "(?:.*-)?getty(?:@.*)?", "autovt@.*", "sshd?@.*", "rescue", "emergency"],
    ...["display-manager", "[gklsx]dm3?", "lightdm", "lxdm", "sddm", "greetd", "xrdp.*"],
    ...["nodm", "wdm", "slim", "usbguard", "bluetooth", "zfs-fuse", "qrtr-ns", "rmtfs"],
    ...["bacula-.*", "mythtv-backend", "rc-local", "unattended-upgrades"],
    ...[
      "docker",
      "containerd",
      "cri-?o",
      "cri-docker",
      "podman(?:-restart)?",
      "k[03]s.*",
      "rke2.*",
    ],
    ...["lx[cd].*", "incus.*", "snap\\.(?:docker|lxd|microk8s)\\..*", "systemd-nspawn@.*"],
    ...["libvirt.*", "virt\\w+d", "xen.*"],
    ...["network(?:ing)?", "ifup@.*", "NetworkManager", "wicked.*", "wpa_supplicant.*"],
    ...["ModemManager", "bird6?", "frr(?:@.*)?", "quagga", "openvpn(?:-server|-client)?(?:@.*)?"],
    ...["tinc(?:@.*)?", "(?:open|free|libre|strong)swan(?:-starter)?", "ipsec"],
  ].join("|")
})\\.service$`);

/** The units that run replaced code, by name. Rejects with `HostError`. */
export async function findStaleUnits(context: ProbeContext): Promise<StaleUnit[]> {
  const output = await runScript(SCRIPT, [], context);
  if (output.code === NO_SYSTEMD) {
    throw new HostError("the services that run replaced code are known only with systemd");
  }
  if (output.code === NO_ACCESS) {
    throw new HostError("cannot read /proc/1/maps; run as root, with the capability SYS_PTRACE");
  }
  if (output.code !== 0) throw programError("the running code cannot be listed", output);
  const [head = "", ...blocks] = output.stdout.split(/^(?=Unit=)/m);
  const own = /^own (.*)/m.exec(head)?.[1];
  const processes = Array.from(head.matchAll(/^process (\S+) (\d+) (.*)/gm));
  return blocks.flatMap((block) => {
    const properties: Properties = Object.fromEntries(
      nonBlankLines(block).map((line) => line.split(/=(.*)/, 2)),
    );
    const { Unit: unit = "" } = properties;
    if (endsByItself(properties)) return [];
    const found = processes.filter(([, name]) => name === unit);
    const isOwn = unit === own;
    // A process that is older than the main one has outlived a restart, and would do so again.
    const areLeftOver = found.every(([, , start]) => Number(start) < Number(properties.Start));
    // dpkg and rpm unpack a file under another name.
    const file = (found[0]?.[3] ?? "").replace(/\.dpkg-(?:new|tmp)$|;[0-9a-f]{8}$/, "");
    const needsReboot = unit !== SYSTEMD_UNIT && (areLeftOver || isProtected(properties, isOwn));
    const aliases = properties.Names?.split(" ").filter((name) => name !== unit) ?? [];
    const dependents = properties.Dependents?.split(" ").filter((name) =>
      name.endsWith(".service")
    );
    return [{ unit, aliases, file, needsReboot, isOwn, ...dependents?.length && { dependents } }];
  });
}

/** What `systemctl show` says of a unit. */
type Properties = Readonly<Partial<Record<string, string>>>;

/** Whether a unit is a job that ends by itself. Restarting it would run a backup or a similar task twice. */
function endsByItself({ Type, ActiveState, TriggeredBy = "" }: Properties): boolean {
  return (Type === "oneshot" && ActiveState === "activating") || /\.timer\b/.test(TriggeredBy);
}

/**
 * Whether a unit must not be restarted. The units that a restart would also restart count too. A transient
 * unit is protected, because it may be a one-off command.
 */
function isProtected(properties: Properties, isOwn: boolean): boolean {
  const { Unit = "", RequiredBy, BoundBy, ConsistsOf, Dependents, Spared, Transient, Type } =
    properties;
  const restarted = [Unit, RequiredBy, BoundBy, ConsistsOf, Dependents].join(" ").split(" ");
  const restartsProtected = restarted.some((unit) => PROTECTED.test(unit));
  const mayBeOneOff = Type === "oneshot" || (Transient === "yes" && !isOwn);
  const refusesRestart = [properties.RefuseManualStart, properties.RefuseManualStop].includes(
    "yes",
  );
  return !Unit.endsWith(".service") || restartsProtected || Spared !== undefined || mayBeOneOff ||
    refusesRestart;
}

/** How results name a unit: `nginx`, `systemd`, `session-3.scope`. */
export function nameUnit({ unit }: Pick<StaleUnit, "unit">): string {
  return unit === SYSTEMD_UNIT ? "systemd" : unit.replace(/\.service$/, "");
}

/** Units with a replaced file each: `nginx (libssl.so.3), ssh (libc.so.6)`. */
export function describeStale(units: readonly StaleUnit[]): string {
  return units.map((each) => `${nameUnit(each)} (${each.file})`).join(", ");
}

/**
 * The units that run replaced code, without those in `except`. A unit needs a reboot if restarting it would
 * also restart a unit in `except`. Rejects with `HostError`.
 */
export async function findStaleServices(
  except: readonly string[] | undefined,
  context: ProbeContext,
): Promise<StaleUnit[]> {
  // On Debian, the servers of postgresql are instances such as postgresql@15-main.
  const isExcepted = (name: string) =>
    [name, name.replace(/@.*\./, "@."), name.replace(/@.*\./, ".")]
      .some((unit) => except?.includes(unit) || except?.includes(nameUnit({ unit })));
  return (await findStaleUnits(context))
    .filter(({ unit, aliases }) => ![unit, ...aliases].some(isExcepted))
    .map((each) => each.dependents?.some(isExcepted) ? { ...each, needsReboot: true } : each);
}
