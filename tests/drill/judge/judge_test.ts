import { assertEquals, assertMatch } from "@std/assert";
import { judge } from "./judge.ts";
import { emptyEvidence } from "./evidence.ts";

const FAILURE = { node: "a", check: "shop/up", critical: true, fromMs: 10 };
const BOUND = { schedule: "shop", maxRepairs: 9, windowMs: 1000 };

/** The violations among three members with one receiver, and then the allowances that were used. */
function verdict(parts) {
  const members = ["a", "b", "c"].map((node) => ({ node, fromMs: 0 }));
  const evidence = { ...emptyEvidence(100), members, receivers: [{ name: "ops" }], ...parts };
  const { violations, allowed } = judge(evidence);
  return [
    ...violations.map(({ rule, text }) => `${rule}: ${text}`),
    ...Object.entries(allowed).filter(([, count]) => count > 0).map(([name, n]) => `${n} ${name}`),
  ];
}

function notice(atMs, state, nodes = [], more = {}) {
  return { atMs, receiver: "ops", kind: "check", about: "shop/up", state, nodes, ...more };
}

function calm(atMs, a, b = {}, checks = ["shop/up"]) {
  const members = Object.entries({ a, b, c: {} })
    .map(([node, shown]) => ({
      node,
      state: "current",
      failing: [],
      schedules: ["shop"],
      ...shown,
    }));
  return { atMs, views: a ? [{ viewer: "b", checks: new Set(checks), members }] : [] };
}

function hold(node, effects, more = {}) {
  return { node, scope: "shop", effects, fromMs: 5, ...more };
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
    "status: the status on b does not name on a: shop/up",
    "untold: ops has no open alert of: check shop/up on a",
  ]);
  const failures = [{ ...FAILURE, critical: false }];
  const receivers = [{ name: "ops", criticalOnly: true }];
  assertEquals(verdict({ failures, receivers, calms: [calm(50)] }), []);
});

Deno.test("the judge wants each member named, unless it fails just after a message", () => {
  const told = { notices: [notice(20, "firing", ["a"])], calms: [calm(50)] };
  const second = (more) => ({ ...told, failures: [FAILURE, { ...FAILURE, node: "b", ...more }] });
  assertEquals(verdict(second({})).length, 1);
  assertEquals(verdict(second({ fromMs: 30, joinsWithinMs: 10 })), ["1 joined"]);
  assertEquals(verdict(second({ fromMs: 31, joinsWithinMs: 10 })).length, 1);
});

Deno.test("the judge wants a recovery, unless the member is down", () => {
  const told = { failures: [{ ...FAILURE, untilMs: 30 }], calms: [calm(50)] };
  const notices = [notice(20, "firing", ["a"])];
  assertEquals(verdict({ ...told, notices }), [
    "untold: ops was not told of the end of: check shop/up on a",
  ]);
  const outages = [{ node: "a", kind: "down", fromMs: 25 }];
  assertEquals(verdict({ ...told, notices, outages }), [
    "untold: ops has no open alert of: member down on a",
  ]);
});

Deno.test("the judge lets a recovery wait only for flapping that is true and was told", () => {
  const failing = (...nodes) =>
    nodes.map((node, index) => ({
      ...FAILURE,
      node,
      fromMs: 10 + 2 * index,
      untilMs: 11 + 2 * index,
    }));
  const judged = (failures, notices, more) =>
    verdict({ failures, notices, calms: [calm(50)], ...more }).join();
  const start = notice(20, "firing", ["a"]);
  const update = notice(25, "update", ["a"], { namesFlapping: true });
  const label = notice(20, "flapping", ["a"]);
  const thrice = failing("a", "a", "a");
  assertEquals([judged(thrice, [start, update]), judged(thrice, [label])], ["", ""]);
  assertMatch(judged(thrice, [start]), /^untold/);
  assertMatch(
    judged(thrice, [label, notice(22, "resolved"), notice(24, "firing", ["a"])]),
    /^untold/,
  );
  assertMatch(judged(failing("a"), [start, update]), /^untrue: .* does not flap$/);
  assertMatch(judged(failing("c", "b", "a"), [label]), /^untrue: .* had the problem before$/);
  const receivers = [{ name: "ops", getsNoUpdates: true }];
  assertEquals(judged(thrice, [start], { receivers }), "");
  assertMatch(judged(failing("a"), [start], { receivers }), /^untold/);
});

Deno.test("the judge lets no check flap by the old runs of a forgotten host that is back", () => {
  const HOUR = 3_600_000;
  const failures = [10, 12, 14].map((fromMs) => ({ ...FAILURE, fromMs, untilMs: fromMs + 1 }));
  const members = [{ node: "a", fromMs: 0, untilMs: 20 }, { node: "a", fromMs: HOUR }];
  const notices = [notice(HOUR + 20, "flapping", ["a"])];
  const texts = verdict({ failures, members, notices, calms: [calm(HOUR - 10)] });
  assertMatch(texts.join("\n"), /which is not so on a$/m);
});

