/** `-fail-when`: a check fails, in the status and for alerts, only if it fails on enough members. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** Three members, of which only n2 passes. */
async function backups(failWhen, checks = check("backup")) {
  const world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, n1] = world.daemons;
  for (const daemon of [n0, n1]) daemon.break(...Object.keys(checks));
  await n0.addSchedule("base", `-every 10s -fail-when ${failWhen}`, checks);
  const told = async () => {
    await world.pass(MINUTE);
    return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
      .filter(({ kind }) => kind === "check").map(({ state }) => state);
  };
  const status = async (flags = "") => {
    const { stdout } = await n0.gcheck(`status -output json ${flags}`.trim());
    return JSON.parse(stdout);
  };
  return Object.assign(world, { told, status });
}

Deno.test("with 100%, a check passes while one member passes, and the others are listed", async () => {
  using world = await backups("100%");
  const [n0, , n2] = world.daemons;
  assertEquals(await world.told(), []);
  const { exit_status, summary, nodes, schedules } = await world.status();
  assertEquals([exit_status, summary.accepted, schedules[0].fail_when], [0, 2, "100%"]);
  assertEquals(nodes.map(({ standing }) => standing), ["ok", "ok", "ok"]);
  assertEquals([summary.tolerated, nodes[0].results[0].tolerated], [2, true]);
  assertMatch((await n0.gcheck("status")).stdout, /1 passed, 2 tolerated/);
  const reason = "fails on 2 of 3, below -fail-when 100% (/checks/backup does not exist)";
  assertStringIncludes((await n0.gcheck("status")).stdout, reason);
  const alone = await world.status("-nodes n1");
  assertEquals([alone.exit_status, alone.nodes[0].results[0].reason], [0, reason]);
  assertMatch((await n0.gcheck("schedule show base")).stdout, /fail-when:? +100%/);

  n2.break("backup");
  assertEquals(await world.told(), ["firing"]);
  assertEquals((await world.status()).summary.failed, 3);
  assertEquals((await world.status("-nodes n1")).exit_status, 1);
  n0.fix("backup");
  assertEquals(await world.told(), ["resolved"]);
  assertEquals((await world.status()).exit_status, 0);
});

for (const flag of ["-fail-when", "-alert-when"]) {
  Deno.test(`with ${flag} 100%, a new member ends no alert before its first run`, async () => {
    using world = await DaemonWorld.of(2, { settings: notifying() });
    const [n0] = world.daemons;
    const told = async (line) => {
      if (line) await n0.gcheck(line);
      await world.pass(MINUTE);
      return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
        .map(({ state }) => state);
    };
    for (const daemon of world.daemons) daemon.break("backup");
    await n0.addSchedule("base", ["-cron", "0 3 * * *", flag, "100%"], check("backup"));
    assertEquals(await told("schedule run base"), ["firing"]);
    (await world.add()).break("backup");
    assertEquals(await told(), []);
    n0.fix("backup");
    assertEquals(await told("schedule run base"), ["resolved"]);
  });
}

const NO_LONGER_PASSES = {
  "is killed": ([, , n2]) => n2.kill(),
  "is shut down": ([, , n2]) => n2.shutDown(),
  "fails while another one is silenced": async ([n0, , n2]) => {
    await n0.gcheck("silence add -for 1h -nodes n1 -comment noisy");
    n2.break("backup");
  },
  "has its failure accepted": async ([n0, , n2]) => {
    await n0.gcheck("accept base/backup -for 1h -nodes n2 -comment moved");
    n2.break("backup");
  },
};

for (const [what, happen] of Object.entries(NO_LONGER_PASSES)) {
  Deno.test(`a check fails if the only member that passes it ${what}`, async () => {
    using world = await backups("100%");
    assertEquals(await world.told(), []);
    await happen(world.daemons);
    assertEquals(await world.told(), ["firing"]);
    assertEquals((await world.status()).nodes[0].results[0].status, "fail");
  });
}

