/** Slow voters must not cause more work. */
import { assertEquals, assertLessOrEqual } from "@std/assert";
import { END } from "../../../../lib/operations/schedules/lease_calls.ts";
import { DaemonWorld, mostAtOnce } from "../../simulator/daemons.ts";

Deno.test("releases do not pile up while the voters answer too late", async () => {
  using world = await DaemonWorld.of(5);
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 3s -max-repairing 1");
  await world.pass(10_000);
  let releases = 0;
  const call = n0.daemon.calls.call;
  // The voters handle each call, but its answer misses the deadline.
  n0.daemon.calls.call = async (to, method, ...rest) => {
    const answer = await call(to, method, ...rest);
    if (to === n0.name || method.name.split(".")[0] !== END.name.split(".")[0]) return answer;
    if (method === END) releases++;
    await new Promise((resolve) => world.operator.after(5_000, resolve));
    return { ok: false, failure: "unanswered" };
  };
  n0.break("motd");
  await world.pass(540_000);
  releases = 0;
  await world.pass(60_000);
  // One call at a time for each of four voters.
  assertLessOrEqual(releases, 4 * 13);
  assertLessOrEqual(n0.stored("schedules.leases").records, 10);
  n0.daemon.calls.call = call;
  await world.pass(45_000);
  assertEquals([world.repairs.length, n0.stored("schedules.leases").records], [1, 0]);
});

Deno.test("slow members keep the concurrency limit, and finish their repairs afterwards", async () => {
  using world = await DaemonWorld.of(5);
  await world.daemons[0].addSchedule("base", "-every 3s -max-repairing 1");
  await world.pass(10_000);
  const recoveries = world.daemons.map((daemon, index) => {
    daemon.break("motd");
    return daemon.slowDown({ stallMs: 5_000 + 700 * index, runMs: 300 });
  });
  await world.pass(300_000);
  for (const recover of recoveries) recover();
  await world.pass(90_000);
  assertEquals([world.repairs.length, mostAtOnce(world.repairs)], [5, 1]);
  for (const daemon of world.daemons) assertEquals(daemon.stored("schedules.leases").records, 0);
});
