/** `deploy` succeeds only with evidence, and spreads no harm. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

/** Only a check on `n0` can see that a release is bad. */
async function startBalanced() {
  const site = await startSite(2);
  site.programs.backends = () => site.webs.every(site.programs.health);
  const roles = (text) => ({
    app: { conf: managed("/srv/app", text) },
    db: { all: ask("backends") },
  });
  await site.install(roles("one"));
  return Object.assign(site, { roles });
}

Deno.test("after an outage, an outside check counts if its failure lasts, and not for a hiccup", async () => {
  using site = await startBalanced();
  site.webs[0].break("health");
  await site.run("schedule run db");
  await site.world.pass(3_000);
  site.webs[0].fix("health");
  assertNotMatch(await (await site.deploy(site.roles("bad"))).end(1), /stage 2/);
  const client = await site.deploy(site.roles("two"), "-stage-delay 15s");
  await client.printed(/watching/);
  site.webs[0].break("health");
  await site.world.pass(25_000);
  site.webs[0].fix("health");
  await client.end(0);
});

for (const [awayMs, code, versions] of [[60_000, 0, "two two"], [Infinity, 3, "one one"]]) {
  Deno.test(`the only member with an outside check is away for ${awayMs} ms`, async () => {
    using site = await startSite(2);
    const roles = (text) => ({ app: app(text), outside: { page: ask("health") } });
    const observer = site.webs[1];
    const keys = { app: { nodes: "n0,n1" }, outside: { nodes: observer.name } };
    await site.install(roles("one"), keys);
    site.write(roles("two"), keys);
    const client = await site.begin("deploy fleet.json -stage-delay 5s");
    await client.printed(/watching/);
    observer.kill();
    if (awayMs < Infinity) {
      await site.world.pass(awayMs);
      await observer.start();
    }
    assertMatch(
      await client.end(code),
      /waiting for n2: .* no other member runs the checks of outside/,
    );
    assertEquals(site.texts("/srv/app").slice(0, 2).join(" "), versions);
  });
}

for (const retry of [{ attempts: 3 }, undefined]) {
  Deno.test(`a check that fails every second time is named: ${JSON.stringify(retry)}`, async () => {
    using site = await startSite(1);
    let runs = 0;
    site.programs.health = (member) => site.read(member) === "one" || runs++ % 2 === 0;
    const roles = (text) => ({ app: { ...app(text), answers: ask("health", { retry }) } });
    await site.install(roles("one"));
    const client = await site.deploy(roles("two"), "-stage-delay 20s");
    assertMatch(await client.end(0), /app\/answers has a new warning on n1: it fails now and then/);
  });
}

Deno.test("the action of a file is watched, whatever its text", async () => {
  using site = await startSite(2);
  await site.install({ app: app("one") });
  for (const member of site.webs) {
    // One detached script writes the file and runs its action.
    member.detached.start = (id) => {
      member.machine.folders.put("/srv/app", "two");
      site.sleep(25_000).then(() => member.break("health"));
      return Promise.resolve(member.detached.end(id));
    };
  }
  const conf = managed("/srv/app", "two", { action: "docker compose up -d" });
  const client = await site.deploy({ app: { ...app("two"), conf } });
  assertMatch(await client.end(1), /canary.*\n.*\n +watching n\d for 1m\nfailed/);
});

for (
  const edit of [{ page: ask("health", { timeout: "9s" }) }, { motd: managed("/srv/motd", "hi") }]
) {
  Deno.test(`an edit of ${Object.keys(edit)} in a later schedule lets no bad release spread`, async () => {
    using site = await startSite(2);
    const roles = (text, more) => (
      { app: { conf: managed("/srv/app", text) }, web: { page: ask("health"), ...more } }
    );
    await site.install(roles("one", {}));
    assertNotMatch(await (await site.deploy(roles("bad", edit))).end(1), /stage 2/);
    assertEquals(site.versions(), "one one");
  });
}

Deno.test("a port moves on all backends before it moves on their balancer", async () => {
  using site = await startSite(3);
  const [balancer] = site.world.daemons;
  const reaches = (web) => site.read(web) === site.read(balancer, "lb");
  site.programs.backends = () => site.webs.every(reaches);
  site.programs.outside = () => site.webs.some(reaches);
  const roles = (port) => ({
    app: app(port),
    db: { conf: managed("/srv/lb", port), all: ask("backends", { depends_on: "conf" }) },
    outside: { page: ask("outside") },
  });
  await site.install(roles("80"));
  assertMatch(await (await site.deploy(roles("81"))).end(0), /stage 3 of app[^]*canary of db/);
});
