import { assert, assertEquals, assertRejects } from "@std/assert";
import { MemoryCalls } from "../../../tests/support/fakes/memory_calls.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { UsageError } from "../../base/errors.ts";
import { memoryRecords } from "../../daemon/journal/records.ts";
import { encodeContent, entryOf } from "./entry.ts";
import type { MapRules } from "./replicated_map.ts";
import { Replication, SYNC_ROUND_MS } from "./replication.ts";

function cluster(
  size: number,
  rulesOf: (name: string) => Partial<MapRules> = () => ({}),
  seed = 1,
) {
  const time = new VirtualTime();
  const calls = new MemoryCalls(time);
  const random = new SeededRandom(seed);
  const names = Array.from({ length: size }, (_, index) => `n${index}`);
  const down = new Set<string>();
  calls.delivers = (from, to) => !down.has(from) && !down.has(to);
  const start = (self: string, records = memoryRecords()) => {
    const alive = () => names.filter((name) => name !== self);
    const log = { write() {} };
    const options = { self, alive, records, random, log, timers: time, calls: calls.of(self) };
    const replication = new Replication(options);
    const rules = { name: "things", maxKeys: 3, refusal: () => undefined, ...rulesOf(self) };
    return { replication, records, map: replication.map(rules) };
  };
  const nodes = names.map((name) => start(name));
  const restart = (index: number) => {
    nodes[index]!.replication.close();
    nodes[index] = start(names[index]!, nodes[index]!.records);
  };
  const values = (key: string) => nodes.map(({ map }) => map.get(key)?.value?.[0]);
  return { time, calls, random, nodes, down, restart, values };
}

Deno.test("a new entry reaches each member once, without anti-entropy", async () => {
  const { time, calls, nodes, values } = cluster(40);
  await nodes[17]!.map.write("a", Uint8Array.of(7));
  await time.pass(100);
  assertEquals(values("a"), Array(40).fill(7));
  assertEquals(calls.called, Array(40).fill("replica.push"));
});

Deno.test("the receipts of 500 members arrive soon after their entry", async () => {
  const { time, nodes } = cluster(500);
  const entry = await nodes[0]!.map.write("a", Uint8Array.of(7));
  const names = nodes.map((_, index) => `n${index}`);
  let count = 0;
  nodes[0]!.replication.receipts(names, entry, new AbortController().signal)
    .then(({ size }) => {
      count = size;
    });
  await time.pass(100);
  assertEquals(count, 500);
});

Deno.test("a large entry is sent again only to a member that its push has missed", async () => {
  const { time, calls, nodes, down } = cluster(40);
  const confirm = async (names: string[], entry, withinMs: number) => {
    let receipts;
    Promise.all(names.map((name) => nodes[0]!.replication.confirm(name, entry)))
      .then((all) => {
        receipts = all;
      });
    await time.pass(withinMs);
    assertEquals(receipts, names.map(() => ({ state: "held" })));
    return calls.called.splice(0).filter((name) => name === "replica.push").length;
  };
  await time.pass(2_000);
  down.add("n9");
  const entry = await nodes[0]!.map.write("a", new Uint8Array(100_000));
  const up = nodes.map((_, index) => `n${index}`).filter((name) => !down.has(name));
  assertEquals(await confirm(up, entry, 1_000), 39);
  down.clear();
  // The push has ended, so there is nothing to wait for.
  assertEquals(await confirm(["n9"], entry, 100), 1);
});

Deno.test("a member that refuses an entry does not keep it from those below it", async () => {
  const { time, nodes, values } = cluster(
    13,
    (name) => name === "n1" ? { refusal: () => "no" } : {},
  );
  await nodes[0]!.map.write("a", Uint8Array.of(7));
  await time.pass(100);
  assertEquals(values("a"), [7, undefined, ...Array(11).fill(7)]);
});

Deno.test("a cluster without entries is silent after its start", async () => {
  const { time, calls, nodes } = cluster(5);
  await time.pass(SYNC_ROUND_MS);
  const atStart = calls.called.length;
  await time.pass(10 * SYNC_ROUND_MS);
  assertEquals(calls.called.length, atStart);
  assert(nodes.every(({ replication }) => replication.synced));
});

