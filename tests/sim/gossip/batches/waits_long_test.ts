/** On whole daemons: how a wait is shown, and that slow checks and a cancellation leave no batch waiting. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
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

Deno.test("a wait names the command in front, once for all members, and the list marks it", async () => {
  using world = await makeWorld();
  const [a] = world.daemons;
  const late = [...world.daemons.slice(1), await world.add("d")];
  await world.pass(3_000);
  for (const daemon of late) await world.until(daemon.stop({ graceMs: 0 }), 10_000);
  const command = "long 500000 --password=hunter2";
  const front = (await a.gcheck(["run", "-no-wait", "-nodes", "b,c,d", command])).stdout.trim();
  for (const daemon of late) await daemon.start();
  await world.pass(10_000);
  // The members report their waits one by one.
  world.network.quality = { ...world.network.quality, jitterMs: 100 };
  const sent = await a.gcheck(["run", "-nodes", "b,c,d", "-timeout", "8s", "next 10"]);
  const wait = `waiting for the end of batch ${front} (${command})`;
  assertEquals(sent.stderr.match(/^.*waiting for.*$/gm), [`gcheck: b, c, d: ${wait}`]);
  assertStringIncludes(sent.stdout, `not answered, ${wait} (3): b, c, d\n`);

  assertMatch((await a.gcheck("results")).stdout, /, 3 waiting .* next 10\n/);
  const { batches } = JSON.parse((await a.gcheck("results -output json")).stdout);
  assertEquals(batches.map(({ counts }) => counts.waiting).sort(), [3, undefined]);

  const [, id] = /^batch (\w{26})$/m.exec(sent.stdout)!;
  const token = parseNamedToken((await a.gcheck("token create v -role view")).stdout.trim());
  const seen = await a.gcheck(`results ${id}`, { token });
  assertMatch(seen.stdout, /\(long 500000 --password=(?!hunter2)/);
});

Deno.test("a reboot names the file of the batch that it waits for", async () => {
  using world = await makeWorld();
  const [a] = world.daemons;
  const send = async (line, file) =>
    (await a.gcheck(`-no-wait -nodes b ${line}`, { file })).stdout.trim();
  const long = check("long", { path: "/none", action: "long 500000", action_timeout: "10m" });
  const front = await send("check f.json", long);
  await world.pass(1_000);
  const reboot = await send("reboot", {});
  await world.pass(5_000);
  const wait = `waiting for the change "long" of batch ${front} (f.json) (1): b\n`;
  assertStringIncludes((await a.gcheck(`results ${reboot}`)).stdout, wait);
});
