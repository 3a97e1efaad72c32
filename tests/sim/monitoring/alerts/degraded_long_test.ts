/** A daemon reports its own problems as warnings. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

Deno.test("a full state disk is one warning until it has room, also across a restart", async () => {
  const http = { hostname: "127.0.0.1", port: 8080 };
  using world = await DaemonWorld.of(3, { settings: { ...notifying(), http } });
  const [n0, , n2] = world.daemons;
  n2.disk.isFull = true;
  await n0.addSchedule("base", "-every 10s", check("motd"));
  await world.pass(60_000);
  assertMatch(world.web.take().join(), /^\[WARNING\] .* on n2: the daemon cannot write its state/);
  const { stdout, status } = await n0.gcheck("status");
  assertMatch(stdout, /daemon cannot write its state.*n2/s);
  assertEquals(status, 0);
  const { nodes } = JSON.parse((await n0.gcheck("status -output json")).stdout);
  assertEquals(nodes.map((node) => node.daemon_degraded), [undefined, undefined, [
    "state_unwritable",
  ]]);
  assertMatch(await (await n2.http("/metrics")).text(), /degraded\{reason="state_unwritable"\} 1/);
  await n2.start();
  await world.pass(180_000);
  assertEquals(world.web.take(), []);
  n2.disk.isFull = false;
  await world.pass(90_000);
  assertMatch(world.web.take().join(), /^\[RESOLVED\] n2 is no longer degraded/);
  assertNotMatch((await n0.gcheck("status")).stdout, /cannot write/);
});

Deno.test("a full audit log is one warning until it has room, without a further command", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, , n2] = world.daemons;
  n2.isAuditFull = true;
  await n0.addSchedule("base", "-every 10s", check("motd"));
  await world.pass(180_000);
  assertMatch(world.web.take().join(), /^\[WARNING\] .* on n2: the daemon cannot write[^[]*$/);
  n2.isAuditFull = false;
  await world.pass(90_000);
  assertMatch(world.web.take().join(), /^\[RESOLVED\] n2 is no longer degraded/);
});

Deno.test("a lasting stall is a warning, and a single freeze is none", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, n1] = world.daemons;
  await n0.addSchedule("base", "-every 10s", check("motd"));
  n1.host.pause(120_000);
  await world.pass(240_000);
  assertNotMatch(world.web.take().join(), /degraded/);
  const recover = n1.slowDown({ stallMs: 3_000, runMs: 300 });
  await world.pass(180_000);
  assertMatch(world.web.take().join(), /^\[WARNING\] .* on n1: the daemon keeps stalling[^[]*$/);
  recover();
  await world.pass(90_000);
  assertMatch(world.web.take().join(), /^\[RESOLVED\] n1 is no longer degraded/);
});

Deno.test("a daemon that is slow for a minute says so in its log and status, without an alert", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  const listLogged = () => JSON.stringify(n1.logged).match(/daemon_slow\w*/g) ?? [];
  await n0.addSchedule("base", "-every 1h", check("motd"));
  const recover = n1.slowDown({ stallMs: 600, runMs: 100 });
  await world.pass(55_000);
  assertEquals(listLogged(), []);
  await world.pass(25_000);
  const { stdout, status } = await n0.gcheck("status");
  assertMatch(stdout, /daemon is slow.*n1/s);
  assertEquals(status, 0);
  const { nodes } = JSON.parse((await n0.gcheck("status -output json")).stdout);
  assertEquals(nodes.map((node) => node.daemon_slow), [undefined, true]);
  recover();
  await world.pass(190_000);
  assertNotMatch((await n0.gcheck("status")).stdout, /slow/);
  assertEquals(listLogged(), ["daemon_slow", "daemon_slow_ended"]);
  assertEquals(world.web.take(), []);
});

Deno.test("a daemon with nothing to write notices that its disk takes no writes", async () => {
  const http = { hostname: "127.0.0.1", port: 8080 };
  using world = await DaemonWorld.of(1, { settings: { http } });
  const [n0] = world.daemons;
  await world.pass(400_000);
  n0.disk.isFull = true;
  await world.pass(65_000);
  assertMatch(await (await n0.http("/metrics")).text(), /degraded\{reason="state_unwritable"\} 1/);
});

Deno.test("a recovery also accounts for the members that recovered earlier", async () => {
  using world = await DaemonWorld.of(3, { settings: notifying() });
  const [n0, ...sick] = world.daemons;
  for (const { disk } of sick) disk.isFull = true;
  await n0.addSchedule("base", "-every 10s", check("motd"));
  await world.pass(60_000);
  assertMatch(world.web.take().join(), /degraded daemon on n1, n2/);
  for (const { disk } of sick) {
    disk.isFull = false;
    await world.pass(90_000);
  }
  assertMatch(
    world.web.take().join(),
    /^\[RESOLVED\] n2 is no longer degraded.*; it ended earlier on all other members/,
  );
});

Deno.test("status and alert say that a command which cannot be audited did not run", async () => {
  using world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  n1.isAuditFull = true;
  await n0.addSchedule("base", "-every 10s -nodes n1", {
    up: { type: "command", command: "true" },
  });
  await world.pass(90_000);
  const cause = /the check did not run, because the daemon cannot record it: audit log: no space/;
  assertMatch((await n0.gcheck("status")).stdout, cause);
  assertMatch(world.web.take().join(), cause);
  await n0.gcheck("silence add -for 1h -nodes n1");
  n1.hasAuditReserve = false;
  const { stdout, stderr } = await n0.gcheck("run -nodes n1 true");
  assertMatch(stdout + stderr, /audit log/);
  assertNotMatch(stdout + stderr, /acted although/);
});

Deno.test("a daemon that stays slow still finds that a member has failed", async () => {
  using world = await DaemonWorld.of(2, {});
  const [n0, n1] = world.daemons;
  const hasFoundFailure = () => JSON.stringify(n0.logged).includes("member_failed");
  n0.slowDown({ stallMs: 1_200, runMs: 1_800 });
  await world.pass(120_000);
  assertEquals(hasFoundFailure(), false);
  world.partition([n1]);
  await world.passUntil(hasFoundFailure, 300_000, 5_000);
});
