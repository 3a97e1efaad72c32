import { assert, assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const systemd = ({ machine }, state) => machine.inspections.set("is-system-running", state);
const started = ({ detached }) => [...detached.started.keys()];
const refusal = ({ runs }) => runs.at(-1).results[0].action?.end.reason ?? "";

/** Sends a batch without waiting, and returns its id. */
async function send(origin, line, file = {}) {
  return (await origin.gcheck(`-no-wait ${line}`, { file })).stdout.trim();
}

Deno.test("reboot waits for a new boot id and the end of the boot; the origin is last", async () => {
  using world = await DaemonWorld.of(3);
  const [origin] = world.daemons;
  const order = [];
  // The command lets the time pass.
  const sleep = (ms) => new Promise((resolve) => world.operator.after(ms, resolve));
  const machines = async () => {
    while (order.length < 3) {
      const next = () => world.daemons.filter((each) => started(each)[0] && !order.includes(each));
      while (next().length === 0) await sleep(500);
      const [member] = next();
      order.push(member);
      member.detached.end(started(member)[0]);
      if (order.length === 1) {
        // A restart of the daemon is no reboot.
        await member.start();
        await sleep(10_000);
      }
      await member.stop({ graceMs: 0 });
      member.cutPower();
      await sleep(20_000);
      systemd(member, "starting");
      await member.start();
      await sleep(10_000);
      assertEquals(next(), []);
      systemd(member, "running");
    }
  };
  machines().catch((error) => world.fail(error));
  const result = await origin.gcheck("reboot -nodes *");
  assertEquals([result.status, order[2]], [0, origin], result.stdout + result.stderr);
  assertMatch(result.stdout, /3 nodes answered: 0 passed, 3 repaired/);
  assertMatch(result.stderr, /n0, which coordinates this roll-out, is its last member/);
  assertEquals(world.daemons.map((each) => started(each).length), [1, 1, 1]);
});

Deno.test("a member that does not reboot, or does not return, stops the roll-out", async () => {
  using world = await DaemonWorld.of(2);
  const [origin, member] = world.daemons;
  for (const [index, expected] of [/still failing 30s after/, /unreached/].entries()) {
    const batch = await send(origin, "reboot -nodes * -boot-timeout 30s");
    await world.passUntil(() => started(member)[index], MINUTE);
    member.detached.end(started(member)[index]);
    if (index === 1) await member.shutDown();
    await world.pass(MINUTE);
    assertMatch((await origin.gcheck(`results ${batch}`)).stdout, expected);
    assertEquals(started(origin), []);
  }
});

Deno.test("an action is judged after the boot, however the shutdown has ended it", async () => {
  using world = await DaemonWorld.of(2);
  const [origin, member] = world.daemons;
  const shutdowns = {
    returned: async () => {
      member.machine.shells.at(-1).end({ end: { type: "exited", code: 0 } });
      await world.pass(1_000);
      await member.shutDown();
    },
    "passed already": async () => {
      member.machine.inspections.set("30", "down\n");
      member.fix("kernel");
      await shutdowns.returned();
      member.machine.inspections.delete("30");
    },
    "power cut": () => member.cutPower(),
    "detached, and sent SIGTERM": async () => {
      await world.until(member.stop({ graceMs: 0 }), MINUTE);
      member.detached.end(started(member)[0], { end: { type: "exited", code: 143 } });
    },
  };
  for (const [how, shutDown] of Object.entries(shutdowns)) {
    const fields = { action: "reboot", recheck: "10s", detach: how.startsWith("detached") };
    member.break("kernel");
    const batch = await send(origin, "check -file c.json -nodes n1", repaired("kernel", fields));
    await world.pass(2_000);
    await shutDown();
    await world.pass(20_000);
    const meanwhile = (await origin.gcheck(`results ${batch}`)).stdout;
    assertMatch(meanwhile, how === "power cut" ? /unreached/ : /not answered/, how);
    member.fix("kernel");
    await member.start();
    await world.pass(15_000);
    assertMatch((await origin.gcheck(`results ${batch}`)).stdout, /1 repaired/, how);
  }
  assertEquals(member.actions.length + started(member).length, 4);
});

Deno.test("a member keeps its lease until it is back and has passed, or an operator frees it", async () => {
  using world = await DaemonWorld.of(5, { settings: notifying() });
  const [n0, ...others] = world.daemons;
  const file = {
    ...repaired("kernel", { recheck: "10s" }),
    ...repaired("nginx"),
    ...check("site"),
    ...check("motd", { severity: "warning" }),
  };
  await n0.addSchedule("patch", "-every 20s -max-repairing 1 -arbiters n0", file);
  for (const member of others) {
    member.machine.repairHelps = false;
    member.break("kernel", "motd");
  }
  const reboots = () => world.repairs.filter(({ check }) => check === "kernel");
  const goesDown = async (count) => {
    await world.passUntil(() => reboots().length === count, 2 * MINUTE, 500);
    await world.pass(2_000);
    const member = others.find(({ name }) => name === reboots().at(-1).node);
    await member.shutDown();
    await world.pass(3 * MINUTE);
    assertEquals(reboots().length, count);
    return member;
  };

  const first = await goesDown(1);
  const reasons = others.filter((each) => each !== first).map(refusal).join();
  assertMatch(reasons, new RegExp(`${first.name} did not come back .* resume patch`));
  first.fix("kernel");
  first.break("nginx", "site");
  first.machine.repairHelps = true;
  await first.start();
  await world.pass(MINUTE);
  assert(!first.machine.broken.has("nginx"), "its own repairs use the lease");
  await Promise.all([first.start(), n0.start()]);
  await world.pass(3 * MINUTE);
  assertEquals(reboots().length, 1);
  first.fix("site");

  const second = await goesDown(2);
  await n0.gcheck(`forget ${second.name}`);
  await goesDown(3);
  await n0.gcheck("schedule resume patch");
  const last = await goesDown(4);

  // A holder that has lost its state says so.
  last.wipe();
  last.fix("kernel");
  await last.start();
  n0.break("kernel");
  await world.passUntil(() => reboots().length === 5, 2 * MINUTE, 500);
});

Deno.test("a command that has started is not called skipped", async () => {
  using world = await DaemonWorld.of(2);
  const [origin, member] = world.daemons;
  const ends = [
    (batch) => origin.gcheck(`cancel ${batch}`),
    () => member.shutDown().then(() => member.start()),
    () => member.start(),
  ];
  for (const end of ends) {
    const batch = await send(origin, "-nodes n1 run deploy");
    await world.pass(2_000);
    await end(batch);
    await world.pass(10_000);
    const { stdout } = await origin.gcheck(`results ${batch}`);
    assert(stdout.includes("interrupted") && !stdout.includes("skipped"), stdout);
  }
});

Deno.test("a service is repaired only when its start is over", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const unit = (active, sub) =>
    node.machine.inspections.set(
      "db db.service unless-active",
      `LoadState=loaded\nActiveState=${active}\nSubState=${sub}\nUnitFileState=enabled\n`,
    );
  const file = { db: { type: "service", name: "db", action: "repair db", recheck: "100ms" } };
  const cases = [
    [["active", "running"], /1 passed/, 0],
    [["activating", "start-post"], /the service is still starting/, 0],
    [["activating", "auto-restart"], /exit 0/, 1],
    [["failed", "failed"], /exit 0/, 2],
  ];
  for (const [state, expected, repairs] of cases) {
    unit("activating", "start");
    const batch = await send(node, "check -file c.json", file);
    await world.pass(15_000);
    unit(...state);
    await world.pass(20_000);
    assertMatch((await node.gcheck(`-v results ${batch}`)).stdout, expected);
    assertEquals(world.repairs.length, repairs);
  }
});
