import { assertEquals } from "@std/assert";
import { next } from "./next.ts";

const step = (schedule, isChanged) => ({ schedule, isChanged, secrets: [] });
const DEPLOYMENT = {
  steps: [step("app", true), step("proxy", true), step("lb", false)],
  observers: [{ schedule: "lb", nodes: ["x", "y", "z"] }],
  judgesAll: false,
  turn: 0,
  rolledBack: [],
};

/** The step `proxy`, which plans repairs on these members. */
const proxy = (nodes, more = {}) => (
  { index: 1, members: new Set(nodes), repaired: new Set(nodes), handled: new Set(), ...more }
);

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
  };
  return next({ ...DEPLOYMENT, ...deployment }, { members, ...usual, ...situation });
}

Deno.test("a deployment waits for every report, and not for a lost observer", () => {
  assertEquals(decide([member("a", "stage")], { round: 2 }).type, "wait");
  assertEquals(decide([{ node: "a", part: "stage", lost: "down" }]).type, "abort");
  assertEquals(decide([{ node: "a", part: "observer", lost: "down" }]).type, "advance");
  assertEquals(decide([member("a", "changed")], { ends: "deployment" }).type, "commit");
});

Deno.test("on unchanged members, a check counts if it fails on half of them", () => {
  const observe = (count) =>
    decide(
      ["x", "y", "z"].map((node, at) => member(node, "observer", at < count ? ["lb"] : [])),
    );
  assertEquals([observe(1).unconfirmed.length, observe(2).type], [1, "abort"]);
});

Deno.test("a failure waits for a later step that repairs its member, and then rolls both back", () => {
  const members = [member("a", "stage", ["proxy"])];
  const { type, open, deferred } = decide(members, { later: [proxy(["a"])] });
  assertEquals([type, deferred.length], ["advance", 1]);
  assertEquals(decide(members, { later: [proxy([])] }).type, "abort");
  assertEquals(decide(members, { ends: "abandoned" }, { open }).type, "abort");
  assertEquals(decide(members, { step: 1 }, { open }).from, 0);
  assertEquals(decide(members, { step: 1 }).from, 1);
});

Deno.test("the last observer of a schedule is waited for, and its loss leaves the change unverified", () => {
  const down = (absentMs, more) => ({
    node: "x",
    part: "observer",
    lost: "down",
    absentMs,
    ...more,
  });
  const rows = [
    [[down(119_000)], "wait"],
    [[down(120_000)], "unverified"],
    [[down(120_000, { absenceReason: "upkeep" })], "wait"],
    [[down(0, { absenceReason: "gone" })], "advance"],
    [[down(0), member("y", "observer")], "advance"],
  ];
  for (const [members, type] of rows) assertEquals(decide(members).type, type);
});

Deno.test("a schedule outside the file counts only with judgesAll", () => {
  const members = [member("a", "stage", ["other"])];
  assertEquals(
    [decide(members).outside.length, decide(members, {}, { judgesAll: true }).type],
    [1, "abort"],
  );
});

Deno.test("-fail-when tolerates only a check that did not pass before", () => {
  const judge = (isNew) =>
    decide([member("a", "stage", ["app"], { isNew })], { thresholds: new Map([["app", 2]]) }).type;
  assertEquals([judge(true), judge(false)], ["advance", "abort"]);
});

Deno.test("an absent changed member is waited for, and its loss is a failure unless it has a known reason", () => {
  const failing = member("a", "changed", ["lb"]);
  const down = { node: "a", part: "changed", isUp: false };
  const rows = [
    [down, "wait"],
    [{ ...down, lost: "down" }, "abort"],
    [{ ...down, absenceReason: "upkeep" }, "wait"],
    [{ ...down, absenceReason: "gone", lost: "gone" }, "advance"],
    [{ ...failing, absenceReason: "maintenance" }, "wait"],
    [{ ...failing, absenceReason: "maintenance", lost: "maintenance" }, "advance"],
  ];
  for (const [each, type] of rows) assertEquals(decide([each]).type, type, JSON.stringify(each));
  assertEquals(decide([{ ...down, lost: "down", lastStep: 0 }], { step: 1 }).from, 0);
  assertEquals(decide([{ ...down, lost: "down" }], { ends: "rollback" }).type, "advance");
});

Deno.test("the failures of other members wait for a changed member that is being patched, but not for a dead one", () => {
  const judge = (absenceReason) =>
    decide([
      { node: "a", part: "stage", isUp: false, absenceReason },
      member("x", "observer", ["lb"]),
    ])
      .type;
  assertEquals([judge("upkeep"), judge(undefined)], ["wait", "abort"]);
});

Deno.test("a failure waits for a slow schedule only if that one is still to be changed", () => {
  const judge = (slow) => {
    const each = member("a", "stage", ["lb"]);
    const unfinished = { round: 1, schedules: [slow] };
    return decide([{ ...each, report: { ...each.report, round: undefined, unfinished } }], {
      later: [proxy([])],
    }).type;
  };
  assertEquals([judge("audit"), judge("proxy")], ["abort", "wait"]);
});

Deno.test("during a stage, an earlier one is judged only by checks that cannot see other hosts", () => {
  const judge = (...local) => {
    const awaited = { entry: "e", localChecks: new Set(local) };
    return decide([member("a", "changed", ["app"]), member("b", "stage")], {
      round: undefined,
      awaited,
    }).type;
  };
  assertEquals([judge("c"), judge()], ["abort", "wait"]);
});

Deno.test("an irreversible step is tried as a fix only after another one, and only on a failing member", () => {
  const rows = [
    [true, "x", [], "advance"],
    [false, "x", [], "abort"],
    [true, "y", [], "abort"],
    [true, "x", ["app"], "abort"],
  ];
  for (const [isIrreversible, target, own, type] of rows) {
    const canary = member("a", "stage", own);
    canary.report.schedules[0].isIrreversible = isIrreversible;
    const members = [canary, member("x", "observer", ["lb"])];
    const later = [proxy([target], { isIrreversible: true })];
    assertEquals(decide(members, { later }).type, type);
  }
});
