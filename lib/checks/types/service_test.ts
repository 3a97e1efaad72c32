/** What `service` makes of the history of a unit: crash loops, `uptime` and `succeeded`. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../tests/support/fakes/fake_host.ts";
import { MemoryRecords } from "../../../tests/support/fakes/memory_records.ts";
import { CheckMemories } from "../../run/check_memories.ts";
import { checkType } from "../registry.ts";

const NOW_MS = Date.UTC(2026, 0, 10);
const [RESTART, SUCCESS, FAILURE] = [
  "5eb03494b6584870a536b337290809b3",
  "7ad2d189f7e94e70a38c781354912448",
  "d9b373ed55a64feb8242e02dbe79a49c",
];

const ago = (seconds) =>
  new Date(NOW_MS - 1_000 * seconds).toISOString().replace(/(.*)T(.*)\..*/, "Sat $1 $2 UTC");

/** The reason or `pass`. `journal` has pairs of a message's id and its age in seconds. */
async function look(fields, unit, { journal = [], later = unit, memory = undefined } = {}) {
  const host = new FakeHost();
  host.services.clock.wallMs = () => NOW_MS;
  const shown = (properties) =>
    Object.entries({ Id: "a.service", ActiveState: "active", Result: "success", ...properties })
      .map(([key, value]) => `${key}=${value}\n`).join("");
  const entries = journal.map(([id, seconds]) =>
    JSON.stringify({ MESSAGE_ID: id, __REALTIME_TIMESTAMP: `${NOW_MS - 1_000 * seconds}000` })
  ).join("\n");
  host.inspections.set("a a.service", shown(unit)).set("a.service", shown(later))
    .set(`a.service MESSAGE_ID=${RESTART}`, entries)
    .set(`a.service MESSAGE_ID=${SUCCESS} MESSAGE_ID=${FAILURE}`, entries);
  const context = { host, memory, signal: new AbortController().signal };
  const outcome = await checkType("service").probe({ name: "a", ...fields }, context);
  return outcome.reason?.replace("service a: ", "") ?? outcome.status;
}

Deno.test("service: only restarts in quick succession are a crash loop", async () => {
  const loop = "running is false (crash loop, 9 restarts), expected true";
  const after = (ages, fields = {}, restarts = 9) =>
    look(fields, { NRestarts: restarts, ActiveEnterTimestamp: ago(ages.at(-1)) }, {
      journal: ages.map((age) => [RESTART, age]),
    });
  assertEquals(await after([6, 2]), loop);
  assertEquals(await after([70, 30]), loop);
  assertEquals(await after([2], {}, 1), "pass");
  assertEquals(await after([86_400, 2]), "pass");
  assertEquals(await after([15, 11]), "pass");
  assertEquals(await after([6, 2], { allow_restarts: true }), "pass");
  assertEquals(await after([6, 2], { running: false }), "running is true (active), expected false");
});

Deno.test("service: without a journal, a young unit is watched", async () => {
  const unit = { NRestarts: 9, Uptime: 100, ActiveEnterTimestampMonotonic: 98_000_000 };
  assertEquals(await look({}, unit), "pass");
  assertEquals(
    await look({}, unit, { later: { NRestarts: 10 } }),
    "running is false (crash loop, 9 restarts), expected true",
  );
});

Deno.test("service: a worker that exits by design runs in its pause, unless it has failed", async () => {
  const pause = { ActiveState: "activating", SubState: "auto-restart" };
  assertEquals(await look({ allow_restarts: true }, pause), "pass");
  assertEquals(
    await look({ allow_restarts: true }, { ...pause, Result: "exit-code" }),
    "running is false (activating), expected true",
  );
});

Deno.test("service: uptime", async () => {
  const unit = { ActiveEnterTimestamp: ago(45) };
  assertEquals(await look({ uptime: ">30s" }, unit), "pass");
  assertEquals(await look({ uptime: ">1m" }, unit), "uptime is 45s, expected >1m");
});

Deno.test("service: succeeded goes by the last run that has ended, in any boot", async () => {
  const fields = { succeeded: "<1h" };
  const never = { ActiveState: "inactive", ExecMainStatus: 0 };
  const ended = (seconds, more = {}) => ({
    ...never,
    ExecMainExitTimestamp: ago(seconds),
    ...more,
  });
  const failed = (how) =>
    `succeeded is false (its last run ended with ${how} 1m ago), expected <1h`;
  assertEquals(await look(fields, never), "succeeded is false (no run is recorded), expected <1h");
  assertEquals(await look(fields, ended(7_200)), "succeeded is 2h ago, expected <1h");
  assertEquals(await look(fields, ended(60, { Result: "timeout" })), failed("timeout"));
  assertEquals(await look(fields, ended(60, { ExecMainStatus: 1 })), failed("exit-code"));
  assertEquals(await look(fields, never, { journal: [[FAILURE, 99], [SUCCESS, 60]] }), "pass");
  assertEquals(
    await look(fields, never, { journal: [[SUCCESS, 99], [FAILURE, 60]] }),
    failed("failed"),
  );
  const memory = new CheckMemories(new MemoryRecords().open("m")).forCheck(undefined, "a");
  assertEquals(await look(fields, ended(60), { memory }), "pass");
  assertEquals(await look(fields, never, { memory }), "pass");
});
