/** The stored cause of a failed change is hidden for its words only if an older release may have written it. */
import { assertMatch } from "@std/assert";
import { encodeMessage, list } from "../../base/msgpack_codec.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { hashSubject, Owed } from "../../checks/runner/actions/owed.ts";
import { CHANGE_RECORD, nextChange } from "../../checks/runner/change/states.ts";
import { describeUnended } from "../../checks/runner/change/unfinished.ts";
import { readPublicReason } from "../../model/private_span.ts";
import { BlockedChanges, FAILED_CHANGE } from "./blocked_changes.ts";
import { encode } from "@std/msgpack";
import { CHECK_RESULT, OUTCOME } from "../../model/check_codec.ts";
import { EVENT } from "../../monitoring/collectors/codec.ts";
import { decodeDrain, encodeDrain } from "../drains/states.ts";

const cause = "the restart failed with status 3: disk full";

function makeRecords() {
  const stored = new Map();
  const put = (key, bytes) => Promise.resolve(void stored.set(key, bytes));
  return { stored, put, list: () => [...stored] };
}

/** The same codec, but it writes no mark. The mark is the last item of the rows in these tests. */
function withoutMark(codec) {
  return { ...codec, encode: (value) => codec.encode(value).slice(0, -1) };
}

function assertSeen(present, older) {
  assertMatch(readPublicReason(present), /status 3: disk full$/);
  assertMatch(readPublicReason(older), /status 3: \(hidden\)$/);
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
  records.put(key, encodeMessage(list(withoutMark(FAILED_CHANGE)), [{ digest: "a", cause }]));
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
  const record = nextChange(open, { type: "failed", cause });
  const describe = (codec) =>
    describeUnended({ record: codec.decode(codec.encode(record), "it") }, {});
  assertSeen(describe(CHANGE_RECORD), describe(withoutMark(CHANGE_RECORD)));
});

Deno.test("the cause of an owed start keeps its origin", async () => {
  const records = makeRecords();
  const check = { name: "a", type: "command", fields: {}, isFollowed: true };
  await new Owed(records).oweRestart("unstarted", [hashSubject(check)], cause);
  const present = new Owed(records).findRestart(check);
  records.put(`unstarted ${hashSubject(check)}`, encodeUtf8(`later ${cause}`));
  assertSeen(present, new Owed(records).findRestart(check));
});

Deno.test("the failure of a drain keeps its origin", () => {
  const present = decodeDrain(encodeDrain({ state: "failed", failure: cause }));
  const older = decodeDrain(encode([false, cause]));
  assertSeen({ reason: present.failure }, { reason: older.failure });
});

Deno.test("the detail of an edit in the history keeps its origin", () => {
  const event = {
    type: "edited",
    atMs: 1,
    node: "a",
    kind: "schedule",
    name: "a",
    change: "a",
    id: "a",
  };
  const read = (codec) => ({
    reason: codec.decode(codec.encode({ ...event, detail: cause }), "it").detail,
  });
  assertSeen(read(EVENT), read(withoutMark(EVENT)));
});

Deno.test("a stored result keeps its origin, and admin reads all of its reason", () => {
  const read = (codec) => codec.decode(codec.encode({ status: "fail", reason: cause }), "it");
  assertSeen(read(OUTCOME), read(withoutMark(OUTCOME)));
  assertMatch(read(withoutMark(OUTCOME)).reason, /disk full$/);
  const refusal = (...mark) => {
    const stored = ["a", ["fail", "no"], 1, [["refused", cause, ...mark], "", 0, 1]];
    return CHECK_RESULT.decode(stored, "it").action.end;
  };
  assertSeen(refusal(null, true), refusal());
});
