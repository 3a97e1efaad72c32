import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check, DaemonWorld, mostAtOnce, notifying, repaired } from "../../simulator/daemons.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
const status = async (origin, flags = "") => await origin.gcheck(`status ${flags}`);

async function jobWorld(flags = "-drain 2s -healthy web", fields = {}) {
  const world = await DaemonWorld.of(3, { settings: notifying() });
  const [origin] = world.daemons;
  await origin.addSchedule("web", "-every 10m", check("nginx"));
  const checks = repaired("updates", { recheck: "2s", ...fields });
  await origin.addSchedule("weekly", `-job -cron @weekly ${flags}`, checks);
  await world.pass(10_000);
  for (const each of world.daemons) each.break("updates");
  return world;
}

Deno.test("a job that waits for its time or its turn leaves the status complete", async () => {
  using world = await jobWorld();
  const [origin] = world.daemons;
  const before = await status(origin);
  assertEquals(before.status, 0);
  assertMatch(before.stdout, /job weekly has not run yet; next run: 2025-01-0/);
  for (const { machine } of world.daemons) machine.repairMs = () => 30_000;
  assertMatch((await origin.gcheck("schedule run weekly")).stdout, /its back-off still applies/);
  await world.pass(15_000);
  const during = await status(origin);
  assertEquals(during.status, 0, during.stdout);
  assertMatch(during.stdout, /weekly\/updates +due[^]*job weekly last ran at[^]*3 due/);
  await world.pass(4 * MINUTE);
  assertEquals([world.repairs.length, mostAtOnce(world.repairs), world.web.take()], [3, 1, []]);
});

Deno.test("-no-repairs and -nodes narrow a run, and a repair by hand ends the alert", async () => {
  using world = await jobWorld();
  const [origin, broken] = world.daemons;
  broken.machine.repairHelps = false;
  assertMatch((await origin.gcheck("schedule run weekly -nodes n1")).stdout, /on 1 of 1 member/);
  await world.pass(MINUTE);
  assertEquals(world.web.take().length, 1);
  broken.fix("updates");
  await origin.gcheck("schedule run weekly -no-repairs");
  await world.pass(MINUTE);
  assertEquals([world.repairs.length, (await status(origin)).status], [1, 0]);
  assertMatch(world.web.take().join(), /RESOLVED/);
  assertEquals((await origin.gcheck("schedule run weekly -nodes n9")).status, 2);
});

Deno.test("-max-repairs neither blocks nor counts the runs that an operator starts", async () => {
  using world = await DaemonWorld.of(1);
  const [origin] = world.daemons;
  const limits = "-max-repairs 1 -repair-window 12h";
  await origin.addSchedule("backup", `-job -cron @hourly ${limits}`, repaired("dump"));
  const countAfter = async (ms, command) => {
    origin.break("dump");
    if (command) assertNotMatch((await origin.gcheck(command)).stdout, /max-repairs/);
    await world.pass(ms);
    return world.repairs.length;
  };
  assertEquals(await countAfter(20_000, "schedule run backup"), 1);
  assertEquals(await countAfter(20_000, "schedule run backup -nodes n0"), 2);
  assertEquals(await countAfter(HOUR), 3);
  assertEquals(await countAfter(HOUR), 3);
  assertEquals(await countAfter(20_000, "schedule run backup"), 4);
  assertEquals(await countAfter(HOUR), 4);
});

Deno.test("a boot does not hide a failed repair, and -retry ends its back-off", async () => {
  using world = await jobWorld("");
  const [origin, broken] = world.daemons;
  broken.machine.repairHelps = false;
  await origin.gcheck("schedule run weekly");
  await world.pass(MINUTE);
  assertEquals(world.web.take().length, 1);
  await broken.shutDown();
  await broken.start();
  broken.machine.repairHelps = true;
  await world.pass(20_000);
  assertEquals((await status(origin)).status, 1);
  await origin.gcheck("schedule run weekly");
  await world.pass(20_000);
  assertEquals([world.repairs.length, world.web.take()], [3, []]);
  await origin.gcheck("schedule run weekly -retry");
  await world.pass(20_000);
  assertEquals([world.repairs.length, (await status(origin)).status], [4, 0]);
});

