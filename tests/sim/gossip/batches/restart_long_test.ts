/** On whole daemons, a batch that has changed nothing outlives a stop or a crash, and nothing runs twice. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { OrderWorld } from "../../simulator/order_world.ts";

const ENDS = {
  stop: (world, member) => world.until(member.stop({ graceMs: 0 }), 10_000),
  crash: (world, member) => world.crash(member),
};

function failing(action, fields = {}) {
  const name = action.split(" ")[0];
  return check(name, { path: "/none", action, action_timeout: "10m", recheck: "0", ...fields });
}

/** The origin `a`, and the member `b`, which runs the batches and has one slot. */
async function makeWorld() {
  const world = new OrderWorld({ settings: { maxParallel: 1 } });
  const [a, b] = [await world.add("a"), await world.add("b")];
  await world.pass(5_000);
  const send = async (line, file = {}) =>
    (await a.gcheck(`-no-wait -nodes b ${line}`, { file })).stdout.trim();
  const results = async (id) => (await a.gcheck(`results ${id}`)).stdout;
  return { world, b, send, results };
}

for (const [name, end] of Object.entries(ENDS)) {
  Deno.test(`commands that wait for a slot run once after a ${name}, in their order`, async () => {
    const { world, b, send, results } = await makeWorld();
    using _ = world;
    const names = Array.from({ length: 7 }, (_, index) => `c${index}`);
    const ids = [];
    for (const each of names) ids.push(await send(`run -kill-after 1m ${each} 20000`));
    await world.pass(100);
    assertEquals(world.started("b"), names.slice(0, 5));
    await end(world, b);
    await b.start();
    await world.passUntil(() => world.started("b").length > 5, 20_000);
    world.crash(b);
    await b.start();
    await world.pass(60_000);
    assertEquals(world.started("b"), names);
    assertStringIncludes(await results(ids[5]), "the command may have run");
  });

  Deno.test(`an action that waits for its serial runs after a ${name}, unless its batch has begun`, async () => {
    const { world, b, send, results } = await makeWorld();
    using _ = world;
    const serial = { serial: "db" };
    await send("check f.json", failing("holder 500000", serial));
    const waiter = await send("check f.json", failing("waiter 10", serial));
    const brief = await send("check f.json -expires 1s", failing("brief 10", serial));
    const begun = await send("check f.json", {
      test: { type: "command", command: "test 10" },
      ...failing("second 10", serial),
    });
    await world.pass(2_000);
    await end(world, b);
    await b.start();
    await world.pass(30_000);
    assertEquals(world.started("b"), ["holder", "test", "waiter"]);
    assertStringIncludes(await results(waiter), "exit 0");
    assertStringIncludes(await results(begun), "it was waiting for its turn");
    assertStringIncludes(await results(brief), name === "stop" ? "is stopping" : "expired");
  });

  Deno.test(`a reboot that waits for a change does not start after a ${name}`, async () => {
    const { world, b, send } = await makeWorld();
    using _ = world;
    await send("check f.json", failing("holder 500000"));
    await send("reboot");
    await world.pass(2_000);
    await end(world, b);
    await b.start();
    await world.pass(30_000);
    assertEquals(b.detached.started.size, 0);
  });
}

Deno.test("a restart of the origin does not start an ended roll-out on a member that was down", async () => {
  const { world, b, results } = await makeWorld();
  using _ = world;
  const [a] = world.daemons;
  b.kill();
  await world.pass(30_000);
  const file = failing("release 10");
  const id = (await a.gcheck("-no-wait -batch-size 1 -max-failures 1 check f.json", { file }))
    .stdout.trim();
  await world.pass(5_000);
  await b.start();
  await world.pass(10_000);
  await ENDS.stop(world, a);
  await a.start();
  await world.pass(30_000);
  assertEquals([world.started("a").length, world.started("b").length], [1, 0]);
  assertStringIncludes(await results(id), "unreached, failed (1): b\n");
});
