import { assert, assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import { decodeLog, NOTIFICATION_LOG } from "./log_codec.ts";
import { isFiring, isQuiet, readLog } from "./logged_alerts.ts";
import {
  editLog,
  EMPTY_LOG,
  listVersions,
  mergeLogs,
  newWriter,
  versionId,
} from "./notification_log.ts";

const SUBJECT = { kind: "check", schedule: "base", check: "disk" };
const KEY = "check/base/disk";
const MESSAGE = {
  isAccepted: true,
  severity: "critical",
  serial: 1,
  starts: 1,
  lastEnd: 0,
  count: 1,
};

const incident = (node, fields = {}) => (
  { node, delivery: "waiting", severity: "critical", reason: "full", ...fields }
);

function withIncident(log, writer, node, record) {
  const edit = record ? { put: [record] } : { drop: [incident(node)] };
  return editLog(log, writer, [{ subject: SUBJECT, ...edit }]);
}

const listNodes = (log) => readLog(log).get(KEY).incidents.map(({ value }) => value.node).sort();

function withMessage(log, writer, fields) {
  const replaces = log.alerts.get(KEY)?.messages ?? [];
  const message = { value: { ...MESSAGE, ...fields }, replaces };
  return editLog(log, writer, [{ subject: SUBJECT, message }]);
}

/** What two equal copies have in common, whatever the order of their merges. */
function content(log) {
  const versions = listVersions(log.alerts).map((each) => [versionId(each), each.value]);
  return { seen: Object.fromEntries(log.seen), versions: Object.fromEntries(versions) };
}

/** Three copies after edits, deletions and merges at random. */
function divergedCopies(random) {
  const copies = [EMPTY_LOG, EMPTY_LOG, EMPTY_LOG];
  for (let step = 0; step < 30; step++) {
    const at = random.below(3);
    const [log, writer, node] = [copies[at], at + 1, `n${random.below(3)}`];
    copies[at] = [
      () => withIncident(log, writer, node, incident(node, { sinceMs: step })),
      () => withIncident(log, writer, node, undefined),
      () => withMessage(log, writer, { state: "firing", serial: step }),
      () => mergeLogs(log, copies[random.below(3)]),
    ][random.below(4)]();
  }
  return copies;
}

Deno.test("the merge of logs is commutative, associative and idempotent", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const [a, b, c] = divergedCopies(new SeededRandom(seed));
    const same = (one, other) => assertEquals(content(one), content(other), `seed ${seed}`);
    same(mergeLogs(a, b), mergeLogs(b, a));
    same(mergeLogs(mergeLogs(a, b), c), mergeLogs(a, mergeLogs(b, c)));
    same(mergeLogs(a, a), a);
    same(mergeLogs(mergeLogs(a, b), b), mergeLogs(a, b));
    const read = (log) => readLog(log).get(KEY)?.message;
    assertEquals(read(mergeLogs(a, b)), read(mergeLogs(b, a)), `seed ${seed}`);
    const decoded = decodeLog(encodeMessage(NOTIFICATION_LOG, a));
    same(mergeLogs(decoded, b), mergeLogs(a, b));
  }
});

Deno.test("a merge keeps the records of both sides, and an old copy brings none back", () => {
  const old = withIncident(EMPTY_LOG, 1, "a", incident("a"));
  const one = withIncident(withIncident(old, 1, "a", undefined), 1, "b", incident("b"));
  const other = withIncident(old, 2, "c", incident("c"));
  const merged = mergeLogs(mergeLogs(one, other), old);
  assertEquals(listNodes(merged), ["b", "c"]);
});

Deno.test("of concurrent versions of an incident, an open one wins, and then a sent one", () => {
  const [closed, accepted] = [{ resolution: "passed" }, { delivery: "accepted" }];
  for (const [winner, loser] of [[{}, { ...closed, ...accepted }], [accepted, {}]]) {
    for (const [first, second] of [[1, 2], [2, 1]]) {
      const merged = mergeLogs(
        withIncident(EMPTY_LOG, first, "a", incident("a", winner)),
        withIncident(EMPTY_LOG, second, "a", incident("a", loser)),
      );
      assertEquals(readLog(merged).get(KEY).incidents[0].value, incident("a", winner));
    }
  }
});

Deno.test("after concurrent messages, a receiver's belief is known only if their order is no matter", () => {
  const [firing, resolved] = [{ state: "firing" }, { state: "resolved", lastEnd: 7 }];
  const table = [
    [firing, firing, "firing"],
    [resolved, { ...resolved, lastEnd: 8 }, "quiet"],
    [firing, resolved, "unknown"],
    [firing, { ...firing, lastEnd: 7 }, "unknown"],
    [firing, { ...firing, isAccepted: false }, "unknown"],
    [resolved, { ...resolved, isAccepted: false }, "unknown"],
  ];
  for (const [one, other, expected] of table) {
    const merged = mergeLogs(withMessage(EMPTY_LOG, 1, one), withMessage(EMPTY_LOG, 2, other));
    const { message } = readLog(merged).get(KEY);
    assertEquals(isFiring(message) ? "firing" : isQuiet(message) ? "quiet" : "unknown", expected);
  }
});

Deno.test("a log does not grow with the sessions that have written it", () => {
  let log = withIncident(EMPTY_LOG, 1, "old", incident("old"));
  for (let session = 0; session < 500; session++) {
    log = mergeLogs(log, withIncident(log, newWriter(log, 0.5), "a", incident("a")));
  }
  assert(log.seen.size <= 202, `${log.seen.size} writers`);
  assertEquals(listNodes(log), ["a", "old"]);
});
