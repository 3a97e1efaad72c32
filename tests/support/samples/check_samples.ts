/**
 * Sample checks, results, key operations, bodies and reports, for tests of round trips, truncation
 * and mutation. A variant without a sample does not compile.
 * @module
 */
import type { BatchBody } from "../../../lib/model/body.ts";
import type { ActionEnd, Check, CheckResult, Outcome } from "../../../lib/model/check.ts";
import type { KeyOperation } from "../../../lib/model/key_operation.ts";
import type { Report } from "../../../lib/model/report.ts";

/** Checks; one has a type and fields that this version does not know. */
export const CHECKS: readonly Check[] = [
  {
    name: "resolv",
    type: "file_contains",
    fields: { path: "/etc/resolv.conf", check: "8.8.8.8" },
    action: "echo é",
    actionTimeoutMs: 300_000,
    recheckMs: 10_000,
    serial: "apt é",
    detach: true,
    timeoutMs: 5_000,
    retry: { attempts: 3, delayMs: 1_000 },
    severity: "warning",
    onlyIf: { type: "target", target: { where: "role=é" } },
    title: "DNS é",
    description: "See the wiki.\nTwice.",
    dependsOn: ["later"],
  },
  {
    name: "later",
    type: "not_known_here",
    fields: { ports: [80, 443], tls: { verify: true, ca: null }, ratio: 0.5 },
    actionTimeoutMs: 1,
    skip: true,
    templates: ["ports", "only_if.path"],
    onlyIf: { type: "check", check: { type: "file_exists", fields: { path: "/etc" } } },
  },
];

const OUTCOMES: { readonly [S in Outcome["status"]]: Outcome & { status: S } } = {
  pass: { status: "pass", reason: "DISK OK" },
  warning: { status: "warning", reason: "rather full" },
  fail: { status: "fail", reason: "no" },
  error: { status: "error", reason: "cannot tell" },
  skipped: { status: "skipped", reason: "not here", planned: true },
  repaired: { status: "repaired", reason: "it was missing" },
};

/** Action results by type. */
export const ENDS: { readonly [T in ActionEnd["type"]]: ActionEnd & { type: T } } = {
  exited: { type: "exited", code: 3 },
  signaled: { type: "signaled", signal: "SIGKILL" },
  timed_out: { type: "timed_out", survivors: "rsync (pid 4711)" },
  aborted: { type: "aborted" },
  interrupted: { type: "interrupted" },
  refused: { type: "refused", reason: "policy" },
  would_run: { type: "would_run", command: "systemctl restart é" },
  unknown: { type: "unknown", name: "of a later version" },
};

/** Results: one for each outcome and each action result. */
export const RESULTS: readonly CheckResult[] = [
  ...Object.values(OUTCOMES).map((outcome) => ({ check: outcome.status, outcome, durationMs: 5 })),
  {
    check: "codes",
    outcome: {
      status: "fail",
      reason: '2 lines within 1m in /log: "é 😀"; lines may be lost: why',
      codes: [
        { type: "log_lines", text: "2 lines within 1m in /log", news: "é 😀" },
        { type: "lines_lost", text: "lines may be lost" },
      ],
    },
    durationMs: 5,
  },
  {
    check: "plugin",
    outcome: OUTCOMES.pass,
    durationMs: 5,
    title: "Disks é",
    description: "See the wiki.",
    performance: "/=2643MB;5948;5958;0;5968",
    output: { text: "DISK OK\n", droppedBytes: 2 },
    validateOutput: "syntax error in line 2",
    errorLine: "validate wrote: syntax error in line 2",
  },
  ...Object.values(ENDS).map((end) => ({
    check: end.type,
    outcome: OUTCOMES.fail,
    durationMs: 0,
    action: { end, output: "out\n", droppedBytes: 7, durationMs: 12 },
  })),
];

export const FINGERPRINT = "0123456789abcdef";

/** Key operations by type. */
export const KEY_OPERATIONS: { readonly [T in KeyOperation["type"]]: KeyOperation & { type: T } } =
  {
    install: { type: "install", key: new Uint8Array(24).fill(9) },
    use: { type: "use", fingerprint: FINGERPRINT },
    remove: { type: "remove", fingerprint: FINGERPRINT },
    list: { type: "list" },
  };

/** Bodies by type. */
export const BODIES: { readonly [T in BatchBody["type"]]: readonly (BatchBody & { type: T })[] } = {
  checks: [
    { type: "checks", checks: CHECKS },
    // A check alone depends on none.
    ...CHECKS.map(({ dependsOn: _, ...check }) => ({ type: "checks" as const, checks: [check] })),
  ],
  stored_dry_run: [{ type: "stored_dry_run", schedule: "web", digest: "ab".repeat(32) }],
  dry_run: [{ type: "dry_run", checks: CHECKS }],
  tags: [{ type: "tags", changes: [{ key: "role", value: "web" }, { key: "zone" }] }],
  keys: Object.values(KEY_OPERATIONS).map((operation) => ({ type: "keys", operation })),
};

/** Reports by type. */
export const REPORTS: { readonly [T in Report["type"]]: readonly (Report & { type: T })[] } = {
  checks: [
    { type: "checks", results: [] },
    { type: "checks", results: RESULTS },
    ...RESULTS.map((result) => ({ type: "checks" as const, results: [result] })),
  ],
  keys: [
    ...Object.values(OUTCOMES).map((outcome) => ({ type: "keys" as const, outcome })),
    {
      type: "keys",
      outcome: OUTCOMES.pass,
      listing: { primary: FINGERPRINT, held: [FINGERPRINT, "f".repeat(16)] },
    },
  ],
  batch: Object.values(OUTCOMES).map((outcome) => ({ type: "batch", outcome })),
};
