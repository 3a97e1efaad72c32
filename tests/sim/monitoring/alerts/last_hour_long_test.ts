/** What other members show of a member that has died: its last values and events, and what its alert says. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { HAND_OVER, KEEP, KEPT } from "../../../../lib/monitoring/collectors/last_hour/methods.ts";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";
import { HOST, listFree, measuring, setFree, setPrinted } from "./measuring_world.ts";

const MINUTE = 60_000;

Deno.test("a member whose disk has filled shows that after its death, until it is forgotten", async () => {
  using world = await measuring(3);
  const [n0, n1, n2] = world.daemons;
  // Neither its own full disk nor its wrong clock may matter.
  n1.setClock(-7 * MINUTE);
  n1.disk.isFull = true;
  setFree(n1, 2);
  await world.pass(35_000);
  n1.cutPower();
  const diedAtMs = n0.host.clock.wallMs();
  assertEquals(listFree(await world.get("members/n1/graphs")), [40, 2]);
  await world.pass(2 * MINUTE);

  const gauges = "disk /var 98% used, memory 41% used, load 0.52 over 5 min";
  const copiedAt = (await world.get("members/n1")).status.last_known.copied_at.slice(11, 19);
  assertMatch(
    world.web.take().join("\n"),
    RegExp(`n1 was last heard of at .* UTC; last known, as of ${copiedAt}: ${gauges}`),
  );
  const graphs = await world.get("graphs?schedule=base&check=disk&period=hour", n2);
  assertEquals([listFree(graphs), graphs.unanswered], [[40, 2], ["n1"]]);
  const { current, last_known, thresholds, segments } = graphs.graphs[0].lines[0];
  assertEquals([current, last_known, thresholds], [false, true, [{ level: "critical", low: 5 }]]);
  const behindMs = diedAtMs - segments.at(-1).times_ms.at(-1);
  assert(behindMs >= 0 && behindMs < 36_000, `${behindMs} ms`);
  assertEquals(graphs.marks.filter(({ kind }) => kind === "failure").length, 1);
  const { status } = await world.get("members/n1");
  assertEquals(status.last_known.disk, { path: "/var", used_percent: 98 });
  assertEquals(status.results[0].performance.at(-1).value, 2);
  assertMatch((await n0.gcheck("status")).stdout, RegExp(`last known of n1, as of .*: ${gauges}`));
  const history = await n0.gcheck("history -nodes n1");
  assertMatch(history.stdout, /base\/disk.*\/var: free is/);
  assertMatch(history.stderr, /only the last hour is known of members that do not answer: n1/);

  const skipMs = 3 * 24 * 60 * MINUTE;
  for (const { host } of world.running) host.jumpClock({ monotonicMs: skipMs, wallMs: skipMs });
  await world.pass(2 * MINUTE);
  assertEquals(listFree(await world.get("members/n1/graphs?period=hour")), [40, 2]);
  assertEquals((await world.get("graphs?schedule=base&check=disk&period=day")).graphs, []);

  n2.kill();
  await n0.gcheck("forget n1");
  await n2.start();
  await world.pass(2 * MINUTE);
  assertEquals(world.listKeepers(), []);
});

Deno.test("a copy outlives the restart of its keepers, and their replacement", async () => {
  using world = await measuring(6);
  const n1 = world.daemons[1];
  assertEquals(world.listKeepers().length, 2);
  // While the member lives, a keeper loses its state, and the other one dies.
  const [wiped, killed] = world.listKeepers();
  wiped.wipe();
  await wiped.start({ peers: [n1.peer] });
  killed.kill();
  setFree(n1, 30);
  await world.pass(2 * MINUTE);
  n1.cutPower();
  await world.pass(MINUTE);
  const keepers = world.listKeepers();
  assertEquals(keepers.length, 2);
  for (const keeper of keepers) keeper.cutPower();
  for (const keeper of keepers) await keeper.start();
  await world.pass(MINUTE);
  assertEquals(listFree(await world.get("members/n1/graphs")), [40, 30]);
  for (const keeper of keepers) {
    keeper.kill();
    await world.pass(2 * MINUTE);
  }
  assertEquals(listFree(await world.get("members/n1/graphs")), [40, 30]);
});

Deno.test("a check that becomes secret leaves the copies, and view sees no output", async () => {
  const plugin = { type: "command", plugin: true, command: "check_queue" };
  const other = { type: "command", command: "check_other", output: true };
  using world = await measuring(3, { plugin, other });
  const [n0, n1, n2] = world.daemons;
  assert(n2.dumpState().includes("queue_length"));
  await n0.addSchedule("base", "-every 20s -nodes n1", {
    plugin: { ...plugin, secret: true },
    other,
  });
  setPrinted(n1, 2, "CRITICAL\nhunter2\n");
  await world.pass(MINUTE);
  n1.cutPower();
  await world.pass(MINUTE);
  assertEquals([n0, n2].filter((it) => it.dumpState().includes("queue_length")).length, 0);
  const line = "history -nodes n1 -output json";
  const { stdout } = await n0.gcheck(line);
  assertMatch(stdout, /hunter2/);
  const event = JSON.parse(stdout).events.find((each) => each.check === "plugin");
  assertEquals([event.status, /secret: true/.test(event.reason)], ["fail", true]);
  const token = parseNamedToken((await n0.gcheck("token create viewer -role view")).stdout.trim());
  const viewed = (await n0.gcheck(line, { token })).stdout;
  assertMatch(viewed, /"other"/);
  assertNotMatch(viewed, /hunter2/);
});

Deno.test("a member cannot add events about another one, or replace its copy", async () => {
  using world = await measuring(3, { ...HOST, ...check("site") });
  const [n0, n1, n2] = world.daemons;
  n1.break("site");
  await world.pass(MINUTE);
  const call = (method, request) => world.until(n2.daemon.calls.call("n0", method, request), 9_000);
  const { copy } = (await call(KEPT, { member: "n1", withChunks: true })).response;
  for (const [index, chunk] of copy.chunks.entries()) {
    await call(KEEP, {
      session: "x",
      sequence: index,
      previous: index ? index - 1 : undefined,
      chunk,
    });
  }
  const forged = { member: "n1", copy: { ageMs: 0, chunks: [] } };
  n1.cutPower();
  await world.pass(MINUTE);
  await call(HAND_OVER, forged);
  n2.cutPower();
  await world.pass(MINUTE);
  const { events } = JSON.parse((await n0.gcheck("history site -output json")).stdout);
  assertEquals(events.map(({ node, status }) => [node, status]), [["n1", "fail"]]);
});

for (const flag of ["-alert-when", "-fail-when"]) {
  Deno.test(`members that have been down for a day do not count for ${flag}`, async () => {
    using world = await DaemonWorld.of(4, { settings: notifying() });
    const [n0, n1, ...dead] = world.daemons;
    const listAlerted = () =>
      world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
        .filter(({ kind, state }) => kind === "check" && state !== "resolved").map((it) =>
          it.check
        );
    await n0.addSchedule("base", `-every 10s ${flag} 100%`, { ...check("site"), ...check("old") });
    for (const member of dead) member.break("old");
    await world.pass(MINUTE);
    for (const member of dead) member.kill();
    await world.pass(MINUTE);
    const skipMs = 25 * 60 * MINUTE;
    for (const { host } of world.running) host.jumpClock({ monotonicMs: skipMs, wallMs: skipMs });
    await world.pass(MINUTE);
    for (const member of [n0, n1]) member.break("site");
    await world.pass(2 * MINUTE);
    assertEquals(listAlerted(), ["site"]);
    await n0.addSchedule("base", `-every 10s ${flag} 2`, check("old"));
    n0.break("old");
    await world.pass(2 * MINUTE);
    assertEquals(listAlerted(), []);
    const hint = /down for over a day.*: n2, n3; start them, or run "gcheck forget NAME"/;
    assertMatch((await n0.gcheck("status")).stdout, hint);
    assertMatch((await n0.gcheck("list-members")).stderr, hint);
  });
}

Deno.test("members that have been down for a day have no vote in same", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, ...dead] = world.daemons;
  for (const member of world.daemons) setPrinted(member, 0, member === n0 ? "new" : "old");
  await n0.addSchedule("base", "-every 10s", { v: { type: "command", command: "v", same: true } });
  await world.pass(MINUTE);
  for (const member of dead) member.kill();
  await world.pass(MINUTE);
  assertMatch((await n0.gcheck("status")).stdout, /differs/);
  n0.host.jumpClock({ monotonicMs: 25 * 60 * MINUTE, wallMs: 25 * 60 * MINUTE });
  await world.pass(MINUTE);
  assertNotMatch((await n0.gcheck("status")).stdout, /differs/);
});
