/** The ends of holds, on the shipped daemons. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** Two daemons. Only n0 has a receiver, which by default waits for nothing; only n1 runs the schedule `web`. */
async function started(checks: object, timing: string[] = ["-every", "24h"], notifyWaitMs = 0) {
  const world = new DaemonWorld();
  const n0 = await world.add(undefined, { ...notifying(), notifyWaitMs });
  const n1 = await world.add();
  await world.pass(5_000);
  await n0.addSchedule("web", [...timing, "-nodes", "n1"], checks);
  const after = async (ms: number) => {
    await world.pass(ms);
    return world.web.take().join("\n");
  };
  /** Lets n1 find that some checks fail. */
  const fail = async (...names: string[]) => {
    n1.break(...names);
    await n0.gcheck("schedule run web");
    await world.pass(5_000);
  };
  await world.pass(10_000);
  return Object.assign(world, { n0, n1, after, failChecks: fail });
}

Deno.test("when a hold ends, its member runs again, and only what still fails alerts", async () => {
  const holds = [
    ["maintenance start -nodes n1", "maintenance end -nodes n1"],
    ["silence add -schedule web -for 20s"],
    ["silence add -nodes n1 -from 1s -for 20s"],
    ["accept web/* -for 20s -comment known"],
  ];
  for (const [start, end] of holds) {
    using world = await started({ ...check("app"), ...check("disk"), ...repaired("motd") });
    const { n0, n1 } = world;
    // The alerts must wait for a run that takes longer than a sender needs.
    n1.machine.repairMs = () => 8_000;
    await n0.gcheck(start);
    await world.pass(2_000);
    await world.failChecks("app", "disk", "motd");
    n1.fix("app");
    if (end) await n0.gcheck(end);
    const sent = (await world.after(35_000)).split("\n").filter((line) => !/repair/.test(line));
    assertMatch(sent.join("\n"), /^\[CRITICAL.*\] web\/disk [^\n]*$/, start);
  }
});

Deno.test("a member whose run after a silence does not end is not muted by that", async () => {
  using world = await started(repaired("app", { action_timeout: "1h" }));
  world.n1.machine.repairMs = () => 30 * MINUTE;
  await world.n0.gcheck("silence add -check app -for 20s");
  await world.failChecks("app");
  assertEquals(await world.after(MINUTE), "");
  assertStringIncludes(await world.after(90_000), "[CRITICAL] web/app");
});

Deno.test("what another schedule has found during a drain does not alert after it", async () => {
  using world = await started(check("app"));
  const { n0, n1 } = world;
  await n0.addSchedule("up", "-every 24h", check("up"));
  n1.break("patch");
  await n0.gcheck("-nodes n1 -drain 20s -healthy up -no-wait -file c.json check", {
    file: repaired("patch"),
  });
  await world.failChecks("app");
  n1.fix("app");
  assertEquals(await world.after(MINUTE), "");
  assertEquals((await n0.gcheck("status")).status, 0);
});

Deno.test("a change that fills the disk and fails ends the hold of its drain", async () => {
  using world = await started(check("app"));
  const { n0, n1 } = world;
  n1.break("patch");
  n1.machine.onRepaired = () => {
    n1.break("app");
    n1.disk.failure = () => "the disk is full";
  };
  const line = "-nodes n1 -drain 0s -healthy web -healthy-timeout 5s -no-wait -file c.json check";
  await n0.gcheck(line, { file: repaired("patch") });
  const sent = await world.after(30_000);
  assertStringIncludes(sent, " stays drained");
  assertStringIncludes(sent, "web/app");
});

