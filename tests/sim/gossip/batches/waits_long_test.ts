/** On whole daemons: how a wait is shown, and that slow checks and a cancellation leave no batch waiting. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { change, idIn, OrderWorld } from "../../simulator/order_world.ts";

const SETTINGS = { maxParallel: 2, http: { hostname: "127.0.0.1", port: 5925 } };

async function makeWorld(): Promise<OrderWorld> {
  const world = new OrderWorld({ settings: SETTINGS });
  for (const name of ["a", "b", "c"]) await world.add(name);
  await world.pass(5_000);
  return world;
}

Deno.test("the client, the results and the metrics show a wait until the batch in front is cancelled", async () => {
  using world = await makeWorld();
  const [a, b, c] = world.daemons;
  await world.until(b.stop({ graceMs: 0 }), 10_000);
  const front = idIn(await world.send(a, change("long 500000", { target: { nodes: ["b"] } })));
  await b.start();
  await world.passUntil(() => world.started("b").length > 0, 30_000);
  const readQueue = async () => {
    const text = await (await b.http("/metrics")).text();
    return Array.from(text.matchAll(/^gcheck_batch_queue_\w+ (.*)$/gm), ([, it]) => Number(it));
  };
  assertEquals(await readQueue(), [0, 0]);

  const file = check("next", { path: "/none", action: "next 10", recheck: "0" });
  const sent = await a.gcheck("check checks.json -nodes b -timeout 8s", { file });
  const [, id] = /^batch (\w{26})$/m.exec(sent.stdout)!;
  const wait = `waiting for the end of batch ${front}`;
  assertEquals(sent.status, 3);
  assertStringIncludes(sent.stderr, `gcheck: b: ${wait}\n`);
  assertStringIncludes(sent.stdout, `not answered, ${wait} (1): b\n`);
  assertEquals((await readQueue()).map(Math.round), [1, 8]);

  a.kill();
  await a.start();
  await world.pass(10_000);
  assertStringIncludes((await c.gcheck(`results ${id}`)).stdout, wait);
  const { nodes } = JSON.parse((await c.gcheck(`results ${id} -output json`)).stdout);
  assertEquals(nodes, [
    { node: "b", state: "unanswered", running: true, waits_for: `the end of batch ${front}` },
  ]);

  await c.gcheck(`cancel ${front}`);
  await world.pass(2_000);
  assertEquals([world.started("b"), await readQueue()], [["long", "next"], [0, 0]]);
});

Deno.test("a file of slow checks delays no other batch", async () => {
  using world = await makeWorld();
  const [a, b] = world.daemons;
  const slow = Array.from({ length: 12 }, (_, index) => {
    return [`slow-${index}`, { type: "command", command: `hang 900000 ${index}` }];
  });
  await a.gcheck("check checks.json -no-wait", { file: Object.fromEntries(slow) });
  await world.pass(2_000);
  assertEquals(world.started("c").length, 2);
  const file = check("quick");
  const { status, stdout } = await b.gcheck("check checks.json -timeout 2s", { file });
  assertMatch(stdout, /^PASS/m);
  assertEquals([status, world.started("c").length], [0, 2]);
});

Deno.test("each queued batch names the batch that blocks the queue, also while the origin is down", async () => {
  using world = await makeWorld();
  const [a, b] = world.daemons;
  await world.until(b.stop({ graceMs: 0 }), 10_000);
  const ids = [];
  for (const action of ["long 500000", "second 10", "third 10"]) {
    ids.push(idIn(await world.send(a, change(action, { target: { nodes: ["b"] } }))));
  }
  await b.start();
  await world.pass(10_000);
  const wait = `not answered, waiting for the end of batch ${ids[0]} (1): b\n`;
  assertStringIncludes((await b.gcheck(`results ${ids[2]}`)).stdout, wait);

  a.kill();
  await world.pass(20_000);
  const { status, stdout } = await b.gcheck(`results ${ids[2]}`);
  assertStringIncludes(stdout, wait);
  assertStringIncludes(stdout, "a has the results of all nodes, and does not answer");
  assertStringIncludes((await b.gcheck(`results ${ids[0]}`)).stdout, "running (1): b\n");
  assertEquals(status, 3);
});

Deno.test("a check that fails on a member whose changes still wait says so", async () => {
  using world = await makeWorld();
  const [a, b] = world.daemons;
  await world.until(b.stop({ graceMs: 0 }), 10_000);
  for (const action of ["long 500000", "second 10"]) {
    await world.send(a, change(action, { target: { nodes: ["b"] } }));
  }
  await b.start();
  await world.pass(10_000);
  const note = "ran while changes were still waiting in the queue of this node (1): b\n";
  const failing = await a.gcheck("check checks.json", { file: check("x", { path: "/none" }) });
  assertStringIncludes(failing.stdout, note);
  const passing = await a.gcheck("check checks.json", { file: check("x") });
  assertEquals(passing.stdout.includes(note), false);
});
