/** A service and its files change as one, in whole daemons. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";
import { shopRole, WorldService } from "../../simulator/service.ts";

const MINUTE = 60_000;
const OLD = { a: "one", b: "one" };
const PAGER = { severity: "critical", per_member: 20 };
const IN_TURNS = "-every 30s -max-repairing 1 -drain 5s";

/** Members that serve with the old files, under the schedule `shop`. */
async function shop(size, { flags = IN_TURNS, seed = 1, more = {} } = {}) {
  const world = await DaemonWorld.of(size, { seed, settings: notifying(PAGER) });
  const services = world.daemons.map((member) => new WorldService(member, world, OLD));
  const send = (texts, service) =>
    world.daemons[0].addSchedule("shop", flags, { ...shopRole(texts, service), ...more });
  await send(OLD);
  await world.pass(MINUTE);
  return { world, services, send, [Symbol.dispose]: () => world[Symbol.dispose]() };
}

/** Whether the health route of a member would answer 200. */
function serves({ member: { daemon, name } }) {
  const { checks } = daemon.fleet.own().runs[0];
  return !daemon.drains.of(name) &&
    checks.every(({ result: { check, outcome } }) =>
      ["pass", "repaired"].includes(outcome.status) || daemon.schedules.isExempt("shop", check)
    );
}

const states = (services) => services.map(({ files, loaded }) => `${files}/${loaded}`);

Deno.test("a good change restarts each service once, in turns, and pages nobody", async () => {
  using lab = await shop(6);
  const { world, services, send } = lab;
  await send({ a: "two", b: "two", c: "new" });
  for (let second = 0; second < 400; second++) {
    await world.pass(1_000);
    assert(services.filter(serves).length >= 5, `after ${second} s`);
  }
  assertEquals(services.map(({ starts }) => starts), Array(6).fill(["two two new"]));
  assertEquals(world.web.take(), []);
  assertEquals((await world.daemons[0].gcheck("status")).status, 0);
});

for (
  const [word, cause] of Object.entries({
    dies: /the restart failed with exit 1; see "gcheck history -v"/,
    sick: /afterwards "answers" failed/,
    deaf: /no other member could open a connection/,
  })
) {
  Deno.test(`a change whose service ${word} is rolled back on one member, and tried on no other`, async () => {
    using lab = await shop(3, { flags: `${IN_TURNS} -max-failures 1` });
    const { world, services, send } = lab;
    await send({ a: "two", b: word, c: "new" });
    await world.pass(65 * MINUTE);
    assertEquals(states(services), Array(3).fill("one one/one one"));
    assertEquals(services.flatMap(({ starts }) => starts), [`two ${word} new`, "one one"]);
    assertEquals(services.map(serves), [true, true, true]);
    const pages = world.web.take();
    assertEquals(pages.length, 1, pages.join("\n"));
    assertMatch(pages[0], cause);

    services[1].stop();
    await world.pass(2 * MINUTE);
    assertEquals(services[1].loaded, "one one", "other repairs go on");
    await world.daemons[0].gcheck("schedule run shop -retry");
    await world.pass(10 * MINUTE);
    assertEquals(
      services.flatMap(({ starts }) => starts).filter((it) => it.includes(word)).length,
      2,
    );
    await send({ a: "two", b: "two" });
    await world.pass(10 * MINUTE);
    assertEquals(states(services), Array(3).fill("two two/two two"));
    assertEquals((await world.daemons[0].gcheck("status")).status, 0);
  });
}

Deno.test("without a drain, a member stays healthy until its service has been looked at again", async () => {
  using lab = await shop(1, { flags: "-every 30s" });
  const { world, services: [service], send } = lab;
  const { machine, daemon } = service.member;
  const inspect = machine.inspect;
  machine.inspect = async (...call) => {
    await new Promise((resolve) => world.network.schedule.after(100, resolve));
    return inspect(...call);
  };
  const seen = new Set();
  daemon.events.on("schedule_ran", () => seen.add(daemon.schedules.wasHealthy("shop")));
  for (const b of ["refused", "two"]) {
    await send({ a: "two", b });
    await world.pass(MINUTE);
  }
  assertEquals([service.loaded, [...seen]], ["two two", [true]]);
});

Deno.test("bare hosts that wait for their turn page nobody", async () => {
  using world = await DaemonWorld.of(4, { settings: notifying(PAGER) });
  const services = world.daemons.map((member) => new WorldService(member, world));
  for (const member of world.daemons) {
    member.break("package");
    member.machine.repairMs = () => 25_000;
  }
  const role = shopRole(OLD);
  role["file a"].depends_on = "package";
  await world.daemons[0].addSchedule("shop", IN_TURNS, { ...role, ...repaired("package") });
  await world.pass(10 * MINUTE);
  assertEquals(services.map(({ starts }) => starts), Array(4).fill(["one one"]));
  assertEquals(world.web.take(), []);
});

