/** A machine with the state of 0.2.0 is upgraded, and moved to a cluster of a release. */
import { assertEquals } from "@std/assert";
import type { Json } from "../support/http_client.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, programsOf } from "./programs.ts";
import { testState } from "./records.ts";
import { onlyRelease, RELEASES } from "./releases.ts";

testState(
  "state of %s does not follow a machine into another cluster",
  {
    id: "moved",
    releases: onlyRelease("0.2.0"),
    produce: async (release, { fleet }) => {
      await fleet.add("moved", release);
      await fleet.change("moved", `schedule add reset ${fleet.repair("reset")} -every=1s`);
      await fleet.node("moved").leave();
    },
  },
  async ({ fleet: staging, version, isRecorded }) => {
    const release = await programsOf(isRecorded ? RELEASES.at(-1)!.version : version);
    await using production = await Fleet.create(release);
    await production.add("seed", release);
    const file = production.file("base", { root: { type: "file_exists", path: "/" } });
    await production.change("seed", `schedule add base ${file} -every=1s`);
    const state = `-state-dir=${staging.path("state-moved")}`;
    await production.add("moved", CURRENT, {}, ["-http=127.0.0.1:0", state]);
    await production.node("moved").events.wait(({ event }) => event === "cluster_foreign", {
      what: "cluster_foreign",
      timeoutMs: 60_000,
    });
    for (const [name, expected] of [["moved", "reset"], ["seed", "base"]]) {
      const { schedules } = await production.json(name, ["schedule", "list"]);
      assertEquals(schedules.map(({ name }: Json) => name), [expected]);
    }
    assertEquals(staging.runs("reset").includes("seed"), false);
  },
);
