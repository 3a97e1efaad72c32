/** When a report is sent again, to the millisecond: jitter adds nothing here. */
import { assertEquals, assertObjectMatch } from "@std/assert";
import {
  batchOf,
  GossipRecorder,
  NONCE,
  peerOf,
  pushOf,
  referenceOf,
  relayedOf,
} from "../../../tests/support/fakes/gossip_recorder.ts";

const DONE = { state: "done", passed: true, report: Uint8Array.of(7) } as const;
const CONFIRM = {
  type: "confirm",
  from: referenceOf("a"),
  batchId: batchOf("a").id,
  node: "self",
} as const;
const MIDDLE = { next: () => 0.5, bytes: (length: number) => new Uint8Array(length) };

/** A node that owes its origin `a` a report. */
function make() {
  const node = new GossipRecorder({ peers: ["a", "b"], machine: { random: MIDDLE } });
  node.machine.memberChanged("a");
  node.receive(pushOf(batchOf("a"), "a"));
  node.takeSends();
  const delay = () => node.lastTimer("report_retry").delayMs;
  const become = (changes: Parameters<typeof peerOf>[1]) => {
    node.peers.set("a", peerOf("a", changes));
    node.machine.memberChanged("a");
  };
  return { node, delay, become, id: batchOf("a").id };
}

Deno.test("a report is sent again after 2 s, and twice as long with each attempt up to a minute", () => {
  const { node, delay, id } = make();
  node.machine.report(id, DONE);
  const delays: number[] = [];
  for (let attempt = 0; attempt < 7; attempt++) {
    node.takeSends();
    delays.push(delay());
    node.fireLast("report_retry");
  }
  assertEquals(delays, [2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]);
});

Deno.test("after a send that failed it is 200 ms at first, and doubles as well", () => {
  const { node, delay, id } = make();
  node.machine.report(id, DONE);
  const delays: number[] = [];
  for (let attempt = 0; attempt < 10; attempt++) {
    node.takeSends({ ok: false });
    delays.push(delay());
    node.fireLast("report_retry");
  }
  assertEquals(delays, [200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 51_200, 60_000]);
});

Deno.test("an origin that failed, left or is unknown is tried every ten minutes", () => {
  for (const state of ["dead", "left"] as const) {
    const { node, delay, become, id } = make();
    become({ state });
    node.machine.report(id, DONE);
    assertEquals(delay(), 600_000, state);
    node.takeSends({ ok: false });
    assertEquals(delay(), 600_000, state);
  }
  const unknown = make();
  unknown.node.peers.delete("a");
  unknown.node.machine.report(unknown.id, DONE);
  assertEquals(unknown.delay(), 600_000);
  const suspect = make();
  suspect.become({ state: "suspect" });
  suspect.node.machine.report(suspect.id, DONE);
  assertEquals(suspect.delay(), 2_000);
});

Deno.test("an origin that is back gets its reports within a second, as if for the first time", () => {
  const { node, delay, become, id } = make();
  become({ state: "dead" });
  node.machine.report(id, DONE);
  node.takeSends();
  become({});
  assertEquals(delay(), 500);
  node.fireLast("report_retry");
  const [first] = node.takeSends({ type: "report" });
  assertEquals([first?.to, delay()], ["a", 2_000]);
});

Deno.test("a send that fails once its report was replaced is not followed by another", () => {
  const { node, id } = make();
  node.machine.report(id, { state: "running" });
  node.fireLast("report_retry");
  const [running] = node.holdSends();
  node.machine.report(id, DONE);
  node.takeSends();
  const timers = node.timers().length;
  node.sent(running!.id, false);
  assertEquals(node.timers().length, timers);
});

Deno.test("a running report that was confirmed is not sent again, and makes room for the result", () => {
  const { node, id } = make();
  node.machine.report(id, { state: "running" });
  node.fireLast("report_retry");
  assertEquals(node.takeSends({ type: "report" }).length, 1);
  node.confirm({ ...CONFIRM, state: "running" });
  node.fireLast("report_retry");
  assertEquals(node.takeSends(), []);
  assertEquals(node.machine.status().reports, 1);
  node.machine.report(id, DONE);
  assertEquals(node.takeSends({ type: "report" }).length, 1);
  assertEquals(node.machine.status().reports, 1);
  node.confirm({ ...CONFIRM, state: "done" });
  assertEquals(node.machine.status().reports, 0);
});

