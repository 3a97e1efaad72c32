/** `deploy` follows the fleet as it is now: who is in it, what fails meanwhile, and what is still broken at the end. */
import { assertEquals, assertGreater, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const listStages = (text) => text.match(/^(?:canary|stage \d) of .*/gm).join(", ");

/** Two schedules change. `n2` is down when the plan is made, and returns while the second one is watched. */
async function returnMidway(lateFails = false) {
  const site = await startSite(2);
  const roles = (text) => ({ base: { motd: managed("/srv/motd", text) }, app: app(text) });
  const late = site.webs[1];
  site.programs.health = (member) => !(lateFails && member === late && site.read(member) === "two");
  await site.install(roles("one"));
  await late.shutDown();
  const client = await site.deploy(roles("two"), "-stage-delay 20s");
  await client.printed(/canary of app.*\n.*\n.*serves.*\n {2}watching/);
  await late.start();
  return Object.assign(site, { client });
}

Deno.test("a member that returns gets the steps that it has missed, in order, and is not called down", async () => {
  using site = await returnMidway();
  const text = await site.client.end(0);
  assertEquals(
    listStages(text),
    "canary of base: n1, canary of app: n1, stage 2 of base: n2, stage 2 of app: n2",
  );
  assertNotMatch(text, /down or silenced/);
  assertEquals(site.versions(), "two two");
});

Deno.test("a release that fails on a member that has returned is rolled back", async () => {
  using site = await returnMidway(true);
  assertMatch(await site.client.end(1), /failed on n2: check answers/);
  assertEquals(site.versions(), "one one");
});

/** The schedule `app` targets a tag, which `n1` and `n2` have. */
async function startTagged() {
  const site = await startSite(3);
  const keys = { app: { nodes: undefined, target: "role=web" } };
  await site.run("tags set role=web -nodes n1,n2");
  await site.install({ app: app("one") }, keys);
  site.write({ app: app("two") }, keys);
  const client = await site.begin("deploy fleet.json -stage-delay 20s");
  return Object.assign(site, { client, canary: await client.printed(/watching (n\d)/) });
}

Deno.test("a member that gets the tag during a deploy comes last", async () => {
  using site = await startTagged();
  await site.run("tags set role=web -nodes n3");
  assertMatch(listStages(await site.client.end(0)), /, stage 3 of app: n3$/);
});

Deno.test("a canary that leaves the target proves nothing, and another takes its place", async () => {
  using site = await startTagged();
  await site.run(`tags set role=spare -nodes ${site.canary.name}`);
  const text = await site.client.end(0);
  assertMatch(text, /no longer targets it\ncanary of app.*\n.*\n.*serves.*\n {2}watching/);
  assertMatch(text, /schedule app deployed to 1 member,/);
  assertMatch(text, new RegExp(`schedule app no longer runs on ${site.canary.name}\n`));
});

Deno.test("a deploy whose members all leave the target calls none of them down", async () => {
  using site = await startTagged();
  await site.run("tags set role=spare -nodes n1,n2");
  const text = await site.client.end(3);
  assertMatch(text, /schedule app is not deployed: its canary was left out/);
  assertNotMatch(text, /down or silenced|was not sent/);
});

Deno.test("a canary that returns to the target gets another stage, and is not called down", async () => {
  using site = await startTagged();
  const { name } = site.canary;
  await site.run(`tags set role=spare -nodes ${name}`);
  await site.client.printed(/no longer targets it\ncanary of app.*\n.*\n.*serves.*\n {2}watching/);
  await site.run(`tags set role=web -nodes ${name}`);
  assertMatch(listStages(await site.client.end(0)), new RegExp(`, stage 3 of app: ${name}$`));
});

/** The port of the servers moves, then that of the balancer `db`, then a schedule that only watches them. */
async function movePort({ isBlocked }) {
  const site = await startSite(2);
  const answers = (web, port) => site.read(web) === port && !(isBlocked && port === "new");
  site.programs.page = (lb) => site.webs.some((web) => answers(web, site.read(lb, "pool")));
  site.programs.backends = (_, port) => site.webs.every((web) => answers(web, port));
  const roles = (port) => ({
    app: { conf: managed("/srv/app", port) },
    db: { pool: managed("/srv/pool", port), page: ask("page", { depends_on: "pool" }) },
    watch: { backends: ask(`backends ${port}`) },
  });
  const keys = { watch: { nodes: "n0" } };
  await site.install(roles("old"), keys);
  site.write(roles("new"), keys);
  return site;
}

Deno.test("each open failure is named when it begins and when it ends", async () => {
  using site = await movePort({ isBlocked: false });
  const text = await site.run("deploy fleet.json");
  assertMatch(text, /watch\/backends fails on n0, and should recover with schedule watch\n/);
  assertMatch(text, /db\/page fails on n0, and should recover with schedule db\n[^]*canary of db/);
  assertMatch(text, /db\/page has recovered after [\d.]+s\n[^]*watch\/backends has recovered/);
});

Deno.test("the JSON of a deploy has its open failures", async () => {
  using site = await movePort({ isBlocked: false });
  const { failed_meanwhile: all } = JSON.parse(await site.run("deploy fleet.json -o json"));
  assertEquals(all.map(({ check, nodes, ended }) => [check, nodes, ended]), [
    ["backends", ["n0"], true],
    ["page", ["n0"], true],
  ]);
  assertGreater(all[0].duration_ms, all[1].duration_ms);
});

Deno.test("a lock-out by a new secret is named before the schedule that ends it", async () => {
  using site = await startSite(1, { isKeyed: true });
  const { files, programs, read, world: { daemons: [db] } } = site;
  const key = managed("/srv/key", "{{secrets.db}}");
  programs.login = (member) => read(member, "key") === read(db, "key");
  site.write({ db: { key }, app: { key, login: ask("login", { depends_on: "key" }) } });
  files["fleet.json"].secrets = { db: { nodes: "n*", file: "password" } };
  files.password = "first-password";
  await site.run("deploy fleet.json");
  files.password = "second-password";
  assertMatch(
    await site.run("deploy fleet.json"),
    /app\/login fails on n1, and should recover with schedule app\n[^]*canary of app[^]*app\/login has recovered/,
  );
});

Deno.test("a schedule without a repair delays no rollback for the failure of another", async () => {
  using site = await movePort({ isBlocked: true });
  assertNotMatch(await site.run("deploy fleet.json", 1), /schedule db deployed|canary of watch/);
  assertEquals(site.versions(), "old old");
});

for (const cause of ["its service", "another check"]) {
  Deno.test(`the drain of a member that fails ${cause}`, async () => {
    using site = await startSite(1);
    const keys = { app: { drain: "40s" } };
    const roles = (text) => ({ app: { ...app(text), backup: ask("backup") } });
    site.programs.backup = () => true;
    await site.install(roles("one"), keys);
    await site.world.pass(90_000);
    if (cause === "its service") site.programs.health = (member) => site.read(member) !== "one";
    else site.programs.backup = () => false;
    site.write(roles("fix"), keys);
    const client = await site.begin("deploy fleet.json");
    const startMs = site.world.nowMs;
    await site.world.passUntil(() => site.versions() === "fix", 90_000);
    (cause === "its service" ? assertLess : assertGreater)(site.world.nowMs - startMs, 40_000);
    await client.end(0);
  });
}

Deno.test("the files from before a failed deploy fail while its damage lasts, and other changes deploy", async () => {
  using site = await startSite(2);
  let isRepaired = false;
  site.programs.page = (member) => isRepaired || site.read(member, "extra") !== "bad";
  const deploy = async (more, key, code) => {
    const keys = { key: managed("/srv/key", key) };
    const roles = { app: { ...app("one"), ...more }, web: { page: ask("page") }, keys };
    return await (await site.deploy(roles)).end(code);
  };
  await deploy({}, "old", 0);
  await deploy({ extra: managed("/srv/extra", "bad") }, "old", 1);
  const text = await deploy({}, "old", 1);
  assertMatch(text, /not recovered on n\d: check web\/page/);
  assertMatch(text, /not rolled back on n\d: check app\/extra/);
  await deploy({}, "revoked", 0);
  isRepaired = true;
  await deploy({}, "revoked", 0);
});

Deno.test("a job that the members have rolled back shows only its old version", async () => {
  using site = await startSite(2);
  const roles = (text) => ({
    app: app(text),
    night: { [`job_${text}`]: ask("health") },
    last: { conf: managed("/srv/last", text) },
  });
  const keys = { night: { cron: "@yearly" }, last: { "stage-delay": "1m" } };
  await site.install(roles("one"), keys);
  site.write(roles("two"), keys);
  const client = await site.begin("deploy fleet.json");
  const canary = await client.printed(/watching (n\d)/);
  client.interrupt();
  canary.break("health");
  await site.world.passUntil(() => site.versions() === "one one", 90_000);
  assertNotMatch(await site.run("schedule show night"), /job_two/);
});
