import { assertEquals } from "@std/assert";
import { describeReach, groupStagedMembers, selectNoteworthy } from "./deployment_story.ts";

Deno.test("a failure is news for a day or until the next deployment, and an unfinished one until it ends", () => {
  const make = (outcome, schedule, state) => (
    { outcome, started_at: new Date(0).toISOString(), schedules: [{ schedule, state }] }
  );
  const all = [
    make("aborted", "app", "skipped"),
    make("deployed", "db", "deployed"),
    make("aborted", "app", "rolled_back"),
    make("aborted", "db", "rolled_back"),
    make("abandoned", "proxy", "staged"),
  ];
  assertEquals(selectNoteworthy(all, 1_000), [all[2], all[4]]);
  assertEquals(selectNoteworthy(all, 25 * 3_600_000), [all[4]]);
});

Deno.test("each member of a stage has its own state", () => {
  const stages = [{ count: 1, nodes: ["a"] }, { count: 3, nodes: ["b", "c", "d"] }];
  const describe = (fields, state) => {
    const step = { schedule: "app", state, stages, targeted: 9 };
    const groups = [0, 1].flatMap((at) =>
      groupStagedMembers({ ...fields, schedules: [step] }, step, at)
    );
    assertEquals(
      describeReach({ ...fields, schedules: [step] }, step),
      state === "staged" ? "1 of 9 members changed, 3 in progress" : "4 of 9 members changed",
    );
    return groups.map(({ nodes, label }) => `${nodes} ${label}`).join("; ");
  };
  const remarks = [{ schedule: "app", count: 1, nodes: ["d"] }];
  assertEquals(describe({ outcome: "running" }, "staged"), "a changed; b,c,d in progress");
  assertEquals(
    describe({ outcome: "aborted", failed_nodes: ["c"], not_recovered: remarks }, "rolled_back"),
    "a rolled back; b rolled back; c failed, rolled back; d not recovered",
  );
  assertEquals(
    describe({ outcome: "deployed", left_out: remarks }, "deployed"),
    "a deployed; b,c deployed; d left out",
  );
});