Deno.test("the alert of a job without a drain quotes the error of its repair", async () => {
  using world = await jobWorld("");
  const [origin, broken] = world.daemons;
  const end = { type: "exited", code: 100 };
  broken.machine.runShell = () =>
    Promise.resolve({ end, output: "E: no space\n", droppedBytes: 0 });
  await origin.gcheck("schedule run weekly");
  await world.pass(MINUTE);
  assertEquals(world.web.take().map((text) => /n1: exit 100: E: no space; /.test(text)), [true]);
});

Deno.test("after resume a failed member does not wait for its own lease", async () => {
  using world = await jobWorld();
  const [origin] = world.daemons;
  for (const { machine } of world.daemons) machine.repairHelps = false;
  await origin.gcheck("schedule run weekly");
  await world.pass(20_000);
  for (const { machine } of world.daemons) machine.repairHelps = true;
  for (const step of ["resume", "run"]) await origin.gcheck(`schedule ${step} weekly`);
  await world.pass(3 * MINUTE);
  assertEquals([world.repairs.length, (await status(origin)).status], [4, 0]);
});

Deno.test("a member that was down at the time of a job is overdue", async () => {
  using world = await DaemonWorld.of(1);
  const [only] = world.daemons;
  await only.addSchedule("hourly", "-job -cron @hourly", repaired("updates"));
  await only.shutDown();
  await world.pass(HOUR + 3 * MINUTE);
  await only.start();
  await world.pass(1_000);
  assertMatch((await status(only)).stdout, /overdue, it has not run hourly in time/);
  await only.gcheck("schedule run hourly");
  await world.pass(5_000);
  assertEquals((await status(only)).status, 0);
});

Deno.test("with several schedules in -healthy, each service keeps a member", async () => {
  using world = await DaemonWorld.of(4);
  const [origin, , , broken] = world.daemons;
  await origin.addSchedule("web", "-every 10m -nodes n0,n1", check("nginx"));
  await origin.addSchedule("db", "-every 10m -nodes n2,n3", check("postgres"));
  broken.break("postgres");
  for (const each of world.daemons.slice(0, 3)) each.break("updates");
  await origin.addSchedule(
    "weekly",
    "-cron @weekly -drain 1s -healthy web,db",
    repaired("updates", { recheck: "2s" }),
  );
  await origin.gcheck("schedule run weekly");
  await world.pass(2 * MINUTE);
  assertEquals(world.daemons.map(({ machine }) => machine.repairs.length), [1, 1, 0, 0]);
  await origin.gcheck("schedule remove weekly");
  const flags = "-no-wait -max-failures 1 -healthy web,db -healthy-timeout 2s";
  const batch =
    (await origin.gcheck(`check -file checks.json ${flags}`, { file: repaired("updates") })).stdout
      .trim();
  await world.pass(MINUTE);
  assertMatch(
    (await origin.gcheck(`results ${batch}`)).stdout,
    /healthy by schedule db outside of n2/,
  );
});

Deno.test("a member that joins after schedule run does not follow it", async () => {
  for (const flags of ["", "-retry"]) {
    using world = await jobWorld("");
    await world.daemons[0].gcheck(`schedule run weekly ${flags}`);
    await world.pass(20_000);
    (await world.add()).break("updates");
    await world.pass(MINUTE);
    assertEquals(world.repairs.length, 3, flags);
  }
});

Deno.test("schedule run says so if the schedule targets nobody", async () => {
  using world = await DaemonWorld.of(2);
  const [origin] = world.daemons;
  await origin.addSchedule("weekly", "-job -cron @weekly -target role=db", repaired("updates"));
  const { status, stdout, stderr } = await origin.gcheck("schedule run weekly");
  assertEquals([status, stdout], [0, "schedule weekly started, version 1: on 0 of 0 members\n"]);
  assertMatch(stderr, /warning: the target of schedule weekly selects none of the present members/);
  await origin.gcheck("tags set role=db -nodes n1");
  assertEquals((await origin.gcheck("schedule run weekly")).stderr, "");
});
