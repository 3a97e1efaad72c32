/** The lines of a log are events: each that makes a check fail is told, and none flaps. */
import { assertEquals } from "@std/assert";
import { DaemonWorld, notifying } from "./simulator/daemons.ts";

const MINUTE = 60_000;
const PATH = "/var/log/app.log";

async function watching(flags, fields) {
  const world = await DaemonWorld.of(2, { settings: notifying() });
  const [n0, n1] = world.daemons;
  for (const { machine } of world.daemons) {
    Object.assign(machine.services.clock, { nowMs: () => world.nowMs, wallMs: () => world.nowMs });
    machine.files.set(PATH, "started\n");
  }
  const checks = { errors: { type: "log", path: PATH, regex: "ERROR", ...fields } };
  await n0.addSchedule("app", flags, checks);
  await world.pass(MINUTE);
  let text = "started\n";
  const write = (line) => n1.machine.files.set(PATH, text += `${line}\n`);
  const told = async (ms = MINUTE) => {
    await world.pass(ms);
    return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts).map((
      { state, reasons: [{ reason = "" } = {}] },
    ) => `${state} ${/"ERROR (.*?)"/.exec(reason)?.[1] ?? ""}`.trim());
  };
  return Object.assign(world, { n0, checks, write, told });
}

for (const [every, within] of [["1s", "1s"], ["10s", "6s"], ["30s", "1s"], ["5s", "20s"]]) {
  Deno.test(`with -every ${every} and within ${within}, each line is told and none flaps`, async () => {
    using world = await watching(`-every ${every}`, { within });
    const long = `the database is corrupt ${"and so on ".repeat(15)}to the end`;
    for (const words of ["disk quota", "mail bounced", "slow query", "disk quota", long]) {
      world.write(`ERROR ${words}`);
      assertEquals(await world.told(90_000), [`firing ${words}`, "resolved"]);
    }
  });
}

Deno.test("count and a given -alert-after keep their meaning", async () => {
  using world = await watching("-every 10s -alert-after 2", { within: "6s" });
  world.write("ERROR once");
  assertEquals(await world.told(), []);
  await world.n0.addSchedule("app", "-every 10s", world.checks);
  await world.told();
  world.write("ERROR twice");
  assertEquals(await world.told(), ["firing twice", "resolved"]);
  const errors = { ...world.checks.errors, count: 1 };
  await world.n0.addSchedule("app", "-every 10s", { errors });
  await world.told();
  world.write("ERROR thrice");
  assertEquals(await world.told(), []);
});

Deno.test("a line that expires is no update, and one that expires before its update is told", async () => {
  using world = await watching("-every 5s", { within: "20s" });
  const keepFailing = async (steps) => {
    const told = [];
    for (let step = 0; step < steps; step++) {
      world.write("ERROR disk quota");
      told.push(...await world.told(10_000));
    }
    return told;
  };
  assertEquals(await keepFailing(2), ["firing disk quota"]);
  world.write("ERROR the database is corrupt");
  assertEquals(await keepFailing(20), ["update the database is corrupt"]);
});

Deno.test("a line that has expired is not replaced by a later one while its message waits", async () => {
  using world = await watching("-every 2s", { within: "5s" });
  const lines = ["the database is corrupt", "mail bounced", "slow query"];
  world.web.reachable = () => false;
  for (const words of lines) {
    world.write(`ERROR ${words}`);
    await world.pass(MINUTE);
  }
  world.web.reachable = () => true;
  await world.pass(10 * MINUTE);
  const told = JSON.stringify(world.web.notifications);
  assertEquals(lines.filter((words) => !told.includes(words)), []);
});
