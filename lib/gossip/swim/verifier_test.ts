import { assertEquals } from "@std/assert";
import { addressOf, aliveOf, Recorder } from "../../../tests/sim/simulator/recorder.ts";

/** A node that another one has told of `peer-2`. */
function withUnverified(): Recorder {
  const me = Recorder.among(1, { tcpPings: false });
  me.hear(1, aliveOf(2));
  me.clear();
  return me;
}

Deno.test("a ping verifies a member only by an ack with its number from the address of the member", () => {
  const verifies = ({ from, wrongBy }: { from: number; wrongBy: number }) => {
    const me = withUnverified();
    const calls: unknown[] = [];
    me.machine.verify("peer-2", (over) => calls.push(over));
    const sequence = me.sent("ping").at(-1)!.message.sequence ^ wrongBy;
    const ack = { type: "ack", sequence: sequence >>> 0, payload: new Uint8Array() } as const;
    me.hear(from, ack);
    me.hear(from, ack);
    return [calls, me.machine.isUnverified("peer-2")];
  };
  assertEquals(verifies({ from: 1, wrongBy: 0 }), [[], true]);
  assertEquals(verifies({ from: 2, wrongBy: 0x100 }), [[], true]);
  assertEquals(verifies({ from: 2, wrongBy: 0 }), [["udp"], false]);
});

Deno.test("without an ack in 300 ms, one ping over TCP decides for all who wait", () => {
  for (const [answer, over] of [["ack", "tcp"], ["wrong"], ["error"], ["none"]]) {
    const me = withUnverified();
    const calls: unknown[] = [];
    for (let count = 0; count < 2; count++) me.machine.verify("peer-2", (over) => calls.push(over));
    assertEquals(me.sent("ping").length, 1);
    me.pass(299);
    assertEquals(me.exchanges.filter(({ exchange }) => exchange.purpose === "ping"), []);
    me.pass(1);
    const { exchange, request } = me.takeExchange("ping");
    const sequence = request.type === "ping" && answer === "ack" ? request.sequence : 0;
    if (answer === "none") me.machine.exchangeFailed(exchange, "timed out");
    else if (answer === "error") me.machine.receiveReply(exchange, { type: "error", message: "" });
    else me.machine.receiveReply(exchange, { type: "ack", sequence, payload: new Uint8Array() });
    assertEquals([calls, me.machine.isUnverified("peer-2")], [[over, over], over === undefined]);
  }
});

Deno.test("without a key, a node introduces itself to a member only after that has acknowledged a ping", () => {
  const me = withUnverified();
  me.machine.introduceTo("peer-2");
  assertEquals(me.sent("alive"), []);
  const { sequence } = me.sent("ping").at(-1)!.message;
  me.hear(2, { type: "ack", sequence, payload: new Uint8Array() });
  const introductions = me.sent("alive").map(({ to, message }) => [to, message.name]);
  assertEquals(introductions, [[addressOf(2), "me"]]);
});