Deno.test("the judge wants the recovery of an alert whose sender died as it sent it", () => {
  const failures = [{ ...FAILURE, untilMs: 30 }];
  const notices = [notice(20, "firing", ["a"], { sender: "b" })];
  const outages = [{ node: "b", kind: "down", fromMs: 20, untilMs: 800 }];
  assertEquals(verdict({ failures, notices, outages, calms: [calm(900)] }), [
    "untold: ops was not told of the end of: check shop/up on a",
  ]);
});

Deno.test("the judge wants no end from a sender that has been cut off since its recent start", () => {
  const ends = (startMs, atMs) =>
    verdict({
      failures: [{ ...FAILURE, untilMs: 30 }],
      notices: [notice(20, "firing", ["a"], { sender: "b" })],
      outages: [{ node: "b", kind: "narrow", fromMs: 12 }],
      sessions: [{ node: "b", startMs, upMs: startMs }],
      calms: [calm(atMs)],
    }).flatMap((text) => text.match(/the end of|1 catching_up/) ?? []).join();
  assertEquals(
    [ends(15, 900), ends(5, 900), ends(15, 700_000)],
    ["1 catching_up", "the end of", "the end of"],
  );
});

Deno.test("the judge applies a hold to its member alone", () => {
  const failures = [{ ...FAILURE, untilMs: 30 }, { ...FAILURE, node: "b" }];
  const told = { failures, notices: [notice(20, "firing", ["a"])], calms: [calm(50)] };
  assertEquals(verdict({ ...told, holds: [hold("b", ["alerts"])] }), [
    "untold: ops was not told of the end of: check shop/up on a",
  ]);
  assertEquals(
    verdict({ ...told, holds: [hold("b", ["alerts"], { untilMs: 40 })] })[0],
    "untold: ops has no open alert of: check shop/up on b",
  );
});

Deno.test("the judge finds alerts and repairs under a hold that all have confirmed", () => {
  const holds = [hold("a", ["alerts", "repairs"], { confirmed: { fromMs: 6, untilMs: 40 } })];
  const late = { holds, notices: [notice(45, "firing", ["a"])] };
  assertEquals(verdict({ ...late, failures: [FAILURE] }), []);
  assertEquals(
    verdict({ ...late, failures: [{ ...FAILURE, untilMs: 30 }], actions: [repair("a", 20, 30)] }),
    [
      "held: a ran the repair shop/up under a hold",
      "held: a member told ops that check shop/up is firing, although a has failed only under a hold",
    ],
  );
});

Deno.test("the judge takes only a run that passes as proof, and a full disk as no exemption", () => {
  const notices = [notice(20, "firing", ["a"]), notice(50, "resolved", [], { isEnded: false })];
  const outages = [{ node: "a", kind: "full", fromMs: 0 }];
  const passedAt = (passedMs) => [{ ...FAILURE, untilMs: 30, passedMs }];
  assertEquals(verdict({ notices, outages, failures: passedAt(40) }), []);
  assertEquals(verdict({ notices, outages, failures: passedAt(60) }), [
    "untrue: a member told ops that check shop/up is resolved, which is not so on a",
  ]);
  assertEquals(verdict({ outages, failures: [FAILURE], calms: [calm(50)] }).length, 1);
});

Deno.test("the judge wants a removal to end an alert, and to say so", () => {
  const removed = { failures: [FAILURE], holds: [hold("a", ["alerts", "results", "removes"])] };
  const told = (...ends) => [notice(20, "firing", ["a"]), ...ends];
  const end = (isEnded) => notice(40, "resolved", [], { isEnded });
  const calms = [calm(50, {}, {}, [])];
  assertEquals(verdict({ ...removed, calms, notices: told(end(true)) }), []);
  assertEquals(verdict({ ...removed, calms, notices: told() }).length, 1);
  assertEquals(verdict({ ...removed, calms, notices: told(end(false)) }), [
    "untrue: a member told ops that check shop/up is resolved, as if the check had passed",
  ]);
});

Deno.test("the judge accepts no second removal in place of a recovery, even amid faults", () => {
  const end = (atMs) => notice(atMs, "resolved", [], { isEnded: true });
  const judged = verdict({
    outages: [{ node: "c", kind: "cut", fromMs: 0 }],
    failures: [FAILURE, { ...FAILURE, node: "b", untilMs: 60 }],
    holds: [hold("a", ["removes"])],
    notices: [notice(20, "firing", ["a"]), end(40), notice(50, "firing", ["b"]), end(70)],
  });
  assertMatch(judged.join(), /^untrue: .* as if the check had been removed$/);
});

