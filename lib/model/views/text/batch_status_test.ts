import { assertEquals } from "@std/assert";
import { memberStateName, type RolloutStanding } from "../../progress.ts";
import type { BatchInfo } from "../read_model.ts";
import {
  batchStateLines,
  missingLines,
  refusalLines,
  shortAgeText,
  stateText,
  targetText,
} from "./batch_status.ts";

Deno.test("an age is given in its largest unit, rounded down", () => {
  const cases: readonly (readonly [number, string])[] = [
    [-5_000, "0s"],
    [0, "0s"],
    [999, "0s"],
    [1_000, "1s"],
    [59_999, "59s"],
    [60_000, "1m"],
    [119_999, "1m"],
    [3_599_999, "59m"],
    [3_600_000, "1h"],
    [86_399_999, "23h"],
    [86_400_000, "1d"],
    [3 * 86_400_000 - 1, "2d"],
  ];
  for (const [ageMs, text] of cases) assertEquals(shortAgeText(ageMs), text, `${ageMs} ms`);
});

Deno.test("a target reads as its flags do", () => {
  assertEquals(targetText({}), "all");
  assertEquals(targetText({ nodes: [] }), "all");
  assertEquals(targetText({ where: "role=web,zone!=b" }), "role=web,zone!=b");
  assertEquals(targetText({ nodes: ["a", "web-*"] }), "nodes a,web-*");
  assertEquals(targetText({ where: "role=web", nodes: ["a"] }), "role=web and nodes a");
  assertEquals(targetText({ where: "a=1 or b=2", nodes: ["a"] }), "(a=1 or b=2) and nodes a");
});

const ROLLOUT: RolloutStanding = {
  stage: 2,
  stages: 4,
  failures: 1,
  maxFailures: 3,
  stopped: false,
};
const STOPPED = { ...ROLLOUT, failures: 5, stopped: true };

const COUNTS = { unreached: 0, owed: 0, skipped: 0, refused: 0, notPassing: 0 };
const OPEN = { ...COUNTS, targeted: 3, answered: 1 };
const ANSWERED = { ...COUNTS, targeted: 3, answered: 3 };

Deno.test("the state of a batch is its cancellation, or its stage, or its end, or its expiry", () => {
  const nowMs = 1_000_000;
  const text = (batch: Partial<BatchInfo>) => {
    const line = { batchId: "", issuedAtMs: 0, origin: "a", summary: { type: "keys" } } as const;
    return stateText({ ...line, target: {}, cancelled: false, ...batch }, { nowMs });
  };
  const expiresAtMs = nowMs + 3_540_000;
  assertEquals(text({ cancelled: true, rollout: STOPPED, expiresAtMs }), "cancelled");
  assertEquals(text({ rollout: STOPPED, expiresAtMs, counts: ANSWERED }), "stopped at stage 2/4");
  assertEquals(text({ rollout: ROLLOUT, expiresAtMs, counts: OPEN }), "stage 2/4");
  assertEquals(text({ rollout: ROLLOUT, expiresAtMs, counts: ANSWERED }), "finished");
  assertEquals(text({ expiresAtMs }), "expires in 59m");
  assertEquals(text({ expiresAtMs, counts: OPEN }), "expires in 59m");
  assertEquals(text({ expiresAtMs: 0 }), "never expires");
  assertEquals(text({ expiresAtMs: nowMs }), "expired");
  assertEquals(text({ expiresAtMs: nowMs + 1 }), "expires in 0s");
  assertEquals(text({ expiresAtMs: nowMs - 1, counts: OPEN }), "expired");
  for (const at of [expiresAtMs, nowMs, 0]) {
    assertEquals(text({ expiresAtMs: at, counts: ANSWERED }), "finished");
    assertEquals(text({ expiresAtMs: at, counts: { ...OPEN, refused: 2 } }), "finished");
  }
  const skipped = { ...OPEN, skipped: 2 };
  assertEquals(text({ expiresAtMs, counts: skipped }), "finished");
  // Members that a batch did not reach before it expired have skipped it, too.
  assertEquals(text({ counts: skipped }), "expired");
  const lost = { ...OPEN, unreached: 2 };
  for (const at of [expiresAtMs, nowMs]) {
    const held = { expiresAtMs: at, held: true, counts: lost };
    assertEquals(text(held), "finished, 2 unreached");
    assertEquals(text({ ...held, rollout: ROLLOUT }), "finished, 2 unreached");
    const batch = { ...held, rollout: ROLLOUT, cancelled: false };
    assertEquals(stateText(batch, { nowMs, terminal: true }), "incomplete, 2 down");
    assertEquals(stateText(batch, { nowMs, terminal: true, isShort: true }), "incomplete");
  }
  assertEquals(text({ expiresAtMs: nowMs, counts: lost }), "expired");
  const owed = { ...OPEN, unreached: 2, owed: 2 };
  assertEquals(text({ expiresAtMs, counts: owed }), "2 still to run it, expires in 59m");
  assertEquals(text({ expiresAtMs: 0, counts: owed }), "2 still to run it, never expires");
});

