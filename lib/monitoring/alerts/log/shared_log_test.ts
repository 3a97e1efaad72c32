import { assertEquals, assertLess } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { decodeMessage, encodeMessage } from "../../../base/msgpack_codec.ts";
import { listVersions, mergeLogs, versionId } from "./notification_log.ts";
import { SharedLog } from "./shared_log.ts";
import { dropShadowed } from "./logged_alerts.ts";

const RECORD = { node: "web", delivery: "waiting", severity: "warning", reason: "x".repeat(100) };
const edit = (check: number, how = "put") => (
  { subject: { kind: "check", schedule: "audit", check: `c${check}` }, [how]: [RECORD] }
);
const listIds = (log) => listVersions(log.alerts).map(versionId).sort();

/** Three senders with a large log. Each exchanges it with the next one. */
function makeSenders() {
  const [time, random, traffic] = [new VirtualTime(), new SeededRandom(1), { bytes: 0 }];
  const carry = (codec, value) => {
    const bytes = encodeMessage(codec, value);
    traffic.bytes += bytes.length;
    return decodeMessage(bytes, { codec, what: "a call" });
  };
  const logs = [0, 1, 2].map((self) =>
    new SharedLog("ops", {
      clock: time,
      timers: time,
      random,
      stored: { list: () => [], get() {}, put: () => Promise.resolve() },
      otherSenders: () => [(self + 1) % 3],
      calls: {
        isSlow: () => false,
        call(to, method, request) {
          const { delta, log } = carry(method.request, request);
          if (!delta) logs[to].merge(log);
          const response = delta ? logs[to].mergeDelta(delta, self) : logs[to].log;
          return { ok: true, response: carry(method.response, response) };
        },
      },
    })
  );
  logs[0].edit(Array.from({ length: 120 }, (_, check) => edit(check)));
  return { logs, random, traffic };
}

Deno.test("an exchange of large logs leaves both senders with the merge", async () => {
  const { logs, random } = makeSenders();
  for (let step = 0; step < 18; step++) {
    random.pick(logs).edit([edit(random.below(130)), edit(random.below(130), "drop")]);
    const pair = [logs[step % 3], logs[(step + 1) % 3]];
    const expected = listIds(dropShadowed(mergeLogs(pair[0].log, pair[1].log)));
    await pair[0].exchange();
    for (const { log } of pair) assertEquals(listIds(log), expected, `${step}`);
  }
});

Deno.test("one changed alert costs a small part of the log", async () => {
  const { logs: [first], traffic } = makeSenders();
  await first.exchange();
  const wholeBytes = traffic.bytes;
  first.edit([edit(7)]);
  await first.exchange();
  assertLess(traffic.bytes - wholeBytes, wholeBytes / 5);
});

Deno.test("senders that have recorded the same incidents keep one version of each", async () => {
  const { logs } = makeSenders();
  for (const each of logs) each.edit(Array.from({ length: 120 }, (_, check) => edit(check)));
  for (const each of logs) await each.exchange();
  assertEquals(logs.map(({ log }) => listIds(log).length), [120, 120, 120]);
});
