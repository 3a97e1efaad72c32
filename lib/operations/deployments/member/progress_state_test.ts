import { assertEquals } from "@std/assert";
import { judgeProgress } from "./progress_state.ts";

function assertStates(rows) {
  for (const [run, facts, state] of rows) {
    const given = Object.fromEntries(facts.map((fact) => [fact, true]));
    assertEquals(judgeProgress({ run, ...given }), state, `${run}: ${facts}`);
  }
}

Deno.test("nobody waits for the run of a paused version after a rollback", () =>
  assertStates([
    ["idle", ["isRolledBack", "isPaused"], "paused"],
    ["idle", ["isRolledBack", "isPaused", "isDraining"], "paused"],
    ["busy", ["isRolledBack", "isPaused"], "unfinished"],
    ["idle", ["isRolledBack"], "unfinished"],
    ["idle", ["isPaused"], "unfinished"],
  ]));

Deno.test("a drain period is named unless a repair runs", () =>
  assertStates([
    ["idle", ["isDraining"], "draining"],
    ["queued", ["isDraining"], "draining"],
    ["busy", ["isDraining"], "unfinished"],
    ["queued", [], "unfinished"],
    ["idle", ["hasPassed", "hasRelapse"], "unfinished"],
  ]));

Deno.test("a failed repair ends the work at once, unless a silence has blocked it", () =>
  assertStates([
    ["finished", [], "passed"],
    ["finished", ["hasFinalFailure"], "failed"],
    ["finished", ["hasFinalFailure", "awaitsHealth"], "failed"],
    ["finished", ["hasFinalFailure", "isSilenced"], "silenced"],
    ["finished", ["hasUnconfirmedFailure"], "passed"],
  ]));

Deno.test("after a pass, drift and a failed drain do not count, and a relapse does", () =>
  assertStates([
    ["finished", ["hasPassed", "hasFinalFailure"], "passed"],
    ["finished", ["hasPassed", "hasFinalFailure", "isSilenced"], "passed"],
    ["finished", ["hasPassed", "hasFailedDrain"], "passed"],
    ["finished", ["hasPassed", "awaitsHealth"], "recovering"],
    ["finished", ["hasPassed", "hasRelapse", "awaitsHealth"], "relapsed"],
  ]));

Deno.test("a drained member gets its timeout unless its service is broken, and fails if it stays out", () =>
  assertStates([
    ["finished", ["awaitsHealth", "hasUnconfirmedFailure"], "recovering"],
    ["finished", ["awaitsHealth", "hasUnconfirmedFailure", "hasBrokenService"], "passed"],
    ["finished", ["awaitsHealth", "hasUnconfirmedFailure", "hasRelapse"], "relapsed"],
    ["finished", ["hasFailedDrain"], "stays drained"],
    ["finished", ["hasFailedDrain", "hasUnconfirmedFailure"], "passed"],
    ["finished", ["hasFailedDrain", "isRolledBack"], "passed"],
  ]));
