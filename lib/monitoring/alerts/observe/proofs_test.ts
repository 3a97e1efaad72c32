import { assertEquals } from "@std/assert";
import { judgeFleet } from "../../../model/views/fleet/fleet_verdict.ts";
import { Proofs } from "./proofs.ts";

const VERSION = { counter: 1, hash: "v1" };
const CHECK = { kind: "check", schedule: "base", check: "disk" };
const SCHEDULE = { name: "base", version: VERSION, alertAfter: 1, checks: [{ name: "disk" }] };

/** The member `a`, which passes in its run at 2,000 unless the fields say otherwise. */
function member({ run = {}, outcome, ...fields } = {}) {
  const checks = outcome ? [{ result: { check: "disk", outcome }, runs: 1 }] : [];
  return {
    name: "a",
    state: "alive",
    stale: false,
    stamp: { session: "s1", sequence: 20 },
    schedules: ["base"],
    waiting: [],
    runs: [{ schedule: "base", version: VERSION, atMs: 2_000, isRestored: false, checks, ...run }],
    ...fields,
  };
}

function proofsOf(members, { schedule = {}, schedules, isForgotten = false } = {}) {
  const status = { members, schedules: schedules ?? [{ ...SCHEDULE, ...schedule }] };
  const options = { alertsOfLeft: true, isForgotten: () => isForgotten, latest: () => members };
  return new Proofs(judgeFleet(status, []), { ...options, severity: "critical" });
}

/** The incident was seen in the summary 10 of the session s1, after a run at 1,000. */
const STAMP = proofsOf([member({ stamp: { session: "s1", sequence: 10 }, run: { atMs: 1_000 } })])
  .stamp(CHECK, "a");
const SAME_SUMMARY = { stamp: { session: "s1", sequence: 10 } };
const RESTARTED = { stamp: { session: "s2", sequence: 1 } };
const skipped = (fields) => ({ outcome: { status: "skipped", ...fields } });

const TABLE = {
  "a later run passes": [{}, {}, "passed"],
  "the same summary passes": [SAME_SUMMARY, {}, undefined],
  "the same summary is a warning": [
    { ...SAME_SUMMARY, outcome: { status: "warning" } },
    {},
    "still_warning",
  ],
  "the same summary is a warning, in a record that has just arrived": [
    { ...SAME_SUMMARY, outcome: { status: "warning" } },
    { isSettled: false },
    undefined,
  ],
  "an earlier summary passes": [{ stamp: { session: "s1", sequence: 9 } }, {}, undefined],
  "a later run passes before the member goes silent": [{ stale: true }, {}, "passed"],
  "the last known state is earlier": [
    { stale: true, stamp: { session: "s1", sequence: 9 } },
    {},
    undefined,
  ],
  "the last known state is of an earlier session": [
    { stale: true, ...RESTARTED, run: { atMs: 500 } },
    {},
    undefined,
  ],
  "the last known state is a warning": [
    { stale: true, outcome: { status: "warning" } },
    {},
    undefined,
  ],
  "an overdue member goes silent": [{ stale: true }, { kind: "member_overdue" }, undefined],
  "a member without stamps passes": [{ stamp: undefined }, {}, "passed"],
  "a member without stamps has gone silent": [{ stamp: undefined, stale: true }, {}, undefined],
  "a restored run passes": [{ ...RESTARTED, run: { isRestored: true } }, {}, undefined],
  "a run after a restart passes": [RESTARTED, { isSettled: false }, "passed"],
  "an older member shows an earlier run": [
    { ...RESTARTED, run: { atMs: 500, isRestored: undefined } },
    {},
    undefined,
  ],
  "a run passes after the clock was set back": [{ ...RESTARTED, run: { atMs: 500 } }, {}, "passed"],
  "an earlier session passes": [
    { ...RESTARTED, run: { atMs: 500 } },
    { isSettled: false },
    undefined,
  ],
  "the state was lost": [{ ...RESTARTED, runs: [] }, {}, undefined],
  "a version without the check passes": [{ run: { version: { hash: "v0" } } }, {}, undefined],
  "it is skipped for its dependency": [skipped({}), {}, undefined],
  "it is skipped by its file": [skipped({ planned: true }), {}, "skipped"],
  "it is accepted": [skipped({ planned: true, accepted: true }), {}, "accepted"],
  "it fails, but has not lasted": [{ outcome: { status: "fail" } }, {}, undefined],
  "it is a warning": [{ outcome: { status: "warning" } }, {}, "still_warning"],
  "the check is renamed": [{}, { schedule: { checks: [{ name: "space" }] } }, "check_removed"],
  "the schedule is removed": [{ stale: true }, { schedules: [] }, "schedule_removed"],
  "the schedule has not arrived yet": [{}, { schedules: [], isSettled: false }, undefined],
  "the member is retagged": [{ schedules: [] }, {}, "not_targeted"],
  "the member is not listed": [undefined, {}, undefined],
  "the member is forgotten": [undefined, { isForgotten: true }, "forgotten"],
  "an overdue member runs": [{}, { kind: "member_overdue" }, "passed"],
  "an overdue member restarts": [{ waiting: ["base"] }, { kind: "member_overdue" }, undefined],
  "an overdue schedule is paused": [
    {},
    { kind: "member_overdue", schedule: { paused: true } },
    undefined,
  ],
  "a failed member is alive": [{}, { kind: "member_failed" }, "passed"],
  "a failed member is suspect": [{ state: "suspect" }, { kind: "member_failed" }, undefined],
  "a failed member has left": [{ state: "left" }, { kind: "member_failed" }, "shut_down"],
  "a member that had left has failed": [{ state: "failed" }, { kind: "member_left" }, undefined],
};

Deno.test("only a later run on the member, a removal or forget ends an incident", () => {
  for (
    const [name, [fields, { kind, isSettled = true, ...options }, expected]] of Object.entries(
      TABLE,
    )
  ) {
    const subject = !kind
      ? CHECK
      : kind === "member_overdue"
      ? { kind, schedule: "base" }
      : { kind };
    const proofs = proofsOf(fields ? [member(fields)] : [], options);
    assertEquals(proofs.resolve(subject, { node: "a", stamp: STAMP, isSettled }), expected, name);
  }
});