Deno.test("a member that goes down with a failure still counts towards -fail-when", async () => {
  using world = await backups("2");
  assertEquals(await world.told(), ["firing"]);
  world.daemons[1].kill();
  assertEquals((await world.told()).filter((state) => state === "resolved"), []);
  assertEquals((await world.status()).nodes[0].results[0].status, "fail");
});

Deno.test("a roll-out counts the failures of its version, whichever member comes first", async () => {
  using world = await backups("100%");
  const [n0, n1, n2] = world.daemons;
  const rollOut = async (name, failWhen, title) => {
    const flags = `-every 10s -batch-size 1 -fail-when ${failWhen}`;
    await n0.addSchedule(name, flags, check("backup", { title })).catch(() => {});
    const { schedules } = await n0.status();
    return schedules.find((each) => each.name === name)?.checks[0].title;
  };
  for (const name of ["base", "a", "b"]) assertEquals(await rollOut(name, "100%", "new"), "new");
  assertEquals(await rollOut("base", "2", "strict"), "new");
  n2.break("backup");
  assertEquals(await rollOut("c", "100%", "broken"), undefined);
  n1.fix("backup");
  assertEquals(await rollOut("c", "3", "fixed"), "fixed");
});

Deno.test("failures beyond the details of a summary are accepted too", async () => {
  const title = "Ensure that this control of the hardening guide is configured";
  const rules = Array.from({ length: 200 }, (_, index) => check(`rule_${index}`, { title }));
  using world = await backups("3", Object.assign({}, ...rules));
  world.daemons[2].break("rule_199");
  await world.pass(25_000);
  const { summary } = await world.status();
  assertEquals([summary.accepted, summary.failed, summary.passed], [398, 3, 199]);
  assertEquals(summary.tolerated, 398);
});

for (const end of ["kill", "shutDown"]) {
  Deno.test(`a member in maintenance counts with its last result after ${end}`, async () => {
    using world = await backups("100%");
    const [n0, , n2] = world.daemons;
    await world.told();
    await n0.gcheck("maintenance start -for 5m -nodes n2 -comment kernel");
    await n2[end]();
    assertEquals(await world.told(), []);
    assertEquals((await world.status()).nodes[0].results[0].tolerated, true);
    await world.pass(5 * MINUTE);
    assertEquals(await world.told(), ["firing"]);
  });
}

Deno.test("a tolerated failure whose repair has reached its limit pages nobody", async () => {
  using world = await backups("100%", check("backup", { action: "false" }));
  await world.pass(20 * MINUTE);
  const kinds = world.web.notifications.flatMap(({ alerts }) => alerts).map(({ kind }) => kind);
  assertEquals(kinds.filter((kind) => kind !== "repair"), []);
  assertEquals((await world.status()).exit_status, 0);
});

Deno.test("a roll-out does not count a member that skips the check", async () => {
  using world = await backups("100%");
  const [n0] = world.daemons;
  world.daemons[2].break("database");
  const checks = check("backup", { only_if: check("database").database });
  await n0.addSchedule("a", "-every 10s -batch-size 1 -fail-when 100%", checks).catch(() => {});
  assertEquals((await n0.status()).schedules.map(({ name }) => name), ["base"]);
  await n0.addSchedule("a", "-every 10s -fail-when 100%", checks);
});

Deno.test("a failure that reaches the number only with a warning is a warning", async () => {
  const sizes = { size: "<100", warn: { size: "<50" } };
  using world = await backups("2", check("backup", sizes));
  const { machine } = world.daemons[1];
  const fileStatus = machine.fileStatus;
  machine.fileStatus = () => Promise.resolve({ type: "file", mode: 0o644, sizeBytes: 70 });
  await world.told();
  const { summary, nodes } = await world.status();
  assertEquals([summary.warnings, summary.failed], [2, 0]);
  assertEquals(
    nodes[0].results[0].reason,
    "fails on 1 of 3, below -fail-when 2 (/checks/backup does not exist)",
  );
  machine.fileStatus = fileStatus;
  await world.told();
  assertEquals((await world.status()).summary.failed, 2);
});
