/**
 * The CPU time of one `process_running` check among many processes, beside `pgrep`, Goss and an earlier
 * release. The programs run in turn, so that whatever else the machine does affects all alike.
 * @module
 */
import { join } from "@std/path";
import { buildGoss, missingForGo } from "../support/go_tools.ts";
import { type CommandLine, mustRun, TestProcess } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { readChildrenCpuMs } from "./cpu_time.ts";
import type { Section } from "./figure.ts";
import { missingExecutables, ofRelease } from "./release.ts";

const COUNTS = [300, 3_000];
/** Each finds the `tail` of `CROWD`. */
const CHECKS = {
  "by path": { type: "process_running", path: "/usr/bin/tail" },
  "by arguments": { type: "process_running", check: "-f /dev/null" },
};
/** Starts `$1` processes and a `tail`, and ends them when its stdin closes. */
const CROWD = `
  tail -f /dev/null >/dev/null 2>&1 &
  pids=$!
  for _ in $(seq "$1"); do sleep 3600 >/dev/null 2>&1 & pids="$pids $!"; done
  echo started; read -r _; kill $pids; wait`;

/** The section `processes`. `release` is the folder with the executables of an earlier release. */
export function processes(release: string | undefined, rounds: number): Section {
  return {
    name: "processes",
    missing: async () => (release ? await missingExecutables() : undefined) ?? await missingForGo(),
    measure: (tell) =>
      inTemporaryFolder(async (folder) => {
        const write = (name: string, content: object) => {
          Deno.writeTextFileSync(join(folder, name), JSON.stringify(content));
          return join(folder, name);
        };
        const gossFile = write("goss.json", { process: { tail: { running: true } } });
        const tools = {
          "pgrep -f": { program: "pgrep", args: ["-f", "tail"] },
          "goss validate": { program: await buildGoss(), args: ["-g", gossFile, "validate"] },
        };
        for (const count of COUNTS) {
          await using _crowd = await startCrowd(count);
          for (const [how, check] of Object.entries(CHECKS)) {
            const ours = commandOf("gcheck", ["local-check", write("checks.json", { check })]);
            const others = { ...release && { "the release": ofRelease(release)(ours) }, ...tools };
            const [value, ...floors] = await measureMeans([ours, ...Object.values(others)], rounds);
            const what = `one check ${how} among ${count} processes, CPU time`;
            for (const [index, name] of Object.keys(others).entries()) {
              tell({
                what,
                value: value!,
                unit: "ms",
                floor: { what: name, value: floors[index]! },
              });
            }
          }
        }
      }),
  };
}

async function startCrowd(count: number): Promise<AsyncDisposable> {
  const shell = new TestProcess({ program: "sh", args: ["-c", CROWD, "sh", String(count)] });
  await shell.stdout.wait(() => true, { what: `the start of ${count} processes` });
  return {
    async [Symbol.asyncDispose]() {
      await shell.endInput();
      await shell.status;
    },
  };
}

async function measureMeans(lines: readonly CommandLine[], rounds: number): Promise<number[]> {
  const means = lines.map(() => 0);
  for (let round = 0; round < rounds; round++) {
    for (const [index, line] of lines.entries()) {
      const beforeMs = readChildrenCpuMs();
      await mustRun(line);
      means[index]! += (readChildrenCpuMs() - beforeMs) / rounds;
    }
  }
  return means;
}
