/** Decoders of replicated entries, schedules, repair leases and the status of the fleet. @module */
import { encodeContent, entryOf } from "../../../lib/gossip/replication/entry.ts";
import {
  COMPARE,
  CURRENCY,
  DIFFERENCES,
  FETCH,
  PUSH,
  PUSH_RECEIPT,
  VERSIONS,
} from "../../../lib/gossip/replication/methods.ts";
import { CONNECT_BACK } from "../../../lib/gossip/identity/connect_back.ts";
import { groupMethod } from "../../../lib/gossip/transport/delegated_calls.ts";
import { LOOK_UP_MEMBERS } from "../../../lib/gossip/identity/missed_forgetting.ts";
import { UsageError, WireError } from "../../../lib/base/errors.ts";
import { BARS } from "../../../lib/monitoring/collectors/availability.ts";
import { SUMMARY } from "../../../lib/monitoring/collectors/codec.ts";
import {
  CHECKS,
  EVENTS,
  PUBLISH,
  READ,
  RELAY,
} from "../../../lib/monitoring/collectors/methods.ts";
import type { Method } from "../../../lib/gossip/transport/peer_calls.ts";
import { decodeMessage, encodeMessage, row } from "../../../lib/base/msgpack_codec.ts";
import {
  decodeControl,
  decodeDefinition,
  decodeHalt,
  encodeDefinition,
  encodeHalt,
  encodeNextControl,
} from "../../../lib/operations/schedules/definition.ts";
import {
  decodeRunRequest,
  encodeRunRequest,
} from "../../../lib/operations/schedules/run_request.ts";
import { AGES } from "../../../lib/monitoring/silences/ages.ts";
import {
  ACCEPT,
  COPY,
  FIND_RELEASED,
  INSPECT,
  SEAL,
} from "../../../lib/operations/schedules/voter_calls.ts";
import {
  END,
  HAS_LEASE,
  LEASE,
  LEND,
  SLOT_FREED,
} from "../../../lib/operations/schedules/lease_calls.ts";
import { FAILED_CHANGE } from "../../../lib/operations/schedules/blocked_changes.ts";
import { STORED_ROSTER } from "../../../lib/operations/schedules/rosters.ts";
import { makeTimetable } from "../../../lib/operations/schedules/timing.ts";
import { decodeVersions, encodeVersions } from "../../../lib/operations/schedules/versions.ts";
import {
  EVENT_SAMPLES,
  MEMBER_SAMPLE,
  QUERY_SAMPLE,
  RUN_SAMPLE,
} from "../../support/samples/fleet_samples.ts";
import { type Subject, subject } from "../subject.ts";
import {
  MARGIN,
  MARKS,
  MEASURING,
  VALUES,
} from "../../../lib/monitoring/collectors/graphs/calls.ts";
import { SAVED_VALUES } from "../../../lib/monitoring/collectors/graphs/saved_values.ts";
import {
  CHUNK,
  HAND_OVER,
  KEEP,
  KEPT,
  STORED_CHUNK,
} from "../../../lib/monitoring/collectors/last_hour/methods.ts";
import { HOST_FIGURES } from "../../../lib/monitoring/collectors/host_figures.ts";
import { RECEIVER_STATES } from "../../../lib/monitoring/collectors/receiver_states.ts";
import { REPLACED_FILES } from "../../../lib/monitoring/collectors/replaced_files.ts";
import { OWN_NOTICES } from "../../../lib/daemon/notices.ts";
import { TRUSTED_KEYS } from "../../../lib/operations/security/key_survey.ts";

function values<T>(
  name: string,
  samples: readonly Uint8Array[],
  decode: (bytes: Uint8Array) => T,
  encode: (value: T) => Uint8Array,
): Subject {
  const again = (value: T) => decode(encode(value));
  return subject({
    name,
    form: "msgpack",
    samples,
    decode,
    again,
    errors: [WireError, UsageError],
  });
}

/** A request and its response as one message. */
function call<Request, Response>(
  { name, ...codecs }: Method<Request, Response>,
  request: Request,
  response: Response,
): Subject {
  const codec = row<{ request: Request; response: Response }>({
    request: codecs.request,
    response: codecs.response,
  });
  return values(
    `calls of ${name}`,
    [encodeMessage(codec, { request, response })],
    (bytes) => decodeMessage(bytes, { codec, what: name }),
    (value) => encodeMessage(codec, value),
  );
}

