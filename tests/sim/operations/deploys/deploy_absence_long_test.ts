/** What `deploy` does when a member that it has changed goes away. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { repaired } from "../../simulator/daemons.ts";
import { app, startSite } from "./deploy_site.ts";

/** A good version, whose canary is being watched. */
async function watchCanary(size = 2, options = {}) {
  const site = await startSite(size, options);
  await site.install({ app: app("one") });
  const client = await site.deploy({ app: app("two") }, "-stage-delay 15s");
  return Object.assign(site, { client, canary: await client.printed(/watching (n\d)/) });
}

Deno.test("after the canary has died, no further member is changed, and the rollback follows in two minutes", async () => {
  using site = await watchCanary(3);
  await site.client.printed(/stage 2.*\n.*\n {2}watching/);
  site.canary.kill();
  await site.world.pass(110_000);
  assertEquals(site.versions(), "one two two");
  assertMatch(await site.client.end(1), /failed on n\d: it went down, and was not back within 2m/);
  await site.canary.start();
  await site.world.passUntil(() => site.versions() === "one one one", 60_000);
});

Deno.test("a canary whose daemon is back within two minutes fails nothing", async () => {
  using site = await watchCanary();
  site.canary.kill();
  await site.world.pass(60_000);
  assertEquals(site.versions(), "one two");
  await site.canary.start();
  await site.client.end(0);
});

Deno.test("without a client, the other members roll back for a dead canary", async () => {
  using site = await watchCanary();
  site.client.interrupt();
  site.canary.kill();
  await site.world.pass(180_000);
  assertMatch(await site.run("deployments"), /aborted/);
});

Deno.test("a member that is cut off aborts nothing, although it sees neither client nor canary", async () => {
  using site = await watchCanary();
  site.client.interrupt();
  site.world.partition(site.webs.filter((each) => each !== site.canary));
  await site.world.pass(180_000);
  site.world.heal();
  await site.world.pass(60_000);
  assertEquals(site.versions(), "one two");
});

Deno.test("a repeated deploy does not go past the dead canary of the interrupted one", async () => {
  using site = await watchCanary();
  site.client.interrupt();
  await site.canary.shutDown();
  assertNotMatch(await (await site.deploy({ app: app("two") })).end(3), /canary of/);
});

Deno.test("a maintenance does not skip the failed canary of a repeated deploy, but -force does", async () => {
  using site = await watchCanary();
  site.canary.break("health");
  await site.client.end(1);
  await site.run(`maintenance start -nodes ${site.canary.name}`);
  const repeat = async (flags) => await (await site.deploy({ app: app("two") }, flags)).end(3);
  assertMatch(await repeat(""), /end its maintenance, or give -force/);
  await repeat("-force -keep-canary");
  assertEquals(site.versions(), "one one");
  await repeat("-stage-delay 0s -force");
  assertEquals(site.versions(), "one two");
});

Deno.test("a canary that is forgotten is left out, and another member takes its place", async () => {
  using site = await watchCanary();
  await site.canary.shutDown();
  await site.run(`forget ${site.canary.name}`);
  assertMatch(await site.client.end(3), /it has left the cluster\ncanary of app/);
});

Deno.test("an ephemeral canary that leaves is left out", async () => {
  using site = await watchCanary(2, { settings: { ephemeral: true } });
  await site.canary.shutDown();
  assertMatch(await site.client.end(3), /it has left the cluster\ncanary of app/);
});

Deno.test("a canary in maintenance neither fails nor passes", async () => {
  using site = await watchCanary();
  await site.run(`maintenance start -nodes ${site.canary.name}`);
  site.canary.break("health");
  assertMatch(
    await site.client.end(3),
    /left out.*it is in maintenance\ncanary of app.*\n.*\n.*serves.*\n {2}watching/,
  );
});

Deno.test("a deploy waits for a reboot of its canary that takes more than two minutes", async () => {
  using site = await watchCanary();
  const { canary, world } = site;
  await site.run(`reboot -no-wait -nodes ${canary.name}`);
  await world.passUntil(() => canary.detached.started.size > 0, 5_000);
  canary.machine.inspections.set("600", "down\n").set("300", "down\n");
  canary.detached.end([...canary.detached.started.keys()][0]);
  await canary.shutDown();
  await world.pass(150_000);
  assertEquals(site.versions(), "one two");
  canary.machine.inspections.clear();
  await canary.start();
  assertMatch(await site.client.end(0), /waiting for n\d: a job, patch or reboot/);
});

for (
  const [what, flag, code] of [["a job exempts", "-job", 0], ["a repair does not exempt", "", 1]]
) {
  Deno.test(`the drain of ${what} the failures of a canary`, async () => {
    using site = await watchCanary();
    const { canary, canary: { machine } } = site;
    canary.break("patched");
    machine.repairMs = () => {
      canary.break("health");
      return 25_000;
    };
    machine.onRepaired = () => canary.fix("health");
    site.files["patch.json"] = repaired("patched");
    await site.run(`schedule add patch -file patch.json -every 1h -drain 1s -nodes n1,n2 ${flag}`);
    await site.run("schedule run patch");
    await site.client.end(code);
    assertEquals(machine.repairs.length, 1);
  });
}
