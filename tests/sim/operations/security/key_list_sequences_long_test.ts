/** `keys trust` in awkward sequences: members that are away, other operators, liars, and lists that a thief has left. */
import { assertEquals, assertMatch } from "@std/assert";
import { formatAllowedSigners } from "../../../../lib/operations/security/allowed_signers.ts";
import { KEY_LISTS } from "../../../../lib/operations/security/key_list.ts";
import { check } from "../../simulator/daemons.ts";
import {
  editKeys,
  forgeList,
  formatKeys,
  keyOf,
  KEYS_FILE,
  listTrusted,
  must,
  offer,
  onLaptop,
  run,
  startCluster,
} from "./operators.ts";

const readWallMs = (world) => Math.floor(world.operator.host.clock.wallMs());

async function stop(world, daemon) {
  daemon.kill();
  await world.pass(30_000);
}

async function start(world, daemon) {
  await daemon.start();
  await world.pass(15_000);
}

Deno.test("the same list again ends root's edit on a member that is down", async () => {
  using world = await startCluster(["ada", "ada", "ada"]);
  const [n0, , n2] = world.daemons;
  await must(n0, "keys trust ada -sign ada -yes");
  await editKeys(world, n2, formatKeys("ada+bo"));
  await stop(world, n2);
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  await start(world, n2);
  assertEquals(listTrusted([n2]), ["ada"]);
});

Deno.test("a list of another cluster gives no key to a member that is down", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada"]);
  const [n0, , db] = world.daemons;
  await stop(world, db);
  const conditions = [{ members: ["n2"], keys: [keyOf("ada").publicKey], atMs: readWallMs(world) }];
  const cluster = "f".repeat(16);
  await offer(world, n0, forgeList(world, { by: "ada", keys: "ada+bo", cluster, conditions }));
  await must(n0, "keys trust ada+bo+cy -sign ada -yes", { status: 3 });
  await start(world, db);
  assertEquals(listTrusted([db]), ["ada"]);
});

Deno.test("a list that a thief has dated ahead takes no member that returns after the removal", async () => {
  for (const isRemovedByRoot of [false, true]) {
    using world = await startCluster(["ada+bo", "ada+bo"]);
    const [n0, n1] = world.daemons;
    await stop(world, n1);
    const atMs = readWallMs(world) + 400_000;
    await offer(world, n0, forgeList(world, { by: "bo", keys: "bo", atMs }));
    if (isRemovedByRoot) await editKeys(world, n0, formatKeys("ada"));
    await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
    await world.pass(150_000);
    await start(world, n1);
    assertEquals(listTrusted([n1]), ["ada"]);
  }
});

Deno.test("a member that was cut off judges the lists that it has missed together", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  world.partition([n1]);
  await world.pass(30_000);
  const atMs = readWallMs(world) + 400_000;
  await offer(world, n0, forgeList(world, { by: "bo", keys: "bo", atMs }));
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  await world.pass(150_000);
  world.heal();
  await world.pass(90_000);
  assertEquals(listTrusted([n1]), ["ada"]);
});

Deno.test("a removal takes effect at once on members that still wait for one that is down", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  for (const daemon of world.daemons) daemon.kill();
  await n0.start();
  await start(world, n1);
  assertEquals(n1.daemon.replication.synced, false);
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  assertEquals(listTrusted([n0, n1]), ["ada", "ada"]);
});

Deno.test("a list that a thief has left for a member that is down does not outlive -stolen", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1, n2] = world.daemons;
  await stop(world, n1);
  const fields = { target: { nodes: ["n1"] }, removed: [keyOf("ada").publicKey], isStolen: true };
  await offer(world, n0, forgeList(world, { by: "bo", keys: "ada+bo+eve" }));
  await world.pass(1_000);
  for (const by of ["bo", "eve"]) {
    await offer(world, n0, forgeList(world, { by, keys: by, ...fields }));
  }
  await world.pass(30_000);
  const { stdout } = await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  assertMatch(stdout, /n1: obeys the stolen key until then/);
  await start(world, n0);
  await start(world, n2);
  await start(world, n1);
  assertEquals(listTrusted(world.daemons), ["ada", "ada", "ada"]);
});

