import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";
import { WorldPackages } from "../../simulator/packages.ts";

const MINUTE = 60_000;
const WEEK = 7 * 24 * 60 * MINUTE;
/** The first Sunday of the world, at 03:00. */
const FIRST_RUN = Date.UTC(2025, 0, 5, 3);
const BAD_WEEK = 5;
/** weekly.yaml of docs/guide/patch.md. */
const RECIPE = {
  updates: { type: "updates", pending: 0, autoremove: true, repair: true, timeout: "2m" },
  reboot: { type: "reboot_required", services: true, action: "reboot", depends_on: ["updates"] },
  services: { type: "restart_required", repair: true, depends_on: ["updates", "reboot"] },
};

/** A machine whose reboot command reboots it, and whose upgrades can fail. */
function patchable(member, world) {
  const { detached, machine } = member;
  const plainStart = detached.start.bind(detached);
  const host = { member, packages: new WorldPackages(member, world.network.schedule) };
  const [{ start }, { runShell }] = [detached, machine];
  machine.runShell = (command, options) => {
    if (command !== "reboot") return runShell(command, options);
    host.reboots = true;
    return Promise.resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 });
  };
  detached.start = async (id, action) => {
    if (!host.error) return await start(id, action);
    await plainStart(id, action);
    const end = { end: { type: "exited", code: 100 }, output: host.error };
    world.network.schedule.after(1_000, () => detached.end(id, end));
  };
  return host;
}

Deno.test("the weekly job pages nobody in eleven good weeks, and once in the bad one", async () => {
  using world = await DaemonWorld.of(10, { settings: notifying() });
  const [origin] = world.daemons;
  const hosts = world.daemons.map((member) => patchable(member, world));
  await origin.addSchedule("web", "-every 1m", check("nginx"));
  const flags = ["-job", "-cron", "0 3 * * sun", "-drain", "10s", "-healthy", "web"];
  // The window of -max-repairs ignores steps of the clock, and so the skipped days.
  await origin.addSchedule("weekly", [...flags, "-repair-window", "1m"], RECIPE);
  const { clock: operator } = world.operator.host;
  let offsetMs = 0;
  const clock = { nowMs: () => operator.nowMs(), wallMs: () => operator.wallMs() + offsetMs };
  const gcheck = (line) => origin.gcheck(line, { clock });
  const patched = () => hosts.filter(({ packages }) => packages.published.length === 0).length;
  const drained = () => hosts.filter(({ member }) => member.daemon.drains.of(member.name)).length;
  /** Lets time pass and reboots the members that ask for it, until `isOver` and a little longer. */
  const work = async (isOver) => {
    for (let step = 0; !isOver() && step < 600; step++) {
      await world.pass(2_000);
      assertEquals(drained() <= 1, true);
      for (const host of hosts.filter(({ reboots }) => reboots)) {
        host.reboots = false;
        await world.pass(1_000);
        await host.member.shutDown();
        await world.pass(20_000);
        await host.member.start();
      }
    }
    await world.pass(20_000);
  };
  const isDone = () => patched() === 10 && drained() === 0;
  const expectGreen = async (when) => {
    const { status, stdout } = await gcheck("status");
    assertEquals([when, status], [when, 0], stdout);
  };
  await world.pass(10_000);
  await expectGreen("after add");

  for (let week = 0; week < 12; week++) {
    // The idle days are a step of all clocks.
    offsetMs = FIRST_RUN + week * WEEK - MINUTE - operator.wallMs();
    for (const { member, packages } of hosts) {
      member.setClock(offsetMs);
      packages.published = week % 4 === 0 ? ["kernel", "libssl"] : ["libssl"];
    }
    if (week === BAD_WEEK) {
      for (const host of hosts) host.error = "E: Sub-process dpkg returned an error code (1)\n";
      await world.pass(6 * MINUTE);
      const pages = world.web.take();
      assertEquals(pages.length, 1, pages.join("\n"));
      assertMatch(pages[0], /CRITICAL[^]*exit 100: E: Sub-process dpkg/);
      assertMatch(pages[0], /waiting behind it: [^]*gcheck schedule run weekly -retry/);
      assertEquals([patched(), drained()], [0, 1]);
      for (const host of hosts) host.error = undefined;
      await gcheck("schedule run weekly -retry");
      await work(isDone);
      assertEquals(world.web.take().map((text) => /RESOLVED/.test(text)), [true]);
    } else await work(isDone);
    await expectGreen(`week ${week}`);
    assertEquals([week, patched(), world.web.take()], [week, 10, []]);
  }
  assertEquals(hosts.map(({ packages }) => packages.upgrades.length), Array(10).fill(12));
  assertEquals(hosts.map(({ member }) => member.machine.boots), Array(10).fill(4));
  assertEquals(hosts.map(({ packages }) => packages.restarts), Array(10).fill(9));
});

for (const cutMs of [0, 60_000]) {
  for (const update of ["kernel", "daemon"]) {
    Deno.test(`the weekly job goes on if a member catches up ${cutMs} ms after its new ${update} starts`, async () => {
      using world = await DaemonWorld.of(3, { settings: notifying() });
      const [origin] = world.daemons;
      const hosts = world.daemons.map((member) => patchable(member, world));
      await origin.addSchedule("web", "-every 1m", check("nginx"));
      await origin.addSchedule("weekly", "-job -cron @weekly -drain 10s -healthy web", RECIPE);
      for (const { packages } of hosts) packages.published = [update, "libssl"];
      await origin.gcheck("schedule run weekly");
      for (const waiting = new Set(hosts); waiting.size > 0;) {
        const isDue = (host) => update === "kernel" ? host.reboots : host.packages.isUpgrading;
        await world.passUntil(() => waiting.values().some(isDue), 5 * MINUTE);
        const host = waiting.values().find(isDue);
        waiting.delete(host);
        await world.pass(update === "kernel" ? 1_000 : 4_500);
        if (update === "kernel") await host.member.shutDown();
        host.member.callsPass = () => false;
        await host.member.start();
        await world.pass(cutMs + 1_000);
        host.member.callsPass = () => true;
      }
      await world.pass(2 * MINUTE);
      const { status, stdout } = await origin.gcheck("status");
      assertEquals([status, world.web.take()], [0, []], stdout);
      const history = await origin.gcheck("history");
      assertEquals(history.stdout.match(/updates +repaired/g)?.length, 3, history.stdout);
    });
  }
}

Deno.test("a job waits for hours while turns advance, and is overdue after an hour without", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [origin, other] = world.daemons;
  await origin.addSchedule("web", "-every 10m", check("nginx"));
  const checks = repaired("updates", { action_timeout: "2h" });
  await origin.addSchedule("weekly", "-job -cron @weekly -drain 1s -healthy web", checks);
  const slow = [70 * MINUTE];
  for (const each of world.daemons) {
    each.break("updates");
    each.machine.repairMs = () => slow.pop() ?? 1_000;
  }
  await origin.gcheck("schedule run weekly");
  await world.pass(73 * MINUTE);
  assertEquals([world.repairs.length, world.web.take()], [2, []]);

  // The last healthy member gets no turn, and its restart does not end its wait.
  await origin.gcheck("maintenance start -nodes n1 -for 1d");
  origin.break("updates");
  await origin.gcheck("schedule run weekly");
  await world.pass(30 * MINUTE);
  await origin.start();
  await world.pass(28 * MINUTE);
  assertEquals(
    [origin.machine.repairs.length, other.machine.repairs.length, world.web.take()],
    [1, 1, []],
  );
  await world.pass(5 * MINUTE);
  assertMatch(world.web.take().join(), /it has not run weekly in time/);
});
