/**
 * Guarantee 6: the judgement does not depend on the client, and a client says what happens.
 * @module
 */
import type { Violation } from "../checker.ts";
import { includes } from "../fleet.ts";
import {
  findApply,
  isBad,
  listFailing,
  listFinished,
  listRollbackStarts,
  listUpdates,
  listVictims,
} from "../queries.ts";
import { MEMBER_FAULTS, TRANSITIONS } from "../story.ts";
import { TALLY } from "../tally.ts";
import { type Command, describeFact, describeState, type Snapshot, type Trace } from "../trace.ts";
import { listLostFixes } from "./rollback.ts";

/** A minute, and the timeout of one request. */
const SILENT_MS = 65_000;

/** Judges the output of the clients, and what the members do without one. */
export function* checkClient(trace: Trace): Generator<Violation> {
  const { commands, facts, unattended } = trace;
  for (const command of commands) yield* checkWaits(command);
  for (const { line, end, output } of listFinished(trace)) {
    const last = output.filter(({ atMs }) => atMs === end!.atMs);
    if (![1, 3].includes(end!.code)) continue;
    TALLY.note("6 a bad ending names a command");
    if (last.some(({ text }) => /^next:|gcheck [a-z]/.test(text))) continue;
    yield { guarantee: 6, rule: "a bad ending names no command", detail: line };
  }
  for (const start of facts.filter(({ schedule }) => schedule === "backup")) {
    yield { guarantee: 6, rule: "starts a job", detail: describeFact(start) };
  }
  yield* checkRollbackStarts(trace);
  if (!unattended) return;
  if (listVictims(trace).length > 0) TALLY.note("6 the members end a failure without a client");
  if (commands[0]!.hasCommitted) TALLY.note("6 the members complete a commit");
  yield* checkUnattended(trace, unattended);
  for (const start of listLostFixes(trace, unattended)) {
    yield { guarantee: 6, rule: "the members take a fix back", detail: describeFact(start) };
  }
}

/** Without a client, the members end each failure, and complete a commit. */
export function* checkUnattended(trace: Trace, snapshot: Snapshot): Generator<Violation> {
  for (const state of listFailing(trace, snapshot)) {
    yield { guarantee: 6, rule: "stays broken without a client", detail: describeState(state) };
  }
  for (const state of trace.commands[0]!.hasCommitted ? snapshot.services : []) {
    if (includes(state.files, trace.wanted[state.schedule])) continue;
    yield { guarantee: 6, rule: "a commit needs its client", detail: describeState(state) };
  }
}

/** If nothing fails and nobody asks for it, no member returns to the old version, not even for a moment. */
function* checkRollbackStarts(trace: Trace): Generator<Violation> {
  const { round, facts, commands, wanted, old } = trace;
  if (isBad(trace) || findApply(trace) || facts.some(({ kind }) => MEMBER_FAULTS.includes(kind))) {
    return;
  }
  const isTransition = round.edits.some((it) => TRANSITIONS.includes(it)) ||
    old.app.port !== wanted.app.port || old.app.key !== wanted.app.key;
  // Allowance "abandoned transition": its checks fail, so the members roll it back.
  if (isTransition && !commands[0]!.hasCommitted) return;
  const reason = commands.find(({ source, end }) =>
    source !== wanted || [1, 3].includes(end!.code)
  );
  for (
    const start of listRollbackStarts(trace).filter(({ atMs }) =>
      atMs < (reason?.startMs ?? Infinity)
    )
  ) {
    // A member that was left out of an earlier round catches up on that round's migration.
    if (start.schedule === "schema" && !includes(start.files, old.schema)) continue;
    // Allowance "failed cancelled deploy": it has left the wanted files of one schedule, and takes them back.
    const own = listUpdates(trace, start.schedule).find(({ node, atMs }) =>
      node === start.node && atMs < start.atMs
    );
    if (!own && round.followsCancelled?.some(({ flaw }) => flaw)) continue;
    // Something does fail: the release of a cancelled deploy has crashed after this change, which may be the cause.
    const hasCrashed = facts.some(({ type, atMs }) =>
      type === "crash" && own?.atMs < atMs && atMs < start.atMs
    );
    if (hasCrashed) continue;
    const hasLeft = facts.some(({ kind, node, isMidChange, atMs, endMs }) =>
      kind === "other role" && isMidChange && node === start.node && atMs <= start.atMs &&
      start.atMs <= endMs
    );
    const allowance = hasLeft ? "left the target" : undefined;
    const detail = describeFact(start);
    yield { guarantee: 6, rule: "a good version is taken back", detail, allowance };
  }
}

function* checkWaits({ line, startMs, output, end }: Command): Generator<Violation> {
  const lines = [{ atMs: startMs, text: line }, ...output];
  if (end!.atMs - startMs > SILENT_MS) TALLY.note("6 a client says what it waits for");
  for (const [index, { atMs, text }] of lines.entries()) {
    const silentMs = (lines[index + 1] ?? end!).atMs - atMs;
    if (silentMs <= SILENT_MS) continue;
    const detail = `${Math.round(silentMs / 1_000)} s after: ${text}`;
    yield { guarantee: 6, rule: "waits in silence", detail };
  }
}
