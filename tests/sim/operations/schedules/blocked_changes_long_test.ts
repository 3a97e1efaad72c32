/** When the change of a service is blocked, what ends that, and what a member says while it waits. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { assertHolds } from "../../checks/change_model/main.ts";
import { FIRST_VERSIONS, makeRole, ShopHost } from "../../checks/change_model/shop.ts";
import { check, DaemonWorld, notifying, repaired } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const PAGER = { severity: "critical", per_member: 20 };

/** Members that serve with the first files, under the schedule `shop`. */
async function shop(size, layout = {}) {
  const settings = { ...notifying(PAGER), encryptionKey: new Uint8Array(32).fill(1).toBase64() };
  const world = await DaemonWorld.of(size, { settings });
  const [first] = world.daemons;
  const hosts = world.daemons.map((member) => new ShopHost(member, world, layout));
  const setSecret = (value) => {
    const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode(value) });
    return first.gcheck("secret set db -nodes *", { context: { readInput } });
  };
  const role = (conf) => makeRole(layout, { ...FIRST_VERSIONS, conf });
  const send = (conf) => first.addSchedule("shop", "-every 20s -max-repairing 1", role(conf));
  await setSecret(FIRST_VERSIONS.key);
  await send(FIRST_VERSIONS.conf);
  await world.pass(30_000);
  const loaded = (part = "conf") => hosts.map(({ state }) => state.loaded?.[part]);
  const lab = { world, first, hosts, role, send, setSecret, loaded };
  return { ...lab, [Symbol.dispose]: () => world[Symbol.dispose]() };
}

/** Lets the check `answers` of each host also fail if `fails` says so of what its service has read. */
function failAnswers(hosts, fails) {
  for (const host of hosts) {
    const ask = host.linux.programs["shop-ask"];
    host.linux.programs["shop-ask"] = (call) => fails(host.state.loaded ?? {}) ? 1 : ask(call);
  }
}

Deno.test("a password that the database takes late reaches all members by itself", async () => {
  using lab = await shop(2);
  const { world, hosts, setSecret, loaded } = lab;
  let accepted = FIRST_VERSIONS.key;
  failAnswers(hosts, ({ key }) => key !== accepted);
  await setSecret("marked-password-1-fine");
  await world.pass(2 * MINUTE);
  assertEquals(loaded("key"), [accepted, accepted]);
  accepted = "marked-password-1-fine";
  await world.pass(2 * MINUTE);
  assertEquals(loaded("key"), [accepted, accepted]);
});

Deno.test("an outage gives a bad change one retry, and no more", async () => {
  using lab = await shop(2);
  const { world, hosts, send, loaded } = lab;
  let isOut = false;
  let writes = 0;
  failAnswers(hosts, () => isOut);
  for (const host of hosts) {
    host.onMoment = (moment) => {
      if (moment === "write") writes++;
    };
  }
  await send("conf-1-sick");
  await world.pass(MINUTE);
  isOut = true;
  await world.pass(3 * MINUTE);
  isOut = false;
  await world.pass(3 * MINUTE);
  assertEquals([writes, loaded()], [2, ["conf-0-fine", "conf-0-fine"]]);
});

Deno.test("a good change that an outage has rolled back goes on after it", async () => {
  using lab = await shop(2);
  const { world, hosts, send, loaded } = lab;
  let isOut = false;
  failAnswers(hosts, () => isOut);
  for (const host of hosts) {
    host.onMoment = (moment) => {
      isOut ||= moment === "restart";
    };
  }
  await send("conf-1-fine");
  await world.pass(40_000);
  assertEquals(loaded(), ["conf-0-fine", "conf-0-fine"]);
  for (const host of hosts) host.onMoment = () => {};
  isOut = false;
  await world.pass(3 * MINUTE);
  assertEquals(loaded(), ["conf-1-fine", "conf-1-fine"]);
});

for (
  const [what, passesWith, tries, end] of [
    ["a good change goes on", /conf/, 3, "conf-1-fine"],
    ["a bad change gets one retry", /conf-0/, 2, "conf-0-fine"],
    ["nothing is retried while it fails", /never/, 1, "conf-0-fine"],
  ]
) {
  Deno.test(`after a new health check has failed in an outage, ${what}`, async () => {
    using lab = await shop(2);
    const { world, first, hosts, role, loaded } = lab;
    let isOut = true;
    let writes = 0;
    for (const host of hosts) {
      host.linux.programs.search = () => Number(isOut || !passesWith.test(host.state.loaded?.conf));
      host.onMoment = (moment) => {
        if (moment === "write") writes++;
      };
    }
    const checks = role("conf-1-fine");
    const search = { ...checks.answers, command: "search" };
    await first.addSchedule("shop", "-every 20s -max-repairing 1", { ...checks, search });
    await world.pass(3 * MINUTE);
    assertEquals([writes, loaded()], [1, ["conf-0-fine", "conf-0-fine"]]);
    isOut = false;
    await world.pass(10 * MINUTE);
    assertEquals([writes, loaded()], [tries, [end, end]]);
  });
}

