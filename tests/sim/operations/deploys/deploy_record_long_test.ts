/** The record of a deployment decides what is deployed, even if its client writes nothing after it. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { repaired } from "../../simulator/daemons.ts";
import { managed } from "./deploy_lab.ts";
import { app, startSite } from "./deploy_site.ts";

const EVERYWHERE = { nodes: "n*" };

/** Deploys the fleet file, and ends the client as soon as its commit is stored. */
async function dieInCommit(site, flags = "") {
  const deploy = await site.begin(`deploy fleet.json -stage-delay 0s ${flags}`);
  const isCommit = ({ value }) => new TextDecoder().decode(value).includes("committed");
  site.world.daemons[0].daemon.replication.find("deployments")
    .onChange((entry) => isCommit(entry) && deploy.interrupt());
  await deploy.end(130);
  await site.world.pass(5_000);
}

const listNames = ({ daemon }) => daemon.schedules.list().map(({ name }) => name);

/** A site whose client has died in the commit of the release `three`, while `n2` was down. */
async function startCommitted() {
  const site = await startSite(2);
  await site.install({ app: app("one") }, { app: EVERYWHERE });
  site.write({ app: app("two") }, { app: EVERYWHERE });
  await site.run("deploy fleet.json -stage-delay 0s");
  site.webs[1].kill();
  await site.world.pass(30_000);
  site.write({ app: app("three") }, { app: EVERYWHERE });
  await dieInCommit(site);
  await site.webs[1].start();
  await site.world.pass(30_000);
  return site;
}

Deno.test("late and new members get a committed release without its final entry", async () => {
  using site = await startCommitted();
  const added = await site.world.add();
  const seen = new Set();
  added.machine.afterOrder = () => seen.add(site.read(added));
  await site.world.pass(40_000);
  assertEquals(site.texts("/srv/app"), ["three", "three", "three", "three"]);
  assertEquals(seen.has("two"), false);
  const [{ outcome, schedules }] = JSON.parse(await site.run("deployments -o json")).deployments;
  assertEquals([outcome, schedules[0].state], ["deployed", "deployed"]);
});

Deno.test("a repeated command closes the commit, and changes no member", async () => {
  using site = await startCommitted();
  await site.world.pass(60_000);
  const [{ daemon }] = site.world.daemons;
  assertMatch(daemon.schedules.list()[0].deployWarning.reason, /repeat the command/);
  assertNotMatch(await site.run("deploy fleet.json"), /canary/);
  assertEquals(daemon.schedules.list()[0].deployWarning, undefined);
  await site.run("plan fleet.json -strict");
});

for (
  const line of ["rollback app", "schedule rollback app", "deploy fleet.json", "apply fleet.json"]
) {
  Deno.test(`after such a commit, ${line} restores the release before it`, async () => {
    using site = await startCommitted();
    site.write({ app: app("two") }, { app: EVERYWHERE });
    await site.run(line);
    await site.world.pass(5_000);
    assertEquals(site.texts("/srv/app"), ["two", "two", "two"]);
  });
}

/** The schedule `app` has the release `one`. `loads` has each release that the server has had since. */
async function startRenaming() {
  const site = await startSite(1);
  const loads = [];
  const role = (text) => ({ conf: managed("/srv/app", text) });
  await site.install({ app: role("one") }, { app: { every: "5s" } });
  site.webs[0].machine.afterOrder = () => {
    if (site.versions() !== (loads.at(-1) ?? "one")) loads.push(site.versions());
  };
  site.write({ shop: role("two") });
  return Object.assign(site, { loads, role });
}

for (const dies of [false, true]) {
  Deno.test(`a renamed schedule never writes its old release again; client dies: ${dies}`, async () => {
    using site = await startRenaming();
    if (dies) await dieInCommit(site, "-prune");
    else await site.run("deploy fleet.json -prune -stage-delay 15s");
    await site.webs[0].start();
    await site.world.pass(30_000);
    assertEquals([site.loads, listNames(site.webs[0])], [["two"], ["shop"]]);
    await site.run("deploy fleet.json -prune");
    // Members of the last release read only this entry.
    assertEquals(site.webs[0].daemon.replication.find("schedules").get("app").value, undefined);
  });
}

