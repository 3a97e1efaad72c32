/** Request and response between whole nodes. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { CALL_MAX_BYTES, type Method } from "../../../../lib/gossip/transport/peer_calls.ts";
import { bytes, count, text } from "../../../../lib/base/msgpack_codec.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { GossipWorld } from "../../simulator/gossip_world.ts";
import { World } from "../../simulator/world.ts";

const ANY_BYTES = bytes({ max: 2 * CALL_MAX_BYTES });
const ECHO: Method<Uint8Array, Uint8Array> = {
  name: "test.echo",
  request: ANY_BYTES,
  response: ANY_BYTES,
};
const ONE = Uint8Array.of(1);
const UNANSWERED = { ok: false, failure: "unanswered" } as const;
const UNSUPPORTED = { ok: false, failure: "unsupported" } as const;

/** Three nodes without anti-entropy, of which `n0` calls. */
function cluster(seed = 1) {
  const drops: string[] = [];
  const world = new GossipWorld({
    seed,
    nodes: 3,
    settings: { advertiseIntervalMs: 1e12 },
    onDrop: (node, { reason }) => drops.push(`${node.name} ${reason}`),
  });
  const result = async <T>(promise: Promise<T>): Promise<T> => {
    let hasEnded = false;
    promise.finally(() => {
      hasEnded = true;
    });
    await world.passUntil(() => hasEnded, 120_000);
    return await promise;
  };
  const [caller, callee] = [world.node(0).calls, world.node(1).calls];
  return { world, caller, callee, drops, result, [Symbol.dispose]: () => world[Symbol.dispose]() };
}

Deno.test("whole nodes call each other and themselves, with a key and without", async () => {
  for (const key of [{ key: new Uint8Array(32) }, {}]) {
    const world = new World({ seed: 1, ...key });
    const nodes = world.addCluster(4);
    await world.passUntil(() => world.converged(), { withinMs: 60_000 });
    const who = { name: "test.who", request: count(), response: text({ max: 100 }) };
    for (const { calls, name } of nodes) calls.serve(who, (n, from) => `${from} ${name} ${n}`);
    const { calls, name: from } = nodes[3]!;
    const results = Promise.all(nodes.map(({ name }) => calls.call(name, who, 7)));
    await world.pass(100);
    const expected = nodes.map(({ name }) =>
      ({ ok: true, response: `${from} ${name} 7` }) as const
    );
    assertEquals(await results, expected);
  }
});

Deno.test("a small call takes two packets, and one of the maximum size arrives", async () => {
  using it = cluster();
  it.callee.serve(ECHO, (request) => request);
  await it.world.pass(1_000);
  const before = it.world.network.traffic.packets;
  assertEquals(await it.result(it.caller.call("n1", ECHO, ONE)), { ok: true, response: ONE });
  await it.world.pass(5_000);
  assertEquals(it.world.network.traffic.packets - before, 2);
  const large = await it.result(it.caller.call("n1", ECHO, new Uint8Array(CALL_MAX_BYTES - 5)));
  assertEquals([large.ok && large.response.length, it.drops], [CALL_MAX_BYTES - 5, []]);
});

Deno.test("hundreds of calls at once are all answered, also if a fifth of the packets is lost", async () => {
  for (const loss of [0, 0.2]) {
    using it = cluster();
    it.world.network.quality = { ...it.world.network.quality, loss };
    it.callee.serve(ECHO, (request) => request);
    const calls = Array.from({ length: 200 }, () => it.caller.call("n1", ECHO, ONE, 30_000));
    assert((await it.result(Promise.all(calls))).every(({ ok }) => ok));
  }
});

Deno.test("a slow handler runs once, although its call is sent again", async () => {
  using it = cluster();
  let runs = 0;
  it.callee.serve(ECHO, async (request) => {
    runs++;
    await new Promise<void>((resolve) => it.world.network.schedule.after(4_000, resolve));
    return request;
  });
  assertEquals([(await it.result(it.caller.call("n1", ECHO, ONE))).ok, runs], [true, 1]);
});

