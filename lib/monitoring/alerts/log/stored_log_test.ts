import { assertEquals, assertLess } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { memoryRecords } from "../../../daemon/journal/records.ts";
import { readRecord } from "../../../base/platform/records.ts";
import { decodeLog } from "./log_codec.ts";
import { editLog, EMPTY_LOG, listVersions, versionId } from "./notification_log.ts";
import { StoredLog } from "./stored_log.ts";

const RECORD = { node: "web", delivery: "waiting", severity: "warning", reason: "x".repeat(100) };
const edit = (check: number, how = "put") => (
  { subject: { kind: "check", schedule: "audit", check: `c${check}` }, [how]: [RECORD] }
);
const listIds = (log) => listVersions(log.alerts).map(versionId).sort();
const LARGE = editLog(EMPTY_LOG, 1, Array.from({ length: 110 }, (_, check) => edit(check)));

function makeDisk() {
  const records = memoryRecords()("logs");
  return {
    isFull: false,
    sizes: [],
    list: (options) => records.list(options),
    put(key, value) {
      this.sizes.push(value.length);
      return this.isFull ? Promise.resolve(new Error("full")) : records.put(key, value);
    },
  };
}

Deno.test("a restart finds the last log that the disk has taken, large or small", async () => {
  const [disk, random] = [makeDisk(), new SeededRandom(1)];
  let [stored, log, taken] = [new StoredLog("ops", disk), LARGE, EMPTY_LOG];
  for (let step = 0; step < 80; step++) {
    log = editLog(log, 1, [edit(random.below(110)), edit(random.below(110), "drop")]);
    disk.isFull = random.below(3) === 0;
    await stored.write(log);
    if (!disk.isFull) taken = log;
    const restarted = new StoredLog("ops", disk);
    assertEquals(listIds(restarted.read()), listIds(taken), `${step}`);
    if (random.below(10) === 0) stored = restarted;
  }
});

Deno.test("one changed alert writes little, and leaves a log that 0.7.0 reads", async () => {
  const disk = makeDisk();
  const stored = new StoredLog("ops", disk);
  await stored.write(LARGE);
  await stored.write(editLog(LARGE, 1, [edit(7)]));
  assertLess(disk.sizes[1], disk.sizes[0] / 5);
  assertEquals(listIds(decodeLog(readRecord(disk, "ops"))), listIds(LARGE));
  const edited = stored.read();
  stored.compact(edited);
  assertEquals(listIds(decodeLog(readRecord(disk, "ops"))), listIds(edited));
});
