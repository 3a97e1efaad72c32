/** A deployment whose checks take so long that an inspection is outdated before the next stage begins. */
import { assertEquals } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, startSite } from "./deploy_site.ts";

Deno.test("a failure stays open until the canary of its fix, however slow the plan is", async () => {
  using site = await startSite(1);
  const [backend] = site.world.daemons;
  const roles = (text) => ({
    db: { conf: managed("/srv/db", text) },
    app: { ...app(text), slow: { type: "command", command: "slow", timeout: "30s" } },
  });
  site.programs.slow = () => true;
  await site.install(roles("one"));
  site.programs.health = (member) => site.read(member) === site.read(backend, "db");
  site.programs.slow = () => site.sleep(12_000);
  await (await site.deploy(roles("two"), "-stage-delay 0s")).end(0);
  assertEquals(site.versions(), "two");
});
