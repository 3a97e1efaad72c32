/** Whole daemons end batches in the order in which they were sent, and run no repair twice at once. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { encodeBatchContent } from "../../../../lib/model/batch.ts";
import { newBatchId } from "../../../../lib/model/id.ts";
import { MISSING_BATCH_WAIT_MS } from "../../../../lib/base/limits.ts";
import { formatAllowedSigner } from "../../../../lib/operations/security/allowed_signers.ts";
import { signingKeyOf } from "../../../../lib/operations/security/signing.ts";
import { change, idIn, OrderWorld, partsIn, signRequest } from "../../simulator/order_world.ts";
import type { WorldDaemon } from "../../simulator/daemons.ts";
import { SeededRandom } from "../../simulator/time.ts";

type Three = [WorldDaemon, WorldDaemon, WorldDaemon];

/** On each node, each of these actions that ran has ended before a later one started. */
function assertInOrder(world: OrderWorld, actions: readonly string[]): void {
  for (const [node, all] of world.runs) {
    const runs = all.filter(({ command }) => actions.includes(command));
    const what = `${node}, seed ${world.seed}: ${JSON.stringify(runs)}`;
    const names = runs.map(({ command }) => command);
    assertEquals(names, actions.filter((action) => names.includes(action)), what);
    assert(runs.every((run, index) => index === 0 || runs[index - 1]!.endMs <= run.startMs), what);
  }
}

async function partOf(world: OrderWorld, origin: WorldDaemon, batchId: string, node: string) {
  const part = partsIn(await world.send(origin, { type: "results", batchId })).get(node);
  assert(part?.state === "done", `${node} is ${part?.state}`);
  return part;
}

Deno.test("a node that was down runs what it missed in order, and a new one only what follows, whatever the clocks say", async () => {
  using world = await OrderWorld.named(1, ["a", "b", "c"]);
  const [a, b, c] = world.daemons as Three;
  a.host.jumpClock({ wallMs: 3_600_000 });
  world.crash(c);
  await world.send(a, change("v1 3000"));
  await world.send(b, change("other 10", { target: { nodes: ["a"] } }));
  await world.send(b, change("v2 2000"));
  await world.send(a, change("v3 1000"));
  await c.start();
  await world.add("d");
  await world.pass(1_500);
  await world.send(b, change("v4 10"));
  await world.pass(30_000);
  for (const node of ["b", "c"]) assertEquals(world.started(node), ["v1", "v2", "v3", "v4"]);
  assertEquals(world.started("d"), ["v4"]);
  assertInOrder(world, ["v1", "v2", "v3", "v4"]);
});

for (const fault of ["freeze", "crash"]) {
  Deno.test(`a batch that is sent through a node just after its ${fault} follows those that it missed`, async () => {
    using world = await OrderWorld.named(6, ["a", "b", "c"]);
    const [a, , c] = world.daemons as Three;
    a.host.jumpClock({ wallMs: 3_600_000 });
    world.network.quality = { ...world.network.quality, delayMs: 40 };
    // The partition makes a frozen node lose what is sent to it, as a full socket does.
    world.partition([c]);
    const backMs = world.nowMs + 30_000;
    if (fault === "freeze") c.host.pause(30_000);
    else world.crash(c);
    await world.send(a, change("v1 1000"));
    await world.send(a, change("v2 1000"));
    await world.pass(backMs - world.nowMs);
    world.heal();
    if (fault === "crash") await c.start();
    await world.send(c, change("v3 10"));
    await world.pass(30_000);
    assertEquals(world.started("c"), ["v1", "v2", "v3"]);
    assertInOrder(world, ["v1", "v2", "v3"]);
  });
}

Deno.test("batches that wait survive a crash and a stop; a cancelled one is left out", async () => {
  using world = await OrderWorld.named(2, ["a", "b", "c"]);
  const [a, b, c] = world.daemons as Three;
  world.crash(c);
  const ids: string[] = [];
  for (const name of ["v1", "v2", "v3", "v4"]) {
    ids.push(idIn(await world.send(a, change(`${name} 5000`))));
  }
  await c.start();
  while (world.started("c").length === 0) await world.pass(100);
  await world.send(b, { type: "cancel", batchId: ids[2]! });
  await world.pass(1_000);
  world.crash(c);
  await c.start();
  await world.pass(1_000);
  await world.until(c.stop({ graceMs: 10_000 }), 60_000);
  assertEquals(world.started("c"), ["v1", "v2"]);
  await c.start();
  await world.pass(20_000);
  assertEquals(world.started("c"), ["v1", "v2", "v4"]);
  assertInOrder(world, ["v1", "v2", "v3", "v4"]);
  const last = await partOf(world, a, ids[3]!, "c");
  assertEquals(last.results[0]?.action?.end, { type: "exited", code: 0 });
});

