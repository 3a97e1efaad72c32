/**
 * Gathers the graphs of a check. It asks all members how near they are to failing, the nearest ten for the names
 * of their values, and then those for the samples and marks of one page of graphs. The graphs of a member are
 * those of its checks, one after the other.
 *
 * Members send ages and not times, so the lines fit together even if the clocks differ. For a member that does not
 * answer, the copy of its last hour answers instead.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { askThroughDelegates } from "../../../gossip/transport/delegated_calls.ts";
import { askEach } from "../../../gossip/transport/parallel_calls.ts";
import type { CallFailure, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { type Period, PERIODS } from "../../../model/views/availability.ts";
import { compareNames, sortNames } from "../../../model/views/name_list.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type {
  GraphLineRecord,
  GraphMarkRecord,
  GraphsRecord,
} from "../../../model/views/records/graph_records.ts";
import { isoTime } from "../../../model/views/text/times.ts";
import type { LastHourReader } from "../last_hour/last_hour.ts";
import type { FleetPeer } from "../members.ts";
import {
  type FailureMargin,
  type GraphedCheckSpan,
  GRAPHS_PER_PAGE,
  MARGIN,
  MARKS,
  MEASURING,
  type MemberValue,
  VALUES,
} from "./calls.ts";
import { CopiedAnswers } from "./copied_answers.ts";
import { encodeValueName, type GraphedCheck, type ValueName } from "./value_index.ts";

/** Maximum number of members in the graphs of a check. */
const LINES_MAX = 10;

/** Selects a page of graphs. */
export interface GraphsPage {
  readonly period: Period;
  /** The number of graphs to skip. */
  readonly offset: number;
}

/** Asks the members of a schedule for the graphs of one of its checks, or one member for all its graphs. */
export type GraphsReader = (
  query: GraphsPage & (GraphedCheck | { readonly node: string }),
) => Promise<GraphsRecord>;

/** What `gatherGraphs` needs of its node. */
export interface GraphsGatherer {
  readonly calls: Pick<PeerCalls, "call">;
  readonly clock: Pick<Clock, "wallMs">;
  /** The members that the schedule targets. */
  readonly members: readonly Pick<FleetPeer, "name" | "state" | "unsupported">[];
  /** Default: there are no copies. */
  readonly readLastHours?: LastHourReader;
}

/** The values of one member, and the Unix time at which they have arrived. */
interface ReceivedValues {
  readonly node: string;
  readonly values: readonly MemberValue[];
  readonly atMs: number;
  readonly isLastKnown?: true;
}

/**
 * One page of the graphs of a check. Each member is either counted as measuring, or named with the reason why it
 * is not.
 */
export async function gatherGraphs(
  query: GraphedCheck & GraphsPage & { readonly limit?: number; readonly ignoresPeriod?: boolean },
  gatherer: GraphsGatherer,
): Promise<GraphsRecord> {
  const { schedule, check, period, offset, limit = GRAPHS_PER_PAGE } = query;
  const { calls, clock } = gatherer;
  const request = { schedule, check, spanMs: findSpanMs(period) };
  const { margins, failures } = await gatherMargins(request, gatherer);
  const sinceMs = query.ignoresPeriod ? -Infinity : clock.wallMs() - request.spanMs;
  const copies = await readCopies(failures, sinceMs, gatherer);
  for (const [node, copy] of copies) {
    const margin = copy.readMargin(request);
    if (margin.hasValues) margins.set(node, margin);
  }
  const ranked = [...margins].filter(([, { hasValues }]) => hasValues).sort(compareMargins);
  const readValues = async (nodes: readonly string[], sampled: readonly ValueName[]) => {
    const all = await Promise.all(nodes.map(async (node): Promise<ReceivedValues[]> => {
      const copy = copies.get(node);
      if (copy !== undefined) {
        const values = copy.readValues({ ...request, sampled });
        return [{ node, values, atMs: copy.atMs, isLastKnown: true }];
      }
      const result = await calls.call(node, VALUES, { ...request, sampled });
      if (result.ok) return [{ node, values: result.response, atMs: Math.floor(clock.wallMs()) }];
      failures.set(node, result.failure);
      return [];
    }));
    return all.flat();
  };
  const listed = await readValues(sortNames(ranked.slice(0, LINES_MAX).map(([node]) => node)), []);
  const names = listValueNames(listed);
  const page = names.slice(offset, offset + limit);
  const asked = listed.map(({ node }) => node);
  const [received, marked] = await Promise.all([
    readValues(asked, page),
    Promise.all(asked.map((node) => readMarks(node, request, gatherer, copies.get(node)))),
  ]);
  for (const { node, isAnswered } of marked) if (!isAnswered) failures.set(node, "unanswered");
  const isShown = (node: string) => copies.has(node) || !failures.has(node);
  const shown = received.filter(({ node }) => isShown(node));
  const select = <T>(all: ReadonlyMap<string, T>, isSelected: (each: T) => boolean) =>
    sortNames([...all].filter(([, each]) => isSelected(each)).map(([node]) => node));
  return {
    at: isoTime(clock.wallMs()),
    graphs: page.map((name) => ({
      schedule,
      check,
      ...name,
      lines: shown.flatMap((each) => buildLine(each, name) ?? []),
      description: findDescription(shown, name),
    })),
    total: names.length,
    nodes: shown.map(({ node }) => node),
    marks: marked.flatMap(({ node, marks }) => isShown(node) ? marks : []),
    left_out: Math.max(0, ranked.length - LINES_MAX),
    no_values: select(margins, (it) => !it.hasValues && !it.isFull && !it.hasLongLabel),
    full: select(margins, ({ isFull }) => isFull),
    long_labels: select(margins, ({ hasLongLabel }) => hasLongLabel === true),
    not_stored: marked.filter((it) => it.isAnswered && !it.isStored).map(({ node }) => node),
    unanswered: select(failures, (failure) => failure === "unanswered"),
    too_old: select(failures, (failure) => failure === "unsupported"),
    ...listLastKnown(shown.filter(({ isLastKnown }) => isLastKnown)),
  };
}

