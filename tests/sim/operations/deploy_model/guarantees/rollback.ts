/**
 * Guarantee 3: a member that works is never put back on a version that is known to fail there. A rollback goes
 * on past a member that it cannot fix, and names what stays.
 * @module
 */
import type { Violation } from "../checker.ts";
import { includes } from "../fleet.ts";
import {
  failsWithOldRelease,
  findApply,
  findService,
  isBad,
  isDisturbed,
  isKeptFromCancelled,
  listBroken,
  listChanges,
  listFinished,
  listRollbackStarts,
  listStruck,
} from "../queries.ts";
import { FLAWS } from "../story.ts";
import { TALLY } from "../tally.ts";
import { type Command, describeFact, type Snapshot, type Start, type Trace } from "../trace.ts";

/** The faults that keep a member from rolling back. A silence does not. */
const DISABLING = ["kill", "power cut", "partition", "full disk"];

/** Judges what each command has rolled back, and what it says about that. */
export function* checkRollback(trace: Trace): Generator<Violation> {
  for (const command of listFinished(trace).filter(({ record }) => record?.plan)) {
    yield* checkUnrecovered(trace, command);
    yield* checkLasting(trace, command);
    if (command.source !== trace.wanted) continue;
    const isFixed = (node: string) => failsWithOldRelease(trace, node) && !isBad(trace);
    if (command.end!.code !== 0 && command.end!.serving.some(isFixed)) {
      TALLY.note("3 a member keeps its fix");
    }
    for (const start of listLostFixes(trace, command.end!)) {
      yield { guarantee: 3, rule: "takes the fix from a member", detail: describeFact(start) };
    }
    if (trace.round.outage?.stuck) yield* checkStuck(trace, command);
  }
}

/** The starts that have replaced a working release with one that had failed there, and still does in `end`. */
export function listLostFixes(trace: Trace, end: Snapshot): Start[] {
  if (findApply(trace) || (isBad(trace) && FLAWS[trace.round.flaw!] === "app")) return [];
  const starts = listRollbackStarts(trace);
  return starts.filter(({ node, schedule, atMs, servingBefore }) => {
    // A member that begins to serve in the middle of a rollback has not worked with the new versions.
    const { startMs } = trace.commands.findLast((it) => it.startMs <= atMs)!;
    const first = starts.find((it) => it.atMs >= startMs)!;
    if (first.schedule === "db" && !first.servingBefore.includes(node)) return false;
    // Allowance "interrupted fix": a member rolls back a change that a fault has interrupted, because it has not
    // seen it work.
    const isInterrupted = trace.facts.some((it) =>
      it.node === node && it.isMidChange && DISABLING.includes(it.kind)
    );
    const isKnown = listBroken(trace).includes(node) ||
      trace.facts.some((it) => it.node === node && it.check === "page" && it.atMs < atMs);
    const isLost = atMs <= end.atMs && servingBefore.includes(node) && !end.serving.includes(node);
    return schedule === "app" && isLost && isKnown && !isInterrupted &&
      failsWithOldRelease(trace, node);
  });
}

function* checkStuck(trace: Trace, { end, record }: Command): Generator<Violation> {
  const { round: { outage: { stuck } }, wanted } = trace;
  TALLY.note("3 a stuck member blocks no other");
  for (const node of listBroken(trace).filter((it) => it !== stuck && !end!.serving.includes(it))) {
    yield { guarantee: 3, rule: "one member blocks the fix of another", detail: node };
  }
  const others = end!.services.filter(({ node, schedule }) => schedule === "app" && node !== stuck);
  // The last server is not drained.
  const isLast = trace.story.drains && others.length === 1;
  for (const { node, files } of isLast ? [] : others) {
    if (!includes(files, wanted.app)) {
      yield { guarantee: 3, rule: "one member blocks the rollback", detail: node };
    }
  }
  const named = record!.schedules.flatMap((it) =>
    [it.failures, it.rollback_failures ?? [], it.not_rolled_back ?? [], it.not_passing ?? []].flat()
  );
  if (!named.some(({ node }) => node === stuck)) {
    yield { guarantee: 3, rule: "hides a member that it cannot fix", detail: stuck };
  }
}

