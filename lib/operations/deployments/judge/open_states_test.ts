import { assertEquals } from "@std/assert";
import { trackOpenFailures } from "./open_failures.ts";
import { judgeOpenChange, judgeProof, readOpenState } from "./open_states.ts";

const flags = (names) => Object.fromEntries(names.map((name) => [name, true]));

Deno.test("an open failure waits from the step that has caused it, and is due at the last of its span", () => {
  const states = [0, 1, 2, 3, 4].map((step) => readOpenState({ since: 1, until: 3 }, step));
  assertEquals(states, ["ahead", "waiting", "waiting", "due", "past"]);
});

Deno.test("only a failure that the step has caused in another schedule gets a span", () => {
  for (
    const [facts, change] of [
      [[], "none"],
      [["hasSpan"], "opens"],
      [["hasSpan", "isOfStep"], "none"],
      [["hasSpan", "followsFix"], "none"],
      [["isOpen"], "spreads"],
      [["isOpen", "hasSpan"], "spreads"],
      [["isOpen", "isOpenedByStep"], "spreads"],
      [["isOpen", "isOpenedByStep", "hasSpan"], "moves"],
      [["isOpen", "isOpenedByStep", "hasSpan", "isOfStep"], "moves"],
    ]
  ) assertEquals(judgeOpenChange(flags(facts)), change, `${facts}`);
});

Deno.test("one recovery proves the expected fix, and an earlier one must end all failures", () => {
  for (
    const [state, facts, proof] of [
      ["due", [], "unproven"],
      ["due", ["hasEnded"], "in time"],
      ["due", ["isCompleteFix"], "in time"],
      ["waiting", ["hasEnded"], "unproven"],
      ["waiting", ["isCompleteFix"], "early"],
      ["waiting", ["hasEndedWithFix"], "in time"],
      ["ahead", ["hasEnded", "isCompleteFix"], "unproven"],
      ["past", ["hasEnded", "isCompleteFix"], "unproven"],
    ]
  ) assertEquals(judgeProof({ state, ...flags(facts) }), proof, `${state}: ${facts}`);
});

Deno.test("an inspection updates the open failures, and never drops one", () => {
  const steps = ["db", "app", "proxy"].map((schedule) => ({
    schedule,
    isChanged: true,
    secrets: [],
  }));
  const site = { schedule: "proxy", check: "site" };
  const waiting = { ...site, nodes: ["a"], since: 0, until: 2 };
  /** The list after `node` has got the step, with or without a repair, and `site` fails on it or not. */
  const track = (
    { open = [], step = 1, node = "a", repairs = 1, fails = false, ends = "stage" },
  ) => {
    const regressions = fails ? [{ ...site, reason: "" }] : [];
    const schedules = [{ schedule: steps[step].schedule, isStaged: true, repairs, failures: [] }];
    const member = { node, part: "stage", report: { round: 1, schedules, regressions } };
    const own = new Set([node]);
    const later = step < 2 ? [{ index: 2, members: own, repaired: own, handled: new Set() }] : [];
    const situation = { members: [member], step, round: 1, ends, later, thresholds: new Map() };
    const failing = regressions.map((each) => ({ ...each, node, member }));
    return trackOpenFailures({ steps, open, observers: [] }, situation, failing)
      .map(({ since, until, nodes, isFixProven }) =>
        `${since}-${until} ${nodes}${isFixProven ? " proven" : ""}`
      );
  };
  for (
    const [inspection, expected] of [
      [{ step: 0, fails: true }, ["0-2 a"]],
      [{ step: 0, fails: true, ends: "abandoned" }, []],
      [{ step: 2, fails: true }, []],
      [{ open: [waiting], node: "b", fails: true }, ["0-2 a,b"]],
      [{ open: [waiting] }, ["0-1 a proven"]],
      [{ open: [waiting], repairs: 0 }, ["0-2 a"]],
      [{ open: [waiting], node: "b" }, ["0-2 a"]],
      [{ open: [waiting], step: 0 }, ["0-2 a"]],
      [{ open: [{ ...waiting, isShared: true }] }, ["0-2 a"]],
      [{ open: [{ ...waiting, isShared: true }], step: 2 }, ["0-2 a proven"]],
    ]
  ) assertEquals(track(inspection), expected, JSON.stringify(inspection));
});

Deno.test("a new failure does not wait for a step that its member already has", () => {
  const steps = ["schema", "app", "proxy"].map((schedule) => ({ schedule, secrets: [] }));
  const open = [{ schedule: "site", check: "page", nodes: ["a"], since: 0, until: 1 }];
  const member = (node, staged) => {
    const schedules = staged.map((schedule) => ({ schedule, isStaged: true, failures: [] }));
    return { node, part: "changed", report: { round: 1, schedules, regressions: [] } };
  };
  /** Whether a failure of `a` is opened while `b` has the steps `staged`, and `app` has had the `turns`. */
  const opens = (failure, staged, turns = ["a"]) => {
    const reached = new Set(turns);
    const members = [member("a", ["schema", "app"]), member("b", staged)];
    const all = new Set(["a", "b"]);
    const later = [{ index: 1, members: all, repaired: all, reached, handled: new Set() }];
    const situation = { members, step: 0, round: 1, ends: "stage", later, thresholds: new Map() };
    const failing = [{ ...failure, check: "c", node: "a", member: members[0] }];
    return trackOpenFailures({ steps, open, observers: [] }, situation, failing).length > 1;
  };
  for (
    const [failure, staged, expected, turns] of [
      [{ schedule: "proxy" }, [], false],
      [{ schedule: "proxy" }, ["schema", "app"], false, ["a", "b"]],
      [{ schedule: "proxy" }, ["schema"], true],
      [{ schedule: "app" }, ["schema"], true],
      [{ schedule: "app", hasRepair: true }, ["schema"], false],
      [{ schedule: "app", isOfOwnService: true }, ["schema"], false],
      [{ schedule: "app", isOfOwnService: true }, [], true, []],
    ]
  ) assertEquals(opens(failure, staged, turns), expected, JSON.stringify([failure, staged]));
});