Deno.test("a member that lacks the method, or all calls, is unsupported; it is sent nothing it cannot read", async () => {
  using it = cluster();
  assertEquals(await it.result(it.caller.call("n1", ECHO, ONE)), UNSUPPORTED);
  Object.assign(it.world.node(2).peer, { protocol: 3 });
  const before = { ...it.world.network.traffic };
  assertEquals(await it.result(it.caller.call("n2", ECHO, ONE)), UNSUPPORTED);
  assertEquals(it.world.network.traffic, before);
  assertEquals(["n0", "n1", "n2", "n9"].map((name) => it.caller.supports(name)), [
    true,
    true,
    false,
    false,
  ]);
});

Deno.test("a call to a member that is unknown or down is unanswered; one that restarts in time answers", async () => {
  using it = cluster();
  assertEquals(await it.caller.call("n9", ECHO, ONE), UNANSWERED);
  const member = it.world.node(1);
  member.kill();
  const fromMs = it.world.network.schedule.nowMs;
  assertEquals(await it.result(it.caller.call("n1", ECHO, ONE, 2_000)), UNANSWERED);
  assertLess(it.world.network.schedule.nowMs - fromMs, 2_020);
  const call = it.caller.call("n1", ECHO, ONE);
  await it.world.pass(1_000);
  member.start();
  member.calls.serve(ECHO, (request) => request);
  assert((await it.result(call)).ok);
});

for (const keyringFile of ["keys", undefined]) {
  Deno.test(`a daemon that has crashed answers every member at once, also one that the gossip misses, ${keyringFile ? "with" : "without"} a key`, async () => {
    using world = await DaemonWorld.of(7);
    for (const member of world.daemons) {
      member.kill();
      member.files.set("keys", formatKeyringFile([new Uint8Array(32)]));
      member.settings = { keyringFile };
    }
    for (const member of world.daemons) await member.start();
    for (let crash = 0; crash < 42; crash++) {
      const member = world.daemons[crash % 7];
      await world.pass(3_000);
      member.kill();
      await member.start();
      member.daemon.calls.serve(ECHO, (request) => request);
      await world.pass(500);
      const calls = world.daemons.map(({ daemon }) => daemon.calls.call(member.name, ECHO, ONE));
      await world.pass(6_000);
      assertEquals((await Promise.all(calls)).filter(({ ok }) => !ok), [], `crash ${crash}`);
    }
  });
}

Deno.test("a handler that fails, and a body that is invalid or too large, are counted and unanswered", async () => {
  using it = cluster();
  it.callee.serve(ECHO, ([kind]) => {
    if (kind === 1) throw new Error("the disk is full");
    return new Uint8Array(kind === 2 ? CALL_MAX_BYTES : 0);
  });
  const results = [
    await it.result(it.caller.call("n1", ECHO, ONE)),
    await it.result(it.caller.call("n1", ECHO, Uint8Array.of(2))),
    await it.result(it.caller.call("n1", ECHO, new Uint8Array(CALL_MAX_BYTES))),
    await it.result(it.caller.call("n1", { ...ECHO, request: count() }, 3)),
    await it.result(it.caller.call("n1", { ...ECHO, response: count() }, Uint8Array.of(3))),
  ];
  assertEquals(results, Array(5).fill(UNANSWERED));
  const drops = ["n1 unexpected", "n1 too_large", "n0 too_large", "n1 malformed", "n0 malformed"];
  assertEquals(it.drops, drops);
});

Deno.test("a member has at most 32 calls in progress on a node, and does not keep others out", async () => {
  using it = cluster();
  let runs = 0;
  it.callee.serve(ECHO, (request, from) => from === "n0" ? new Promise(() => runs++) : request);
  const hanging = Array.from({ length: 50 }, () => it.caller.call("n1", ECHO, ONE));
  await it.world.pass(100);
  assert((await it.result(it.world.node(2).calls.call("n1", ECHO, ONE))).ok);
  await it.result(Promise.all(hanging));
  assertEquals(runs, 32);
  await it.world.pass(60_000);
  await it.result(it.caller.call("n1", ECHO, ONE));
  assertEquals(runs, 33);
});
