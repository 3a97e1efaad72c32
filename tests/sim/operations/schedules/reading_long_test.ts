/** What an operator reads of schedules and their history, in whole daemons. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const TERMINAL = { terminal: true, columns: 80 };

async function onScreen(daemon, line, options = {}): Promise<string> {
  return (await daemon.gcheck(line, { ...options, context: TERMINAL })).stdout;
}

Deno.test("a member that joins or returns adds no event for a change that it has missed", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  await n0.addSchedule("base", "-every 1m", check("a"));
  await n0.addSchedule("again", "-every 1m", check("a"));
  n1.kill();
  await n0.addSchedule("base", "-every 2m", check("a"));
  await n0.gcheck("schedule remove again");
  await n0.addSchedule("again", "-every 2m", check("a"));
  await n1.start();
  const late = await world.add();
  await world.pass(60_000);
  const changes = async (daemon, name) =>
    (await daemon.gcheck(`history ${name}`)).stdout.match(/(?<=schedule )\w+/g);
  for (const daemon of world.daemons) {
    assertEquals(await changes(daemon, "base"), ["added", "replaced"], daemon.name);
    assertEquals(await changes(daemon, "again"), ["added", "removed", "added"], daemon.name);
  }
  for (const daemon of [n0, n1]) daemon.kill();
  await world.pass(60_000);
  // The first is from the last hour of a dead member.
  assertEquals(await changes(late, "base"), ["added", "replaced"]);
});

Deno.test("a terminal has a roll-out and its repairs once, and a pipe each stage", async () => {
  using world = await DaemonWorld.of(3);
  const [n0] = world.daemons;
  for (const daemon of world.daemons) daemon.break("motd");
  await n0.addSchedule("base", "-every 1m -batch-size 1 -stage-delay 5s", repaired("motd"));
  const text = await onScreen(n0, "history");
  assertEquals(text.match(/schedule \w+|deployed/g), ["schedule added", "deployed"], text);
  assertMatch(text, /version 4, in 3 stages[^]* n\d, n\d, n\d/);
  assertEquals((await n0.gcheck("history")).stdout.match(/schedule staged/g).length, 3);

  for (const daemon of world.daemons) daemon.break("new");
  const file = { ...repaired("motd"), ...check("new") };
  await n0.gcheck("schedule add base -file c.json -every 1m -batch-size 1", { file });
  assertMatch(await onScreen(n0, "history"), /staged[^]*1 stage, on n\d[^]*fail[^]*rolled back/);
});

Deno.test("the history and the status of a member have only what concerns it", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  await world.add("db", { tags: new Map([["role", "db"]]) });
  await world.pass(10_000);
  await n0.addSchedule("all", "-every 1m", check("a"));
  await n0.addSchedule("data", "-every 1m -target role=db", check("a"));
  await n0.addSchedule("moved", "-every 1m -nodes n0", check("a"));
  for (const every of ["1m", "2m"]) {
    await n0.addSchedule("moved", `-every ${every} -nodes db`, check("a"));
  }
  await n0.gcheck("maintenance start -target role=db -for 1h -comment by-tag");
  await n0.gcheck("maintenance start -nodes db -for 1h -comment by-name");
  const found = async (line) => (await n0.gcheck(line)).stdout.match(/\w+(?= +schedule )|by-\w+/g);
  assertEquals(await found("history -nodes n0"), ["all", "moved", "moved"]);
  assertEquals(await found("history -nodes db"), [
    "all",
    "data",
    "moved",
    "moved",
    "by-tag",
    "by-name",
  ]);
  assertEquals((await found("history moved")).slice(0, 3), ["moved", "moved", "moved"]);
  for (const flags of ["-nodes n0", "-target role!=db"]) {
    assertNotMatch(await onScreen(n0, `status ${flags}`), /by-/);
  }
  for (const flags of ["-nodes db", "-target role=db"]) {
    assertEquals((await onScreen(n0, `status ${flags}`)).match(/by-\w+/g).length, 2);
  }
});

Deno.test("the history of any member says what a batch has repaired, and why", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  n1.break("motd");
  const file = { ...check("fine"), ...repaired("motd") };
  const { nodes } = JSON.parse((await n0.gcheck("check c.json -o json", { file })).stdout);
  const { reason } = nodes[1].results.find(({ status }) => status === "repaired");
  await world.pass(5_000);
  for (const daemon of world.daemons) {
    assertStringIncludes((await daemon.gcheck("history")).stdout, `fine, motd (motd: ${reason})`);
    assertMatch(await onScreen(daemon, "history"), /check: repaired[^]*motd: \S/);
    const { events } = JSON.parse((await daemon.gcheck("history -timeline -o json")).stdout);
    assertEquals(events[0].causes.map((each) => each.reason), [reason]);
  }
});

Deno.test("a terminal says where and when a schedule runs, and that it alerts nobody", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const add = "schedule add patch -file c.json -cron @daily -job -nodes n1";
  const next = /patch is a job; next run in \S+ \([\d-]+ \d\d:\d\d UTC\S*\)/;
  const added = await onScreen(n0, add, { file: repaired("motd") });
  assertMatch(added, /^schedule patch added, version 1: runs on n1\n.*\nno receiver is set/);
  for (const text of [added, await onScreen(n0, "schedule list")]) assertMatch(text, next);
  assertStringIncludes(await onScreen(n0, "status"), "no receiver is set");
  assertNotMatch((await n0.gcheck("status")).stdout, /receiver/);
  await n1.reload(notifying());
  await world.pass(30_000);
  assertNotMatch(await onScreen(n0, "status"), /no receiver is set/);
});

Deno.test("a schedule and its differences show only what a check file can have", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  const file = {
    motd: {
      type: "file_equals",
      path: "/srv/{{node.name}}",
      content: "hello",
      mode: "0644",
      repair: true,
      retry: { attempts: 2, delay: "3s" },
      only_if: { type: "file_exists", path: "/srv" },
    },
  };
  const planned = await n0.gcheck("schedule add base -file c.json -every 1m -dry-run", { file });
  await n0.addSchedule("base", "-every 1m", file);
  for (const { stdout } of [planned, await n0.gcheck("schedule show base")]) {
    assertNotMatch(stdout, /templates|action:/);
    for (const field of ["retry", "only_if"]) {
      assertStringIncludes(stdout, `${field}: ${JSON.stringify(file.motd[field])}`);
    }
  }
});

Deno.test("an inventory and validate cut no name and no word at the edge of a terminal", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  const keys = [..."abcdefghij"];
  await world.add("a-long-name", { tags: new Map(keys.map((key) => [key, key.repeat(12)])) });
  await world.pass(10_000);
  const inventory = await onScreen(n0, `facts -columns ${keys.map((key) => `tags.${key}`)}`);
  for (const text of ["a-long-name", "j".repeat(12)]) assertStringIncludes(inventory, text);
  const problems = await onScreen(n0, "validate c.json", {
    file: { a: { type: "service", x: 1 } },
  });
  assertStringIncludes(problems, "is unknown");
  assertEquals((inventory + problems).split("\n").filter((line) => line.length > 80), []);
});

Deno.test("nothing waits for a nightly job before its first run, or says that it passes", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const add = async (name, cron, ...flags) => {
    const line = ["schedule", "add", name, "-file", "c.json", "-wait", "-cron", cron, ...flags];
    const { status, stdout } = await n0.gcheck(line, { file: repaired("a") });
    return `${status} ${stdout.split("\n").slice(1).join("\n")}`;
  };
  const nightly = () => add("job", "30 4 * * *", "-job", "-nodes", "n1");
  assertEquals(
    await nightly(),
    "0 schedule job is not awaited on 1 member: it runs at its next cron time\n",
  );
  await world.pass(5_000);
  assertMatch(await onScreen(n0, "status job"), /^WAITING +job waits for its first run\n/);
  assertEquals((await n0.gcheck("status job")).status, 0);
  assertMatch(await add("often", "* * * * *", "-timeout", "2m"), /^0 .* passes on 2 members\n$/);
  assertMatch(await onScreen(n0, "status"), /^PASS +job waits for its first run; all other/);
  await n0.gcheck("schedule remove often");
  n1.break("a");
  n1.machine.repairHelps = false;
  assertEquals(
    await onScreen(n0, "schedule run job"),
    "schedule job started, version 1: runs on n1\n",
  );
  await world.pass(60_000);
  assertMatch(await nightly(), /^1 failed on n1/);
  assertStringIncludes(await onScreen(n0, "schedule run job"), "its back-off still applies");
});

Deno.test("a terminal names the repair limit that -retry leaves, and a maintenance that is planned", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  n0.break("a");
  n0.machine.repairHelps = false;
  await n0.addSchedule("held", "-every 10s -max-repairs 1", repaired("a"));
  await world.pass(60_000);
  assertMatch(
    await onScreen(n0, "schedule run held -retry"),
    /-max-repairs has blocked a repair on n0: "gcheck schedule resume held"/,
  );
  await n0.gcheck("maintenance start -nodes n0 -from 22:00");
  assertMatch(await onScreen(n0, "history"), /maintenance planned/);
  await n0.gcheck("maintenance start -nodes n0");
  assertMatch(await onScreen(n0, "history"), /maintenance started/);
});
