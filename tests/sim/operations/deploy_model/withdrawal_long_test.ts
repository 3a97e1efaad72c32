/** `widen` on all inputs of three members and three schedules, up to the names of the members. */
import { assertEquals } from "@std/assert";
import { listRolledBack } from "../../../../lib/operations/deployments/record.ts";
import { widen } from "../../../../lib/operations/deployments/withdrawal.ts";
import { sample } from "../../../support/seeds.ts";

const STEPS = [0, 1, 2];
const NAMES = ["schema", "app", "proxy"];
const RUNNING = {
  steps: NAMES.map((schedule) => ({ schedule, secrets: [] })),
  state: "running",
  turn: 2,
  rolledBack: [],
};

/** A member has the first `count` new versions. What it had `before` from an unfinished deployment is of `app`. */
function listMembers(keptStep: number) {
  return [0, 1, 2, 3].flatMap((count) =>
    ["committed", "unfinished", "fix"].flatMap((before) =>
      [undefined, "own service", "request"].flatMap((fails) =>
        [false, ...count > keptStep ? [true] : []].map((keeps) => ({ count, before, fails, keeps }))
      )
    )
  );
}

function* listTrios<T>(all: readonly T[]): Generator<T[]> {
  for (const [first, a] of all.entries()) {
    for (const [second, b] of all.slice(first).entries()) {
      for (const c of all.slice(first + second)) yield [a, b, c];
    }
  }
}

function makeFacts(members, { step, from }) {
  const select = (test) => members.filter(test).map(({ node }) => node);
  const failures = members.filter(({ fails }) => fails).map(({ node, count, fails }) => (
    { node, schedule: NAMES[count - 1] ?? "site", check: "up", isOfOwnService: fails !== "request" }
  ));
  const stages = STEPS.map((at) => ({
    changed: select(({ count }) => at < count),
    inherited: select(({ before }) => at === 1 && before !== "committed"),
    fixed: select(({ before }) => at === 1 && before === "fix"),
    hasFixed: false,
  }));
  const keepers = { step, nodes: select(({ keeps }) => keeps), hasEndedOldFailure: true };
  return { stages, from, failures, causes: failures, keepers, passing: [] };
}

/** Writes a withdrawal into a record, as the client and the members do. */
function write(deployment, wider) {
  if (wider.type === "some") return { ...deployment, partialAbort: wider };
  return { ...deployment, state: "aborted", rolledBack: listRolledBack(deployment, wider.from) };
}

/** 0: the member has the new version. 1: it has what it had at the start. 2: it has the committed version. */
function readLevel({ rolledBack, partialAbort }, step: number, node: string): number {
  if (rolledBack.includes(NAMES[step])) return 2;
  return Number(
    !!partialAbort?.schedules.includes(NAMES[step]) && partialAbort.nodes.includes(node),
  );
}

/** The broken rule, if the failures outlast each withdrawal. */
function findViolation(members, { step, from, mayReturn }): string | undefined {
  const facts = makeFacts(members, { step, from });
  const listLevels = (it) => STEPS.flatMap((at) => members.map((m) => readLevel(it, at, m.node)));
  let deployment = { ...RUNNING, mayReturn };
  for (let rounds = 0;; rounds++) {
    const wider = widen(deployment, facts);
    if (wider === undefined) break;
    if (rounds > 4) return "it does not end";
    const next = write(deployment, wider);
    const [before, after] = [listLevels(deployment), listLevels(next)];
    if (after.some((level, at) => level < before[at])) return "it shrinks";
    if (after.join() === before.join()) return "it withdraws nothing more";
    // Only harm that no smaller withdrawal has ended takes a fix from a member that works.
    const isHarmful = members.some(({ node, fails, before }) =>
      fails && (!deployment.partialAbort?.nodes.includes(node) ||
        (before === "fix" && fails === "own service"))
    );
    const mayTake = deployment.state === "aborted" || (wider.type === "all" && isHarmful);
    for (const { node, keeps, fails, before } of mayTake ? [] : members) {
      if (keeps && !fails && readLevel(next, step, node) > 0) return "a keeper rolls back";
      if (before === "fix" && readLevel(next, 1, node) > 1) return "an earlier fix is lost";
    }
    deployment = next;
  }
  const isLeft = members.some(({ node, count, keeps, fails }) =>
    fails && !keeps && count > from && readLevel(deployment, count - 1, node) === 0
  );
  return isLeft ? "a member keeps a version with which it fails" : undefined;
}

Deno.test("a withdrawal only grows, spares the members that need a version, and ends", () => {
  for (const step of STEPS) {
    for (const trio of sample([...listTrios(listMembers(step))])) {
      const members = trio.map((each, index) => ({ ...each, node: `n${index}` }));
      // The judge looks for keepers only among the suspected steps.
      for (const from of STEPS.filter((at) => at <= step || !trio.some(({ keeps }) => keeps))) {
        for (const mayReturn of [false, true]) {
          const violation = findViolation(members, { step, from, mayReturn });
          if (violation === undefined) continue;
          throw new Error(`${violation}: ${JSON.stringify({ members, step, from, mayReturn })}`);
        }
      }
    }
  }
});

Deno.test("keepers roll back only if a member has had their failure and their version, and passes without it", () => {
  const decide = (count: number, seenOn: string[]) => {
    const members = [{ node: "n0", count: 2, keeps: true }, { node: "n1", count }]
      .map((each) => ({ ...each, before: "committed" }));
    const facts = makeFacts(members, { step: 1, from: 0 });
    const open = [{ check: "page", since: 0, until: 1, isIrreversible: true, nodes: seenOn }];
    const partialAbort = { schedules: ["schema", "app"], nodes: ["n1"] };
    const keepers = { ...facts.keepers, hasEndedOldFailure: false };
    return widen({ ...RUNNING, open, partialAbort }, { ...facts, keepers, passing: ["n1"] })?.type;
  };
  assertEquals(
    [decide(2, ["n0", "n1"]), decide(2, ["n0"]), decide(1, ["n0", "n1"])],
    ["all", undefined, undefined],
  );
});
