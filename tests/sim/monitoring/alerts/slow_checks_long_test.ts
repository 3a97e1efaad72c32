/** Runs that last longer than their interval are no missed runs. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** Two members; each check on n1 takes `takesMs()`. */
async function slowWorld(takesMs) {
  const world = await DaemonWorld.of(2, { settings: { ...notifying(), maxParallel: 2 } });
  const { machine } = world.daemons[1];
  const fileStatus = machine.fileStatus.bind(machine);
  machine.fileStatus = async (path, call) => {
    await new Promise((resolve) => world.network.schedule.after(takesMs(), resolve));
    return fileStatus(path, call);
  };
  return world;
}

for (
  const [flags, timeout, takesMs] of [
    [["-every", "5s"], "30s", 28_000],
    [["-every", "1m"], "5m", 280_000],
    [["-cron", "* * * * *"], "5m", 280_000],
  ]
) {
  Deno.test(`a check that passes within ${timeout} pages nobody with ${flags.join(" ")}`, async () => {
    using world = await slowWorld(() => takesMs);
    const [n0] = world.daemons;
    await n0.addSchedule("base", flags, check("slow", { timeout }));
    await world.pass(2 * takesMs);
    for (let look = 0; look < 20; look++) {
      await world.pass(takesMs / 7);
      assertEquals((await n0.gcheck("status")).status, 0);
    }
    await n0.addSchedule("base", flags, check("slow", { timeout, title: "new" }));
    await world.pass(3 * takesMs);
    assertEquals(world.web.take(), []);
  });
}

Deno.test("a member that wakes from a pause has time for its slow run", async () => {
  using world = await slowWorld(() => 25_000);
  await world.daemons[0].addSchedule("base", "-every 1m", check("slow", { timeout: "30s" }));
  await world.pass(2 * MINUTE);
  await world.passUntil(
    () =>
      world.daemons[1].daemon.fleet.own().runs[0].atMs >
      world.daemons[1].host.clock.wallMs() - 30_000,
    2 * MINUTE,
  );
  world.daemons[1].host.pause(10 * MINUTE);
  await world.pass(13 * MINUTE);
  const kinds = world.web.notifications.flatMap(({ alerts }) => alerts).map(({ kind }) => kind);
  assertEquals(kinds, ["member_failed", "member_failed"]);
});

Deno.test("a check that hangs until its timeout is one alert, with that cause", async () => {
  let takesMs = 0;
  using world = await slowWorld(() => takesMs);
  await world.daemons[0].addSchedule("base", "-every 10s", check("slow"));
  await world.pass(MINUTE);
  takesMs = 60 * MINUTE;
  await world.pass(10 * MINUTE);
  const [first, ...further] = world.web.take();
  assertMatch(first, /^\[CRITICAL] base\/slow fails on n1: timed out/);
  assertEquals(further, []);
});

Deno.test("a run that waits in the queue is overdue once, and not in every run", async () => {
  let takesMs = 0;
  using world = await slowWorld(() => takesMs);
  const checks = Array.from({ length: 20 }, (_, index) => check(`c${index}`));
  await world.daemons[0].addSchedule("base", "-every 10s", Object.assign({}, ...checks));
  await world.daemons[0].addSchedule("other", "-every 10s", check("quick"));
  await world.pass(MINUTE);
  takesMs = 10_000;
  await world.pass(10 * MINUTE);
  const alerts = world.web.notifications.flatMap(({ alerts }) => alerts)
    .filter(({ schedule }) => schedule === "base");
  assertEquals(alerts.map(({ state }) => state), ["firing", "resolved"]);
  assertEquals(alerts[0].reasons[0].reason, "it has not run base in time");
});
