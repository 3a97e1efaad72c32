import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** Three daemons with the schedule `base`; n1 and n2 have the tag role=db. */
async function started(checks: object, receiver = {}) {
  const world = new DaemonWorld({ settings: notifying(receiver) });
  for (const role of ["web", "db", "db"]) {
    await world.add(undefined, { tags: new Map([["role", role]]) });
  }
  await world.pass(5_000);
  const [n0] = world.daemons;
  await n0.addSchedule("base", "-every 10s", checks);
  await world.pass(20_000);
  return Object.assign(world, {
    async after(ms: number) {
      await world.pass(ms);
      return world.web.take().join("\n");
    },
    listed: async () => JSON.parse((await n0.gcheck("silence list -output json")).stdout).silences,
    having: (effect) =>
      world.running.filter(({ name, daemon }) => daemon.silences.matches({ node: name }, effect))
        .map(({ name }) => name),
  });
}

Deno.test("maintenance drains and holds, is named by batches, and ends for each member", async () => {
  using world = await started({ ...repaired("motd"), ...check("disk") });
  const [n0, n1, n2] = world.daemons;
  assertMatch((await n0.gcheck("maintenance start")).stdout, /keeps n0 in maintenance until/);
  assertEquals(world.having("drain"), ["n0"]);
  await n0.gcheck("maintenance end -comment done");
  const again = await n0.gcheck("maintenance end");
  assertEquals(
    [again.status, again.stderr],
    [0, "gcheck: warning: there is no maintenance of n0\n"],
  );

  await n0.gcheck("maintenance start -target role=db -for 30m -comment deploy");
  n1.break("motd", "disk");
  await n1.start();
  assertEquals([await world.after(MINUTE), world.repairs], ["", []]);
  assertEquals(world.having("drain"), ["n1", "n2"]);
  const batch = await n0.gcheck("-file checks.json -nodes n0,n2 check", { file: repaired("x") });
  assertMatch(batch.stderr, /warning: this batch may change n2: silence \w+ keeps role=db.*deploy/);
  assertEquals(
    (await n0.gcheck("-file checks.json -dry-run check", { file: repaired("x") })).stderr,
    "",
  );
  n2.break("x");
  const report = await n0.gcheck("-file checks.json check", { file: repaired("x") });
  assertMatch(report.stdout, /acted although silence \w+ .*deploy \(1\): n2\n/);
  assertEquals((await n0.gcheck("-file checks.json check", { file: check("x") })).stderr, "");

  await n1.gcheck("maintenance end");
  assertEquals(world.having("drain"), ["n2"]);
  assertStringIncludes(await world.after(MINUTE), "base/disk fails on n1");
  assert(!n1.machine.broken.has("motd"));
  const { stdout: history } = await n2.gcheck("history");
  assertMatch(history, /maintenance ended.*done/);
  assertMatch(history, /maintenance started.*role=db.*deploy/);
  const edits = n2.audit.filter(({ event }) => event === "silence_changed");
  assertEquals(edits.map(({ change, author }) => [change, author.comment]).slice(0, 3), [
    ["added", undefined],
    ["removed", "done"],
    ["added", "deploy"],
  ]);
});

Deno.test("an acknowledgement stops reminders for its members until they recover", async () => {
  using world = await started(check("disk"), { repeat: "1m" });
  const [n0, n1, n2] = world.daemons;
  assertMatch(
    (await n0.gcheck("ack base/disk")).stderr,
    /no problem with base\/disk on any member/,
  );
  n1.break("disk");
  assertStringIncludes(await world.after(MINUTE), "[CRITICAL]");
  assertMatch((await n0.gcheck("ack base/disk")).stdout, /acknowledges base\/disk on n1 until/);
  assertEquals(await world.after(3 * MINUTE), "");
  assertEquals(world.having("repairs"), []);
  n2.break("disk");
  assertStringIncludes(await world.after(90_000), "fails on n1, n2");
  n1.fix("disk");
  n2.fix("disk");
  assertStringIncludes(await world.after(MINUTE), "[RESOLVED]");
  assertEquals(world.running.map(({ daemon }) => daemon.silences.list().length), [0, 0, 0]);

  n2.kill();
  assertStringIncludes(await world.after(MINUTE), "n2");
  await n0.gcheck("ack -nodes n2");
  assertEquals(await world.after(2 * MINUTE), "");
  assertEquals((await world.listed()).length, 1);
});

