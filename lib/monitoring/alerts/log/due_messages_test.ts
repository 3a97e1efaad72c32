/** The pure core as a whole: from incidents and a log to messages, and back into the log. */
import { assert, assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import { VALUE_MAX_BYTES } from "../../../gossip/replication/entry.ts";
import { compareAlerts } from "./comparison.ts";
import { recordAcceptance, recordAttempt } from "./delivery_edits.ts";
import { hashIncident } from "../alert.ts";
import { describeMessage } from "../text/news.ts";
import { findDueMessages } from "./due_messages.ts";
import { findIncidentChanges } from "./incident_changes.ts";
import { decodeLog, NOTIFICATION_LOG } from "./log_codec.ts";
import { lastSerial, readLog } from "./logged_alerts.ts";
import { editLog, EMPTY_LOG, mergeLogs } from "./notification_log.ts";
import { assignSlots } from "./alert_slots.ts";

const AGES = {
  ageMs: () => 3_600_000,
  lastedMs: () => 3_600_000,
  isOwn: () => true,
  isInherited: () => true,
};

const NAMES = new Map();

function idOf(node) {
  NAMES.set(hashIncident(node), node);
  return hashIncident(node);
}

/** `states` has `fail`, `warn`, `held` or `unknown` for each member that does not pass. */
function observe(states, checks = ["disk"]) {
  const having = (state) =>
    Object.keys(states).filter((node) => states[node] === state)
      .map((node) => ({ id: idOf(node), node, reason: "it is full", severity: "critical" }));
  const warnings = having("warn").map((each) => ({ ...each, severity: "warning" }));
  const [incidents, held] = [[...having("fail"), ...warnings], having("held")];
  const alert = { kind: "check", schedule: "base", severity: "critical", incidents, held };
  return {
    alerts: incidents.length + held.length > 0 ? checks.map((check) => ({ ...alert, check })) : [],
    proofs: {
      stamp() {},
      resolve: (_, { node }) => states[node] === undefined ? "passed" : undefined,
      stampAll() {},
      awaitsSecondPass: () => false,
      findState: () => "alive",
      findName: (id) => NAMES.get(id),
    },
    isHeld: () => false,
    isAcknowledged: () => false,
    status: { members: [...NAMES.values()], schedules: [] },
  };
}

/** One sender. In a round, its message `arrives`, is `lost`, or arrives `unanswered`. */
function sender(writer = 1, perMember = 0, settings = {}) {
  return {
    log: EMPTY_LOG,
    reasons: [],
    round(observation, outcome = "arrives") {
      const edit = (edits) => {
        this.log = editLog(this.log, writer, edits);
        return this.log;
      };
      this.log = decodeLog(encodeMessage(NOTIFICATION_LOG, this.log));
      const compare = () => {
        const logged = readLog(this.log);
        const alerts = assignSlots(observation.alerts, logged, { perMember });
        return compareAlerts(alerts, logged, observation, AGES);
      };
      const context = {
        observation,
        ages: AGES,
        isCurrent: true,
        repeatMs: 0,
        waitMs: 0,
        opening: [],
        endingSinceMs: () => 0,
        ...settings,
      };
      for (let pass = 0; pass < 2; pass++) edit(findIncidentChanges(compare(), context));
      const serial = lastSerial(this.log) + 1;
      const due = findDueMessages(compare(), { ...context, endId: 10 * serial + writer });
      this.reasons.push(...due.map(({ reason }) => reason));
      const now = readLog(edit(due.flatMap(recordAttempt)));
      if (outcome === "arrives") {
        edit(due.map((each) => {
          const logged = now.get(each.compared.key);
          return recordAcceptance(each, { serial, count: 1, before: logged, now: logged });
        }));
      }
      if (context.sendsEachIncident) return [];
      return outcome === "lost" ? [] : due.map((each) => describeMessage(each, observation));
    },
  };
}

const brief = (alerts) =>
  alerts.map(({ state, node, count }) => [state, node ?? count].join(" ")).join(", ");
const many = (count, state = "fail") =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`n${index}`, state]));