Deno.test("a check that changes with the files takes no waiting member out, and judges the change", async () => {
  using lab = await shop(3);
  const { world, services } = lab;
  const send = (a) =>
    world.daemons[0].addSchedule("shop", IN_TURNS, {
      ...shopRole({ ...OLD, a }),
      answers: undefined,
      "new port": { type: "file_exists", path: "/checks/new port", depends_on: "runs" },
    });
  for (const [a, expected, pages] of [["typo", "one", 1], ["moved", "moved", 1]]) {
    await send(a);
    for (let step = 0; step < 2_400; step++) {
      for (const { member, loaded } of services) {
        member[loaded.includes("moved") ? "fix" : "break"]("new port");
      }
      await world.pass(100);
      assert(services.filter(serves).length >= 2, `${a}, step ${step}`);
    }
    assertEquals(states(services), Array(3).fill(`${expected} one/${expected} one`));
    assertEquals(world.web.take().filter((text) => !text.includes("UPDATE")).length, pages);
  }
});

Deno.test("a refused change restarts nothing, is tried again each hour, and pages once", async () => {
  using lab = await shop(2);
  const { world, services, send } = lab;
  await send({ a: "two", b: "refused" });
  await world.pass(130 * MINUTE);
  assertEquals(states(services), Array(2).fill("one one/one one"));
  assertEquals(services.flatMap(({ starts }) => starts), []);
  assertEquals(services[0].validations + services[1].validations, 2 * 3, "new and old files");
  const pages = world.web.take();
  assertEquals(pages.length, 1, pages.join("\n"));
  assertMatch(
    pages[0],
    /was undone: validate failed with exit 1; see "gcheck history -v"/,
  );
});

Deno.test("the files of a service that did not run stay, and fail until it has started", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const service = new WorldService(member, world);
  const run = async (texts, flags = "") =>
    await member.gcheck(`check checks.json ${flags}`, { file: shopRole(texts) });
  assertMatch(
    (await run({ a: "one", b: "refused" })).stdout,
    /stays, since its service did not run/,
  );
  assertEquals([service.files, service.starts], ["one refused", []]);
  service.start();
  for (const flags of ["-dry-run", ""]) {
    const { status, stdout } = await run({ a: "one", b: "refused" }, flags);
    assertEquals(status, 1);
    assertMatch(stdout, /its service has not started with it|was undone: validate failed/);
  }
  assertEquals((await run(OLD)).status, 0);
  assertEquals((await run(OLD)).status, 0);
  assertEquals(service.starts, ["one refused", "one one"]);
});

Deno.test("the status names no failure of a change that has since succeeded", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  new WorldService(member, world);
  const status = async (b) => {
    await member.addSchedule("shop", "-every 1h", shopRole({ a: "one", b }));
    await world.pass(MINUTE);
    return (await member.gcheck("status", { context: { terminal: true, columns: 80 } })).stdout;
  };
  assertMatch(await status("refused"), /validate failed/);
  const text = await status("one");
  assertMatch(text, /before: its service had not started with it/);
  assertMatch(text, /before: .srv.shop.b: content differs/);
  assertNotMatch(text, /validate failed/);
});

Deno.test("a service that dies after its restart leaves its last lines, without secrets", async () => {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  using world = await DaemonWorld.of(1, { settings: { encryptionKey } });
  const [member] = world.daemons;
  const service = new WorldService(member, world, OLD);
  const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode("correct horse") });
  await member.gcheck("secret set db -nodes *", { context: { readInput } });
  const run = async (fields) => {
    const file = shopRole({ ...OLD, b: "crashes" });
    Object.assign(file["file b"], fields);
    const { stdout } = await member.gcheck("check checks.json -v", { file });
    assertMatch(stdout, /was undone: afterwards "runs" failed/);
    assertEquals(states([service]), ["one one/one one"]);
    return stdout;
  };
  assertMatch(
    await run({ content: "crashes {{secrets.db}}" }),
    /\| starting\n +\| fatal: read one crashes \{\{secrets.db\}\}\n/,
  );
  assertNotMatch(await run({ secret: true }), /fatal/);
  service.readJournal = () => Promise.reject(new Error("no journal"));
  assertNotMatch(await run({}), /journal/);
});

Deno.test("a service that has crashed goes back too, and reads the old files", async () => {
  using lab = await shop(1, { flags: "-every 1h" });
  const { world, services: [service] } = lab;
  service.stop();
  await world.daemons[0].addSchedule("shop", "-every 1h", {
    ...shopRole({ a: "sick", b: "one" }),
    ...check("answers", { depends_on: "runs", title: "changed" }),
  });
  await world.pass(2 * MINUTE);
  assertEquals([service.files, service.starts], ["one one", ["sick one", "one one"]]);
});

Deno.test("a repair that no rollback covers still gets its restart", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const service = new WorldService(member, world, OLD);
  member.break("package");
  const run = (texts) =>
    member.gcheck("check checks.json", {
      file: { ...shopRole(texts, { reload_after: "package" }), ...repaired("package") },
    });
  assertMatch(
    (await run({ a: "refused", b: "one" })).stdout,
    /was undone in part: .*; not undone: the action of "package"/,
  );
  assertEquals([service.files, service.starts], ["one one", []]);
  for (let times = 0; times < 2; times++) assertEquals((await run(OLD)).status, 0);
  assertEquals(service.starts, ["one one"]);
});

