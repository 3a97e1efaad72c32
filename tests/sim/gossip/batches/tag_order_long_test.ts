/** On whole daemons: a target is matched after the changes of tags that were sent before it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { change, idIn, OrderWorld, partsIn } from "../../simulator/order_world.ts";

async function makeWorld(): Promise<OrderWorld> {
  const world = new OrderWorld({ settings: { tags: new Map([["slot", "blue"]]) } });
  for (const name of ["a", "b", "c"]) await world.add(name);
  await world.pass(5_000);
  return world;
}

/** Moves `b` and `c` to a slot. */
async function move(world: OrderWorld, slot: string): Promise<void> {
  await world.daemons[0].gcheck(`tags set slot=${slot} -nodes b*,c* -timeout 3s`);
  await world.pass(1_000);
}

async function sendTo(world: OrderWorld, slot: string, name = slot, options = {}) {
  const target = { where: `slot=${slot}` };
  const request = change(`${name} 10`, { target, wait: false, ...options });
  const id = idIn(await world.send(world.daemons[0], request));
  await world.pass(500);
  return id;
}

async function readPart(world: OrderWorld, batchId: string) {
  return partsIn(await world.send(world.daemons[0], { type: "results", batchId })).get("c");
}

Deno.test("a late member runs what its twin has run, and the results say so", async () => {
  using world = await makeWorld();
  const c = world.daemons[2];
  world.crash(c);
  await world.pass(30_000);
  await sendTo(world, "blue", "before");
  await move(world, "green");
  const [green, blue] = [await sendTo(world, "green"), await sendTo(world, "blue")];
  await move(world, "red");
  await sendTo(world, "red");
  await c.start();
  await world.pass(30_000);
  for (const node of ["b", "c"]) assertEquals(world.started(node), ["before", "green", "red"]);
  assertEquals((await readPart(world, green)).state, "done");
  const { stdout } = await world.daemons[0].gcheck(`results ${blue}`);
  assertStringIncludes(stdout, "out of the target (1): c");
  assertEquals(c.stored("order.open_targets").records, 0);
});

for (const event of ["nothing", "a crash", "the expiry"]) {
  Deno.test(`batches behind a waiting change of tags are matched after it, despite ${event}`, async () => {
    using world = await makeWorld();
    const [a, , c] = world.daemons;
    await world.until(c.stop({ graceMs: 0 }), 10_000);
    const long = change("long 2000000", { target: { nodes: ["c"] } });
    const batchId = idIn(await world.send(a, long));
    await c.start();
    await world.pass(10_000);
    await move(world, "green");
    for (const slot of ["green", "blue"]) await sendTo(world, slot);
    await sendTo(world, "green", "brief", { expiresInMs: 2_000 });
    await world.pass(3_000);
    assertEquals(world.started("c"), ["long"]);
    if (event === "a crash") await c.start();
    if (event === "the expiry") await world.pass(1_000_000);
    await world.send(a, { type: "cancel", batchId });
    await world.pass(20_000);
    assertEquals(world.started("c"), ["long", "green"]);
  });
}

Deno.test("a member that has left the target before a batch arrives is no longer owed", async () => {
  using world = await makeWorld();
  const c = world.daemons[2];
  world.crash(c);
  await world.pass(30_000);
  await move(world, "green");
  const blue = await sendTo(world, "blue", "blue", { padBytes: 100_000 });
  await c.start();
  await world.pass(30_000);
  assertEquals(world.started("c"), []);
  assertEquals(await readPart(world, blue), {
    node: "c",
    state: "skipped",
    reason: "not_targeted",
  });
});

Deno.test("a batch does not wait for a member that a later change of tags brings into its target", async () => {
  using world = await makeWorld();
  const [a] = world.daemons;
  await a.gcheck("tags set slot=green -nodes a");
  const ended = a.ask(change("slow 5000", { target: { where: "slot=green" } }));
  await world.pass(500);
  await move(world, "green");
  assertEquals([...partsIn(await world.until(ended, 10_000)).keys()], ["a"]);
});

Deno.test("a roll-out is refused while a queued change of tags would add a member to it", async () => {
  using world = await makeWorld();
  const [a, b, c] = world.daemons;
  await world.until(c.stop({ graceMs: 0 }), 10_000);
  const long = idIn(await world.send(a, change("long 2000000", { target: { nodes: ["c"] } })));
  await c.start();
  await world.pass(10_000);
  await move(world, "green");
  const rollOut = (slot, at = b) =>
    at.gcheck(`run -no-wait -batch-size 1 -target slot=${slot} staged 10`);
  for (const origin of [a, b, c]) {
    const { status, stderr } = await rollOut("green", origin);
    assertEquals(status, 2);
    assertStringIncludes(stderr, "would omit c, whose change of tags is still queued");
  }
  assertEquals((await rollOut("blue")).status, 0);
  await a.gcheck(`cancel ${long}`);
  await world.pass(10_000);
  assertEquals((await rollOut("green")).status, 0);
  // A change that has ended is not awaited, although its tags are gone again.
  await move(world, "blue");
  await a.gcheck("tags set slot=green -nodes a");
  assertEquals((await rollOut("green")).status, 0);
});
