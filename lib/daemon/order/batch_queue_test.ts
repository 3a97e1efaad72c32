import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import { MISSING_BATCH_WAIT_MS } from "../../base/limits.ts";
import type { Precedence } from "../../model/precedence.ts";
import { BatchQueue, type QueueEntry } from "./batch_queue.ts";
import { Contact } from "./contact.ts";
import { Overlaps } from "./overlaps.ts";
import { describeWait } from "../../checks/runner/waits.ts";

const ADDRESS = { host: "192.0.2.1", port: 3505 };
/** A batch of this age was sent before the member started. */
const OLD = { ageMs: 3_600_000 };

/** The queue of the member `self`, which knows `a`, `b` and `c`. The rank of a batch is its number. */
function bench() {
  const time = new VirtualTime({
    settle: async () => {
      for (let turn = 0; turn < 10; turn++) await null;
    },
  });
  const contact = new Contact(time);
  for (const name of ["a", "b", "c"]) contact.memberChanged(name, "alive");
  const issuedAtMs = new Map<string, number>();
  const entries = new Map<number, QueueEntry>();
  const state = {
    started: [] as number[],
    skipped: [] as number[],
    fetched: [] as string[],
    questions: 0,
    /** What origins answer; `undefined` while they are silent. */
    answer: [] as string[] | undefined,
    isHearing: true,
  };
  const hear = () => {
    if (state.isHearing) contact.heard();
    time.after(1_000, hear);
  };
  hear();
  const askOrigin = () => {
    state.questions++;
    return Promise.resolve(state.answer);
  };
  const queue = new BatchQueue({
    clock: time,
    timers: time,
    batches: {
      hasSeen: (id) => issuedAtMs.has(id),
      ageMs: (id) => time.nowMs() - issuedAtMs.get(id)!,
      fetch: (ids) => state.fetched.push(...ids),
    },
    overlaps: new Overlaps({ self: "self", clock: time, contact, askOrigin }),
    saveCutoff() {},
  });
  const send = async (
    rank: number,
    options: Partial<Precedence> & {
      origin?: string;
      ageMs?: number;
      lifetimeMs?: number;
      signal?: AbortSignal;
      doubt?: Promise<unknown>;
      wasQueued?: boolean;
    } = {},
  ) => {
    const {
      origin = "a",
      ageMs = 0,
      signal = new AbortController().signal,
      doubt,
      wasQueued,
      lifetimeMs,
      ...stated
    } = options;
    const precedence = { rank, after: [], endedRank: rank, underway: [], ...stated };
    const batch = checkBatch({
      id: testId(rank),
      origin: { name: origin, address: ADDRESS },
      precedence,
      ...lifetimeMs !== undefined && { issuedAtMs: 1, expiresAtMs: 1 + lifetimeMs },
    });
    issuedAtMs.set(batch.id, time.nowMs() - ageMs);
    queue.accepted(batch);
    const entry = queue.enter(batch, signal, { doubt, wasQueued });
    entries.set(rank, entry);
    void entry.turn.then(({ type }) =>
      (type === "start" ? state.started : state.skipped).push(rank)
    );
    await time.pass(0);
  };
  const end = (rank: number) => {
    entries.get(rank)![Symbol.dispose]();
    return time.pass(0);
  };
  const waitOf = (rank: number) => describeWait(entries.get(rank)!.findWait());
  return { time, contact, queue, entries, state, send, end, waitOf };
}

function after(rank: number) {
  return [{ id: testId(rank), rank, expiresInMs: 0 }];
}

Deno.test("a late member runs batches one by one if nothing says that they overlapped", async () => {
  const { time, queue, state, send, end, waitOf } = bench();
  for (const rank of [1, 3, 2]) await send(rank, OLD);
  await time.pass(5_000);
  assertEquals(state.started, [1]);
  for (const rank of [2, 3]) assertEquals(waitOf(rank), `the end of batch ${testId(1)}`);
  assertEquals(queue.status(), { waiting: 2, oldestWaitMs: 5_000 });
  await end(1);
  assertEquals(state.started, [1, 2]);
  await end(2);
  assertEquals([state.started, queue.status()], [[1, 2, 3], { waiting: 0, oldestWaitMs: 0 }]);
});

Deno.test("a late member replays the overlap that the batches state, without a question", async () => {
  const { state, send, end } = bench();
  await send(1, OLD);
  await send(2, { ...OLD, endedRank: 0 });
  await send(3, { ...OLD, origin: "b", underway: [testId(1), testId(2)] });
  assertEquals([state.started, state.questions], [[1, 2, 3], 0]);
  await send(4, { ...OLD, origin: "b", endedRank: 2, underway: [testId(2)] });
  assertEquals(state.started, [1, 2, 3]);
  await end(1);
  assertEquals(state.started, [1, 2, 3, 4]);
});

Deno.test("a member in contact needs no origin to start a batch beside a running one", async () => {
  const { time, contact, queue, state, send } = bench();
  await send(1);
  contact.memberChanged("a", "dead");
  await time.pass(30_000);
  assertEquals(queue.listWitnessed().map(({ id }) => id), [testId(1)]);
  await send(2, { origin: "b" });
  assertEquals([state.started, state.questions], [[1, 2], 0]);
});

