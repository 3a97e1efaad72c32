/**
 * Runs the programs of the host that check types ask: package managers, service managers.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";

/** What a program or script printed, and its exit code. */
export interface ProgramOutput {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** How dash, bash and BusyBox report a missing program. */
const NOT_FOUND = /(?:eval|[: ] ?\d+): ([^\s:]+): (?:command )?not found$/m;

/**
 * Runs a script of `/bin/sh` like `Host.inspect`, and keeps its stderr. Rejects with `HostError`,
 * also if the script calls a program that is not installed.
 */
export async function runScript(
  script: string,
  args: readonly string[],
  context: ProbeContext,
): Promise<ProgramOutput> {
  // The record separator of ASCII stands between stdout and stderr.
  const whole = `
    look() {
      ${script}
    }
    { errors=$(look "$@" 2>&1 >&3 3>&-); } 3>&1
    status=$?
    printf '\\036%s' "$errors"
    exit $status
  `;
  const { code, output } = await context.host.inspect(whole, { ...context, args });
  const end = output.lastIndexOf("\x1e");
  const [stdout, stderr] = end === -1
    ? [output, ""]
    : [output.slice(0, end), output.slice(end + 1)];
  const missing = NOT_FOUND.exec(stderr)?.[1];
  if (missing === undefined) return { code, stdout, stderr };
  throw new HostError(`the program ${missing} is not installed, or its directory is not in PATH`);
}

/**
 * The error for a program that failed, with its own explanation.
 *
 * @example
 * ```ts
 * const output = { code: 100, stdout: "", stderr: "W: slow\nE: broken" };
 * programError("apt cannot list", output).message; // "apt cannot list: E: broken"
 * ```
 */
export function programError(what: string, { code, stderr }: ProgramOutput): HostError {
  const lines = nonBlankLines(stderr);
  const cause = lines.find((line) => /^(?:E:|error)/i.test(line)) ?? lines.at(-1);
  return new HostError(`${what}: ${cause?.trim() ?? `exit code ${code}`}`);
}

/** The lines of a text that are not blank. */
export function nonBlankLines(text: string): string[] {
  return text.split("\n").filter((line) => line.trim() !== "");
}
