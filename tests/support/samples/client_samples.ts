/**
 * Samples of every message of the client protocol. A variant without a sample does not compile.
 * @module
 */
import { DEPLOYMENT_SAMPLES } from "./deployment_samples.ts";
import { EVENT_SAMPLES, MEMBER_SAMPLE, QUERY_SAMPLE, RUN_SAMPLE } from "./fleet_samples.ts";
import { encodeContent, entryOf } from "../../../lib/gossip/replication/entry.ts";
import type { Amount } from "../../../lib/model/amount.ts";
import { encodeBatchContent } from "../../../lib/model/batch.ts";
import { type BodySummary, encodeBody } from "../../../lib/model/body.ts";
import type { Order } from "../../../lib/model/order.ts";
import type { SkipReason } from "../../../lib/model/progress.ts";
import { encodeReport, reportPassed } from "../../../lib/model/report.ts";
import type { Handshake, Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import type { NodeProgress } from "../../../lib/model/views/read_model.ts";
import { REPLY_ERROR_CODES } from "../../../lib/daemon/api/message_parts.ts";
import type { NodeState } from "../../../lib/gossip/wire/messages.ts";
import { BODIES, REPORTS } from "./check_samples.ts";

const NONCE = new Uint8Array(32).fill(7);
const ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";
const OTHER_ID = "7ZZZZZZZZZZZZZZZZZZZZZZZZZ";

/** Handshakes by type. */
export const HANDSHAKES: Readonly<Record<Handshake["type"], readonly Handshake[]>> = {
  hello: [
    { type: "hello", protocol: "gossipcheck-client", version: 1, nonce: NONCE },
    { type: "hello", protocol: "x", version: 2, nonce: NONCE, proof: new Uint8Array([1, 2]) },
    {
      type: "hello",
      protocol: "gossipcheck-client",
      version: 2,
      nonce: NONCE,
      node: "n".repeat(255),
      proof: new Uint8Array(32),
      tokenFile: `/${"x".repeat(511)}`,
    },
    {
      type: "hello",
      protocol: "gossipcheck-client",
      version: 5,
      nonce: NONCE,
      token: "ci",
      group: { file: "/run/gossipcheck/a.token", proof: NONCE },
    },
  ],
  proof: [{ type: "proof" }, { type: "proof", proof: new Uint8Array(32) }],
  welcome: [{ type: "welcome" }, { type: "welcome", release: "0.2.0", proof: new Uint8Array(32) }],
  refused: [{ type: "refused", code: "version" }, { type: "refused", code: "unauthorised" }],
};

const TARGET = { where: "role!=db", nodes: ["web-*"] };

/** Orders by type: one of each body, and a signed one. */
const ORDERS: { readonly [T in Order["type"]]: readonly (Order & { type: T })[] } = {
  unsigned: Object.values(BODIES).flat().map((body) => ({
    type: "unsigned",
    body: encodeBody(body),
    target: body.type === "keys" ? {} : TARGET,
    expiresInMs: body.type === "keys" ? 0 : 5_000_000_000,
  })),
  signed: [{
    type: "signed",
    content: encodeBatchContent({
      id: ID,
      originName: "größe",
      issuedAtMs: 1_735_689_600_000,
      expiresAtMs: 0,
      target: {},
      held: true,
      body: encodeBody({ type: "checks", checks: BODIES.checks[0]!.checks }),
    }),
    signature: new Uint8Array(96).fill(5),
  }],
};

const AMOUNTS: { readonly [T in Amount["type"]]: Amount & { type: T } } = {
  count: { type: "count", count: 3 },
  percent: { type: "percent", percent: 12.5 },
};

const ENTRY = entryOf(encodeContent({
  collection: "schedules",
  key: "base",
  removals: 0,
  counter: 1,
  writer: "a",
  value: Uint8Array.of(1),
}));

/** Requests by type. */
export const REQUESTS: {
  readonly [T in Request["type"]]: readonly (Request & { type: T })[];
} = {
  status: [{ type: "status" }, { type: "status", target: { where: "role=web" } }],
  member_status: [{ type: "member_status", node: "a" }],
  fetch: ORDERS.signed.map((order) => ({ type: "fetch", order, aliveOnly: true, patienceMs: 9 })),
  connect_back: [{ type: "connect_back", node: "a" }],
  history: [{ type: "history", query: QUERY_SAMPLE }],
  availability: [
    { type: "availability", period: "day" },
    { type: "availability", period: "month", schedule: "base", check: "motd" },
  ],
  entry: [{ type: "entry", collection: "schedules", key: "base" }],
  schedules: [{ type: "schedules" }, { type: "schedules", entriesOf: ["base"], allEntries: true }],
  tokens: [{ type: "tokens" }],
  notices: [{ type: "notices" }],
  trusted_keys: [{ type: "trusted_keys" }],
  operator_entries: [{ type: "operator_entries" }],
  secrets: [{ type: "secrets" }, { type: "secrets", name: "db", waitMs: 5 }],
  put_secret: [{
    type: "put_secret",
    entry: ENTRY,
    value: { salt: NONCE, value: "hunter2" },
    waitMs: 5,
  }],
  open_deployments: [{ type: "open_deployments", all: true }],
  deployments: [{ type: "deployments", id: "d1" }],
  renew_deployment: [{ type: "renew_deployment", id: "d1", isReleased: false }],
  deployment_reports: [{
    type: "deployment_reports",
    nodes: ["a"],
    query: DEPLOYMENT_SAMPLES.query,
  }],
  compare_secret: [{ type: "compare_secret", comparison: { content: NONCE, signature: NONCE } }],
  send_secrets: [{ type: "send_secrets", grant: { content: NONCE, signature: NONCE }, waitMs: 1 }],
  compare_hidden: [{ type: "compare_hidden", schedule: "web", checks: BODIES.checks[0]!.checks }],
  silences: [{ type: "silences" }],
  login_link: [{ type: "login_link" }],
  identity: [{ type: "identity" }],
  notify_test: [{ type: "notify_test" }, { type: "notify_test", name: "ops" }],
  precedence: [{ type: "precedence" }],
  pause: [{ type: "pause", batchId: OTHER_ID }],
  resume: [{ type: "resume", batchId: OTHER_ID }],
  confirm_entry: [{ type: "confirm_entry", collection: "schedules", key: "web", hash: ENTRY.hash }],
  put_entry: [{ type: "put_entry", entry: ENTRY, confirm: true }],
  check: [
    ...Object.values(ORDERS).flat().map((order) => ({
      type: "check" as const,
      order,
      wait: order.type === "unsigned",
    })),
    ...Object.values(AMOUNTS).flatMap((amount) =>
      ORDERS.signed.map((order) => ({
        type: "check" as const,
        order,
        limit: amount,
        rollout: { size: amount, maxFailures: 2 },
        wait: false,
      }))
    ),
  ],
  put_input: [{ type: "put_input", sha256: "a".repeat(64), index: 7, part: Uint8Array.of(0, 255) }],
  offer_pieces: [{ type: "offer_pieces", pieces: [{ digest: "a".repeat(64), size: 9 }] }],
  put_piece: [{ type: "put_piece", piece: Uint8Array.of(0, 255), more: [Uint8Array.of(1)] }],
  pulls: [{ type: "pulls", root: "a".repeat(64) }],
  content_list: [{ type: "content_list", root: "a".repeat(64) }],
  content_copies: [{ type: "content_copies", root: "a".repeat(64) }],
  replaced_files: [{ type: "replaced_files", query: { sinceMs: 5, check: "web" } }],
  members: [{ type: "members" }],
  batches: [{ type: "batches" }],
  results: [{ type: "results", batchId: ID }, { type: "results", batchId: ID, idStart: "01J" }],
  cancel: [{ type: "cancel", batchId: OTHER_ID }],
};

const STATES: Readonly<Record<NodeState, NodeProgress>> = {
  alive: { node: "a", state: "unreached", memberState: "alive" },
  suspect: { node: "a", state: "unreached", memberState: "suspect" },
  dead: { node: "a", state: "unreached", memberState: "dead" },
  left: { node: "a", state: "unreached", memberState: "left" },
};

const SKIPS: Readonly<Record<SkipReason, NodeProgress>> = {
  rollout_stopped: { node: "a", state: "skipped", reason: "rollout_stopped" },
  cancelled: { node: "a", state: "skipped", reason: "cancelled" },
  expired: { node: "a", state: "skipped", reason: "expired" },
  not_targeted: { node: "a", state: "skipped", reason: "not_targeted" },
  not_alive: { node: "a", state: "skipped", reason: "not_alive" },
};

const PROGRESS: Readonly<Record<NodeProgress["state"], readonly NodeProgress[]>> = {
  pending: [{ node: "a", state: "pending" }],
  running: [{ node: "a", state: "running" }, { node: "a", state: "running", awayMs: 5 }],
  done: Object.values(REPORTS).flat().map((report) => ({
    node: "a",
    state: "done",
    passed: reportPassed(report),
    report: encodeReport(report),
  })),
  unreached: Object.values(STATES),
  skipped: Object.values(SKIPS),
  refused: [{ node: "a", state: "refused", reason: "it is not signed" }],
};

const SUMMARIES: { readonly [T in BodySummary["type"]]: readonly (BodySummary & { type: T })[] } = {
  checks: [
    { type: "checks", names: [] },
    { type: "checks", names: ["motd", "größe"] },
    { type: "checks", names: ["motd"], dryRun: true },
  ],
  keys: [
    { type: "keys" },
    ...(["install", "use", "remove", "list"] as const).map((step) => ({
      type: "keys" as const,
      step,
    })),
  ],
  unreadable: [{ type: "unreadable" }],
};

/** Replies by type. */
export const REPLIES: { readonly [T in Reply["type"]]: readonly (Reply & { type: T })[] } = {
  status: [{ type: "status", members: [MEMBER_SAMPLE], collectors: ["a"] }],
  run: [{ type: "run", run: RUN_SAMPLE }],
  history: [{ type: "history", events: EVENT_SAMPLES, unanswered: ["b"], more: false }],
  availability: [{
    type: "availability",
    fromMs: 1_735_689_600_000,
    rows: [{ schedule: "base", bar: [] }, { schedule: "base", check: "motd", bar: [[9, 0, 1, 0]] }],
    unanswered: ["b"],
  }],
  entry: [{ type: "entry", node: "a" }, { type: "entry", node: "a", entry: ENTRY }],
  lacking_pieces: [{ type: "lacking_pieces", places: [0, 7], cacheBytes: 1024 }],
  pulls: [{ type: "pulls", members: [{ node: "a", bytes: 1, neededBytes: 9 }] }],
  list_part: [{ type: "list_part", data: Uint8Array.of(0, 255) }],
  content_copies: [{ type: "content_copies", holders: ["a", "b"], complete: ["b"] }],
  replaced_files: [{
    type: "replaced_files",
    files: [{ node: "a", atMs: 5, path: "/a", check: "a", cause: "batch", difference: "-a" }],
    unanswered: ["b"],
    tooOld: ["c"],
    more: false,
  }],
  file_part: [{ type: "file_part", node: "a", sizeBytes: 9, data: Uint8Array.of(0, 255) }],
  file_end: [
    { type: "file_end", node: "a", end: { status: "missing", reason: "/a does not exist" } },
    {
      type: "file_end",
      node: "a",
      end: { status: "fetched", sha256: "a".repeat(64), modifiedMs: 1 },
    },
  ],
  lines: [{ type: "lines", node: "a", skipped: 3, lines: ["", "größe"], complete: false }],
  schedule: [{
    type: "schedule",
    schedule: {
      name: "base",
      version: { counter: 2, hash: "ab" },
      writer: "a",
      timing: { type: "cron", cron: "0 4 * * *", zone: "UTC" },
      target: { where: "role=web" },
      brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, maxFailures: 1, arbiters: ["a"] },
      alertAfter: 2,
      checks: [{ name: "motd", type: "file_exists", severity: "critical", hasAction: true }],
      paused: false,
      haltedBy: ["b"],
    },
  }],
  silence: [{
    type: "silence",
    silence: {
      id: "0a1b2c3d",
      nodes: ["web-*"],
      createdAtMs: 1,
      endsAtMs: 2,
      author: "ada",
      comment: "",
    },
  }],
  hidden_differences: [{ type: "hidden_differences", fields: [{ check: "a", name: "password" }] }],
  login_link: [{
    type: "login_link",
    url: "http://[::1]:3507/#login=code",
    expiresAtMs: 1,
    listens: { host: "::1", port: 3507, tls: false },
  }],
  identity: [{ type: "identity", sessions: ["0123456789abcdef"], token: "ci", role: "view" }],
  notify_tested: [{ type: "notify_tested", tests: [{ name: "ops", kind: "email", error: "why" }] }],
  entry_confirmed: [
    { type: "entry_confirmed" },
    {
      type: "entry_confirmed",
      receipts: [{ node: "web-1", state: "refused", reason: "it is not signed" }],
    },
  ],
  entry_put: [{
    type: "entry_put",
    receipts: [{ node: "a", state: "held" }, { node: "b", state: "refused", reason: "why" }],
  }],
  accepted: [{ type: "accepted", batchId: ID, nodes: ["a", "b"] }],
  progress: Object.values(PROGRESS).flat().map((progress) => ({
    type: "progress",
    members: [progress],
  })),
  state: [
    { type: "state", state: { target: {}, cancelled: true } },
    {
      type: "state",
      state: {
        target: { nodes: ["a"] },
        expiresAtMs: 1_735_689_600_000,
        cancelled: false,
        signer: "ada",
        rollout: { stage: 1, stages: 3, failures: 1, maxFailures: 0, stopped: true },
        conflicts: [{
          name: "a",
          member: { host: "::1", port: 3505 },
          other: { host: "10.0.0.7", port: 3505 },
        }],
        unjoinedPeers: ["seed:3505"],
      },
    },
  ],
  notices: [{
    type: "notices",
    notices: [{
      type: "not_accepted",
      members: ["a"],
      kind: "token",
      name: "ci",
      problem: "token ci is not accepted",
      remedy: "create it again",
    }],
  }],
  trusted_keys: [{
    type: "trusted_keys",
    groups: [{ members: ["a"], keys: [new Uint8Array(32)] }],
    unanswered: ["b"],
    tooOld: ["c"],
  }],
  tokens: [{
    type: "tokens",
    tokens: [{ name: "ci", role: "check", createdAtMs: 5, author: "root", refusal: "not signed" }],
  }],
  secret: [{
    type: "secret",
    secret: {
      name: "db",
      version: 2,
      stagedVersion: 3,
      hasPrevious: true,
      lostOrigin: "b",
      target: { where: "role=web" },
      fleetFile: "fleet.yaml",
      origin: "a",
      isSigned: true,
      signer: "ada",
      author: { user: "root", atMs: 5 },
      members: [
        { node: "a", state: "outside", version: 1, untilMs: 9, changedAtMs: 8 },
        { node: "b", state: "refused", reason: "not signed" },
      ],
    },
  }],
  deployment: [{ type: "deployment", view: DEPLOYMENT_SAMPLES.view }],
  deployment_record: [{
    type: "deployment_record",
    record: {
      id: "d1",
      started_at: "2026-01-01T00:00:00.000Z",
      source: "fleet.yaml",
      outcome: "deployed",
      schedules: [{
        schedule: "app",
        change: "added",
        state: "deployed",
        stages: [{ count: 1, nodes: ["a"] }],
        diff: ["+a"],
      }],
    },
  }],
  deployment_report: [{ type: "deployment_report", answer: DEPLOYMENT_SAMPLES.answer }],
  secret_compared: [{ type: "secret_compared" }, { type: "secret_compared", isSame: true }],
  settled: [{ type: "settled" }],
  precedence: [{
    type: "precedence",
    precedence: {
      rank: 9,
      after: [{ id: OTHER_ID, rank: 8, expiresInMs: 5 }],
      endedRank: 8,
      underway: [OTHER_ID],
      suspects: ["b"],
      unknownRank: 7,
    },
  }],
  members: [{
    type: "members",
    members: [
      {
        name: "a",
        address: { host: "::1", port: 3505 },
        state: "alive",
        tags: { role: "web" },
        runsGossipcheck: true,
        degraded: "udp",
        conflict: { host: "10.0.0.7", port: 3505 },
        self: true,
      },
      {
        name: "b",
        address: { host: "10.0.0.1", port: 7946 },
        state: "failed",
        tags: {},
        runsGossipcheck: false,
        self: false,
      },
    ],
  }],
  batches: [{
    type: "batches",
    batches: [
      {
        batchId: ID,
        issuedAtMs: 1_735_689_600_000,
        origin: "a",
        summary: { type: "checks", names: ["motd"] },
        counts: {
          targeted: 3,
          answered: 1,
          unreached: 1,
          owed: 1,
          skipped: 0,
          refused: 1,
          notPassing: 1,
          provisional: 1,
          skippedFor: { expired: 1 },
        },
        target: { where: "role=" },
        expiresAtMs: 0,
        cancelled: false,
      },
      ...Object.values(SUMMARIES).flat().map((summary) => ({
        batchId: OTHER_ID,
        issuedAtMs: 0,
        origin: "b",
        summary,
        target: {},
        cancelled: true,
      })),
    ],
  }],
  done: [
    { type: "done" },
    { type: "done", ended: { reason: "reported", reported: 3 } },
    { type: "done", origin: "db-1" },
  ],
  error: REPLY_ERROR_CODES.map((code) => ({ type: "error", code, message: "why" })),
};