Deno.test("a thief's own -stolen does not save his lists on a member that catches up", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0] = world.daemons;
  const map = n0.daemon.replication.find(KEY_LISTS);
  const atMs = readWallMs(world);
  const removed = [keyOf("bo").publicKey];
  const lists = [
    { by: "ada", keys: "ada", removed, isStolen: true, atMs },
    { by: "bo", keys: "bo", isStolen: true, atMs: atMs + 1 },
    { by: "ada", keys: "ada", removed, atMs: atMs + 2 },
  ];
  await world.until(Promise.all(lists.map((list) => map.merge(forgeList(world, list)))), 5_000);
  await world.pass(3_000);
  assertEquals([listTrusted([n0]), map.size], [["ada"], 2]);
});

Deno.test("a thief's list is deleted again if the state has missed its deletion", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1, n2] = world.daemons;
  await stop(world, n2);
  const fields = { target: { nodes: ["n2"] }, removed: [keyOf("ada").publicKey] };
  await offer(world, n1, forgeList(world, { by: "bo", keys: "bo", ...fields }));
  await stop(world, n1);
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  // As if n1 had taken the removal while only the disk of its state was full.
  for (const path of [KEYS_FILE, `${KEYS_FILE}.taken`]) n1.files.set(path, n0.files.get(path));
  await start(world, n1);
  assertEquals(n1.daemon.replication.find(KEY_LISTS).size, 1);
  await start(world, n2);
  assertEquals(listTrusted(world.daemons), ["ada", "ada", "ada"]);
});

Deno.test("a member that is down and trusts no key that -stolen keeps is named", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0, n1] = world.daemons;
  await stop(world, n1);
  await must(n0, "keys trust ada+bo -sign ada -yes", { status: 3 });
  await must(n0, "keys trust bo -sign bo -yes -stolen", { status: 3 });
  await start(world, n1);
  assertEquals(listTrusted([n1]), ["ada"]);
  assertMatch((await run(n0, "status")).text, /not in force, because its signer.*n1/);
});

Deno.test("a member that has taken a thief's list is named, and root's edit brings it back", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  world.partition([n1]);
  await world.pass(30_000);
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 3 });
  await offer(world, n1, forgeList(world, { by: "bo", keys: "bo" }));
  await world.pass(3_000);
  world.heal();
  await world.pass(90_000);
  assertMatch(
    (await run(n0, "status")).text,
    /keys differ.*: n1;.*replace the member's file as root/,
  );
  await editKeys(world, n1, formatKeys("ada"));
  await must(n0, "keys trust ada+cy -sign ada -yes");
  assertEquals(listTrusted(world.daemons), Array(3).fill("ada+cy"));
});

Deno.test("-stolen removes a key that has filled the store of lists, and empties it", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  const stored = (daemon) => daemon.daemon.replication.find(KEY_LISTS);
  // Large lists first, so that few fill the store.
  let atMs = 1;
  for (const count of [2_000, 100, 5, 0]) {
    const conditions = [{ members: Array(count).fill("x".repeat(100)), keys: [], atMs }];
    for (let isStored = true; isStored; atMs++) {
      const fields = { target: { nodes: ["x"] }, conditions, atMs, isStolen: true };
      const entry = forgeList(world, { by: "bo", keys: "bo", ...fields });
      isStored = await offer(world, n0, entry) && await offer(world, n1, entry);
    }
  }
  await stop(world, n1);
  await must(n0, "keys trust ada+cy+di+ed -sign ada -yes", { status: 2 });
  await must(n0, "keys trust ada+cy+di+ed -sign ada -yes -stolen", { status: 3 });
  await must(n0, "keys trust ada+cy+di -sign ada -yes", { status: 3 });
  await start(world, n1);
  await world.pass(30_000);
  assertEquals(listTrusted(world.daemons), ["ada+cy+di", "ada+cy+di"]);
  assertEquals(world.daemons.map((daemon) => stored(daemon).size), [2, 2]);
});

