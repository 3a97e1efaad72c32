/** The place of a roll-out in the order of batches, on whole daemons. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { change, idIn, OrderWorld } from "../../simulator/order_world.ts";

const stages = (count: number) => ({ size: { type: "count", count }, maxFailures: 0 }) as const;

/**
 * Lets a roll-out of `v1` end while `c` is frozen and suspect, and then sends `v2`. When `c` wakes, it has `v2`
 * at once, and must still download the roll-out.
 */
async function missRollout(world: OrderWorld, { through = 0 } = {}): Promise<string> {
  const [a, , c] = world.daemons;
  c.host.pause(60_000);
  await world.passUntil(async () => await readState(world, "c") === "suspect", 10_000);
  const v1 = change("fix1 10", { padBytes: 100_000, wait: false, recheckMs: 1 });
  const id = idIn(await world.send(a, { ...v1, rollout: stages(3) }));
  await world.pass(300);
  await world.send(world.daemons[through], change("v2 10", { wait: false }));
  await world.pass(300);
  return id;
}

async function readState(world: OrderWorld, member: string): Promise<string> {
  const [{ members }] = await world.send(world.daemons[0], { type: "members" });
  return members.find(({ name }) => name === member).state;
}

async function readResults(world: OrderWorld, id: string): Promise<string> {
  return (await world.daemons[0].gcheck(`results ${id}`)).stdout;
}

for (const through of [0, 1]) {
  Deno.test(`a member skips its stage after a batch that daemon ${through} sent after the end`, async () => {
    using world = await OrderWorld.named(1, ["a", "b", "c"]);
    const id = await missRollout(world, { through });
    await world.pass(90_000);
    assertEquals([world.started("b"), world.started("c")], [["fix1", "v2"], ["v2"]]);
    assertStringIncludes(await readResults(world, id), "sent after the end of the roll-out");
  });
}

Deno.test("an overtaken stage waits for its origin across restarts, and blocks no other batch", async () => {
  using world = await OrderWorld.named(1, ["a", "b", "c"]);
  const [a, b, c] = world.daemons;
  c.callsPass = ({ method }) => method !== "batch.rollout_ended";
  const id = await missRollout(world);
  await world.pass(70_000);
  assertStringIncludes(await readResults(world, id), "waiting for an answer from the origin");
  await world.send(b, change("v3 10"));
  for (const daemon of [a, c]) await daemon.start();
  c.callsPass = () => true;
  await world.pass(30_000);
  assertEquals(world.started("c"), ["v2", "v3"]);
  assertStringIncludes(await readResults(world, id), "sent after the end of the roll-out");
});

for (const halt of ["delay", "pause", "failure"]) {
  for (const restarts of [false, true]) {
    const name = `a roll-out goes on after a batch that was sent during a ${halt}`;
    Deno.test(restarts ? `${name}, also if all daemons restart` : name, async () => {
      using world = await OrderWorld.named(2, ["a", "b", "c"]);
      const [a, b] = world.daemons;
      // Only an action named `fix…` makes its check pass.
      const action = halt === "failure" ? "v1" : "fix1";
      const rollout = { ...stages(2), delayMs: 40_000 };
      const request = { ...change(`${action} 10`, { wait: false, recheckMs: 1 }), rollout };
      const batchId = idIn(await world.send(a, request));
      await world.pass(3_000);
      if (halt === "pause") await world.send(a, { type: "pause", batchId });
      await world.send(b, change("between 10"));
      await world.pass(1_000);
      for (const daemon of restarts ? world.daemons : []) await daemon.start();
      await world.pass(15_000);
      if (halt !== "delay") await world.send(a, { type: "resume", batchId });
      await world.pass(45_000);
      const orders = ["a", "b", "c"].map((node) => world.started(node).join()).sort();
      assertEquals(orders, [`between,${action}`, `${action},between`, `${action},between`]);
    });
  }
}

Deno.test("a batch does not wait for the stage of a resumed roll-out", async () => {
  using world = await OrderWorld.named(3, ["a", "b", "c"]);
  const [a] = world.daemons;
  const request = { ...change("fix 20000", { wait: false, recheckMs: 1 }), rollout: stages(1) };
  const batchId = idIn(await world.send(a, request));
  await world.send(a, { type: "pause", batchId });
  await world.pass(25_000);
  await world.send(a, { type: "resume", batchId });
  await world.pass(1_000);
  await world.until(a.ask(change("beside 10")), 2_000);
});

Deno.test("a roll-out with a further stage does not end while its origin is cut off for a moment", async () => {
  using world = await OrderWorld.named(4, ["a", "b", "c"]);
  const [a, b] = world.daemons;
  const target = { nodes: ["b", "c"] };
  const rollout = { ...stages(1), delayMs: 60_000 };
  await world.send(a, { ...change("fix 10", { target, wait: false, recheckMs: 1 }), rollout });
  await world.pass(2_000);
  world.partition([a]);
  await world.pass(5_000);
  world.heal();
  await world.pass(20_000);
  await world.send(b, change("between 10"));
  await world.pass(40_000);
  assertEquals(["b", "c"].map((node) => world.started(node).join()).sort(), [
    "between,fix",
    "fix,between",
  ]);
});
