/** `history -diff` and the web UI have the lines of a change that was rolled back. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { shopRole, WorldService } from "../../simulator/service.ts";

const OLD = { a: "one", b: "one" };

Deno.test("history -diff has the lines of a service's change that was rolled back", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const service = new WorldService(member, world, OLD);
  for (const texts of [OLD, { a: "two", b: "refused" }]) {
    await member.addSchedule("shop", "-every 30s", shopRole(texts));
    await world.pass(120_000);
  }
  assertEquals(service.files, "one one");
  const { stdout } = await member.gcheck("history -diff");
  assertMatch(stdout, /\/srv\/shop\/a on .*, then rolled back:\n[^/]*-one\n[^/]*\+two\n/);
  assertMatch(stdout, /\/srv\/shop\/b on .*, then rolled back:\n[^/]*-one\n[^/]*\+refused\n/);
});

Deno.test("a secret file that was rolled back is listed without its lines", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  new WorldService(member, world, OLD);
  for (const texts of [OLD, { a: "hunter2", b: "refused" }]) {
    const role = shopRole(texts);
    role["file a"].secret = true;
    await member.addSchedule("shop", "-every 30s", role);
    await world.pass(120_000);
  }
  const { stdout } = await member.gcheck("history -diff");
  assertMatch(stdout, /\/srv\/shop\/a on .*, then rolled back: no diff, because it is secret/);
  assertNotMatch(stdout, /hunter2/);
});
