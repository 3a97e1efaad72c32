/** `-batch-size` of `apply` and `schedule` as a deployment: what it shares with `deploy`, and what it does not. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

const APPLY = "apply fleet.json -batch-size 1";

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
  assertMatch(await apply.end(1), /failed on n\d: check answers[^]*app rolled back, version 5/);
  assertEquals([site.versions(), site.versions("extra")], ["one one", "old old"]);
});

Deno.test("the JSON and the exit codes are those of a change, also with a member that is down", async () => {
  using site = await startApp(3);
  site.webs[2].kill();
  await site.world.pass(60_000);
  const apply = async (text: string, code: number) => {
    site.write({ app: app(text) });
    const [record] = JSON.parse(await site.run(`${APPLY} -o json`, code)).schedules;
    const { change, version, members, failures = [], differences, ...rest } = record;
    assertEquals([differences.length > 0, rest], [true, { schedule: "app" }]);
    assertEquals(members.map(({ state }) => state), ["held", "held", "held", "unreached"]);
    return [change, version, failures.map(({ check }) => check)];
  };
  assertEquals(await apply("two", 3), ["replaced", 4, []]);
  assertEquals(await apply("bad", 1), ["rolled_back", 6, ["answers"]]);
});

Deno.test("apply takes a schedule over from a deploy that is running", async () => {
  using site = await startApp();
  const deploy = await site.deploy({ app: app("two") }, "-stage-delay 1h");
  await deploy.printed(/watching (\w+)/);
  site.write({ app: app("three") });
  assertNotMatch(await (await site.begin(APPLY)).end(0), /waiting for the deploy/);
  await deploy.end(1);
  assertEquals(site.versions(), "three three");
});

Deno.test("apply exits with 2 if somebody changes its schedule, and leaves that change", async () => {
  using site = await startApp();
  site.write({ app: app("two") });
  const apply = await site.begin(`${APPLY} -stage-delay 1h`);
  await apply.printed(/watching (\w+)/);
  await site.install({ app: app("three") });
  assertMatch(await apply.end(2), /changed meanwhile/);
  await site.world.pass(10_000);
  assertEquals(site.versions(), "three three");
});

Deno.test("a version that the members have rolled back does not return with the next apply", async () => {
  using site = await startApp();
  site.write({ app: app("two") });
  const apply = await site.begin(`${APPLY} -stage-delay 1h`);
  await apply.printed(/watching (\w+)/);
  apply.interrupt();
  assertMatch(await apply.end(130), /repeat the command, or run "gcheck schedule rollback app"/);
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

Deno.test("a job repairs stage by stage, and a cron schedule passes with a repair that is due", async () => {
  using site = await startSite(2, { hasService: false });
  site.write({ app: app("bad") }, { app: { job: true } });
  assertNotMatch(await site.run(APPLY, 1), /stage 2/);
  site.write({ app: app("one") }, { app: { job: true } });
  assertMatch(await site.run(APPLY), /stage 2/);
  assertEquals(site.versions(), "one one");

  const cron = { due: { cron: "0 4 1 1 *" } };
  const due = managed("/srv/due", "new");
  site.write({ due: { due } }, cron);
  await site.run("apply fleet.json");
  await site.run("schedule run due -no-repairs");
  await site.world.pass(10_000);
  site.write({ due: { due, more: ask("health") } }, cron);
  assertMatch(await site.run(APPLY), /stage 2/);
  assertEquals(site.texts("/srv/due").join(""), "");
});

Deno.test("a version that no member can try is not sent", async () => {
  using site = await startApp(1);
  await site.run("maintenance start -nodes n1");
  site.write({ app: app("two") });
  assertMatch(await site.run(APPLY, 1), /schedule app unchanged, version 1/);
});
