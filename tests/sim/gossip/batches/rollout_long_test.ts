/** Roll-outs of whole daemons: growing stages, delays, pause and resume. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { Reply } from "../../../../lib/daemon/api/protocol.ts";
import type { RolloutOptions } from "../../../../lib/model/progress.ts";
import { change, idIn, OrderWorld } from "../../simulator/order_world.ts";

const NAMES = ["a", "b", "c", "d", "e"];
const ONE = { type: "count", count: 1 } as const;

async function start(world: OrderWorld, action: string, rollout: RolloutOptions): Promise<string> {
  const request = { ...change(action, { wait: false, recheckMs: 1 }), rollout };
  return idIn(await world.send(world.daemons[0]!, request));
}

function startTimes(world: OrderWorld): number[] {
  return [...world.runs.values()].flat().map(({ startMs }) => startMs).sort((a, b) => a - b);
}

async function standing(world: OrderWorld, batchId: string) {
  const replies = await world.send(world.daemons[0]!, { type: "results", batchId });
  return replies.findLast((reply) => reply.type === "state")?.state.rollout;
}

function errorIn([reply]: readonly Reply[]): string {
  assert(reply?.type === "error");
  return reply.message;
}

Deno.test("stages grow, the last size repeats, and a delay separates them", async () => {
  using world = await OrderWorld.named(1, NAMES);
  const size = { type: "percent", percent: 40 } as const;
  const id = await start(world, "fix 1000", {
    firstSizes: [ONE],
    size,
    maxFailures: 0,
    delayMs: 9_000,
  });
  await world.pass(30_000);
  const times = startTimes(world);
  assertEquals(times.map((ms) => Math.round((ms - times[0]!) / 1_000)), [0, 10, 10, 20, 20]);
  assertEquals(await standing(world, id), {
    stage: 3,
    stages: 3,
    failures: 0,
    maxFailures: 0,
    stopped: false,
  });
  const tooLong = { ...change("fix 1"), rollout: { size: ONE, maxFailures: 0, delayMs: 300_000 } };
  assertStringIncludes(errorIn(await world.send(world.daemons[0]!, tooLong)), "raise -expires");
});

Deno.test("a pause lets running members finish and survives a crash; resume runs each member once", async () => {
  using world = await OrderWorld.named(2, NAMES);
  const origin = world.daemons[0]!;
  const batchId = await start(world, "fix 2000", { size: ONE, maxFailures: 0, delayMs: 5_000 });
  await world.pass(500);
  assertEquals(await world.send(world.daemons[1]!, { type: "pause", batchId }), [{ type: "done" }]);
  await world.pass(10_000);
  world.crash(origin);
  await origin.start();
  await world.pass(20_000);
  assertEquals(startTimes(world).length, 1);
  const paused = { stage: 1, stages: 5, failures: 0, maxFailures: 0, stopped: true, paused: true };
  assertEquals(await standing(world, batchId), paused);

  // The second pause comes during the delay before the third stage.
  await world.send(origin, { type: "resume", batchId });
  await world.pass(4_000);
  await world.send(origin, { type: "pause", batchId });
  await world.pass(20_000);
  assertEquals(await standing(world, batchId), { ...paused, stage: 2 });
  assertEquals(startTimes(world).length, 2);

  await world.send(origin, { type: "resume", batchId });
  await world.pass(30_000);
  assertEquals(NAMES.map((name) => world.started(name)), NAMES.map(() => ["fix"]));
  assertStringIncludes(
    errorIn(await world.send(origin, { type: "resume", batchId })),
    "skipped no member",
  );
});

Deno.test("a resumed roll-out stops again after further failures, and a cancelled one stays so", async () => {
  using world = await OrderWorld.named(3, NAMES);
  const origin = world.daemons[0]!;
  const batchId = await start(world, "broken 100", {
    size: ONE,
    maxFailures: 0,
    maxFailuresPercent: 39,
  });
  await world.pass(5_000);
  const stopped = { stage: 2, stages: 5, failures: 2, maxFailures: 1, stopped: true };
  assertEquals(await standing(world, batchId), stopped);
  await world.send(origin, { type: "resume", batchId });
  await world.pass(5_000);
  assertEquals(await standing(world, batchId), { ...stopped, stage: 4 });
  await world.send(origin, { type: "cancel", batchId });
  assertStringIncludes(errorIn(await world.send(origin, { type: "resume", batchId })), "cancelled");
  assertEquals(startTimes(world).length, 4);
});

Deno.test("a cancellation during a delay starts no further member", async () => {
  using world = await OrderWorld.named(4, NAMES.slice(0, 3));
  const batchId = await start(world, "fix 100", { size: ONE, maxFailures: 0, delayMs: 60_000 });
  await world.pass(5_000);
  await world.send(world.daemons[1]!, { type: "cancel", batchId });
  await world.until(world.daemons[0]!.ask({ type: "results", batchId, wait: true }), 1_000);
  await world.pass(60_000);
  assertEquals(startTimes(world).length, 1);
});

for (const returns of [true, false]) {
  const title = returns
    ? "goes on after all members have restarted"
    : "stops at a member that is still down";
  Deno.test(`a roll-out that waits in its delay ${title}`, async () => {
    using world = await OrderWorld.named(5, NAMES.slice(0, 4));
    const batchId = await start(world, "fix 100", { size: ONE, maxFailures: 0, delayMs: 60_000 });
    await world.pass(5_000);
    for (const daemon of world.daemons.slice(returns ? 0 : 1).reverse()) {
      await world.until(daemon.stop({ graceMs: 0 }), 20_000);
      await world.pass(3_000);
      if (returns) await daemon.start();
      await world.pass(3_000);
    }
    await world.pass(200_000);
    assertEquals((await standing(world, batchId)).failures, returns ? 0 : 1);
    if (returns) assertEquals(startTimes(world).length, 4);
  });
}
