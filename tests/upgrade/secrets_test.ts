/** Secrets beside a member without `secrets`, and on real disks. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { eventually } from "../support/process.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";

testRelease(
  "0.5.0",
  "a member of %s is named, and gets a secret once upgraded",
  async (release) => {
    await using fleet = await Fleet.create(release);
    await fleet.add("new", CURRENT);
    await fleet.add("old", release);
    await fleet.converged();
    Deno.writeTextFileSync(fleet.path("value"), "correct horse\n");
    const set = ["secret", "set", "db", "-nodes=*", `-file=${fleet.path("value")}`];
    const advice = "old: too old for secrets; upgrade it to 0.6.0 or later";
    const { code, stdout } = await fleet.gcheck("new", set);
    assertEquals([code, stdout], [
      3,
      `secret db added, version 1: on 1 of 2 members\n  ${advice}\n`,
    ]);
    assertStringIncludes((await fleet.gcheck("new", ["status"])).stdout, advice);
    assertStringIncludes((await fleet.gcheck("old", set, CURRENT)).stderr, "0.6.0");
    assertEquals((await fleet.gcheck("new", ["run", "true"], release)).code, 0);

    await fleet.node("old").leave();
    await fleet.restart("old", CURRENT);
    const stored = fleet.path("state-old/old/secrets/db");
    await eventually(() => assertEquals(Deno.statSync(stored).mode! & 0o777, 0o600));
    const printed = await fleet.gcheck("new", ["run", "-nodes=old", "cat", stored]);
    assertStringIncludes(printed.stdout, "{{secrets.db}}");
    assertEquals((await fleet.gcheck("old", ["secret", "remove", "db"])).code, 0);
    assertEquals([...Deno.readDirSync(fleet.path("state-old/old/secrets"))], []);
  },
);