Deno.test("a bad secret is tried on one member only, and its successor on all", async () => {
  const encryptionKey = new Uint8Array(32).fill(1).toBase64();
  using world = await DaemonWorld.of(3, { settings: { encryptionKey } });
  const services = world.daemons.map((member) =>
    new WorldService(member, world, { a: "first-value" })
  );
  const set = async (value) => {
    const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode(value) });
    await world.daemons[0].gcheck("secret set db -nodes *", { context: { readInput } });
    await world.pass(5 * MINUTE);
  };
  await set("first-value");
  await world.daemons[0].addSchedule("shop", IN_TURNS, shopRole({ a: "{{secrets.db}}" }));
  await world.pass(MINUTE);
  await set("sick-value");
  assertEquals(services.flatMap(({ starts }) => starts), ["sick-value", "first-value"]);
  const tried = world.daemons[services.findIndex(({ starts }) => starts.length > 0)];
  tried.kill();
  await tried.start();
  await world.pass(5 * MINUTE);
  assertEquals(services.flatMap(({ starts }) => starts), ["sick-value", "first-value"]);
  await set("third-value");
  assertEquals(states(services), Array(3).fill("third-value/third-value"));
});

Deno.test("a dependent's own repair waits for the rollback, and a silenced file is left alone", async () => {
  using lab = await shop(1, {
    flags: "-every 30s",
    more: repaired("answers", { depends_on: "runs" }),
  });
  const { world, services: [service], send } = lab;
  await send({ a: "sick", b: "one" });
  await world.pass(5 * MINUTE);
  assertEquals([service.loaded, world.repairs], ["one one", []]);
  await world.daemons[0].gcheck([
    "silence",
    "add",
    "-check",
    "shop/file b",
    "-for",
    "1h",
    "-comment",
    "x",
  ]);
  await send({ a: "two", b: "two" });
  await world.pass(5 * MINUTE);
  assertEquals(service.loaded, "two one");
});

Deno.test("a check with `after` runs whatever the outcome before it", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  member.break("first", "second");
  member.machine.repairHelps = false;
  const file = {
    ...repaired("second", { after: "fir*" }),
    ...repaired("first"),
    ...check("third"),
  };
  await member.gcheck("check checks.json", { file });
  const [first, second] = world.repairs;
  assertEquals(
    [first.check, second.check, second.startMs > first.endMs],
    ["first", "second", true],
  );
});

Deno.test("history -diff says of a change that a crash has cut short that it was rolled back", async () => {
  using lab = await shop(1, { flags: "-every 30s" });
  const { world, services: [service], send } = lab;
  const { member } = service;
  service.onStep = (step) => {
    if (step === "validate") world.network.schedule.after(100, () => member.kill());
  };
  await send({ a: "two", b: "one" });
  await world.pass(MINUTE);
  assertEquals(service.files, "two one");
  service.onStep = () => {};
  await member.start();
  await world.pass(10 * MINUTE);
  const { stdout } = await member.gcheck("history -diff");
  assertEquals(service.files, "two one");
  assertEquals(stdout.match(/(?<=\/srv\/shop\/a on .*file a ).*/g), [
    "for a new version, then rolled back:",
    "for a new version:",
  ]);
});

Deno.test("under kills, power cuts and partitions the files are never a mix once it is quiet", async () => {
  for (const seed of seeds(12)) {
    using lab = await shop(3, { seed });
    const { world, services, send } = lab;
    const { random, network: { schedule } } = world;
    let [good, faults] = ["one one", 0];
    for (const service of services) {
      const { member } = service;
      service.onStep = () => {
        if (faults === 0 || random.chance(0.7)) return;
        faults--;
        schedule.after(random.next() * random.pick([500, 5_000]), () => {
          const fault = random.pick(["kill", "power", "partition"]);
          if (fault === "partition") world.partition([member]);
          else if (fault === "kill") member.kill();
          else member.cutPower();
          schedule.after(random.pick([2_000, 40_000]), () => {
            if (fault === "partition") return world.heal();
            if (fault === "power") service.start();
            member.start().catch((error) => world.fail(error));
          });
        });
      };
    }
    for (let round = 0; round < 3; round++) {
      const word = random.pick(["fine", "fine", "refused", "dies", "sick"]);
      faults = 3;
      await send({ a: `v${round}`, b: `${word}${round}` });
      await world.pass(10 * MINUTE);
      faults = 0;
      await world.pass(MINUTE);
      await world.daemons[0].gcheck("schedule resume shop");
      await world.daemons[0].gcheck("schedule run shop -retry");
      await world.pass(10 * MINUTE);
      if (word === "fine") good = `v${round} fine${round}`;
      const where = `seed ${seed}, round ${round}, ${word}`;
      assertEquals(states(services), Array(3).fill(`${good}/${good}`), where);
      assertEquals(services.map(serves), [true, true, true], where);
      for (const { member: { machine: { folders } } } of services) {
        assertEquals(
          [...folders.entries.keys()].filter((path) => path.includes(".gcheck")),
          [],
          where,
        );
      }
    }
  }
});
