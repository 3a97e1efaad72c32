/**
 * The CPU time of one-off file checks and of short commands, beside an earlier release and Goss. The programs run
 * in turn, so that whatever else the machine does affects all alike.
 * @module
 */
import { join } from "@std/path";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { buildGoss, missingForGo } from "../support/go_tools.ts";
import { type CommandLine, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { measureInTurn, readChildrenCpuMs, readCpuMs } from "./cpu_time.ts";
import type { Figure, Section } from "./figure.ts";
import { mixedGossFile } from "./mixed_goss_file.ts";
import { missingExecutables, ofRelease } from "./release.ts";

/** After this time a daemon has stored a batch, and has ended the thread that it started for it. */
const REST_MS = 2_500;

/** Runs a job once, and resolves with its CPU time in milliseconds. */
type Job = () => Promise<number>;

/** The section `once`. `release` is the folder with the executables of the earlier release. */
export function once(release: string | undefined, rounds: number): Section {
  return {
    name: "once",
    missing: async () =>
      release ? await missingExecutables() ?? await missingForGo() : "--release=FOLDER",
    measure: (tell) =>
      inTemporaryFolder(async (folder) => {
        const compare = async (what: string, jobs: readonly Job[], count = rounds) =>
          makeFigures(what, await measureInTurn(jobs, count)).forEach(tell);
        const goss = await buildGoss();
        const wrap = ofRelease(release!);
        const locally = ({ checkFile, gossFile }: Workload) => {
          const line = commandOf("gcheck", [`-file=${checkFile}`, "local-check"]);
          const lines: CommandLine[] = [line, wrap(line), {
            program: goss,
            args: ["-g", gossFile, "validate"],
          }];
          return lines.map((each) => () => measure(readChildrenCpuMs, () => mustRun(each)));
        };
        const small = writeWorkload(join(folder, "small"), {
          files: 2_000,
          lines: 60,
          searchEvery: 2,
        });
        const large = writeWorkload(join(folder, "large"), {
          files: 100,
          lines: 3_000,
          searchEvery: 1,
        });
        const few = writeWorkload(join(folder, "few"), { files: 3, lines: 60, searchEvery: 2 });
        const mixed = join(folder, "goss.yaml");
        Deno.writeTextFileSync(mixed, mixedGossFile(500));
        await compare("local-check, 3 file checks", locally(few), 3 * rounds);
        await compare(
          "local-check, 2,000 mixed checks of a Goss file",
          locally({ checkFile: mixed, gossFile: mixed }),
        );
        await compare("local-check, 2,000 file checks", locally(small));
        await compare("file_contains on 100 files of 50 kB", locally(large));

        await using current = await startCluster({ size: 1 });
        await using released = await startCluster({ size: 1, wrap: () => wrap });
        const clusters = [current, released];
        const batches = clusters.map((cluster) => () =>
          measure(() => readCpuMs(cluster), async () => {
            await mustSucceed(cluster, ["check", small.checkFile]);
            await pause(REST_MS);
          })
        );
        await compare("a daemon's share of a batch of 2,000", batches);
        const { checkFile } = writeWorkload(join(folder, "one"), {
          files: 1,
          lines: 60,
          searchEvery: 1,
        });
        for (const cluster of clusters) {
          await mustSucceed(cluster, ["schedule", "add", "one", `-file=${checkFile}`, "-every=1h"]);
        }
        await pause(REST_MS);
        for (const args of [["run", "true"], ["status"]]) {
          const jobs = clusters.map((cluster) => () =>
            measure(readChildrenCpuMs, () => mustSucceed(cluster, args))
          );
          await compare(`the client's share of ${args.join(" ")}`, jobs, 3 * rounds);
        }
      }),
  };
}

/** The same checks for both tools. */
interface Workload {
  readonly checkFile: string;
  readonly gossFile: string;
}

/** Writes files that must exist. One in `searchEvery` must also contain a string. */
function writeWorkload(
  folder: string,
  { files, lines, searchEvery }: Record<"files" | "lines" | "searchEvery", number>,
): Workload {
  const checks: Record<string, object> = {};
  const resources: Record<string, object> = {};
  const sought = "option_59";
  Deno.mkdirSync(folder);
  for (let index = 0; index < files; index++) {
    const path = join(folder, `f${index}`);
    const options = Array.from({ length: lines }, (_, line) => `option_${line} = ${index}\n`);
    Deno.writeTextFileSync(path, options.join(""));
    const isSearched = index % searchEvery === 0;
    checks[`c${index}`] = isSearched
      ? { type: "file_contains", path, check: sought }
      : { type: "file_exists", path };
    resources[path] = { exists: true, ...isSearched && { contents: [sought] } };
  }
  const [checkFile, gossFile] = [join(folder, "checks.json"), join(folder, "goss.json")];
  Deno.writeTextFileSync(checkFile, JSON.stringify(checks));
  Deno.writeTextFileSync(gossFile, JSON.stringify({ file: resources }));
  return { checkFile, gossFile };
}

async function mustSucceed({ origin }: TestCluster, args: string[]): Promise<void> {
  const { code, stdout, stderr } = await origin.gcheck(args);
  if (code !== 0) throw new Error(`gcheck ${args[0]} has exited with ${code}: ${stdout}${stderr}`);
}

async function measure(readMs: () => number, work: () => Promise<unknown>): Promise<number> {
  const beforeMs = readMs();
  await work();
  return readMs() - beforeMs;
}

function makeFigures(what: string, [ours, ...others]: readonly number[]): Figure[] {
  return others.map((value, index) => ({
    what: `${what}, CPU time`,
    value: ours!,
    unit: "ms",
    floor: { what: index === 0 ? "the release" : "goss validate", value },
  }));
}