Deno.test("a batch runs beside one that has not ended, and after one that has ended on the others", async () => {
  using world = await OrderWorld.named(3, ["a", "b", "c"]);
  const [a, b, c] = world.daemons as Three;
  await world.send(a, change("slow 90000", { target: { nodes: ["c"] }, wait: false }));
  await world.pass(3_000);
  await world.send(a, change("same 10"));
  await world.send(b, change("other 10"));
  assert(world.nowMs < 15_000);
  world.partition([c]);
  await world.pass(30_000);
  world.network.heal();
  await world.pass(40_000);
  await world.send(b, change("next 10"));
  await world.pass(30_000);
  assertEquals(world.started("c"), ["slow", "same", "other", "next"]);
  assertInOrder(world, ["slow", "next"]);
});

Deno.test("a node names the earlier batch that expired before it came, and does not wait for it", async () => {
  using world = await OrderWorld.named(4, ["a", "b", "c"]);
  const [a, , c] = world.daemons as Three;
  await world.until(c.stop({ graceMs: 0 }), 10_000);
  await world.send(a, change("v1 10"));
  const brief = idIn(await world.send(a, change("v2 10", { expiresInMs: 5_000 })));
  const last = idIn(await world.send(a, change("v3 10")));
  await world.pass(20_000);
  await c.start();
  await world.pass(MISSING_BATCH_WAIT_MS - 5_000);
  assertEquals(world.started("c"), ["v1", "v3"]);
  assertEquals((await partOf(world, a, last, "c")).notes, [
    `skipped the earlier batch ${brief}, which expired before it arrived`,
  ]);
});

Deno.test("a node waits a bounded time for a batch that it cannot get, says so, and never runs it later", async () => {
  using world = await OrderWorld.named(5, ["a", "b", "c"]);
  const [a, b, c] = world.daemons as Three;
  // Only a gets the first batch, and a is cut off when the second is issued with its precedence.
  world.partition([a]);
  const first = idIn(await world.send(a, change("v1 10")));
  const [reply] = await world.send(a, { type: "precedence" });
  assert(reply?.type === "precedence" && reply.precedence !== undefined);
  const { order } = change("v2 10");
  assert(order.type === "unsigned");
  const issuedAtMs = Math.floor(b.host.clock.wallMs());
  const id = newBatchId({ wallMs: issuedAtMs, random: new SeededRandom("id") });
  const content = encodeBatchContent({
    id,
    originName: "b",
    issuedAtMs,
    expiresAtMs: 0,
    target: {},
    held: false,
    body: order.body,
    precedence: reply.precedence,
  });
  const sentMs = world.nowMs;
  const signed = { type: "signed", content, signature: new Uint8Array(0) } as const;
  await world.send(b, { type: "check", order: signed, wait: true });
  const waitedMs = world.runs.get("c")![0]!.startMs - sentMs;
  assert(Math.abs(waitedMs - MISSING_BATCH_WAIT_MS) < 2_000, `${waitedMs} ms`);
  assertEquals((await partOf(world, b, id, "c")).notes, [
    `skipped the earlier batch ${first}, which did not arrive within 30s`,
  ]);
  world.crash(c);
  await c.start();
  world.network.heal();
  await world.pass(90_000);
  assertEquals(["a", "b", "c"].map((node) => world.started(node)), [["v1", "v2"], ["v2"], ["v2"]]);
  const { outcome } = (await partOf(world, a, first, "c")).results[0]!;
  assertEquals(outcome.status, "skipped");
  assertStringIncludes(outcome.reason ?? "", `the later batch ${id}`);
});

for (const next of ["the same origin", "another origin", "the restarted origin"]) {
  Deno.test(`after its origin was cut off, a batch ends before one through ${next} starts`, async () => {
    using world = await OrderWorld.named(7, ["a", "b", "c"]);
    const [a, b] = world.daemons as Three;
    const target = { nodes: ["b", "c"] };
    const stopped = a.ask(change("stop 120000", { target }));
    await world.pass(3_000);
    world.partition([a]);
    await world.until(stopped, 60_000);
    world.heal();
    if (next === "the restarted origin") await a.start();
    await world.pass(40_000);
    await world.send(next === "another origin" ? b : a, change("start 10", { target }));
    assertEquals(world.started("c"), ["stop", "start"]);
    assertInOrder(world, ["stop", "start"]);
  });
}

