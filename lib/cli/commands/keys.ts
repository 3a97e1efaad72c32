/**
 * The command `keys`: lists the cluster keys of all nodes, or changes them, one step at a time.
 *
 * A step that only some nodes carry out could split the cluster. So `use` and `remove` first list
 * the keys of all nodes, and are sent only if every node can carry them out. A member that is shut
 * down cannot, and would return with a key that the others no longer use.
 * @module
 */
import { addReply } from "../../daemon/api/batch_replies.ts";
import { encodeBody } from "../../model/body.ts";
import type { CheckResult, Outcome } from "../../model/check.ts";
import type { KeyListing, KeyOperation } from "../../model/key_operation.ts";
import { fingerprintOf, parseKey } from "../../model/encryption_key.ts";
import { isFingerprint } from "../../model/key_format.ts";
import { EXIT_CODE, UsageError } from "../../base/errors.ts";
import { inFlag, withSource } from "../../base/flag_errors.ts";
import { KEY_OPERATION_EXPIRES_MS } from "../../base/limits.ts";
import { type BatchReport, ReportBuilder, withResults } from "../../model/views/batch_report.ts";
import { heldKeyLabel, KEYS_LABEL, type NodeResults } from "../../model/views/node_results.ts";
import { reportFormat } from "../../model/views/formats/registry.ts";
import { formatReport, type ReportOptions } from "../../model/views/report_format.ts";
import { isForScreen } from "../../model/views/text/blocks.ts";
import { table, type TextOptions } from "../../model/views/text/table.ts";
import { batchRequest, signerOf } from "../signed_submission.ts";
import { shownPath } from "../../base/paths.ts";
import { printable } from "../../base/printable.ts";
import { describeNames } from "../../model/views/name_list.ts";
import type { CommandContext, ContextOf } from "./context.ts";
import { apiOf, follow, makeTimeoutError } from "./daemon_replies.ts";
import { ifInterrupted } from "./interrupted.ts";
import { memberNoun } from "../../model/views/text/counts.ts";

/**
 * Runs the step that the argument names. Returns the exit code; raises `UsageError` for bad
 * arguments.
 */
export async function keys(context: ContextOf<"keys">): Promise<number> {
  if (context.settings.argument === "sign") {
    return await (await import("./sign_entries.ts")).signEntries(context);
  }
  if (context.settings.argument === "trust") {
    return await (await import("./trust_keys.ts")).trustKeys(context);
  }
  const operation = await readOperation(context);
  if (operation.type === "use" || operation.type === "remove") {
    const before = await ifInterrupted(
      sendOperation(context, { type: "list" }),
      "interrupted: nothing was changed",
    );
    const reasons = obstacles(operation, before.nodes);
    // A node that cannot list its keys cannot carry out the step either.
    const isKnown = before.exitCode === EXIT_CODE.ok;
    if (!isKnown || reasons.size > 0) return refuse(context, before, reasons);
    const absent = context.settings.aliveOnly ? [] : await shutDownMembers(context, before);
    if (absent.length > 0) return refuseForAbsent(context, absent);
  }
  const report = await ifInterrupted(
    sendOperation(context, operation),
    'interrupted: see the keys of each member with "gcheck keys list"',
  );
  if (operation.type !== "list") return show(context, report);
  if (context.settings.output !== "text" || !isForScreen(context)) {
    return show(context, withMissingKeys(report));
  }
  context.print(keysOnScreen(report.nodes, context));
  return show(context, withMissingKeys(report), { showPassing: false, batchShown: true });
}

/**
 * A table with a row for each key and its use (`encrypts` or `installed`), and the members that use it so.
 */
function keysOnScreen(nodes: readonly NodeResults[], options: TextOptions): string {
  const uses = [...listingsOf(nodes)].flatMap(([node, { primary, held }]) =>
    held.map((key) => ({ node, key, use: key === primary ? "encrypts" : "installed" }))
  );
  const rows = Array.from(
    Map.groupBy(uses, ({ key, use }) => `${key} ${use}`).values(),
    (same) =>
      [same[0]!.key, same[0]!.use, describeNames(same.map(({ node }) => node), { terminal: true })]
        .map((text) => ({ text: printable(text) })),
  );
  const heads = [{ head: "KEY", fixed: true }, { head: "USE", fixed: true }, "NODES"];
  return rows.length === 0 ? "" : table(heads, { ...options, rows });
}

async function readOperation(context: ContextOf<"keys">): Promise<KeyOperation> {
  const { argument, secondArgument, keyFile } = context.settings;
  const type = argument as KeyOperation["type"];
  if (type === "list") return { type };
  if (type === "install") {
    if (keyFile !== undefined) return { type, key: await readKey(context, keyFile) };
    throw new UsageError("command keys install needs the key: give -key-file FILE, or - for stdin");
  }
  if ((secondArgument === undefined) === (keyFile === undefined)) {
    throw new UsageError(
      `command keys ${type} needs one key: give its fingerprint as "keys list" shows it, or -key-file`,
    );
  }
  const fingerprint = keyFile === undefined
    ? (secondArgument ?? "").toLowerCase()
    : fingerprintOf(await readKey(context, keyFile));
  // The error does not repeat the argument, which may be a secret key.
  if (isFingerprint(fingerprint)) return { type, fingerprint };
  throw new UsageError(
    `command keys ${type}: no fingerprint: expected 16 hex digits as "keys list" shows them`,
  );
}