Deno.test("an acknowledgement outlasts drains and silences, and covers no later problem", async () => {
  using world = await started({ ...check("c"), ...check("d") }, { repeat: "2m" });
  const [n0, n1, n2] = world.daemons;
  await n0.addSchedule("web", "-every 1h", check("up"));
  n1.break("c");
  n2.break("c");
  assertStringIncludes(await world.after(MINUTE), "[CRITICAL]");
  const { stdout } = await n0.gcheck("ack -nodes n1,n2");
  assertStringIncludes(stdout, "acknowledges base/c on n");
  assertMatch((await n0.gcheck("silence list")).stdout, / base +c /);
  assertEquals((await world.listed())[0].problems, [
    { schedule: "base", check: "c", nodes: ["n1", "n2"] },
  ]);

  await n0.gcheck("accept web/up -for 1h -comment known");
  for (const each of world.daemons) each.break("up", "patch");
  const rollOut = "-nodes n1,n2 -drain 40s -healthy web -healthy-timeout 1m -file c.json check";
  const rolled = await n0.gcheck(rollOut, { file: repaired("patch") });
  assertEquals(rolled.status, 0, rolled.stdout);
  await n0.gcheck("silence add -nodes n1 -for 1m");
  assertEquals(await world.after(3 * MINUTE), "");

  n1.break("d");
  assertStringIncludes(await world.after(MINUTE), "[CRITICAL] base/d");
  assertMatch(await world.after(2 * MINUTE), /^\[CRITICAL, REMINDER\] base\/d[^\n]*$/);
  n1.fix("c");
  n2.fix("c");
  assertStringIncludes(await world.after(MINUTE), "[RESOLVED] base/c");
  assertEquals((await world.listed()).map(({ kind }) => kind), ["accept"]);
});

Deno.test("an acknowledgement outlasts an acceptance, unless the check passes meanwhile", async () => {
  using world = await started({ ...check("c"), ...check("d") });
  const [n0, n1] = world.daemons;
  for (const name of ["c", "d"]) n1.break(name);
  await world.pass(MINUTE);
  for (const name of ["c", "d"]) await n0.gcheck(`ack base/${name}`);
  await n0.gcheck("accept base/* -for 2m -comment known");
  await world.pass(20_000);
  n1.fix("d");
  await world.pass(3 * MINUTE);
  assertEquals((await world.listed()).map(({ kind, check }) => `${kind} ${check}`), ["ack c"]);
});

