/** Rules of alerts that the stories of the model do not reach. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import {
  encodeCriticals,
  encodeOutcomes,
  findingsOf,
} from "../../../../lib/model/views/outcomes.ts";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const listAlerts = ({ web }) => web.notifications.flatMap(({ alerts }) => alerts);

for (const restarts of [false, true]) {
  Deno.test(`each of 15 repairs is told once${restarts ? ", after a restart" : ""}`, async () => {
    using world = await DaemonWorld.of(1);
    const [n0] = world.daemons;
    const names = Array.from({ length: 15 }, (_, index) => `c${index + 10}`);
    if (!restarts) await world.add("sender", notifying());
    n0.break(...names);
    const checks = Object.assign({}, ...names.map((name) => repaired(name)));
    await n0.addSchedule("base", "-every 1m -nodes n0", checks);
    await world.passUntil(() => n0.machine.broken.size === 0, 300_000);
    await world.pass(5_000);
    if (restarts) {
      await n0.shutDown();
      await n0.start();
      await world.add("sender", notifying());
    }
    await world.pass(150_000);
    const told = listAlerts(world).filter(({ kind }) => kind === "repair");
    assertEquals(told.map(({ check }) => check).sort(), names);
  });
}

Deno.test("the last member that is up tells of a crash that is over before its update", async () => {
  using world = await DaemonWorld.of(3, { settings: { ...notifying(), notifyWaitMs: 20_000 } });
  const [, n1, n2] = world.daemons;
  await world.pass(10_000);
  n1.kill();
  await world.passUntil(() => listAlerts(world).length > 0, 120_000);
  n2.kill();
  await world.pass(50_000);
  await n2.start();
  await world.pass(150_000);
  const { reasons, past } = listAlerts(world)[1];
  const [, update, ...further] = world.web.take();
  assertMatch(update, /^\[CRITICAL, UPDATE] n1 has failed: meanwhile n2 did not answer for \d\ds /);
  assertEquals(further, []);
  assertEquals([reasons[0].nodes, past[0].nodes], [["n1"], ["n2"]]);
});

Deno.test("a match that has reached one sender holds for all, and the status says so", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, n1] = world.daemons;
  await n0.addSchedule("base", "-every 10s", check("a"));
  await n0.addSchedule("web", "-every 10s", check("b"));
  n0.break("a");
  await world.pass(60_000);
  const reload = async (daemon) => {
    daemon.settings = { ...daemon.settings, ...notifying({ match: { schedule: "web" } }) };
    await daemon.reload();
    await world.pass(60_000);
  };
  const status = async () => (await n0.gcheck("status")).stdout;
  await reload(n1);
  assertStringIncludes(await status(), "receiver ops has another match than on n1");
  for (const daemon of world.daemons) await reload(daemon);
  assert(!(await status()).includes("has another"));
  assertEquals(listAlerts(world).map(({ state }) => state), ["firing", "resolved"]);
});

Deno.test("a member without room for details still counts its failures apart", () => {
  const state = (check, status, more) => ({
    result: { check, outcome: { status } },
    runs: 3,
    ...more,
  });
  const checks = [
    state("steady", "fail", { flapping: false }),
    state("rising", "fail", { flapping: false, critical: { runs: 1, flapping: false } }),
    state("hovers", "pass", { flapping: true, critical: { runs: 0, flapping: false } }),
    state("swings", "warning", { flapping: true, critical: { runs: 0, flapping: true } }),
  ];
  const version = { hash: "v" };
  const info = { version, alertAfter: 2, checks: checks.map((it) => ({ name: it.result.check })) };
  const codes = { outcomes: encodeOutcomes(checks, 2), criticals: encodeCriticals(checks, 2) };
  const read = (run) =>
    findingsOf({ version, ...run }, info).findings
      .map((it) => [it.isCriticalLasting, it.isCriticalFlapping]);
  const expected = [[true, false], [false, false], [false, false], [true, true]];
  assertEquals(
    [read({ checks }), read({ checks: [], omitted: 4, ...codes })],
    [expected, expected],
  );
});
