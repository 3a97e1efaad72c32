/** A removed key stays removed: old checkouts, open questions, wrong clocks, partitions and lists of 0.13.0. */
import { assertEquals, assertMatch } from "@std/assert";
import {
  addMember,
  editKeys,
  forgeList,
  formatKeys,
  listNotices,
  listTrusted,
  must,
  offer,
  onLaptop,
  shiftClock,
  startCluster,
} from "./operators.ts";

function assertAllTrust(world, keys) {
  assertEquals(listTrusted(world.daemons), world.daemons.map(() => keys));
}

Deno.test("a removed key comes back only with -grant, and a stolen one never", async () => {
  using world = await startCluster(["ada+bo+cy+di", "ada+bo+cy+di"]);
  const [n0, n1] = world.daemons;
  await must(n0, "keys trust ada+bo+di -sign ada -yes");
  const old = await must(n1, "keys trust ada+bo+cy+di+ed -sign bo -yes", { status: 2 });
  assertMatch(old.stderr, /nothing was changed: the key cy was removed.*-grant cy/);
  assertAllTrust(world, "ada+bo+di");
  // A removal from the old checkout needs no flag.
  assertMatch((await must(n1, "keys trust ada+bo+cy -sign bo -yes -stolen")).stderr, /key cy/);
  assertAllTrust(world, "ada+bo");
  // A new member lacks the lists of bo, and still knows what they have removed.
  await must(n0, "keys trust ada -sign ada -yes");
  const late = await addMember(world, "ada");
  await world.pass(15_000);
  const stolen = await must(late, "keys trust ada+di -sign ada -yes -grant di", { status: 2 });
  assertMatch(stolen.stderr, /di was removed as stolen/);
  await must(late, "keys trust ada+cy -sign ada -yes -grant cy");
  await must(n0, "keys trust ada+cy+ed -sign cy -yes");
  await addMember(world, "ada+cy");
  await world.pass(15_000);
  assertAllTrust(world, "ada+cy+ed");
});

Deno.test("members regain no stolen key if a stranger's list hides the removal from gcheck", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const signed = world.daemons.slice();
  await must(signed[0], "keys trust ada -sign ada -yes -stolen");
  const unsigned = await addMember(world, undefined);
  await world.pass(15_000);
  const replaces = unsigned.daemon.replication.find("key_lists").entries().map(({ key }) => key);
  const chain = { replaces, stolen: [] };
  await offer(world, unsigned, forgeList(world, { by: "eve", keys: "eve", chain }));
  for (const added of ["cy", "di"]) {
    await must(unsigned, `keys trust ada+bo+${added} -sign ada -yes -timeout 30s`, { status: 1 });
    assertEquals(listTrusted(signed), [`ada+${added}`, `ada+${added}`]);
  }
});

Deno.test("a list that comes during the question ends the command with the new plan", async () => {
  for (const flag of ["", " -stolen"]) {
    using world = await startCluster(["ada+bo+cy", "ada+bo+cy"]);
    const [n0, n1] = world.daemons;
    const answer = Promise.withResolvers();
    const line = `keys trust ada+bo+di -sign bo${flag}`;
    const { ended } = await n1.startGcheck(line, onLaptop({ answer: () => answer.promise }));
    await world.pass(3_000);
    await must(n0, "keys trust ada+bo+cy+ed -sign ada -yes");
    answer.resolve(true);
    const { status, stdout } = await world.until(ended, 60_000);
    assertMatch(stdout, /- ed .*\nnothing was changed/);
    assertEquals(status, 1);
    assertAllTrust(world, "ada+bo+cy+ed");
  }
});

Deno.test("a member stores no list of its client that has missed a head", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0] = world.daemons;
  await must(n0, "keys trust ada+bo -sign ada -yes");
  const entry = forgeList(world, {
    by: "ada",
    keys: "ada+cy",
    chain: { replaces: [], stolen: [] },
  });
  const put = n0.daemon.replication.find(entry.collection).put(entry);
  assertMatch(await world.until(put.catch(({ message }) => message), 5_000), /another list/);
});

