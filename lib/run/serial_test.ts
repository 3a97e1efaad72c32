import { assertEquals } from "@std/assert";
import { settle } from "../../tests/support/fakes/virtual_time.ts";
import { SerialQueues } from "./serial.ts";

const NEVER = new AbortController().signal;

Deno.test("places of one name get their turn in order, each when all before it have left", async () => {
  const queues = new SerialQueues();
  const places = Array.from({ length: 4 }, () => queues.enter("apt"));
  const other = queues.enter("yum");
  const reached: number[] = [];
  places.forEach((place, index) => void place.turn(NEVER).then(() => reached.push(index)));
  await settle();
  assertEquals([reached, other.first, queues.size], [[0], true, 2]);
  // One in the middle leaves before its turn.
  places[1]?.leave();
  await settle();
  assertEquals(reached, [0]);
  places[0]?.leave();
  await settle();
  assertEquals(reached, [0, 2]);
  assertEquals(places.map(({ first }) => first), [true, false, true, false]);
  places[2]?.leave();
  await settle();
  assertEquals(reached, [0, 2, 3]);
  places[3]?.leave();
  other.leave();
  assertEquals(queues.size, 0);
  assertEquals(queues.enter("apt").first, true);
});

Deno.test("a place that is left twice lets nobody in twice", async () => {
  const queues = new SerialQueues();
  const [a, b, c] = Array.from({ length: 3 }, () => queues.enter("apt"));
  a?.leave();
  a?.leave();
  await settle();
  assertEquals([b?.first, c?.first], [true, false]);
});

Deno.test("a wait ends when its signal aborts, and the place is still to be left", async () => {
  const queues = new SerialQueues();
  const [a, b, c] = Array.from({ length: 3 }, () => queues.enter("apt"));
  const cancelling = new AbortController();
  const waiting = b?.turn(cancelling.signal);
  cancelling.abort();
  assertEquals(await waiting, false);
  assertEquals(await b?.turn(cancelling.signal), false);
  b?.leave();
  a?.leave();
  assertEquals(await c?.turn(NEVER), true);
  // A turn that has come is not missed, whatever the signal says.
  assertEquals(await c?.turn(cancelling.signal), true);
});
