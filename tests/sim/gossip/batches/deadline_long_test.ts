/** On whole daemons, a batch expires while it waits for other batches, and says what it waits for. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { ACTIONS_EXPIRE_DEFAULT_MS } from "../../../../lib/base/limits.ts";
import { check } from "../../simulator/daemons.ts";
import { change, idIn, OrderWorld } from "../../simulator/order_world.ts";

const EXPIRED = "the batch expired before this node could start it";

/** Sends a check file with `gcheck check -no-wait`, and resolves with the id of its batch. */
async function send(world: OrderWorld, file: object, flags = ""): Promise<string> {
  const { stdout } = await world.daemons[0]!.gcheck(`check checks.json -no-wait ${flags}`, {
    file,
  });
  return stdout.trim();
}

function failing(name: string, action: string, fields: object = {}): object {
  return check(name, { path: "/none", action, action_timeout: "10m", recheck: "0", ...fields });
}

function results(world: OrderWorld, id: string) {
  return world.daemons[0]!.gcheck(`results ${id}`);
}

Deno.test("a batch expires behind the same repair and behind full slots, but not behind its serial", async () => {
  using world = new OrderWorld({ settings: { maxParallel: 2 } });
  await world.add("a");
  const first = await send(world, failing("one", "one 20000", { serial: "db" }));
  const same = await send(
    world,
    failing("one", "one 20000", { severity: "warning" }),
    "-expires 3s",
  );
  const serial = await send(world, failing("two", "two 10", { serial: "db" }), "-expires 3s");
  await send(world, failing("three", "three 20000"));
  const crowded = await send(world, failing("four", "four 10"), "-expires 3s");
  await world.pass(1_500);
  const waits = {
    [same]: `batch ${first}, which runs the same repair`,
    [serial]: `batch ${first}, which has the same serial`,
    [crowded]: "a free slot",
  };
  for (const [id, wait] of Object.entries(waits)) {
    assertStringIncludes(
      (await world.daemons[0]!.gcheck(`-output json results ${id}`)).stdout,
      wait,
    );
  }
  await world.pass(60_000);
  assertEquals(world.started("a"), ["one", "three", "two"]);
  for (const id of [same, crowded]) {
    const { status, stdout } = await results(world, id);
    assertStringIncludes(stdout, EXPIRED);
    assertEquals(status === 0, false);
  }
});

Deno.test("a batch that has begun, or that waits for its own actions, does not expire", async () => {
  using world = new OrderWorld({ settings: { maxParallel: 1 } });
  await world.add("a");
  await send(
    world,
    { ...failing("one", "one 9000"), ...failing("two", "two 9000") },
    "-expires 3s",
  );
  await world.pass(30_000);
  assertEquals(world.started("a"), ["one", "two"]);
});

Deno.test("a late member keeps a batch that waits for its order, unless -expires was given", async () => {
  using world = await OrderWorld.named(1, ["a", "b"]);
  const [a, b] = world.daemons;
  await world.until(b!.stop({ graceMs: 0 }), 10_000);
  const onlyB = { target: { nodes: ["b"] } };
  const stop = idIn(await world.send(a!, change("stop 500000", onlyB)));
  const typed = await send(world, failing("typed", "typed 10"), "-nodes b -expires 15m");
  await send(world, failing("start", "start 10"), "-nodes b");
  await world.pass(ACTIONS_EXPIRE_DEFAULT_MS - 100_000);
  await b!.start();
  await world.pass(30_000);
  const { stdout } = await a!.gcheck(`-output json results ${typed}`);
  assertStringIncludes(stdout, `the end of batch ${stop}`);
  await world.pass(500_000);
  assertEquals(world.started("b"), ["stop", "start"]);
  assertStringIncludes((await results(world, typed)).stdout, EXPIRED);
});

Deno.test("a copy that a short partition delays beyond the expiry does not run", async () => {
  using world = await OrderWorld.named(1, ["a", "b"]);
  world.partition([world.daemons[1]!]);
  await send(world, failing("brief", "brief 10"), "-expires 1s");
  await world.pass(2_500);
  world.heal();
  await world.pass(30_000);
  assertEquals([world.started("a"), world.started("b")], [["brief"], []]);
});

Deno.test("a batch expires behind the lock of a path, unless it only keeps its order without -expires", async () => {
  using world = await OrderWorld.named(1, ["a"]);
  const { machine } = world.daemons[0]!;
  const write = (content: string, flags = "") => {
    const file = { type: "file_equals", path: "/srv/motd", content, mode: "0644", repair: true };
    return send(world, { motd: { ...file, action_timeout: "1h" } }, flags);
  };
  const slowWrite = Promise.withResolvers<void>();
  machine.beforeOrder = () => slowWrite.promise;
  const first = await write("first");
  await write("second");
  const brief = await write("brief", "-expires 3s");
  await world.pass(1_500);
  assertStringIncludes(
    (await results(world, brief)).stdout,
    `${first} (checks.json), which changes the same path`,
  );
  await world.pass(ACTIONS_EXPIRE_DEFAULT_MS + 10_000);
  slowWrite.resolve();
  await world.pass(5_000);
  assertEquals(machine.folders.text("/srv/motd"), "second");
  const { status, stdout } = await results(world, brief);
  assertStringIncludes(stdout, EXPIRED);
  assertEquals(status === 0, false);
});

Deno.test("a batch expires behind a reboot, but a reboot does not expire behind a batch", async () => {
  using world = await OrderWorld.named(1, ["a"]);
  const [a] = world.daemons;
  await send(world, failing("long", "long 10000"));
  const reboot = (await a!.gcheck("reboot -no-wait -nodes a -expires 3s")).stdout.trim();
  await world.passUntil(() => a!.detached.started.size > 0, 15_000);
  const briefs = [
    await send(world, failing("action", "action 10"), "-expires 3s"),
    (await a!.gcheck("run -no-wait -expires 3s command 10")).stdout.trim(),
  ];
  await world.pass(1_500);
  for (const id of briefs) {
    assertStringIncludes((await results(world, id)).stdout, `of batch ${reboot}`);
  }
  await world.pass(2_000);
  assertEquals(world.started("a"), ["long"]);
  for (const id of briefs) {
    const { status, stdout } = await results(world, id);
    assertStringIncludes(stdout, EXPIRED);
    assertEquals(status === 0, false);
  }
});

Deno.test("the time for which a link has held a copy counts towards the deadline", async () => {
  using world = await OrderWorld.named(1, ["a", "b"]);
  await send(world, failing("one", "same 5500"), "-nodes b");
  await world.pass(100);
  world.partition([world.daemons[1]!]);
  const brief = await send(world, failing("two", "same 5500"), "-nodes b -expires 5s");
  await world.pass(900);
  world.heal();
  await world.pass(30_000);
  assertEquals(world.started("b"), ["same"]);
  assertStringIncludes((await results(world, brief)).stdout, EXPIRED);
});

Deno.test("a member that has just resumed runs a new batch, but none that has expired in its socket", async () => {
  using world = await OrderWorld.named(1, ["a", "b", "c"]);
  world.daemons[2]!.host.pause(16_000);
  await send(world, failing("old", "old 10"), "-expires 5s");
  await world.pass(17_000);
  await send(world, failing("new", "new 10"), "-expires 5s");
  await world.pass(1_000);
  assertEquals(world.started("c"), ["new"]);
  await world.pass(30_000);
  assertEquals(world.started("c"), ["new"]);
});
