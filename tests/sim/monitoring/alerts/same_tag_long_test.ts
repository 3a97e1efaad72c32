/** `same` with the name of a tag. */
import { assertEquals, assertMatch } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";

Deno.test("schedule add warns if no member has the tag of same, and refuses a near miss", async () => {
  using world = await DaemonWorld.of(2);
  const [origin] = world.daemons;
  await origin.gcheck("tags set role=db -nodes n1");
  const add = async (same) => {
    const conf = { type: "file_exists", path: "/etc/app.conf", same };
    const line = "schedule add drift -every 1m -file checks.json";
    return (await origin.gcheck(line, { file: { conf } })).stderr;
  };
  assertMatch(await add("rol"), /has same: rol, but no .* tag.* "role".*nothing was sent/);
  assertMatch(await add("zone"), /^gcheck: warning: .*check "conf" has same: zone, but no .* tag/);
  assertEquals([await add("role"), await add(true)], ["", ""]);
});
