/**
 * Records V8's code caches of the bundled programs, the bytecode of their functions: runs a small
 * cluster on the loopback interface and sends it batches.
 * @module
 */
import { join } from "@std/path";
import { startCluster } from "../../tests/support/cluster.ts";
import type { CommandLine } from "../../tests/support/process.ts";

const RECORDER = "scripts/build/record_code.ts";
/** The script of each program. */
const SCRIPTS = { gossipcheckd: "main", gcheck: "cli" };
/** Three actions take longer than a probe interval, so that probes and announcements are recorded. */
const ACTION_SECONDS = 0.4;

/** Writes `main.cache` and `cli.cache` beside the scripts in `folder`, an absolute path. */
export async function recordCodeCaches(folder: string): Promise<void> {
  Deno.env.set("GOSSIPCHECK_BUNDLE", folder);
  for (const program of ["GOSSIPCHECKD", "GCHECK"]) Deno.env.delete(program);
  await using cluster = await startCluster({
    size: 1,
    wrap: () => (line) => recorded(line, folder),
  });
  const others = await Promise.all([cluster.add("second"), cluster.add("third")]);
  await cluster.together();
  const checks = cluster.writeStampCheck({ before: `sleep ${ACTION_SECONDS}` });
  // The first daemon is recorded: as a member, and as the origin.
  for (const node of [...others, cluster.origin]) await node.gcheck([`-file=${checks}`, "check"]);
  await cluster.origin.leave();
  for (const script of Object.values(SCRIPTS)) {
    await Deno.rename(join(folder, `${script}.recorded`), join(folder, `${script}.cache`));
  }
}

/** The same command line with the recorder in place of the module that runs the program. */
function recorded(line: CommandLine, folder: string): CommandLine {
  for (const [program, script] of Object.entries(SCRIPTS)) {
    const module = join(folder, `${program}.js`);
    if (!line.args.includes(module)) continue;
    const environment = { ...line.environment, GOSSIPCHECK_RECORD: join(folder, script) };
    const args = line.args.map((word) => word === module ? RECORDER : word);
    return { ...line, args, environment };
  }
  throw new Error(`no bundled program in ${line.args.join(" ")}`);
}
