/** What remains of members that were renamed or have stayed down, and a deploy while one stays down. */
import { assertEquals, assertLess, assertMatch, assertNotMatch } from "@std/assert";
import { fleetOf, managed, startLab } from "../../operations/deploys/deploy_lab.ts";
import { DaemonWorld, repaired, WorldDaemon } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

/** A state directory that follows its daemon to a new name. */
function makeDirectory() {
  let own;
  return {
    find: (name) => own?.path === name ? own : undefined,
    list: () => own ? [own] : [],
    rename: (_, path) => {
      own = { ...own, path };
    },
    writeIdentity: (path, identity) => {
      own = { path, identity };
    },
  };
}

async function startRenamable(names: string) {
  const world = new DaemonWorld();
  for (const name of names) {
    world.daemons.push(Object.assign(new WorldDaemon(world, name), { directory: makeDirectory() }));
    await world.daemons.at(-1).start();
  }
  await world.pass(5_000);
  return world;
}

async function assertListed(world, expected: string[]) {
  for (const daemon of world.running) {
    const [{ members, expired }] = await world.until(daemon.ask({ type: "members" }), 5_000);
    const listed = members.map(({ name, state }) => state === "alive" ? name : `${name} ${state}`);
    assertEquals([listed.sort(), expired], [expected, undefined], `at ${daemon.name}`);
  }
}

Deno.test("no old name stays, in whatever order the daemons stop and start", async () => {
  for (const end of ["shutDown", "kill"]) {
    for (const order of ["abc", "acb", "bac", "bca", "cab", "cba"]) {
      using world = await startRenamable("abc");
      for (const daemon of world.daemons) await daemon[end]();
      for (const name of order) {
        await world.daemons["abc".indexOf(name)].start({ name: name === "c" ? name : `${name}2` });
        await world.pass(5_000);
      }
      await assertListed(world, ["a2", "b2", "c"]);
    }
  }
});

Deno.test("the failure of a former name counts once the name is in use again", async () => {
  using world = await startRenamable("abc");
  const [, b, c] = world.daemons;
  for (const name of ["x", "c", "x"]) {
    await c.start({ name });
    await world.pass(5_000);
    await assertListed(world, ["a", "b", name]);
  }
  b.kill();
  await c.start();
  await world.pass(15_000);
  c.kill();
  await world.pass(MINUTE);
  await assertListed(world, ["a", "b failed", "c failed"]);
  // It has missed the last renaming, and must still show that machine as failed.
  await b.start();
  await world.pass(15_000);
  assertMatch((await b.gcheck("list-members")).stdout, /^[cx] .* failed/m);
  await c.start();
  await world.pass(15_000);
  await assertListed(world, ["a", "b", "c"]);
});

Deno.test("another machine at the address of a failed member does not hide it", async () => {
  using world = await startRenamable("ab");
  const [, b] = world.daemons;
  b.wipe();
  b.directory = makeDirectory();
  await b.start({ name: "x" });
  await world.pass(MINUTE);
  assertMatch((await world.daemons[0].gcheck("list-members")).stdout, /^b .* failed/m);
});

Deno.test("status names a member that stayed down until it returns, is forgotten, or for 30 days", async () => {
  using world = await DaemonWorld.of(6, { settings: { forgetAfterMs: 2 * MINUTE } });
  const [first, absent, returning, stopped] = world.daemons;
  await world.add("scaled", { ephemeral: true });
  await first.addSchedule();
  await world.pass(15_000);
  const listExpired = async (daemon, flags = "") =>
    JSON.parse((await daemon.gcheck(`status -output json ${flags}`)).stdout).expired_members;
  await stopped.shutDown();
  for (const daemon of world.daemons.slice(1)) daemon.kill();
  await world.pass(6 * MINUTE);
  await absent.start();
  await world.pass(MINUTE);
  await first.start();
  await world.pass(MINUTE);
  for (const daemon of [first, absent]) {
    assertEquals(await listExpired(daemon), ["n2", "n3", "n4", "n5"]);
  }
  assertEquals(await listExpired(first, "-nodes n0"), undefined);
  const { status, stdout } = await first.gcheck("status");
  assertEquals(status, 0, stdout);
  assertMatch(stdout, /no longer count \(4\): .*gcheck forget/);

  await returning.start();
  assertEquals((await first.gcheck("forget n3 *4")).status, 0);
  await world.pass(15_000);
  assertEquals(await listExpired(absent), ["n5"]);
  first.setClock(29 * DAY);
  assertEquals(await listExpired(first), ["n5"]);
  first.setClock(30 * DAY);
  assertNotMatch((await first.gcheck("status")).stdout, /no longer count/);
});

Deno.test("while a member stays off after a power cut, only the stored versions wait", async () => {
  using lab = await startLab(4, { isKeyed: true });
  const { world, files } = lab;
  const deploy = (word, expected) => {
    files["fleet.json"] = fleetOf(
      { app: { nodes: "n0,n1,n2" } },
      { db: { nodes: "n0,n1,n2", file: "password" } },
    );
    files["password"] = `${word}-password`;
    files["app.json"] = {
      conf: managed("/srv/conf", word),
      key: managed("/srv/key", "{{secrets.db}}"),
      valid: { type: "file_contains", path: "/srv/conf", check: "good", depends_on: "conf" },
    };
    return lab.run("deploy fleet.json -stage-delay 1s", expected);
  };
  await world.daemons[0].addSchedule("base", "-every 10s", repaired("motd"));
  await world.pass(15_000);
  for (const daemon of world.daemons) daemon.cutPower();
  const startMs = world.nowMs;
  for (const daemon of world.daemons.slice(0, 3)) {
    daemon.break("motd");
    await daemon.start();
  }
  await world.pass(15_000);
  await deploy("good 1", 0);
  await deploy("good 2", 0);
  assertMatch(await deploy("bad", 1), /schedule app rolled back/);
  assertLess(world.nowMs - startMs, 2 * MINUTE);
  const countBroken = () =>
    world.running.filter(({ machine }) => machine.broken.has("motd")).length;
  assertEquals(countBroken(), 3);
  await world.pass(10 * MINUTE);
  assertEquals(countBroken(), 0);
});
