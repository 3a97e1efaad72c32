import { assertEquals } from "@std/assert";
import { next, NO_TRANSITION } from "./next.ts";

const step = (schedule, isChanged) => ({ schedule, isChanged, secrets: [] });
const DEPLOYMENT = {
  steps: [step("app", true), step("proxy", true), step("lb", false)],
  observers: [{ schedule: "lb", nodes: ["x", "y", "z"] }],
  judgesAll: false,
};

/** A member that has ended its inspection, with a failing check in each of the schedules `failing`. */
function member(node, part, failing = [], more = {}) {
  const staged = part === "observer" ? [] : ["app", "proxy"];
  const schedules = staged.map((schedule) => ({ schedule, isStaged: true, failures: [] }));
  const regressions = failing.map((schedule) => ({ schedule, check: "c", reason: "", ...more }));
  return { node, part, isUp: true, report: { round: 1, schedules, regressions } };
}

function decide(members, situation = {}, deployment = {}) {
  const usual = {
    step: 0,
    ends: "step",
    round: 1,
    thresholds: new Map(),
    transition: NO_TRANSITION,
  };
  return next({ ...DEPLOYMENT, ...deployment }, { members, ...usual, ...situation });
}

Deno.test("a deployment waits for every report, and only the loss of a member in the stage aborts it", () => {
  assertEquals(decide([member("a", "stage")], { round: 2 }).type, "wait");
  assertEquals(decide([{ node: "a", part: "stage", lost: "down" }]).type, "abort");
  assertEquals(decide([{ node: "a", part: "observer", lost: "down" }]).type, "advance");
  assertEquals(decide([member("a", "changed")], { ends: "deployment" }).type, "commit");
});

Deno.test("on unchanged members, a check counts if it fails on half of them and is not flaky", () => {
  const observe = (count, more = {}) =>
    decide(
      ["x", "y", "z"].map((node, at) => member(node, "observer", at < count ? ["lb"] : [], more)),
    );
  assertEquals([observe(1).doubtful.length, observe(2).type], [1, "abort"]);
  assertEquals(observe(3, { isFlaky: true }).doubtful.length, 3);
});

Deno.test("a schedule may fail until its turn, and then takes back the step at which it began", () => {
  const members = [member("a", "stage", ["proxy"])];
  const { type, transition } = decide(members);
  assertEquals([type, decide(members, { ends: "abandoned" }).type], ["advance", "abort"]);
  assertEquals([decide(members, { step: 1, transition }).from, decide(members, { step: 1 }).from], [
    0,
    1,
  ]);
});

Deno.test("a schedule outside the file counts only with judgesAll", () => {
  const members = [member("a", "stage", ["other"])];
  assertEquals([decide(members).outside.length, decide(members, {}, { judgesAll: true }).type], [
    1,
    "abort",
  ]);
});

Deno.test("-fail-when tolerates only a check that did not pass before", () => {
  const judge = (isNew) =>
    decide([member("a", "stage", ["app"], { isNew })], { thresholds: new Map([["app", 2]]) }).type;
  assertEquals([judge(true), judge(false)], ["advance", "abort"]);
});
