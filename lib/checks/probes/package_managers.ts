/**
 * Asks the package manager of the host which packages are installed, and which of two versions is
 * the newer one: each manager has rules of its own (epochs, `~`, letters).
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { keepingLastResult } from "../../base/last_result.ts";
import { quote } from "../../base/quote.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";

/**
 * A shell function that prints the name of the package manager; nothing if there is none. It takes
 * the manager whose database has packages, since Debian also has rpm and pacman as tools.
 */
export const FIND_MANAGER = `
  manager() {
    set -- /var/lib/pacman/local/*/
    if [ -s /var/lib/dpkg/status ]; then echo dpkg
    elif [ -s /lib/apk/db/installed ] || [ -s /usr/lib/apk/db/installed ]; then echo apk
    elif [ -d "$1" ]; then echo pacman
    elif command -v rpm >/dev/null; then echo rpm
    fi
  }
`;

/**
 * Prints the manager, dpkg with its architecture; then a line for each package: name, version,
 * architecture, dpkg's state.
 */
const LIST_SCRIPT = `
  ${FIND_MANAGER}
  manager=$(manager)
  if [ "$manager" = dpkg ]; then echo dpkg "$(dpkg --print-architecture)"; else echo "$manager"; fi
  case $manager in
  dpkg)
    dpkg-query -W -f '\${Package} \${Version} \${Architecture} \${Status}\\n'
    ;;
  apk)
    database=/lib/apk/db/installed
    [ -s $database ] || database=/usr$database
    awk '/^[PVA]:/ { field[substr($0, 1, 1)] = substr($0, 3) }
      /^$/ { print field["P"], field["V"], field["A"] }' $database
    ;;
  pacman)
    awk '/^%(NAME|VERSION)%$/ { getline; printf "%s ", $0 } /^%ARCH%$/ { getline; print }' \\
      /var/lib/pacman/local/*/desc
    ;;
  rpm) rpm -qa --qf '%{NAME} %|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE} %{ARCH}\\n' ;;
  esac
`;

/** The states of dpkg(1) in which no file of a package is there, other than its configuration. */
const REMOVED = ["not-installed", "config-files"];
/** Its states in which a package is configured. */
const CONFIGURED = ["installed", "triggers-awaited", "triggers-pending"];

/**
 * Compares the versions $2 and $3 with the manager $1. Prints <, = or >; for rpm, one for each of
 * epoch, version and release, which rpm before 4.16 does not separate.
 */
const COMPARE_SCRIPT = `
  case $1 in
  dpkg)
    if dpkg --compare-versions "$2" lt "$3"; then echo '<'
    elif dpkg --compare-versions "$2" eq "$3"; then echo =
    else echo '>'
    fi
    ;;
  apk) apk version -t "$2" "$3" ;;
  pacman) case $(vercmp "$2" "$3") in -*) echo '<' ;; 0) echo = ;; [1-9]*) echo '>' ;; esac ;;
  rpm)
    parts() {
      epoch=0 version=$1
      case $version in *:*) epoch=\${version%%:*} version=\${version#*:} ;; esac
      release=\${version##*-} version=\${version%-*}
    }
    parts "$2"
    set -- "$epoch" "$version" "$release" "$3"
    parts "$4"
    pairs="{'$1', '$epoch'}, {'$2', '$version'}, {'$3', '$release'}"
    rpm --eval "%{lua: for _, pair in ipairs({$pairs}) do local order = rpm.vercmp(pair[1], pair[2])
      print(order < 0 and '<' or order > 0 and '>' or '=') end}"
    ;;
  esac
`;

/** The syntax of a version, for all managers. None of these characters is special in the scripts. */
export const VERSION_PATTERN = "[A-Za-z0-9][A-Za-z0-9.+~^:_-]*";

/** A package of which files are on the host. */
export interface InstalledPackage {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  /** For a dpkg package of the architecture `all`: the host's architecture, under which apt also lists it. */
  readonly hostArchitecture?: string;
  /** The state in which dpkg stopped to install or remove it, such as `half-configured`. */
  readonly unfinished?: string;
}

/** The packages of a host. */
export interface InstalledPackages {
  /** `dpkg`, `rpm`, `apk` or `pacman`. */
  readonly manager: string;
  /** A name is there several times for kernels, and for several architectures. */
  readonly packages: readonly InstalledPackage[];
  /** The removed packages of dpkg whose configuration is left. */
  readonly leftovers: readonly InstalledPackage[];
}

const parseList = keepingLastResult((text): InstalledPackages => {
  const [first = "", ...lines] = nonBlankLines(text);
  const [manager = "", hostArchitecture] = first.split(" ");
  const leftovers: InstalledPackage[] = [];
  const packages = lines.flatMap((line) => {
    const [name = "", version = "", architecture = "", , flag, state] = line.split(" ");
    const host = architecture === "all" && !!hostArchitecture && { hostArchitecture };
    const found = { name, version, architecture, ...host };
    if (state === undefined) return [found];
    if (state === "config-files") leftovers.push(found);
    if (REMOVED.includes(state)) return [];
    if (!CONFIGURED.includes(state)) return [{ ...found, unfinished: state }];
    return [flag === "ok" ? found : { ...found, unfinished: "marked for reinstallation" }];
  });
  return { manager, packages, leftovers };
});

/** Lists the installed packages. Rejects with `HostError`. */
export async function installedPackages(context: ProbeContext): Promise<InstalledPackages> {
  const output = await runScript(LIST_SCRIPT, [], context);
  const { manager, packages, leftovers } = parseList(output.stdout);
  if (output.code === 0 && manager === "") {
    throw new HostError("this host has no package manager; expected dpkg, rpm, apk or pacman");
  }
  // rpm skips a damaged entry with a message, and exits with 0.
  if (output.code !== 0 || /^error:/m.test(output.stderr)) {
    throw programError(`${manager || "the host"} cannot list the installed packages`, output);
  }
  if (packages.length === 0) throw new HostError(`the database of ${manager} has no packages`);
  return { manager, packages, leftovers };
}

/** An installed version, and one of a check to compare it with. */
export interface VersionPair {
  readonly manager: string;
  readonly installed: string;
  readonly wanted: string;
}

/**
 * Compares versions as their package manager does: negative if the installed one is older, 0 if they
 * are equal. The epoch and the revision count only if `wanted` has them, so `1:9.2-3` equals `9.2`.
 * Rejects with `HostError`.
 */
export async function compareVersions(pair: VersionPair, context: ProbeContext): Promise<number> {
  const { manager, installed, wanted } = pair;
  if (!new RegExp(`^${VERSION_PATTERN}$`).test(installed)) {
    throw new HostError(`the installed version ${quote(installed)} is not one of ${manager}`);
  }
  const epoch = wanted.includes(":") ? "" : /^\d+:/.exec(installed)?.[0] ?? "";
  const revision = wanted.includes("-") ? "" : /-[^-]*$/.exec(installed)?.[0] ?? "";
  const args = [manager, installed, `${epoch}${wanted}${revision}`];
  const output = await runScript(COMPARE_SCRIPT, args, context);
  // dpkg only warns of a version such as v1.2, and sorts it after all numbers.
  const isInvalid = output.stderr.includes("bad syntax");
  if (output.code !== 0 || isInvalid || !/^[<=>]+\s*$/.test(output.stdout)) {
    throw programError(`${manager} cannot compare the versions ${installed} and ${wanted}`, output);
  }
  const first = /[<>]/.exec(output.stdout)?.[0];
  return first === undefined ? 0 : first === "<" ? -1 : 1;
}
