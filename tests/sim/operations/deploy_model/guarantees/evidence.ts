/**
 * Guarantee 1: exit code 0 needs evidence.
 * @module
 */
import type { Violation } from "../checker.ts";
import { hasEffect, includes } from "../fleet.ts";
import {
  endsInTime,
  isBad,
  isBeyond,
  isRepeated,
  listApplied,
  listFailing,
  listFinished,
  listLatecomers,
  listStrikes,
  listStruck,
  listUpdates,
} from "../queries.ts";
import { TALLY } from "../tally.ts";
import { type Command, describeState, type Trace } from "../trace.ts";

/** A member that goes down this shortly before the end of a command may have sent its last report. */
const LAST_REPORT_MS = 15_000;
/** The disturbances at whose end a member arrives. */
const ARRIVALS = ["kill", "power cut", "new member", "other role"];
/** By the effect of a release: the check that must be named as a new warning. */
const WARNINGS = { warns: "app/quiet", wobbles: "app/steady" };

/** Judges whether the commands have had the evidence for a success. */
export function* checkEvidence(trace: Trace): Generator<Violation> {
  for (const command of listFinished(trace)) {
    if (command.line.startsWith("schedule")) continue;
    if (command.end!.code === 0) yield* checkSuccess(trace, command);
    yield* checkObserver(trace, command);
  }
  yield* checkWarnings(trace);
  yield* checkLateMembers(trace);
}

/** A member that joins or returns well before the end gets each new version in a stage, and is not called down. */
function* checkLateMembers(trace: Trace): Generator<Violation> {
  const [command] = trace.commands;
  const { record, hasCommitted } = command;
  if (!hasCommitted || record?.schedules === undefined || trace.commands.length > 1) return;
  const strikes = trace.facts.filter(({ type }) => type === "disturbance");
  const isInTime = (strike) => ARRIVALS.includes(strike.kind) && endsInTime(strike, command);
  for (const [node, own] of Map.groupBy(strikes, (it) => it.node)) {
    if (!own.every(isInTime)) continue;
    for (const { schedule, version, reached, left_out: leftOut } of record.schedules) {
      const isOfWeb = version !== undefined && ["schema", "app", "proxy"].includes(schedule);
      if (!isOfWeb) continue;
      TALLY.note("1 a late member gets a stage");
      if (reached.includes(node) && !leftOut.includes(node)) continue;
      yield { guarantee: 1, rule: "a late member gets no stage", detail: `${schedule} of ${node}` };
    }
  }
}

function* checkSuccess(trace: Trace, command: Command): Generator<Violation> {
  const { end, source, line } = command;
  const guarantee = isRepeated(trace, command) ? 5 : 1;
  const applied = listApplied(trace);
  if (isBad(trace) && source === trace.wanted) {
    const allowance = applied.length > 0 && "overtaken by apply";
    return yield { guarantee, rule: "a bad change succeeds", detail: line, allowance };
  }
  if (listUpdates(trace).length > 0) {
    TALLY.note("1 after exit code 0, each member serves the new version");
  }
  const failing = listFailing(trace, end!);
  for (const it of end!.services) {
    const isRight = includes(it.files, source[it.schedule]) ||
      (isBeyond(command, it.schedule) && includes(it.files, trace.wanted[it.schedule]));
    if (isRight && !failing.includes(it)) continue;
    const subjects = it.schedule === "proxy" ? ["app", "proxy"] : [it.schedule];
    const allowance = (isAway(trace, command, it.node) && "down at the end") ||
      (subjects.some((name) => applied.includes(name)) && "overtaken by apply");
    yield { guarantee, rule: "succeeds wrongly", detail: describeState(it), allowance };
  }
}

/** Whether a member is out of service in a way that is no reason for exit code 3. */
function isAway(trace: Trace, command: Command, node: string): boolean {
  const isOutside = listStrikes(trace, command, ["other role"])
    .some((it) => it.node === node && it.endMs > command.end!.atMs);
  const isPatched = listStruck(trace, command, ["patch job"]).includes(node);
  if (isOutside || isPatched || listLatecomers(trace, command).includes(node)) return true;
  const isTargeted = command.record!.plan.schedules.some(({ change, targeted }) =>
    change !== "unchanged" && targeted.includes(node)
  );
  return listStrikes(trace, command, ["power cut"]).some((it) =>
    it.node === node && (!isTargeted || it.atMs > command.end!.atMs - LAST_REPORT_MS)
  );
}

function* checkObserver(trace: Trace, command: Command): Generator<Violation> {
  const [lost] = listStrikes(trace, command, ["balancer lost"]);
  if (!lost || lost.atMs < command.startMs || lost.endMs < command.end!.atMs) return;
  TALLY.note("1 a deploy needs its only outside check");
  if (command.end!.code === 0 && listUpdates(trace).some(({ atMs }) => atMs > lost.atMs)) {
    yield { guarantee: 1, rule: "succeeds without its only outside check", detail: command.line };
  }
}

/** A warning is named before the second member gets the release. A check that fails now and then may take longer. */
function* checkWarnings(trace: Trace): Generator<Violation> {
  const { old, wanted, commands: [first, ...others] } = trace;
  const listFirst = (schedule: string) =>
    Array.from(Map.groupBy(listUpdates(trace, schedule), (it) => it.node).values(), ([it]) => it!);
  const updates = listFirst("app");
  const isAlone = others.every(({ startMs }) => startMs >= first!.end!.atMs);
  if (first!.end!.code !== 0 || !isAlone || updates.length < 2) return;
  // A new password has locked all members out, and the first one still lacks the new port of its proxy.
  const isSiteDown = updates[1]!.servingBefore.length === 0 && old.app.port !== wanted.app.port;
  const second = isSiteDown ? listFirst("proxy")[1] : updates[1];
  const warnings = first!.output.filter(({ isStderr }) => isStderr);
  for (const [effect, check] of Object.entries(WARNINGS)) {
    if (!hasEffect(wanted.app, effect) || hasEffect(old.app, effect)) continue;
    TALLY.note("1 a new warning is named");
    const dueMs = effect === "warns" ? second?.atMs ?? Infinity : Infinity;
    if (warnings.some(({ text, atMs }) => text.includes(check) && atMs <= dueMs)) continue;
    yield { guarantee: 1, rule: "a new warning is not named", detail: check };
  }
}
