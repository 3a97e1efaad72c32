/**
 * A program that lets a mount hang under checks that have witnesses. It needs a mount namespace of its own,
 * and an empty folder as its argument. It prints what the next run has found, as JSON.
 * @module
 */
import { makeCheck, WitnessBench } from "../hosts/witness_bench.ts";
import { runCommand, TestProcess } from "../process.ts";
import { HUNG_MOUNT_SCRIPT } from "./hung_files.ts";

const folder = Deno.args[0]!;
const mount = `${folder}/mount`;
Deno.mkdirSync(mount);
Deno.mkdirSync(`${folder}/local`);
await runCommand({ program: "mount", args: ["-t", "tmpfs", "tmpfs", mount] });
// The paths do not show which mount they lead to.
Deno.symlinkSync(mount, `${folder}/hung`);
const checks = ["hung", "local"].flatMap((place) =>
  Array.from({ length: 20 }, (_, index) => {
    const path = `${folder}/${place}/${index}`;
    Deno.writeTextFileSync(path, "good");
    return makeCheck("file_equals", { path, content: "good" }, { title: place });
  })
);
const bench = new WitnessBench();
await bench.run(checks);

const args = ["-c", HUNG_MOUNT_SCRIPT, "sh", mount, "sh", "-c", "echo mounted; exec cat"];
const holder = new TestProcess({ program: "sh", args });
await holder.stdout.wait((line) => line === "mounted", { what: "the mount" });
const order: string[] = [];
await bench.run(checks, {
  onResult: ({ title, outcome }) => order.push(`${title} ${outcome.status}`),
});
const probedLocal = [...bench.probed].filter((path) => path.startsWith(`${folder}/local/`));
await holder.stop("SIGKILL");
await Deno.stdout.write(new TextEncoder().encode(JSON.stringify({ order, probedLocal })));
