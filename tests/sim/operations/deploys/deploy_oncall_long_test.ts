/** What the person on call reads of a deploy: timely failures, a short log, and no blame for old damage. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { notifying } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, managed, shop, startLab } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

/** A deploy has added a file that breaks `ssh/login`, and its rollback has left that file. */
async function startDamaged() {
  const site = await startSite(2, { settings: notifying({ deploys: "summary" }) });
  const broken = new Set();
  site.programs.login = (member) => !site.read(member, "ciphers") && !broken.has(member);
  const roles = (more = {}, motd = "hello") => ({
    motd: { motd: managed("/srv/motd", motd) },
    base: { conf: managed("/srv/base", "x"), ...more },
    ssh: { login: ask("login") },
  });
  const deploy = async (code, more, motd, flags = "") =>
    await (await site.deploy(roles(more, motd), flags)).end(code);
  await deploy(0);
  assertMatch(await deploy(1, { ciphers: managed("/srv/ciphers", "bad") }), /not recovered/);
  const repair = () => {
    for (const { machine } of site.webs) machine.folders.entries.delete("/srv/ciphers");
  };
  return Object.assign(site, { broken, deployRoles: deploy, repair });
}

for (const motd of ["hello", "another change"]) {
  Deno.test(`damage that a deploy has seen end is not blamed again (${motd})`, async () => {
    using site = await startDamaged();
    assertMatch(await site.deployRoles(1), /not rolled back on n\d: check (base\/)?ciphers/);
    site.repair();
    await site.deployRoles(0, {}, motd);
    for (const web of site.webs) site.broken.add(web);
    assertNotMatch(await site.deployRoles(0, {}, motd), /ciphers|not recovered/);
  });
}

Deno.test("damage that is only ignored has not ended", async () => {
  using site = await startDamaged();
  await site.deployRoles(0, {}, "hello", "-ignore ssh/login");
  assertMatch(await site.deployRoles(1), /not recovered[^]*ciphers/);
});

