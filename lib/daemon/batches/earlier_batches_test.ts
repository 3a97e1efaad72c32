import { assertEquals } from "@std/assert";
import { encodeReport } from "../../model/report.ts";
import { EarlierBatches } from "./earlier_batches.ts";

const BATCH = { id: "batch", origin: { name: "origin" } };
const REPORT = {
  type: "checks",
  results: [{ check: "conf", outcome: { status: "fail", reason: "differs" }, durationMs: 3 }],
};
const SKIPPED = {
  status: "skipped",
  reason: "not run again: the origin has the report of this node",
};

/** What a restarted member decides about a batch on which its origin has the report `stored`. */
async function decide({ stored = encodeReport(REPORT), failure, hasLostState = false } = {}) {
  const handlers = new Map();
  const start = (calls) =>
    new EarlierBatches({
      node: {
        calls,
        peers: { self: { name: "member" }, peer: () => ({ state: "alive" }) },
        dissemination: {
          ageMs: () => 60_000,
          progress: () => new Map([["member", { state: "done", report: stored }]]),
        },
      },
      hasLostState: () => hasLostState,
      firstJoin: { isEarlier: () => hasLostState },
      clock: { nowMs: () => 0 },
    });
  start({ serve: ({ name }, handler) => handlers.set(name, handler) });
  const member = start({
    serve() {},
    call: (_to, { name }, request) =>
      Promise.resolve(
        failure && name === "batch.lost_report"
          ? { ok: false, failure }
          : { ok: true, response: handlers.get(name)(request, "member") },
      ),
  });
  const { report, ...outcome } = await member.findRefusal(BATCH, { type: "checks", checks: [] });
  return [outcome, report];
}

Deno.test("a member that has lost its report gets it back from the origin", async () => {
  assertEquals(await decide(), [SKIPPED, REPORT]);
});

Deno.test("a batch is skipped, and not run again, if the origin cannot return the report", async () => {
  // An origin of 0.12.0 lacks the call.
  for (const failure of ["unsupported", "unanswered"]) {
    assertEquals(await decide({ failure }), [SKIPPED, undefined], failure);
  }
  assertEquals(await decide({ stored: Uint8Array.of(0xc1) }), [SKIPPED, undefined]);
});

Deno.test("a member with a new state does not take the report of its name for its own", async () => {
  assertEquals(await decide({ hasLostState: true }), [SKIPPED, undefined]);
});
