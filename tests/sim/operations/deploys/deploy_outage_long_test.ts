/** `deploy` and `rollback` during an outage, and when they are repeated. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const listStages = (text) =>
  text.match(/(?<=^(?:canary|stage \d) of app: ).*|watching/gm).join(" ");

/** `fails` has the versions with which each member fails. `stuck` members cannot load a version. */
async function startOutage(size, versions, keys = {}) {
  const site = await startSite(size);
  const [fails, stuck] = [{}, new Set()];
  site.programs.health = (member) => !fails[member.name]?.includes(site.read(member));
  const loaded = {};
  site.programs.loaded = (member) => loaded[member.name] === site.read(member);
  site.programs.load = (member) => {
    if (stuck.has(member.name)) return false;
    loaded[member.name] = site.read(member);
    return true;
  };
  const begin = (text, flags = "-stage-delay 2s") => {
    const loads = ask("loaded", { action: "load", depends_on: "conf", recheck: "1s" });
    site.write({ app: { ...app(text), loads } }, { app: keys });
    return site.begin(`deploy fleet.json ${flags}`);
  };
  const release = async (text, code, flags) => await (await begin(text, flags)).end(code);
  for (const text of versions) await release(text, 0, "-stage-delay 0s");
  const running = () => site.webs.map((web) => site.read(web)).join(" ");
  return Object.assign(site, { fails, stuck, beginRelease: begin, release, running });
}

Deno.test("broken members get a fix first and at once, and the last healthy one is drained after them", async () => {
  using site = await startOutage(3, ["one"], { drain: "1s", "max-repairing": 1 });
  Object.assign(site.fails, { n1: ["one"], n3: ["one"] });
  assertMatch(listStages(await site.release("fix", 0)), /^n[13] n[13] watching n2 watching$/);
});

for (const other of ["fails", "serves"]) {
  Deno.test(`the wait for the return of a fixed member, if the other one ${other}`, async () => {
    using site = await startOutage(2, ["one"], { drain: "20s", "max-repairing": 1 });
    await site.world.pass(20_000);
    Object.assign(site.fails, { n1: ["one"], n2: other === "fails" ? ["one"] : [] });
    const client = await site.beginRelease("fix");
    await site.world.passUntil(() => site.running().includes("fix"), 30_000, 250);
    await site.world.pass(15_000);
    assertEquals(site.running(), other === "fails" ? "fix fix" : "fix one");
    assertEquals(site.webs[1].daemon.drains.of("n2"), undefined);
    client.interrupt();
  });
}

Deno.test("a member that has failed since its last run is not the last healthy server", async () => {
  using site = await startOutage(2, ["one"], { drain: "1s", every: "1h" });
  Object.assign(site.fails, { n1: ["one"], n2: ["one"] });
  assertNotMatch(await site.release("fix", 0), /last server/);
  assertEquals(site.running(), "fix fix");
});

/** Members that are drained for a release, and run `write` only if `mounted` passes. */
async function startMounted(fields = {}) {
  const site = await startSite(2);
  const mounted = ask("mounted", fields);
  const writes = ask("write", { depends_on: ["conf", "mounted"], ...fields });
  const release = async (text, flags = "") => {
    site.write({ app: { ...app(text), mounted, writes } }, { app: { drain: "1s" } });
    await (await site.begin(`deploy fleet.json -stage-delay 0s${flags}`)).end(0);
  };
  Object.assign(site.programs, { mounted: () => true, write: () => true });
  await release("one");
  return Object.assign(site, { release });
}

Deno.test("a check that is skipped for an old or ignored failure keeps no member drained", async () => {
  using site = await startMounted();
  site.programs.mounted = (member) => member.name === "n2" || site.read(member) === "one";
  await site.release("two", " -ignore app/mounted");
  site.programs.mounted = () => true;
  await site.release("three");
  site.programs.mounted = () => false;
  await site.release("four");
  assertEquals(site.webs.map(({ name, daemon }) => daemon.drains.of(name)), [undefined, undefined]);
});

Deno.test("the health check before a drain runs no check whose dependency fails", async () => {
  using site = await startMounted({ severity: "warning" });
  const writers = [];
  Object.assign(site.programs, { mounted: () => false, write: ({ name }) => writers.push(name) });
  await site.release("two");
  assertEquals(writers, []);
});

Deno.test("a fix that breaks a healthy member stays on the fixed one, also when it is repeated", async () => {
  using site = await startOutage(3, ["one"]);
  Object.assign(site.fails, { n1: ["one"], n2: ["fix"], n3: ["fix"] });
  const first = await site.release("fix", 1);
  assertMatch(first, /stays on n1, where the one before it fails/);
  await site.world.pass(60_000);
  assertEquals(site.running(), "fix one one");
  assertEquals(listStages(await site.release("fix", 1)), listStages(first));
  assertEquals(site.running(), "fix one one");
  await site.release("better", 0);
  assertEquals(site.running(), "better better better");
});

