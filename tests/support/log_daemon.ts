/**
 * A single daemon whose schedule `logs` runs on demand, for the tests and the benchmark of `log`.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { freePort } from "./free_port.ts";
import { type CommandLine, eventually, mustRun, runCommand, TestProcess } from "./process.ts";
import { commandOf, elsewhere } from "./programs.ts";

/** A daemon that can be killed and started again. `wrap` changes where the programs run. */
export function logDaemon(stateDirectory: string, wrap = (line: CommandLine) => line) {
  const [server, bind] = [`127.0.0.1:${freePort()}`, `127.0.0.1:${freePort()}`];
  const flags = [`-bind=${bind}`, `-cli-bind=${server}`, `-state-dir=${stateDirectory}`];
  const gcheck = (...args: string[]) =>
    runCommand(wrap(commandOf("gcheck", [`-server=${server}`, ...args])));
  const line = commandOf("gossipcheckd", ["-insecure", "-name=n0", ...flags]);
  const ready = () => eventually(async () => assertEquals((await gcheck("list-members")).code, 0));
  return {
    gcheck,
    /** Starts it as the unit `node` of systemd. */
    async startUnit(): Promise<void> {
      const variables = Object.entries({ DENO_DIR: "/var/cache/deno", ...line.environment })
        .map(([name, value]) => `--setenv=${name}=${value}`);
      const { program, args: given } = elsewhere(line, "/");
      const args = ["--unit=node", ...variables, program, ...given];
      await mustRun(wrap({ program: "systemd-run", args }));
      await ready();
    },
    /** Disposing kills it. */
    async start(): Promise<TestProcess> {
      const daemon = new TestProcess(line);
      try {
        await ready();
      } catch (error) {
        await daemon[Symbol.asyncDispose]();
        throw error;
      }
      return daemon;
    },
    /** Runs the schedule, and returns `OUTCOME: REASON` by check, and the time of the run. */
    async run(): Promise<{ outcomes: Record<string, string>; durationMs: number }> {
      const startedAtMs = Date.now();
      await gcheck("schedule", "run", "logs");
      return await eventually(async () => {
        const { stdout } = await gcheck("-output=json", "status", "-nodes=n0");
        const [{ runs: [run], results }] = JSON.parse(stdout).nodes;
        assert(Date.parse(run?.ran_at) >= startedAtMs, stdout);
        const outcomes = results.map(({ check, status, reason }) => [
          check,
          reason ? `${status}: ${reason}` : status,
        ]);
        return { outcomes: Object.fromEntries(outcomes), durationMs: run.duration_ms };
      });
    },
  };
}
