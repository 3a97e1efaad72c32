/** Roll-outs with `-healthy` and `-drain`, on the shipped daemons. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const GUARD = "-drain 10s -healthy web -healthy-timeout 1m";
const file = repaired("patch");

/** Three members whose service is down for `downMs` after a patch. The schedule is rarely due. */
async function fleet(downMs = (_name: string) => 20_000) {
  const world = await DaemonWorld.of(3, { settings: notifying() });
  await world.daemons[0].addSchedule("web", "-every 24h", check("nginx"));
  for (const each of world.daemons) {
    each.break("patch");
    each.machine.onRepaired = () => {
      each.break("nginx");
      world.network.schedule.after(downMs(each.name), () => each.fix("nginx"));
    };
  }
  await world.pass(5_000);
  return world;
}

const drained = ({ daemons, running }) =>
  daemons.map(({ name }) => name).filter((name) => running[0].daemon.drains.of(name));
const told = (world) => JSON.stringify(world.web.notifications);

Deno.test("a member is drained before its change, and the next waits for its health", async () => {
  using world = await fleet();
  const [n0] = world.daemons;
  const drainedAtMs = new Map();
  for (const { name, daemon } of world.daemons) {
    daemon.drains.onChange((changed) => {
      if (changed === name && daemon.drains.of(name)?.state === "draining") {
        drainedAtMs.set(name, world.nowMs);
      }
    });
  }
  const { status, stdout } = await n0.gcheck(`${GUARD} -file c.json check`, { file });
  assertMatch(stdout, /PASS {2}3 nodes answered: 0 passed, 3 repaired/);
  assertEquals(status, 0);
  world.repairs.forEach(({ node, startMs }, index, all) => {
    assert(startMs - drainedAtMs.get(node) >= 10_000);
    assert(index === 0 || drainedAtMs.get(node) >= all[index - 1].endMs + 20_000);
  });
  await world.pass(30_000);
  assertEquals([drained(world), told(world)], [[], "[]"]);

  drainedAtMs.clear();
  assertEquals((await n0.gcheck(`${GUARD} -file c.json check`, { file })).status, 0);
  assertEquals(drainedAtMs.size, 0, "a member that needs no change is not drained");

  await n0.addSchedule("part", "-every 1h -nodes n0", check("x"));
  for (
    const [flags, message] of [
      ["-drain 1s", "flag -drain needs -healthy"],
      ["-healthy wbe", 'there is no schedule "wbe"'],
      ["-healthy part", "schedule part does not run on n1, n2"],
    ]
  ) {
    const refused = await n0.gcheck(`${flags} run true`).catch((error) => ({ stderr: `${error}` }));
    assertStringIncludes(refused.stderr, message);
  }
});

Deno.test("a member that fails stops the roll-out, stays drained and alerts", async () => {
  using world = await fleet(() => 600_000);
  const [n0] = world.daemons;
  const { status, stdout } = await n0.gcheck(`${GUARD} -file c.json check`, { file });
  assertStringIncludes(stdout, "schedule web did not pass within 1m: nginx: ");
  assertStringIncludes(stdout, "roll-out stopped at stage 1 of 3");
  const [{ node }, second] = world.repairs;
  assertEquals([status, second], [1, undefined]);
  const failed = world.daemons.find(({ name }) => name === node);
  failed.fix("nginx");
  failed.cutPower();
  await failed.start();
  await world.pass(60_000);
  assertEquals(drained(world), [node]);
  assertStringIncludes(told(world), "member_drained");
  assertStringIncludes(told(world), " stays drained");
  const shown = await n0.gcheck("status");
  assertMatch(shown.stdout, new RegExp(`${node} stays drained: roll-out \\w+ failed`));
  assertEquals(shown.status, 3);

  const id = /^batch (\w+)/.exec(stdout)[1];
  const again = await n0.gcheck(`${GUARD} -failed-of ${id} -file c.json check`, { file });
  assertStringIncludes(again.stdout, "PASS");
  await world.pass(60_000);
  assertEquals(drained(world), []);
  assertStringIncludes(told(world), `${node} is in service again`);

  failed.break("patch");
  await n0.gcheck(`${GUARD} -nodes ${node} -file c.json check`, { file });
  assertEquals(drained(world), [node]);
  const ended = await n0.gcheck(`maintenance end -nodes ${node}`);
  assertStringIncludes(ended.stdout, `drain of ${node} after a failed roll-out ended`);
  assertEquals(ended.stderr, "");
  await world.pass(2_000);
  assertEquals([drained(world), n0.daemon.silences.list()], [[], []]);
});

Deno.test("resume names the failed member that it goes on without", async () => {
  using world = await fleet(() => 600_000);
  const [n0] = world.daemons;
  const { stdout } = await n0.gcheck(`${GUARD} -file c.json check`, { file });
  const { stderr } = await n0.gcheck(`-no-wait resume ${/^batch (\w+)/.exec(stdout)[1]}`);
  assertStringIncludes(
    stderr,
    `has failed on ${world.repairs[0].node}, and continues without checking`,
  );
});

