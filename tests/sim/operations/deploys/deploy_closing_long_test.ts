/** Each changed check is tested, a rollback is watched, and any client closes a deployment. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { repaired } from "../../simulator/daemons.ts";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

/** `n1` and `n2` serve the site, and `n3` and `n4` have the database. One schedule targets all. */
async function startRoles(keys = {}) {
  const site = await startSite(4);
  await site.run("tags set role=web -nodes n1,n2");
  await site.run("tags set role=db -nodes n3,n4");
  const role = (page, sql) => ({
    page: managed("/srv/page", page, { only_if: "role=web" }),
    conf: managed("/srv/app", sql, { only_if: "role=db" }),
    answers: ask("health", { depends_on: "conf" }),
    unused: managed("/srv/unused", page + sql, { only_if: "role=cache" }),
  });
  await site.install({ app: role("one", "one") }, { app: keys });
  const release = (page, sql) => site.write({ app: role(page, sql) }, { app: keys });
  return Object.assign(site, { release });
}

Deno.test("the first stage runs all changed checks, within the limit of repairs", async () => {
  using site = await startRoles();
  site.release("two", "two");
  assertMatch(await site.run("deploy fleet.json"), /stage 1 of app: n[12], n[34]\n/);
  site.release("two", "bad");
  assertMatch(await site.run("deploy fleet.json", 1), /canary of app: n[34]\n/);

  using limited = await startRoles({ "max-repairing": 1 });
  limited.release("two", "two");
  const canaries = (await limited.run("deploy fleet.json")).match(/(?<=canary of app: )n\d/g);
  assertMatch(canaries.sort().join(), /^n[12],n[34]$/);
});

Deno.test("a check that only absent members would run is refused, except in a rollback", async () => {
  using site = await startRoles();
  site.release("one", "two");
  await site.run("deploy fleet.json");
  await site.run("maintenance start -nodes n3 -for 1h -comment disks");
  site.webs[3].kill();
  await site.world.pass(30_000);
  site.release("one", "bad");
  const refusal = /no member can test the changed check "conf" of schedule app/;
  assertMatch(await site.run("plan fleet.json", 1), refusal);
  assertMatch(await site.run("deploy fleet.json", 1), /"conf" [^]*nothing was sent/);
  assertNotMatch(await site.run("rollback app", 3), refusal);
  site.release("three", "one");
  await site.run("deploy fleet.json", 3);
  assertEquals(site.texts("/srv/page").slice(1, 3), ["three", "three"]);
});

Deno.test("a version is not committed if the members of a check are lost after the plan", async () => {
  using site = await startRoles();
  site.release("two", "bad");
  const { programs, webs } = site;
  const { health } = programs;
  let runs = 0;
  // The plan has run the check by now, and the baseline does so again.
  programs.health = (member) => {
    if (member === webs[2] && ++runs === 1) { for (const db of webs.slice(2)) db.kill(); }
    return health(member);
  };
  const client = await site.begin("deploy fleet.json");
  assertMatch(await client.end(3), /no member can test the changed check "conf"/);
  assertEquals(site.texts("/srv/page").slice(1, 3), ["one", "one"]);
});

for (const line of ["schedule rollback app", "rollback app", "deploy fleet.json"]) {
  Deno.test(`${line} ends the halt that a cancelled deploy has caused`, async () => {
    using site = await startSite(2);
    const role = (text) => ({ ...app(text), ...repaired("runs", { depends_on: "conf" }) });
    const keys = { app: { every: "5s", "max-failures": 1 } };
    await site.install({ app: role("one") }, keys);
    site.write({ app: role("two") }, keys);
    const client = await site.begin("deploy fleet.json -stage-delay 5m");
    const canary = await client.printed(/watching (n\d)/);
    client.interrupt();
    await client.end(130);
    Object.defineProperty(canary.machine, "repairHelps", {
      get: () => site.read(canary) === "one",
    });
    canary.break("runs");
    const readHalt = () => canary.daemon.schedules.list()[0].haltedBy;
    await site.world.passUntil(() => readHalt() !== undefined, 60_000);
    site.write({ app: role("one") }, keys);
    assertMatch(await site.run(line), /no longer halted/);
    assertEquals([site.versions(), readHalt()], ["one one", undefined]);
  });
}

Deno.test("a secret that a colleague creates during a deploy does not fail the final plan", async () => {
  using site = await startSite(2, { isKeyed: true });
  const token = { token: managed("/srv/token", '{{secrets.token | default "none"}}') };
  // The drain delays the repairs with the new secret until after the final plan.
  const keys = { token: { drain: "2m" } };
  for (const { machine } of site.webs) machine.folders.put("/srv/token", "none");
  await site.install({ token, app: app("one") }, keys);
  site.write({ token, app: app("two") }, keys);
  const client = await site.begin("deploy fleet.json -stage-delay 30s");
  await client.printed(/watching (n\d)/);
  const readInput = () => Promise.resolve({ bytes: new TextEncoder().encode("new-token") });
  await site.run("secret set token -nodes n*", 0, { context: { readInput } });
  await client.end(0);
});
