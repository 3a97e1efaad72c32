import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";
import { WorldPackages } from "../../simulator/packages.ts";

const MINUTE = 60_000;
const send = async (origin, line) => (await origin.gcheck(`-no-wait ${line}`)).stdout.trim();
const results = async (origin, id) => (await origin.gcheck(`results ${id}`)).stdout;
const reboots = ({ detached }) =>
  [...detached.started].filter(([, { command }]) => command === "reboot").map(([id]) => id);

/** Two daemons, of which the second has a new kernel to install. */
async function patchedWorld(options = {}) {
  const world = await DaemonWorld.of(2, options);
  const [, packages] = world.daemons.map((each) => new WorldPackages(each, world.network.schedule));
  Object.assign(packages, { published: ["kernel"], upgradeMs: MINUTE });
  const [origin, member] = world.daemons;
  /** Waits for the reboot command, and reboots the member. */
  const reboot = async () => {
    await world.passUntil(() => reboots(member).length > 0, 2 * MINUTE);
    assert(!packages.isUpgrading);
    member.machine.inspections.set("600", "down\n").set("300", "down\n");
    member.detached.end(reboots(member)[0]);
    await world.pass(1_000);
    await member.shutDown();
    member.machine.inspections.clear();
    await member.start();
    await world.pass(20_000);
  };
  return { world, origin, member, packages, reboot };
}

Deno.test("patch reboots in the same drain after a restart, and drains only for a change", async () => {
  for (const stop of [(each) => each.stop({ graceMs: 0 }), (each) => each.kill()]) {
    const { world, origin, member, packages, reboot } = await patchedWorld();
    using _ = world;
    await origin.addSchedule("web", "-every 1h", check("nginx"));
    const batch = await send(origin, "patch -nodes * -reboot -drain 2s -healthy web");
    await world.passUntil(() => packages.isUpgrading, MINUTE);
    await world.until(Promise.resolve(stop(member)), MINUTE);
    await member.start();
    await reboot();
    assertMatch(await results(origin, batch), /n1:\n {2}\| kernel 1 -> 2\n[^]*PASS {2}2 nodes/);
    const drains = ({ logged }) => logged.filter(({ event }) => event === "drain_started").length;
    assertEquals([packages.upgrades.length, reboots(member).length], [1, 1]);
    assertEquals([drains(origin), drains(member)], [0, 1]);
  }
});

Deno.test("the origin shows that a member changes, and then that it reboots", async () => {
  const { world, origin, member, packages } = await patchedWorld();
  using _ = world;
  const batch = await send(origin, "patch -reboot -nodes n1");
  for (
    const [phase, hasBegun] of [
      ["changing", () => packages.isUpgrading],
      ["rebooting", () => reboots(member).length > 0],
    ]
  ) {
    await world.passUntil(hasBegun, 2 * MINUTE);
    await world.pass(2_000);
    assertEquals(JSON.parse(await results(origin, `${batch} -output json`)).nodes[0].phase, phase);
  }
});

Deno.test("a reboot in the middle of a patch waits, and serves for both", async () => {
  const { world, origin, member, packages, reboot } = await patchedWorld();
  using _ = world;
  const patch = await send(origin, "patch -reboot -nodes n1");
  await world.passUntil(() => packages.isUpgrading, MINUTE);
  const other = await send(origin, "reboot -nodes n1");
  await world.pass(5_000);
  assertMatch(await results(origin, other), RegExp(`waiting for the change .* batch ${patch}`));
  await reboot();
  for (const batch of [patch, other]) assertMatch(await results(origin, batch), /PASS/);
  assertEquals(reboots(member).length, 1);
});

Deno.test("the origin waits for a long upgrade, but only minutes for a host that died in it", async () => {
  const { world, origin, member, packages } = await patchedWorld();
  using _ = world;
  packages.upgradeMs = 60 * MINUTE;
  const batch = await send(origin, "patch -nodes n1");
  await world.pass(12 * MINUTE);
  member.cutPower();
  await world.pass(2 * MINUTE);
  assertMatch(await results(origin, batch), /running a detached action/);
  await world.pass(10 * MINUTE);
  assertMatch(await results(origin, batch), /unreached/);
});

Deno.test("a weekly schedule reboots after an upgrade that has restarted the daemon", async () => {
  const { world, origin, member, packages, reboot } = await patchedWorld();
  using _ = world;
  await origin.addSchedule("weekly", "-cron @weekly -max-repairing 1", {
    updates: { type: "updates", pending: 0, repair: true },
    kernel: { type: "reboot_required", action: "reboot", detach: true, depends_on: ["updates"] },
  });
  await origin.gcheck("schedule run weekly");
  await world.passUntil(() => packages.isUpgrading, MINUTE);
  await member.start();
  await reboot();
  const { status, stdout } = await origin.gcheck("status");
  assertEquals(status, 0, stdout);
});