Deno.test("the record and the receiver call a failed revert failed", async () => {
  using site = await startSite(1, { settings: notifying({ deploys: "summary" }) });
  let isDamaged = false;
  site.programs.health = (member) => {
    isDamaged ||= site.read(member) === "bad";
    return !isDamaged;
  };
  const roles = (motd, text) => ({
    motd: { motd: managed("/srv/motd", motd) },
    app: { conf: managed("/srv/app", text) },
    web: { answers: ask("health") },
  });
  await site.install(roles("one", "one"));
  await (await site.deploy(roles("two", "bad"))).end(1);
  await (await site.deploy(roles("one", "one"))).end(1);
  const [{ id, shortfall }] = JSON.parse(await site.run("deployments -o json")).deployments;
  assertEquals(shortfall, "failed");
  assertMatch(await site.run(`deployments ${id}`), /failed \(no schedule changed\)/);
  await site.world.pass(130_000);
  assertMatch(
    JSON.stringify(site.world.web.notifications),
    /has failed \(no schedule changed/,
  );
});

Deno.test("a pipe gets a line for each member of a rollback, and none for a short wait", async () => {
  using site = await startSite(1);
  site.programs.health = async (member) => await site.sleep(3_000) && site.read(member) !== "bad";
  await site.install({ app: app("one") });
  await site.world.pass(10_000);
  const text = await (await site.deploy({ app: app("bad") })).end(1);
  assertMatch(text, /canary of app: n1\n {2}n1: changed 1 check /);
  assertMatch(text, /rolling back schedule app\n {2}n1: reverted \(/);
  assertNotMatch(text, /waiting for n1: it runs the old version/);
});

Deno.test("at most a quarter of the piped log of three drained servers is waits", async () => {
  using lab = await shop(3, { drain: "10s" });
  lab.files["shop.json"] = shopRole({ a: "two", b: "one" });
  const text = await lab.run("deploy fleet.json");
  assert(4 * text.match(/waiting for/g).length <= text.match(/\n/g).length, text);
  assertEquals(text.match(/waiting for n\d: it is drained/g).length, 3, text);
  assertNotMatch(text, /is queued\n/);
});

Deno.test("unchanged secrets share one line of a pipe", async () => {
  using lab = await startLab(1, { isKeyed: true });
  const secret = { nodes: "n*", file: "password" };
  lab.files.password = "first-password";
  lab.files["fleet.json"] = fleetOf({ app: {} }, { api: secret, db: secret });
  lab.files["app.json"] = { conf: managed("/srv/app", "one") };
  await lab.run("deploy fleet.json");
  lab.files["app.json"] = { conf: managed("/srv/app", "two") };
  const text = await lab.run("deploy fleet.json");
  assertEquals(text.match(/^secret.*/gm), ["secrets api, db unchanged"]);
});

/** The release takes a minute to install. The hourly check `db/page` on another member sees whether the site is up. */
async function startSlowRelease() {
  const site = await startSite(1);
  const state = { isUp: true, installed: "one" };
  Object.assign(site.programs, {
    page: () => state.isUp,
    installed: (_, release) => state.installed === release,
    install: async (_, release) => {
      await site.sleep(60_000);
      state.installed = release;
      return true;
    },
  });
  const roles = (release) => ({
    app: {
      release: ask(`installed ${release}`, { action: `install ${release}`, action_timeout: "5m" }),
    },
    db: { page: ask("page") },
  });
  await site.install(roles("one"));
  const client = await site.deploy(roles("two"), "-stage-delay 0s");
  await client.printed(/canary of app/);
  /** Switches the site on or off, and expects a line within 15 seconds. */
  const expectLine = async (isUp, line) => {
    state.isUp = isUp;
    let isLate = false;
    site.sleep(15_000).then(() => {
      isLate = true;
    });
    await client.printed(line);
    assert(!isLate, `${line} took more than 15 seconds`);
  };
  return Object.assign(site, { client, expectLine });
}

Deno.test("an outage and its end are named while the stage runs, and cause no rollback", async () => {
  using site = await startSlowRelease();
  await site.expectLine(false, /db\/page fails on n0: /);
  await site.world.pass(20_000);
  await site.expectLine(true, /db\/page has recovered after/);
  const text = await site.client.end(0);
  assertEquals(text.match(/db\/page fails on/g).length, 1);
  assertNotMatch(text, /meanwhile/);
});

Deno.test("the end of an outage is named while the rollback runs", async () => {
  using site = await startSlowRelease();
  await site.expectLine(false, /db\/page fails on n0: /);
  await site.client.printed(/rolling back schedule app/);
  await site.expectLine(true, /db\/page has recovered after/);
  assertMatch(await site.client.end(1), /has recovered after .*\n(?:.*\n)* {2}n1: reverted/);
});

Deno.test("a deploy that is refused before any change is recorded with the reason", async () => {
  using lab = await startLab(1);
  lab.files.password = "first-password";
  lab.files["fleet.json"] = fleetOf({ app: {} }, { db: { nodes: "n*", file: "password" } });
  lab.files["app.json"] = { conf: managed("/srv/app", "one") };
  assertMatch(await lab.run("deploy fleet.json", 2), /secrets need a cluster key/);
  const [record] = JSON.parse(await lab.run("deployments -o json")).deployments;
  assertEquals([record.outcome, record.ending], ["aborted", undefined]);
  assertEquals(record.schedules.map(({ state }) => state), ["skipped"]);
  assertMatch(record.cause, /^secrets need a cluster key/);
  lab.files["fleet.json"] = fleetOf({ app: {} });
  await lab.run("deploy fleet.json");
  assertEquals(lab.texts("/srv/app"), ["one"]);
});

Deno.test("a resumed deploy numbers its stages as its record does, and repeats no change", async () => {
  using site = await startSite(3);
  await site.install({ app: app("one") });
  const first = await site.deploy({ app: app("two") }, "-batch-size 1 -stage-delay 5s");
  await first.printed(/stage 2 of app: .*\n.*changed 1 check/);
  first.interrupt();
  await first.end(130);
  const text = await (await site.deploy({ app: app("two") }, "-batch-size 1")).end(0);
  const [{ id }] = JSON.parse(await site.run("deployments -o json")).deployments;
  const recorded = (await site.run(`deployments ${id}`)).match(/stage \d: .*/g);
  assertEquals(text.replaceAll(" of app:", ":").match(/stage \d: .*/g), recorded, text);
  assertEquals(text.match(/(?<=n\d: )(already )?changed/g), [
    "already changed",
    "already changed",
    "changed",
  ], text);
});
