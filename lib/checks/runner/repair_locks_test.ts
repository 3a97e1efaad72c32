import { assertEquals } from "@std/assert";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { RepairLocks } from "./repair_locks.ts";

const NEVER = new AbortController().signal;
const checkOf = (path) => ({ name: path, type: "file_exists", fields: { path }, action: "fix" });

Deno.test("a repair waits for each equal one before it, and for no other", async () => {
  const locks = new RepairLocks();
  const [one, two] = [{}, {}];
  const requests = [[one, "/a"], [one, "/b"], [one, "/a"], [two, "/c"], [one, "/d"]]
    .map(([run, path]) => locks.request(checkOf(path), run));
  const granted = [];
  requests.forEach((request, index) => void request.acquire(NEVER).then(() => granted.push(index)));
  for (
    const [ended, expected] of [[0, [0, 1]], [2, [0, 1, 2]], [1, [0, 1, 2]], [3, [0, 1, 2, 3]]]
  ) {
    await settle();
    assertEquals(granted, expected);
    requests[ended][Symbol.dispose]();
  }
  await settle();
  assertEquals(granted, [0, 1, 2, 3, 4]);
  assertEquals(requests.map(({ isStale }) => isStale), [false, false, true, true, true]);
});

Deno.test("a wait for a repair ends when its signal aborts, and lets nobody overtake", async () => {
  const locks = new RepairLocks();
  const [a, b, c, d] = Array.from({ length: 4 }, () => locks.request(checkOf("/a"), {}));
  const cancelling = new AbortController();
  assertEquals(await a.acquire(NEVER), true);
  const waiting = b.acquire(cancelling.signal);
  cancelling.abort();
  assertEquals([await waiting, await c.acquire(cancelling.signal)], [false, false]);
  let isGranted = false;
  void d.acquire(NEVER).then(() => {
    isGranted = true;
  });
  b[Symbol.dispose]();
  c[Symbol.dispose]();
  await settle();
  assertEquals(isGranted, false);
  a[Symbol.dispose]();
  await settle();
  assertEquals(isGranted, true);
});
