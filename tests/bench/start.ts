/**
 * The CPU time of short commands, which is mostly the client's start, beside the executable of an earlier release.
 * Without `GCHECK` it measures the bundle on the Deno that runs it, and so tries a runtime before a release takes it.
 * @module
 */
import { join } from "@std/path";
import { startCluster } from "../support/cluster.ts";
import { type CommandLine, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { measureInTurn, readChildrenCpuMs } from "./cpu_time.ts";
import type { Section } from "./figure.ts";

const CHECKS = {
  hosts: { type: "file_exists", path: "/etc/hosts" },
  groups: { type: "file_exists", path: "/etc/group" },
  root: { type: "file_contains", path: "/etc/passwd", check: "root" },
};

/** The section `start`. `release` is the folder with the executables of the earlier release. */
export function start(release: string | undefined, rounds: number): Section {
  return {
    name: "start",
    missing: () => Promise.resolve(release ? undefined : "--release=FOLDER"),
    async measure(tell) {
      await using cluster = await startCluster({ size: 1 });
      const file = cluster.writeChecks("checks.json", CHECKS);
      const server = `-server=${cluster.origin.clientAddress}`;
      const add = ["schedule", "add", "base", server, `-file=${file}`, "-every=1h", "-wait"];
      await mustRun(commandOf("gcheck", add));
      const program = join(Deno.realPathSync(release!), "gcheck");
      for (
        const args of [
          ["status", server],
          ["list-members", server],
          ["run", server, "true"],
          ["check", server, file],
          ["local-check", file],
        ]
      ) {
        const lines: CommandLine[] = [commandOf("gcheck", args), { program, args }];
        const jobs = lines.map((line) => async () => {
          const beforeMs = readChildrenCpuMs();
          await mustRun(line);
          return readChildrenCpuMs() - beforeMs;
        });
        const [value, released] = await measureInTurn(jobs, rounds);
        const floor = { what: "the release", value: released! };
        tell({ what: `gcheck ${args[0]}, CPU time`, value: value!, unit: "ms", floor });
      }
    },
  };
}