/** Each step has the states of the members, the message that must follow, and the fate of that. */
const STORIES = {
  "a held member hides nothing of another": [
    [{ a: "held" }, ""],
    [{ a: "held", b: "fail" }, "firing 1"],
    [{ a: "held" }, "resolved 1"],
    [{ a: "held", b: "fail" }, "firing 1"],
  ],
  "a hold and an unknown state close nothing, and are no news when they end": [
    [{ a: "fail" }, "firing 1"],
    [{ a: "held" }, ""],
    [{ a: "unknown" }, ""],
    [{ a: "fail" }, ""],
    [{}, "resolved 1"],
  ],
  "a member that has recovered is news when it fails again": [
    [{ a: "fail", b: "fail" }, "firing 2"],
    [{ a: "fail" }, ""],
    [{ a: "fail", b: "fail" }, "update 2"],
  ],
  "a member is news when its warning becomes critical": [
    [{ a: "fail", b: "warn" }, "firing 2"],
    [{ a: "fail", b: "fail" }, "update 2"],
    [{ a: "fail", b: "warn" }, ""],
  ],
  "a failure that is over when the receiver is back is sent, and then its end": [
    [{ a: "fail" }, "", "lost"],
    [{}, "firing 1"],
    [{}, "resolved 1"],
    [{}, ""],
  ],
  "an end that may have arrived is followed by the alert if the failure returns": [
    [{ a: "fail" }, "firing 1"],
    [{}, "resolved 1", "unanswered"],
    [{ a: "fail" }, "firing 1"],
  ],
  "a member that was away when a large alert arrived is news when it is back": [
    [many(300), "", "lost"],
    [many(299), "firing 299"],
    [many(300), "update 300"],
  ],
  "a member outside a large alert does not delay its end": [
    [{ ...many(300), other: "held" }, "firing 300"],
    [{ other: "held" }, "resolved 300"],
  ],
  "a member of a large alert is news also if another one passes at that time": [
    [many(300), "firing 300"],
    [{ ...many(299), other: "fail" }, "update 300"],
  ],
  "a large alert knows its members, and ends with the last one": [
    [many(300), "firing 300"],
    [many(301), "update 301"],
    [many(200), ""],
    [many(201), "update 201"],
    [{ ...many(50), n200: "unknown" }, ""],
    [{ n200: "unknown" }, ""],
    [{}, "resolved 1"],
  ],
};

for (const [name, steps] of Object.entries(STORIES)) {
  Deno.test(name, () => {
    const one = sender();
    const sent = steps.map(([states, , outcome]) => brief(one.round(observe(states), outcome)));
    assertEquals(sent, steps.map(([, expected]) => expected));
  });
}

Deno.test("with per_member, so many members have an alert of their own, and the others share one", () => {
  const one = sender(1, 2);
  const steps = [{ a: "fail" }, { a: "fail", ...many(3) }, many(3), {}];
  assertEquals(steps.map((states) => brief(one.round(observe(states)))), [
    "firing a",
    "firing 2, firing n0",
    "resolved a",
    "resolved 2, resolved n0",
  ]);
});

Deno.test("the log of a failure of everything fits a replicated map, and loses no alert", () => {
  const checks = Array.from({ length: 600 }, (_, index) => `control_${index}`);
  for (const members of [100, 150]) {
    const one = sender();
    const sent = one.round(observe(many(members), checks));
    assertEquals([sent.length, new Set(sent.map(({ count }) => count))], [401, new Set([members])]);
    assert(encodeMessage(NOTIFICATION_LOG, one.log).length < VALUE_MAX_BYTES / 2);
    assertEquals(one.round(observe(many(members), checks)), []);
    assertEquals(one.round(observe({}, checks)).length, 401);
  }
});

Deno.test("the same 10,000 members in 20 alerts are stored once, and each is known", () => {
  const one = sender();
  const checks = Array.from({ length: 20 }, (_, index) => `control_${index}`);
  one.round(observe(many(10_000), checks));
  const bytes = encodeMessage(NOTIFICATION_LOG, one.log);
  assert(bytes.length < 70_000);
  const [{ incidents: [{ value }] }] = decodeLog(bytes).alerts.values();
  assertEquals(new Set(value.members), new Set(Object.keys(many(10_000)).map(idOf)));
});

Deno.test("the members that an older sender has only counted are no news, and get their end", () => {
  const one = sender();
  one.round(observe(many(300)));
  const [[key, records]] = one.log.alerts;
  const incidents = records.incidents.map((it) => ({
    ...it,
    value: { ...it.value, members: undefined },
  }));
  one.log = { ...one.log, alerts: new Map([[key, { ...records, incidents }]]) };
  const status = { members: Object.keys(many(400)).map((name) => ({ name })), schedules: [] };
  const steps = [
    { ...many(299), n299: "unknown" },
    { n299: "unknown", n399: "held" },
    { n399: "held" },
  ];
  const sent = steps.map((states) => brief(one.round({ ...observe(states), status })));
  assertEquals(sent, ["", "", "resolved 1"]);
});

