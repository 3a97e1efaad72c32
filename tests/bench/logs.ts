/**
 * The runs of a `log` check in a daemon: on new lines beside `grep`, and on a quiet log.
 * @module
 */
import { assertMatch } from "@std/assert";
import { logDaemon } from "../support/log_daemon.ts";
import { mustRun } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { median, type Section } from "./figure.ts";

const ROUNDS = 5;
const BYTES = 300e6;
const LINE = "2026-01-01T00:00:00.438Z web-1 app[1234]: INFO GET /orders/5123 from 10.0.0.1 " +
  "status=200 took=12ms agent=Firefox request=Eb7F2c\n";
/** One line in a thousand is an error. */
const LINES = `${LINE.repeat(999)}${LINE.replace("INFO", "ERROR").trim()}`;
const PATTERN = "ERROR|FATAL";

/** The processor time of a process and of its ended children, from the text of /proc/PID/stat. */
function processorMs(stat: string): number {
  const ticks = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(11, 15);
  return 10 * ticks.reduce((sum, each) => sum + Number(each), 0);
}

/** The section `logs`. */
export const LOGS: Section = {
  name: "logs",
  measure: (tell) =>
    inTemporaryFolder(async (folder) => {
      const [path, part] = [`${folder}/app.log`, `${folder}/part`];
      const sh = (script: string, ...args: string[]) =>
        mustRun({ program: "/bin/sh", args: ["-c", script, ...args] });
      const node = logDaemon(`${folder}/state`);
      await using daemon = await node.start();
      const watch = async (bytes: number) => {
        await sh('truncate -s "$1" "$0"', `${path}${bytes}`, `${bytes}`);
        const errors = {
          type: "log",
          path: `${path}${bytes}`,
          regex: PATTERN,
          except: "favicon",
          timeout: "1m",
        };
        Deno.writeTextFileSync(`${folder}/checks.json`, JSON.stringify({ errors }));
        await node.gcheck("schedule", "add", "logs", "-every=1h", `-file=${folder}/checks.json`);
        await node.run();
        const times = [];
        for (let round = 0; round < 3 * ROUNDS; round++) times.push((await node.run()).durationMs);
        return median(times);
      };
      const [largeMs, emptyMs] = [await watch(10e9), await watch(0)];
      const floor = { what: "an empty log", value: emptyMs };
      tell({ what: "log on a quiet file of 10 GB", value: largeMs, unit: "ms", floor });

      Deno.writeTextFileSync(part, LINES);
      await sh('yes "$(cat "$0")" | head -c "$1" >"$0.all"', part, `${BYTES}`);
      const [grepMs, logMs, megabytes, grepCpuMs, logCpuMs]: number[][] = [[], [], [], [], []];
      for (let round = 0; round < ROUNDS; round++) {
        await sh('cat "$0.all" >>"$1" && sync "$1"', part, `${path}0`);
        const startedAtMs = performance.now();
        const stat = await sh(
          'LC_ALL=C grep -cE "$1" "$0.all" && cat /proc/$$/stat',
          part,
          PATTERN,
        );
        grepCpuMs.push(processorMs(stat));
        grepMs.push(performance.now() - startedAtMs);
        const daemonMs = () => processorMs(Deno.readTextFileSync(`/proc/${daemon.pid}/stat`));
        const beforeMs = daemonMs();
        const { outcomes, durationMs } = await node.run();
        logCpuMs.push(daemonMs() - beforeMs);
        assertMatch(outcomes.errors, /^fail: \d+ lines [^;]*$/);
        logMs.push(durationMs);
        const status = Deno.readTextFileSync(`/proc/${daemon.pid}/status`);
        megabytes.push(Number(/VmHWM:\s*(\d+)/.exec(status)![1]) / 1_024);
      }
      tell({
        what: `log on 300 MB of new lines with ${PATTERN}`,
        value: median(logMs),
        unit: "ms",
        floor: { what: "grep -E", value: median(grepMs) },
      });
      tell({
        what: "the same in processor time",
        value: median(logCpuMs),
        unit: "ms",
        floor: { what: "grep -E", value: median(grepCpuMs) },
      });
      tell({
        what: "peak memory of the daemon after 1.5 GB of new lines",
        value: megabytes.at(-1)!,
        unit: "MB",
        floor: { what: "after 300 MB", value: megabytes[0] },
      });
    }),
};
