/**
 * The cases of the golden files: `tests/data/golden/` has the output of each case in each format.
 * @module
 */
import type { CheckResult } from "../../../lib/model/check.ts";
import type { BatchState } from "../../../lib/model/views/read_model.ts";
import { type BatchReport, ReportBuilder } from "../../../lib/model/views/batch_report.ts";
import type { NodeResults } from "../../../lib/model/views/node_results.ts";
import type {
  ArrivedResults,
  ReportFormat,
  ReportOptions,
} from "../../../lib/model/views/report_format.ts";
import type { TextOptions } from "../../../lib/model/views/text/table.ts";
import { cancelOutput } from "../../../lib/cli/commands/batches/cancel.ts";
import { validationOutput } from "../../../lib/cli/commands/check_file.ts";
import { type GeneratedKey, keyOutput } from "../../../lib/cli/commands/keygen.ts";
import { factsOutput, membersOutput } from "../../../lib/cli/commands/members/list_members.ts";
import { batchesOutput } from "../../../lib/cli/commands/batches/results.ts";
import { sentOutput } from "../../../lib/cli/commands/batches/send_batch.ts";
import { formatOutput, type Output } from "../../../lib/cli/output.ts";
import type { Problem } from "../../../lib/base/errors.ts";
import {
  conditions,
  done,
  everything,
  fail,
  fleet,
  hostile,
  knownMachines,
  pass,
  planned,
  provisional,
  refused,
  refusedDifferently,
  REPAIRED,
  stopped,
} from "./output_nodes.ts";

/** The output and the exit code of a command. */
export interface OutputCase {
  /** What it prints to stdout. */
  readonly print: (format: ReportFormat, options: TextOptions) => string;
  /** The exit code of `gcheck`. */
  readonly exitCode: number;
}

const BATCH_ID = "01JGFJJZ00ABCDEFGHJKMNPQRS";
const SEE_LATER = `gcheck results ${BATCH_ID}`;
const NOW_MS = Date.UTC(2025, 0, 1, 12);

function streamed(
  arrived: readonly ArrivedResults[],
  report: BatchReport,
  shown: Omit<ReportOptions, "color">,
): OutputCase {
  return {
    print: (format, options) =>
      arrived.map((each) => format.stream?.(each) ?? "").join("") +
      format.write(report, { ...options, ...shown }),
    exitCode: report.exitCode,
  };
}

function printed(output: Output, exitCode = 0): OutputCase {
  return { print: ({ name }, options) => formatOutput(name, output, options), exitCode };
}

function batch(
  parts: readonly NodeResults[],
  options: { elapsedMs?: number; dryRun?: boolean; state?: BatchState; strict?: boolean } = {},
): OutputCase {
  const { state, strict = false, ...others } = options;
  const builder = new ReportBuilder({ strict });
  builder.batchId = BATCH_ID;
  builder.state = state;
  const arrived = parts.flatMap((part) => {
    const results = builder.update(part);
    return results === undefined ? [] : [{ ...part, batchId: BATCH_ID, results }];
  });
  const report = builder.report(others);
  const { unreached, unanswered, provisional } = report.counts;
  return streamed(
    arrived,
    report,
    unreached + unanswered + provisional > 0 ? { seeLater: SEE_LATER } : {},
  );
}

function wrote(text: string): CheckResult {
  return { ...pass("command"), output: { text, droppedBytes: 0 } };
}

function local(results: readonly CheckResult[]): OutputCase {
  const builder = new ReportBuilder();
  builder.update(done("localhost", results));
  const report = builder.report({ elapsedMs: 40 });
  return streamed([{ node: "localhost", results }], report, { showPassing: true });
}

function validated(problems: readonly Problem[], checks: readonly string[]): OutputCase {
  const output = validationOutput(
    "checks.json",
    checks,
    problems,
  );
  return printed(output, problems.length === 0 ? 0 : 2);
}

function keyMade({ file, ...key }: GeneratedKey & { file: string | undefined }): OutputCase {
  return printed(keyOutput(key, file));
}