Deno.test("no stage takes down the last healthy member, whatever its last run said", async () => {
  using world = await fleet();
  const [n0, n1, n2] = world.daemons;
  n1.break("nginx");
  n1.fix("patch");
  const line = `${GUARD} -max-failures 1 -nodes n1,n2 -file c.json check`;
  const { status, stdout } = await n0.gcheck(line, { file });
  assertStringIncludes(stdout, "no member of the target is healthy by schedule web outside of n2");
  assertEquals([status, world.repairs], [1, []]);
  n1.fix("nginx");
  await n0.gcheck(`resume ${/^batch (\w+)/.exec(stdout)[1]}`);
  assertEquals(world.repairs.map(({ node }) => node), [n2.name]);

  const atOnce = await n0.gcheck(`-healthy web -batch-size 100% -file c.json check`, { file });
  assertStringIncludes(atOnce.stdout, "roll-out stopped to keep a member serving");
  // With nothing left to protect, a fix must get through.
  for (const each of world.daemons) each.break("nginx");
  const fix = { file: repaired("nginx") };
  for (const { machine } of world.daemons) machine.onRepaired = () => {};
  assertEquals((await n0.gcheck("-healthy web -batch-size 3 -file c.json check", fix)).status, 0);
});

Deno.test("a roll-out outlives gcheck, its origin and a restart of a drained member", async () => {
  using world = await fleet(() => 40_000);
  const [n0, ...members] = world.daemons;
  const sent = await n0.gcheck(`${GUARD} -nodes n1,n2 -no-wait -file c.json check`, { file });
  await world.passUntil(() => world.repairs[0]?.endMs < world.nowMs - 2_000, 60_000);
  const first = members.find(({ name }) => name === world.repairs[0].node);
  for (const each of [n0, first]) each.cutPower();
  await first.start();
  await world.pass(5_000);
  assertEquals(drained(world), [first.name]);
  await world.pass(60_000);
  assertEquals([drained(world), world.repairs.length], [[], 1]);
  await n0.start();
  await world.pass(120_000);
  assertMatch((await n0.gcheck(`results ${sent.stdout.trim()}`)).stdout, /PASS {2}2 nodes/);
  assertEquals([drained(world), world.repairs.length], [[], 2]);

  // A cancellation before the change leaves nothing drained.
  members[0].break("patch");
  const late = await n0.gcheck(`${GUARD} -nodes n1 -no-wait -file c.json check`, { file });
  await world.passUntil(() => drained(world).length > 0, 5_000);
  await n0.gcheck(`cancel ${late.stdout.trim()}`);
  await world.pass(20_000);
  assertEquals([drained(world), world.repairs.length], [[], 2]);

  // Without its journal, a member cannot know how its change has ended.
  await n0.gcheck(`${GUARD} -nodes n1 -no-wait -file c.json check`, { file });
  await world.passUntil(() => drained(world).length > 0, 5_000);
  members[0].wipe();
  await members[0].start();
  await world.pass(180_000);
  assert(!n0.daemon.drains.status("n1")?.isChanging);
});

Deno.test("a daemon that stops in its drain starts nothing, and says so", async () => {
  using world = await fleet();
  const [n0, n1] = world.daemons;
  const stops = [() => n1.cutPower(), () => n1.shutDown()];
  for (const [index, change] of ["run repair patch", "-file c.json check"].entries()) {
    for (const stop of stops.slice(index)) {
      const sent = await n0.gcheck(`${GUARD} -nodes n1 -no-wait ${change}`, { file });
      await world.pass(3_000);
      assertEquals(drained(world), ["n1"]);
      await stop();
      await n1.start();
      await world.pass(20_000);
      const { status, stdout } = await n0.gcheck(`results ${sent.stdout.trim()}`);
      assertStringIncludes(stdout, "not changed: the daemon stopped during the drain");
      assertEquals([status, drained(world), world.repairs], [1, [], []]);
    }
  }
  const sent = await n0.gcheck(`${GUARD} -nodes n1 -no-wait run repair patch`);
  await world.pass(13_000);
  n1.cutPower();
  await n1.start();
  await world.pass(20_000);
  assertStringIncludes((await n0.gcheck(`results ${sent.stdout.trim()}`)).stdout, "may have run");
  assertEquals(drained(world), ["n1"]);

  // The drain of a forgotten member is deleted, and alerts again if the member returns.
  await n1.shutDown();
  await n0.gcheck("forget n1");
  await world.pass(120_000);
  assertEquals(world.running.map((each) => each.daemon.drains.of("n1")), [undefined, undefined]);
  world.web.take();
  await n1.start();
  await world.pass(120_000);
  assertEquals(drained(world), ["n1"]);
  assertStringIncludes(told(world), "member_drained");
});

Deno.test("the alert for a member that died while drained says how to restore it in HAProxy", async () => {
  using world = await fleet(() => 0);
  const [n0, n1] = world.daemons;
  await n0.gcheck(`${GUARD} -nodes n1 -no-wait run repair patch`);
  await world.pass(13_000);
  n1.cutPower();
  await world.pass(1_800_000);
  assertStringIncludes(told(world), "set server BACKEND/n1 state ready");
});
