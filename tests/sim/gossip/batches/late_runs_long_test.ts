/** What a report promises about a member that restarts, and what a restarted origin remembers of its batches. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { change, idIn, OrderWorld, partsIn } from "../../simulator/order_world.ts";

const NAMES = ["n0", "n1", "n2"];

async function json(daemon, line) {
  return JSON.parse((await daemon.gcheck(`-output=json ${line}`)).stdout);
}

async function takeDown(world, daemon, how) {
  if (how === "stop") await world.until(daemon.stop({ graceMs: 0 }), 60_000);
  daemon.kill();
}

async function restart(world, daemon, how) {
  await takeDown(world, daemon, how);
  await daemon.start();
  await world.pass(10_000);
}

Deno.test("a member that has left is counted as owing a batch exactly if it will run it", async () => {
  using world = await OrderWorld.named(1, NAMES);
  const [n0, , n2] = world.daemons;
  await takeDown(world, n2, "stop");
  await world.pass(5_000);
  const send = async (name, more = {}, options = {}) =>
    idIn(await world.send(n0, { ...change(`${name} 10`, options), ...more }));
  const ids = {
    fixplain: await send("fixplain"),
    fixstaged: await send("fixstaged", {
      rollout: { size: { type: "count", count: 1 }, maxFailures: 3 },
    }),
    fixexpired: await send("fixexpired", {}, { expiresInMs: 2_000 }),
    fixcancelled: await send("fixcancelled"),
  };
  assertEquals((await n0.gcheck(`cancel ${ids.fixcancelled}`)).status, 0);
  await world.pass(5_000);
  const { batches } = await json(n0, "results");
  for (const [name, id] of Object.entries(ids)) {
    const isOwed = name === "fixplain";
    const { left, left_owed_until, expires_at, summary } = await json(n0, `results ${id}`);
    const { counts } = batches.find(({ batch }) => batch === id);
    assertEquals(
      [left, left_owed_until, summary.owed, counts.owed],
      [["n2"], isOwed ? expires_at : undefined, Number(isOwed), Number(isOwed)],
      name,
    );
    const { stdout } = await n0.gcheck(`results ${id}`);
    assertStringIncludes(stdout, isOwed ? "runs the batch if it returns (1): n2" : "not asked");
    assertEquals(/still to run the batch.*n2/.test(stdout), isOwed, name);
  }
  await n2.start();
  await world.pass(60_000);
  assertEquals(world.started("n2"), ["fixplain"]);
});

Deno.test("a refusal that its member cannot store at all is final too", async () => {
  using world = await OrderWorld.named(1, NAMES);
  const [n0, , n2] = world.daemons;
  n2.disk.failure = () => "disk is full";
  const replies = await world.send(n0, change("stop 10"));
  assertEquals(partsIn(replies).get("n2").provisional, true);
  n2.kill();
  n2.disk.failure = undefined;
  await n2.start();
  await world.pass(60_000);
  const part = partsIn(await world.send(n0, { type: "results", batchId: idIn(replies) })).get("n2");
  assertEquals(
    [world.started("n2"), part.provisional, part.results[0].action.end.type],
    [[], undefined, "refused"],
  );
});

Deno.test("a member with a full disk says that another can send the batch", async () => {
  using world = await OrderWorld.named(1, NAMES);
  world.daemons[0].disk.isFull = true;
  const error = await world.send(world.daemons[0], change("stop 10")).catch((it) => it);
  assertStringIncludes(error.message ?? error[0].message, "another member can send it");
});

for (const how of ["stop", "crash"]) {
  Deno.test(`a detached job holds up no command after a ${how} of each daemon`, async () => {
    using world = await OrderWorld.named(1, NAMES);
    const [n0, n1] = world.daemons;
    await n0.gcheck("run -detach -no-wait -kill-after 3h backup");
    // The job outlasts the expiry of its batch.
    await world.pass(how === "stop" ? 5_000 : 16 * 60_000);
    for (const daemon of [...world.daemons.toReversed(), n0]) await restart(world, daemon, how);
    for (const origin of [n0, n1]) {
      await world.send(origin, change(`${origin.name} 10`, { wait: false }));
      await world.pass(5_000);
      for (const name of NAMES) assertEquals(world.started(name).at(-1), origin.name, name);
    }
  });
}

for (const isFull of [false, true]) {
  const disk = isFull ? "full disk" : "disk with room";
  Deno.test(`a detached job that has ended stays ended for an origin with a ${disk}`, async () => {
    using world = await OrderWorld.named(1, NAMES);
    const [n0, n1, n2] = world.daemons;
    n2.kill();
    await world.pass(20_000);
    const { batch } = await json(n0, "run -detach -no-wait -kill-after 3h backup");
    await world.pass(5_000);
    n0.disk.isFull = isFull;
    for (const daemon of [n0, n1]) daemon.detached.end(`${batch}-0`);
    await world.pass(5_000);
    n0.disk.isFull = false;
    await n2.start();
    await world.passUntil(() => n2.detached.started.size === 1, 60_000);
    await world.pass(5_000);
    await restart(world, n0, "crash");
    await world.send(n0, change("next 10", { wait: false }));
    await world.pass(20_000);
    assertEquals([world.started("n1"), world.started("n2")], [["next"], []]);
    n2.detached.end(`${batch}-0`);
    await world.pass(5_000);
    assert(world.started("n2").includes("next"));
  });
}
