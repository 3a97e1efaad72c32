/** What a daemon without a cluster key and without `-insecure` takes from other hosts: nothing. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld } from "../../simulator/daemons.ts";

const REMEDY = /needs -keyring-file or -insecure/;

for (const [sender, insecure] of [["streams first", false], ["packets first", true]] as const) {
  Deno.test(`the checks and schedules of another host are refused, with the remedy: ${sender}`, async () => {
    using world = new DaemonWorld();
    const stranger = await world.add("stranger", { insecure });
    const closed = await world.add("closed", { insecure: false });
    await world.pass(5_000);
    const large = { type: "file_equals", path: "/large", content: "x".repeat(500_000) };
    for (const file of [check("motd"), { large }]) {
      const line = "check -file checks.json -nodes closed -output json";
      const [node] = JSON.parse((await stranger.gcheck(line, { file })).stdout).nodes;
      assertEquals(node.state, "refused");
      assertMatch(node.reason, REMEDY);
    }
    const file = check("motd");
    const added = await stranger.gcheck("schedule add base -every 10s -file checks.json", { file });
    assertMatch(added.stdout + added.stderr, REMEDY);
    await world.pass(60_000);
    assertEquals(closed.daemon.schedules.list(), []);
    assertEquals(
      (await closed.gcheck("check -file checks.json -nodes closed", { file })).status,
      0,
    );
  });
}

Deno.test("a stored schedule goes on running, and another host cannot remove it", async () => {
  using world = await DaemonWorld.of(2);
  const [stranger, closed] = world.daemons;
  await stranger.addSchedule("base", "-every 10s", check("motd"));
  await closed.start({ insecure: false });
  await world.pass(20_000);
  await stranger.gcheck("schedule remove base");
  closed.break("motd");
  await world.pass(60_000);
  assertMatch((await closed.gcheck("status")).stdout, /n1 +base.*motd/);
});
