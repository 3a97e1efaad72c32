/** The time of `gcheck plan`, in virtual time. */
import { assert } from "@std/assert";
import { fleetOf, managed, startLab } from "./deploy_lab.ts";

Deno.test("a plan of 10 members and 100 checks takes less than twice the time of its dry runs", async () => {
  using lab = await startLab(10);
  const { files, run, world } = lab;
  const names = ["a", "b", "c", "d"];
  files["fleet.json"] = fleetOf(Object.fromEntries(names.map((name) => [name, {}])));
  // Each schedule needs the directory of the first, so that the plan takes its second round.
  for (const name of names) {
    const checks = Array.from(
      { length: 25 },
      (_, at) => [`f${at}`, managed(`/srv/new/${name}${at}`, "x")],
    );
    files[`${name}.json`] = Object.fromEntries(checks);
  }
  const top = { type: "file_exists", path: "/srv/new", filetype: "directory", repair: true };
  for (const each of Object.values(files["a.json"])) each.depends_on = "f0";
  files["a.json"].f0 = top;
  const measure = async (lines, status) => {
    const startMs = world.nowMs;
    for (const line of lines) await run(line, status);
    return world.nowMs - startMs;
  };
  const dryRunsMs = await measure(names.map((name) => `check ${name}.json -dry-run -diff`), 1);
  const planMs = await measure(["plan fleet.json"], 0);
  assert(planMs <= 2 * dryRunsMs, `${planMs} ms, and the dry runs ${dryRunsMs} ms`);
});
