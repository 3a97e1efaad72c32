/**
 * The names of kernel parameters, and the values that the next boot gives them (sysctl.d(5)).
 * @module
 */
import { quote } from "../../../base/quote.ts";
import type { ProbeContext } from "../../check_type.ts";
import { programError, runScript } from "../../probes/programs.ts";

/** The file that sets a parameter last, and its value there. */
export interface BootSetting {
  readonly file: string;
  readonly value: string;
  /** Set if the value is a side effect of this other parameter, which that file sets. */
  readonly resetBy?: string;
}

/** A line of sysctl.d. */
export interface BootLine extends BootSetting {
  readonly path: string;
}

/** systemd reads this file only through a link in sysctl.d; `sysctl --system` reads it last. */
const LAST_FILE = "/etc/sysctl.conf";

/**
 * Prints each file after a line with a form feed and its path. /run is skipped, since a reboot empties it.
 */
const SCRIPT = `
  set -- /etc/sysctl.d/*.conf /usr/local/lib/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf /lib/sysctl.d/*.conf
  [ -x /usr/lib/systemd/systemd-sysctl ] || [ -x /lib/systemd/systemd-sysctl ] || set -- "$@" ${LAST_FILE}
  for file; do
    [ ! -e "$file" ] || printf '\\n\\f%s\\n' "$file"
    [ ! -f "$file" ] || cat "$file" || exit
  done
`;

/**
 * Setting a parameter that matches `cause` also sets those that match `of` (`inet_forward_change` and
 * `addrconf.c` in Linux).
 */
const RESETS = [
  {
    cause: /^net\/ipv4\/(?:ip_forward|conf\/all\/forwarding)$/,
    of: /^net\/ipv4\/conf\/(?!all\/)[^/]+\/forwarding$/,
    onlyOn: true,
  },
  {
    cause: /^net\/ipv4\/(?:ip_forward|conf\/all\/forwarding)$/,
    of: /^net\/ipv4\/conf\/all\/accept_redirects$/,
    onlyOn: true,
    to: "0",
  },
  {
    cause: /^net\/ipv6\/conf\/all\/forwarding$/,
    of: /^net\/ipv6\/conf\/(?!all\/)[^/]+\/forwarding$/,
  },
  {
    cause: /^net\/ipv6\/conf\/all\/disable_ipv6$/,
    of: /^net\/ipv6\/conf\/(?!all\/)[^/]+\/disable_ipv6$/,
  },
];

/** Whether setting another parameter can change this one. */
export function canBeReset(path: string): boolean {
  return RESETS.some(({ of }) => of.test(path));
}

/**
 * Converts a parameter name to its path below /proc/sys. As in sysctl(8), the first dot or slash decides
 * which character separates the parts.
 */
export function parameterPath(name: string): string {
  return name.match(/[./]/)?.[0] === "." ? swapSeparators(name) : name;
}

/** Swaps dots and slashes, which converts a path below /proc/sys to a dotted name, and back. */
export function swapSeparators(name: string): string {
  return name.replaceAll(/[./]/g, (each) => each === "." ? "/" : ".");
}

/** A value with one space between its parts. */
export function withSpaces(text: string): string {
  return text.trimEnd().replaceAll(/[ \t]+/g, " ");
}

/** The sort key of a sysctl.d file. If two files have the same key, only the first is read. */
export function bootOrder(file: string): string {
  return file === LAST_FILE ? "\uffff" : file.replace(/.*\//, "");
}

/** The lines of sysctl.d, in the order in which a boot reads them. Rejects with `HostError`. */
export async function readBootLines(context: ProbeContext): Promise<BootLine[]> {
  // For a confined check, this raises an error if its token does not allow the directory.
  if (context.isConfined) await context.host.fileStatus("/etc/sysctl.d", context);
  const output = await runScript(SCRIPT, [], context);
  if (output.code !== 0) throw programError("the files of sysctl.d cannot be read", output);
  const files = output.stdout.split("\n\f").slice(1).map((text) => text.split("\n"));
  const byOrder = Map.groupBy(files, ([file = ""]) => bootOrder(file));
  return [...byOrder.keys()].sort().flatMap((order) => {
    const [file = "", ...lines] = byOrder.get(order)![0]!;
    return lines.flatMap((line) => {
      const [, name, value = ""] = /^\s*-?([^\s#;=]+)\s*=\s*(.*)/.exec(line) ?? [];
      return name ? { file, path: parameterPath(name), value: withSpaces(value) } : [];
    });
  });
}

/** What a boot with these lines sets a parameter to; `undefined` if no line names it. */
export function bootSetting(path: string, lines: readonly BootLine[]): BootSetting | undefined {
  // systemd sets each parameter once. A later line moves it to the end of the order only if the value
  // differs.
  const applied = new Map<string, BootLine>();
  for (const line of lines) {
    if (applied.get(line.path)?.value !== line.value) applied.delete(line.path);
    applied.set(line.path, line);
  }
  let setting: BootSetting | undefined;
  for (const line of applied.values()) {
    const reset = RESETS.find(({ cause, of }) => cause.test(line.path) && of.test(path));
    if (line.path === path) setting = line;
    else if (setting && reset && !(reset.onlyOn && line.value === "0")) {
      setting = {
        file: line.file,
        value: reset.to ?? line.value,
        resetBy: swapSeparators(line.path),
      };
    }
  }
  return setting;
}

/** A setting in words, to be followed by "at the next boot". */
export function describeSetting({ file, value, resetBy }: BootSetting): string {
  return `${resetBy ? `${resetBy} in ` : ""}${file} sets it to ${quote(value)}`;
}