Deno.test("a stopped fix promises nothing to a member that is down", async () => {
  using site = await startOutage(3, ["one"]);
  Object.assign(site.fails, { n1: ["one"], n2: ["fix"] });
  await site.webs[2].shutDown();
  const text = await site.release("fix", 1);
  assertMatch(text, /down or silenced: n3; they get the fix only when you repeat the command\n/);
  await site.webs[2].start();
  await site.world.pass(60_000);
  assertEquals(site.running(), "fix one one");
});

Deno.test("the correction of a stopped fix has a canary, and the fixed members keep their fix if it fails", async () => {
  using site = await startOutage(3, ["one"]);
  Object.assign(site.fails, {
    n1: ["one", "worse", "picky"],
    n2: ["one", "worse"],
    n3: ["fix", "worse"],
  });
  await site.release("fix", 1);
  const seen = new Set();
  const { health } = site.programs;
  site.programs.health = (member) => seen.add(site.running()) && health(member);
  assertMatch(await site.release("worse", 1), /stays on n1, n2, where the one before it fails/);
  assertEquals([...seen].sort(), ["fix fix one", "fix fix worse"]);
  await site.release("picky", 1);
  await site.world.pass(70_000);
  assertMatch(site.running(), /^fix (fix|picky) one$/);
  await site.run("status", 0);
  await site.release("better", 0);
  assertEquals(site.running(), "better better better");
});

Deno.test("without a client, a fix is taken only from the member that it breaks", async () => {
  using site = await startOutage(2, ["one"]);
  site.fails.n1 = ["one"];
  const client = await site.beginRelease("fix");
  await client.printed(/watching n2/);
  client.interrupt();
  site.fails.n2 = ["fix"];
  await site.world.pass(120_000);
  assertEquals(site.running(), "fix one");
  await site.release("better", 0);
  assertEquals(site.running(), "better better");
});

Deno.test("a stopped fix is not rolled back unasked, and a bad correction begins on the member that it broke", async () => {
  using site = await startOutage(2, ["one"]);
  Object.assign(site.fails, { n1: ["one", "worse"], n2: ["fix", "worse"] });
  await site.release("fix", 1);
  assertMatch(await site.run("rollback app", 2), /or give -force/);
  assertEquals(site.running(), "fix one");
  assertEquals(listStages(await site.release("worse", 1)), "n2");
  assertEquals(site.running(), "fix one");
});

Deno.test("a failure outside the file neither exempts a member, nor proves a fix", async () => {
  using site = await startOutage(3, ["one", "two"]);
  site.programs.backup = (member) => site.read(member) === "three";
  site.files["backup.json"] = { fresh: ask("backup") };
  await site.run("schedule add backup -file backup.json -nodes n* -every 1h");
  for (const { name } of site.webs) site.fails[name] = ["one"];
  assertMatch(listStages(await site.run("rollback app", 1)), /^n\d$/);
  assertMatch(listStages(await site.release("three", 0)), /^n\d watching n\d watching/);
});

for (const sick of ["n1", "n2", "n3"]) {
  Deno.test(`a rollback goes past ${sick}, which it cannot fix`, async () => {
    using site = await startOutage(3, ["one", "two"]);
    for (const { name } of site.webs) site.fails[name] = ["two"];
    site.stuck.add(sick);
    site.fails[sick].push("one");
    assertMatch(await site.run("rollback app", 1), new RegExp(`not recovered on ${sick}`));
    assertEquals(site.running(), "one one one");
  });
}

Deno.test("a rollback to a version that breaks healthy members stops at the first", async () => {
  using site = await startOutage(3, ["one", "two"]);
  Object.assign(site.fails, { n1: ["one", "two"], n2: ["one"], n3: ["one"] });
  site.stuck.add("n1");
  const text = await site.run("rollback app", 1);
  assertMatch(listStages(text), /^n1 n[23]$/);
  assertMatch(text, /on n1: check loads: .*[^]*rolling back/);
  assertEquals(site.running(), "two two two");
});

Deno.test("each retry fails on the member that the first try has broken, and other changes deploy", async () => {
  using site = await startSite(2);
  site.programs.page = (member) => !site.read(member, "extra")?.startsWith("bad");
  const deploy = async (more, code) =>
    await (await site.deploy({ app: { ...app("one"), ...more }, web: { page: ask("page") } })).end(
      code,
    );
  await deploy({}, 0);
  for (const text of ["bad", "bad", "bad too"]) {
    await deploy({ extra: managed("/srv/extra", text) }, 1);
    assertEquals(site.versions("extra").trim(), "bad");
  }
  await deploy({ key: managed("/srv/key", "revoked") }, 0);
  await deploy({ extra: managed("/srv/extra", "bad") }, 1);
  await deploy({ extra: managed("/srv/extra", "good") }, 0);
  assertEquals(site.versions("extra"), "good good");
});