/** All cases by name. */
export const OUTPUT_CASES: Readonly<Record<string, OutputCase>> = {
  sent: printed(sentOutput(BATCH_ID, [])),
  sent_to_some: printed(
    sentOutput(BATCH_ID, [
      { node: "db-1", state: "unreached", memberState: "dead" },
      { node: "db-2", state: "unreached", memberState: "suspect" },
      { node: "db-3", state: "skipped", reason: "not_alive" },
    ], { target: {}, expiresAtMs: NOW_MS, cancelled: false }),
    3,
  ),
  all_passed: batch([done("b", [pass("hosts"), pass("motd")]), done("a", [pass("hosts")])], {
    elapsedMs: 312.4,
  }),
  outputs: batch(
    ["a", "b", "c"].map((node) => done(node, [wrote(node === "c" ? "" : "3 users")])),
    {
      elapsedMs: 40,
    },
  ),
  refused: batch(refused(), { elapsedMs: 40 }),
  refused_all_differently: batch(refusedDifferently(), { elapsedMs: 40 }),
  provisional: batch(provisional(), { elapsedMs: 40 }),
  all_repaired: batch(REPAIRED, { elapsedMs: 1_300 }),
  all_repaired_strict: batch(REPAIRED, { elapsedMs: 1_300, strict: true }),
  every_outcome: batch(everything(), { elapsedMs: 61_000 }),
  conditions: batch(conditions(), { elapsedMs: 40 }),
  dry_run: batch(planned(), { elapsedMs: 40, dryRun: true }),
  missing: batch([
    done("web-1", [pass("hosts")]),
    done("web-2", [fail("hosts", "/etc/hosts does not exist")]),
    { node: "db-1", state: "unreached", memberState: "dead" },
    { node: "db-2", state: "unreached", memberState: "left" },
    { node: "db-3", state: "unreached", memberState: "suspect" },
    { node: "db-4", state: "skipped", reason: "not_alive" },
    { node: "db-10", state: "pending" },
    { node: "db-9", state: "running" },
  ], { elapsedMs: 30_000, state: { target: {}, expiresAtMs: NOW_MS, cancelled: false } }),
  owed_for_ever: batch([
    done("web-1", [pass("hosts")]),
    { node: "db-1", state: "unreached", memberState: "dead" },
  ], { state: { origin: "web-1", target: {}, expiresAtMs: 0, cancelled: false } }),
  part: batch([done("web-1", [pass("hosts")])], {
    state: { origin: "db\x1b[31m", partial: true, target: {}, cancelled: false },
  }),
  not_joined: batch([done("web-1", [pass("hosts")])], {
    elapsedMs: 12,
    state: { target: {}, cancelled: false, unjoinedPeers: ["seed:3505", "[::1]:3505"] },
  }),
  part_of_lost: batch([done("web-1", [pass("hosts")])], {
    state: { partial: true, target: {}, cancelled: false },
  }),
  stopped: batch(stopped(), {
    elapsedMs: 9_000,
    state: {
      target: { where: "role=web", nodes: ["web-*"] },
      expiresAtMs: NOW_MS + 3_600_000,
      cancelled: false,
      rollout: { stage: 2, stages: 4, failures: 2, maxFailures: 1, stopped: true },
    },
  }),
  stage_waits: batch(stopped().slice(0, 2).concat({ node: "web-3", state: "running" }), {
    elapsedMs: 30_000,
    state: {
      target: {},
      expiresAtMs: 0,
      cancelled: false,
      rollout: { stage: 2, stages: 4, failures: 1, maxFailures: 1, stopped: false },
    },
  }),
  cancelled_midway: batch([
    done("web-1", [pass("hosts")]),
    done("web-2", [{
      ...fail("hosts", "/etc/hosts does not exist"),
      action: { end: { type: "aborted" }, output: "", droppedBytes: 0, durationMs: 1 },
    }]),
    { node: "web-3", state: "skipped", reason: "cancelled" },
    { node: "web-4", state: "skipped", reason: "cancelled" },
  ], { elapsedMs: 9_000, state: { target: {}, expiresAtMs: 0, cancelled: true } }),
  expired: batch([
    done("web-1", [pass("hosts")]),
    { node: "web-2", state: "skipped", reason: "expired" },
    { node: "web-3", state: "skipped", reason: "not_targeted" },
  ], { state: { target: {}, cancelled: false } }),
  cancelled: printed(cancelOutput({ batchId: BATCH_ID, seeLater: SEE_LATER })),
  cancelled_elsewhere: printed(
    cancelOutput({ batchId: BATCH_ID, origin: "db-1", seeLater: SEE_LATER }),
  ),
  cancelled_finished: printed(
    cancelOutput({
      batchId: BATCH_ID,
      seeLater: SEE_LATER,
      ended: { reason: "reported", reported: 3 },
    }),
  ),
  cancelled_expired: printed(
    cancelOutput({
      batchId: BATCH_ID,
      seeLater: SEE_LATER,
      ended: { reason: "expired", reported: 0 },
    }),
  ),
  looked_up: batch([done("web-1", [pass("hosts")])]),
  nobody: batch([]),
  hostile: batch(hostile(), { elapsedMs: 5 }),
  fleet: batch(fleet(), { elapsedMs: 2_345 }),
  local: local([pass("hosts"), fail("motd", "/etc/motd does not exist")]),
  local_passed: local([pass("hosts")]),
  facts: printed(factsOutput(knownMachines())),
  members: printed(membersOutput([
    {
      name: "a",
      address: { host: "10.0.0.1", port: 3505 },
      state: "alive",
      tags: { zone: "b", role: "web" },
      facts: { os: "debian", cores: "4" },
      runsGossipcheck: true,
      version: "0.2.0",
      self: true,
    },
    {
      name: "b",
      address: { host: "fd00::2", port: 3505 },
      state: "alive",
      tags: {},
      runsGossipcheck: true,
      version: "0.14.1",
      degraded: "udp",
      self: false,
    },
    {
      name: "consul-1",
      address: { host: "10.0.0.9", port: 8301 },
      state: "suspect",
      tags: { "evil\x1b[31m": "x\ny" },
      runsGossipcheck: false,
      self: false,
    },
    {
      name: "copied",
      address: { host: "10.0.0.2", port: 3505 },
      state: "alive",
      tags: {},
      runsGossipcheck: true,
      conflict: { host: "10.0.0.7", port: 3505 },
      self: false,
    },
    {
      name: "d",
      address: { host: "10.0.0.4", port: 3505 },
      state: "failed",
      tags: {},
      runsGossipcheck: true,
      self: false,
    },
    {
      name: "e",
      address: { host: "10.0.0.5", port: 3505 },
      state: "left",
      tags: {},
      runsGossipcheck: true,
      self: false,
    },
  ])),
  batches: printed(batchesOutput([
    {
      batchId: BATCH_ID,
      issuedAtMs: NOW_MS - 4_200,
      origin: "a",
      summary: { type: "checks", names: ["hosts", "motd", "disk", "agent", "ntp"] },
      counts: {
        targeted: 5,
        answered: 3,
        unreached: 1,
        owed: 2,
        skipped: 0,
        refused: 0,
        notPassing: 2,
      },
      target: {},
      expiresAtMs: NOW_MS + 3_590_000,
      cancelled: false,
    },
    {
      batchId: "01JGFJJZ00000000000000000A",
      issuedAtMs: NOW_MS - 3 * 86_400_000,
      origin: "b",
      summary: { type: "checks", names: ["hosts"], dryRun: true },
      target: { nodes: ["web-*", "evil\x1b[31m"] },
      expiresAtMs: 0,
      cancelled: false,
    },
    {
      batchId: "01JGFJJZ00000000000000000B",
      issuedAtMs: NOW_MS + 60_000,
      origin: "a",
      summary: { type: "unreadable" },
      counts: {
        targeted: 1,
        answered: 1,
        unreached: 0,
        owed: 0,
        skipped: 0,
        refused: 0,
        notPassing: 0,
      },
      target: {},
      expiresAtMs: NOW_MS - 1,
      cancelled: false,
    },
    ...(["C", "D", "E", "F"] as const).map((letter, index) => ({
      batchId: `01JGFJJZ00000000000000000${letter}`,
      issuedAtMs: NOW_MS - 3_000_000,
      origin: "a",
      summary: { type: "checks" as const, names: ["hosts"] },
      counts: {
        targeted: 4,
        answered: 1,
        unreached: 0,
        owed: 0,
        skipped: 3 * (index % 2),
        refused: index === 0 ? 1 : 0,
        notPassing: 1,
      },
      target: {
        where: "role=web,zone!=b",
        ...(index === 0 ? { nodes: ["web-*"] } : {}),
      },
      ...(index === 1 ? {} : { expiresAtMs: NOW_MS + 600_000 }),
      cancelled: index === 3,
      ...(index === 1 ? {} : {
        rollout: { stage: 1, stages: 4, failures: 1, maxFailures: index, stopped: index === 0 },
      }),
    })),
  ], NOW_MS)),
  other_batches: printed(batchesOutput(
    ([{ type: "keys", step: "install" }, { type: "keys" }, { type: "unreadable" }] as const)
      .map((summary, index) => ({
        batchId: `01JGFJJZ00000000000000000${index}`,
        issuedAtMs: NOW_MS - 4_200,
        origin: "a",
        summary,
        target: {},
        expiresAtMs: NOW_MS + 600_000,
        cancelled: false,
      })),
    NOW_MS,
  )),
  no_batches: printed(batchesOutput([], NOW_MS)),
  signed: batch([done("web-1", [pass("hosts")])], {
    state: { target: {}, expiresAtMs: 0, cancelled: false, signer: "ada\x1b[31m" },
  }),
  cluster_key: keyMade({ file: undefined, text: "c2VjcmV0\n", fingerprint: "0123456789abcdef" }),
  cluster_key_file: keyMade({ file: "k\t", text: "c2VjcmV0\n", fingerprint: "0123456789abcdef" }),
  signing_key: keyMade({ file: undefined, text: "-----BEGIN\nEND-----\n", trusted: "ada ssh x" }),
  signing_key_file: keyMade({ file: "k", text: "-----BEGIN\nEND-----\n", trusted: "ada ssh x" }),
  good_file: validated([], ["hosts", "motd"]),
  bad_file: validated(
    [
      { line: 1, column: 20, check: "hosts", field: "type", message: "is unknown: \x1b[31m" },
      { message: "the file holds no check" },
    ],
    [],
  ),
};
