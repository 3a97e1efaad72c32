import { assertEquals, assertRejects } from "@std/assert";
import { settle, VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { HostError } from "../../errors.ts";
import { type FileCall, StallGuard } from "./stall_guard.ts";

/** A call that a test answers, in a thread and through a helper. */
class TestCall {
  readonly direct: PromiseWithResolvers<string> = Promise.withResolvers();
  readonly helper: PromiseWithResolvers<string> = Promise.withResolvers();
  readonly discarded: string[] = [];
  readonly path: string;
  started = 0;
  helped = 0;
  killed = 0;
  stalls = 0;
  /** How it ended; absent before. */
  end: string | undefined;

  constructor(path: string) {
    this.path = path;
  }

  /** Makes the call. */
  run(calls: StallGuard, more: { helper?: false; signal?: AbortSignal } = {}): this {
    const helper = (signal: AbortSignal) => {
      this.helped++;
      signal.addEventListener("abort", () => {
        this.killed++;
        this.helper.reject(new HostError("killed"));
      });
      return this.helper.promise;
    };
    const call: FileCall<string> = {
      path: this.path,
      inThread: true,
      direct: () => {
        this.started++;
        return this.direct.promise;
      },
      discard: (late) => this.discarded.push(late),
      ...(more.helper !== false && { helper }),
    };
    calls.run(call, {
      stalled: () => this.stalls++,
      ...(more.signal && { signal: more.signal }),
    }).then((end) => {
      this.end = end;
    }, (error) => {
      this.end = error.message;
    });
    return this;
  }
}

const UNANSWERED = "/m/x cannot be read: its file system has not answered for 10 s";

Deno.test("a call that is answered needs no helper, and its error is its own", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const good = new TestCall("/a").run(calls);
  const bad = new TestCall("/b").run(calls);
  good.direct.resolve("found");
  bad.direct.reject(new Error("denied"));
  await time.pass(20_000);
  assertEquals([good.end, bad.end], ["found", "denied"]);
  assertEquals([good.helped, good.stalls, time.pending], [0, 0, 0]);
});

Deno.test("a call that stalls is made by a helper too, and fails after 10 s", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const [first, second] = [new TestCall("/m/x").run(calls), new TestCall("/m/x").run(calls)];
  await time.pass(999);
  assertEquals([first.helped, first.stalls, second.started], [0, 0, 0]);
  await time.pass(2);
  assertEquals(first.helped + second.helped, 1);
  assertEquals([first.stalls > 0, second.stalls > 0], [true, true]);
  await time.pass(9_000);
  assertEquals([first.end, second.end], [UNANSWERED, UNANSWERED]);
  assertEquals([first.killed + second.killed, second.started], [1, 0]);
  first.direct.resolve("late");
  await settle();
  assertEquals(first.discarded, ["late"]);
  // Its thread has returned, so that the next call is an ordinary one.
  const third = new TestCall("/m/x").run(calls);
  await settle();
  third.direct.resolve("found");
  await settle();
  assertEquals([third.end, third.stalls], ["found", 0]);
});

Deno.test("a path that has just not answered gets 2 s, and its helper may answer", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  new TestCall("/m/x").run(calls);
  await time.pass(10_000);
  const next = new TestCall("/m/x").run(calls);
  await time.pass(1_999);
  assertEquals([next.end, next.started, next.helped], [undefined, 0, 1]);
  await time.pass(1);
  assertEquals(next.end, UNANSWERED.replace("10 s", "2 s"));
  // The file system was unmounted and mounted again: the thread hangs for ever, the path does not.
  const later = new TestCall("/m/x").run(calls);
  await settle();
  assertEquals([later.started, later.helped], [0, 1]);
  later.helper.resolve("found");
  await settle();
  assertEquals(later.end, "found");
  const last = new TestCall("/m/x").run(calls);
  await time.pass(9_999);
  assertEquals(last.end, undefined);
});

Deno.test("calls that wait for the helper of their path stall too", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const stalls = [0, 0];
  const found = stalls.map((_, index) =>
    calls.run(
      { path: "/m/x", helper: () => new Promise(() => {}) },
      {
        stalled: () => {
          stalls[index] = (stalls[index] ?? 0) + 1;
        },
      },
    ).catch((error) => error.message)
  );
  await time.pass(1_000);
  assertEquals(stalls.every((count) => count > 0), true);
  await time.pass(9_000);
  assertEquals(await Promise.all(found), [UNANSWERED, UNANSWERED]);
});

