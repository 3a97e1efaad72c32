/** `deploy` after a step that cannot be rolled back, and after an interrupted `apply` of 0.13.0. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";
import { toOldStage } from "./old_stage.ts";

/** A page that works only if the release names the column. The migration is the schedule `name`. */
async function startShop(name: "db" | "schema", { isShared = true, checks = {} } = {}) {
  const site = await startSite(3);
  const columns = new Map();
  const owner = (member) => isShared ? "all" : member.name;
  const column = (member) => columns.get(owner(member)) ?? "name";
  const page = (member) => column(member) === (site.read(member) ?? "name");
  Object.assign(site.programs, {
    page,
    balanced: () => site.webs.every(page),
    migrated: (member, wanted) => [wanted, "title"].includes(column(member)),
    migrate: (member, wanted) => columns.set(owner(member), wanted),
  });
  const roles = (wanted, release) => ({
    [name]: { migrated: ask(`migrated ${wanted}`, { action: `migrate ${wanted}` }) },
    app: app(release),
    web: { page: ask("page"), ...checks },
  });
  await site.install(roles("name", "name"));
  return Object.assign(site, {
    countBroken: () => site.webs.filter((member) => !page(member)).length,
    rename: (release) => site.deploy(roles("title", release)),
  });
}

const listStages = (text) => text.match(/^(?:canary|stage \d) of \w+/gm).join(", ");

for (const name of ["db", "schema"] as const) {
  Deno.test(`a renamed column in ${name} is followed by its release, and the site works`, async () => {
    using site = await startShop(name);
    assertMatch(await (await site.rename("title")).end(0), /going on to app\n[^]*canary of app/);
    assertEquals(site.countBroken(), 0);
  });
}

Deno.test("a check through the load balancer may fail until all members have the release", async () => {
  using site = await startShop("db", { checks: { balanced: ask("balanced") } });
  await (await site.rename("title")).end(0);
});

Deno.test("a migration of each member takes turns with the release, so only one is down at a time", async () => {
  using site = await startShop("schema", { isShared: false });
  assertEquals(
    listStages(await (await site.rename("title")).end(0)),
    ["canary", "stage 2", "stage 3"].map((it) => `${it} of schema, ${it} of app`).join(", "),
  );
  assertEquals([site.versions(), site.countBroken()], ["title title title", 0]);
});

Deno.test("a release that does not fix the failure of a migration stops at its canary", async () => {
  using site = await startShop("schema", { isShared: false });
  const text = await (await site.rename("titel")).end(1);
  assertEquals(listStages(text), "canary of schema, canary of app");
  assertEquals([site.versions(), site.countBroken()], ["name name name", 1]);
});

Deno.test("so does one after the migration of a shared database", async () => {
  using site = await startShop("db");
  assertEquals(
    listStages(await (await site.rename("titel")).end(1)),
    "canary of db, canary of app",
  );
});

Deno.test("a migration that breaks a check is rolled back at once if no release follows", async () => {
  using site = await startShop("schema", { isShared: false });
  assertEquals(listStages(await (await site.rename("name")).end(1)), "canary of schema");
});

Deno.test("a step that can be rolled back is rolled back once the canary of the next one has not helped", async () => {
  using site = await startSite(2);
  site.programs.page = () => site.read(site.world.daemons[0], "db") !== "two";
  const roles = (text) => ({
    db: { conf: managed("/srv/db", text) },
    app: app(text),
    web: { page: ask("page") },
  });
  await site.install(roles("one"));
  assertEquals(
    listStages(await (await site.deploy(roles("two"))).end(1)),
    "canary of db, canary of app",
  );
  assertEquals([site.read(site.world.daemons[0], "db"), site.versions()], ["one", "one one"]);
});

/** One of two members has the version `two`, which adds a file. The check `old` has always failed. */
async function interruptApply() {
  const site = await startSite(2);
  site.programs.never = () => false;
  const roles = (text) => ({
    app: {
      conf: managed("/srv/app", text),
      old: ask("never"),
      ...text !== "one" && { extra: managed("/srv/extra", "new") },
    },
    web: { page: ask("health") },
  });
  await site.install(roles("one"));
  site.write(roles("two"));
  await site.run("apply fleet.json", 0, {
    wrap: (client) => ({
      request: (asked, options) => client.request(toOldStage(asked, ["n1", "n2"]), options),
    }),
  });
  await site.world.pass(3_000);
  assertEquals(site.versions(), "one two");
  return Object.assign(site, { roles });
}

Deno.test("after an interrupted apply, a bad deploy stops at its canary, and names what stays", async () => {
  using site = await interruptApply();
  const text = await (await site.deploy(site.roles("bad"))).end(1);
  assertNotMatch(text, /stage 2|not recovered/);
  assertMatch(text, /not rolled back on n\d: check extra: .*no earlier state of \/srv\/extra/);
  assertEquals(site.versions(), "one one");
});

for (const text of ["one", "two", "three"]) {
  Deno.test(`after an interrupted apply of version two, version ${text} is deployed`, async () => {
    using site = await interruptApply();
    await (await site.deploy(site.roles(text))).end(0);
    assertEquals(site.versions(), `${text} ${text}`);
    assertNotMatch(await site.run("schedule show app -o json"), /staged_nodes/);
  });
}

for (
  const [line, text] of [
    ["apply fleet.json -batch-size 1", "two"],
    ["schedule rollback app -batch-size 1", "one"],
  ]
) {
  Deno.test(`${line} ends an interrupted apply`, async () => {
    using site = await interruptApply();
    await site.run(line);
    await site.world.pass(3_000);
    assertEquals(site.versions(), `${text} ${text}`);
    assertNotMatch(await site.run("schedule show app -o json"), /staged_nodes/);
  });
}

Deno.test("members whose tags leave no room for their release are judged like any other", async () => {
  using site = await startSite(2, { settings: { tags: new Map([["long", "x".repeat(462)]]) } });
  assertNotMatch(await site.run("list-members -o json"), /"version":\s*"\d/);
  const roles = (text) => ({
    app: { conf: managed("/srv/app", text) },
    web: { page: ask("health") },
  });
  await site.install(roles("one"));
  assertEquals(listStages(await (await site.deploy(roles("bad"))).end(1)), "canary of app");
});
