import { assertEquals } from "@std/assert";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { type AcquireOptions, KeyedLimiter } from "./keyed_limiter.ts";

const NEVER = new AbortController().signal;

/** Acquires permits and records which paths got one, and which gave up. */
function recorder(limiter: KeyedLimiter): {
  readonly decided: string[];
  ask(path: string, options?: Partial<AcquireOptions>): void;
} {
  const decided: string[] = [];
  const ask = (path: string, options: Partial<AcquireOptions> = {}) => {
    void limiter.acquire(path, { signal: NEVER, ...options })
      .then((got) => decided.push(got ? path : `not ${path}`));
  };
  return { decided, ask };
}

Deno.test("one operation on a path runs at once, and so many in all, in their order", async () => {
  const limiter = new KeyedLimiter({ active: 2, total: 2 });
  const { decided, ask } = recorder(limiter);
  for (const path of ["/a", "/a", "/b", "/c"]) ask(path);
  await settle();
  assertEquals(decided, ["/a", "/b"]);
  limiter.release("/a");
  await settle();
  assertEquals(decided, ["/a", "/b", "/a"]);
  limiter.release("/b");
  await settle();
  assertEquals(decided, ["/a", "/b", "/a", "/c"]);
});

Deno.test("a stalled operation makes others of its path give up, and all if all have stalled", async () => {
  const limiter = new KeyedLimiter({ active: 2, total: 2 });
  const { decided, ask } = recorder(limiter);
  const unlessStalled = true;
  for (const path of ["/a", "/b", "/a"]) ask(path, { unlessStalled });
  limiter.stall("/a");
  ask("/a", { unlessStalled });
  ask("/c", { unlessStalled });
  await settle();
  assertEquals(decided, ["/a", "/b", "not /a", "not /a"]);
  limiter.stall("/b");
  await settle();
  assertEquals(decided.slice(4), ["not /c"]);
  assertEquals(limiter.stalled, 2);
  limiter.release("/a");
  ask("/c", { unlessStalled });
  await settle();
  assertEquals(decided.slice(5), ["/c"]);
  assertEquals(limiter.stalled, 1);
});

Deno.test("stalled operations are not active, and the oldest is evicted for the next", async () => {
  const limiter = new KeyedLimiter({ active: 1, total: 3 });
  const { decided, ask } = recorder(limiter);
  const evicted: string[] = [];
  for (const path of ["/m/1", "/m/2", "/m/3"]) {
    ask(path, { evict: () => evicted.push(path) });
    limiter.stall(path);
  }
  await settle();
  assertEquals(decided, ["/m/1", "/m/2", "/m/3"]);
  assertEquals(evicted, []);
  ask("/x/1");
  await settle();
  assertEquals(evicted, ["/m/1"]);
  assertEquals(decided.length, 3);
  limiter.release("/m/1");
  await settle();
  assertEquals(decided[3], "/x/1");
});

Deno.test("paths near one that has stalled come last", async () => {
  for (const stalled of ["/m/n/1", "/m/n"]) {
    const limiter = new KeyedLimiter({ active: 1, total: 3 });
    const { decided, ask } = recorder(limiter);
    for (const path of [stalled, "/m/n/2", "/m/n/3", "/etc/x"]) ask(path);
    limiter.stall(stalled);
    await settle();
    assertEquals(decided, [stalled, "/etc/x"]);
  }
});

Deno.test("who gives up waits no longer", async () => {
  const limiter = new KeyedLimiter({ active: 1, total: 1 });
  const { decided, ask } = recorder(limiter);
  const leaving = new AbortController();
  ask("/a");
  ask("/b", { signal: leaving.signal });
  ask("/c");
  leaving.abort();
  ask("/d", { signal: leaving.signal });
  limiter.release("/a");
  await settle();
  assertEquals(decided.toSorted(), ["/a", "/c", "not /b", "not /d"]);
});