Deno.test("whatever senders lose or miss of each other, the receiver ends up knowing the truth", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const pick = (items) => items[random.below(items.length)];
    const senders = [1, 2, 3].map((writer) => sender(writer));
    const meet = (one, other) => {
      one.log = mergeLogs(one.log, other.log);
    };
    const truth = {};
    let believed = "resolved";
    const hear = (alerts) => {
      believed = alerts.at(-1)?.state ?? believed;
    };
    for (let step = 0; step < 25; step++) {
      const node = pick(["a", "b", "c"]);
      if (random.below(2)) truth[node] = "fail";
      else delete truth[node];
      if (random.below(2)) meet(pick(senders), pick(senders));
      const view = { ...truth, ...random.below(2) && { [pick(["a", "b", "c"])]: "unknown" } };
      hear(pick(senders).round(observe(view), pick(["arrives", "arrives", "lost", "unanswered"])));
    }
    const [last] = senders;
    for (const other of senders) meet(last, other);
    for (let round = 0; round < 3; round++) hear(last.round(observe(truth)));
    assertEquals(believed === "resolved", Object.keys(truth).length === 0, `seed ${seed}`);
    assertEquals(last.round(observe(truth)), [], `seed ${seed}`);
  }
});

Deno.test("an end that is sent again after a merge still says that it is no recovery", () => {
  const [one, other] = [sender(1), sender(2)];
  one.round(observe({ a: "fail" }));
  other.log = one.log;
  const removed = { ...observe({}), proofs: { resolve: () => "schedule_removed" } };
  const [{ ended }] = one.round(removed);
  other.round(observe({ a: "fail", b: "fail" }));
  // Only the message of the other sender is concurrent with the end.
  const drop = [{ node: "b" }];
  const [{ subject }] = other.log.alerts.values();
  one.log = mergeLogs(one.log, editLog(other.log, 2, [{ subject, drop }]));
  assert(ended);
  assertEquals(one.round(removed).map((each) => [each.state, each.ended]), [["resolved", ended]]);
});

for (const isSettling of [false, true]) {
  const when = isSettling ? "after" : "with";
  Deno.test(`a forgotten member whose record returns, and ends ${when} another, spoils no recovery`, () => {
    const seeing = (states, ofForgotten) => {
      const observation = observe(states);
      const { resolve } = observation.proofs;
      observation.proofs.resolve = (subject, it) =>
        it.node === "a" ? ofForgotten : resolve(subject, it);
      return observation;
    };
    const [one, other] = [sender(1), sender(2)];
    one.round(observe({ a: "fail" }));
    const [{ subject, incidents: [{ value }] }] = one.log.alerts.values();
    other.log = editLog(one.log, 2, [{ subject, put: [value] }]);
    assert(one.round(seeing({}, "forgotten"))[0].ended);
    assertEquals(brief(one.round(seeing({ b: "fail" }, "forgotten"))), "firing 1");
    one.log = mergeLogs(one.log, other.log);
    if (isSettling) assertEquals(one.round(seeing({}, undefined)), []);
    one.round(seeing({}, "forgotten"), "lost");
    const [{ state, ended, nodes }] = one.round(seeing({}, "forgotten"));
    assertEquals([state, ended, nodes], ["resolved", undefined, ["b"]]);
    assertEquals(one.round(seeing({}, "forgotten")), []);
  });
}

Deno.test("an isolated sender does not report members that are back by its next round", () => {
  const isolated = observe({ a: "fail" });
  const alerts = [{
    kind: "member_failed",
    severity: "critical",
    incidents: isolated.alerts[0].incidents,
    held: [],
  }];
  const observation = { ...isolated, alerts, isIsolated: true };
  const compared = compareAlerts(assignSlots(alerts, new Map()), new Map(), observation, AGES);
  const changes = findIncidentChanges(compared, {
    observation,
    ages: AGES,
    isCurrent: true,
    opening: [],
  });
  const one = sender();
  one.log = editLog(EMPTY_LOG, 1, changes);
  assertEquals([changes.length, one.round(observe({}))], [1, []]);
});

const RESTARTED = { ...AGES, isOwn: () => false };

Deno.test("a sender that has not caught up closes nothing, since another one would send that", () => {
  const one = sender();
  one.round(observe({ a: "fail" }));
  const observation = observe({});
  const compared = compareAlerts(new Map(), readLog(one.log), observation, RESTARTED);
  const context = { observation, ages: RESTARTED, endingSinceMs: () => 0 };
  const types = (isCurrent) =>
    findIncidentChanges(compared, { ...context, isCurrent, opening: [] }).map(({ type }) => type);
  assertEquals([types(false), types(true)], [[], ["closes"]]);
});

