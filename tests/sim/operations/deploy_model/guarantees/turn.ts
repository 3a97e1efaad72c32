/**
 * A part of guarantee 2: a member changes its version only at its turn, by a rollback, or by the commit.
 * @module
 */
import type { Violation } from "../checker.ts";
import { includes, listFiles } from "../fleet.ts";
import {
  findApply,
  findService,
  isBad,
  isDisturbed,
  isKeptFromCancelled,
  listChanges,
  listFinished,
  listUpdates,
  mustKeepCancelled,
} from "../queries.ts";
import { SCHEDULES } from "../story.ts";
import { TALLY } from "../tally.ts";
import { describeFact, type Start, type Trace } from "../trace.ts";

/** Judges when the members change their versions. */
export function* checkTurns(trace: Trace): Generator<Violation> {
  if (findApply(trace)) return;
  // Allowance "catches up": a member that was away does so by itself.
  const isJudged = ({ node, schedule }: Start) =>
    SCHEDULES.includes(schedule) && !isDisturbed(trace, node) &&
    trace.before.services.some((it) => it.node === node);
  for (const start of listUpdates(trace).filter(isJudged)) {
    if (hasHadTurn(trace, start) || isCommitted(trace, start)) continue;
    yield violate("a member gets a version before its turn", start);
  }
  if (!mustKeepCancelled(trace)) return;
  TALLY.note("2 a member keeps a cancelled version until its turn");
  const rollback = trace.commands.find(({ source }) => source !== trace.wanted);
  for (const start of listChanges(trace).filter(isJudged)) {
    const { node, schedule, files, atMs } = start;
    if (includes(files, trace.wanted[schedule]) || atMs >= rollback?.startMs) continue;
    if (!hasHadTurn(trace, start)) {
      yield violate("a member loses its version before its turn", start);
    } else if (listFiles(files) !== listFiles(findService(trace.applied!, node, schedule)?.files)) {
      yield violate("a member rolls back to a version that it did not have", start);
    }
  }
  yield* checkReport(trace);
}

/** A failed command names the members that still have the cancelled version. */
function* checkReport(trace: Trace): Generator<Violation> {
  const { cancelled, old, wanted } = trace;
  for (const { record, end, source } of isBad(trace) ? listFinished(trace) : []) {
    for (const { node, schedule, files } of source === wanted ? end!.services : []) {
      const isOfCancelled = includes(files, cancelled![schedule]) &&
        !includes(files, old[schedule]);
      const { unfinished_on: named = [] } =
        record?.schedules.find((it) => it.schedule === schedule) ?? {};
      if (
        !isOfCancelled || isDeployed(trace, schedule) || isKeptFromCancelled(trace, schedule)
      ) continue;
      TALLY.note("2 a failed deploy names the cancelled version");
      if (named.includes(node)) continue;
      const detail = `${schedule} of ${node}`;
      yield { guarantee: 2, rule: "hides the version of a cancelled deploy", detail };
    }
  }
}

/** Whether a command of the round, such as the first try, has left a schedule deployed. */
function isDeployed({ commands }: Trace, schedule: string): boolean {
  return commands.some(({ record }) =>
    record?.schedules?.some((it) => it.schedule === schedule && it.result === "deployed")
  );
}

function hasHadTurn({ commands }: Trace, { node, schedule, atMs }: Start): boolean {
  return commands.some(({ turns = {} }) => turns[`${schedule} ${node}`] <= atMs);
}

function isCommitted({ commands }: Trace, { atMs }: Start): boolean {
  return commands.some(({ commitMs }) => commitMs <= atMs);
}

function violate(rule: string, start: Start): Violation {
  return { guarantee: 2, rule, detail: describeFact(start) };
}