Deno.test("a change deploys while a request through the balancer fails by chance", async () => {
  using site = await startSite(2);
  let [isOut, requests] = [false, 0];
  site.programs.balanced = () => !isOut || requests++ % 4 === 0;
  const roles = (key) => ({
    db: { page: ask("balanced") },
    app: app("one"),
    keys: { key: managed("/srv/key", key) },
  });
  await site.install(roles("old"), { db: { every: "1h" } });
  site.webs[0].break("health");
  isOut = true;
  await (await site.deploy(roles("revoked"))).end(0);
  assertEquals(site.versions("key"), "revoked revoked");
});

Deno.test("a repair that keeps failing fails only a deploy that has nothing else to do", async () => {
  using site = await startSite(2);
  let isDown = false;
  site.programs.start = () => !isDown;
  site.programs.runs = site.programs.start;
  const roles = (key) => ({
    app: { runs: ask("runs", { action: "start", recheck: "1s" }) },
    keys: { key: managed("/srv/key", key) },
  });
  await site.install(roles("old"));
  isDown = true;
  const text = await (await site.deploy(roles("revoked"))).end(0);
  assertMatch(text, /schedule app does not pass on n1, n2; .*: runs/);
  assertNotMatch(text, /repaired/);
  assertEquals(site.versions("key"), "revoked revoked");
  await (await site.deploy(roles("revoked"))).end(1);
});

/** The page works only if the release names the column. Requests to the balancer reach each server in turn. */
async function startShop() {
  const site = await startSite(3);
  let [column, requests] = ["name", 0];
  const page = (member) => site.read(member) === column && site.programs.health(member);
  Object.assign(site.programs, {
    page,
    balanced: () => page(site.webs[requests++ % 3]),
    migrated: (_, wanted) => [wanted, "title"].includes(column),
    migrate: (_, wanted) => {
      column = wanted;
      return true;
    },
  });
  const roles = (wanted, release) => ({
    db: { migrated: ask(`migrated ${wanted}`, { action: `migrate ${wanted}` }) },
    app: { conf: managed("/srv/app", release), page: ask("page", { depends_on: "conf" }) },
    outside: { page: ask("balanced") },
  });
  await (await site.deploy(roles("name", "name"))).end(0);
  const rename = (release) => site.deploy(roles("title", release), "-stage-delay 5s");
  return Object.assign(site, { rename });
}

Deno.test("a migration alone fails each time, and its release then fixes the site", async () => {
  using site = await startShop();
  for (const _ of [1, 2]) await (await site.rename("name")).end(1);
  assertNotMatch(
    await (await site.rename("title")).end(0),
    /canary of app.*\n(?: .*\n)* +watching/,
  );
  assertEquals(site.versions(), "title title title");
});

Deno.test("a probe on the database's member waits for the release that a repeated migration needs", async () => {
  using site = await startSite(2);
  let column = "name";
  Object.assign(site.programs, {
    pages: () => site.webs.every((web) => site.read(web) === column),
    // The probe fails before the slower checks of the servers have ended.
    page: async (member) => await site.sleep(4_000) && site.read(member) === column,
    migrated: (_, wanted) => [wanted, "title"].includes(column),
    migrate: (_, wanted) => {
      column = wanted;
      return true;
    },
  });
  const deploy = async (wanted, release, code) => {
    const roles = {
      db: { migrated: ask(`migrated ${wanted}`, { action: `migrate ${wanted}` }) },
      app: { conf: managed("/srv/app", release), page: ask("page", { depends_on: "conf" }) },
      probe: { pages: ask("pages") },
    };
    site.write(roles, { probe: { nodes: "n0" } });
    await (await site.begin("deploy fleet.json -stage-delay 0s")).end(code);
  };
  await deploy("name", "name", 0);
  await deploy("title", "name", 1);
  await deploy("title", "title", 0);
  assertEquals(site.versions(), "title title");
});

Deno.test("the release of a migration stays where it works, if it fails on another member", async () => {
  using site = await startShop();
  const client = await site.rename("title");
  const canary = await client.printed(/canary of app: (n\d)/);
  site.webs.find((web) => web !== canary).break("health");
  await client.end(1);
  await site.world.pass(60_000);
  assertMatch(await site.run("schedule rollback app", 2), /give -force; nothing was sent/);
  assertEquals(site.webs.filter(site.programs.page).length, 2);
  await (await site.begin("schedule rollback app -force")).end(1);
  assertEquals(site.versions(), "name name name");
});

Deno.test("without a client, the release of a migration stays on its canary", async () => {
  using site = await startShop();
  const client = await site.rename("title");
  await site.world.passUntil(() => site.versions().includes("title"), 60_000);
  client.interrupt();
  await site.world.pass(90_000);
  assertEquals(site.versions(), "name name title");
  await (await site.rename("title")).end(0);
});
