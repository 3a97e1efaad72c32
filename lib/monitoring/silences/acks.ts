/**
 * Computes what an acknowledgement covers. It starts with the problems that exist when it is given, and loses
 * each problem that is resolved or has become more severe. A critical problem that has improved to a warning
 * stays only as that. All functions are pure.
 * @module
 */
import { decodeMessage, encodeMessage, row } from "../../base/msgpack_codec.ts";
import { isPattern } from "../../model/node_patterns.ts";
import { isImproved } from "../../model/views/fleet/first_passes.ts";
import type { FleetStatus } from "../../model/views/fleet_model.ts";
import type {
  AcknowledgedProblemRecord,
  ListedScope,
  Silenced,
} from "../../model/views/silence_model.ts";
import { SILENCE_INFO_FIELDS } from "./codec.ts";
import { fitsInEntry, problemsIn } from "./scope.ts";

/** What an acknowledgement still covers. It has ended if `problems` is empty. */
export type OpenProblems = Pick<ListedScope, "nodes" | "problems">;

const OPEN_PROBLEMS = row<OpenProblems>({
  nodes: SILENCE_INFO_FIELDS.nodes,
  problems: SILENCE_INFO_FIELDS.problems,
});

/** Encodes an entry of the map `acks.open`. */
export function encodeOpenProblems(open: OpenProblems): Uint8Array {
  return encodeMessage(OPEN_PROBLEMS, open);
}

/** Decodes an entry of the map `acks.open`. Raises `WireError`. */
export function decodeOpenProblems(value: Uint8Array): OpenProblems {
  return decodeMessage(value, { codec: OPEN_PROBLEMS, what: "the problems of an acknowledgement" });
}

/** The scope of a new acknowledgement: only the problems that were `found` in the operator's scope. */
export function scopeOfAck(scope: ListedScope, found: readonly Silenced[]): ListedScope {
  const { schedule, check } = scope;
  const listed = { nodes: [...new Set(found.map(({ node }) => node))], schedule, check };
  const subjectOf = (each: Silenced) => `${each.schedule}/${each.check}`;
  const group = (key: (each: Silenced) => string) => [...Map.groupBy(found, key).values()];
  const problems = group((each) => `${isWarning(each)} ${subjectOf(each)}`)
    .map((same) => ({ ...recordOf(same), nodes: same.map(({ node }) => node) }));
  const subjects = group(subjectOf).map(recordOf);
  const choices: ListedScope[] = isOfOneCheck(scope) && !found.some(isWarning) ? [listed] : [
    { ...listed, problems },
    { ...listed, problems: subjects },
    { ...scope, problems: subjects },
    listed,
  ];
  return choices.find(fitsInEntry) ?? scope;
}

/**
 * Removes from an acknowledgement the problems that a status of the whole fleet shows to be resolved or more
 * severe. A problem stays while the state of its member is unknown, and after a single pass.
 */
export function narrowAck(ack: ListedScope, status: FleetStatus): OpenProblems {
  const { problems: found, unknown } = problemsIn(ack, status);
  const names = new Set([...found, ...unknown].map(({ node }) => node));
  const nodes = ack.nodes?.filter((name) => isPattern(name) || names.has(name));
  const problems = ack.problems?.flatMap((problem) => {
    const having = new Set(
      [
        ...found.filter(({ check }) => check === problem.check),
        ...unknown.filter(({ check = problem.check }) => check === problem.check),
      ]
        .filter((each) => each.schedule === problem.schedule).map(({ node }) => node),
    );
    const left = problem.nodes?.filter((name) => having.has(name));
    return (left?.length ?? having.size) === 0 ? [] : [{ ...problem, nodes: left }];
  });
  if ((problems?.length ?? names.size) === 0) return { problems: [] };
  return { nodes, problems: lowerImproved({ ...ack, problems }, [...found, ...unknown], status) };
}

/** The problems of an acknowledgement, with the `open` ones that have improved marked as warnings. */
function lowerImproved(
  ack: ListedScope,
  open: readonly Silenced[],
  { members }: FleetStatus,
): OpenProblems["problems"] {
  const improving = members.filter(({ runs }) => runs.some(({ improved }) => improved));
  if (improving.length === 0) return ack.problems;
  const whole = isOfOneCheck(ack) ? [{ schedule: ack.schedule, check: ack.check }] : [];
  const given: readonly AcknowledgedProblemRecord[] = ack.problems ?? whole;
  const next = given.flatMap((problem): AcknowledgedProblemRecord[] => {
    const { schedule, check } = problem;
    if (check === undefined || isWarning(problem)) return [problem];
    const same = open.filter((it) => it.schedule === schedule && (it.check ?? check) === check);
    const improved = new Set(
      improving.filter(({ runs }) => isImproved(runs.find((it) => it.schedule === schedule), check))
        .map(({ name }) => name),
    );
    // With `same`, a check fails by the results of other members.
    for (const { node, severity } of same) if (severity === "critical") improved.delete(node);
    const all = new Set(problem.nodes ?? same.map(({ node }) => node));
    const [critical, lowered] = [[...all.difference(improved)], [...all.intersection(improved)]];
    if (lowered.length === 0) return [problem];
    if (critical.length === 0) return [{ ...problem, severity: "warning" }];
    const parts = [
      { ...problem, nodes: critical },
      { ...problem, nodes: lowered, severity: "warning" as const },
    ];
    return problem.nodes || fitsInEntry({ problems: parts }) ? parts : [problem];
  });
  return next.some(isWarning) ? next : ack.problems;
}

function isOfOneCheck({ schedule, check }: ListedScope): boolean {
  return [schedule, check].every((name) => name !== undefined && !isPattern(name));
}

/**
 * Restores the original severities of an acknowledgement's open problems. An older entry of `acks.open`
 * lacks them.
 */
export function withSeverities(open: OpenProblems, given: ListedScope): OpenProblems {
  const warnings = given.problems?.filter(isWarning) ?? [];
  if (warnings.length === 0) return open;
  const wasWarning = ({ schedule, check, nodes: [first] = [] }: AcknowledgedProblemRecord) =>
    warnings.some((each) =>
      each.schedule === schedule && each.check === check && (each.nodes?.includes(first!) ?? true)
    );
  const problems = open.problems?.map((each) =>
    wasWarning(each) ? { ...each, severity: "warning" as const } : each
  );
  return { ...open, problems };
}

/** The record of some problems of one check, schedule or member, without their members. */
function recordOf(same: readonly Silenced[]): AcknowledgedProblemRecord {
  const { schedule, check } = same[0]!;
  return { schedule, check, ...(same.every(isWarning) && { severity: "warning" }) };
}

function isWarning({ severity }: Pick<Silenced, "severity">): boolean {
  return severity === "warning";
}
