/** What `deploy` makes of a load balancer's check that already fails for a broken server. */
import { assertEquals, assertMatch } from "@std/assert";
import { app, ask, startSite } from "./deploy_site.ts";

/** The balancer on `n0` passes over a server while that loads a version. */
async function startBalanced() {
  const site = await startSite(2);
  const [loading, loaded] = [new Set(), new Map()];
  site.programs.backends = () =>
    site.webs.every((web) => loading.has(web) || site.programs.health(web));
  site.programs.loaded = (web) => loaded.get(web) === site.read(web);
  site.programs.load = async (web) => {
    loading.add(web);
    await site.sleep(5_000);
    loaded.set(web, site.read(web));
    return loading.delete(web);
  };
  const release = async (text, code) => {
    const loads = ask("loaded", { action: "load", depends_on: "conf", recheck: "1s" });
    const roles = { app: { ...app(text), loads }, db: { all: ask("backends") } };
    site.write(roles, { db: { every: "2s" } });
    return await (await site.begin("deploy fleet.json -stage-delay 2s")).end(code);
  };
  await release("one", 0);
  return Object.assign(site, { release });
}

Deno.test("a failure stays old if its check passes only while the broken server restarts", async () => {
  using site = await startBalanced();
  site.webs[0].break("health");
  await site.release("two", 0);
  assertEquals(site.versions(), "two two");
});

Deno.test("a failure that comes back takes no fix away, since the old version has it too", async () => {
  using site = await startBalanced();
  const [fixed, harmed] = site.webs;
  const { backends } = site.programs;
  let isDamaged = false;
  site.programs.health = (web) => web !== fixed || site.read(web) !== "one";
  site.programs.backends = () => {
    isDamaged ||= site.read(harmed) === "fix";
    return !isDamaged && backends();
  };
  assertMatch(await site.release("fix", 1), /not recovered on n0: check db\/all[^]*stays on n1/);
  assertEquals([site.read(fixed), site.read(harmed)], ["fix", "one"]);
});
