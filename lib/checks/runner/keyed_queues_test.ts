import { assertEquals } from "@std/assert";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { KeyedQueues } from "./keyed_queues.ts";

const NEVER = new AbortController().signal;

Deno.test("places of one name get their turn in order, each when all before it have left", async () => {
  const queues = new KeyedQueues();
  const places = Array.from({ length: 4 }, () => queues.enter("apt"));
  const other = queues.enter("yum");
  const reached: number[] = [];
  places.forEach((place, index) => void place.wait(NEVER).then(() => reached.push(index)));
  await settle();
  assertEquals([reached, other.isReady, queues.size], [[0], true, 2]);
  // One in the middle leaves before its turn.
  places[1]?.leave();
  await settle();
  assertEquals(reached, [0]);
  places[0]?.leave();
  await settle();
  assertEquals(reached, [0, 2]);
  assertEquals(places.map(({ isReady }) => isReady), [true, false, true, false]);
  places[2]?.leave();
  await settle();
  assertEquals(reached, [0, 2, 3]);
  places[3]?.leave();
  other.leave();
  assertEquals(queues.size, 0);
  assertEquals(queues.enter("apt").isReady, true);
});

Deno.test("a place that is left twice lets nobody in twice", async () => {
  const queues = new KeyedQueues();
  const [a, b, c] = Array.from({ length: 3 }, () => queues.enter("apt"));
  a?.leave();
  a?.leave();
  await settle();
  assertEquals([b?.isReady, c?.isReady], [true, false]);
});

Deno.test("a wait ends when its signal aborts, and the place is still to be left", async () => {
  const queues = new KeyedQueues();
  const [a, b, c] = Array.from({ length: 3 }, () => queues.enter("apt"));
  const cancelling = new AbortController();
  const waiting = b?.wait(cancelling.signal);
  cancelling.abort();
  assertEquals(await waiting, false);
  assertEquals(await b?.wait(cancelling.signal), false);
  b?.leave();
  a?.leave();
  assertEquals(await c?.wait(NEVER), true);
  // A turn that has come is not missed, whatever the signal says.
  assertEquals(await c?.wait(cancelling.signal), true);
});