for (const end of ["kill", "wipe"] as const) {
  Deno.test(`an origin does not claim after a ${end} that its running batch has ended`, async () => {
    using world = await OrderWorld.named(8, ["a", "b", "c"]);
    const [, b] = world.daemons as Three;
    const target = { nodes: ["a", "c"] };
    await world.send(b, change("long 500000", { target, wait: false }));
    await world.pass(3_000);
    b[end]();
    await b.start();
    await world.pass(15_000);
    await world.send(b, change("next 10", { target }));
    assertEquals(world.started("c"), ["long", "next"]);
  });
}

Deno.test("a batch that a node refuses hides no batch before it", async () => {
  using world = await OrderWorld.named(9, ["a", "b"]);
  const [origin, b] = world.daemons as Three;
  const [ops, dba] = [1, 2].map((byte) => signingKeyOf(new Uint8Array(32).fill(byte)));
  await world.until(b.stop({ graceMs: 0 }), 10_000);
  const requests = [
    [ops, change("copy 1000", { padBytes: 100_000 })],
    [dba, change("other 10", { target: { nodes: ["a"] } })],
    [ops, change("restart 10")],
  ] as const;
  for (const [key, request] of requests) {
    await world.send(origin, await world.until(signRequest(request, { origin, key }), 5_000));
  }
  b.files.set("trusted", formatAllowedSigner({ name: "ops", publicKey: ops.publicKey }));
  await b.start({ trustedKeysFile: "trusted" });
  await world.pass(20_000);
  assertEquals(world.started("b"), ["copy", "restart"]);
  assertInOrder(world, ["copy", "restart"]);
});

Deno.test("a batch waits for an earlier one for as long as its download makes progress", async () => {
  using world = await OrderWorld.named(10, ["a", "b"]);
  const [a, b] = world.daemons as Three;
  world.network.limitRate(b.host.address, 10);
  await world.send(a, change("copy 10", { padBytes: 500_000, wait: false }));
  await world.send(a, change("restart 10", { wait: false }));
  await world.pass(MISSING_BATCH_WAIT_MS + 10_000);
  assertEquals(world.started("b"), []);
  await world.pass(60_000);
  assertEquals(world.started("b"), ["copy", "restart"]);
});

for (const seed of [1, 2, 3]) {
  Deno.test(`order and single repairs hold under loss, partitions and crashes (seed ${seed})`, async () => {
    using world = await OrderWorld.named(seed, ["a", "b", "c", "d"]);
    const random = new SeededRandom(`order ${seed}`);
    const below = (limit: number) => Math.floor(random.next() * limit);
    const origins = world.daemons.slice(0, 2);
    const victims = world.daemons.slice(2);
    for (const { host } of world.daemons) host.jumpClock({ wallMs: below(7_200_000) - 3_600_000 });
    world.network.quality = { loss: 0.05, delayMs: 2, jitterMs: 10, duplicate: 0.02 };
    const versions = Array.from({ length: 8 }, (_, index) => `v${index}`);
    const crashed = new Set<string>();
    for (const [index, version] of versions.entries()) {
      const victim = victims[below(2)]!;
      const fault = below(4);
      if (!victim.host.running) await victim.start();
      else if (fault === 0) {
        world.crash(victim);
        crashed.add(victim.name);
      } else if (fault === 1) world.partition([victim]);
      else if (fault === 2) world.network.heal();
      const repair = change(`fix${index} ${below(3_000)}`, { wait: false, recheckMs: 1_000 });
      await world.until(Promise.all(origins.map((origin) => origin.ask(repair))), 30_000);
      await world.send(origins[below(2)]!, change(`${version} ${below(3_000)}`));
    }
    world.network.heal();
    for (const victim of victims) if (!victim.host.running) await victim.start();
    await world.pass(150_000);

    assertInOrder(world, versions);
    for (const [node, runs] of world.runs) {
      const started = world.started(node);
      assertEquals(started.filter((name) => name.startsWith("v")).at(-1), "v7", node);
      for (const [name, same] of Map.groupBy(runs, ({ command }) => command)) {
        const isSerial = same.every((run, at) => at === 0 || same[at - 1]!.endMs <= run.startMs);
        assert(isSerial, `${name} ran twice at once on ${node}`);
      }
      // Only a crash may interrupt a batch, or a repair that the second batch then repeats.
      if (!crashed.has(node)) assertEquals([started.length, new Set(started).size], [16, 16], node);
    }
  });
}