Deno.test("a sender that has not caught up sends nothing about a problem that is over", () => {
  const one = sender();
  one.round(observe({ a: "fail" }));
  const observation = observe({});
  one.round(observation, "lost");
  const compared = compareAlerts(new Map(), readLog(one.log), observation, RESTARTED);
  const context = { observation, ages: RESTARTED, repeatMs: 0, waitMs: 0, endId: 1 };
  const count = (isCurrent) => findDueMessages(compared, { ...context, isCurrent }).length;
  assertEquals([count(false), count(true)], [0, 1]);
});

Deno.test("a new alert is flapping only if all its members are", () => {
  for (const [flapping, expected] of [[["a"], "firing 2"], [["a", "b"], "flapping 2"]]) {
    const observation = observe({ a: "fail", b: "fail" });
    for (const each of observation.alerts[0].incidents) {
      each.isFlapping = flapping.includes(each.node);
    }
    assertEquals(brief(sender().round(observation)), expected);
  }
});

/** As `observe`, but the check flaps on the members in `nodes`. */
function flapping(states, nodes, marks = {}) {
  const observation = observe(states);
  for (const each of observation.alerts[0].incidents.filter(({ node }) => nodes.includes(node))) {
    Object.assign(each, { isFlapping: true }, marks);
  }
  return observation;
}

for (const size of [2, 300]) {
  Deno.test(`a check that begins to flap on some of ${size} members is one update`, () => {
    const [one, next] = [sender(1), sender(2)];
    one.round(observe(many(size)));
    const [{ state, flapping: flaps }] = one.round(flapping(many(size), ["n1"]));
    assertEquals([state, flaps], ["update", true]);
    assertEquals(one.round(flapping(many(size), ["n0", "n1"])), []);
    next.log = one.log;
    assertEquals(next.round(flapping(many(size), ["n0", "n1"])), []);
    // It fails steadily for a time, and then flaps again.
    assertEquals(next.round(observe(many(size))), []);
    assertEquals(brief(next.round(flapping(many(size), ["n1"]))), `update ${size}`);
    assertEquals(brief(next.round(observe({}))), `resolved ${size}`);
  });
}

Deno.test("flapping is no update if it is known, acknowledged or outdated, or for Alertmanager", () => {
  const states = { a: "fail", b: "fail" };
  const [steady, flaps] = [observe(states), flapping(states, ["a"])];
  const asWarning = flapping(states, ["a"], { isFlapping: undefined, hasFlappingWarning: true });
  const cases = [
    [{}, [flaps, flaps]],
    [{}, [flaps, asWarning, flaps]],
    [{}, [flapping(states, ["a", "b"]), flapping(states, ["a", "b"])]],
    [{}, [steady, flapping(states, ["a"], { isAcknowledged: true })]],
    [{}, [steady, flapping(states, ["a"], { isStale: true })]],
    [{ sendsEachIncident: true }, [steady, flaps]],
  ];
  for (const [index, [settings, steps]] of cases.entries()) {
    const one = sender(1, 0, settings);
    for (const observation of steps) one.round(observation);
    assertEquals(one.reasons.length, 1, `case ${index}`);
  }
});

Deno.test("an alert is flapping only if it keeps returning on members that have had it", () => {
  const recent = { ...AGES, ageMs: () => 0, isInherited: () => false };
  const lastStart = (nodes) => {
    const one = sender(1, 0, { ages: recent });
    const starts = [...nodes].map((node) => {
      one.round(observe({}));
      return one.round(observe({ [node]: "fail" }))[0].state;
    });
    return `${nodes} ${starts.at(-1)}`;
  };
  const expected = [
    "abcde firing",
    "aab firing",
    "aaab firing",
    "aaa flapping",
    "aaba flapping",
    "abab flapping",
  ];
  assertEquals(expected.map((each) => lastStart(each.split(" ")[0])), expected);
});

Deno.test("a message names the rule that has made it due", () => {
  const [warn, fail] = [{ a: "warn" }, { a: "fail" }];
  const recent = { ...AGES, ageMs: () => 0, isInherited: () => false };
  const cases = [
    [{}, [warn, fail, { ...fail, b: "fail" }, {}], "started became_critical new_incidents ended"],
    [{}, [fail, { b: "fail" }], "started unsent_before_end"],
    [{ repeatMs: 1_000 }, [fail, fail], "started repeat_elapsed"],
    [
      { ages: recent },
      [fail, {}, fail, {}, fail, {}],
      "started ended started ended keeps_returning ended_while_flapping",
    ],
    [
      { sendsEachIncident: true },
      [fail, warn, {}],
      "incidents_started severity_lowered incidents_ended",
    ],
  ];
  for (const [settings, steps, expected] of cases) {
    const one = sender(1, 0, settings);
    for (const states of steps) one.round(observe(states));
    assertEquals(one.reasons.join(" "), expected);
  }
});
