/** Senders that lack CPU time put critical alerts first, and lose no warning. */
import { assertEquals, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import { LEASE } from "../../../../lib/operations/schedules/lease_calls.ts";
import { CHECKS, PUBLISH } from "../../../../lib/monitoring/collectors/methods.ts";
import { DaemonWorld, notifying } from "../../simulator/daemons.ts";

const makeAudit = (length: number) =>
  Object.fromEntries(Array.from({ length }, (_, index) => [
    `control_${index}`,
    { type: "file_exists", path: `/etc/${"x".repeat(150)}/${index}`, severity: "warning" },
  ]));
const SHOP = { up: { type: "file_exists", path: "/etc/shop" } };

/** Slows all daemons down. The returned function ends that. */
async function starve(world) {
  const ends = world.daemons.map((each) => each.slowDown({ stallMs: 600, runMs: 100 }));
  await world.pass(30_000);
  return () => ends.forEach((end) => end());
}

Deno.test("a flood of warnings is one alert until the senders have recovered", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0] = world.daemons;
  const recover = await starve(world);
  await n0.addSchedule("audit", "-every 1m", { ...makeAudit(121), ...SHOP });
  await n0.gcheck("silence add -check audit/control_120 -for 1h");
  await n0.addSchedule("few", "-every 1m -alert-after 1", makeAudit(1));
  await world.pass(180_000);
  const list = (state: string) =>
    world.web.notifications.flatMap(({ alerts }) => alerts).filter((each) => each.state === state)
      .map(({ kind, schedule, check }) => `${schedule}/${check ?? kind}`).sort();
  assertEquals(list("firing"), ["audit/overflow", "audit/up", "few/control_0"]);
  assertMatch(world.web.notifications.map(({ text }) => text).join(), /control_\d+, and \d+ more/);
  recover();
  await world.pass(300_000);
  assertEquals([list("firing").length, new Set(list("firing")).size], [123, 123]);
  assertEquals(list("resolved"), ["audit/overflow"]);
  await starve(world);
  await world.pass(120_000);
  assertEquals([list("firing").length, list("resolved").length], [123, 1]);
});

Deno.test("a silence does not resolve a flood that a receiver has heard of", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const recover = await starve(world);
  await world.daemons[0].addSchedule("audit", "-every 1m -alert-after 1", makeAudit(100));
  await world.pass(120_000);
  assertMatch(world.web.take().join(), /too many alerts/);
  await world.daemons[0].gcheck("silence add -check audit/control_7 -for 1h");
  recover();
  await world.pass(400_000);
  assertNotMatch(world.web.take().join(), /RESOLVED|ENDED/);
});

Deno.test("slow members send small summaries, and status still has every reason", async () => {
  using world = await DaemonWorld.of(3);
  const [n0] = world.daemons;
  await n0.addSchedule("audit", "-every 1m -alert-after 1", makeAudit(120));
  await starve(world);
  await world.pass(60_000);
  await n0.gcheck("status");
  const [{ call }, sizes, fetched] = [n0.daemon.calls, [], []];
  n0.daemon.calls.call = (to, method, request, ...rest) => {
    if (method === PUBLISH) sizes.push(request.summary.length);
    if (method === CHECKS) fetched.push(to);
    return call(to, method, request, ...rest);
  };
  await n0.addSchedule("shop", "-every 10s", SHOP);
  await world.pass(150_000);
  const { stdout } = await n0.gcheck("status -output json");
  assertEquals(stdout.match(/x\/\d+ does not exist/g).length, 360);
  assertEquals([fetched, sizes.length > 0], [[], true]);
  assertLess(Math.max(...sizes), 2_000);
});

Deno.test("a slow member asks less often for a lease, and the wait alerts if it lasts", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 3s -max-repairing 1");
  await starve(world);
  const { call } = n0.daemon.calls;
  let requests = 0;
  n0.daemon.calls.call = async (to, method, ...rest) => {
    if (method !== LEASE) return call(to, method, ...rest);
    if (to === n0.name) requests++;
    await new Promise((resolve) => world.operator.after(2_000, resolve));
    return { ok: false, failure: "unanswered" };
  };
  n0.break("motd");
  await world.pass(240_000);
  assertLess(requests, 30);
  const first = world.web.take().join();
  assertMatch(first, /CRITICAL.*motd/);
  assertNotMatch(first, /no lease/);
  await world.pass(120_000);
  assertMatch(world.web.take().join(), /no lease/);
  n0.daemon.calls.call = call;
  await world.pass(60_000);
  assertEquals(world.repairs.length, 1);
});

Deno.test("a slow sender takes over a critical alert first, and a warning later", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  await starve(world);
  let first;
  world.web.respond = ({ body }) => {
    const { sender } = JSON.parse(body || "{}");
    first ??= sender;
    return { status: sender && sender === first ? 503 : 200 };
  };
  await world.daemons[0].addSchedule("base", "-every 5s", { ...makeAudit(1), ...SHOP });
  await world.pass(90_000);
  assertEquals(world.web.take().join().match(/base\/\w+/g), ["base/up"]);
  await world.pass(120_000);
  assertEquals(world.web.take().join().match(/base\/\w+/g), ["base/control_0"]);
});
