/** The repair limits that a bad version has triggered do not hold up its fix, and still protect the others. */
import { assertEquals, assertGreater, assertLess, assertMatch } from "@std/assert";
import { mostAtOnce, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, shop } from "./deploy_lab.ts";
import { startSite } from "./deploy_site.ts";

const role = (text) => ({
  conf: managed("/srv/app", text),
  ...repaired("runs", { depends_on: "conf" }),
});
const listFailing = ({ webs }) =>
  webs.filter((it) => it.machine.broken.has("runs")).map(({ name }) => name);

/** Three servers with the release `two`, which cannot be restarted. Nor can any release on a member in `sick`. */
async function startServers(keys) {
  const site = await startSite(3);
  const sick = new Set();
  const release = (text) => site.write({ app: role(text) }, { app: { every: "10s", ...keys } });
  for (const member of site.webs) {
    const get = () => site.read(member) !== "two" && !sick.has(member.name);
    Object.defineProperty(member.machine, "repairHelps", { get });
    member.machine.folders.put("/srv/app", "one");
  }
  for (const text of ["one", "two"]) {
    release(text);
    await site.run("deploy fleet.json -stage-delay 0s");
  }
  await site.world.pass(20_000);
  const crash = async (...members) => {
    for (const member of members) member.break("runs");
    await site.world.pass(40_000);
  };
  return Object.assign(site, { sick, release, crash });
}

for (const line of ["rollback app", "deploy fleet.json"]) {
  Deno.test(`${line} passes the halt of the bad release, and ends it`, async () => {
    using site = await startServers({ "max-failures": 1, "max-repairing": 1 });
    const readHalt = () => site.webs[0].daemon.schedules.list()[0].haltedBy;
    await site.crash(site.webs[0], site.webs[1]);
    assertEquals(readHalt().length, 1);
    site.release("one");
    await site.run(line);
    assertEquals([site.versions(), listFailing(site), readHalt()], ["one one one", [], undefined]);
    assertEquals(mostAtOnce(site.webs.flatMap(({ machine }) => machine.repairs)), 1);
  });
}

Deno.test("a fix ends the halt although a member is down, which then gets the fix", async () => {
  using site = await startServers({ "max-failures": 1, "max-repairing": 1, arbiters: "n0" });
  const [broken, , absent] = site.webs;
  await site.crash(broken);
  absent.kill();
  await site.world.pass(25_000);
  site.release("one");
  assertMatch(await site.run("deploy fleet.json -stage-delay 0s", 3), /no longer halted/);
  await absent.start();
  await site.world.passUntil(() => site.versions() === "one one one", 120_000);
});

Deno.test("a fix frees no lease of a member that has died in a repair", async () => {
  using site = await startServers({ "max-failures": 3, "max-repairing": 2, arbiters: "n0" });
  const [holder, broken] = site.webs;
  holder.break("runs");
  await site.world.passUntil(() => holder.machine.repairs.length > 0, 20_000);
  holder.kill();
  await site.crash(broken);
  site.release("one");
  const client = await site.begin("deploy fleet.json -stage-delay 0s");
  assertMatch(await client.end(3), /may halt .* since n1 is down .* "gcheck schedule resume app"/);
});

Deno.test("a rollback borrows the lease of a drained member that it cannot fix", async () => {
  using site = await startServers({ drain: "2s", "max-repairing": 1, "healthy-timeout": "5s" });
  const [first, second] = site.webs;
  site.sick.add(first.name);
  await site.crash(first);
  await site.crash(second);
  assertEquals(second.machine.repairs, [], "without a fix, the lease stops further repairs");
  second.machine.repairMs = () => 25_000;
  await site.run("rollback app", 1);
  assertEquals([site.versions(), listFailing(site)], ["one one one", [first.name]]);
  assertEquals(mostAtOnce(site.webs.flatMap(({ machine }) => machine.repairs)), 1);
});

Deno.test("only the members that serve wait for the load balancer", async () => {
  using site = await startServers({ drain: "15s", "max-repairing": 1 });
  await site.crash(site.webs[0]);
  const rollback = await site.begin("rollback app");
  const measure = async (pattern) => {
    const member = await rollback.printed(pattern);
    const startMs = site.world.nowMs;
    await site.world.passUntil(() => site.read(member) === "one", 60_000);
    return site.world.nowMs - startMs;
  };
  assertLess(await measure(/of app: (n1)/), 5_000);
  assertGreater(await measure(/of app: (n[23])/), 15_000);
  await rollback.end(0);
});

Deno.test("the lease of a member that has died in a repair is named, and is not taken", async () => {
  using site = await startServers({ "max-repairing": 1, arbiters: "n0" });
  const [holder] = site.webs;
  holder.break("runs");
  await site.world.passUntil(() => holder.machine.repairs.length > 0, 20_000);
  holder.kill();
  await site.world.pass(25_000);
  const rollback = await site.begin("rollback app");
  await rollback.printed(/n1 is down, and may still be repairing .* "gcheck forget n1"/);
  assertEquals(site.versions(), "two two two");
  await site.run("forget n1");
  await rollback.end(0);
  assertEquals(site.versions(), "one one two");
});

Deno.test("an abort restores the member that has crashed before those that serve", async () => {
  using lab = await shop(4, { "max-repairing": 1 });
  lab.files["shop.json"] = shopRole({ a: "two", b: "one" });
  const { ended } = await lab.start("deploy fleet.json -batch-size 1 -stage-delay 20s");
  const listOld = () => lab.services.filter(({ loaded }) => String(loaded).startsWith("one"));
  const countNew = () =>
    lab.services.filter(({ loaded }) => String(loaded).startsWith("two")).length;
  await lab.world.passUntil(() => countNew() === 3, 300_000);
  const [last] = listOld();
  await lab.world.passUntil(() => countNew() === 4, 300_000);
  await lab.world.pass(12_000);
  last.stop();
  await lab.world.passUntil(() => listOld().length > 0, 300_000);
  assertEquals(listOld().map((it) => it === last), [true]);
  assertEquals((await lab.world.until(ended, 300_000)).status, 1);
});