Deno.test("a repair before a reboot is told once, also if a drain has held its alert", async () => {
  for (const flags of ["-max-repairing 1", "-drain 2s -healthy web"]) {
    const { world, origin, reboot } = await patchedWorld({ settings: notifying() });
    using _ = world;
    await origin.addSchedule("web", "-every 1h", check("nginx"));
    await origin.addSchedule("weekly", `-cron @weekly ${flags}`, {
      updates: { type: "updates", pending: 0, repair: true },
      kernel: { type: "reboot_required", action: "reboot", detach: true, depends_on: ["updates"] },
    });
    await origin.gcheck("schedule run weekly");
    await reboot();
    await world.pass(4 * MINUTE);
    const told = world.web.take().join().match(/\w+(?= ran its repair)/g);
    assertEquals(told?.sort(), ["kernel", "updates"], flags);
  }
});

Deno.test("the status says what the reboot of a schedule waits for", async () => {
  const { world, origin, member } = await patchedWorld();
  using _ = world;
  await send(origin, "patch -nodes n1");
  await world.pass(2 * MINUTE);
  member.machine.inspections.set("package-lock", "dpkg (pid 9)\n");
  const kernel = { type: "reboot_required", action: "reboot" };
  await origin.addSchedule("reboots", "-every 20s", { kernel });
  await world.pass(MINUTE);
  assertMatch((await origin.gcheck("-v status")).stdout, /held: waiting for .* dpkg \(pid 9\)/);
  assertEquals(member.actions, []);
});

Deno.test("a finding that is accepted after a reboot keeps no lease", async () => {
  using world = await DaemonWorld.of(3);
  const [origin, first, second] = world.daemons;
  const file = { ...repaired("kernel", { recheck: "10s" }), ...check("site") };
  await origin.addSchedule("patch", "-every 1h -max-repairing 1 -arbiters n0", file);
  await world.pass(10_000);
  first.machine.repairHelps = false;
  first.break("kernel", "site");
  await origin.gcheck("schedule run patch");
  await world.passUntil(() => world.repairs.length === 1, MINUTE, 500);
  await world.pass(2_000);
  await first.shutDown();
  first.fix("kernel");
  await first.start();
  second.break("kernel");
  await origin.gcheck("schedule run patch");
  await world.pass(MINUTE);
  assertEquals(world.repairs.length, 1);
  await origin.gcheck("accept patch/site -for 1d -comment known");
  await world.passUntil(() => world.repairs.length === 2, MINUTE, 500);
});

Deno.test("patch without -restart names the services that run old code", async () => {
  const { world, origin, packages } = await patchedWorld();
  using _ = world;
  packages.published = ["libssl"];
  const batch = await send(origin, "patch -nodes *");
  await world.pass(2 * MINUTE);
  assertMatch(await results(origin, batch), /old code runs until a restart: nginx/);
});

Deno.test("patch -restart restarts in the same drain, unless a reboot has made that needless", async () => {
  for (const [published, restarts] of [[["libssl"], 1], [["kernel", "libssl"], 0]]) {
    const { world, origin, member, packages, reboot } = await patchedWorld();
    using _ = world;
    packages.published = published;
    await origin.addSchedule("web", "-every 1h", check("nginx"));
    const batch = await send(origin, "patch -nodes * -restart -reboot -drain 2s -healthy web");
    await world.passUntil(() => packages.isUpgrading, MINUTE);
    await member.start();
    await (restarts === 0 ? reboot() : world.pass(2 * MINUTE));
    assertMatch(await results(origin, batch), /PASS {2}2 nodes/);
    assertNotMatch(await results(origin, batch), /old code runs/);
    const drains = member.logged.filter(({ event }) => event === "drain_started").length;
    assertEquals([packages.restarts, reboots(member).length, drains], [restarts, 1 - restarts, 1]);
  }
});

Deno.test("a job with a dead repository patches and restarts once, and ends its drain", async () => {
  const { world, origin, member, packages } = await patchedWorld();
  using _ = world;
  Object.assign(packages, { published: ["libssl"], unavailable: "http://x vendor" });
  await origin.addSchedule("web", "-every 1h", check("nginx"));
  await origin.addSchedule("weekly", "-job -cron @weekly -drain 1s -healthy web", {
    updates: { type: "updates", pending: 0, skip_unavailable: true, repair: true },
    services: { type: "restart_required", repair: true, depends_on: ["updates"] },
  });
  for (const _ of [1, 2]) {
    await origin.gcheck("schedule run weekly");
    await world.pass(3 * MINUTE);
    const { stdout } = await origin.gcheck("status");
    assertMatch(stdout, /n1 +weekly\/updates +warning .* unavailable repository http:\/\/x vendor/);
    assertEquals([packages.upgrades.length, packages.restarts], [1, 1], stdout);
    assertEquals(member.daemon.drains.of("n1"), undefined);
  }
});

Deno.test("a dry run shows a terminal the versions and a reboot, and a pipe the names", async () => {
  const { world, origin, packages } = await patchedWorld();
  using _ = world;
  packages.published = ["bash", "kernel"];
  const shown = async (context) => (await origin.gcheck("patch -dry-run", { context })).stdout;
  assertMatch(
    await shown({ terminal: true, columns: 80 }),
    /\| bash 1 -> 2\n {2}\| kernel 1 -> 2\n {2}\| may require a reboot: kernel\n/,
  );
  assertMatch(await shown({}), /\| bash\n {2}\| kernel\n(?! {2}\|)/);
});
