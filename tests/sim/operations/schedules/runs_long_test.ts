import { assert, assertEquals, assertMatch } from "@std/assert";
import { BOOTED_UPTIME_MS } from "../../../../lib/operations/schedules/boot.ts";
import { BOOT_WAIT_MS } from "../../../../lib/operations/schedules/timing.ts";
import { check, DaemonWorld, mostAtOnce, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const slow = (name, fields = {}) => repaired(name, { action_timeout: "1h", ...fields });
const repairsOf = (world) => world.repairs.map(({ check }) => check);
const own = (node) => node.daemon.fleet.own();
const stateOf = (node, name) =>
  own(node).runs[0].checks.find(({ result }) => result.check === name);
const outcomes = (node) => own(node).runs[0].checks.map(({ result }) => result.outcome.status);

/** One member, on which the repair of `cache` has started and takes ten minutes. */
async function repairing(file, flags = "-every 10s") {
  const world = await DaemonWorld.of(1, { settings: notifying() });
  const [node] = world.daemons;
  await node.addSchedule("base", flags, file);
  node.machine.repairMs = () => world.repairs.length === 1 ? 10 * MINUTE : 1_000;
  node.break("cache");
  await world.passUntil(() => world.repairs.length === 1, MINUTE);
  return world;
}

Deno.test("during a slow repair the other checks fail, alert, recover and are repaired", async () => {
  const file = { ...slow("cache"), ...check("disk"), ...repaired("motd") };
  using world = await repairing(file, "-every 10s -max-repairing 1");
  const [node] = world.daemons;
  node.break("disk");
  await world.pass(MINUTE);
  assertMatch(world.web.take().join(), /^\[CRITICAL\] base\/disk fails[^,]*$/);
  node.fix("disk");
  await world.pass(2 * MINUTE);
  assertMatch(world.web.take().join(), /RESOLVED.*base\/disk/);
  node.break("motd");
  await world.pass(MINUTE);
  assertEquals([repairsOf(world), outcomes(node)], [["cache", "motd"], ["fail", "pass", "pass"]]);
  await world.pass(7 * MINUTE);
  assertEquals([repairsOf(world), outcomes(node)], [["cache", "motd"], ["pass", "pass", "pass"]]);
  const { events } = await node.history({ check: "base/cache" });
  assertEquals([events.map(({ type }) => type), stateOf(node, "cache").repairs], [["repair"], 1]);
});

Deno.test("a run does not keep a failure to itself until its repair has ended", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  node.machine.repairMs = () => 10 * MINUTE;
  node.break("cache", "disk");
  await node.addSchedule("base", "-every 24h", { ...slow("cache"), ...check("disk") });
  await world.pass(5_000);
  assertEquals(outcomes(node), ["fail", "fail"]);
  await world.pass(10 * MINUTE);
  assertEquals([outcomes(node), stateOf(node, "disk").runs], [["repaired", "fail"], 1]);
});

Deno.test("a dependent waits for a slow repair; the next in a serial is watched meanwhile", async () => {
  using world = await repairing({
    ...slow("cache", { serial: "apt" }),
    ...repaired("app", { depends_on: ["cache"] }),
    ...repaired("motd", { serial: "apt" }),
  });
  const [node] = world.daemons;
  node.break("app", "motd");
  await world.pass(2 * MINUTE);
  assertEquals([repairsOf(world), outcomes(node)], [["cache"], ["fail", "skipped", "fail"]]);
  assertMatch(world.web.take().join(), /^\[CRITICAL\] base\/motd fails[^,]*$/);
  await world.pass(9 * MINUTE);
  assertEquals(repairsOf(world).sort(), ["app", "cache", "motd"]);
});

Deno.test("a check is not repaired if a dependency has failed while it waited", async () => {
  const app = repaired("app", { depends_on: ["disk", "cache"] });
  using world = await repairing({ ...check("disk"), ...slow("cache"), ...app });
  await world.pass(MINUTE);
  world.daemons[0].break("disk", "app");
  await world.pass(11 * MINUTE);
  assertEquals(repairsOf(world), ["cache"]);
});

Deno.test("a new version runs during a slow repair, and decides its check after it", async () => {
  using world = await repairing(slow("cache"));
  const [node] = world.daemons;
  const changed = slow("cache", { action: "repair other" });
  await node.addSchedule("base", "-every 24h", { ...check("disk"), ...changed });
  await world.pass(MINUTE);
  assertEquals([repairsOf(world), outcomes(node)], [["cache"], ["pass", "fail"]]);
  await world.pass(10 * MINUTE);
  assertEquals([repairsOf(world), outcomes(node)], [["cache"], ["pass", "pass"]]);
});

Deno.test("overlapping runs keep -max-repairing, and no repair overlaps itself", async () => {
  using world = await DaemonWorld.of(4);
  const names = ["a", "b", "c"];
  const file = Object.assign({}, ...names.map((name) => slow(name)));
  await world.daemons[0].addSchedule("base", "-every 2s -max-repairing 1 -max-repairs 100", file);
  const pick = (items) => items[Math.floor(world.random.next() * items.length)];
  for (const { machine } of world.daemons) machine.repairMs = () => pick([100, 3_000, 15_000]);
  for (let step = 0; step < 40; step++) {
    pick(world.daemons).break(pick(names));
    await world.pass(3_000);
  }
  await world.passUntil(() => world.daemons.every((d) => d.machine.broken.size === 0), 5 * MINUTE);
  assertEquals(mostAtOnce(world.repairs), 1);
  for (const same of Map.groupBy(world.repairs, ({ node, check }) => node + check).values()) {
    assert(same.every(({ startMs }, index) => index === 0 || startMs >= same[index - 1].endMs));
  }
});

