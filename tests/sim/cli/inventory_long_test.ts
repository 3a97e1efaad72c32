/** `facts` as an inventory, and the members as CSV. */
import { assertEquals, assertMatch } from "@std/assert";
import { DaemonWorld } from "../simulator/daemons.ts";

Deno.test("an inventory has a row for each member, also for one that does not answer", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  for (const [{ machine }, version] of [[n0, "1.22.1-9"], [n1, undefined]]) {
    machine.kernelText = () => Promise.resolve("129600.5 0\n");
    const line = version ? `nginx ${version} amd64 install ok installed\n` : "";
    machine.inspect = () =>
      Promise.resolve({ code: 0, output: `dpkg\nbash 5 amd64 install ok installed\n${line}\x1e` });
  }
  await n0.gcheck("tags set role=db -nodes n2");
  await world.pass(5_000);
  n2.kill();
  await world.pass(60_000);
  const { status, stdout } = await n0.gcheck(
    "facts -columns uptime,tags.role,package:nginx -o csv",
  );
  assertEquals(
    [status, ...stdout.split("\r\n")],
    [
      3,
      "name,state,uptime,tags.role,package:nginx,problem",
      "n0,alive,1.50,,1.22.1-9,",
      "n1,alive,1.50,,,",
      "n2,failed,,db,,no answer",
      "",
    ],
  );
  assertEquals((await n0.gcheck("facts -columns tags.role")).status, 0);
  assertMatch(
    (await n0.gcheck("list-members -o csv")).stdout,
    /,tags\.role\r\n[^]*\nn2,failed,.*,db\r\n$/,
  );
});
