/** What someone on call gets: the alerts of their team, the timeline, and availability. */
import { assert, assertAlmostEquals, assertEquals, assertMatch } from "@std/assert";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";

Deno.test("a receiver gets what it matches, and the status names what nobody gets", async () => {
  const receivers = (db: object) =>
    parseReceivers(JSON.stringify([
      { name: "web", webhook: "http://r.test/web", match: { schedule: "w*", check: ["n*", "x"] } },
      { name: "db", webhook: "http://r.test/db", match: db },
    ]));
  const settings = { receivers: receivers({ target: "role=db" }), httpUrl: "https://ops.test/" };
  using world = await DaemonWorld.of(2, { settings });
  const [n0, n1] = world.daemons;
  const db = await world.add("db", { tags: new Map([["role", "db"]]) });
  await world.pass(5_000);
  const checks = { ...check("nginx", { description: "Restart it." }), ...check("logs") };
  await n0.addSchedule("web", "-every 10s -nodes n0,n1", checks);
  await n0.addSchedule("base", "-every 10s", check("disk"));
  await n0.addSchedule("lonely", "-every 10s -nodes n0", check("motd"));
  const told = async () => {
    await world.pass(90_000);
    return world.web.requests.splice(0).flatMap(({ path, body }) =>
      JSON.parse(body).alerts.map((alert) => ({ path, ...alert }))
    ).sort((a, b) => a.path < b.path ? -1 : 1);
  };
  const lines = (alerts) =>
    alerts.map(({ path, state, kind, check, count }) =>
      `${path} ${state} ${check ?? kind} ${count}`
    );
  await told();
  const { stdout } = await db.gcheck("status");
  assertEquals(stdout.match(/no receiver matches the schedule \w+/g), [
    "no receiver matches the schedule lonely",
  ]);

  const brokenAtMs = n1.host.clock.wallMs();
  n1.break("nginx", "logs", "disk");
  db.break("disk");
  const firing = await told();
  assertEquals(lines(firing), ["/db firing disk 1", "/web firing nginx 1"]);
  const { url, description, started_at } = firing[1];
  assertEquals([url, description], ["https://ops.test/#/check/web/nginx", "Restart it."]);
  assertAlmostEquals(Date.parse(started_at), brokenAtMs + 5_000, 6_000);

  db.fix("disk");
  const [resolved, ...others] = await told();
  assertEquals(
    [lines([resolved, ...others]), resolved.ended],
    [["/db resolved disk 1"], undefined],
  );
  assertEquals(resolved.started_at, firing[0].started_at);

  n1.kill();
  const lost = await told();
  assertEquals(lines(lost), ["/web firing member_failed 1"]);
  assertEquals(lost[0].url, "https://ops.test/#/members/n1");

  db.break("disk");
  await told();
  for (const daemon of [n0, db]) {
    daemon.settings = { ...daemon.settings, receivers: receivers({ schedule: "lonely" }) };
    await daemon.reload();
  }
  assertMatch((await told())[0].ended, /match no longer selects it/);
  assertMatch((await n0.gcheck("status")).stdout, /no receiver matches the schedule base/);
});

Deno.test("availability counts failures, and no time without knowledge as good", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const checks = { ...check("disk"), ...check("motd") };
  await n0.addSchedule("base", "-every 10s", checks);
  /** In minutes: ok, warning, failing and unknown. */
  const minutes = async () => {
    const asked = n0.ask({ type: "availability", period: "week", schedule: "base" });
    const [{ rows, unanswered }] = await world.until(asked, 10_000);
    const sum = (bar, at) => Math.round(bar.reduce((all, step) => all + step[at], 0) / 60);
    const sums = rows.map((
      { check, bar },
    ) => [check ?? "all", [0, 1, 2, 3].map((at) => sum(bar, at))]);
    return { ...Object.fromEntries(sums), unanswered };
  };
  await world.pass(120_000);
  n1.break("disk");
  await world.pass(180_000);
  n1.fix("disk");
  await n0.addSchedule("base", "-every 10s", { ...checks, ...check("late") });
  await world.pass(120_000);
  const [disk, motd, late] = [[11, 0, 3, 0], [14, 0, 0, 0], [4, 0, 0, 0]];
  assertEquals(await minutes(), { all: disk, disk, motd, late, unanswered: [] });

  await world.until(n1.stop({ graceMs: 0 }), 10_000);
  await world.pass(300_000);
  await n1.start();
  await world.pass(60_000);
  assertEquals((await minutes()).disk, [18, 0, 3, 5]);
  await n0.gcheck("schedule pause base");
  await world.pass(120_000);
  assertEquals((await minutes()).disk, [18, 0, 3, 9]);
  await n0.gcheck("schedule resume base");
  n1.kill();
  await world.pass(120_000);
  const { motd: alone, unanswered } = await minutes();
  assertEquals([alone, unanswered], [[15, 0, 0, 4], ["n1"]]);
});

