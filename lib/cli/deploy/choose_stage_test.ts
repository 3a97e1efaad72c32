import { assertEquals } from "@std/assert";
import { ANY_CHECK, chooseStage } from "./choose_stage.ts";

const tests = (...checks) => ({ untested: [ANY_CHECK, ...checks] });

/** The first stage has one member, and each later one two. */
function choose(members, facts = {}) {
  const candidates = Object.entries(members).map(([node, own]) => (
    { node, untested: [], effect: "change", failures: 0, fixable: 0, ...own }
  ));
  const rollout = { firstSizes: [1], stageSize: 2 };
  const usual = { passed: 0, canariesMax: 9, prefersFailing: false };
  return chooseStage({ candidates, rollout, ...usual, ...facts });
}

/** By name: the members, the other facts, and the answer. */
const ROWS = {
  "members with the version come first, with one that awaits it as a fix": [
    { a: { urgency: 0 }, b: { isResumed: true }, c: { awaitsFix: true }, d: { awaitsFix: true } },
    {},
    "resumed: b c",
  ],
  "one broken member comes before the canary": [
    { a: tests(), b: { urgency: 5 }, c: { urgency: 0 } },
    {},
    "urgent: c",
  ],
  "a stage of broken members has no healthy one": [
    { a: tests(), b: { urgency: 5 } },
    { passed: 1 },
    "urgent: b",
  ],
  "the first healthy member is alone, also in a later stage": [
    { a: tests(), b: tests() },
    { passed: 2 },
    "canaries: a",
  ],
  "the canary runs the changed check": [{ web: tests(), db: tests("sql") }, {}, "canaries: db"],
  "the canaries run all changed checks together": [
    { web1: tests("site"), web2: tests("site"), db: tests("sql") },
    {},
    "canaries: web1 db",
  ],
  "no canary is superfluous": [
    { a: tests("1", "2", "3", "4"), b: tests("1", "2", "5"), c: tests("3", "4", "6") },
    {},
    "canaries: b c",
  ],
  "a limit divides the canaries": [
    { web: tests("site"), db: tests("sql") },
    { canariesMax: 1 },
    "canaries: web",
  ],
  "a check that is still untested gets a further canary": [
    { web: {}, db1: { untested: ["sql"] }, db2: { untested: ["sql"] } },
    { passed: 1 },
    "canaries: db1",
  ],
  "a retry begins on its victim alone": [
    { db: tests("site", "sql"), web: { ...tests("site"), isVictim: true } },
    {},
    "canaries: web",
  ],
  "a late member with an untested check joins no ordinary stage": [
    { db: { untested: ["sql"], isLate: true }, web: {} },
    { passed: 1 },
    "others: web",
  ],
  "after the canary come the members with failures": [
    { a: {}, b: {}, c: { failures: 2 } },
    { passed: 1, prefersFailing: true },
    "others: c a",
  ],
};

for (const [name, [members, facts, expected]] of Object.entries(ROWS)) {
  Deno.test(`chooseStage: ${name}`, () => {
    const { row, added, waiting } = choose(members, facts);
    assertEquals(`${row}: ${added.join(" ")}`, expected);
    assertEquals([...added, ...waiting].sort(), Object.keys(members).sort());
  });
}

Deno.test("chooseStage: the canary is the healthy member on which a change does most", () => {
  const members = {
    idle: { effect: "none" },
    drifted: { effect: "drift", restarts: true },
    failing: { restarts: true, failsSchedule: true },
    writes: {},
    restarts: { restarts: true, failures: 1 },
    interrupted: { effect: "none", isStaged: true },
  };
  const { added, waiting } = choose(members);
  assertEquals([...added, ...waiting], Object.keys(members).reverse());
});