Deno.test("a problem that comes back is no longer acknowledged, though others last", async () => {
  for (const scope of ["base/c", "-nodes n1,n2,n3"]) {
    using world = await started({ ...check("c"), ...check("d") }, { repeat: "2m" });
    const [n0, n1, n2] = world.daemons;
    const n3 = await world.add();
    for (const each of [n1, n2, n3]) each.break("c");
    await world.after(MINUTE);
    await n0.gcheck(`ack ${scope}`);
    // The problem of a member that is away has not recovered.
    await n0.gcheck("maintenance start -nodes n3");
    n3.kill();
    n1.fix("c");
    assertEquals(await world.after(3 * MINUTE), "");
    await n0.shutDown();
    await n0.start();
    for (const each of [n0, n2]) {
      assertMatch(
        (await each.gcheck("status")).stdout,
        /acknowledges base\/c on n(2, n3|\[2-3\]) /,
      );
    }
    n1.break("c");
    assertMatch(await world.after(MINUTE), /^\[CRITICAL.*base\/c.*n1/);
    assertStringIncludes(await world.after(2 * MINUTE), "REMINDER] base/c");
  }
});

Deno.test("an accepted finding is green, listed with its reason, and fails again after its time", async () => {
  using world = await started({ ...check("rule"), ...repaired("motd") });
  const [n0, n1] = world.daemons;
  n1.break("rule");
  assertStringIncludes(await world.after(MINUTE), "[CRITICAL]");
  await n0.gcheck(["accept", "base/*", "-for", "3m", "-comment", "ticket 12"]);
  n1.break("motd");
  assertStringIncludes(await world.after(MINUTE), "the finding is accepted");
  assertEquals(world.repairs, []);
  for (
    const format of ["text", "json", "jsonl", "junit", "tap", "nagios", "markdown", "prometheus"]
  ) {
    const { status, stdout } = await n0.gcheck(`status -output ${format}`);
    assertEquals(status, 0, stdout);
    assertMatch(stdout, /accepted until [\d-]+: ticket 12 \(\/checks\/rule does not exist\)/);
  }
  const { summary, nodes } = JSON.parse((await n0.gcheck("status -output json")).stdout);
  assertEquals([summary.accepted, summary.failed, nodes[1].standing], [2, 0, "ok"]);
  assertStringIncludes(await world.after(3 * MINUTE), "[CRITICAL] base/rule");
  assertEquals((await n0.gcheck("status")).status, 1);
});

Deno.test("a silence holds one effect, starts later, recurs, and follows its target", async () => {
  using world = await started(repaired("motd"));
  const [n0, n1] = world.daemons;
  await n0.gcheck("silence add -nodes n0 -hold repairs -for 2m");
  await n0.gcheck("silence add -nodes n1 -hold alerts -for 2m");
  n0.break("motd");
  n1.break("motd");
  assertMatch(await world.after(MINUTE), /^\[CRITICAL\] base\/motd fails on n0[^\n]*$/);
  assertEquals(world.repairs.map(({ node }) => node), ["n1"]);
  await world.pass(MINUTE);

  const setTime = (time: string) => {
    const offsetMs = Date.parse(time) - world.operator.host.clock.wallMs();
    for (const daemon of world.daemons) daemon.setClock(offsetMs);
    return world.having("alerts");
  };
  await n0.gcheck("silence add -nodes n0 -from 1m -for 1m");
  assertEquals([world.having("alerts"), (await world.listed())[0].active], [[], false]);
  await world.pass(MINUTE);
  assertEquals(world.having("alerts"), ["n0"]);
  await world.pass(MINUTE);
  assertEquals(await world.listed(), []);

  const weekly = ["-cron", "0 3 * * 0", "-time-zone", "Europe/Berlin", "-for", "2h"];
  await n0.gcheck(["silence", "add", "-target", "role=db", ...weekly]);
  await world.add("n3", { tags: new Map([["role", "db"]]) });
  await world.pass(5_000);
  const sunday = "2040-01-01T";
  assertEquals(setTime(`${sunday}01:59:59Z`), []);
  assertEquals(setTime(`${sunday}02:00:00Z`), ["n1", "n2", "n3"]);
  assertEquals(setTime(`${sunday}03:59:59Z`), ["n1", "n2", "n3"]);
  assertEquals(setTime(`${sunday}04:00:00Z`), []);
  const [{ starts_at, window_ms, matched }] = await world.listed();
  assertEquals([starts_at, window_ms, matched.length], ["2040-01-08T02:00:00.000Z", 2 * HOUR, 3]);
  assertEquals((await n0.gcheck("schedule pause base")).stderr, "");

  for (
    const [line, error] of [
      ["accept base/motd -for 1d", "accept needs -comment"],
      ["accept base/motd -for 400d -comment x", "-for"],
      ["accept -for 1d -comment x", "check"],
      ["silence add -nodes n0 -for 31d", "at most 30d"],
      ["silence add -nodes n0 -for 1h -hold all", "expected alerts or repairs"],
      ["silence add -nodes n0 -for 1h -cron often", "not a cron expression"],
      ["silence add -nodes n0 -for 1h -time-zone UTC", "only with -cron"],
      ["silence add -nodes n0 -for 1h -from 2001-01-01", "would have ended"],
      ["maintenance start n1", 'use "-nodes NAME"'],
    ]
  ) {
    const { status, stderr } = await n0.gcheck(line).catch(({ message }) => (
      { status: 2, stderr: message }
    ));
    assertEquals(status, 2, line);
    assertStringIncludes(stderr, error);
  }
});