for (const every of ["10s", "5m"]) {
  Deno.test(`availability keeps the failure before a crash, with a run every ${every}`, async () => {
    using world = await DaemonWorld.of(1);
    const [n0] = world.daemons;
    const readSeconds = async () => {
      const [{ rows }] = await world.until(
        n0.ask({ type: "availability", period: "week" }),
        10_000,
      );
      return [2, 3].map((at) => rows[0].bar.reduce((all, step) => all + step[at], 0));
    };
    n0.break("disk");
    await n0.addSchedule("base", `-every ${every}`, check("disk"));
    await world.pass(9 * 60_000);
    const [before] = await readSeconds();
    assert(before > 200, `${before}`);
    n0.kill();
    await world.pass(20 * 60_000);
    n0.fix("disk");
    await n0.start();
    await world.pass(6 * 60_000);
    const [failing, unknown] = await readSeconds();
    assertAlmostEquals(failing, before - 29, 31);
    assert(unknown >= 20 * 60, `${unknown}`);
  });
}

Deno.test("availability keeps an outage through tags, a wrong clock and the check's removal", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  const add = (checks: object) => n0.addSchedule("shop", "-every 10s -target role=web", checks);
  const minutes = async () => {
    await world.pass(60_000);
    const [{ rows }] = await world.until(n0.ask({ type: "availability", period: "week" }), 10_000);
    return [2, 3].map((at) =>
      Math.round(rows[0].bar.reduce((all, step) => all + step[at], 0) / 60)
    );
  };
  await n0.gcheck("tags set role=web");
  n0.break("disk");
  await add({ ...check("disk"), ...check("motd") });
  await world.pass(180_000);
  await n0.gcheck("tags set role=spare");
  assertEquals(await minutes(), [3, 0]);
  await n0.gcheck("tags set role=web");
  await world.pass(60_000);
  await add(check("motd"));
  assertEquals(await minutes(), [4, 0]);
  for (const offsetMs of [400 * 86_400_000, -400 * 86_400_000, 0]) {
    n0.setClock(offsetMs);
    await world.pass(20_000);
  }
  assertEquals((await minutes())[0], 4);
  const { stdout } = await n0.gcheck("history");
  assertMatch(stdout, /tags: pass +tags role=spare[^]*shop\/disk +skipped +the check was removed/);
});

Deno.test("one timeline has each change once, also if its origin is down", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  await n2.addSchedule("base", "-every 10s", repaired("motd"));
  await world.pass(20_000);
  await n0.gcheck("-batch-size 1 run true");
  await n2.gcheck("silence add -schedule base -nodes n0 -for 1h -comment move");
  await world.pass(60_000);
  n1.break("motd");
  await world.pass(30_000);
  n2.kill();
  await world.pass(60_000);
  const history = async (flags = "", all = " -timeline") =>
    JSON.parse((await n1.gcheck(`history${all} -output json ${flags}`.trim())).stdout).events;
  const kinds = (events) =>
    events.map(({ event, subject, change }) => [event, subject, change].join());
  // A script for 0.2.0 gets only the events that it knows.
  assertEquals(kinds(await history("", "")), ["repair,,", "member,,failed"]);
  assertEquals(kinds(await history("base", "")), ["repair,,"]);
  assertEquals((await n1.gcheck("history -nodes n9")).status, 2);
  assertMatch((await n1.gcheck("history base/mtod")).stderr, /no present schedule or check/);
  const events = await history();
  const all = ["edit,schedule,added", "batch,,roll-out", "edit,silence,added", "repair,,"];
  assertEquals(kinds(events), [...all, "member,,failed"]);
  assertMatch(events[2].reason, /until \S+Z: move/);
  assertEquals(kinds(await history(`-until ${events[3].at}`)), all.slice(0, 3));
  assertEquals(kinds(await history("base/motd")), all.toSpliced(1, 1));
  assertMatch((await n1.gcheck("history")).stdout, /n2 +base +silence added +.*move/);
  assertMatch((await n1.gcheck("history -since 1h -until 2h")).stderr, /until is .*before since/);
  await n1.gcheck("silence add -check base/motd -for 1h");
  const silences = async (check: string) =>
    (await history(check)).filter(({ subject }) => subject === "silence").length;
  assertEquals([await silences("base/motd"), await silences("base/other")], [2, 1]);
  // A client or a member of 0.2.0 does not ask for what it cannot decode.
  assert((await n1.history()).events.every(({ type }) => type !== "edited"));
});

Deno.test("Alertmanager gets the link, the start and the description", async () => {
  const receivers = parseReceivers('[{"name": "am", "alertmanager": "http://r.test"}]');
  using world = await DaemonWorld.of(1, { settings: { receivers, httpUrl: "https://ops.test/" } });
  const [n0] = world.daemons;
  n0.break("disk");
  await n0.addSchedule("base", "-every 10s", check("disk", { description: "Free some." }));
  await world.pass(60_000);
  const [{ generatorURL, annotations }] = JSON.parse(world.web.requests.at(-1).body);
  assertEquals(generatorURL, "https://ops.test/#/check/base/disk");
  assertEquals(annotations.check_description, "Free some.");
  assert(Date.parse(annotations.started_at) < n0.host.clock.wallMs() - 30_000);
});