function listLastKnown(
  copies: readonly Pick<ReceivedValues, "node" | "atMs">[],
): Pick<GraphsRecord, "last_known"> {
  if (copies.length === 0) return {};
  return { last_known: copies.map(({ node, atMs }) => ({ node, at: isoTime(atMs) })) };
}

/** The copies of the members that have not answered, from `sinceMs` on. */
async function readCopies(
  failures: ReadonlyMap<string, CallFailure>,
  sinceMs: number,
  { readLastHours }: GraphsGatherer,
): Promise<Map<string, CopiedAnswers>> {
  const names = [...failures].filter(([, it]) => it === "unanswered").map(([node]) => node);
  const hours = names.length > 0 ? await readLastHours?.(names, { sinceMs }) : undefined;
  return new Map([...hours ?? []].map(([node, hour]) => [node, new CopiedAnswers(hour, sinceMs)]));
}

/**
 * One page of the graphs of the only member of `gatherer`, check by check. If it does not answer, they show its
 * last hour, however long ago that was.
 */
export async function gatherMemberGraphs(
  { period, offset }: GraphsPage,
  gatherer: GraphsGatherer,
): Promise<GraphsRecord> {
  const { calls, clock, members } = gatherer;
  const { name } = members[0]!;
  const failure = findObstacle(members[0]!);
  const result = failure === undefined
    ? await calls.call(name, MEASURING, { spanMs: findSpanMs(period) })
    : { ok: false as const, failure };
  const failures = new Map(result.ok ? [] : [[name, result.failure]]);
  const copy = (await readCopies(failures, -Infinity, gatherer)).get(name);
  // The member is not asked again for each of its checks.
  const source: GraphsGatherer = copy
    ? { ...gatherer, members: [{ name, state: "dead" }] }
    : gatherer;
  const ignoresPeriod = copy !== undefined;
  const requests: Promise<GraphsRecord>[] = [];
  let total = 0;
  for (const { values, ...check } of result.ok ? result.response : copy?.listMeasuring() ?? []) {
    const start = Math.max(0, offset - total);
    const limit = Math.min(values, offset + GRAPHS_PER_PAGE - total) - start;
    if (limit > 0) {
      requests.push(
        gatherGraphs({ ...check, period, offset: start, limit, ignoresPeriod }, source),
      );
    }
    total += values;
  }
  const parts = await Promise.all(requests);
  const join = (
    read: (part: GraphsRecord) => readonly string[],
  ) => [...new Set(parts.flatMap(read))];
  const nameIf = (isNamed: boolean) => isNamed ? [name] : [];
  return {
    at: isoTime(clock.wallMs()),
    graphs: parts.flatMap(({ graphs }) => graphs),
    total,
    nodes: join(({ nodes }) => nodes),
    // Each part has the marks of the member.
    marks: parts.flatMap(({ marks }, index) =>
      marks.filter(({ kind }) => kind === "failure" || index === 0)
    ),
    left_out: 0,
    no_values: nameIf(result.ok && total === 0),
    full: join(({ full }) => full),
    long_labels: join(({ long_labels }) => long_labels),
    not_stored: join(({ not_stored }) => not_stored),
    unanswered: result.ok ? join((it) => it.unanswered) : nameIf(result.failure === "unanswered"),
    too_old: nameIf(!result.ok && result.failure === "unsupported"),
    ...copy && total > 0
      ? listLastKnown([{ node: name, atMs: copy.atMs }])
      : { last_known: parts.find((part) => part.last_known)?.last_known },
  };
}

function findSpanMs(period: Period): number {
  return PERIODS[period].stepMs * PERIODS[period].steps;
}

