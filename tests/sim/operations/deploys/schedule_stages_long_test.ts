/** A schedule's new version in stages, where it meets repairs and their limits. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";

const STAGED = "schedule add base -file c.json -every 1h -batch-size 1";

for (const repairMs of [10, 2_000]) {
  Deno.test(`a stage is judged by a run after its repairs, which take ${repairMs} ms`, async () => {
    using world = await DaemonWorld.of(2);
    const [n0] = world.daemons;
    await n0.addSchedule("base", "-every 1h", check("ok"));
    await world.pass(2_000);
    const stage = (effect) => {
      for (const node of world.daemons) {
        node.clearRecords();
        node.break("m");
        node.machine.repairMs = () => repairMs;
        node.machine.onRepaired = () => effect(node);
      }
      return n0.gcheck(STAGED, { file: { ...repaired("m"), ...check("ok", { title: "new" }) } });
    };
    const bad = await stage((node) => node.break("ok"));
    assertMatch(bad.stdout, /failed on n\d: check ok: [^]*rolling back schedule base/);
    assertEquals([bad.status, world.repairs.length], [1, 1]);
    await world.pass(2_000);
    const good = await stage((node) => node.fix("ok"));
    assertEquals([good.status, world.repairs.length], [0, 2], good.stdout);
  });
}

Deno.test("the status passes right after a roll-out, of a new schedule and of a change", async () => {
  using world = await DaemonWorld.of(2);
  const [n0] = world.daemons;
  for (const title of ["first", "second"]) {
    assertEquals((await n0.gcheck(STAGED, { file: check("ok", { title }) })).status, 0);
    const { status, stdout } = await n0.gcheck("status");
    assertEquals(status, 0, stdout);
  }
});

Deno.test("after a rollback, a check that the old version's repair has fixed passes", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  await node.addSchedule("base", "-every 1h", { ...repaired("m"), ...check("ok") });
  await world.pass(2_000);
  await node.addSchedule("base", "-every 1h", check("ok"));
  await world.pass(2_000);
  node.break("m");
  node.break("ok");
  node.machine.onRepaired = () => node.fix("ok");
  await node.gcheck("schedule rollback base");
  await world.pass(10_000);
  const { status, stdout } = await node.gcheck("status");
  assertEquals([status, world.repairs.length], [0, 1], stdout);
});

Deno.test("the dry run of a rollback names the version that it goes back to", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const planned = async () =>
    (await node.gcheck("schedule rollback base -dry-run", { context: { terminal: true } })).stdout;
  await node.addSchedule("base", "-every 1h", check("a"));
  await node.addSchedule("base", "-every 1h -batch-size 1", check("b"));
  assertMatch(await planned(), /to the definition of version 1, as version 4;/);
  node.break("c");
  await node.addSchedule("base", "-every 1h -batch-size 1", check("c"));
  assertMatch(await planned(), /to the definition of version 1, as version 6;/);
  await node.gcheck("schedule rollback base");
  assertMatch(await planned(), /to the definition of version 5, as version 7;/);
});

Deno.test("a check that needs its repair in every run does not hold up a stage", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  node.break("m");
  node.machine.onRepaired = () => {
    node.machine.fileStatus = (path) => {
      delete node.machine.fileStatus;
      const found = node.machine.fileStatus(path);
      node.break("m");
      return found;
    };
  };
  const { status, stdout } = await node.gcheck(STAGED, { file: repaired("m") });
  await world.pass(60_000);
  // Twice in the stage, and once in the first run of the present version.
  assertEquals([status, world.repairs.length], [0, 3], stdout);
});

Deno.test("-max-repairs counts for one content of a check", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const repairsAfter = async (line, file) => {
    node.break("m");
    await node.gcheck(line, { file });
    await world.pass(5_000);
    return world.repairs.length;
  };
  const add = "schedule add base -file c.json -every 1h -max-repairs 1";
  const [first, second] = ["30s", "40s"].map((action_timeout) => repaired("m", { action_timeout }));
  assertEquals(await repairsAfter(add, first), 1);
  assertEquals(await repairsAfter(add, second), 2);
  assertEquals(await repairsAfter("schedule rollback base"), 3);
  await node.start();
  assertEquals(await repairsAfter(add, { ...first, ...check("ok") }), 3);
});
