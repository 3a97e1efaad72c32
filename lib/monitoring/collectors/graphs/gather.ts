/**
 * Gathers the graphs of a check. It asks all members how near they are to failing, the nearest ten for the names
 * of their values, and then those for the samples of one page of graphs.
 *
 * Members send ages and not times, so the lines fit together even if the clocks differ.
 * @module
 */
import type { Clock } from "../../../base/platform/runtime.ts";
import { askThroughDelegates } from "../../../gossip/transport/delegated_calls.ts";
import { askEach } from "../../../gossip/transport/parallel_calls.ts";
import type { CallFailure, PeerCalls } from "../../../gossip/transport/peer_calls.ts";
import { compareNames, sortNames } from "../../../model/views/name_list.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { GraphLineRecord, GraphsRecord } from "../../../model/views/records/graph_records.ts";
import { isoTime } from "../../../model/views/text/times.ts";
import type { FleetPeer } from "../members.ts";
import {
  type FailureMargin,
  type GraphedCheck,
  GRAPHS_PER_PAGE,
  MARGIN,
  type MemberValue,
  VALUES,
} from "./calls.ts";
import { encodeValueName, type ValueName } from "./value_store.ts";

/** Maximum number of members in the graphs of a check. */
const LINES_MAX = 10;

/** Selects a page of the graphs of a check. */
export interface GraphsQuery extends GraphedCheck {
  /** The number of graphs to skip. */
  readonly offset: number;
}

/** Asks the members of a schedule for the graphs of one of its checks. */
export type GraphsReader = (query: GraphsQuery) => Promise<GraphsRecord>;

/** What `gatherGraphs` needs of its node. */
export interface GraphsGatherer {
  readonly calls: Pick<PeerCalls, "call">;
  readonly clock: Pick<Clock, "wallMs">;
  /** The members that the schedule targets. */
  readonly members: readonly Pick<FleetPeer, "name" | "state" | "unsupported">[];
}

/** The values of one member, and the Unix time at which they have arrived. */
interface ReceivedValues {
  readonly node: string;
  readonly values: readonly MemberValue[];
  readonly atMs: number;
}

/** One page of graphs. Each member is either counted as measuring, or named with the reason why it is not. */
export async function gatherGraphs(
  { offset, ...check }: GraphsQuery,
  gatherer: GraphsGatherer,
): Promise<GraphsRecord> {
  const { calls, clock } = gatherer;
  const { margins, failures } = await gatherMargins(check, gatherer);
  const ranked = [...margins].filter(([, { hasValues }]) => hasValues).sort(compareMargins);
  const readValues = async (nodes: readonly string[], sampled: readonly ValueName[]) => {
    const all = await Promise.all(nodes.map(async (node): Promise<ReceivedValues[]> => {
      const result = await calls.call(node, VALUES, { ...check, sampled });
      if (result.ok) return [{ node, values: result.response, atMs: Math.floor(clock.wallMs()) }];
      failures.set(node, result.failure);
      return [];
    }));
    return all.flat();
  };
  const listed = await readValues(sortNames(ranked.slice(0, LINES_MAX).map(([node]) => node)), []);
  const names = listValueNames(listed);
  const page = names.slice(offset, offset + GRAPHS_PER_PAGE);
  const received = await readValues(listed.map(({ node }) => node), page);
  const select = <T>(all: ReadonlyMap<string, T>, isSelected: (each: T) => boolean) =>
    sortNames([...all].filter(([, each]) => isSelected(each)).map(([node]) => node));
  return {
    at: isoTime(clock.wallMs()),
    graphs: page.map((name) => ({
      ...name,
      lines: received.flatMap((each) => buildLine(each, name) ?? []),
    })),
    total: names.length,
    nodes: received.map(({ node }) => node),
    left_out: Math.max(0, ranked.length - LINES_MAX),
    no_values: select(margins, ({ hasValues, isFull }) => !hasValues && !isFull),
    full: select(margins, ({ isFull }) => isFull),
    unanswered: select(failures, (failure) => failure === "unanswered"),
    too_old: select(failures, (failure) => failure === "unsupported"),
  };
}

async function gatherMargins(
  check: GraphedCheck,
  { calls, members }: GraphsGatherer,
): Promise<{ margins: Map<string, FailureMargin>; failures: Map<string, CallFailure> }> {
  const margins = new Map<string, FailureMargin>();
  const failures = new Map<string, CallFailure>();
  const asked: string[] = [];
  for (const member of members) {
    if (!isUp(member)) failures.set(member.name, "unanswered");
    else if (member.unsupported) failures.set(member.name, "unsupported");
    else asked.push(member.name);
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

function buildLine(
  { node, values, atMs }: ReceivedValues,
  name: ValueName,
): GraphLineRecord | undefined {
  const value = values.find(({ label, unit }) => label === name.label && unit === name.unit);
  if (value === undefined || value.segments.length === 0) return undefined;
  return {
    node,
    current: value.isCurrent,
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