Deno.test("the loser of two concurrent lists costs a member that is down no key", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  await stop(world, n1);
  const atMs = readWallMs(world);
  const [ada, bo] = ["ada", "bo"].map((name) => keyOf(name).publicKey);
  const conditions = [{ members: ["n1"], keys: [ada, bo], atMs }];
  const lists = [
    { by: "ada", keys: "ada", removed: [bo], atMs },
    { by: "bo", keys: "bo", removed: [ada], atMs: atMs + 1 },
    { by: "ada", keys: "ada+cy", conditions, atMs: atMs + 2 },
  ];
  for (const list of lists) await offer(world, n0, forgeList(world, list));
  await start(world, n1);
  assertEquals(listTrusted(world.daemons), ["ada+cy", "ada+cy"]);
});

Deno.test("root's edit outlives the state of its member", async () => {
  using world = await startCluster(["ada", "ada"]);
  const [n0, n1] = world.daemons;
  for (const keys of ["ada+bo", "ada+bo+cy"]) await must(n0, `keys trust ${keys} -sign ada -yes`);
  await editKeys(world, n1, formatKeys("ada"));
  await stop(world, n1);
  n1.disk.wipe();
  await start(world, n1);
  await world.pass(60_000);
  assertEquals(listTrusted([n1]), ["ada"]);
  await must(n0, "keys trust ada+cy -sign ada -yes");
  assertEquals(listTrusted([n1]), ["ada+cy"]);
});

Deno.test("a member that claims thousands of keys does not block a removal", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, liar] = world.daemons;
  const invented = Array.from({ length: 9_000 }, (_, index) => ({
    name: "x",
    publicKey: Uint8Array.fromHex(index.toString(16).padStart(64, "0")),
  }));
  await editKeys(world, liar, formatAllowedSigners(invented));
  await must(n0, "keys trust ada -sign ada -yes -stolen", { status: 1 });
  assertEquals(listTrusted([n0]), ["ada"]);
});

Deno.test("a key is not removed if it has signed a schedule during the question", async () => {
  using world = await startCluster(["ada+bo", "ada+bo"]);
  const [n0, n1] = world.daemons;
  const answer = Promise.withResolvers();
  const { ended } = await n0.startGcheck(
    "keys trust ada -sign ada",
    onLaptop({ answer: () => answer.promise }),
  );
  await world.pass(3_000);
  await must(n1, "schedule add app -file app.json -every 10s -sign bo", { file: check("app") });
  answer.resolve(true);
  const { status, stderr } = await world.until(ended, 60_000);
  assertEquals([status, listTrusted(world.daemons)], [2, ["ada+bo", "ada+bo"]]);
  assertMatch(stderr, /nothing was changed: .*schedule app.*repeat the command/);
});

Deno.test("a key is not removed before its revocations are signed again", async () => {
  using world = await startCluster(["ada+bo", "ada+bo", "ada+bo"]);
  const [n0, , n2] = world.daemons;
  await must(n0, "token create ci -role view -sign ada");
  await stop(world, n2);
  await must(n0, "token revoke ci -sign bo", { status: 3 });
  await must(n0, "keys trust ada -sign ada -yes", { status: 1 });
  assertEquals(listTrusted([n0]), ["ada+bo"]);
  await must(n0, "keys trust ada -sign ada", { status: 3, answer: () => true });
  await start(world, n2);
  assertEquals((await must(n2, "token list")).stdout, (await must(n0, "token list")).stdout);
});
