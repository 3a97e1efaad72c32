/** Nodes whose state is new, wiped or restored, and ephemeral ones. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;

/** Sends a batch whose action runs on each node, since its check never passes. */
async function change(world, origin) {
  for (const daemon of world.daemons) failsAlways(daemon);
  const { stdout } = await origin.gcheck("-file checks.json check", { file: repaired("motd") });
  return stdout.match(/^batch (\w+)/)[1];
}

function failsAlways(daemon) {
  daemon.break("motd");
  daemon.machine.repairHelps = false;
}

const runsOn = (daemon) => daemon.machine.repairs.length;

for (const [loss, missed, runs] of [["wiped", "reports", 1], ["restored", "runs", 2]]) {
  Deno.test(`a node with ${loss} state ${missed} what it missed, and runs nothing again`, async () => {
    using world = await DaemonWorld.of(3);
    const [n0, , n2] = world.daemons;
    const restore = n2.backUp();
    const id = await change(world, n0);
    const before = (await n0.gcheck(`results ${id}`)).stdout;
    if (loss === "wiped") n2.wipe();
    else restore();
    await world.pass(MINUTE);
    const later = await change(world, n0);
    await n2.start();
    await world.pass(MINUTE);
    assertEquals(world.daemons.map(runsOn), [2, 2, runs]);
    const { stdout } = await n0.gcheck(`results ${later}`);
    assertEquals(stdout.includes("has lost its state"), loss === "wiped", stdout);
    assertEquals((await n0.gcheck(`results ${id}`)).stdout, before);
  });
}

Deno.test("while the origin is down, neither a wiped node nor a new one runs its batch", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  const id = await change(world, n1);
  n1.kill();
  n2.wipe();
  await world.pass(MINUTE);
  await n2.start();
  failsAlways(await world.add());
  await world.pass(MINUTE);
  assertEquals(world.daemons.map(runsOn), [1, 1, 1, 0]);
  assertStringIncludes((await n2.gcheck(`results ${id}`)).stdout, "has lost its state");
  assertEquals(n0.logged.filter(({ event }) => event === "batch_done").length, 1);
});

for (const ephemeral of [false, true]) {
  const node = ephemeral ? "an ephemeral node" : "a node";
  Deno.test(`${node} runs only the changes from after its first join, also if it was down`, async () => {
    using world = await DaemonWorld.of(2);
    const [n0] = world.daemons;
    await change(world, n0);
    const clone = await world.add("clone", { ephemeral });
    failsAlways(clone);
    await world.pass(MINUTE);
    assertEquals(runsOn(clone), 0);
    await change(world, n0);
    clone.kill();
    await change(world, n0);
    await clone.start();
    await world.pass(MINUTE);
    assertEquals(runsOn(clone), 2);
  });
}

/** The outcomes of a batch on one member. */
async function outcomesOn(node, origin, id) {
  const { nodes } = JSON.parse((await origin.gcheck(`results ${id} -output json`)).stdout);
  return nodes.find((each) => each.node === node).results.map(({ status }) => status);
}

Deno.test("a new node skips earlier commands, copies and tags, and runs checks that only observe", async () => {
  using world = await DaemonWorld.of(2);
  const [n0] = world.daemons;
  const file = { file: { probe: { type: "command", command: "true" } } };
  const lines = [
    ["run -no-wait true"],
    ["copy /site /srv/site"],
    ["tags set a=b -nodes n*"],
    ["check -no-wait c.json", file],
  ];
  const ids = [];
  for (const [line, input] of [...lines, ["check c.json", { file: check("disk") }]]) {
    const { stdout, stderr } = await n0.gcheck(`-output json ${line}`, input);
    assertEquals(stderr, "", line);
    ids.push(JSON.parse(stdout).batch);
  }
  const late = await world.add();
  await world.pass(MINUTE);
  const outcomes = [];
  for (const id of ids) outcomes.push(...await outcomesOn(late.name, n0, id));
  assertEquals(outcomes, ["skipped", "skipped", "skipped", "skipped", "pass"]);
  assertEquals((await n0.gcheck(`results ${ids[1]}`)).status, 0);
});

Deno.test("a node that has run alone, also over a restart, counts from its join", async () => {
  using world = await DaemonWorld.of(2);
  const [n0] = world.daemons;
  const late = await world.add("late", { peers: [] });
  await world.pass(MINUTE);
  await change(world, n0);
  await world.pass(MINUTE);
  await late.shutDown();
  await late.start({ peers: [n0.peer] });
  await world.pass(MINUTE);
  assertEquals(runsOn(late), 0);
  await change(world, n0);
  assertEquals(runsOn(late), 1);
});

Deno.test("a node whose clock is set back while it is down still catches up", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  n1.kill();
  await change(world, n0);
  n1.setClock(-60 * MINUTE);
  await n1.start();
  await world.pass(MINUTE);
  assertEquals(runsOn(n1), 1);
});

Deno.test("an ephemeral node that stops is forgotten without an alert; one that fails alerts", async () => {
  using world = await DaemonWorld.of(3, { settings: { ...notifying(), alertLeftAfterMs: 5_000 } });
  const [n0, , n2] = world.daemons;
  const [a, b] = [
    await world.add("a", { ephemeral: true }),
    await world.add("b", { ephemeral: true }),
  ];
  await n0.addSchedule("base", "-every 10s", check("disk"));
  await world.pass(20_000);
  const listed = async (daemon) =>
    JSON.parse((await daemon.gcheck("list-members -output json")).stdout).members
      .filter(({ ephemeral }) => ephemeral).map(({ name }) => name);
  assertEquals(await listed(n0), ["a", "b"]);
  n2.kill();
  await a.shutDown();
  await n2.start();
  await world.pass(15_000);
  assertEquals((await n0.gcheck("status")).status, 0);
  await world.pass(MINUTE);
  assertEquals([await listed(n0), await listed(n2), world.web.take()], [["b"], ["b"], []]);

  b.kill();
  await world.pass(11 * MINUTE);
  assertEquals(world.web.take().map((text) => text.split(/:| \(/)[0]), [
    "[CRITICAL] b has failed",
    "[ENDED] the alert about failed members ends for b",
  ]);
  assertEquals(await listed(n0), []);
});