Deno.test("the origin's clock is asked for at once, and only the answer with the nonce counts", () => {
  const { node } = make();
  node.datagrams = [];
  const answers: unknown[] = [];
  node.machine.askClock(batchOf("a"), 10_000, (answered) => answers.push(answered));
  assertObjectMatch(node.datagrams[0]!, { to: "a", message: { report: { state: "running" } } });
  node.nowMs += 40;
  node.receive({ ...CONFIRM, state: "running", nonce: NONCE, originMs: 1 });
  node.confirm({ ...CONFIRM, state: "running", originMs: 5_000 });
  assertEquals(answers, [{ response: 5_000, roundTripMs: 40 }]);
  assertEquals([...node.running].filter(({ type }) => type === "request"), []);
});

Deno.test("the request for the clock is sent again, also through a relay, until its deadline", () => {
  const { node } = make();
  node.datagrams = [];
  const answers: unknown[] = [];
  node.machine.askClock(batchOf("a"), 10_000, (answered) => answers.push(answered));
  const deadline = node.timers().find(({ type }) => type === "request")!;
  node.fireLast("request");
  node.fireLast("request");
  const sends = node.takeSends().map(({ to, message }) => [to, message.type]);
  assertEquals(sends, [["a", "report"], ["b", "relay"]]);
  node.fire(deadline);
  assertEquals(answers, [undefined]);
  assertEquals([...node.running].filter(({ type }) => type === "request"), []);
});

Deno.test("a report is given up after a day, not a millisecond before", () => {
  const { node, id } = make();
  node.machine.report(id, DONE);
  node.takeEvents();
  const expire = () => node.fire(node.lastTimer("expire").timer);
  node.nowMs += 24 * 3_600_000 - 1;
  expire();
  assertEquals(node.machine.status().reports, 1);
  node.nowMs += 1;
  expire();
  assertEquals(node.machine.status().reports, 0);
});

Deno.test("a report has one timer, and none once it is confirmed", () => {
  const { node, id } = make();
  const running = () =>
    node.timers().filter((timer) => timer.type === "report_retry" && node.running.has(timer));
  node.machine.report(id, { state: "running" });
  node.machine.report(id, DONE);
  node.takeSends({ ok: false });
  assertEquals(running(), [node.lastTimer("report_retry").timer]);
  node.confirm({ ...CONFIRM, state: "done" });
  assertEquals(running(), []);
});

Deno.test("a report and its confirmation are one datagram each", () => {
  const { node, id } = make();
  node.datagrams = [];
  node.machine.report(id, DONE);
  assertObjectMatch(node.datagrams[0]!, { to: "a", message: { type: "report", datagram: true } });
  node.confirm({ ...CONFIRM, state: "done" });
  node.fireLast("report_retry");
  assertEquals(
    [node.datagrams.length, node.takeSends(), node.machine.status().reports],
    [1, [], 0],
  );
});

Deno.test("a datagram without a confirmation is followed after 300 ms by a message to the origin", () => {
  const { node, delay, id } = make();
  node.datagrams = [];
  node.machine.report(id, DONE);
  assertEquals(delay(), 300);
  node.fireLast("report_retry");
  const sends = node.takeSends().map((
    { to, message },
  ) => [to, message.type, "datagram" in message]);
  assertEquals([sends, node.datagrams.length, delay()], [[["a", "report", false]], 1, 2_000]);
});

Deno.test("no datagram goes to an unverified origin, or while another report waits", () => {
  const { node, become, id } = make();
  node.datagrams = [];
  become({ unverified: true });
  node.machine.report(id, DONE);
  const other = batchOf("b", { number: 2 });
  node.receive(pushOf(other, "b"));
  node.machine.report(other.id, DONE);
  assertEquals([node.datagrams, node.takeSends({ type: "report" }).length], [[], 2]);
});

Deno.test("the origin confirms a datagram with one once it is durable, and a message with a message", () => {
  const node = new GossipRecorder({ peers: ["a", "b"] });
  const report = { batchId: node.submit().id, node: "a", ...DONE };
  const message = { type: "report", from: referenceOf("a"), nonce: NONCE, report } as const;
  node.datagrams = [];
  const confirmations = () => [node.takeSends({ type: "confirm" }).length, node.datagrams?.length];
  node.journalHangs = true;
  node.receive({ ...message, datagram: true });
  assertEquals(confirmations(), [0, 0]);
  node.journalHangs = false;
  assertEquals(confirmations(), [0, 1]);
  node.receive(message);
  assertEquals(confirmations(), [1, 1]);
  node.receive(relayedOf("b", { ...message, datagram: true }));
  assertEquals(confirmations(), [1, 1]);
  node.datagrams = undefined;
  node.receive({ ...message, datagram: true });
  assertEquals(confirmations(), [1, undefined]);
});
