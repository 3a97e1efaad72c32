/**
 * Names the pins of apt_preferences(5) that keep packages at their installed versions.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { ask, captures } from "./manager.ts";

const VERSIONS_SCRIPT = 'apt-cache -o APT::Cmd::Pattern-Only=true policy -- "$@"';

/** Prints a line for each pin: its file, `Package`, `Pin` and `Pin-Priority`, separated by tabs. */
const PINS_SCRIPT = `
  main='' parts=''
  eval "$(apt-config shell main Dir::Etc::Preferences/f parts Dir::Etc::PreferencesParts/d)"
  for file in "$main" "$parts"*; do
    case \${file##*/} in *.pref) ;; *[.~]*) continue ;; esac
    [ ! -f "$file" ] || awk '
      function flush() { if (f["pin"]) print FILENAME "\\t" f["package"] "\\t" f["pin"] "\\t" f["pin-priority"]; split("", f) }
      /^[ \\t\\r]*$/ { flush() }
      /^[A-Za-z-]+:/ { key = tolower($0); sub(/:.*/, "", key); sub(/^[^:]*:/, ""); $1 = $1; f[key] = $0 }
      END { flush() }' "$file"
  done
`;

/** One record of apt's preferences. */
interface Pin {
  readonly file: string;
  readonly packages: readonly string[];
  /** Such as `version 1.*`. */
  readonly selector: string;
  readonly priority: string;
}

/**
 * Describes each of the packages whose candidate is its installed version. They must have a newer version. Rejects
 * with `HostError`.
 */
export async function describePins(
  names: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const policy = await ask("apt", VERSIONS_SCRIPT, names, context);
  const pinned = policy.split(/^(?=\S)/m).flatMap((entry) => {
    const [, name] =
      /^(\S+):\n {2}Installed: (\S+)\n {2}Candidate: (?:\2|\(none\))$/m.exec(entry) ?? [];
    return name ? [{ name, priorities: captures(entry, /^ (?:\*{3}| {3}) \S+ (-?\d+)/gm) }] : [];
  });
  if (pinned.length === 0) return [];
  const pins = await listPins(context);
  return pinned.map(({ name, priorities }) => {
    const effective = pins.filter(({ priority }) => priorities.includes(priority));
    // A pin of the package takes precedence over one of all packages.
    const pin = effective.find(({ packages }) => packages.some((it) => namesPackage(it, name))) ??
      effective.find(({ packages }) => packages.includes("*"));
    return pin === undefined
      ? `${name} is pinned; see apt-cache policy ${name}`
      : `${name} is pinned by "${pin.selector}" with priority ${pin.priority} in ${pin.file}`;
  });
}

async function listPins(context: ProbeContext): Promise<Pin[]> {
  return captures(await ask("apt", PINS_SCRIPT, [], context), /^(.+)/gm).map((line) => {
    const [file = "", packages = "", selector = "", priority = ""] = line.split("\t");
    return { file, packages: packages.split(" "), selector, priority: priority.trim() };
  });
}

/** Understands names and wildcards, but not regular expressions or source packages. */
function namesPackage(pattern: string, name: string): boolean {
  const [bare = "", own = ""] = [pattern, name].map((it) => it.split(":")[0]);
  const expression = bare.split("*").map((part) => RegExp.escape(part)).join(".*");
  return pattern !== "*" && new RegExp(`^${expression}$`).test(own);
}
