import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { checkBatch, testId } from "../../../tests/support/samples/batches.ts";
import { MISSING_BATCH_WAIT_MS } from "../../base/limits.ts";
import { type Precedence, SUSPECTS_MAX } from "../../model/precedence.ts";
import { BatchQueue, type QueueEntry } from "./batch_queue.ts";
import { Contact } from "./contact.ts";
import { LatestStart } from "./latest_start.ts";
import { OpenTargets } from "./open_targets.ts";
import { memoryRecords } from "../journal/records.ts";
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
    aborted: [] as number[],
    /** When a part of the missing batch has last arrived. */
    partMs: -Infinity,
    fetched: [] as string[],
    questions: 0,
    /** What origins answer; `undefined` while they are silent. */
    answer: [] as string[] | undefined,
    isHearing: true,
    isLaunching: true,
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
  const records = memoryRecords();
  const ageMs = (id: string) => time.nowMs() - issuedAtMs.get(id)!;
  const queue = new BatchQueue({
    clock: time,
    timers: time,
    batches: {
      hasSeen: (id) => issuedAtMs.has(id),
      ageMs,
      findDownloadIdleMs: () => time.nowMs() - state.partMs,
      fetch: (ids) => state.fetched.push(...ids),
    },
    overlaps: new Overlaps({ self: "self", clock: time, contact, askOrigin }),
    targets: new OpenTargets({ records: records("targets") }),
    latest: new LatestStart({ ageMs, clock: time, records: records("latest") }),
    saveCutoff() {},
  });
  const send = async (
    rank: number,
    options: Partial<Precedence> & {
      origin?: string;
      ageMs?: number;
      lifetimeMs?: number;
      signal?: AbortSignal;
      refusal?: Promise<unknown>;
      wasQueued?: boolean;
    } = {},
  ) => {
    const {
      origin = "a",
      ageMs = 0,
      signal = new AbortController().signal,
      refusal,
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
    queue.accepted(batch, "reserved");
    const entry = queue.enter(batch, signal, { refusal, wasQueued });
    entries.set(rank, entry);
    void entry.turn.then(({ type }) => {
      if (type !== "start") (type === "skip" ? state.skipped : state.aborted).push(rank);
      else if (state.isLaunching) entry.launch(() => Promise.resolve(state.started.push(rank)));
    });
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
  assertEquals(queue.listKnownUnderway().map(({ id }) => id), [testId(1)]);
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
    "the origin had no room to name it": ({ send }) =>
      send(1, { suspects: Array.from({ length: SUSPECTS_MAX }, (_, index) => `m${index}`) }),
    async "the origin was cut off"({ time, contact, send }) {
      await send(1);
      await time.pass(1_000);
      for (const state of ["dead", "alive"] as const) contact.memberChanged("a", state);
    },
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

Deno.test("an origin's statement that its batch has ended outranks a member's contact", async () => {
  for (const [stated, started] of [[{}, [1]], [{ unknownRank: 1 }, [1, 2]]] as const) {
    const { state, send } = bench();
    await send(1);
    await send(2, stated);
    assertEquals(state.started, [...started]);
  }
});

Deno.test("an origin that has returned outranks another origin, unless it has restarted", async () => {
  for (const [session, started] of [[undefined, [1]], ["new", [1, 2]]] as const) {
    const { time, contact, state, send } = bench();
    await send(1);
    await time.pass(1_000);
    contact.memberChanged("a", "dead");
    contact.memberChanged("a", "alive", session);
    await send(2, { origin: "b", underway: [testId(1)] });
    assertEquals(state.started, [...started]);
  }
});

Deno.test("batches are launched in the order of their turns, whichever is ready first", async () => {
  const { entries, state, send, end } = bench();
  state.isLaunching = false;
  for (const rank of [1, 2, 3]) await send(rank, { endedRank: 0 });
  const launched: number[] = [];
  const launch = (rank: number) =>
    entries.get(rank)!.launch(() => Promise.resolve(launched.push(rank)));
  launch(3);
  launch(1);
  assertEquals(launched, [1]);
  await end(2);
  assertEquals(launched, [1, 3]);
});

Deno.test("a missing batch is awaited while its download makes progress, until it expires", async () => {
  for (const [expiresInMs, startMs] of [[0, 100_000 + MISSING_BATCH_WAIT_MS], [70_000, 70_000]]) {
    const { time, state, send } = bench();
    await send(2, { after: [{ id: testId(1), rank: 1, expiresInMs }] });
    for (let partMs = 20_000; partMs <= 100_000; partMs += 20_000) {
      time.after(partMs, () => {
        state.partMs = time.nowMs();
      });
    }
    await time.pass(startMs - 1);
    assertEquals(state.started, []);
    await time.pass(1_001);
    assertEquals(state.started, [2]);
  }
});

Deno.test("an expired batch from a wrong clock stands for no batch that is sent long after", async () => {
  const { time, state, send, end } = bench();
  const rank = 86_400_000;
  await send(9, { rank, ageMs: 5_000, after: [{ id: testId(8), rank: rank - 1, expiresInMs: 1 }] });
  await end(9);
  await time.pass(61_000);
  await send(1, { lifetimeMs: 900_000 });
  assertEquals(state.started, [9, 1]);
});

Deno.test("only a batch with a higher rank is said to have been sent later", async () => {
  const { entries, send, end } = bench();
  const listNotes = async (rank: number, ageMs: number) => {
    await send(rank, { ageMs });
    await end(rank);
    return (await entries.get(rank)!.turn).notes;
  };
  await listNotes(2, 0);
  // After a freeze, a member overestimates ages.
  assertEquals(await listNotes(3, 9_000), []);
  assertEquals(await listNotes(1, 20_000), [
    `ran after batch ${testId(3)}, which was sent later by a node that did not have this batch`,
  ]);
});

Deno.test("a chain of missing batches is fetched without a pause for each", async () => {
  const { time, state, send, waitOf } = bench();
  await send(10, { after: after(9), endedRank: 0 });
  assertEquals(waitOf(10), `the earlier batch ${testId(9)}, which has not arrived`);
  for (let rank = 9; rank > 0; rank--) {
    await time.pass(100);
    assertEquals([state.fetched.at(-1), state.started], [testId(rank), []]);
    await send(rank, { after: rank > 1 ? after(rank - 1) : [], endedRank: 0 });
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
  assertEquals([state.started, state.aborted], [[1], [2]]);
});

Deno.test("a batch in doubt keeps its place, and leaves at once if it must not run", async () => {
  const { time, state, send, waitOf } = bench();
  const doubt = Promise.withResolvers<void>();
  await send(1, { refusal: doubt.promise });
  await send(2, { endedRank: 0 });
  await send(3, { refusal: Promise.resolve({ status: "skipped" }) });
  assertEquals(
    [state.skipped, waitOf(1), waitOf(2)],
    [[3], "an answer from the origin", `the start of batch ${testId(1)}`],
  );
  doubt.resolve();
  await time.pass(0);
  assertEquals(state.started, [1, 2]);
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