Deno.test("under the table stands that a batch was cancelled, or the stage of an open roll-out", () => {
  const lines = (state: Partial<Parameters<typeof batchStateLines>[0]>, isOpen = true) =>
    batchStateLines({ target: {}, cancelled: false, ...state }, isOpen);
  assertEquals(lines({}), []);
  assertEquals(lines({ cancelled: true, rollout: ROLLOUT }), [
    "cancelled: nothing more was started",
  ]);
  assertEquals(lines({ rollout: ROLLOUT }), [
    "roll-out at stage 2 of 4: 1 node failed or unreached, -max-failures allows 3",
  ]);
  assertEquals(lines({ rollout: ROLLOUT }, false), []);
  for (const isOpen of [true, false]) {
    assertEquals(lines({ rollout: STOPPED }, isOpen), [
      "roll-out stopped at stage 2 of 4: 5 nodes failed or unreached, -max-failures allows 3",
    ]);
  }
});

Deno.test("members without a report stand under a heading of their state", () => {
  const lines = missingLines([
    { node: "a", state: "done", about: "checks", results: [] },
    { node: "b", state: "pending" },
    { node: "c", state: "running" },
    { node: "d", state: "unreached", memberState: "dead" },
    { node: "e", state: "unreached", memberState: "left" },
    { node: "f", state: "skipped", reason: "expired" },
    { node: "g", state: "pending" },
  ]);
  assertEquals(lines, [
    "not answered (2): b, g",
    "not answered, running (1): c",
    "skipped, the batch expired before they answered (1): f",
    "unreached, failed (1): d",
    "unreached, left (1): e",
  ]);
  assertEquals(["dead", "alive", "left"].map(memberStateName), ["failed", "alive", "left"]);
});

Deno.test("members that refuse are listed by reason, that of most members first, all with -v", () => {
  const refused = (node: string, reason: string) => ({ node, state: "refused", reason }) as const;
  const nodes = [
    refused("b", "not signed\x1b"),
    ...["a-1", "a-2"].map((node) => refused(node, "its clock")),
    { node: "c", state: "pending" } as const,
  ];
  assertEquals(refusalLines(nodes, {}), [
    "refused (2): a-1, a-2: its clock",
    "refused (1): b: not signed\\x1b",
  ]);
  assertEquals(missingLines(nodes), ["not answered (1): c"]);
  const many = Array.from({ length: 30 }, (_, index) => refused(`n${index}`, `reason ${index}`));
  const lines = refusalLines(many, {});
  assertEquals([lines.length, lines.at(-1)], [21, "refused (10): 10 more reasons: -v shows all"]);
  assertEquals(refusalLines(many, { verbose: true }).length, 30);
});