Deno.test("the judge accepts no old green from a crash loop, or behind lost packets", () => {
  for (const kind of ["loop", "narrow"]) {
    const truth = { failures: [FAILURE], outages: [{ node: "a", kind, fromMs: 5 }] };
    assertEquals(verdict({ ...truth, calms: [calm(50, {})] }).length, 2);
    const notices = [notice(20, "firing", ["a"], { kind: "member_overdue", about: "shop" })];
    assertEquals(verdict({ ...truth, notices, calms: [calm(50, { state: "unknown" })] }), []);
  }
});

Deno.test("the judge allows a sender to report only the members that it cannot reach", () => {
  const down = (
    sender,
    node,
  ) => [notice(20, "firing", [node], { kind: "member_failed", about: "", sender })];
  const cut = (more) => [{ node: "a", kind: "cut", fromMs: 5, ...more }];
  assertEquals(verdict({ outages: cut(), notices: down("b", "a") }), []);
  assertEquals(verdict({ outages: cut(), notices: down("a", "b") }), ["1 partition"]);
  for (
    const [more, sender] of [
      [{}, "c"],
      [{ untilMs: 15 }, "c"],
      [{ side: ["b"] }, "a"],
      [{
        isIsolated: true,
      }, "a"],
    ]
  ) {
    assertEquals(verdict({ outages: cut(more), notices: down(sender, "b") }), [
      `untrue: ${sender} told ops that member_failed is firing, which is not so on b`,
    ]);
  }
});

Deno.test("the judge lets a sender tell the other side's view only in the past tense", () => {
  const judgeTold = (past, side) =>
    verdict({
      outages: [{ node: "a", kind: "cut", side, fromMs: 5, untilMs: 15 }],
      notices: [
        notice(20, "firing", ["b"], { kind: "member_failed", about: "", sender: "b", past }),
      ],
    }).map((text) => text.split(":")[0]);
  assertEquals(
    [judgeTold(["b"], ["c"]), judgeTold([], ["c"]), judgeTold(["b"], undefined)],
    [["1 partition"], ["untrue"], ["untrue"]],
  );
});

Deno.test("the judge excuses no alert about other members by lost large packets", () => {
  const notices = [notice(20, "firing", ["b"], { kind: "member_failed", about: "", sender: "c" })];
  assertEquals(verdict({ outages: [{ node: "a", kind: "narrow", fromMs: 5 }], notices }), [
    "untrue: c told ops that member_failed is firing, which is not so on b",
  ]);
});

Deno.test("the judge counts a false recovery in a partition apart", () => {
  const notices = [
    notice(20, "firing", ["a"], { sender: "a" }),
    notice(30, "resolved", [], { sender: "b" }),
  ];
  const outages = [{ node: "a", kind: "cut", fromMs: 5 }];
  assertEquals(verdict({ failures: [FAILURE], outages, notices }), ["1 false_recovery"]);
});

Deno.test("the judge accepts no false recovery of an older alert from the small side", () => {
  const notices = [
    notice(20, "firing", ["a"], { sender: "a" }),
    notice(130, "resolved", [], { sender: "b" }),
  ];
  const judgeCut = (fromMs) =>
    verdict({
      failures: [FAILURE],
      outages: [{ node: "b", kind: "cut", side: [], fromMs }],
      notices,
    });
  assertEquals(judgeCut(15), ["1 false_recovery"]);
  assertEquals(judgeCut(21).map((text) => text.split(":")[0]), ["untrue"]);
});

Deno.test("the judge counts a crash loop that a hold may keep from being told", () => {
  const outages = [{ node: "a", kind: "loop", fromMs: 5 }];
  const calms = [calm(50, { state: "unknown" })];
  assertEquals(verdict({ outages, calms, holds: [hold("a", ["alerts"])] }), ["1 held_overdue"]);
});

Deno.test("the judge allows duplicates only amid faults, and counts them", () => {
  const notices = [notice(5, "resolved"), notice(20, "firing", ["a"]), notice(30, "firing", ["a"])];
  const told = { failures: [FAILURE], notices };
  assertEquals(verdict({ ...told, refusals: [{ fromMs: 0 }] }), ["1 duplicate", "1 unmatched_end"]);
  assertEquals(
    verdict(told)[1],
    "twice: a member told ops that check shop/up is firing, which it knew",
  );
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
    "untrue: a member told ops that member_failed is firing, which is not so on b",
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
  const members = [
    { node: "a", fromMs: 0, untilMs: 9 },
    ...["b", "c"].map((node) => ({ node, fromMs: 0 })),
  ];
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

Deno.test("the judge accepts a degraded daemon only with a full disk or a lack of processor time", () => {
  const notices = [notice(20, "firing", ["a"], { kind: "daemon_degraded", about: "" })];
  const count = (node, kind, more) =>
    verdict({ notices, outages: [{ node, kind, fromMs: 10, ...more }] }).length;
  assertEquals([count("a", "full"), count("a", "cut", { isStarved: true })], [0, 0]);
  assertEquals([count("a", "cut"), count("a", "narrow"), count("b", "full")], [1, 1, 1]);
});
