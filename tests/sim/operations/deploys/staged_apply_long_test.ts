/** `-batch-size` of `apply` and `schedule` is `deploy -yes`. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const APPLY = "apply fleet.json -batch-size 1";
const DEPLOY = "deploy fleet.json -batch-size 1";

async function startApp(webServers = 2) {
  const site = await startSite(webServers, { hasService: false });
  await site.install({ app: app("one") });
  return site;
}

Deno.test("a version that fails in the watch is rolled back with its files", async () => {
  using site = await startApp();
  await site.install({ app: { ...app("one"), extra: managed("/srv/extra", "old") } });
  await site.install({ app: app("one") });
  site.write({ app: { ...app("two"), extra: managed("/srv/extra", "new") } });
  const apply = await site.begin(`${APPLY} -stage-delay 1m`);
  const canary = await apply.printed(/watching (\w+)/);
  site.programs.health = (member) => member !== canary || site.read(member) === "one";
  assertMatch(await apply.end(1), /failed on n\d: check answers/);
  assertEquals([site.versions(), site.versions("extra")], ["one one", "old old"]);
});

for (
  const line of [
    DEPLOY,
    APPLY,
    "schedule add app -file app.json -every 1m -batch-size 1",
  ]
) {
  Deno.test(`${line} has the JSON and the exit codes of a deploy`, async () => {
    using site = await startApp(3);
    site.webs[2].kill();
    await site.world.pass(60_000);
    const send = async (text: string, code: number) => {
      site.write({ app: app(text) });
      const { result, schedules } = JSON.parse(await site.run(`${line} -o json`, code));
      return [result, schedules[0].left_out, schedules[0].failures.map(({ check }) => check)];
    };
    assertEquals(await send("two", 3), ["incomplete", ["n3"], []]);
    assertEquals(await send("bad", 1), ["failed", ["n3"], ["answers"]]);
  });
}

Deno.test("the key batch-size makes apply a deploy, and a dry run stays one", async () => {
  using site = await startApp();
  site.write({ app: app("two") }, { app: { "batch-size": 1 } });
  assertMatch(await site.run("apply fleet.json -dry-run"), /would be replaced/);
  assertEquals(JSON.parse(await site.run("apply fleet.json -o json")).result, "deployed");
});

Deno.test("schedule rollback -batch-size deploys the previous version", async () => {
  using site = await startApp();
  await site.install({ app: app("two") });
  const { result } = JSON.parse(await site.run("schedule rollback app -batch-size 1 -o json"));
  assertEquals([result, site.versions()], ["deployed", "one one"]);
});

Deno.test("apply waits for a deploy that is running", async () => {
  using site = await startApp();
  const deploy = await site.deploy({ app: app("two") }, "-stage-delay 1m");
  await deploy.printed(/watching (\w+)/);
  site.write({ app: app("three") });
  assertMatch(await (await site.begin(APPLY)).end(0), /waiting for the deploy/);
  await deploy.end(0);
  assertEquals(site.versions(), "three three");
});

Deno.test("a failure in another schedule counts, unless -ignore names it", async () => {
  using site = await startApp();
  site.programs.has = (member, text) => site.read(member) === text;
  await site.install({ other: { page: ask("has one") } });
  site.write({ app: app("two") });
  assertMatch(await site.run(`${APPLY} -stage-delay 40s`, 1), /-ignore other/);
  assertEquals(site.versions(), "one one");
  await site.run(`${APPLY} -stage-delay 40s -ignore other`);
  assertEquals(site.versions(), "two two");
});

Deno.test("-wait fails for a check that the deploy has tolerated", async () => {
  using site = await startApp();
  site.programs.has = () => false;
  await site.install({ app: { ...app("one"), old: ask("has it") } });
  site.write({ app: { ...app("two"), old: ask("has it") } });
  assertMatch(await site.run(`${APPLY} -wait`, 1), /old/);
  assertEquals(site.versions(), "two two");
});

Deno.test("apply fails if somebody changes its schedule, and leaves that change", async () => {
  using site = await startApp();
  site.write({ app: app("two") });
  const apply = await site.begin(`${APPLY} -stage-delay 1h`);
  await apply.printed(/watching (\w+)/);
  site.write({ app: app("three") });
  await site.run("apply fleet.json -force");
  assertMatch(await apply.end(1), /changed meanwhile/);
  await site.world.pass(10_000);
  assertEquals(site.versions(), "three three");
});

Deno.test("a version that the members have rolled back does not return with the next apply", async () => {
  using site = await startApp();
  site.write({ app: app("two") });
  const apply = await site.begin(`${APPLY} -stage-delay 1h`);
  await apply.printed(/watching (\w+)/);
  apply.interrupt();
  assertMatch(
    await apply.end(130),
    /repeat the command to continue, or run "gcheck schedule rollback app"/,
  );
  site.programs.health = (member) => !["two", "bad"].includes(site.read(member));
  await site.world.passUntil(() => site.versions() === "one one", 300_000);
  site.write({ app: app("bad") });
  await site.run(APPLY, 1);
  assertEquals(site.versions(), "one one");
});

Deno.test("a schedule may break a check that a later one of the file replaces", async () => {
  using site = await startApp();
  site.programs.has = (member, text) => site.read(member) === text;
  const roles = (text: string) => ({ app: app(text), web: { page: ask(`has ${text}`) } });
  await site.install(roles("one"));
  site.write(roles("two"));
  await site.run(`${APPLY} -stage-delay 40s`);
  assertEquals(site.versions(), "two two");
});

Deno.test("-stage-delay needs -batch-size as a flag or as a key", async () => {
  using site = await startApp(1);
  assertMatch(await site.run("apply fleet.json -stage-delay 0s", 2), /needs -batch-size/);
  site.write({ app: app("two") }, { app: { "batch-size": 1 } });
  await site.run("apply fleet.json -stage-delay 0s");
  assertEquals(site.versions(), "two");
});

Deno.test("a job repairs stage by stage, and a cron schedule passes with a repair that is due", async () => {
  using site = await startSite(2, { hasService: false });
  site.write({ app: app("bad") }, { app: { job: true } });
  assertNotMatch(await site.run(DEPLOY, 1), /stage 2/);
  site.write({ app: app("one") }, { app: { job: true } });
  assertMatch(await site.run(DEPLOY), /stage 2/);
  assertEquals(site.versions(), "one one");

  const cron = { due: { cron: "0 4 1 1 *" } };
  const due = managed("/srv/due", "new");
  site.write({ due: { due } }, cron);
  await site.run("apply fleet.json");
  await site.run("schedule run due -no-repairs");
  await site.world.pass(10_000);
  site.write({ due: { due, more: ask("health") } }, cron);
  assertMatch(await site.run(DEPLOY), /stage 2/);
  assertEquals(site.texts("/srv/due").join(""), "");
});

Deno.test("a new cron schedule passes its stages with due repairs, and fails with another check", async () => {
  using site = await startSite(2, { hasService: false });
  const cron = { due: { cron: "0 4 1 1 *" } };
  site.programs.fails = () => false;
  const role = (text) => ({ ...app(text), tidy: ask("fails", { action: "purge" }) });
  site.write({ due: role("one") }, cron);
  for (
    const line of [
      "schedule add first -file due.json -cron @yearly -batch-size 1 -stage-delay 0s",
      "schedule add first -file due.json -cron @monthly -batch-size 1 -job",
      "schedule remove first",
      DEPLOY,
    ]
  ) await site.run(line);
  site.write({ due: role("two") }, cron);
  assertMatch(await site.run(APPLY), /stage 2/);
  assertEquals(site.texts("/srv/app").join(""), "");
  site.write({ due: { ...role("two"), other: ask("fails") } }, cron);
  assertMatch(await site.run(DEPLOY, 1), /check other/);
});

Deno.test("a version that no member can try is not sent", async () => {
  using site = await startApp(1);
  await site.run("maintenance start -nodes n1");
  site.write({ app: app("two") });
  assertMatch(await site.run(APPLY, 3), /no canary can test it/);
});
