/**
 * The names of kernel parameters, and the values that the next boot gives them (sysctl.d(5)).
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { programError, runScript } from "./programs.ts";

/** The file that sets a parameter last, and its value there. */
export interface BootSetting {
  readonly file: string;
  readonly value: string;
}

/** systemd does not read this file, other than by a link; `sysctl --system` reads it last. */
const LAST_FILE = "/etc/sysctl.conf";

/** Prints each file after a line with a form feed and its path. Those in /run end with the boot. */
const SCRIPT = `
  set -- /etc/sysctl.d/*.conf /usr/local/lib/sysctl.d/*.conf /usr/lib/sysctl.d/*.conf /lib/sysctl.d/*.conf
  [ -x /usr/lib/systemd/systemd-sysctl ] || [ -x /lib/systemd/systemd-sysctl ] || set -- "$@" ${LAST_FILE}
  for file; do
    [ ! -e "$file" ] || printf '\\n\\f%s\\n' "$file"
    [ ! -f "$file" ] || cat "$file" || exit
  done
`;

/** The path of a parameter below /proc/sys. As in sysctl(8), the first separator is that of its parts. */
export function parameterPath(name: string): string {
  return name.match(/[./]/)?.[0] === "." ? swapSeparators(name) : name;
}

/** A path below /proc/sys as a name with dots, and the reverse. */
export function swapSeparators(name: string): string {
  return name.replaceAll(/[./]/g, (each) => each === "." ? "/" : ".");
}

/** A value with one space between its parts. */
export function withSpaces(text: string): string {
  return text.trimEnd().replaceAll(/[ \t]+/g, " ");
}

/** The key by which files are ordered; of two with the same one, only the first counts. */
export function bootOrder(file: string): string {
  return file === LAST_FILE ? "\uffff" : file.replace(/.*\//, "");
}

/** What the next boot sets a parameter to; `undefined` if no file names it. Rejects with `HostError`. */
export async function bootSetting(
  path: string,
  context: ProbeContext,
): Promise<BootSetting | undefined> {
  const output = await runScript(SCRIPT, [], context);
  if (output.code !== 0) throw programError("the files of sysctl.d cannot be read", output);
  const files = output.stdout.split("\n\f").slice(1).map((text) => text.split("\n"));
  const byOrder = Map.groupBy(files, ([file = ""]) => bootOrder(file));
  let setting: BootSetting | undefined;
  for (const order of [...byOrder.keys()].sort()) {
    const [file = "", ...lines] = byOrder.get(order)![0]!;
    for (const line of lines) {
      const [, name, value = ""] = /^\s*-?([^\s#;=]+)\s*=\s*(.*)/.exec(line) ?? [];
      if (name && parameterPath(name) === path) setting = { file, value: withSpaces(value) };
    }
  }
  return setting;
}
