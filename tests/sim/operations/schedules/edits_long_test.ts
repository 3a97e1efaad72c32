import { assertEquals, assertMatch } from "@std/assert";
import { nextEntry } from "../../../../lib/daemon/api/entry_changes.ts";
import {
  CONTROLS,
  currentControl,
  DEFINITIONS,
  encodeNextControl,
} from "../../../../lib/operations/schedules/definition.ts";
import { check, DaemonWorld } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const paused = (world) => world.running.map(({ daemon }) => daemon.schedules.list()[0].paused);
const lostEdits = async (node) =>
  (await node.history({ edits: true })).events.filter(({ type }) => type === "edit_lost");

/** A step as `gcheck` of release 0.2.0 writes it. */
async function oldClient(world, node, step) {
  const ask = async (request) => (await world.until(node.ask(request), MINUTE))[0];
  const read = (collection) => ask({ type: "entry", collection, key: "base" });
  const [definition, current] = [await read(DEFINITIONS), await read(CONTROLS)];
  const value = encodeNextControl(currentControl(definition.entry, current.entry), step, 1);
  const entry = nextEntry(current, { collection: CONTROLS, key: "base", value });
  await ask({ type: "put_entry", entry, confirm: false });
}
const newClient = (_, node, step) => node.gcheck(`schedule ${step} base`);

/** Four members with a schedule, of which the last two are cut off. */
async function divided(before = []) {
  const world = await DaemonWorld.of(4);
  await world.daemons[0].addSchedule("base", "-every 1m");
  for (const step of before) await oldClient(world, world.daemons[0], step);
  await world.pass(1_000);
  world.partition(world.daemons.slice(2));
  return world;
}

async function heal(world) {
  world.heal();
  await world.pass(2 * MINUTE);
}

for (const [name, client] of Object.entries({ newClient, oldClient })) {
  Deno.test(`only resume ends the pause of the ${name}`, async () => {
    using world = await divided();
    const [n0, n1, n2] = world.daemons;
    await client(world, n0, "pause");
    n1.break("motd");
    for (let runs = 0; runs < 3; runs++) await newClient(world, n2, "run");
    await n2.addSchedule("base", "-every 10s");
    await heal(world);
    await n1.start();
    await world.add();
    await world.pass(MINUTE);
    assertEquals(paused(world), Array(5).fill(true));
    assertEquals(world.repairs, []);
    await client(world, n2, "resume");
    await world.pass(MINUTE);
    assertEquals(paused(world), Array(5).fill(false));
  });
}

Deno.test("a run from a node that missed a resume does not bring the pause back", async () => {
  using world = await divided(["pause"]);
  const [n0, , n2] = world.daemons;
  await newClient(world, n0, "resume");
  for (let runs = 0; runs < 3; runs++) await newClient(world, n2, "run");
  await heal(world);
  assertEquals(paused(world), Array(4).fill(false));
});

Deno.test("a resume that did not know of a pause loses, and the history says so", async () => {
  using world = await divided();
  const [n0, , n2] = world.daemons;
  await newClient(world, n0, "pause");
  for (let resumes = 0; resumes < 2; resumes++) await newClient(world, n2, "resume");
  await heal(world);
  assertEquals(paused(world), Array(4).fill(true));
  assertEquals((await lostEdits(n0)).map(({ node }) => node), ["n2"]);
});

Deno.test("a version that loses is in the log and the history, however many beat it", async () => {
  using world = await divided();
  const [n0, , n2] = world.daemons;
  await n0.addSchedule("base", "-every 2m", check("disk"));
  for (const every of ["3m", "4m"]) await n2.addSchedule("base", `-every ${every}`);
  await heal(world);
  const logs = world.daemons.map(({ logged }) => logged.filter((l) => l.event === "edit_lost"));
  assertEquals(logs.map(({ length }) => length), [1, 1, 0, 0]);
  const { stdout } = await n2.gcheck("history base");
  assertMatch(stdout, /n0 +base +edit lost +version 2 lost against a concurrent change through n2/);
  // A client or a member of 0.2.0 does not ask for these events, and could not decode them.
  assertEquals((await n2.history()).events.filter(({ type }) => type === "edit_lost"), []);
});

Deno.test("a version that a node has only missed the successors of is not lost", async () => {
  using world = await divided();
  for (const every of ["3m", "4m"]) await world.daemons[2].addSchedule("base", `-every ${every}`);
  await heal(world);
  assertEquals(await lostEdits(world.daemons[0]), []);
});
