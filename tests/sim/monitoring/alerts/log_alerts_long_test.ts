/** The lines of a log are events: each that makes a check fail is told, and none flaps. */
import { assertEquals, assertMatch } from "@std/assert";
import { DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const PATH = "/var/log/app.log";

async function watching(flags, fields, receiver = {}) {
  const world = await DaemonWorld.of(2, { settings: notifying(receiver) });
  const [n0, n1] = world.daemons;
  for (const { machine } of world.daemons) {
    Object.assign(machine.services.clock, { nowMs: () => world.nowMs, wallMs: () => world.nowMs });
    machine.files.set(PATH, "started\n");
  }
  const checks = { errors: { type: "log", path: PATH, regex: "ERROR", ...fields } };
  await n0.addSchedule("app", flags, checks);
  await world.pass(MINUTE);
  let text = "started\n";
  const write = (line) => {
    text += `${line}\n`;
    n1.machine.files.set(PATH, text);
  };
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

for (const severity of ["warning", "critical"]) {
  Deno.test(`lines that expire under a silence are a warning after it, at severity ${severity}`, async () => {
    using world = await watching("-every 5s", { within: "20s" }, { severity });
    await world.n0.gcheck("silence add -for 5m -nodes n1");
    for (const words of ["the database is corrupt", "mail bounced"]) {
      world.write(`ERROR ${words}`);
      assertEquals(await world.told(2 * MINUTE), []);
    }
    await world.pass(5 * MINUTE);
    const texts = world.web.take();
    assertEquals(texts.length, severity === "warning" ? 2 : 0);
    if (severity === "critical") return;
    assertMatch(
      texts[0],
      /^\[WARNING] app\/errors failed on n1 .*mail bounced.*database is corrupt/,
    );
    assertMatch(texts[1], /^\[RESOLVED]/);
  });
}

Deno.test("a line under a silence is told in an alert that was open before it", async () => {
  using world = await watching("-every 5s", { within: "1m" });
  world.write("ERROR disk quota");
  assertEquals(await world.told(30_000), ["firing disk quota"]);
  await world.n0.gcheck("silence add -for 5m -nodes n1");
  world.write("ERROR mail bounced");
  assertEquals(await world.told(4 * MINUTE), []);
  assertEquals(await world.told(5 * MINUTE), ["update mail bounced", "resolved"]);
});

Deno.test("a line that outlasts a silence is critical", async () => {
  using world = await watching("-every 5s", { within: "5m" });
  await world.n0.gcheck("silence add -for 1m -nodes n1");
  world.write("ERROR disk quota");
  await world.pass(3 * MINUTE);
  assertMatch(world.web.take().join("\n"), /^\[CRITICAL] app\/errors fails on n1.*$/);
});

Deno.test("a loss of lines alerts in its only run", async () => {
  using world = await watching("-every 30s", { within: "10s" });
  world.daemons[1].machine.files.set(PATH, "other\n");
  await world.pass(2 * MINUTE);
  assertMatch(world.web.take().join(), /lines may be lost.*RESOLVED/);
});