Deno.test("if all threads have stalled, other paths are looked at by helpers", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const hung = Array.from({ length: 8 }, (_, index) => new TestCall(`/m/${index}`).run(calls));
  const healthy = new TestCall("/etc/x").run(calls);
  await time.pass(999);
  assertEquals([healthy.started, healthy.helped], [0, 0]);
  await time.pass(1_500);
  assertEquals([healthy.started, healthy.helped], [0, 1]);
  healthy.helper.resolve("found");
  await settle();
  assertEquals(healthy.end, "found");
  hung[0]?.direct.resolve("found");
  await settle();
  assertEquals(hung[0]?.end, "found");
  const next = new TestCall("/etc/x").run(calls);
  await settle();
  assertEquals([next.started, next.helped], [1, 0]);
});

Deno.test("more hung paths than threads and helpers do not hold up a healthy one", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const hung = Array.from({ length: 90 }, (_, index) => new TestCall(`/m/${index}/x`).run(calls));
  await time.pass(2_000);
  const healthy = new TestCall("/etc/x").run(calls);
  await time.pass(300);
  assertEquals(healthy.helped, 1);
  healthy.helper.resolve("found");
  await time.pass(20_000);
  assertEquals(healthy.end, "found");
  for (const call of hung) {
    assertEquals(
      call.end,
      `${call.path} cannot be read: its file system has not answered for 10 s`,
    );
  }
  const running = hung.reduce((sum, { helped, killed }) => sum + helped - killed, 0);
  assertEquals(running, 0);
});

Deno.test("a call without a helper, and one that is aborted, end too", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const alone = new TestCall("/m/x").run(calls, { helper: false });
  const stop = new AbortController();
  const aborted = new TestCall("/m/y").run(calls, { signal: stop.signal });
  await time.pass(1_500);
  stop.abort();
  await time.pass(50);
  assertEquals([aborted.end, aborted.killed], ["/m/y cannot be read: the check has ended", 1]);
  await time.pass(10_000);
  assertEquals(alone.end, UNANSWERED);
  await assertRejects(
    () => calls.run({ path: "/z", helper: () => Promise.reject(new HostError("no")) }, {}),
    HostError,
    "no",
  );
});

Deno.test("a process that was busy does not take its own delay for that of the file system", async () => {
  // All timers that are due fire at once when the event loop turns, and answers are read after them.
  let due: (() => void)[] = [];
  const calls = new StallGuard({
    after(_ms, callback) {
      due.push(callback);
      return () => {
        due = due.filter((each) => each !== callback);
      };
    },
  });
  const call = new TestCall("/a").run(calls);
  await settle();
  for (const callback of due.splice(0)) callback();
  call.direct.resolve("found");
  await settle();
  assertEquals([call.end, call.stalls, call.helped], ["found", 0, 0]);
});

Deno.test("while one call has stalled, the next one stalls after 100 ms", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  new TestCall("/m/x").run(calls);
  await time.pass(1_500);
  const next = new TestCall("/m/y").run(calls);
  await time.pass(99.5);
  assertEquals(next.helped, 0);
  await time.pass(0.5);
  assertEquals(next.helped, 1);
});

Deno.test("calls that hang hold eight threads, and no more", async () => {
  const time = new VirtualTime();
  const calls = new StallGuard(time);
  const all = Array.from({ length: 12 }, (_, index) => new TestCall(`/m${index}/x`).run(calls));
  for (const ms of [0, 20_000]) {
    await time.pass(ms);
    assertEquals(all.filter(({ started }) => started > 0).length, 8);
  }
});

Deno.test("calls with one question share an answer, but never one that is older than they are", async () => {
  const calls = new StallGuard(new VirtualTime());
  const answers: (() => void)[] = [];
  const direct = () =>
    new Promise((resolve) => answers.push(resolve.bind(undefined, answers.length)));
  const ask = (question: string) => calls.run({ path: "/a", question, inThread: true, direct }, {});
  const asked = ["stat", "stat", "lstat", "stat"].map(ask);
  for (const [index, answer] of answers.entries()) {
    answer();
    await settle();
    if (index === 0) asked.push(ask("stat"));
  }
  assertEquals(await Promise.all(asked), [0, 1, 2, 1, 3]);
  assertEquals(answers.length, 4);
});
