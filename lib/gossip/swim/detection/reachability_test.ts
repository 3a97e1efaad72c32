/** Members that are reached over only one of UDP and TCP. */
import { assert, assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { Recorder } from "../../../../tests/sim/simulator/recorder.ts";

/** Which transports reach peer 1; both reach all other peers. */
interface Transports {
  readonly udp: boolean;
  readonly tcp: boolean;
}

/** Lets time pass while the peers answer over the transports that work. */
function pass(me: Recorder, { ms, udp, tcp }: Transports & { ms: number }): void {
  for (let passedMs = 0; passedMs < ms; passedMs += 50) {
    me.pass(50);
    for (const { to, message } of me.sent("ping")) {
      const number = Number(to.host.split(".")[3]);
      if (number === 1 && !udp) continue;
      me.hear(number, { type: "ack", sequence: message.sequence, payload: new Uint8Array() });
    }
    me.packets.length = 0;
    for (const { exchange, request } of me.exchanges.splice(0)) {
      if (request.type !== "ping") continue;
      const works = tcp || exchange.to.host !== "10.0.0.1";
      const { sequence } = request;
      if (works) {
        me.machine.receiveReply(exchange, { type: "ack", sequence, payload: new Uint8Array() });
      } else me.machine.exchangeFailed(exchange, "timed out");
    }
  }
}

function degraded(me: Recorder): string | undefined {
  return me.machine.member("peer-1")?.degraded;
}

Deno.test("a member without UDP is degraded, not suspected, and recovers", () => {
  const me = Recorder.among(4);
  pass(me, { ms: 20_000, udp: false, tcp: true });
  assertEquals(me.expectEvent("member_degraded").member.degraded, "tcp");
  me.rejectEvent("member_suspected");
  assertEquals(degraded(me), "tcp");
  pass(me, { ms: 10_000, udp: true, tcp: true });
  assertEquals(me.expectEvent("member_degraded").member.degraded, undefined);
});

Deno.test("a member without TCP is detected by occasional pings over TCP", () => {
  const me = Recorder.among(4, { tcpCheckEvery: 10 });
  pass(me, { ms: 90_000, udp: true, tcp: false });
  assertEquals(me.expectEvent("member_degraded").member.degraded, "udp");
  pass(me, { ms: 20_000, udp: true, tcp: true });
  assertEquals(me.expectEvent("member_degraded").member.degraded, undefined);
});

Deno.test("a member without TCP is detected within a known time, whatever the random order", () => {
  for (let seed = 1; seed <= 50; seed++) {
    const me = Recorder.among(4, { tcpCheckEvery: 10, random: new SeededRandom(`${seed}`) });
    // Ten probes of each of four members, a second apart, and two more probes for certainty.
    pass(me, { ms: 50_000, udp: true, tcp: false });
    assertEquals(degraded(me), "udp", `seed ${seed}`);
  }
});

Deno.test("failures and successes of the application's streams count", () => {
  const me = Recorder.among(4, { tcpCheckEvery: 1_000 });
  me.machine.streamFailed("peer-1");
  me.machine.streamFailed("nobody");
  pass(me, { ms: 10_000, udp: true, tcp: false });
  assertEquals(degraded(me), "udp");
  me.machine.streamWorked("peer-1");
  assertEquals(degraded(me), undefined);
});

/** Answers each ping over UDP for so many probes; in which of them the member was also pinged over TCP. */
function checkedProbes(me: Recorder, probes: number): number[] {
  const checked: number[] = [];
  for (let probe = 1; probe <= probes; probe++) {
    me.exchanges.length = 0;
    const { sequence } = me.nextPing();
    if (me.exchanges.some(({ request }) => request.type === "ping")) checked.push(probe);
    me.hear(1, { type: "ack", sequence, payload: new Uint8Array() });
    me.pass(500);
  }
  return checked;
}

Deno.test("every tcpCheckEvery probes of a member it is also pinged over TCP, from a random one on", () => {
  const [first = 0, ...others] = checkedProbes(Recorder.among(1, { tcpCheckEvery: 3 }), 9);
  assert(first >= 1 && first <= 3, `first over TCP in probe ${first}`);
  assertEquals(others, [first + 3, first + 6]);
  assertEquals(checkedProbes(Recorder.among(1, { tcpCheckEvery: 1 }), 3), [1, 2, 3]);
  assertEquals(checkedProbes(Recorder.among(1, { tcpCheckEvery: 0 }), 10), []);
  const without = Recorder.among(1, { tcpCheckEvery: 1, tcpPings: false });
  assertEquals(checkedProbes(without, 5), []);
});

Deno.test("a member to which TCP failed once is pinged over TCP in each probe until that works", () => {
  const me = Recorder.among(1, { tcpCheckEvery: 1_000 });
  me.machine.streamFailed("peer-1");
  assertEquals(checkedProbes(me, 3), [1, 2, 3]);
  me.machine.streamWorked("peer-1");
  assertEquals(checkedProbes(me, 3), []);
  const never = Recorder.among(1, { tcpCheckEvery: 0 });
  never.machine.streamFailed("peer-1");
  assertEquals(checkedProbes(never, 3), []);
});

Deno.test("an answer over TCP alone is a sign of this node's good health, too", () => {
  const me = Recorder.among(1);
  const ack = { type: "ack", payload: new Uint8Array() } as const;
  me.hear(1, { ...ack, sequence: me.nextPing().sequence });
  me.hear(1, { type: "suspect", name: "me", incarnation: 1, from: "peer-1" });
  assertEquals(me.machine.healthScore, 1);
  const { sequence } = me.nextPing();
  me.pass(600);
  const { exchange } = me.takeExchange("ping");
  me.machine.receiveReply(exchange, { ...ack, sequence });
  me.pass(1_500);
  assertEquals(me.machine.healthScore, 0);
});

Deno.test("one failure does not make a member degraded", () => {
  const me = Recorder.among(4, { tcpCheckEvery: 1_000 });
  me.machine.streamFailed("peer-1");
  pass(me, { ms: 10_000, udp: true, tcp: true });
  me.rejectEvent("member_degraded");
});

Deno.test("a member that neither transport reaches fails, and is not degraded", () => {
  const me = Recorder.among(4, { tcpCheckEvery: 3 });
  pass(me, { ms: 40_000, udp: false, tcp: false });
  me.rejectEvent("member_degraded");
  me.expectEvent("member_failed");
  assertEquals(me.machine.member("peer-1")?.degraded, undefined);
});

Deno.test("no push/pull goes to members without TCP", () => {
  const me = Recorder.among(4, { tcpCheckEvery: 2 });
  pass(me, { ms: 60_000, udp: true, tcp: false });
  assertEquals(degraded(me), "udp");
  me.exchanges.length = 0;
  for (let round = 0; round < 40; round++) {
    me.pass(1_000);
    const asked = me.exchanges.filter(({ exchange }) => exchange.purpose === "push_pull");
    assert(asked.every(({ exchange }) => exchange.to.host !== "10.0.0.1"));
  }
});

Deno.test("the third failure in a row makes a member degraded", () => {
  const me = Recorder.among(1);
  const states = Array.from({ length: 3 }, () => {
    const { sequence } = me.nextPing();
    me.hear(1, { type: "ack", sequence, payload: new Uint8Array() });
    me.machine.streamFailed("peer-1");
    return degraded(me);
  });
  assertEquals(states, [undefined, undefined, "udp"]);
});

Deno.test("an ack from before the failures of TCP does not show that UDP still works", () => {
  const me = Recorder.among(1);
  const { sequence } = me.nextPing();
  me.hear(1, { type: "ack", sequence, payload: new Uint8Array() });
  for (let count = 0; count < 3; count++) me.machine.streamFailed("peer-1");
  assertEquals(degraded(me), undefined);
});

Deno.test("the third probe in a row that only TCP answers makes a member degraded", () => {
  const me = Recorder.among(1);
  me.nextPing();
  const states = Array.from({ length: 3 }, () => {
    const { sequence } = me.sent("ping").at(-1)!.message;
    me.pass(600);
    const { exchange } = me.takeExchange("ping");
    me.machine.receiveReply(exchange, { type: "ack", sequence, payload: new Uint8Array() });
    me.pass(380);
    const beforeDeadline = degraded(me);
    me.pass(20);
    return [beforeDeadline, degraded(me)];
  });
  assertEquals(states, [[undefined, undefined], [undefined, undefined], [undefined, "tcp"]]);
});

Deno.test("members without UDP get no indirect pings", () => {
  const me = Recorder.among(4);
  pass(me, { ms: 20_000, udp: false, tcp: true });
  assertEquals(degraded(me), "tcp");
  let { number } = me.nextPing();
  while (number === 1) {
    pass(me, { ms: 1_000, udp: false, tcp: true });
    number = me.nextPing().number;
  }
  me.pass(600);
  const hosts = new Set(me.sent("indirectPing").map(({ to }) => to.host));
  assertEquals([hosts.size, hosts.has("10.0.0.1")], [2, false]);
});
