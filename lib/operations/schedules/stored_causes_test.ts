/** The stored cause of a failed change is hidden for its words only if an older release may have written it. */
import { assertMatch } from "@std/assert";
import { encodeMessage, list } from "../../base/msgpack_codec.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { hashSubject, Owed } from "../../checks/runner/actions/owed.ts";
import { CHANGE_RECORD, nextChange } from "../../checks/runner/change/states.ts";
import { describeUnended } from "../../checks/runner/change/unfinished.ts";
import { readPublicReason } from "../../model/private_span.ts";
import { BlockedChanges, FAILED_CHANGE } from "./blocked_changes.ts";

const cause = "the restart failed with status 3: disk full";

function makeRecords() {
  const stored = new Map();
  const put = (key, bytes) => Promise.resolve(void stored.set(key, bytes));
  return { stored, put, list: () => [...stored] };
}

function assertSeen(present, older) {
  assertMatch(readPublicReason(present), /status 3: disk full$/);
  assertMatch(readPublicReason(older), /status 3: \(hidden\)$/);
  assertMatch(older.reason, /disk full$/, "admin reads all of it");
}

Deno.test("the cause of a blocked change keeps its origin", async () => {
  const records = makeRecords();
  const restart = () =>
    new BlockedChanges({
      records: () => records,
      replication: { map: () => ({ onChange() {}, get() {} }) },
      serving: { isNew: () => false, hasPassed: () => false },
      clock: { wallMs: () => 0 },
    });
  const schedule = {
    name: "a",
    definition: { checks: [], brakes: { repairWindowMs: 1 } },
    entry: { hash: "a" },
  };
  const change = { service: "shop", differing: [], leftOut: [], digest: () => "a" };
  await restart().failed(schedule, change, { cause, fault: { of: "change" } });
  const present = restart().findBlock(schedule, change).cause;
  const [key] = records.stored.keys();
  records.put(key, encodeMessage(list(FAILED_CHANGE), [{ digest: "a", cause }]));
  assertSeen(present, restart().findBlock(schedule, change).cause);
});

Deno.test("the cause of an unfinished rollback keeps its origin", () => {
  const open = {
    id: "a",
    state: "open",
    services: [],
    restarts: [],
    changesUnits: false,
    timeoutMs: 1,
  };
  const describe = (record) =>
    describeUnended({ record: CHANGE_RECORD.decode(CHANGE_RECORD.encode(record), "it") }, {});
  assertSeen(
    describe(nextChange(open, { type: "failed", cause })),
    describe({ ...open, state: "restoring", cause }),
  );
});

Deno.test("the cause of an owed start keeps its origin", async () => {
  const records = makeRecords();
  const check = { name: "a", type: "command", fields: {}, isFollowed: true };
  await new Owed(records).oweRestart("unstarted", [hashSubject(check)], cause);
  const present = new Owed(records).findRestart(check);
  records.put(`unstarted ${hashSubject(check)}`, encodeUtf8(`later ${cause}`));
  assertSeen(present, new Owed(records).findRestart(check));
});
