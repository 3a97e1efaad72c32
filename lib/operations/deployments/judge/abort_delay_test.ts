import { assertEquals } from "@std/assert";
import { findAbortDelay } from "./abort_delay.ts";

const DEPLOYMENT = { steps: [{ schedule: "app" }, { schedule: "proxy" }] };
const inspecting = (...schedules) => ({ report: { unfinished: { round: 1, schedules } } });
const proxyRepairs = (...nodes) => ({ later: [{ index: 1, repaired: new Set(nodes) }] });
const BROKEN = { broken: new Set(["a"]) };

Deno.test("an abort waits only for a member whose report may change it", () => {
  // The member `a`, the situation, the schedule and the member of the failure, and the reason.
  for (
    const [member, situation, [schedule, node], reason] of [
      [inspecting("app"), { ends: "rollback" }, ["app", "b"], "more damage"],
      [inspecting("other"), { ends: "rollback" }, ["app", "b"], undefined],
      [{ ...inspecting("app"), isUp: false }, { ends: "rollback" }, ["app", "b"], undefined],
      [inspecting("app"), BROKEN, ["app", "b"], "may be fixed"],
      [inspecting("app"), BROKEN, ["app", "a"], undefined],
      [{}, { round: undefined }, ["app", "b"], undefined],
      [{}, { round: undefined }, ["proxy", "b"], "may be the cause"],
      [{ absenceReason: "upkeep" }, {}, ["proxy", "b"], "may be the cause"],
      [{ absenceReason: "upkeep", part: "observer" }, {}, ["proxy", "b"], undefined],
      [inspecting("app"), proxyRepairs("a"), ["proxy", "b"], "may open failure"],
      [inspecting("proxy"), proxyRepairs("b"), ["proxy", "b"], "may open failure"],
      [{}, proxyRepairs("b"), ["proxy", "b"], "may open failure"],
      [inspecting("app"), proxyRepairs("b"), ["proxy", "b"], undefined],
      [{ isUp: false }, proxyRepairs("a"), ["proxy", "b"], undefined],
    ]
  ) {
    const found = findAbortDelay(
      { node: "a", part: "stage", isUp: true, ...member },
      [{ schedule, node }],
      DEPLOYMENT,
      { members: [], step: 0, round: 1, ends: "stage", ...situation },
    );
    assertEquals(found, reason, JSON.stringify([member, situation, schedule, node]));
  }
});
