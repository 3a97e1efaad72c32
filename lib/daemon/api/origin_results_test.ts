import { assert, assertEquals } from "@std/assert";
import { testId } from "../../../tests/support/samples/batches.ts";
import { MemoryCalls } from "../../../tests/support/fakes/memory_calls.ts";
import { settle, VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import type { Peer } from "../../gossip/batches/types.ts";
import type { BatchState, NodeProgress } from "../../model/views/read_model.ts";
import { type CollectedResults, OriginResults } from "./origin_results.ts";
import type { Reply } from "./protocol.ts";

const STATE: BatchState = { origin: "origin", target: {}, cancelled: false };

function done(node: string, bytes: number): NodeProgress {
  const report = Uint8Array.from({ length: bytes }, (_, at) => (at + node.length) % 251);
  return { node, state: "done", passed: true, report };
}

/** Reads from an origin in virtual time; `onReply` may change the origin or the network. */
async function read(
  collected: () => CollectedResults | undefined,
  { wait = false, onReply = (_reply: Reply, _network: MemoryCalls) => {} } = {},
) {
  const time = new VirtualTime();
  const network = new MemoryCalls(time);
  const peer = { name: "origin", state: "alive" } as Peer;
  const common = { timers: time, peers: { peer: () => peer, peers: () => [peer] }, counts() {} };
  new OriginResults({ ...common, calls: network.of("origin"), collected });
  const reader = new OriginResults({ ...common, calls: network.of("reader"), collected() {} });
  const replies: Reply[] = [];
  let isOver = false;
  const reading = (async () => {
    const { signal } = new AbortController();
    for await (const reply of reader.replies("origin", { batchId: testId(0), wait }, signal)) {
      replies.push(reply);
      onReply(reply, network);
    }
  })().finally(() => {
    isOver = true;
  });
  while (!isOver) {
    await time.pass(100);
    await settle();
  }
  await reading;
  return {
    members: replies.flatMap((reply) => reply.type === "progress" ? reply.members : []),
    states: replies.flatMap((reply) => reply.type === "state" ? [reply.state] : []),
  };
}

const KIB = 1024;

Deno.test("results come back whole, whatever the number of members and the size of reports", async () => {
  const cases = [[], [256 * KIB, 1], [256 * KIB - 1, 2, 600 * KIB, 5], Array(401).fill(3)];
  for (const sizes of cases) {
    const members: NodeProgress[] = [
      ...sizes.map((bytes, at) => done(`n${at}`, bytes)),
      { node: "late", state: "pending" },
    ];
    const got = await read(() => ({ state: STATE, settled: false, members }));
    const text = (all: readonly NodeProgress[]) =>
      JSON.stringify(
        all.map((each) => "report" in each ? [each.node, each.report.toHex()] : each.node),
      );
    assert(text(got.members) === text(members), `${sizes}`);
    assertEquals(got.states.at(-1), STATE);
  }
});

Deno.test("results are a part until the last page, and stay one if the origin stops answering", async () => {
  const members = Array.from({ length: 300 }, (_, at) => done(`n${at}`, 1));
  const got = await read(() => ({ state: STATE, settled: true, members }), {
    onReply: (_, network) => {
      network.delivers = () => false;
    },
  });
  assertEquals(got.members.length, 200);
  assertEquals(got.states, [
    { ...STATE, partial: true },
    { ...STATE, partial: true, originUnreached: true },
  ]);
});

Deno.test("a reader that waits gets late results, and each final one once", async () => {
  let late: NodeProgress = { node: "b", state: "pending" };
  const collected = () => ({
    state: STATE,
    settled: late.state === "done",
    members: [done("a", 1), late],
  });
  const got = await read(collected, {
    wait: true,
    onReply: () => {
      late = done("b", 1);
    },
  });
  assertEquals(got.members.map(({ node, state }) => `${node} ${state}`), [
    "a done",
    "b pending",
    "b done",
  ]);
});
