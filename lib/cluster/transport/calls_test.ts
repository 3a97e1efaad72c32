import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { boolean } from "../../base/msgpack_codec.ts";
import { decodeCall } from "./call_codec.ts";
import { Calls } from "./calls.ts";
import { SendQueue } from "./send_queue.ts";

Deno.test("a call that has timed out in the send queue is not sent", async () => {
  const time = new VirtualTime();
  const common = { clock: time, timers: time, random: new SeededRandom(1), drop() {} };
  const sent = [];
  const queue = new SendQueue({
    ...common,
    limits: { maxSends: 1, maxSendsPerPeer: 1, maxQueuedSends: 9 },
    transmit: (_, { message }) => sent.push(decodeCall(message).method),
  });
  const calls = new Calls({
    ...common,
    peers: { self: { name: "a" }, peer: (name) => ({ name }) },
    transport: { send: (outgoing) => queue.send(outgoing), sendDatagram: () => false },
  });
  calls.supports = () => true;
  for (const [name, timeoutMs] of [["first", 500], ["expired", 500], ["wanted", 5_000]]) {
    void calls.call("b", { name, request: boolean, response: boolean }, true, timeoutMs);
  }
  await time.pass(600);
  queue.sent(1, true);
  assertEquals(sent, ["first", "wanted"]);
});
