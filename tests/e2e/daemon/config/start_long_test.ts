/** The signals and the PATH of a daemon, in each way to start it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { type CommandLine, eventually, mustRun } from "../../../support/process.ts";
import { inTemporaryFolder } from "../../../support/temporary_folder.ts";

/** Replaces the daemon's permission set by the flags of the README, which lack `--allow-ffi`. */
function asInReadme(line: CommandLine): CommandLine {
  const flags = ["--allow-net", "--allow-run", "--allow-read"];
  return { ...line, args: line.args.flatMap((word) => word === "-P=gossipcheckd" ? flags : word) };
}

const WAYS = {
  "its permission set": (line: CommandLine) => line,
  "the README's flags": asInReadme,
};

async function listPorts(pid: number): Promise<string[]> {
  const lines = (await mustRun({ program: "ss", args: ["-Hltnp"] })).split("\n");
  return lines.filter((line) => line.includes(`pid=${pid},`)).map((line) => line.split(/ +/)[3]);
}

/** Fills a folder with links to the programs that actions need. It has no `node`. */
async function linkPrograms(folder: string): Promise<void> {
  const script = 'for name in sh cat env id uname; do ln -s "$(command -v $name)" "$0"; done';
  await mustRun({ program: "sh", args: ["-c", script, folder] });
}

for (const [way, start] of Object.entries(WAYS)) {
  Deno.test(`with ${way}, user signals are logged and ignored, and PATH is that of the host`, () =>
    inTemporaryFolder(async (folder) => {
      await linkPrograms(folder);
      const wrap = (line: CommandLine) =>
        start({ ...line, environment: { ...line.environment, PATH: folder } });
      await using daemon = await GossipcheckNode.start({ name: "one", wrap });
      const run = async (command: string) =>
        (await daemon.gcheck(["run", command], { unwrapped: true })).stdout;
      assertStringIncludes(await run('echo "<$PATH>"'), `<${folder}>`);

      const before = await listPorts(daemon.pid);
      for (const signal of ["SIGUSR1", "SIGUSR2"] as const) {
        daemon.signal(signal);
        await daemon.events.wait(
          ({ event, fields }) =>
            event === "signal_ignored" && JSON.stringify(fields).includes(signal),
          { what: `the log line of ${signal}` },
        );
      }
      const killed = await run(
        `for name in USR1 USR2; do sh -c "kill -s $name \\$\\$"; printf '<%s>' $?; done 2>/dev/null`,
      );
      assertStringIncludes(killed, "<138><140>", "an action gets the default effect");
      await eventually(async () => assertEquals(await listPorts(daemon.pid), before));
      // With the C library, the port must not open even for a moment.
      if (start === asInReadme) return;
      assertEquals(daemon.lines.all.filter((line) => line.includes("Debugger listening")), []);
    }));
}