/** A member is reported as not recovered if, and only if, it has not. */
function* checkUnrecovered(trace: Trace, command: Command): Generator<Violation> {
  const { record, end } = command;
  const down = end!.services.filter((it) =>
    it.schedule === "app" && !end!.serving.includes(it.node)
  ).map(({ node }) => node);
  for (const { node, check } of record!.schedules.flatMap((it) => it.rollback_failures ?? [])) {
    TALLY.note("3 a member that is called not recovered has not");
    const isRemote = check === "balanced" || check === "backends";
    if (isRemote ? down.length > 0 : down.includes(node)) continue;
    // A member that waits for a lease, another server or the end of a silence has not rolled back yet.
    const { loaded } = findService(end!, node, "app") ?? {};
    if ((check ?? "installed") === "installed" && loaded && !includes(loaded, trace.old.app)) {
      continue;
    }
    const allowance = (listStruck(trace, command, DISABLING).includes(node) && "not recovered") ||
      (findApply(trace) && "mixed by apply");
    yield {
      guarantee: 3,
      rule: "says wrongly: not recovered",
      detail: `${node} ${check}`,
      allowance,
    };
  }
  if (record!.ending !== "recovered" || findApply(trace)) return;
  for (
    const node of down.filter((it) => trace.before.serving.includes(it) && !isDisturbed(trace, it))
  ) {
    yield { guarantee: 3, rule: "says wrongly: recovered", detail: node };
  }
}

/** `not_rolled_back` has the migrations and the files that stay, and no file that is restored. */
function* checkLasting(trace: Trace, command: Command): Generator<Violation> {
  const { record, end, line, startMs } = command;
  for (const { schedule, result, reached, not_rolled_back: named = [] } of record!.schedules) {
    const keepsCancelled = record!.stopped || isKeptFromCancelled(trace, schedule);
    const start = trace.cancelled && keepsCancelled ? trace.applied! : trace.before;
    const isRegret = line.startsWith("rollback") && end!.code === 0 && !trace.round.rollsBack;
    if (result !== "rolled_back" && !isRegret) continue;
    for (const node of reached.filter((it) => !isDisturbed(trace, it))) {
      const checks = named.filter((it) => it.node === node).map(({ check }) => check);
      const detail = `${schedule} of ${node}`;
      if (trace.commands.some(({ user }) => user !== command.user)) continue;
      const stays = schedule === "schema"
        ? listChanges(trace).some((it) =>
          it.node === node && it.schedule === schedule && startMs < it.atMs && it.atMs < end!.atMs
        )
        : hasOtherFiles(start, end!, node, schedule);
      if (stays) TALLY.note("3 what stays is named");
      if (stays && checks.length === 0) yield { guarantee: 3, rule: "hides what stays", detail };
      // The effect of an action is not known.
      const isKnown = ["db", "app", "proxy"].includes(schedule) && !trace.story.hasPlainAction;
      // Allowance "stuck member": the old action fails there too, so nothing shows that it has worked.
      const isStuck = node === trace.round.outage?.stuck &&
        checks.every((it) => it === "installed");
      if (!stays && checks.length > 0 && isKnown && !isStuck) {
        yield { guarantee: 3, rule: "says wrongly: not rolled back", detail };
      }
    }
  }
}

function hasOtherFiles(before: Snapshot, end: Snapshot, node: string, schedule: string): boolean {
  const [old, now] = [before, end].map((it) => findService(it, node, schedule)?.files ?? {});
  return Object.keys({ ...old, ...now }).some((name) =>
    !name.startsWith(".") && old[name] !== now[name]
  );
}
