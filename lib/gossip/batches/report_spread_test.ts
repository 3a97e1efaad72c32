import { assert, assertAlmostEquals, assertEquals, assertLess } from "@std/assert";
import { batchOf, peerOf } from "../../../tests/support/fakes/gossip_recorder.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import type { Target } from "../../model/target.ts";
import { reportWay } from "./report_spread.ts";
import type { Peer } from "./types.ts";

interface Options {
  readonly target?: Target;
  readonly held?: boolean;
  readonly bytes?: number;
  readonly number?: number;
  readonly changes?: (index: number) => Partial<Peer>;
}

/** The delays and the relays of 1,000 reports among so many members. */
function ways(
  count: number,
  { target = {}, held = false, bytes = 20, number = 1, changes = () => ({}) }: Options = {},
) {
  const members = Array.from({ length: count }, (_, index) => peerOf(`n${index}`, changes(index)));
  const peers = { self: members[0]!, peers: () => members, peer: () => undefined };
  const random = new SeededRandom(1);
  const batch = batchOf("n7", { target, held, number });
  const all = Array.from({ length: 1_000 }, () => reportWay({ peers, random }, { batch, bytes }));
  const delays = all.map(({ delayMs }) => delayMs);
  const relays = new Map<string, number>();
  for (const { relay } of all) {
    if (relay !== undefined) relays.set(relay.name, (relays.get(relay.name) ?? 0) + 1);
  }
  return {
    longest: Math.max(...delays),
    average: delays.reduce((sum, ms) => sum + ms) / all.length,
    relays,
  };
}

Deno.test("the reports of a small cluster are not delayed", () => {
  assertEquals(ways(64).longest, 0);
  assertLess(ways(100).longest, 10);
});

Deno.test("up to 500 members send their reports directly, in 0.1 s", () => {
  const { longest, relays } = ways(499);
  assertLess(longest, 110);
  assertEquals(relays.size, 0);
});

Deno.test("those of 10,000 members go through a few of them, in 0.6 s", () => {
  const { longest, average, relays } = ways(10_000);
  assertLess(longest, 600);
  assertAlmostEquals(average, 300, 20);
  assertEquals([...relays.values()].reduce((sum, reports) => sum + reports), 1_000);
  assert(relays.size > 16 && relays.size < 120, `${relays.size} relays`);
  assertLess(Math.max(...relays.values()), 120);
});

Deno.test("each batch has other relays: neither its origin nor members that are not verified", () => {
  const first = ways(1_000).relays;
  const second = ways(1_000, { number: 2 }).relays;
  assertLess([...first.keys()].filter((name) => second.has(name)).length, first.size / 2);
  const [most] = [...first].sort(([, one], [, other]) => other - one)[0]!;
  const unverified = ways(1_000, {
    changes: (index) => `n${index}` === most ? { unverified: true } : {},
  });
  assertEquals(unverified.relays.has(most), false);
  for (let number = 1; number < 8; number++) {
    assertEquals(ways(500, { number }).relays.has("n7"), false);
  }
});

Deno.test("only the members that the batch is for count", () => {
  assertEquals(ways(1_000, { target: { nodes: ["n7"] } }).average < 1, true);
  const { average, relays } = ways(1_000, { target: { nodes: ["n?5?"] } });
  assertAlmostEquals(average, 4, 4);
  assertEquals(relays.size, 0);
});

Deno.test("large reports go to the origin directly, in the time that it needs for them", () => {
  const { longest, relays } = ways(10_000, { bytes: 2_000 });
  assertEquals(relays.size, 0);
  assert(longest > 2_000 && longest < 2_500);
});

Deno.test("a held batch is not delayed: its origin starts the members one after the other", () => {
  const { longest, relays } = ways(10_000, { held: true });
  assertEquals([longest, relays.size], [0, 0]);
});