Deno.test("a batch that makes a blocked change ends the block, also for drift", async () => {
  using lab = await shop(2);
  const { world, first, hosts, role, send, loaded } = lab;
  let isFlaky = true;
  failAnswers(hosts, ({ conf }) => isFlaky && conf === "conf-1-fine");
  await send("conf-1-fine");
  await world.pass(MINUTE);
  assertEquals(loaded(), ["conf-0-fine", "conf-0-fine"]);
  isFlaky = false;
  await first.gcheck(`check role.json -nodes ${first.name}`, { file: role("conf-1-fine") });
  await world.pass(MINUTE);
  assertEquals(loaded(), ["conf-1-fine", "conf-1-fine"]);
  for (const host of hosts) host.edit("conf", "drift-1-fine");
  await world.pass(90_000);
  assertEquals(hosts.map(({ state }) => state.files.conf), ["conf-1-fine", "conf-1-fine"]);
});

Deno.test("after a late failure the others wait, healthy, until five stable minutes", async () => {
  using lab = await shop(2, { restartsItself: true });
  const { world, first, hosts: [canary, other], send, loaded } = lab;
  const serve = canary.linux.programs["shop-serve"];
  let isCrashing = true;
  canary.linux.programs["shop-serve"] = (call) =>
    Promise.race([serve(call), ...isCrashing ? [canary.linux.sleep(15_000).then(() => 1)] : []]);
  await first.gcheck(`silence add -check shop/conf -nodes ${other.member.name} -for 1m -comment x`);
  await send("conf-1-fine");
  await world.pass(2 * MINUTE);
  isCrashing = false;
  await world.pass(4 * MINUTE);
  assertEquals(
    [loaded()[1], other.member.daemon.schedules.wasHealthy("shop")],
    ["conf-0-fine", true],
  );
  assertMatch(world.web.take().join("\n"), /crashed twice within 5m after the change of "conf"/);
  await world.pass(2 * MINUTE);
  assertEquals(
    [loaded(), (await first.gcheck("status")).status],
    [Array(2).fill("conf-1-fine"), 0],
  );
});

Deno.test("a member that has missed a block gets it with its lease", async () => {
  using lab = await shop(3);
  const { world, first, hosts, send } = lab;
  const { member: late } = hosts[2];
  let writes = 0;
  for (const host of hosts) {
    host.onMoment = (moment) => {
      if (moment === "write") writes++;
    };
  }
  await first.gcheck(`silence add -check shop/conf -nodes ${late.name} -for 1m -comment x`);
  await send("conf-1-sick");
  await world.pass(1_000);
  // Neither a push nor anti-entropy reaches it any more.
  for (const { member } of hosts) {
    member.callsPass = ({ method }) => !/^replica\.(?:push|compare)$/.test(method);
  }
  await world.pass(2 * MINUTE);
  assertEquals(writes, 1);
});

Deno.test("a good change that a missing disk has failed is not blocked for good", async () => {
  for (const at of ["validate", "restart"]) {
    const disturbances = [{ kind: "missing disk", at, forMs: 3_000 }];
    await assertHolds({
      seed: 1,
      size: 1,
      rounds: [{ part: "conf", effect: "fine", disturbances }],
    });
  }
});

Deno.test("a restart by hand hides no crash from the verification", async () => {
  const disturbances = [{ kind: "restart by hand", at: "restart", afterMs: 1_900 }];
  await assertHolds({
    seed: 1,
    size: 1,
    rounds: [{ part: "conf", effect: "crashes", disturbances }],
  });
});

Deno.test("an edit during a failed change stays if it has fixed the service, and is saved if not", async () => {
  for (const [edit, expected] of [["edit-1-fine", "edit-1-fine"], ["edit-1-sick", "conf-0-fine"]]) {
    using lab = await shop(1);
    const { world, first, hosts: [host], role, loaded } = lab;
    await first.gcheck("schedule pause shop");
    host.onMoment = (moment) => {
      if (moment === "restart") world.network.schedule.after(1_000, () => first.kill());
    };
    await first.gcheck("check role.json -no-wait", { file: role("conf-1-sick") });
    await world.pass(10_000);
    host.onMoment = () => {};
    host.edit("conf", edit);
    void host.linux.run("systemctl restart shop");
    await world.pass(5_000);
    await first.start();
    await world.pass(30_000);
    assertEquals([host.state.files.conf, ...loaded()], [expected, expected]);
    const { stdout } = await first.gcheck("history -diff");
    assertEquals(stdout.includes(`-${edit}`), edit !== expected, stdout);
  }
});

