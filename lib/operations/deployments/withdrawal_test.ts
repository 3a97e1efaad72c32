import { assertEquals } from "@std/assert";
import { widen } from "./withdrawal.ts";

const NAMES = ["schema", "app"];
const fails = (node, schedule) => [{ node, schedule, check: "up" }];
const keeps = (step, node) => ({ step, nodes: [node], hasEndedOldFailure: true });

/** By name: the record, the members of each step, the other facts, and the answer. */
const ROWS = {
  "without a fix or an unfinished version, all roll back": [
    {},
    [{ changed: ["a", "b"] }, { changed: ["a"] }],
    { failures: fails("a", "app") },
    "all: from app",
  ],
  "a keeper loses only the later version that fails there": [
    {},
    [{ changed: ["a"] }, { changed: ["a"] }],
    { from: 0, failures: fails("a", "app"), keepers: keeps(0, "a") },
    "later steps: app on a",
  ],
  "the others lose the version of a keeper": [
    {},
    [{}, { changed: ["a", "b"] }],
    { failures: fails("b", "app"), keepers: keeps(1, "a") },
    "all but keepers: app on b",
  ],
  "it ends when only the keepers have the version": [
    { partialAbort: { schedules: ["app"], nodes: ["b"] } },
    [{}, { changed: ["a", "b"] }],
    { failures: [], keepers: keeps(1, "a") },
    undefined,
  ],
  "members return to the version of an unfinished deployment": [
    { mayReturn: true },
    [{}, { changed: ["a"], inherited: ["a", "b"] }],
    { failures: fails("a", "app") },
    "return: app on a",
  ],
  "a failure that outlasts the return takes the earlier step along": [
    { mayReturn: true, partialAbort: { schedules: ["app"], nodes: ["a"] } },
    [{ changed: ["a"] }, { changed: ["a"], inherited: ["b"] }],
    { failures: fails("a", "site") },
    "earlier return: schema app on a",
  ],
  "a failure of the unfinished version ends the return": [
    { mayReturn: true, partialAbort: { schedules: ["app"], nodes: ["a"] } },
    [{}, { changed: ["a"], inherited: ["a"] }],
    { failures: fails("a", "app") },
    "all: from app",
  ],
  "a failure that outlasts a whole rollback takes the earlier step along": [
    { state: "aborted", rolledBack: ["app"] },
    [{ changed: ["a"] }, { changed: ["a"] }],
    { failures: fails("a", "site") },
    "earlier steps: from schema",
  ],
  "an earlier step that has fixed a member stays": [
    { state: "aborted", rolledBack: ["app"] },
    [{ changed: ["a"], hasFixed: true }, { changed: ["a"] }],
    { failures: fails("a", "site") },
    undefined,
  ],
};

for (const [name, [record, holders, facts, expected]] of Object.entries(ROWS)) {
  Deno.test(`widen: ${name}`, () => {
    const steps = NAMES.map((schedule) => ({ schedule, secrets: [] }));
    const stages = holders.map((it) => ({ changed: [], inherited: [], fixed: [], ...it }));
    const wider = widen(
      { steps, state: "running", turn: 1, rolledBack: [], ...record },
      { stages, from: 1, causes: facts.failures, passing: [], ...facts },
    );
    const schedules = NAMES.filter((it) => wider?.schedules?.includes(it)).join(" ");
    const what = wider?.nodes ? `${schedules} on ${wider.nodes}` : `from ${NAMES[wider?.from]}`;
    assertEquals(wider && `${wider.row}: ${what}`, expected);
  });
}