/** Why a member is not asked at all. */
function findObstacle(member: GraphsGatherer["members"][number]): CallFailure | undefined {
  if (!isUp(member)) return "unanswered";
  return member.unsupported ? "unsupported" : undefined;
}

async function readMarks(
  node: string,
  request: GraphedCheckSpan,
  { calls, clock }: GraphsGatherer,
  copy: CopiedAnswers | undefined,
): Promise<{ node: string; isAnswered: boolean; isStored: boolean; marks: GraphMarkRecord[] }> {
  const result = copy
    ? { ok: true as const, response: copy.readMarks(request) }
    : await calls.call(node, MARKS, request);
  if (!result.ok) return { node, isAnswered: false, isStored: false, marks: [] };
  const atMs = copy?.atMs ?? Math.floor(clock.wallMs());
  const { schedule, check } = request;
  const marks = result.response.marks.map((mark) => ({
    node,
    kind: mark.kind,
    from_ms: atMs - mark.fromAgeMs,
    to_ms: atMs - mark.toAgeMs,
    ...mark.kind === "failure" && mark.toAgeMs === 0 && !copy && { ongoing: true as const },
    ...mark.count && { count: mark.count },
    ...mark.kind === "failure" ? { schedule, check } : { schedule: mark.schedule },
  }));
  const crashes = (result.response.crashes ?? []).map((
    { fromAgeMs, toAgeMs, count, ...named },
  ) => ({
    ...{ node, kind: "crash" as const, from_ms: atMs - fromAgeMs, to_ms: atMs - toAgeMs, ...named },
    ...count > 1 && { count },
  }));
  const { isStored } = result.response;
  return { node, isAnswered: true, isStored, marks: [...marks, ...crashes] };
}

async function gatherMargins(
  check: GraphedCheckSpan,
  { calls, members }: GraphsGatherer,
): Promise<{ margins: Map<string, FailureMargin>; failures: Map<string, CallFailure> }> {
  const margins = new Map<string, FailureMargin>();
  const failures = new Map<string, CallFailure>();
  const asked: string[] = [];
  for (const member of members) {
    const failure = findObstacle(member);
    if (failure === undefined) asked.push(member.name);
    else failures.set(member.name, failure);
  }
  const onResponse = (node: string, margin: FailureMargin) => void margins.set(node, margin);
  const delegation = { calls, method: MARGIN, request: () => check, onResponse };
  await askEach(await askThroughDelegates(asked, delegation), async (node) => {
    const result = await calls.call(node, MARGIN, check);
    if (result.ok) onResponse(node, result.response);
    else failures.set(node, result.failure);
  });
  return { margins, failures };
}

/** The worst outcome comes first, then the lowest margin, then the highest value. */
function compareMargins(
  [aNode, a]: readonly [string, FailureMargin],
  [bNode, b]: readonly [string, FailureMargin],
): number {
  const { MAX_VALUE } = Number;
  return b.severity - a.severity ||
    (a.margin ?? MAX_VALUE) - (b.margin ?? MAX_VALUE) ||
    (b.latest ?? -MAX_VALUE) - (a.latest ?? -MAX_VALUE) ||
    compareNames(aNode, bNode);
}

/** The distinct values of some members. The current ones come first, and then those with a threshold. */
function listValueNames(members: readonly ReceivedValues[]): ValueName[] {
  const ordered = members.flatMap(({ values }) => values).sort((a, b) =>
    Number(b.isCurrent) - Number(a.isCurrent) ||
    Math.sign(b.thresholds.length) - Math.sign(a.thresholds.length)
  );
  const names = new Map(ordered.map(({ label, unit }) => [
    encodeValueName({ label, unit }),
    { label, unit },
  ]));
  return [...names.values()];
}

/** Undefined if the members disagree, as they may during a deploy. */
function findDescription(members: readonly ReceivedValues[], name: ValueName): string | undefined {
  const all = new Set(members.flatMap(({ values }) => findValue(values, name)?.description ?? []));
  return all.size === 1 ? [...all][0] : undefined;
}

function findValue(values: readonly MemberValue[], name: ValueName): MemberValue | undefined {
  return values.find(({ label, unit }) => label === name.label && unit === name.unit);
}

function buildLine(
  { node, values, atMs, isLastKnown }: ReceivedValues,
  name: ValueName,
): GraphLineRecord | undefined {
  const value = findValue(values, name);
  if (value === undefined || value.segments.length === 0) return undefined;
  return {
    node,
    current: value.isCurrent && !isLastKnown,
    ...isLastKnown && { last_known: true },
    thresholds: value.thresholds.map(({ isInverted, ...ends }) => ({
      ...ends,
      inverted: isInverted,
    })),
    segments: value.segments.map(({ agesMs, values }) => ({
      times_ms: agesMs.map((ageMs) => atMs - ageMs),
      values,
    })),
  };
}
