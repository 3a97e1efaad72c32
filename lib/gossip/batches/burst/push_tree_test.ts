import { assert, assertEquals, assertLess } from "@std/assert";
import { testId } from "../../../../tests/support/samples/batches.ts";
import { peerOf } from "../../../../tests/support/fakes/gossip_recorder.ts";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { textHash } from "../hashes.ts";
import type { OutgoingMessage } from "../../transport/send_queue.ts";
import type { Coverage } from "../history.ts";
import { push } from "./push_tree.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../settings.ts";
import type { Peer } from "../types.ts";

/** A message under way: its `heads` are its bytes. */
interface Hop {
  readonly to: string;
  readonly heads: readonly number[];
  readonly hops: number;
}

/** What the tree of the node `self` sends among these members. */
function pushFrom(
  self: string,
  options: {
    readonly peers: readonly Peer[];
    readonly gossipGroup: number;
    readonly heads?: readonly number[];
    readonly number?: number;
    readonly from?: string;
    readonly covered?: Coverage | undefined;
  },
) {
  const { peers, gossipGroup, heads = [], number = 1, from = self, covered } = options;
  const requests: OutgoingMessage[] = [];
  const settings = { ...DEFAULT_GOSSIP_SETTINGS, gossipGroup };
  const others = peers.filter(({ name }) => name !== self);
  const view = { self: peerOf(self), peers: () => others, peer: () => undefined };
  let sent: readonly number[] = [];
  const coverage = push(
    { settings, peers: view },
    {
      batchId: testId(number),
      from,
      heads,
      covered,
      prepare: (heads) => {
        sent = heads;
        return (outgoing) => requests.push(outgoing);
      },
    },
  );
  return { requests, coverage, heads: sent };
}

/** How often each member gets a message of `n0`, and the most hops that it takes. */
function spread(options: {
  readonly peers: readonly Peer[];
  readonly gossipGroup: number;
  readonly number?: number;
  readonly dead?: string;
}) {
  const copies = new Map<string, number>();
  let most = 0;
  const waiting: Hop[] = [{ to: "n0", heads: [], hops: 0 }];
  for (const { to, heads, hops } of waiting) {
    if (to === options.dead) continue;
    most = Math.max(most, hops);
    const pushed = pushFrom(to, { ...options, heads });
    for (const { to: { name } } of pushed.requests) {
      copies.set(name, (copies.get(name) ?? 0) + 1);
      waiting.push({ to: name, heads: pushed.heads, hops: hops + 1 });
    }
  }
  return { copies, most };
}

function membersOf(count: number): Peer[] {
  return Array.from({ length: count }, (_, index) => peerOf(`n${index}`));
}

Deno.test("every member gets a message once, in as many hops as the fan-out allows", () => {
  for (
    const [count, gossipGroup, hops] of [
      [1, 5, 0],
      [2, 1, 1],
      [6, 5, 1],
      [20, 4, 3],
      [50, 2, 6],
      [300, 5, 4],
    ] as const
  ) {
    for (let number = 0; number < 5; number++) {
      const { copies, most } = spread({ peers: membersOf(count), gossipGroup, number });
      assertEquals(copies.size, count - 1);
      assert([...copies.values()].every((times) => times === 1));
      assertLess(most, hops + 1, `${count} members, fan-out ${gossipGroup}`);
    }
  }
});

Deno.test("the parts of the node that begins cover the whole ring: the last one ends at itself", () => {
  const { heads } = pushFrom("n0", { peers: membersOf(50), gossipGroup: 3 });
  assertEquals(heads.at(-1), textHash("n0", textHash(testId(1), 0)));
});

Deno.test("each batch has a tree of its own", () => {
  const first = (number: number) =>
    pushFrom("n0", { peers: membersOf(50), gossipGroup: 2, number }).requests.map(({ to }) =>
      to.name
    );
  const trees = Array.from({ length: 10 }, (_, number) => first(number).join());
  assertEquals(new Set(trees).size, 10);
});

