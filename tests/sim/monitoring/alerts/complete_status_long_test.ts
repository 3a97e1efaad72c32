/** Every failure is in the status and is told, however many there are and whoever is cut off. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

function audit(length, fields = {}) {
  const names = Array.from({ length }, (_, index) => `rule_${index}`);
  const title = "Ensure that this control of the hardening guide is configured";
  return {
    names,
    file: Object.assign({}, ...names.map((name) => check(name, { title, ...fields }))),
  };
}

const alertsOf = (world) => world.web.notifications.splice(0).flatMap(({ alerts }) => alerts);

Deno.test("an audit crowds out neither another schedule nor its own last check", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  const { names, file } = audit(600);
  n1.break(...names.slice(0, -1));
  await n0.addSchedule("audit", "-every 1m -alert-after 1", file);
  await n0.addSchedule("shop", "-every 10s", check("front"));
  await world.pass(MINUTE);
  const first = alertsOf(world);
  assertEquals(first.filter(({ kind }) => kind === "check").length, 400);
  assertMatch(first.at(-1).reasons[0].reason, /^199 further alerts/);
  const reasons = first.slice(0, -1).map(({ reasons }) => reasons[0].reason);
  assertEquals(reasons.filter((reason) => !reason.includes("does not exist")), []);

  n1.break("front", "rule_599");
  await world.pass(2.5 * MINUTE);
  const told = world.web.notifications.map(({ text }) => text).join("\n");
  assertStringIncludes(told, "[CRITICAL] shop/front fails on n1: /checks/front does not");
  assertMatch(told, /audit has too many alerts to list, on n1: 1 further .*: rule_599/);

  const { results } = JSON.parse((await n0.gcheck("status -output json")).stdout).nodes[1];
  assertEquals(results.filter(({ reason }) => reason.includes("does not exist")).length, 601);
  assertStringIncludes((await n0.gcheck("status -output junit")).stdout, 'failures="601"');
  assertEquals((await n0.gcheck("status -output tap")).stdout.match(/^not ok/gm).length, 601);

  alertsOf(world);
  n1.fix("front", ...names);
  await world.pass(2 * MINUTE);
  const resolved = alertsOf(world).filter(({ state, ended }) => state === "resolved" && !ended);
  assertEquals(resolved.length, 402);
});

Deno.test("the outcomes of a member that cannot be asked are all known", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const { names, file } = audit(400);
  const broken = names.filter(() => world.random.next() < 0.8);
  n1.break(...broken);
  await n0.addSchedule("audit", "-every 1h", file);
  await world.pass(10_000);
  n1.kill();
  await world.pass(MINUTE);
  const { results, stale } = JSON.parse((await n0.gcheck("status -output json")).stdout).nodes[1];
  assert(stale);
  assertEquals(results.length, names.length);
  assertEquals(results.filter(({ status }) => status === "fail").map(({ check }) => check), broken);
});

Deno.test("a member that reaches one other member has its failure in the status", async () => {
  using world = await DaemonWorld.of(6);
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 2s", check("disk"));
  await world.pass(10_000);
  const { collectors } = await n0.status();
  const [cut, relay] = world.daemons.filter(({ name }) => !collectors.includes(name));
  const others = world.daemons.filter((each) => each !== cut && each !== relay);
  for (const { host } of others) {
    world.network.cut(cut.host.address, host.address);
    world.network.cut(host.address, cut.host.address);
  }
  await world.pass(5_000);
  cut.break("disk");
  for (const reader of [others[0], relay]) {
    await world.passUntil(
      async () => {
        const { runs } = (await reader.status()).members.find(({ name }) => name === cut.name);
        return runs[0].counts.fail === 1;
      },
      30_000,
      1_000,
    );
  }
});
