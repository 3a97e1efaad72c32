/** The record of a deployment says how it has ended on the members, and why. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { REPAIR_NEWS_MS } from "../../../../lib/model/views/fleet_model.ts";
import { notifying, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, shop } from "./deploy_lab.ts";
import { app, startSite } from "./deploy_site.ts";

const newest = async ({ run }) => JSON.parse(await run("deployments -o json")).deployments[0];
const show = async (lab) => await lab.run(`deployments ${(await newest(lab)).id}`);

async function installed() {
  const site = await startSite(1, { settings: notifying({ deploys: "summary" }) });
  await site.install({ app: app("one") });
  const summaries = () =>
    site.world.web.notifications.flatMap(({ alerts }) => alerts)
      .filter(({ kind }) => kind === "deploy").map((each) => JSON.stringify(each));
  return Object.assign(site, { summaries });
}

const ENDINGS = {
  recovered: { words: /rolled back, recovered/ },
  changes_stay: {
    words: /changes stay[^]*not rolled back on n1: check app\/migrated/,
    checks: repaired("migrated"),
  },
  not_recovered: { words: /not recovered[^]*not recovered on n1: check app\/answers/ },
};

for (const [ending, { words, checks }] of Object.entries(ENDINGS)) {
  for (const client of ["stays", "has gone", "goes during the rollback"]) {
    Deno.test(`a rollback ends as ${ending} if the client ${client}`, async () => {
      using site = await installed();
      site.webs[0].break("migrated");
      const deploy = await site.deploy({ app: { ...app("two"), ...checks } }, "-stage-delay 1m");
      await deploy.printed(/watching/);
      site.programs.health = async (member) =>
        await site.sleep(1_000) && ending !== "not_recovered" && site.read(member) === "one";
      if (client === "goes during the rollback") {
        await site.world.passUntil(() => site.versions() === "one", 60_000);
        assertEquals((await newest(site)).ending, "rolling_back");
      }
      if (client === "stays") await deploy.end(1);
      else deploy.interrupt();
      await site.world.passUntil(() => site.summaries().length > 0, 240_000, 1_000);
      const record = await newest(site);
      assertEquals([record.outcome, record.ending, site.versions()], ["aborted", ending, "one"]);
      assertMatch(await show(site), words);
      assertMatch(site.summaries()[0], words);
      assertNotMatch(site.summaries()[0], /repair migrated/);
      assertNotMatch(await site.run("history"), /conf +deployed|migrated +rolled back/);
    });
  }
}

Deno.test("schedule rollback fails if it does not help, and the record says so", async () => {
  using site = await installed();
  const deploy = await site.deploy({ app: app("two") }, "-stage-delay 1m");
  await deploy.printed(/watching/);
  deploy.interrupt();
  site.webs[0].break("health");
  assertMatch(await (await site.begin("schedule rollback app")).end(1), /not recovered on n1/);
  assertEquals((await newest(site)).ending, "not_recovered");
});

Deno.test("an abandoned deployment ends when apply replaces its stage", async () => {
  using site = await installed();
  const deploy = await site.deploy({ app: app("two") }, "-stage-delay 1m");
  await deploy.printed(/watching/);
  deploy.interrupt();
  await site.world.pass(1_000);
  assertMatch(await show(site), /: abandoned\n[^]*repeat the command/);
  await site.install({ app: app("three") });
  assertMatch(await show(site), /: continued\n[^]*ending: replaced\n/);
});

Deno.test("a restart of the daemons does not resolve the alert about an abandoned deployment", async () => {
  using site = await installed();
  const deploy = await site.deploy({ app: app("two") }, "-stage-delay 10m");
  await deploy.printed(/watching/);
  deploy.interrupt();
  const listStates = () =>
    site.world.web.notifications.flatMap(({ alerts }) => alerts)
      .filter(({ kind }) => kind === "deployment").map(({ state }) => state);
  await site.world.passUntil(() => listStates().length > 0, 120_000, 1_000);
  for (const member of site.world.daemons) {
    await member.shutDown();
    await member.start();
    await site.world.pass(30_000);
  }
  assertEquals(listStates(), ["firing"]);
});

for (const moment of ["at once", "later"]) {
  for (const secret of [false, true]) {
    Deno.test(`the cause of a crash ${moment}, with secret: ${secret}`, async () => {
      using lab = await shop(1);
      const [service] = lab.services;
      service.readJournal = () =>
        Promise.resolve({ code: 0, output: "booting\nfatal: no table\n" });
      lab.files["shop.json"] = shopRole({ a: moment === "later" ? "two" : "crashes", b: "one" });
      lab.files["shop.json"]["file a"].secret = secret;
      const print = (text) => text.includes("watching") && service.stop();
      await lab.run("deploy fleet.json", 1, { context: { print } });
      const assertShown = secret ? assertNotMatch : assertMatch;
      const { cause, error_line: errorLine = "" } = await newest(lab);
      assertShown(errorLine, /shop.service wrote: fatal: no table/);
      assertNotMatch(cause, /no table/);
      assertMatch(cause, /; see "(gcheck history -v|journalctl -u shop.service)"$/);
      assertShown(await show(lab), /\| booting\n/);
      assertNotMatch(await show(lab), /action: :|templates|\(hidden\)/);
    });
  }
}

Deno.test("the status omits the maintenance of a forgotten member", async () => {
  using site = await installed();
  const count = async () => {
    const { stdout } = await site.world.daemons[0].gcheck("status -o json");
    return JSON.parse(stdout).silences?.length ?? 0;
  };
  await site.run("maintenance start -nodes n1 -for 1h -comment retiring");
  await site.webs[0].shutDown();
  assertEquals(await count(), 1);
  await site.run("forget n1");
  assertEquals(await count(), 0);
});

Deno.test("the cause of a failed migration is its error", async () => {
  using site = await installed();
  const { machine } = site.webs[0];
  const runShell = machine.runShell;
  const failed = {
    end: { type: "exited", code: 3 },
    output: "error near TABEL\n",
    droppedBytes: 0,
  };
  machine.runShell = (command, options) =>
    command.includes("repair migrated") ? Promise.resolve(failed) : runShell(command, options);
  site.webs[0].break("migrated");
  await (await site.deploy({ app: { ...app("two"), ...repaired("migrated") } })).end(1);
  assertEquals(
    (await newest(site)).cause,
    "app/migrated failed on n1: its repair failed (exit 3: error near TABEL)",
  );
});

Deno.test("a receiver gets every deployment of a burst, and the failed one first", async () => {
  using site = await installed();
  site.programs.health = (member) => site.read(member) !== "bad";
  for (const version of ["2", "3", "4", "5", "6", "7", "8", "bad"]) {
    const deploy = await site.deploy({ app: app(version) }, "-stage-delay 0s");
    await deploy.end(version === "bad" ? 1 : 0);
  }
  await site.world.pass(180_000);
  const messages = site.summaries().map((each) => JSON.parse(each).reasons);
  assertEquals(messages.flat().length, 8);
  assertEquals(messages.some(({ length }) => length > 5), true);
  assertMatch(messages.at(-1)[0].reason, /failed/);
});

Deno.test("the routine lines of systemd are no cause", async () => {
  using lab = await shop(1);
  const [service] = lab.services;
  const output = "shop.service: Deactivated successfully.\nStarted shop.service.\n";
  service.readJournal = () => Promise.resolve({ code: 0, output });
  lab.files["shop.json"] = shopRole({ a: "two", b: "one" });
  const print = (text) => text.includes("watching") && service.stop();
  await lab.run("deploy fleet.json", 1, { context: { print } });
  assertEquals((await newest(lab)).error_line, undefined);
  assertMatch(await show(lab), /\| Started shop/);
});

Deno.test("the record and the receiver name a member that was left out", async () => {
  using site = await startSite(2, { settings: notifying({ deploys: "summary" }) });
  await site.install({ app: app("one") });
  await site.run("maintenance start -nodes n2 -comment disk");
  await (await site.deploy({ app: app("two") }, "-stage-delay 0s")).end(3);
  await site.world.pass(70_000);
  const words = /deployed \(incomplete\)[^]*left out n2: schedule app/;
  assertMatch(await show(site), words);
  assertMatch(JSON.stringify(site.world.web.notifications), words);
});

Deno.test("the record says that the final plan has failed", async () => {
  using site = await installed();
  const [{ machine }] = site.webs;
  const role = { ...app("two"), extra: managed("/srv/extra", "x") };
  const deploy = await site.deploy({ app: role }, "-stage-delay 0s");
  const isCommit = ({ value }) => new TextDecoder().decode(value).includes("committed");
  site.world.daemons[0].daemon.replication.find("deployments").onChange((entry) =>
    isCommit(entry) && machine.folders.put("/srv/extra", { type: "directory", mode: 0o755 })
  );
  await deploy.end(1);
  assertMatch(
    await show(site),
    /failed \(its changes are deployed\)[^]*failed on n1: check app\/extra/,
  );
});

Deno.test("the record of a rollback says that it has failed, or what it has left", async () => {
  using site = await installed();
  const role = { ...app("two"), extra: managed("/srv/extra", "x") };
  await (await site.deploy({ app: role }, "-stage-delay 0s")).end(0);
  site.programs.health = (member) => site.read(member) === "two";
  for (const text of [await (await site.begin("rollback app")).end(1), await show(site)]) {
    assertMatch(text, /app still has the version that the rollback was to replace/);
    assertNotMatch(text, /rolled back/);
  }
  site.programs.health = () => true;
  await (await site.begin("rollback app")).end(0);
  await site.world.pass(70_000);
  const words = /deployed \(some changes stay\)[^]*not rolled back on n1: check app\/extra/;
  assertMatch(await show(site), words);
  assertMatch(site.summaries().at(-1), words);
  assertNotMatch(site.summaries().at(-1), /it is new/);
});

Deno.test("a summary that outlasts an outage of the receiver keeps its id and what stays", async () => {
  using site = await installed();
  await site.world.pass(60_000);
  site.world.web.reachable = () => false;
  site.webs[0].break("migrated");
  const deploy = await site.deploy(
    { app: { ...app("two"), ...repaired("migrated") } },
    "-stage-delay 1m",
  );
  await deploy.printed(/watching/);
  site.programs.health = (member) => site.read(member) === "one";
  await deploy.end(1);
  await site.world.pass(REPAIR_NEWS_MS + 60_000);
  site.world.web.reachable = () => true;
  await site.world.passUntil(() => site.summaries().length > 0, 240_000, 1_000);
  const { id } = await newest(site);
  assertMatch(
    site.summaries()[0],
    RegExp(`"reason":"deployment ${id}[^"]*not rolled back: app/migrated"`),
  );
});
