import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { MemoryCalls } from "../../../tests/support/fakes/memory_calls.ts";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { scheduleWith } from "../../../tests/support/samples/schedules.ts";
import { VERSION } from "../../base/version.ts";
import { Seats } from "./seats.ts";
import { REPLACE_AFTER_MS, Succession } from "./succession.ts";

/** Members with names of one letter, of which a, b and c are the first voters. */
async function cluster(names, { named = false } = {}) {
  const settle = async () => {
    for (let turn = 0; turn < 30; turn++) await undefined;
  };
  const time = new VirtualTime({ settle });
  const network = new MemoryCalls(time);
  const schedule = scheduleWith({ choice: { named, since: 0 } });
  const seats = [..."abc"].map((name) => ({ name }));
  const world = {
    time,
    known: [...names],
    down: "",
    retiring: "",
    roster: { id: "l/0", lineage: "l", generation: 0, seats },
    /** The failed repairs in each member's lease table. */
    failed: { a: ["x"], b: ["x"] },
    arbiters: () => world.roster.seats.map(({ name }) => name).join(""),
  };
  const isUp = (name) => !world.down.includes(name);
  network.delivers = (from, to) => isUp(from) && isUp(to);
  const rosters = {
    current: () => world.roster,
    stateless: () => [],
    publishNext(_, { generation }, seats) {
      const next = { id: `l/${generation + 1}`, lineage: "l", generation: generation + 1, seats };
      if (next.generation > world.roster.generation) world.roster = next;
      for (const node of nodes) node.update("base");
    },
  };
  const members = {
    scheduling: () => world.known.filter(isUp).map((name) => ({ name, tags: new Map() })),
    member: (name) => world.known.includes(name) ? { name, version: VERSION } : undefined,
  };
  const nodes = [...names].map((self) => {
    const random = new SeededRandom(self);
    const shared = { self, catalog: { get: () => schedule }, rosters, members, isUp, random };
    return new Succession({
      ...shared,
      isForgotten: (name) => world.retiring.includes(name),
      seats: new Seats({ ...shared, records: new MemoryRecords().open }),
      voter: {
        leaseTable: () => ({ leases: [], failed: world.failed[self] ?? [] }),
        adopt: (_, { failed }) => {
          world.failed[self] = failed;
          return true;
        },
      },
      calls: network.of(self),
      clock: time,
      timers: time,
      log: { write() {} },
    });
  });
  for (const node of nodes) node.update("base");
  await time.pass(20_000);
  return world;
}

Deno.test("the voters follow the fleet, and their successors know the failed repairs", async () => {
  const LONG = REPLACE_AFTER_MS + 30_000;
  for (
    const { names, named, down = "", retiring = "", forgotten, ms = 30_000, arbiters } of [
      { names: "abcd", arbiters: "abc" },
      { names: "abcde", arbiters: "abcde" },
      { names: "abcde", named: true, arbiters: "abc" },
      { names: "abcd", down: "c", ms: REPLACE_AFTER_MS - 30_000, arbiters: "abc" },
      { names: "abcd", down: "c", ms: LONG, arbiters: "abd" },
      { names: "abcd", down: "c", forgotten: "c", arbiters: "abd" },
      { names: "abcd", named: true, down: "c", forgotten: "c", ms: LONG, arbiters: "abc" },
      { names: "abc", down: "c", ms: LONG, arbiters: "abc" },
      { names: "abcd", retiring: "c", arbiters: "abd" },
      { names: "abcd", retiring: "ab", arbiters: "c" },
      { names: "abc", retiring: "abc", arbiters: "abc" },
      { names: "abcd", down: "bc", ms: LONG, arbiters: "abc" },
    ]
  ) {
    const world = await cluster(names, { named });
    Object.assign(world, {
      down,
      retiring,
      known: world.known.filter((name) => name !== forgotten),
    });
    await world.time.pass(ms);
    assertEquals(world.arbiters(), arbiters, JSON.stringify({ names, named, down, forgotten, ms }));
    for (const { name, stateId } of world.roster.seats) {
      assertEquals([world.failed[name], typeof stateId], [["x"], "string"], name);
    }
  }
});