Deno.test("a schedule that only a record has removed can be added again", async () => {
  using site = await startRenaming();
  await dieInCommit(site, "-prune");
  site.write({ app: site.role("one") }, { app: { every: "5s" } });
  await site.run("apply fleet.json -prune");
  await site.world.pass(20_000);
  assertEquals([site.versions(), listNames(site.webs[0])], ["one", ["app"]]);
});

Deno.test("an abort that keeps the old name of a schedule rolls the new name back", async () => {
  using site = await startRenaming();
  site.webs[0].break("health");
  const last = { answers: { type: "command", command: "health" } };
  await (await site.deploy({ shop: site.role("two"), last }, "-prune")).end(1);
  assertEquals([site.versions(), listNames(site.webs[0])], ["one", ["app"]]);
});

for (
  const [ending, version] of [["abort", "old"], ["abort by members", "old"], ["commit", "new"]]
) {
  Deno.test(`a job follows the record, and does not start: ${ending}`, async () => {
    using site = await startSite(2);
    const keys = {
      patch: { job: true, every: "168h" },
      tail: { "batch-size": 1, "stage-delay": "1m" },
    };
    const roles = (text, job) => ({
      app: app(text),
      patch: repaired(job),
      tail: { conf: managed("/srv/tail", text) },
    });
    await site.install(roles("one", "old"), keys);
    for (const member of site.webs) member.break("old", "draft", "new");
    site.write(roles("two", "draft"), keys);
    const deploy = await site.begin("deploy fleet.json");
    await deploy.printed(/canary of tail[^]*watching/);
    if (ending !== "abort") deploy.interrupt();
    if (ending === "commit") {
      site.write(roles("two", "new"), keys);
      await dieInCommit(site);
    } else site.programs.health = (member) => site.read(member) === "one";
    await site.world.pass(60_000);
    await site.world.pass(60_000);
    for (const { daemon, machine } of site.webs) {
      assertEquals(daemon.schedules.list()[1].checks[0].name, version);
      assertEquals(machine.repairs, []);
    }
  });
}

Deno.test("a plan names a running deployment, and a colleague says each minute that it waits", async () => {
  using site = await startSite(2);
  await site.install({ app: app("one") });
  const first = await site.deploy({ app: app("two") }, "-stage-delay 2m");
  await first.printed(/watching/);
  site.write({ app: app("one") });
  assertMatch(await site.run("plan fleet.json"), /deployment \w+ by .* is running/);
  const second = await site.deploy({ app: app("two") });
  assertMatch(await second.end(0), /^(waiting for the deploy of fleet.json by .*\n){3}/);
});

Deno.test("the record of a deployment names the changed files of a folder", async () => {
  using site = await startSite(1);
  const put = (name, text) =>
    site.folders.put(`/site/${name}`, {
      type: "file",
      mode: 0o644,
      bytes: new TextEncoder().encode(text),
    });
  site.folders.put("/site", { type: "directory", mode: 0o755 });
  site.write({
    app: { pages: { type: "directory_equals", path: "/srv/site", source: "/site", repair: true } },
  });
  for (const name of ["index.html", "logo.svg"]) put(name, "one");
  await site.run("deploy fleet.json");
  for (const name of ["index.html", "news.html"]) put(name, "two");
  const { deployment } = JSON.parse(await site.run("deploy fleet.json -o json"));
  const text = await site.run(`deployments ${deployment}`);
  assertMatch(
    text,
    /folder \/srv\/site of check pages:\n *~ index.html \(content\)\n *\+ news.html\n/,
  );
  assertNotMatch(text, /artifact|logo/);
});
