/**
 * Reads the small text files of /proc and /sys, which Deno refuses to programs without `--allow-all`:
 * one process reads those of many checks.
 * @module
 */
import { HostError } from "../errors.ts";
import type { HostCall } from "../host.ts";
import { KERNEL_TEXTS_MAX_BYTES } from "../limits.ts";
import { Gathered } from "./gathered.ts";
import { runHelper } from "./helper.ts";
import type { Inspections } from "./inspections.ts";

/** Paths in one call of `grep`. */
const PATHS_MAX = 1_000;

/** Prints each line after its path and a colon; nothing for a file that cannot be read. */
const READ_SCRIPT = 'grep -sH "" -- "$@"; exit 0';

/** Exit status of the script for one file if it does not exist. */
const MISSING = 3;
/** Says why a file had no lines. */
const READ_ONE_SCRIPT = `[ -e "$1" ] || exit ${MISSING}; cat -- "$1"`;

/** The text files of the kernel of this host. Needs `--allow-run=/bin/sh`. */
export class KernelTexts {
  readonly #gathered = new Gathered<string, string | undefined>({
    most: PATHS_MAX,
    answer: readAll,
  });
  readonly #inspections: Inspections;

  /** `inspections` reads files one by one. */
  constructor(inspections: Inspections) {
    this.#inspections = inspections;
  }

  /** The text of a file; `undefined` if it does not exist. Rejects with `HostError`. */
  async read(path: string, call: HostCall): Promise<string | undefined> {
    const text = await this.#gathered.ask(path, call);
    if (text !== undefined) return text;
    const { code, output } = await this.#inspections.ask(READ_ONE_SCRIPT, {
      ...call,
      args: [path],
    });
    if (code === MISSING) return undefined;
    if (code === 0) return output;
    throw new HostError(`${path} cannot be read: permission denied or an I/O error`);
  }
}

/** The texts of files; `undefined` for one without lines, and for one that has a colon in its path. */
async function readAll(paths: readonly string[]): Promise<(string | undefined)[]> {
  const args = paths.filter((path) => !path.includes(":"));
  const { stdout } = await runHelper(READ_SCRIPT, {
    args,
    outputLimitBytes: KERNEL_TEXTS_MAX_BYTES,
  });
  const texts = new Map<string, string>();
  for (const line of new TextDecoder().decode(stdout).split("\n")) {
    const end = line.indexOf(":");
    const path = line.slice(0, end);
    if (end !== -1) texts.set(path, `${texts.get(path) ?? ""}${line.slice(end + 1)}\n`);
  }
  return paths.map((path) => texts.get(path));
}
