/** The defaults, in the units of ARCHITECTURE.md, the documents and of the limits that they repeat. */
import { assert, assertEquals } from "@std/assert";
import { parseDuration } from "../../base/duration.ts";
import {
  ADVERTISE_INTERVAL_DEFAULT_MS,
  GOSSIP_GROUP_DEFAULT,
  GOSSIP_MESSAGE_MAX_BYTES,
  JOURNAL_BATCHES_MAX_BYTES,
  JOURNAL_REPORTS_MAX_BYTES,
} from "../../base/limits.ts";
import { DEFAULT_GOSSIP_SETTINGS as DEFAULTS } from "./settings.ts";

const TIMES = {
  advertiseIntervalMs: "20s",
  sendTimeoutMs: "10s",
  runningAfterMs: "1s",
  confirmTimeoutMs: "2s",
  retryMaxMs: "1m",
  reportKeepMs: "24h",
  expireIntervalMs: "10s",
  wantTimeoutMs: "5s",
  unknownMemberMs: "2m",
  unheardMemberMs: "10s",
};
const MEBIBYTES = {
  maxBatchBytes: 256,
  maxCollectedBytes: 256,
  maxReportBytes: 128,
  maxSendBytes: 128,
  maxSendBytesPerPeer: 8,
  maxQueuedBytes: 128,
};
const NUMBERS = {
  gossipGroup: 5,
  maxIds: 1_000_000,
  maxBatches: 5_000,
  maxCollections: 2_000,
  maxReports: 10_000,
  maxUnsettled: 1_000,
  originBatchesPerSecond: 100,
  originBurst: 1_000,
  maxSends: 512,
  maxSendsPerPeer: 16,
  maxQueuedSends: 20_000,
};

Deno.test("each default is the one that is documented", () => {
  const expected = {
    ...NUMBERS,
    ...Object.fromEntries(Object.entries(TIMES).map(([name, time]) => [name, parseDuration(time)])),
    ...Object.fromEntries(
      Object.entries(MEBIBYTES).map(([name, size]) => [name, size * 1_048_576]),
    ),
  };
  assertEquals({ ...DEFAULTS }, expected);
});

Deno.test("the defaults are those of the flags, of the journal and of the link", () => {
  assertEquals(DEFAULTS.gossipGroup, GOSSIP_GROUP_DEFAULT);
  assertEquals(DEFAULTS.advertiseIntervalMs, ADVERTISE_INTERVAL_DEFAULT_MS);
  assertEquals(DEFAULTS.maxBatchBytes, JOURNAL_BATCHES_MAX_BYTES);
  assertEquals(DEFAULTS.maxReportBytes, JOURNAL_REPORTS_MAX_BYTES);
  assert(
    DEFAULTS.maxSendBytesPerPeer >= GOSSIP_MESSAGE_MAX_BYTES,
    "a message of maximum size is sent",
  );
});