Deno.test("a member that may have been given up on waits for the running batch", async () => {
  type Bench = ReturnType<typeof bench>;
  const stories: Record<string, (made: Bench) => Promise<void>> = {
    async "it was cut off"({ time, state, send }) {
      await send(1);
      state.isHearing = false;
      await time.pass(4_000);
      state.isHearing = true;
    },
    async "it lost half of the members"({ contact, send }) {
      await send(1);
      for (const name of ["a", "c"]) contact.memberChanged(name, "suspect");
    },
    async "the origin has only just returned"({ contact, send }) {
      for (const state of ["dead", "alive"] as const) contact.memberChanged("a", state);
      await send(1);
    },
    "the origin was unknown": ({ send }) => send(1, { origin: "d" }),
    "the origin suspected it": ({ send }) => send(1, { suspects: ["self"] }),
  };
  for (const [name, story] of Object.entries(stories)) {
    const made = bench();
    await story(made);
    await made.time.pass(10_000);
    await made.send(2, { origin: "b" });
    assertEquals(made.state.started, [1], name);
  }
});

Deno.test("suspicions that are refuted soon, and members that leave, break no contact", async () => {
  const { time, contact, state, send } = bench();
  await send(1);
  for (const name of ["a", "b", "c"]) contact.memberChanged(name, "suspect");
  await time.pass(1_000);
  for (const name of ["a", "b", "c"]) contact.memberChanged(name, "left");
  state.isHearing = false;
  await time.pass(10_000);
  await send(2, { origin: "self" });
  assertEquals(state.started, [1, 2]);
});

Deno.test("an origin is asked until it answers", async () => {
  const { time, state, send } = bench();
  state.answer = undefined;
  await send(1, OLD);
  await send(2, { origin: "b" });
  await time.pass(10_000);
  assertEquals(state.started, [1]);
  state.answer = [testId(1)];
  await time.pass(1_000);
  assertEquals(state.started, [1, 2]);
});

Deno.test("an origin of 0.10.0 is believed only about a batch that has arrived on time", async () => {
  for (const [ageMs, started] of [[1_000, [1, 2]], [5_000, [1]]] as const) {
    const { state, send } = bench();
    state.answer = [testId(1)];
    await send(1, { ageMs, underway: undefined });
    await send(2, { endedRank: 0, underway: undefined });
    assertEquals(state.started, [...started]);
  }
});

Deno.test("a chain of missing batches is fetched without a pause for each", async () => {
  const { time, state, send, waitOf } = bench();
  await send(10, { after: after(9) });
  assertEquals(waitOf(10), `the earlier batch ${testId(9)}, which has not arrived`);
  for (let rank = 9; rank > 0; rank--) {
    await time.pass(100);
    assertEquals([state.fetched.at(-1), state.started], [testId(rank), []]);
    await send(rank, { after: rank > 1 ? after(rank - 1) : [] });
  }
  assertEquals(state.started, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
});

Deno.test("a batch that arrives after the wait for it is skipped", async () => {
  const { time, state, send } = bench();
  await send(2, { after: after(1) });
  await time.pass(MISSING_BATCH_WAIT_MS - 1);
  assertEquals(state.started, []);
  await time.pass(1_000);
  await send(1, OLD);
  assertEquals([state.started, state.skipped], [[2], [1]]);
});

Deno.test("a batch that was taken for expired is skipped if it arrives after all", async () => {
  const { state, send } = bench();
  await send(2, { ageMs: 5_000, after: [{ id: testId(1), rank: 1, expiresInMs: 1_000 }] });
  await send(1);
  assertEquals([state.started, state.skipped], [[2], [1]]);
});

Deno.test("an older batch for which an expired one has stood is skipped with it", async () => {
  const { state, send } = bench();
  await send(4, { ageMs: 5_000, after: [{ id: testId(3), rank: 3, expiresInMs: 2_000 }] });
  await send(2, { lifetimeMs: 2_000 });
  // The expired batch cannot stand for one that lives much longer.
  await send(1, { lifetimeMs: 900_000 });
  assertEquals([state.started, state.skipped], [[4, 1], [2]]);
});

Deno.test("a batch that is stopped leaves the queue at once, and frees no other", async () => {
  const { time, state, send, end } = bench();
  const abort = new AbortController();
  await send(1, OLD);
  await send(2, { ...OLD, signal: abort.signal });
  await send(3, OLD);
  abort.abort();
  await time.pass(0);
  await end(2);
  assertEquals(state.started, [1, 2]);
});

Deno.test("a batch in doubt keeps its place, and leaves at once if it must not run", async () => {
  const { time, state, send, waitOf } = bench();
  const doubt = Promise.withResolvers<void>();
  await send(1, { doubt: doubt.promise });
  await send(2);
  await send(3, { doubt: Promise.resolve("it has run before") });
  assertEquals([state.started, waitOf(1), waitOf(2)], [
    [3],
    "an answer from the origin",
    `the start of batch ${testId(1)}`,
  ]);
  doubt.resolve();
  await time.pass(0);
  assertEquals(state.started, [3, 1, 2]);
});

Deno.test("a batch far behind in the queue names a new blocker later than the next one does", async () => {
  const { time, send, end, waitOf } = bench();
  for (let rank = 1; rank <= 50; rank++) await send(rank, OLD);
  const listWaits = () => [4, 50].map(waitOf);
  const [first, second] = [1, 2].map((rank) => `the end of batch ${testId(rank)}`);
  assertEquals(listWaits(), [first, first]);
  await end(1);
  await time.pass(1_000);
  assertEquals(listWaits(), [second, first]);
  await time.pass(4_000);
  assertEquals(listWaits(), [second, second]);
});

Deno.test("a missing batch stands for older ones, but not for one that an earlier session has queued", async () => {
  const { time, state, send } = bench();
  await send(5, { after: after(4) });
  await time.pass(MISSING_BATCH_WAIT_MS + 1_000);
  await send(3, OLD);
  await send(2, { ...OLD, wasQueued: true });
  assertEquals([state.started, state.skipped], [[5, 2], [3]]);
});
