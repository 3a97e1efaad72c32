import { assertEquals } from "@std/assert";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { checkNamed } from "../../../tests/support/samples/batches.ts";
import { scheduleWith } from "../../../tests/support/samples/schedules.ts";
import { resultOf } from "../../model/check.ts";
import { RepairLog } from "./repair_log.ts";

const MINUTE = 60_000;
const SCHEDULE = scheduleWith();
const [CHECK] = SCHEDULE.definition.checks;
const FAILED = resultOf(CHECK, { outcome: { status: "fail", reason: "missing" }, durationMs: 0 });
const REPAIRED = { ...FAILED, outcome: { status: "repaired", reason: "missing" } };
const REFUSED = { ...FAILED, action: { end: { type: "refused" } } };
const REPAIR = { schedule: "base", runId: "r", writer: "a", counter: 1, check: CHECK, index: 0 };

function member(schedule = SCHEDULE) {
  const clock = { nowMs: () => node.nowMs, wallMs: () => 0 };
  const node = {
    nowMs: 0,
    disk: new MemoryRecords(),
    restart: (boot = "b1") => {
      node.log = new RepairLog(node.disk.open, clock, boot);
      return node.log;
    },
    start: (found = FAILED) => node.log.recordStart(schedule, { ...REPAIR, found }),
    repair(...results) {
      for (const result of results) {
        node.start();
        node.log.recordEnd("base", result);
      }
    },
    /** The repair limit after this many minutes more. */
    limit(minutes = 0, now = schedule) {
      node.nowMs += minutes * MINUTE;
      return node.log.findBlock(now, "motd")?.why;
    },
  };
  node.restart();
  return node;
}

Deno.test("the back-off doubles with each repair that did not help, up to an hour", () => {
  for (const [failures, minutes] of [[1, 1.5], [2, 3.5], [3, 7.5], [9, 60]]) {
    const node = member(scheduleWith({ brakes: { maxRepairs: 100 } }));
    node.repair(...Array(failures).fill(FAILED));
    assertEquals([node.limit(minutes - 0.25), node.limit(0.25)], ["back_off", undefined]);
  }
});

Deno.test("repair limits count the repairs that ran, and a success ends only the back-off", () => {
  for (
    const [results, limit] of [
      [[], undefined],
      [[FAILED], "back_off"],
      [[FAILED, REPAIRED], undefined],
      [[REPAIRED, REPAIRED, REPAIRED], "max_repairs"],
      [[REFUSED, REFUSED, REFUSED], undefined],
      [[REPAIRED, REPAIRED, REFUSED], undefined],
    ]
  ) {
    const node = member();
    node.repair(...results);
    assertEquals(node.limit(), limit, JSON.stringify(results));
    assertEquals(node.limit(60), undefined);
  }
});

Deno.test("resume and a changed check end both limits, another change only the back-off", () => {
  const checks = [checkNamed("motd", { action: "fix better" })];
  for (
    const [change, limits] of [
      [{}, ["back_off", "max_repairs"]],
      [{ hash: "v2" }, [undefined, "max_repairs"]],
      [{ hash: "v2", checks }, [undefined, undefined]],
      [{ epoch: "0.1" }, [undefined, undefined]],
    ]
  ) {
    const got = [[FAILED], [FAILED, FAILED, FAILED]].map((results) => {
      const node = member();
      node.repair(...results);
      return node.limit(0, scheduleWith(change));
    });
    assertEquals(got, limits, JSON.stringify(change));
  }
});

Deno.test("the time in which the daemon is down releases no repair limit", () => {
  const node = member();
  node.repair(REPAIRED, REPAIRED, REPAIRED);
  node.limit(40);
  node.log.update("base", SCHEDULE, []);
  node.nowMs += 1_000 * MINUTE;
  node.restart();
  assertEquals([node.limit(19), node.limit(1)], ["max_repairs", undefined]);
});

Deno.test("the next session finds a started repair, and whether the machine has rebooted", () => {
  const node = member();
  node.start();
  const rebooted = (boot) => node.restart(boot).interrupted.map(({ hasRebooted }) => hasRebooted);
  assertEquals([rebooted("b1"), rebooted("b2")], [[false], [true]]);
  node.log.recordEnd("base", FAILED);
  assertEquals([rebooted("b2"), node.limit()], [[], "back_off"]);
});

Deno.test("repairs for a warning limit only those for a warning", () => {
  const node = member();
  const WARNED = { ...FAILED, outcome: { status: "warning", reason: "large" } };
  const holds = () =>
    [true, false].map((warns) => node.log.findBlock(SCHEDULE, "motd", warns)?.why);
  for (let count = 0; count < 3; count++) {
    node.start(WARNED);
    node.log.recordEnd("base", WARNED);
  }
  node.restart();
  assertEquals(holds(), ["max_repairs", undefined]);
  node.repair(FAILED);
  assertEquals([node.limit(1), node.limit(0.5)], ["back_off", undefined]);
  node.repair(REFUSED, REPAIRED, REPAIRED);
  assertEquals(holds(), ["max_repairs", "max_repairs"]);
});
