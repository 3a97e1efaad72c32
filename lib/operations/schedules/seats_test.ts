import { assert, assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { scheduleWith } from "../../../tests/support/samples/schedules.ts";
import { Seats } from "./seats.ts";

const SCHEDULE = scheduleWith();
const proposal = (ballot) => ({ ballot, seats: [{ name: "b", stateId: "0b" }] });

/** The node `a`. Tests replace its `roster` and `schedule`. */
function acceptor() {
  const random = new SeededRandom("seats");
  const node = {
    disk: new MemoryRecords(),
    schedule: SCHEDULE,
    roster: { id: "l/0", lineage: "l", generation: 0, seats: [{ name: "a" }] },
    restart: () => {
      node.seats = new Seats({
        self: "a",
        catalog: { get: () => node.schedule },
        rosters: { current: () => node.roster },
        records: node.disk.open,
        random,
      });
      return node.seats;
    },
    promise: (ballot, attempt = "x") => node.seats.promise(SCHEDULE, { ballot, attempt }),
    accept: (ballot) => node.seats.accept(SCHEDULE, proposal(ballot)),
  };
  node.restart();
  return node;
}

Deno.test("an acceptor keeps the rules of Paxos, also over a restart after each step", async () => {
  const steps = [
    ["accept", [1], false],
    ["promise", [2, "x"], true],
    ["promise", [2, "x"], true],
    ["promise", [2, "y"], false],
    ["promise", [1, "y"], false],
    ["accept", [1], false],
    ["accept", [3], false],
    ["accept", [2], true],
    ["promise", [3, "y"], true],
    ["accept", [2], false],
  ];
  for (const restarts of [false, true]) {
    const node = acceptor();
    for (const [call, args, expected] of steps) {
      assertEquals(await node[call](...args), expected, `${call} ${args}`);
      if (restarts) node.restart();
    }
    const { ballot, accepted } = node.seats.currentSeal(SCHEDULE);
    assertEquals([ballot, accepted], [3, proposal(2)]);
  }
});

Deno.test("a node votes only in a seat that has its name and the id of its state", async () => {
  const node = acceptor();
  const stateId = await node.seats.stateId();
  node.restart();
  for (
    const [generation, seat, votes] of [
      [0, { name: "a" }, true],
      [0, { name: "b" }, false],
      [1, { name: "a", stateId }, true],
      [1, { name: "a", stateId: "00" }, false],
      [1, { name: "a" }, false],
      [1, { name: "b", stateId }, false],
    ]
  ) {
    node.roster = { ...node.roster, generation, seats: [seat] };
    const got = [node.seats.isVoter(SCHEDULE), await node.promise(1)];
    assertEquals(got, [votes, votes], JSON.stringify(node.roster));
  }
  node.roster.seats = [{ name: "a", stateId }];
  node.disk = new MemoryRecords();
  await node.restart().stateId();
  assert(!node.seats.isVoter(SCHEDULE));
});

Deno.test("an acceptor with a full disk promises nothing and shows no state", async () => {
  const node = acceptor();
  node.disk.isFull = true;
  const got = [await node.promise(1), await node.accept(1), await node.seats.stateId()];
  assertEquals(got, [false, false, undefined]);
});

Deno.test("a seal ends with its generation, and outlasts a roster that a crash lost", async () => {
  const node = acceptor();
  const first = node.roster;
  await node.promise(5);
  const seats = [{ name: "a", stateId: await node.seats.stateId() }];
  node.roster = { ...first, generation: 1, seats };
  assertEquals(node.seats.currentSeal(SCHEDULE), undefined);
  assert(await node.promise(1));
  node.roster = first;
  assertEquals(node.seats.currentSeal(SCHEDULE).generation, 1);
  assert(!await node.promise(9));
});

Deno.test("pruning deletes a seal only if its schedule or lineage is gone", async () => {
  for (
    const [change, isKept] of [
      [{}, true],
      [{ schedule: undefined }, false],
      [{ roster: { lineage: "other" } }, false],
    ]
  ) {
    const node = acceptor();
    const { roster } = node;
    await node.promise(1);
    Object.assign(node, change).seats.prune();
    Object.assign(node, { roster, schedule: SCHEDULE }).restart();
    assertEquals(node.seats.currentSeal(SCHEDULE) !== undefined, isKept);
  }
});

Deno.test("a call about another version, epoch or roster finds no schedule", () => {
  const { seats } = acceptor();
  const scope = { schedule: "base", version: "v1", epoch: "0.0", roster: "l/0" };
  assertEquals(seats.matchingSchedule(scope), SCHEDULE);
  for (const key of ["version", "epoch", "roster"]) {
    assertEquals(seats.matchingSchedule({ ...scope, [key]: "other" }), undefined, key);
  }
});
