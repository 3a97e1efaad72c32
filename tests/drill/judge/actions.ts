/**
 * Holds the log of actions against the bounds on repairs, and against what was asked for.
 * @module
 */
import {
  type Action,
  type Evidence,
  overlaps,
  type RepairBound,
  type Violation,
} from "./evidence.ts";
import { Truth } from "./truth.ts";

/** The actions that ran twice, without a failure, under a hold, or beyond a bound. */
export function wrongActions(evidence: Evidence): Violation[] {
  const { actions, bounds, failures } = evidence;
  const truth = new Truth(evidence);
  const sorted = actions.toSorted((a, b) => a.startMs - b.startMs);
  const repairs = sorted.filter(({ kind }) => kind === "repair");
  const repeated = byMemberAndName(sorted.filter(({ kind }) => kind === "batch"))
    .flatMap((runs) => runs.slice(1));
  const needless = repairs.filter(({ node, name, startMs }) =>
    !failures.some((each) =>
      each.node === node && each.check === name && overlaps(each, startMs - 1, startMs)
    )
  );
  const held = repairs.filter(({ node, name, startMs }) =>
    truth.holds({ kind: "repair", about: name, node }, "repairs")
      .some(({ confirmed }) => confirmed && overlaps(confirmed, startMs))
  );
  const doubled = byMemberAndName(repairs).flatMap((runs) =>
    runs.filter((run, index) => index > 0 && runs[index - 1]!.endMs > run.startMs)
  );
  return [
    ...repeated.map((run) => violation("twice", run, "for the second time")),
    ...needless.map((run) => violation("twice", run, "although its check passed")),
    ...held.map((run) => violation("held", run, "under a hold")),
    ...doubled.map((run) => violation("twice", run, "while it was running there")),
    ...bounds.flatMap((bound) =>
      beyond(bound, repairs.filter(({ name }) => name.startsWith(`${bound.schedule}/`)))
    ),
  ];
}

function beyond(bound: RepairBound, repairs: readonly Action[]): Violation[] {
  const { maxRepairing = Infinity, maxRepairs, windowMs, maxMembers = Infinity } = bound;
  const crowded = repairs.flatMap((run, index) => {
    const running = repairs.slice(0, index).filter(({ endMs }) => endMs > run.startMs);
    const others = new Set(running.map(({ node }) => node).filter((node) => node !== run.node));
    if (others.size < maxRepairing) return [];
    const text = `beside ${[...others].join(", ")}; -max-repairing is ${maxRepairing}`;
    return [violation("repair", run, text)];
  });
  const frequent = byMemberAndName(repairs).flatMap((runs) =>
    runs.slice(maxRepairs).filter((run, index) => run.startMs - runs[index]!.startMs < windowMs)
  );
  const firsts = Array.from(Map.groupBy(repairs, ({ node }) => node).values(), ([run]) => run!);
  return [
    ...crowded,
    ...frequent.map((run) => violation("repair", run, `beyond -max-repairs ${maxRepairs}`)),
    ...firsts.slice(maxMembers)
      .map((run) => violation("repair", run, `after it had failed on ${maxMembers} members`)),
  ];
}

function byMemberAndName(actions: readonly Action[]): Action[][] {
  return [...Map.groupBy(actions, ({ node, name }) => `${node} ${name}`).values()];
}

function violation(rule: Violation["rule"], run: Action, text: string): Violation {
  return { rule, atMs: run.startMs, text: `${run.node} ran the ${run.kind} ${run.name} ${text}` };
}
