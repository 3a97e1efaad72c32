import { assertEquals } from "@std/assert";
import { judge } from "./judge.ts";
import { emptyEvidence } from "./evidence.ts";

const FAILURE = { node: "a", check: "shop/up", critical: true, fromMs: 10 };
const BOUND = { schedule: "shop", maxRepairs: 9, windowMs: 1000 };

/** The violations among two members with one receiver. */
function verdict(parts) {
  const members = ["a", "b"].map((node) => ({ node, fromMs: 0 }));
  const evidence = { ...emptyEvidence(100), members, receivers: [{ name: "ops" }], ...parts };
  return judge(evidence).map(({ rule, text }) => `${rule}: ${text}`);
}

function notice(atMs, state, nodes = [], more = {}) {
  return { atMs, receiver: "ops", kind: "check", about: "shop/up", state, nodes, ...more };
}

function calm(atMs, a, b = {}) {
  const member = (node, shown) => ({ node, state: "current", failing: [], ...shown });
  return { atMs, views: a ? [{ viewer: "b", members: [member("a", a), member("b", b)] }] : [] };
}

function repair(node, startMs, endMs) {
  return { node, kind: "repair", name: "shop/up", startMs, endMs };
}

Deno.test("the judge accepts a failure and a recovery that are shown and told", () => {
  const failures = [{ ...FAILURE, untilMs: 60 }];
  const notices = [notice(20, "firing", ["a"]), notice(70, "resolved")];
  const calms = [calm(50, { failing: ["shop/up"] }), calm(90, {})];
  assertEquals(verdict({ failures, notices, calms }), []);
});

Deno.test("the judge finds a lasting failure that is not shown or not told", () => {
  assertEquals(verdict({ failures: [FAILURE], calms: [calm(50, {})] }), [
    "status: the status on b does not name on a: check shop/up",
    "untold: ops has no open alert of: check shop/up on a",
  ]);
  const failures = [{ ...FAILURE, critical: false }];
  const receivers = [{ name: "ops", criticalOnly: true }];
  assertEquals(verdict({ failures, receivers, calms: [calm(50)] }), []);
});

Deno.test("the judge wants each member named, unless it may join an alert quietly", () => {
  const told = { notices: [notice(20, "firing", ["a"])], calms: [calm(50)] };
  const second = { ...FAILURE, node: "b" };
  assertEquals(verdict({ ...told, failures: [FAILURE, second] }).length, 1);
  assertEquals(verdict({ ...told, failures: [FAILURE, { ...second, joinsQuietly: true }] }), []);
});

Deno.test("the judge wants a recovery, unless the member is down or the alert flaps", () => {
  const told = { failures: [{ ...FAILURE, untilMs: 30 }], calms: [calm(50)] };
  const notices = [notice(20, "firing", ["a"])];
  assertEquals(verdict({ ...told, notices }), [
    "untold: ops was not told of the end of: check shop/up on a",
  ]);
  assertEquals(verdict({ ...told, notices: [notice(20, "flapping", ["a"])] }), []);
  const outages = [{ node: "a", kind: "down", fromMs: 25 }];
  assertEquals(verdict({ ...told, notices, outages }), [
    "untold: ops has no open alert of: member down on a",
  ]);
});

Deno.test("the judge wants no recovery of an alert whose sender died as it sent it", () => {
  const told = { failures: [{ ...FAILURE, untilMs: 30 }], calms: [calm(900)] };
  const notices = [notice(20, "firing", ["a"], { sender: "b" })];
  const diedAt = (fromMs) => [{ node: "b", kind: "down", fromMs, untilMs: 800 }];
  assertEquals(verdict({ ...told, notices, outages: diedAt(25) }), []);
  assertEquals(verdict({ ...told, notices, outages: diedAt(700) }).length, 1);
});

Deno.test("the judge wants the recovery of one member only where each has its own alert", () => {
  const failures = [{ ...FAILURE, untilMs: 30 }, { ...FAILURE, node: "b" }];
  const told = { failures, notices: [notice(20, "firing", ["a", "b"])], calms: [calm(50)] };
  assertEquals(verdict(told), []);
  assertEquals(verdict({ ...told, receivers: [{ name: "ops", perMember: true }] }).length, 1);
});

Deno.test("the judge finds an alert without a cause, and a false recovery", () => {
  const notices = [
    notice(20, "firing", ["a", "b"]),
    notice(30, "resolved"),
    notice(40, "firing", ["b"], { kind: "member_failed", about: "" }),
  ];
  assertEquals(verdict({ failures: [FAILURE], notices }), [
    "untrue: a member told ops that check shop/up is firing, which is not so on b",
    "untrue: a member told ops that check shop/up is resolved, which is not so on a",
    "untrue: a member told ops that member down is firing, which is not so on b",
  ]);
});

Deno.test("the judge accepts the late recovery of an earlier failure", () => {
  const failures = [{ ...FAILURE, untilMs: 30 }, { ...FAILURE, fromMs: 40 }];
  const notices = [notice(20, "firing", ["a"]), notice(50, "resolved")];
  assertEquals(verdict({ failures, notices }), []);
});

Deno.test("the judge finds daemons that do not come up or end, and forgotten members", () => {
  const sessions = [{ node: "a", startMs: 1 }, { node: "b", startMs: 2, upMs: 3, crash: "1" }];
  assertEquals(verdict({ sessions, calms: [calm(50)] }), [
    "daemon: b ended by itself: 1",
    "daemon: a was started and has not come up",
  ]);
  const members = [{ node: "a", fromMs: 0, untilMs: 9 }, { node: "b", fromMs: 0 }];
  assertEquals(verdict({ members, calms: [calm(50, { state: "down" }, { state: "unknown" })] }), [
    "status: the status on b lists a, which is forgotten",
    "status: the status on b shows b as unknown, not as current",
  ]);
});

Deno.test("the judge holds repairs against each bound", () => {
  const failures = [FAILURE, { ...FAILURE, node: "b" }];
  const actions = [repair("a", 20, 30), repair("b", 25, 35), repair("a", 35, 40)];
  const under = (bound) => verdict({ failures, actions, bounds: [{ ...BOUND, ...bound }] });
  assertEquals(under({ maxRepairing: 2, maxMembers: 2, maxRepairs: 1, windowMs: 15 }), []);
  assertEquals(under({ maxRepairing: 1, maxMembers: 1, maxRepairs: 1 }), [
    "repair: b ran the repair shop/up beside a; -max-repairing is 1",
    "repair: b ran the repair shop/up after it had failed on 1 members",
    "repair: a ran the repair shop/up beyond -max-repairs 1",
  ]);
});

Deno.test("the judge finds actions that ran twice, unasked or not at all", () => {
  const batch = { node: "a", kind: "batch", name: "one", startMs: 1, endMs: 2 };
  const actions = [batch, { ...batch, node: "b" }, { ...batch, startMs: 3 }, repair("b", 20, 30)];
  const failures = [{ ...FAILURE, critical: false, repairable: true }];
  assertEquals(verdict({ actions, failures, receivers: [], calms: [calm(50)] }), [
    "twice: a ran the batch one for the second time",
    "twice: b ran the repair shop/up although its check passed",
    "repair: shop/up is not repaired on a",
  ]);
});