Deno.test("a removed key does not come back with a node that was down", async () => {
  const { time, nodes, down, restart, values } = cluster(3);
  await nodes[0]!.map.write("a", Uint8Array.of(7));
  await time.pass(100);
  down.add("n2");
  await nodes[1]!.map.write("a", undefined);
  await time.pass(10 * SYNC_ROUND_MS);
  [0, 1, 2].forEach(restart);
  assertEquals([values("a"), nodes[2]!.replication.synced], [[undefined, undefined, 7], false]);
  down.clear();
  await time.pass(1_000);
  assertEquals([values("a"), nodes[2]!.replication.synced], [Array(3).fill(undefined), true]);
});

Deno.test("a removal wins against any number of writes on the other side of a partition", async () => {
  const { time, nodes, down, values } = cluster(3);
  await nodes[0]!.map.write("a", Uint8Array.of(7));
  await time.pass(100);
  down.add("n2");
  await nodes[0]!.map.write("a", undefined);
  for (const value of [8, 9, 10]) await nodes[2]!.map.write("a", Uint8Array.of(value));
  await time.pass(SYNC_ROUND_MS);
  down.clear();
  await time.pass(3 * SYNC_ROUND_MS);
  assertEquals(values("a"), Array(3).fill(undefined));
  await nodes[2]!.map.write("a", Uint8Array.of(11));
  await time.pass(100);
  assertEquals(values("a"), Array(3).fill(11));
});

Deno.test("a write is refused if it is not the next version, or one key too many", async () => {
  const { map } = cluster(1).nodes[0]!;
  for (const key of ["a", "b", "c"]) await map.write(key, Uint8Array.of(1));
  await assertRejects(() => map.write("d", undefined), UsageError, "3 things already");
  const stale = entryOf(
    encodeContent({ collection: "things", key: "a", removals: 0, counter: 1, writer: "x" }),
  );
  await assertRejects(() => map.put(stale), UsageError, "changed meanwhile");
});

Deno.test("a map takes no more than its bytes from peers, and again after a removal", async () => {
  const { map } = cluster(1, () => ({ maxKeys: 100 })).nodes[0]!;
  const content = { collection: "things", removals: 0, counter: 1, writer: "x" };
  const large = (key: number) =>
    entryOf(encodeContent({ ...content, key: `${key}`, value: new Uint8Array(512 * 1024) }));
  for (let key = 0; key < 64; key++) assertEquals(await map.merge(large(key)), key < 63);
  await map.write("0", undefined);
  assert(await map.merge(large(63)));
});

Deno.test("an obsolete entry is deleted everywhere, with the version that it replaced", async () => {
  const { time, nodes } = cluster(3, () => ({ isObsolete: ({ value }) => value?.[0] === 0 }));
  await nodes[0]!.map.write("a", Uint8Array.of(7));
  await time.pass(100);
  await nodes[0]!.map.write("a", Uint8Array.of(0));
  await time.pass(3 * SYNC_ROUND_MS);
  assertEquals(nodes.flatMap(({ records }) => records("replica.things").list()), []);
});

Deno.test("under loss, restarts and concurrent writes all nodes end with the same versions", async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const { time, calls, random, nodes, restart } = cluster(6, undefined, seed);
    const pick = (count: number) => Math.floor(random.next() * count);
    calls.delivers = () => random.next() < 0.6;
    for (let step = 0; step < 20; step++) {
      const value = pick(3) === 0 ? undefined : Uint8Array.of(step);
      await nodes[pick(6)]!.map.write("abc"[pick(3)]!, value);
      if (pick(4) === 0) restart(pick(6));
      await time.pass(pick(2_000));
    }
    calls.delivers = () => true;
    await time.pass(8 * SYNC_ROUND_MS);
    assertEquals(new Set(nodes.map(({ map }) => map.digest)).size, 1, `seed ${seed}`);
  }
});