const DEFINITIONS = ([
  { type: "every", everyMs: 60_000 },
  { type: "cron", cron: "*/5 4 1-7 * 1", zone: "Europe/Berlin" },
] as const).map((timing) =>
  encodeDefinition({
    timing,
    target: { where: "role=web" },
    brakes: { maxRepairs: 3, repairWindowMs: 60_000, maxFailures: 2, arbiters: ["a", "b", "c"] },
    alertAfter: 2,
    choice: { named: true, since: 2 },
    checks: [{ name: "motd", type: "file_exists", fields: { path: "/m" }, actionTimeoutMs: 1 }],
  })
);
const CONTROL = { removals: 1, paused: false, resumes: 2, runAtMs: 3 };
const key = { name: "schedules", key: "base" };
const entry = entryOf(encodeContent({
  collection: key.name,
  key: key.key,
  removals: 0,
  counter: 1,
  writer: "a",
  value: Uint8Array.of(1),
}));
const lease = { schedule: "base", epoch: "0.0", id: "1f" };
const scope = { ...lease, version: entry.hash, roster: "1f/1" };
const table = {
  leases: [{ ...lease, holder: "a", slot: 0, durationMs: 9, expired: true, overdue: false }],
  failed: ["b"],
};
const proposal = { ballot: 1, seats: [{ name: "a", stateId: "1f" }, { name: "b" }] };
const cursor = { session: "1f", revision: 2 };
const publication = { session: "1f", sequence: 1, validMs: 9, summary: Uint8Array.of(1) };

