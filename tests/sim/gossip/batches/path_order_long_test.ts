/** A slow roll-out does not overwrite the file of a later batch, however the daemon restarts. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { SimulatedLinux } from "../../simulator/linux/linux.ts";

const PATH = "/srv/motd";

for (const end of ["kill", "cutPower"]) {
  Deno.test(`a slow roll-out leaves the file of a later batch after ${end}`, async () => {
    using world = await DaemonWorld.of(3);
    const [origin, ...members] = world.daemons;
    const hosts = members.map((member) => SimulatedLinux.under(member, world));
    for (const host of hosts) host.write(PATH, "first");
    const read = () => hosts.map(({ folders }) => folders.text(PATH)).sort();
    const send = async (content: string, flags = "") => {
      const file = {
        motd: { type: "file_equals", path: PATH, content, mode: "0644", repair: true },
      };
      const { stdout, stderr, status } = await origin.gcheck(
        `check role.json ${flags}-nodes n1,n2`,
        { file },
      );
      assertEquals(status, 0, stdout + stderr);
      return stdout;
    };
    const id = await send("old", "-no-wait -batch-size 1 -stage-delay 1m ");
    await world.pass(10_000);
    assertEquals(read(), ["first", "old"]);
    await send("new");
    for (const member of members) member[end]();
    for (const member of members) await member.start();
    await world.pass(90_000);
    assertEquals(read(), ["new", "new"]);
    assertStringIncludes((await origin.gcheck(`results ${id.trim()}`)).stdout, "was sent later");
    await send("newest");
    assertEquals(read(), ["newest", "newest"]);
  });
}

Deno.test("a batch from a wrong clock does not block its path for a member that never had it", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const host = SimulatedLinux.under(n0, world);
  host.write(PATH, "first");
  const send = (origin, content: string, flags = "") => {
    const motd = { type: "file_equals", path: PATH, content, mode: "0644", repair: true };
    return origin.gcheck(`check role.json -nodes n0 ${flags}`, { file: { motd } });
  };
  n1.setClock(86_400_000);
  await world.pass(12_000);
  await send(n1, "ahead", "-expires 6s");
  await world.pass(7_000);
  const n2 = await world.add();
  await world.pass(3_000);
  const { status } = await send(n2, "later");
  assertEquals([status, host.folders.text(PATH)], [0, "later"]);
});
