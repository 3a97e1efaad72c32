/**
 * The demo in a terminal: five daemons get a check file twice. In the first run one check fails and
 * its action fixes it. A schedule then repairs a file by itself.
 * @module
 */
import { basename, join } from "@std/path";
import { print } from "../print.ts";
import type { DemoCluster, DemoNode } from "./cluster.ts";

/** The daemons of the tour. */
export const TOUR_NODES: readonly DemoNode[] = ["db", "web", "web", "web", "web"]
  .map((role, index) => ({ name: `node-${index + 1}`, flags: ["-tags", `role=${role}`] }));

/**
 * Writes a check file with all three check types; at first only the file `app.ready` does not
 * exist.
 */
async function writeCheckFile(demo: DemoCluster): Promise<string> {
  const settings = join(demo.directory, "app.conf");
  const flag = join(demo.directory, "app.ready");
  await Deno.writeTextFile(settings, "port = 8080\n");
  const checks = {
    settings_have_port: { type: "file_contains", path: settings, check: "port = 8080" },
    // By its executable: the arguments of gossipcheck and of what called it do not count.
    deno_runs: {
      type: "process_running",
      path: basename(await Deno.realPath(Deno.execPath())),
    },
    // All nodes share the files of this machine: the sleep lets the check fail on each node.
    app_is_ready: { type: "file_exists", path: flag, action: `sleep 1; echo ready | tee ${flag}` },
  };
  return demo.writeChecks("checks.json", checks);
}

/** Runs one command and prints it as a user would type it, with its output. */
async function show(demo: DemoCluster, args: { typed: string; given: string[]; status: number }) {
  print(`$ gcheck ${args.typed}`);
  const { code, output, errors } = await demo.gcheck(args.given);
  print((output + errors).trimEnd());
  print(`(exit status ${code})\n`);
  if (code !== args.status) {
    throw new Error(`exit status ${code}, expected ${args.status}`);
  }
}

/** Shows each command with its output. Raises `Error` if one ends otherwise than expected. */
export async function tour(demo: DemoCluster): Promise<void> {
  await show(demo, { typed: "list-members", given: ["list-members"], status: 0 });
  const file = await writeCheckFile(demo);
  print("$ cat checks.json");
  print(await Deno.readTextFile(file));
  const check = { typed: "-file checks.json check", given: ["-file", file, "check"] };
  print("The first run: a file does not exist, the action creates it, and the check passes then.");
  await show(demo, { ...check, status: 0 });
  print("The second run: all checks pass.");
  await show(demo, { ...check, status: 0 });
  await repairBySchedule(demo, file);
}

async function repairBySchedule(demo: DemoCluster, file: string): Promise<void> {
  print("A schedule: all nodes run the checks every second, and one at a time may repair.");
  const flags = "-every 1s -max-repairing 1";
  await show(demo, {
    typed: `schedule add base -file checks.json ${flags}`,
    given: ["schedule", "add", "base", "-file", file, ...flags.split(" ")],
    status: 0,
  });
  const flag = join(demo.directory, "app.ready");
  print("$ rm app.ready");
  await Deno.remove(flag);
  const startMs = performance.now();
  await demo.until(
    "the schedule has repaired app.ready",
    async () => await Deno.readTextFile(flag).catch(() => "") !== "",
  );
  print(
    `The schedule has repaired it after ${((performance.now() - startMs) / 1000).toFixed(1)} s.\n`,
  );
}