/** All of them. */
export const SCHEDULE_DECODERS: readonly Subject[] = [
  call(CURRENCY, true, "ready"),
  call(CONNECT_BACK, true, true),
  call(LOOK_UP_MEMBERS, ["a"], { unlisted: ["a"], seenAlive: [], runningMs: 1, keptMs: 1 }),
  call(COMPARE, [{ name: key.name, digest: entry.hash }], [key.name]),
  call(VERSIONS, key.name, [entry]),
  call(FETCH, key, entry),
  call(PUSH, { entry: { ...entry, ancestors: [entry.hash] }, last: "z" }, true),
  call(
    DIFFERENCES,
    { name: "drains", sums: [0, 7], after: "a" },
    { buckets: [1], versions: [entry], more: true },
  ),
  call(
    groupMethod(PUSH_RECEIPT),
    { members: ["a", "b"], request: { ...entry, ...key } },
    { responses: [Uint8Array.of(1)], numbers: [1, 0] },
  ),
  call(PUSH_RECEIPT, { ...entry, ...key }, { state: "refused", reason: "it is not signed" }),
  call(
    LEASE,
    { ...lease, version: entry.hash, slot: 1, durationMs: 9 },
    { granted: true, taken: [0], failed: ["a"] },
  ),
  call(
    END,
    { ...scope, ...lease, failed: true },
    { failed: ["a"], changing: false, waiting: ["b"] },
  ),
  call(INSPECT, scope, table),
  call(
    FIND_RELEASED,
    { ...scope, leases: table.leases },
    { released: table.leases, failed: ["b"] },
  ),
  call(HOST_FIGURES, {}, { uptimeS: 9, pendingUpdates: 2, securityUpdates: 1, updatesAtMs: 5 }),
  call(TRUSTED_KEYS, {}, { keys: [new Uint8Array(32)] }),
  call(OWN_NOTICES, {}, [{ type: "omitted", members: ["a"], problem: "more", remedy: "ask" }]),
  call(
    MARGIN,
    { schedule: "a", check: "b" },
    { hasValues: true, isFull: false, severity: 1, margin: -0.5, latest: 3 },
  ),
  call(VALUES, { schedule: "a", check: "b", sampled: [{ label: "lag", unit: "s" }] }, [{
    label: "lag",
    unit: "s",
    isCurrent: true,
    thresholds: [{ level: "critical", low: 1, high: 2.5, isInverted: true }],
    segments: [{ agesMs: [9, 0], values: [1.5, -2] }],
  }]),
  call(
    MARKS,
    { schedule: "a", check: "b", spanMs: 9 },
    { isStored: true, marks: [{ kind: "deploy", fromAgeMs: 9, toAgeMs: 9, schedule: "a" }] },
  ),
  call(MEASURING, { spanMs: 9 }, [{ schedule: "a", check: "b", values: 2 }]),
  values(
    "saved values",
    [encodeMessage(SAVED_VALUES, {
      clock: { lastMs: 900, skewMs: 0 },
      nextId: 2,
      marks: [{ kind: "reboot", fromMs: 5, toMs: 5 }],
      droppedIds: [0],
      checks: [{
        ...{ schedule: "a", check: "b", severity: 3, ranMs: 900, run: 2, measuringRun: 2 },
        failures: [{ kind: "failure", fromMs: 800, toMs: 900 }],
        values: [{
          ...{ id: 1, key: '["lag","s"]', ranges: '[1,"5",null]', run: 2 },
          samples: [800, 900].map((atMs) => ({ atMs, value: 1.5, followsGap: false })),
        }],
      }],
    })],
    (bytes) => decodeMessage(bytes, { codec: SAVED_VALUES, what: "the saved values" }),
    (saved) => encodeMessage(SAVED_VALUES, saved),
  ),
  call(KEEP, { session: "s", sequence: 2, previous: 1, chunk: Uint8Array.of(1) }, true),
  call(KEPT, { member: "a", withChunks: true }, { copy: { ageMs: 9, chunks: [Uint8Array.of(1)] } }),
  call(HAND_OVER, { member: "a", copy: { ageMs: 9, chunks: [Uint8Array.of(1)] } }, true),
  values(
    "stored chunk of a last hour",
    [encodeMessage(STORED_CHUNK, { receivedAtMs: 9, chunk: Uint8Array.of(1) })],
    (bytes) => decodeMessage(bytes, { codec: STORED_CHUNK, what: "the chunk" }),
    (stored) => encodeMessage(STORED_CHUNK, stored),
  ),
  values(
    "chunk of a last hour",
    [encodeMessage(CHUNK, {
      atMs: 900,
      marks: [{ kind: "reboot", fromMs: 5, toMs: 5 }],
      events: [Uint8Array.of(1)],
      checks: [{
        ...{ schedule: "a", check: "b", severity: 3 },
        failures: [{ kind: "failure", fromMs: 800, toMs: 900 }],
        values: [{
          ...{ id: 1, isCurrent: true },
          samples: [800, 900].map((atMs) => ({ atMs, value: 1.5, followsGap: false })),
          definition: {
            ...{ label: "free_percent", unit: "%", thresholds: [{ level: "critical", low: 5 }] },
            gauge: { kind: "disk", path: "/", isFree: true },
          },
        }],
      }],
    })],
    (bytes) => decodeMessage(bytes, { codec: CHUNK, what: "the chunk" }),
    (chunk) => encodeMessage(CHUNK, chunk),
  ),
  call(RECEIVER_STATES, {}, [{ name: "ops", kind: "webhook", queued: 0, sent: 2, failed: 1 }]),
  call(
    REPLACED_FILES,
    { query: QUERY_SAMPLE, before: 9 },
    {
      files: [{ node: "a", atMs: 5, path: "/a", check: "a", cause: "drift", difference: "-a" }],
      next: 7,
    },
  ),
  call(SEAL, { ...scope, ballot: 2, attempt: "1f" }, { ballot: 2, table, accepted: proposal }),
  call(COPY, { ...scope, table }, "1f"),
  call(ACCEPT, { ...scope, proposal }, true),
  values(
    "rosters of arbiters",
    [encodeMessage(STORED_ROSTER, { ...entry, seats: proposal.seats })],
    (bytes) => decodeMessage(bytes, { codec: STORED_ROSTER, what: "a roster" }),
    (roster) => encodeMessage(STORED_ROSTER, roster),
  ),
  values(
    "undone changes",
    [encodeMessage(FAILED_CHANGE, { digest: "5f", cause: "x", retry: { version: "0c", atMs: 9 } })],
    (bytes) => decodeMessage(bytes, { codec: FAILED_CHANGE, what: "a failed change" }),
    (undone) => encodeMessage(FAILED_CHANGE, undone),
  ),
  call(HAS_LEASE, "5f0c2a91", true),
  call(LEND, "5f0c2a91", true),
  call(SLOT_FREED, "web", true),
  call(AGES, ["5f0c2a91"], [{ id: "5f0c2a91", ageMs: 9, isExact: true }]),
  call(PUBLISH, publication, true),
  call(RELAY, { collector: "a", member: "b", publication }, true),
  call(READ, cursor, {
    collected: [{ ...publication, name: "a", heardAtMs: 1 }],
    cursor,
    more: false,
  }),
  call(CHECKS, { skip: 0 }, { run: RUN_SAMPLE, next: { schedule: "base", skip: 1 } }),
  call(
    BARS,
    { fromMs: 0, stepMs: 1, steps: 1, schedules: ["base"], checks: ["a"] },
    { bars: [[[1, 0, 2, 0]]], rows: [0, 0] },
  ),
  call(EVENTS, { query: QUERY_SAMPLE, before: 9 }, { events: EVENT_SAMPLES, next: 7 }),
  values(
    "summaries of members",
    [encodeMessage(SUMMARY, MEMBER_SAMPLE)],
    (bytes) => decodeMessage(bytes, { codec: SUMMARY, what: "a summary" }),
    (summary) => encodeMessage(SUMMARY, summary),
  ),
  values("definitions of schedules", DEFINITIONS, (bytes) => {
    const definition = decodeDefinition(bytes);
    makeTimetable(definition.timing).next(Date.UTC(2025, 0, 1), 0);
    return definition;
  }, encodeDefinition),
  values(
    "versions of schedules",
    [undefined, decodeDefinition(DEFINITIONS[0]!)].map((present) =>
      encodeVersions({
        present,
        previous: DEFINITIONS[0],
        stage: { definition: decodeDefinition(DEFINITIONS[1]!), nodes: ["a"] },
      })
    ),
    decodeVersions,
    encodeVersions,
  ),
  values(
    "controls of schedules",
    [encodeNextControl(CONTROL, "pause", 0)],
    decodeControl,
    (control) => encodeNextControl(control, "run", control.runAtMs),
  ),
  values(
    "requests of runs",
    [encodeRunRequest({
      atMs: 1,
      target: { nodes: ["a"] },
      endsBackOff: true,
      skipsRepairs: false,
    })],
    decodeRunRequest,
    encodeRunRequest,
  ),
  values(
    "halts of schedules",
    [encodeHalt({ epoch: "0.0", members: ["a"] })],
    decodeHalt,
    encodeHalt,
  ),
];
