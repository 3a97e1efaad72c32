import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const held = (world) => world.running.map(({ daemon }) => daemon.silences.list().length);

for (const offsetMs of [-400 * DAY, -60 * MINUTE, 60 * MINUTE, 400 * DAY]) {
  Deno.test(`a silence lasts its time with clocks that are off by ${offsetMs} ms`, async () => {
    using world = await DaemonWorld.of(3);
    const [origin, wrong, stepping] = world.daemons;
    const right = world.operator.host.clock;
    origin.setClock(-offsetMs);
    wrong.setClock(offsetMs);
    const clock = { ...right, wallMs: () => right.wallMs() + 2 * offsetMs };
    assertEquals((await origin.gcheck("silence add -nodes * -for 3m", { clock })).status, 0);
    const endMs = world.nowMs + 3 * MINUTE;
    await world.pass(MINUTE);
    stepping.setClock(offsetMs);
    await wrong.start();
    assertEquals(held(world), [1, 1, 1]);
    (await world.add()).setClock(offsetMs);
    await world.pass(endMs - world.nowMs - 2_000);
    assertEquals(held(world), [1, 1, 1, 1]);
    const [{ endsAtMs }] = wrong.daemon.silences.list();
    assertEquals(Math.round((endsAtMs - wrong.host.clock.wallMs()) / 1_000), 2);
    await world.pass(3_000);
    assertEquals(held(world), [0, 0, 0, 0]);
  });
}

Deno.test("a silence that has ended does not return with a node that was off, or is new", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  await n0.gcheck("silence add -nodes * -for 2m");
  await n1.shutDown();
  await world.pass(3 * MINUTE);
  await n0.start();
  assertEquals(held(world), [0]);
  await n1.start();
  (await world.add()).setClock(-DAY);
  await world.pass(10_000);
  assertEquals(held(world), [0, 0, 0]);
});

Deno.test("a silence takes SCHEDULE/CHECK, and warns if it matches nothing", async () => {
  using world = await DaemonWorld.of(2);
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 10s -nodes n0", { ...repaired("motd"), ...check("etc/x") });
  const add = async (flags) => {
    const { stdout, stderr } = await n0.gcheck(`silence add -for 1h -output json ${flags}`);
    const { schedule, check } = JSON.parse(stdout);
    return [schedule, check, stderr];
  };
  assertEquals(await add("-check base/motd"), ["base", "motd", ""]);
  assertEquals(await add("-check etc/x"), [undefined, "etc/x", ""]);
  assertEquals(await add("-schedule b* -check base/etc/x"), ["base", "etc/x", ""]);
  assertMatch((await add("-check base/mtd"))[2], /there is no check "mtd"/);
  assertMatch((await add("-check web/motd"))[2], /there is no schedule "web"/);
  assertMatch((await add("-nodes n1 -check motd"))[2], /none of these members runs base/);
  n0.break("motd");
  await world.pass(MINUTE);
  assertEquals(world.repairs, []);
});