Deno.test("a list with a wrong date never takes effect", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  const withClock = (aheadMs) => ({ status: 2, clock: shiftClock(world, aheadMs) });
  const { stderr } = await must(n0, "keys trust ada+bo+cy -sign ada -yes", withClock(335_000));
  assertMatch(stderr, /nothing was changed: your clock/);
  await world.pass(100_000);
  assertAllTrust(world, "ada+bo");
  // A member of 0.13.0 stores such a list.
  const atMs = Math.floor(shiftClock(world, 335_000).wallMs());
  await offer(world, n0, forgeList(world, { by: "ada", keys: "ada+bo+cy", atMs }));
  await must(n0, "keys trust ada -sign ada -yes -stolen");
  await must(n0, "keys trust ada+di -sign ada -yes", withClock(-400_000));
  await world.pass(100_000);
  await addMember(world, "ada+bo");
  await world.pass(15_000);
  assertAllTrust(world, "ada");
});

Deno.test("after a partition, the removals of both sides hold, and act once", async () => {
  using world = await startCluster(Array(3).fill("ada+bo+cy+di"));
  const [n0, n1, n2] = world.daemons;
  await must(n0, "keys trust ada+bo+cy+di -sign ada -yes");
  n2.kill();
  world.partition([n1]);
  await world.pass(30_000);
  await must(n0, "keys trust ada+bo+di -sign ada -yes", { status: 3 });
  await must(n1, "keys trust ada+bo+cy+ed -sign bo -yes", { status: 3 });
  world.heal();
  await n2.start();
  await world.pass(90_000);
  assertAllTrust(world, "ada+bo+ed");
  assertEquals(await listNotices(n0), []);
  await must(n1, "keys trust ada+bo+cy+ed -sign bo -yes", { status: 2 });

  await editKeys(world, n1, formatKeys("ada+bo+cy"));
  n1.kill();
  n1.disk.wipe();
  await n1.start();
  await world.pass(60_000);
  assertEquals(listTrusted([n1]), ["ada+bo+cy"]);
});

Deno.test("a list of 0.13.0 adds and removes keys, and restores none", async () => {
  using world = await startCluster(Array(3).fill("ada+bo+cy"));
  const [n0, , n2] = world.daemons;
  n2.kill();
  await world.pass(30_000);
  await must(n0, "keys trust ada+bo -sign bo -yes", { status: 3 });
  for (const list of [{ keys: "ada+cy+di", removes: "bo" }, { keys: "ada+bo+cy+di+ed" }]) {
    await offer(world, n0, forgeList(world, { by: "ada", ...list }));
    await world.pass(15_000);
  }
  await n2.start();
  await world.pass(15_000);
  assertAllTrust(world, "ada+di+ed");
});

Deno.test("a member that was down misses no restriction of 0.13.0", async () => {
  using world = await startCluster(["ada+ci", "ada+ci"]);
  const [n0, db] = world.daemons;
  db.kill();
  await world.pass(30_000);
  const target = { nodes: ["n1"] };
  await offer(world, n0, forgeList(world, { by: "ada", keys: "ada", removes: "ci", target }));
  await must(n0, "keys trust ada+bo+ci -sign ada -yes", { status: 3 });
  await db.start();
  await world.pass(15_000);
  assertEquals(listTrusted(world.daemons), ["ada+bo+ci", "ada"]);
});

Deno.test("root's edit and -stolen overrule a thief who has removed the others as stolen", async () => {
  using world = await startCluster(["ada+bo+cy"]);
  const [n0] = world.daemons;
  await must(n0, "keys trust bo -sign bo -yes -stolen");
  await editKeys(world, n0, formatKeys("ada"));
  await must(n0, "keys trust ada+cy -sign ada -yes -stolen -grant cy");
  assertAllTrust(world, "ada+cy");
  await must(n0, "keys trust ada+bo+cy -sign ada -yes -grant bo", { status: 2 });
});
