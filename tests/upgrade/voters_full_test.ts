/** The voters of a signed schedule that 0.2.0 has stored follow the fleet after the upgrade. */
import { assert, assertEquals } from "@std/assert";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";

testRelease("0.2.0", "the arbiters that %s has stored are replaced", async (release) => {
  await using fleet = await Fleet.create(release, { signed: true });
  for (const name of ["a", "b", "gone"]) await fleet.add(name, release);
  await fleet.converged();
  const mended = (node: string) => fleet.path(`mended-${node}`);
  const path = mended("{{node.name}}");
  const file = fleet.file("base", { it: { type: "file_exists", path, action: `touch ${path}` } });
  const add = `schedule add base ${file} -every=1s -max-repairing=1 -max-repairs=9`;
  const repaired = (node: string) => eventually(() => assert(Deno.statSync(mended(node))));
  const arbiters = async () =>
    JSON.parse((await fleet.gcheck("a", ["-output=json", "schedule", "list"])).stdout)
      .schedules[0].arbiters;
  await fleet.change("a", add);
  await repaired("b");

  for (const name of fleet.names) await fleet.node(name).leave();
  for (const name of fleet.names) await fleet.restart(name, CURRENT);
  await fleet.add("new", CURRENT);
  await fleet.converged();
  await fleet.node("gone").leave();
  await eventually(() => fleet.change("a", "forget gone"));
  await repaired("new");
  await eventually(async () => assertEquals(await arbiters(), ["a", "b", "new"]));
  assertEquals((await fleet.change("a", add)).change, "unchanged");
  Deno.removeSync(mended("b"));
  await repaired("b");

  fleet.assertAllRead();
});