Deno.test("a repair that could not start counts for no repair limit, and shows why", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  await node.addSchedule("base", "-every 10s -max-repairs 1");
  node.disk.failure = () => "full";
  node.break("motd");
  await world.pass(5 * MINUTE);
  assertMatch(stateOf(node, "motd").result.action.end.reason, /could not record the start.*full/);
  node.disk.failure = () => undefined;
  await world.pass(11_000);
  assertEquals(repairsOf(world), ["motd"]);
});

/** One member with a schedule, which boots while `motd` is broken. */
async function rebooted(flags, prepare) {
  const world = await DaemonWorld.of(1, { settings: notifying() });
  const [node] = world.daemons;
  await node.addSchedule("base", flags);
  await node.gcheck("schedule run base");
  await world.pass(5_000);
  await node.shutDown();
  prepare(node.machine);
  node.break("motd");
  await node.start();
  return world;
}
const systemd = (state) => (machine) => machine.inspections.set("is-system-running", `${state}\n`);

Deno.test("after a boot a schedule runs at once, and repairs and alerts when systemd is done", async () => {
  using world = await rebooted("-every 24h -alert-after 1", systemd("starting"));
  const [node] = world.daemons;
  assertEquals([own(node).runs, own(node).waiting], [[], ["base"]]);
  await world.pass(3 * MINUTE);
  assertMatch(
    stateOf(node, "motd").result.action.end.reason,
    /^held: the machine is still booting/,
  );
  assertEquals([world.repairs, world.web.take()], [[], []]);
  systemd("degraded")(node.machine);
  await world.pass(5_000);
  assertEquals(outcomes(node), ["repaired"]);
});

Deno.test("the wait for a boot is bounded, with systemd and without", async () => {
  const uptime = (machine) => machine.kernelTexts.set("/proc/uptime", "20.00 5.00\n");
  const waits = [[systemd("starting"), BOOT_WAIT_MS], [uptime, BOOTED_UPTIME_MS - 20_000]];
  for (const [prepare, waitMs] of waits) {
    using world = await rebooted("-every 24h", prepare);
    await world.pass(waitMs - 1_000);
    assertEquals(world.repairs, []);
    await world.pass(2_000);
    assertEquals(repairsOf(world), ["motd"]);
  }
});

Deno.test("after a boot a cron schedule has no result until it runs; a restart keeps one", async () => {
  using world = await rebooted(["-cron", "30 4 29 2 *"], systemd("running"));
  const [node] = world.daemons;
  const standingAfterRestart = async () => {
    await world.pass(10_000);
    await world.until(node.stop({ graceMs: 0 }), MINUTE);
    await node.start();
    return (await node.status()).members[0].standing;
  };
  assertEquals([await standingAfterRestart(), world.repairs], ["unknown", []]);
  await node.gcheck("schedule run base");
  assertEquals(await standingAfterRestart(), "ok");
});

Deno.test("the command of a check is audited once for a version, also over a restart", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  node.machine.runShell = (_, { id }) =>
    Promise.resolve({
      end: { type: "exited", code: 0 },
      output: "",
      droppedBytes: 0,
      errors: { output: `${id}\n` },
    });
  const file = { a: { type: "command", command: "true" }, b: { type: "command", command: "true" } };
  for (const every of ["10s", "5s"]) {
    await node.addSchedule("base", `-every ${every}`, file);
    await world.pass(MINUTE);
    await world.until(node.stop({ graceMs: 0 }), MINUTE);
    await node.start();
    await world.pass(MINUTE);
  }
  const commands = node.audit.filter(({ event }) => event === "command_started");
  assertEquals(commands.map(({ check, version }) => check + version), ["a1", "b1", "a2", "b2"]);
});

Deno.test("the dependent of a flapping check does not flap", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const file = { ...check("disk"), ...check("app", { depends_on: ["disk"] }) };
  await node.addSchedule("base", "-every 10s", file);
  for (let run = 0; run < 10; run++) {
    node[run % 2 ? "fix" : "break"]("disk");
    await world.pass(10_000);
  }
  assertEquals(own(node).runs[0].checks.map(({ flapping }) => flapping), [true, false]);
});

Deno.test("by default, runs that are over ten minutes apart alert at their first failure", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const expected = [
    [["-every", "10m"], 2],
    [["-every", "11m"], 1],
    [["-every", "24h", "-alert-after", "2"], 2],
    [["-cron", "*/10 * * * *", "-time-zone", "Europe/Berlin"], 2],
    [["-cron", "0,5,10,50 * * * *"], 1],
    [["-cron", "* 0-22 * * *"], 1],
    [["-cron", "* * * * 1-5"], 1],
    [["-cron", "* * * 1-11 *"], 1],
  ];
  for (const [flags, alertAfter] of expected) {
    await node.addSchedule("base", flags);
    assertEquals(node.daemon.schedules.list()[0].alertAfter, alertAfter, flags.join(" "));
  }
});
