/** What follows a cancelled `deploy`, and what others see of a deploy in progress. */
import { assert, assertEquals, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { ask, startSite } from "./deploy_site.ts";

/** A role whose action loads the release that its file names. */
const release = (text: string, more = {}) => ({
  app: {
    conf: managed("/srv/app", text),
    loaded: ask("is-loaded", { action: "load", depends_on: "conf" }),
    answers: ask("health", { depends_on: "loaded" }),
    ...more,
  },
});

/** Servers that run `one`, and note each release that they load. `onLoad` resolves with whether that works. */
async function startServers(size: number) {
  const site = Object.assign(await startSite(size), { onLoad: (_member) => true });
  const started = new Map(site.webs.map((member) => [member, ["one"]]));
  for (const { machine } of site.webs) machine.folders.put("/srv/app", "one");
  site.programs["is-loaded"] = (member) => started.get(member).at(-1) === site.read(member);
  site.programs.load = async (member) =>
    await site.onLoad(member) && started.get(member).push(site.read(member));
  const history = () => [...started.values()].map((all) => all.slice(1).join(" ")).sort();
  return Object.assign(site, { history });
}

/** Three servers with `one`. `two` is cancelled while its stage with this number is watched. */
async function cancelRelease(stage: 1 | 2 | 3, { keys = {}, more = {} } = {}) {
  const site = await startServers(3);
  await site.install(release("one"), { app: keys });
  await site.world.pass(10_000);
  const deploy = (roles, flags = "") => {
    site.write(roles, { app: keys });
    return site.begin(`deploy fleet.json -batch-size 1 -stage-delay 10s ${flags}`.trim());
  };
  const client = await deploy(release("two", more));
  const last = await client.printed(new RegExp(`(?:watching [^]*){${stage - 1}}watching (n\\d)`));
  client.interrupt();
  await client.end(130);
  return Object.assign(site, { deploy, last });
}

Deno.test("after a cancelled deploy, each member keeps its version until its turn", async () => {
  using site = await cancelRelease(2);
  await (await site.deploy(release("three"))).end(0);
  assertEquals(site.history(), ["three", "two three", "two three"]);
});

Deno.test("a bad deploy after a cancelled one returns only its canary, also past a repair limit", async () => {
  using site = await cancelRelease(3, {
    keys: { "max-repairs": 1, drain: "2s", "healthy-timeout": "5s" },
  });
  const text = await (await site.deploy(release("bad"))).end(1);
  assertEquals(site.history(), ["two", "two", "two bad two"]);
  assertMatch(text, /schedule app is as the unfinished deployment left it, with its version on n/);
  assertNotMatch(text, /not recovered|not rolled back/);
  await site.world.pass(70_000);
  assertMatch(await site.run("status"), /has failed because .* unfinished deploy before it/);
  await site.run("rollback app");
  assertEquals(site.versions(), "one one one");
});

Deno.test("the return to a cancelled version restores only the files that were changed after it", async () => {
  using site = await cancelRelease(2, { more: { early: managed("/srv/early", "two") } });
  for (const { machine } of site.webs) machine.folders.put("/srv/late", "by hand");
  const more = { early: managed("/srv/early", "two"), late: managed("/srv/late", "bad") };
  await (await site.deploy(release("bad", more))).end(1);
  assertEquals(site.versions(), "one two two");
  assertEquals(site.versions("late"), "by hand by hand by hand");
  assertEquals(site.versions("early").trim(), "two two");
});

Deno.test("if both deploys are cancelled, the members roll back only the bad one", async () => {
  using site = await cancelRelease(2);
  const client = await site.deploy(release("three"));
  await client.printed(/watching/);
  client.interrupt();
  site.programs.health = (member) => site.read(member) !== "three";
  await site.world.pass(200_000);
  assertEquals(site.history(), ["", "two", "two three two"]);
  await (await site.deploy(release("four"))).end(0);
  assertEquals(site.history(), ["four", "two four", "two three two four"]);
});

Deno.test("a cancelled version that fails is rolled back before the next one, and deploy says so", async () => {
  using site = await cancelRelease(2);
  site.programs.health = (member) => site.read(member) !== "two";
  const text = await (await site.deploy(release("three"))).end(0);
  assertMatch(text, /the unfinished deployment is rolled back on n.* first, because .*answers/);
  assertEquals(site.history(), ["three", "two one three", "two one three"]);
});

Deno.test("a repeated deploy that fails rolls back the members of the cancelled one too", async () => {
  using site = await cancelRelease(1);
  site.programs.health = (member) => site.read(member) !== "two" || member === site.last;
  await (await site.deploy(release("two"))).end(1);
  assertEquals(site.versions(), "one one one");
});

/** The canary of `two` is down, and the deployment is rolled back. */
async function loseCanary() {
  const site = await cancelRelease(1);
  site.last.kill();
  await site.world.pass(30_000);
  await site.run("schedule rollback app", 3);
  return site;
}

Deno.test("a version gets no second canary while the first is down", async () => {
  using site = await loseCanary();
  const text = await (await site.deploy(release("two"))).end(3);
  assertMatch(text, new RegExp(`nothing was sent: .*"gcheck forget ${site.last.name}".* -force`));
  assertEquals(site.history(), ["", "", "two"]);
  await site.run(`forget ${site.last.name}`);
  await (await site.deploy(release("two"))).end(0);
});

for (const [text, flags] of [["two", "-force"], ["three", ""]]) {
  Deno.test(`a lost canary does not stop the deploy of ${text} ${flags}`, async () => {
    using site = await loseCanary();
    await (await site.deploy(release(text), flags)).end(3);
    assertEquals(site.history(), [text, text, "two"].sort());
  });
}

/** Servers with `one`, and a client that deploys `two` with drains. */
async function beginDrainedDeploy(size: number, { flags = "", keys = {}, loadMs = 4_000 } = {}) {
  const site = await startServers(size);
  const settings = { app: { drain: "8s", ...keys } };
  site.onLoad = () => site.sleep(loadMs);
  await site.run(`tags set role=web -nodes ${site.webs.map(({ name }) => name)}`);
  await site.install(release("one"), settings);
  await site.world.pass(5_000);
  site.write(release("two"), settings);
  return Object.assign(site, {
    client: await site.begin(`deploy fleet.json -stage-delay 0s ${flags}`.trim()),
  });
}

Deno.test("the status calls a check that awaits the repair of a deploy pending", async () => {
  using site = await beginDrainedDeploy(2, { flags: "-batch-size 100%" });
  let seen = "";
  while (site.versions() !== "two two") {
    // Until a member has results of the new version, the status is incomplete.
    seen += await site.run("status").catch(({ message }) => message);
    await site.world.pass(500);
  }
  await site.client.end(0);
  assertMatch(seen, /app\/conf +pending +\/srv\/app: content differs/);
  assertMatch(seen, /^PASS .*\d pending/m);
  assertNotMatch(seen, / fail |exits with 1/);
});

Deno.test("a check whose repair has failed in a deploy is not pending", async () => {
  using site = await beginDrainedDeploy(2);
  site.client.interrupt();
  site.onLoad = () => false;
  const client = await site.begin("deploy fleet.json");
  await client.printed(/canary of/);
  client.interrupt();
  await site.world.pass(12_000);
  assertMatch(await site.run("status", 3), /app\/loaded +fail/);
});

Deno.test("the next member gets the repair slot as soon as it is free", async () => {
  using site = await beginDrainedDeploy(4, { flags: "-batch-size 100%" });
  const startsMs = [];
  site.onLoad = () => startsMs.push(site.world.nowMs);
  await site.client.end(0);
  // The drain before a change, and the wait for the balancer after it.
  for (const [at, ms] of startsMs.slice(1).entries()) assertLess(ms - startsMs[at], 17_000);
  assertEquals(startsMs.length, 4);
});

for (const isHealthy of [true, false]) {
  Deno.test(`a canary that leaves the target in its change ${isHealthy ? "returns to service" : "fails, and stays drained"}`, async () => {
    const keys = { nodes: undefined, target: "role=web", "healthy-timeout": "1m" };
    using site = await beginDrainedDeploy(3, { keys });
    const canary = await site.client.printed(/canary of app: (n\d)/);
    await site.world.passUntil(() => site.read(canary) === "two", 20_000);
    await site.world.pass(1_000);
    const isLoaded = site.programs["is-loaded"];
    site.programs["is-loaded"] = (member) => member === canary || isLoaded(member);
    if (!isHealthy) canary.break("health");
    await site.run(`tags set role=api -nodes ${canary.name}`);
    const isDrained = () => canary.daemon.drains.of(canary.name) !== undefined;
    await site.client.printed(/no longer targets it; it rolls back, and stays drained unless/);
    await site.world.pass(15_000);
    assertEquals([site.read(canary), isDrained()], ["one", !isHealthy]);
    await site.client.end(0);
  });
}

Deno.test("a recovery is named soon, also when every member has been changed", async () => {
  using site = await startServers(2);
  const roles = (text) => ({ ...release(text), site: { page: ask("page") } });
  site.programs.page = () => site.versions() !== "two two";
  await site.install(roles("one"));
  site.onLoad = (member) => site.sleep(site.read(member) === "one" ? 45_000 : 15_000);
  const client = await site.deploy(roles("two"), "-stage-delay 0s");
  await client.printed(/site\/page fails on[^]*rolling back/);
  await site.world.passUntil(site.programs.page, 10_000);
  const recoveredMs = site.world.nowMs;
  await client.printed(/site\/page has recovered/);
  assert(site.world.nowMs - recoveredMs < 15_000, await client.end(1));
});