Deno.test("-wait waits for a member that another schedule has drained", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  member.break("web", "base");
  await member.addSchedule("web", "-every 1h -drain 20s", repaired("web"));
  await world.pass(5_000);
  const line = "schedule add base -file base.json -every 1h -wait";
  const { status, stdout } = await member.gcheck(line, { file: repaired("base") });
  assertEquals(status, 0, stdout);
  assertNotMatch(stdout, /silence/);
});

Deno.test("-wait takes no earlier failure for the result of a check that waits for a repair", async () => {
  using world = await DaemonWorld.of(1);
  const [member] = world.daemons;
  const { machine } = member;
  member.break("conf", "answers");
  await member.addSchedule("web", "-every 1h", check("answers"));
  await world.pass(5_000);
  machine.repairMs = () => 5_000;
  machine.onRepaired = () => member.fix("answers");
  const fileStatus = machine.fileStatus.bind(machine);
  machine.fileStatus = async (path, call) => {
    if (path.endsWith("answers")) await new Promise((done) => world.operator.after(3_000, done));
    return await fileStatus(path, call);
  };
  const file = { ...repaired("conf"), ...check("answers", { depends_on: "conf" }) };
  const line = "schedule add web -file web.json -every 1h -wait";
  const { status, stdout } = await member.gcheck(line, { file });
  assertEquals(status, 0, stdout);
});

Deno.test("the alert of a job says that a crash has interrupted its action", async () => {
  using world = await DaemonWorld.of(1, { settings: notifying(PAGER) });
  const [member] = world.daemons;
  member.break("migrate");
  member.machine.repairMs = () => MINUTE;
  await member.addSchedule("web", "-every 10s", check("up"));
  await member.addSchedule(
    "nightly",
    "-job -every 24h -drain 1s -healthy web",
    repaired("migrate"),
  );
  await member.gcheck("schedule run nightly");
  await world.pass(10_000);
  member.kill();
  await member.start();
  await world.pass(2 * MINUTE);
  assertMatch(world.web.take().join("\n"), /drained[^]*interrupted/);
});

Deno.test("a late member causes an update if it tries a failed change, but not if it is blocked", async () => {
  for (const [event, updates] of [["nothing", 0], ["the first is silenced", 0], ["a retry", 1]]) {
    using lab = await shop(2);
    const { world, first, send } = lab;
    await first.gcheck("silence add -nodes n1 -for 2m -comment late");
    await send("conf-1-sick");
    await world.pass(MINUTE);
    assertEquals(world.web.take().length, 1);
    if (event !== "nothing") await first.gcheck("silence add -nodes n0 -for 1h -comment work");
    if (event === "a retry") await first.gcheck("schedule run shop -retry");
    await world.pass(4 * MINUTE);
    assertMatch((await first.gcheck("status")).stdout, /n1.*shop\/conf .*was undone/);
    const pages = world.web.take();
    assertEquals(pages.length, updates, `${event}: ${pages.join("\n")}`);
  }
});

Deno.test("a late member causes an update although later repairs have displaced its try", async () => {
  using lab = await shop(2);
  const { world, first, send } = lab;
  const chores = Array.from({ length: 10 }, (_, index) => `chore${index}`);
  const flags = "-every 1s -nodes n1 -max-repairs 1000";
  await first.addSchedule("chores", flags, Object.assign({}, ...chores.map((it) => repaired(it))));
  await first.gcheck("silence add -nodes n1 -for 2m -comment late");
  await send("conf-1-sick");
  await world.pass(MINUTE);
  assertEquals(world.web.take().length, 1);
  await first.gcheck("silence add -nodes n0 -for 1h -comment work");
  await first.gcheck("schedule run shop -retry");
  await world.pass(MINUTE);
  for (let round = 0; round < 30; round++) {
    world.daemons[1].break(...chores);
    await world.pass(2_000);
  }
  await world.pass(3 * MINUTE);
  assertMatch(world.web.take().join("\n"), /UPDATE.*shop\/conf .*n1/);
});

Deno.test("a blocked change of two files stays one alert after a silence", async () => {
  using lab = await shop(2);
  const { world, first } = lab;
  const versions = { ...FIRST_VERSIONS, conf: "conf-1-sick", unit: "unit-1-fine" };
  await first.addSchedule("shop", "-every 20s -max-repairing 1", makeRole({}, versions));
  await world.pass(2 * MINUTE);
  assertMatch(world.web.take().join("\n"), /shop\/conf .*was undone/);
  await first.gcheck("silence add -nodes * -for 2m -comment work");
  await world.pass(1.5 * MINUTE);
  const { stdout } = await first.gcheck("status -v");
  await world.pass(3 * MINUTE);
  assertEquals(world.web.take(), []);
  assertMatch(stdout, /shop\/conf .*was undone/);
});