Deno.test("the end of a drain is one event, in the history of its member and its schedules", async () => {
  using world = await started(check("app"));
  const { n0, n1 } = world;
  await n0.addSchedule("db", "-every 24h -nodes n0", check("up"));
  n1.break("patch");
  n1.machine.onRepaired = () => n1.break("app");
  const line = "-nodes n1 -drain 0s -healthy web -healthy-timeout 5s -file c.json check";
  await n0.gcheck(line, { file: repaired("patch") });
  await world.pass(10_000);
  await n0.gcheck("maintenance end -nodes n1");
  await n0.gcheck("maintenance start -nodes n0");
  const edits = async (flags: string) =>
    (await n0.gcheck(`history ${flags}`.trim())).stdout.match(/(drain|maintenance) (end|start)ed/g);
  assertEquals((await edits(""))?.sort(), ["drain ended", "maintenance started"]);
  for (const flags of ["web", "web/app", "-nodes n1"]) {
    assertEquals(await edits(flags), ["drain ended"], flags);
  }
  for (const flags of ["db", "-nodes n0"]) {
    assertEquals(await edits(flags), ["maintenance started"], flags);
  }
  assertMatch((await n0.gcheck("history")).stdout, /drain ended +ends the drain of n1 +by /);
});

Deno.test("the others end the hold of a drain whose member does not, at its deadline", async () => {
  using world = await started(check("app"));
  const { n0, n1 } = world;
  await n0.gcheck("-nodes n1 -drain 0s -healthy web -no-wait run repair patch");
  await world.passUntil(() => n0.daemon.drains.of("n1")?.state === "changing", 5_000, 10);
  n1.kill();
  assertEquals((await world.after(14 * MINUTE)).includes("drained"), false);
  assertStringIncludes(await world.after(2 * MINUTE), "its change has not ended within 15m");
});

Deno.test("a silence does not hold the recovery of an alert that was sent", async () => {
  using world = await started(check("app"));
  await world.failChecks("app");
  assertStringIncludes(await world.after(10_000), "[CRITICAL] web/app");
  await world.n0.gcheck("maintenance start -nodes n1");
  world.n1.fix("app");
  await world.failChecks();
  assertStringIncludes(await world.after(10_000), "[RESOLVED] web/app");
});

Deno.test("versions that are taken back again and again make no check flap", async () => {
  // The canary fails for the seconds in which the deployment confirms that.
  using world = await started(check("app"), undefined, 10_000);
  const { n0, n1 } = world;
  n1.break("typo");
  const file = { app: check("typo").typo };
  const add = "schedule add web -file c.json -nodes n1 -every 10s -batch-size 1";
  for (let attempt = 0; attempt < 4; attempt++) {
    assertStringIncludes((await n0.gcheck(add, { file })).stdout, "rolled back");
    assertEquals(await world.after(15_000), "");
  }
});

Deno.test("the results of a version that was rolled back do not count", async () => {
  const cron = ["-cron", "0 4 * * 0"];
  using world = await started(repaired("app"), cron);
  const { n0, n1 } = world;
  await world.failChecks();
  n1.break("typo");
  const add = ["schedule", "add", "web", "-file", "c.json", "-nodes", "n1", ...cron];
  const { stdout } = await n0.gcheck([...add, "-batch-size", "1"], { file: check("typo") });
  assertStringIncludes(stdout, "rolled back");
  await world.pass(5_000);
  assertEquals((await n0.gcheck("status")).status, 0);

  // A member that cannot run again is not shown as failing by the withdrawn version either.
  await n0.gcheck(add, { file: check("typo") });
  await world.failChecks();
  await n0.gcheck("schedule pause web");
  n1.break("app");
  await n0.gcheck("schedule rollback web");
  assertEquals((await n0.status()).members[1].standing, "unknown");
  assertEquals(world.repairs, []);
});

for (const members of ["-nodes n0,n1,n2", "-nodes n*", "-target role!=db"]) {
  Deno.test(`the history of maintenance with ${members} ends only for the members that leave`, async () => {
    using world = await DaemonWorld.of(3);
    const [n0, , n2] = world.daemons;
    await n0.gcheck(`maintenance start ${members} -force`);
    for (const name of ["n1", "n0", "n2"]) {
      await world.pass(5_000);
      await n0.gcheck(`maintenance end -nodes ${name}`);
    }
    const { events } = JSON.parse((await n2.gcheck("history -timeline -output json")).stdout);
    const edits = events.filter(({ silence }) => silence !== undefined);
    assertEquals(edits.map(({ change }) => change), ["added", "removed", "removed", "removed"]);
    assertEquals(edits.slice(1).map(({ silence }) => silence.subject), ["n1", "n0", "n2"]);
  });
}
