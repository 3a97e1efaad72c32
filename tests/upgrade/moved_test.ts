/** A machine with the state of 0.2.0 is upgraded, and moved to a cluster of that release. */
import { assert, assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testEachRelease } from "./programs.ts";
import { onlyRelease } from "./releases.ts";

testEachRelease(
  "state of %s does not follow a machine into another cluster",
  async (release) => {
    await using staging = await Fleet.create(release);
    await using production = await Fleet.create(release);
    await Promise.all([staging.add("moved", release), production.add("seed", release)]);
    const file = production.file("base", { root: { type: "file_exists", path: "/" } });
    await production.change("seed", `schedule add base ${file} -every=1s`);
    await staging.change("moved", `schedule add reset ${staging.repair("reset")} -every=1s`);
    await staging.node("moved").leave();
    Deno.renameSync(staging.path("state-moved"), production.path("state-moved"));
    await production.add("moved", CURRENT, {}, ["-http=127.0.0.1:0"]);
    await eventually(async () => {
      for (const name of ["moved", "seed"]) {
        const { schedules } = await production.json(name, ["schedule", "list"]);
        assertEquals(schedules.map(({ name }: Json) => name), ["base"]);
      }
    });
    assert(production.node("moved").events.all.some(({ event }) => event === "state_set_aside"));
    assert(!staging.runs("reset").includes("seed"));
  },
  { releases: onlyRelease("0.2.0") },
);