Deno.test("a member that only some nodes know costs the others nothing", () => {
  const peers = membersOf(30);
  const copies = new Map<string, number>();
  const waiting: Hop[] = [{ to: "n0", heads: [], hops: 0 }];
  for (const { to, heads, hops } of waiting) {
    // Odd nodes do not know n7 yet, even ones not n8.
    const hidden = Number(to.slice(1)) % 2 === 1 ? "n7" : "n8";
    const known = peers.filter(({ name }) => name !== hidden);
    const pushed = pushFrom(to, { peers: known, gossipGroup: 3, heads });
    for (const { to: { name } } of pushed.requests) {
      copies.set(name, (copies.get(name) ?? 0) + 1);
      waiting.push({ to: name, heads: pushed.heads, hops: hops + 1 });
    }
  }
  for (const { name } of peers.slice(1)) {
    if (name !== "n7" && name !== "n8") assertEquals(copies.get(name), 1, name);
    else assertLess(copies.get(name) ?? 0, 2);
  }
});

Deno.test("if the first member of a part is overdue or fails, the next one is responsible for the rest", () => {
  const peers = membersOf(30);
  const { requests, heads } = pushFrom("n0", { peers, gossipGroup: 3 });
  const [failed] = requests;
  failed!.overdue!();
  failed!.done!(false);
  const next = requests[3]!;
  const part = spreadFrom(next.to.name, { peers, heads });
  // A third of the members, without the failed one.
  assertEquals([requests.length, part.size], [4, 8]);
  assert(!part.has(failed!.to.name));
});

Deno.test("a member that takes over a part pushes nothing if its first member has pushed to it", () => {
  const tree = { peers: membersOf(100), gossipGroup: 3 };
  const { requests, heads } = pushFrom("n0", tree);
  requests[0]!.overdue!();
  const [first, spare] = [requests[0]!.to.name, requests[3]!.to.name];
  const ofFirst = pushFrom(first, { ...tree, from: "n0", heads });
  assertEquals(ofFirst.requests[0]!.to.name, spare);
  const covered = pushFrom(spare, { ...tree, from: first, heads: ofFirst.heads }).coverage;
  assertEquals(pushFrom(spare, { ...tree, from: "n0", heads, covered }).requests, []);
});

Deno.test("every member gets a message although acks are overdue, members are dead, and copies race", () => {
  const peers = membersOf(100);
  for (let seed = 1; seed <= 30; seed++) {
    const random = new SeededRandom(seed);
    const dead = `n${seed}`;
    const covered = new Map<string, Coverage>();
    const waiting = [{ to: "n0", from: "n0", heads: [] as readonly number[] }];
    let copies = 0;
    while (waiting.length > 0) {
      const { to, ...source } = waiting.splice(random.next() * waiting.length, 1)[0]!;
      const pushed = pushFrom(to, { peers, gossipGroup: 4, ...source, covered: covered.get(to) });
      covered.set(to, pushed.coverage);
      // `overdue` adds to the requests.
      for (const { to: { name }, overdue } of pushed.requests) {
        if (name === dead || (copies++ % 5 === 0 && pushed.requests.length < 6)) overdue?.();
        if (name !== dead) waiting.push({ to: name, from: to, heads: pushed.heads });
      }
    }
    assertEquals(covered.size, 99, `seed ${seed}`);
    assertLess(copies, 300, `seed ${seed}`);
  }
});

/** The members that get a message through `name`, itself included. */
function spreadFrom(
  name: string,
  { peers, heads }: { readonly peers: readonly Peer[]; readonly heads: readonly number[] },
): Set<string> {
  const pushed = pushFrom(name, { peers, gossipGroup: 3, heads });
  const below = pushed.requests.map(({ to }) =>
    spreadFrom(to.name, { peers, heads: pushed.heads })
  );
  return below.reduce((all, part) => all.union(part), new Set([name]));
}
