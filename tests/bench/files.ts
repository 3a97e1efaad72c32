/**
 * Searches a large file for a text and for a regular expression, beside `grep`.
 * @module
 */
import { join } from "@std/path";
import { type CommandLine, mustRun, runCommand } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { median, type Section } from "./figure.ts";

const ROUNDS = 5;
const LINE = "2026-01-01T00:00:00.438Z host sshd[1234]: Accepted publickey for deploy from " +
  "10.0.0.1 port 51234 ssh2: ED25519 SHA256:abcdef";
const TEXT = "the text that is not there";

/** Searches that find nothing, with the arguments for which `grep` does the same. */
const SEARCHES = [
  { what: "1 GiB without the text", bytes: 2 ** 30, fields: { check: TEXT }, grep: ["-F", TEXT] },
  {
    what: "150 MB without (?i)(error|fatal|panic).*\\d+",
    bytes: 150e6,
    fields: { regex: "(?i)(error|fatal|panic).*\\d+" },
    grep: ["-E", "-i", "(error|fatal|panic).*[0-9]+"],
  },
  {
    what: "150 MB without \\d{6}\\s, which has no fixed text",
    bytes: 150e6,
    fields: { regex: "\\d{6}\\s" },
    grep: ["-E", "[0-9]{6}[[:space:]]"],
  },
];

/** The section `files`. */
export const FILES: Section = {
  name: "files",
  measure: (tell) =>
    inTemporaryFolder(async (folder) => {
      const [log, checks] = [join(folder, "log"), join(folder, "checks.json")];
      for (const { what, bytes, fields, grep: args } of SEARCHES) {
        const script = 'yes "$0" | head -c "$1" >"$2"';
        await mustRun({ program: "/bin/sh", args: ["-c", script, LINE, `${bytes}`, log] });
        const search = { type: "file_contains", path: log, ...fields };
        Deno.writeTextFileSync(checks, JSON.stringify({ search }));
        const grep = { program: "grep", args: ["-c", ...args, log], environment: { LC_ALL: "C" } };
        const local = commandOf("gcheck", [`-file=${checks}`, "local-check"]);
        const [grepMs, localMs]: [number[], number[]] = [[], []];
        for (let round = 0; round < ROUNDS; round++) {
          grepMs.push(await timeOfFailure(grep, "0"));
          localMs.push(await timeOfFailure(local, "does not contain"));
        }
        tell({
          what: `file_contains on ${what}`,
          value: median(localMs),
          unit: "ms",
          floor: { what: `grep ${args[0]}`, value: median(grepMs) },
        });
      }
    }),
};

/** Time in milliseconds of a program that must exit with 1 and print `expected`. */
async function timeOfFailure(line: CommandLine, expected: string): Promise<number> {
  const startedAtMs = performance.now();
  const { code, stdout, stderr } = await runCommand(line);
  if (code === 1 && stdout.includes(expected)) return performance.now() - startedAtMs;
  throw new Error(`${line.program} exited with ${code}: ${stdout}${stderr}`);
}
