/** What `service` makes of the history of a unit: crash loops, `uptime` and `succeeded`. */
import { assertEquals } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { MemoryRecords } from "../../../../tests/support/fakes/memory_records.ts";
import { CheckMemories } from "../../runner/check_memories.ts";
import { checkType } from "../../registry.ts";

const NOW_MS = Date.UTC(2026, 0, 10);
const [RESTART, SUCCESS, FAILURE] = [
  "5eb03494b6584870a536b337290809b3",
  "7ad2d189f7e94e70a38c781354912448",
  "d9b373ed55a64feb8242e02dbe79a49c",
];
const STEPS = [
  "7d4958e842da4a758f6c1cdc7b36dcc5",
  "39f53479d3a045ac8e11786248231fbf",
  "de5b426a63be47a7b6ac3eaac82e2f6f",
  "9d1aaa27d60140bd96365438aad20286",
];
const [STARTING, STARTED, STOPPING, STOPPED] = STEPS;

const ago = (seconds) =>
  new Date(NOW_MS - 1_000 * seconds).toISOString().replace(/(.*)T(.*)\..*/, "Sat $1 $2 UTC");

/** The reason or `pass`. `journal` has a message's id, its age in seconds, and further fields. */
async function probe(fields, unit, { journal = [], later = unit, memory = undefined } = {}) {
  const host = new FakeHost();
  host.services.clock.wallMs = () => NOW_MS;
  const shown = (properties) =>
    Object.entries({ Id: "a.service", ActiveState: "active", Result: "success", ...properties })
      .map(([key, value]) => `${key}=${value}\n`).join("");
  for (const ids of [[RESTART], [SUCCESS, FAILURE], STEPS]) {
    const entries = journal.filter(([id]) => ids.includes(id)).map(([id, seconds, more]) =>
      JSON.stringify({
        MESSAGE_ID: id,
        MESSAGE: "Started a",
        __REALTIME_TIMESTAMP: `${NOW_MS - 1_000 * seconds}000`,
        ...more,
      })
    );
    host.inspections.set(["a.service", ...ids].join(" MESSAGE_ID="), entries.join("\n"));
  }
  host.kernelTexts.set("/proc/sys/kernel/random/boot_id", "this-boot\n");
  host.inspections.set("a a.service", shown(unit)).set("a.service", shown(later))
    .set("a.timer a.timer", shown({ Id: "a.timer", Unit: "a.service" }));
  for (const args of ["a a.service", "a.timer a.timer"]) {
    host.inspections.set(`${args} unless-active`, host.inspections.get(args));
  }
  const context = { host, memory, signal: new AbortController().signal };
  const outcome = await checkType("service").probe({ name: "a", ...fields }, context);
  return outcome.reason?.replace("service a: ", "") ?? outcome.status;
}

Deno.test("service: only restarts in quick succession are a crash loop", async () => {
  const loop = "running is false (crash loop, 9 restarts), expected true";
  const after = (ages, fields = {}, restarts = 9) =>
    probe(
      fields,
      { NRestarts: restarts, ActiveEnterTimestamp: ago(ages.at(-1)) },
      { journal: ages.map((age) => [RESTART, age]) },
    );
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
  assertEquals(await probe({}, unit), "pass");
  assertEquals(
    await probe({}, unit, { later: { NRestarts: 10 } }),
    "running is false (crash loop, 9 restarts), expected true",
  );
});

Deno.test("service: a worker that exits by design runs in its pause, unless it has failed", async () => {
  const pause = { ActiveState: "activating", SubState: "auto-restart" };
  assertEquals(await probe({ allow_restarts: true }, pause), "pass");
  assertEquals(
    await probe({ allow_restarts: true }, { ...pause, Result: "exit-code" }),
    "running is false (activating), expected true",
  );
});

Deno.test("service: uptime", async () => {
  const unit = { ActiveEnterTimestamp: ago(45) };
  assertEquals(await probe({ uptime: ">30s" }, unit), "pass");
  assertEquals(await probe({ uptime: ">1m" }, unit), "uptime is 45s, expected >1m");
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
  assertEquals(await probe(fields, never), "succeeded is false (no run is recorded), expected <1h");
  assertEquals(await probe(fields, ended(7_200)), "succeeded is 2h ago, expected <1h");
  assertEquals(await probe(fields, ended(60, { Result: "timeout" })), failed("timeout"));
  assertEquals(await probe(fields, ended(60, { ExecMainStatus: 1 })), failed("exit-code"));
  assertEquals(await probe(fields, never, { journal: [[FAILURE, 99], [SUCCESS, 60]] }), "pass");
  assertEquals(
    await probe(fields, never, { journal: [[SUCCESS, 99], [FAILURE, 60]] }),
    failed("failed"),
  );
  const memory = new CheckMemories(new MemoryRecords().open("m")).forCheck(undefined, "a");
  assertEquals(await probe(fields, ended(60), { memory }), "pass");
  assertEquals(await probe(fields, never, { memory }), "pass");
});

Deno.test("service: a run that did not end by itself has not succeeded", async () => {
  const idle = { ActiveState: "inactive", ExecMainStatus: 0, InvocationID: "b" };
  const how = async (unit, ids, { _BOOT_ID = "thisboot", name = "a", memory } = {}) => {
    const journal = [
      [SUCCESS, 900, { INVOCATION_ID: "a" }],
      ...ids.map((id) => [id, 60, { INVOCATION_ID: "b", _BOOT_ID }]),
    ];
    const reason = await probe(
      { name, succeeded: "<1h" },
      { ...idle, ...unit },
      { journal, memory },
    );
    return /with (.*) 1m\w* ago/.exec(reason)?.[1] ?? reason;
  };
  assertEquals(await how({}, [STARTED, SUCCESS]), "pass");
  assertEquals(await how({}, [STARTED, STOPPING, SUCCESS, STOPPED]), "a stop");
  assertEquals(await how({}, [STARTING, SUCCESS, STOPPED], { name: "a.timer" }), "a stop");
  assertEquals(await how({}, [STARTED]), "pass");
  assertEquals(await how({}, [STARTED], { _BOOT_ID: "other" }), "a reboot");
  const kept = { RemainAfterExit: "yes", Type: "oneshot" };
  assertEquals(await how(kept, [STARTING, STARTED, STOPPING, SUCCESS, STOPPED]), "pass");
  const failed = { ActiveState: "failed", Result: "resources", InactiveEnterTimestamp: ago(60) };
  assertEquals(await how(failed, []), "resources");
  const trapped = {
    ExecMainExitTimestamp: ago(60),
    ExecMainStartTimestampMonotonic: 1,
    ActiveExitTimestampMonotonic: 2,
    ExecMainExitTimestampMonotonic: 3,
  };
  assertEquals(await how(trapped, []), "a stop");
  // The journal has a success for SIGTERM, also after the reboot.
  const memory = new CheckMemories(new MemoryRecords().open("m")).forCheck(undefined, "a");
  const killed = { ExecMainExitTimestamp: ago(61), ExecMainCode: 2, ExecMainStatus: 15 };
  assertEquals(await how(killed, [STARTED, SUCCESS], { memory }), "signal");
  assertEquals(await how({}, [STARTED, SUCCESS], { memory }), "signal");
});