async function readKey(context: CommandContext, path: string): Promise<Uint8Array> {
  const text = await context.readSecret(path);
  const source = shownPath(path);
  return inFlag("-key-file", () => withSource(source, () => parseKey(text)));
}

/** Sends a key operation to all nodes and collects their reports. */
async function sendOperation(
  context: ContextOf<"keys">,
  operation: KeyOperation,
): Promise<BatchReport> {
  const { clock } = context;
  const builder = new ReportBuilder();
  const body = encodeBody({ type: "keys", operation });
  const expiresInMs = KEY_OPERATION_EXPIRES_MS;
  const { aliveOnly } = context.settings;
  const request = batchRequest({
    order: { type: "unsigned", body, target: {}, expiresInMs, sender: { user: context.user() } },
    ...(aliveOnly ? { aliveOnly } : {}),
    wait: true,
  }, await signerOf(context));
  const startMs = clock.nowMs();
  await follow(context, request, (reply) => addReply(builder, reply));
  if (builder.batchId === undefined) throw makeTimeoutError(context);
  return builder.report({ elapsedMs: clock.nowMs() - startMs });
}

/** The members that have left, or have been down for long, and may return. Ephemeral members never return, so they are not included. */
async function shutDownMembers(
  context: CommandContext,
  { state, nodes }: BatchReport,
): Promise<string[]> {
  const leftOut = nodes.filter((each) => each.state === "skipped" && each.reason === "not_alive");
  const absent = [...state?.left ?? [], ...leftOut.map(({ node }) => node)];
  if (absent.length === 0) return [];
  const members = await apiOf(context).members();
  return absent.filter((name) => !members.find((each) => each.name === name)?.ephemeral);
}

function refuseForAbsent(context: CommandContext, names: readonly string[]): number {
  const shown = printable(describeNames(names, { maxColumns: 60, terminal: context.terminal }));
  context.printError(
    `gcheck: nothing was changed: this step may lock out members that are shut down (${shown}); ` +
      'start them, or run "gcheck forget" if they are retired; -alive-only leaves them out\n',
  );
  return EXIT_CODE.unanswered;
}

/** The reasons why nodes cannot carry out the step, by node. */
function obstacles(
  { type, fingerprint }: KeyOperation & { type: "use" | "remove" },
  nodes: readonly NodeResults[],
): ReadonlyMap<string, string> {
  const listings = listingsOf(nodes);
  const reasons = new Map<string, string>();
  const isKnown = [...listings.values()].some(({ held }) => held.includes(fingerprint));
  for (const [node, { primary, held }] of listings) {
    if (type === "use" && !held.includes(fingerprint)) {
      reasons.set(node, `key ${fingerprint} is not on this node: install it first`);
    } else if (type === "remove" && primary === fingerprint) {
      reasons.set(node, `this node encrypts with key ${fingerprint}: use another one first`);
    } else if (type === "remove" && !isKnown) {
      reasons.set(node, `no node that answered has key ${fingerprint}`);
    }
  }
  return reasons;
}

function listingsOf(nodes: readonly NodeResults[]): ReadonlyMap<string, KeyListing> {
  const listings = new Map<string, KeyListing>();
  for (const found of nodes) {
    if (found.state === "done" && found.listing !== undefined) {
      listings.set(found.node, found.listing);
    }
  }
  return listings;
}

/** Adds to each node's keys a failed row for each key that only other nodes have. */
function withMissingKeys(report: BatchReport): BatchReport {
  const all = new Set([...listingsOf(report.nodes).values()].flatMap(({ held }) => held));
  const outcome: Outcome = { status: "fail", reason: "this node does not have this key" };
  return withResults(report, ({ listing, results }) => {
    if (listing === undefined) return results;
    const missing = [...all].filter((fingerprint) => !listing.held.includes(fingerprint));
    return [...results, ...missing.map((key) => resultOf(outcome, heldKeyLabel(key)))];
  });
}

/** Shows for each node why the step was not sent. */
function refuse(
  context: CommandContext,
  before: BatchReport,
  reasons: ReadonlyMap<string, string>,
): number {
  const report = withResults(before, ({ node, listing, results }) => {
    if (listing === undefined) return results;
    const reason = reasons.get(node);
    const outcome: Outcome = reason !== undefined
      ? { status: "fail", reason }
      : { status: "skipped", reason: "not sent, because another node cannot carry it out" };
    return [resultOf(outcome)];
  });
  const status = show(context, report);
  const hint = before.counts.unreached === 0
    ? ""
    : "; -alive-only leaves out members that are failed or suspect";
  context.printError(
    `gcheck: nothing was changed: not every ${
      memberNoun(context)
    } can carry out this step${hint}\n`,
  );
  return status;
}

function show(
  context: CommandContext,
  report: BatchReport,
  shown: Omit<ReportOptions, keyof TextOptions> = { showPassing: true },
): number {
  const { settings, color, terminal, columns, verbose } = context;
  const options = { color, terminal, columns, verbose, ...shown };
  context.print(formatReport(reportFormat(settings.output), report, options));
  return report.exitCode;
}

function resultOf(outcome: Outcome, check = KEYS_LABEL): CheckResult {
  return { check, outcome, durationMs: 0 };
}
