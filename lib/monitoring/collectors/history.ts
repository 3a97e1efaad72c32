/**
 * Gathers the history from the members that have recorded it.
 * @module
 */
import { isPattern, matchesNames, matchesPattern } from "../../model/node_patterns.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import { askThroughDelegates, serveAsDelegate } from "../../gossip/transport/delegated_calls.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { History, HistoryEvent, HistoryQuery } from "../../model/views/fleet_model.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { HISTORY_MAX_EVENTS, selectEvents } from "./event_log.ts";
import type { LastHourReader } from "./last_hour/last_hour.ts";
import { fleetMembers, type FleetPeers, rankCollectors } from "./members.ts";
import { EVENTS, type EventsPage, type EventsRequest } from "./methods.ts";
import { isUp } from "../../model/views/read_model.ts";
import { matchesTarget, type Target, type TargetedMember } from "../../model/target.ts";

/**
 * The number of members that are asked because they may have been collectors, and so know when others failed.
 */
const FORMER_COLLECTORS = 16;
/** If two members record the same change of a third member within this time, it is one event. */
const SAME_EVENT_MS = 120_000;
/** A member with more pages than this counts as not answering. */
const PAGES_MAX = 1_000;
/** If a member has more events than this, the delegate leaves it to the caller. */
const DELEGATED_EVENTS_MAX = 500;
/** An edit that concerns more members than this appears in the history of all members. */
const EDIT_NODES_MAX = 100;

/** What `gatherHistory` needs of its node. */
export interface HistoryGatherer {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  /** Default: there are no copies. */
  readonly lastHours?: { readonly read: LastHourReader } | undefined;
}

/** The newest `HISTORY_MAX_EVENTS` events that a query selects. Of a member that is down, those of its last hour. */
export async function gatherHistory(
  query: HistoryQuery,
  { peers, calls, lastHours }: HistoryGatherer,
  signal?: AbortSignal,
): Promise<History> {
  const { nodes } = query;
  const selected = fleetMembers(peers).filter(({ name }) => !nodes || matchesNames(nodes, name));
  const unanswered = new Set(selected.map(({ name }) => name));
  const formerCollectors = query.check === undefined || query.timeline
    ? rankCollectors(peers, calls, FORMER_COLLECTORS)
    : [];
  const asked = new Set([...selected.filter(isUp).map(({ name }) => name), ...formerCollectors]);
  const edits = new Map<string, HistoryEvent>();
  // Each member records an edit as it saw it. A member that was away has missed the versions in between.
  const isNew = (event: HistoryEvent, recorder: string) => {
    if (event.type !== "edited") return true;
    const key = `${event.id} ${event.kind === "silence" ? event.change : event.name}`;
    const known = edits.get(key);
    if (known === undefined) edits.set(key, event);
    else if (recorder === event.node) {
      Object.assign(known, { change: event.change, nodes: event.nodes });
    }
    return known === undefined;
  };
  let events: HistoryEvent[] = [];
  let { sinceMs } = query;
  let more = false;
  const keepNewest = () => {
    // Every collector records the failure of a member, but it must count as one event.
    events = mergeMemberEvents(events.sort((a, b) => a.atMs - b.atMs));
    if (events.length <= HISTORY_MAX_EVENTS) return;
    events = events.slice(-HISTORY_MAX_EVENTS);
    sinceMs = events[0]!.atMs;
    more = true;
  };
  const heard = new Set<string>();
  const take = (name: string, page: EventsPage) => {
    heard.add(name);
    for (const event of page.events) if (isNew(event, name)) events.push(event);
    if (events.length > 2 * HISTORY_MAX_EVENTS) keepNewest();
    if (page.next === undefined) unanswered.delete(name);
  };
  const listsAll = (name: string) => name === peers.self.name || formerCollectors.includes(name);
  const ask = async (name: string) => {
    // A member may fail while others are being asked, and would then delay the rest.
    if (!isUp(peers.peer(name))) return;
    const all = listsAll(name);
    let position: Pick<EventsRequest, "before"> = {};
    for (let page = 0; page < PAGES_MAX && !signal?.aborted; page++) {
      const result = await calls.call(name, EVENTS, {
        query: { ...query, sinceMs },
        all,
        ...position,
      });
      if (!result.ok) return;
      take(name, result.response);
      if (result.response.next === undefined) return;
      position = { before: result.response.next };
    }
  };
  const left = await askThroughDelegates([...asked].filter((name) => !listsAll(name)), {
    calls,
    method: EVENTS,
    request: () => ({ query: { ...query, sinceMs } }),
    onResponse: take,
    signal,
  });
  const direct = new Set(left);
  await askEach([...asked].filter((name) => direct.has(name) || listsAll(name)), ask);
  const silent = [...unanswered.difference(heard)];
  const copies = silent.length > 0 ? await lastHours?.read(silent, query) : undefined;
  for (const [name, copy] of copies ?? []) {
    const found = selectEvents(copy.events, { ...query, sinceMs });
    events.push(...found.reverse().filter((event) => isNew(event, name)));
  }
  // Pages come newest first, and the sort keeps the order of events with the same time.
  events.reverse();
  keepNewest();
  const lastKnown = copies?.size ? { lastKnown: sortNames(copies.keys()) } : {};
  return { events, unanswered: sortNames(unanswered), ...lastKnown, more };
}

/**
 * Lists the names and patterns of the current members of some targets. Undefined if that is all members, too
 * many, or none.
 */
export function nameTargeted(
  targets: readonly Target[],
  listMembers: () => readonly TargetedMember[],
): string[] | undefined {
  if (targets.some(({ nodes, where }) => !nodes?.length && where === undefined)) return undefined;
  const names = new Set(
    targets.flatMap((target) =>
      target.where === undefined
        ? target.nodes!
        : listMembers().filter((member) => matchesTarget(target, member)).map(({ name }) => name)
    ),
  );
  return names.size > 0 && names.size <= EDIT_NODES_MAX ? [...names] : undefined;
}

/**
 * Drops the edits that concern only members outside a query. `members` are the members that run the query's
 * schedule now, or all members. A member with its own event counts too, because it has run the schedule
 * before.
 */
export function dropUnrelatedEdits(
  events: readonly HistoryEvent[],
  { nodes, check }: HistoryQuery,
  members: readonly string[],
): HistoryEvent[] {
  const recorders = events.filter(({ type }) => type !== "edited").map(({ node }) => node);
  // A member that is no longer known can still be asked for by its name.
  const named = (check === undefined && nodes) || [];
  const selected = [...new Set([...members, ...recorders, ...named])]
    .filter((name) => !nodes || matchesNames(nodes, name));
  // Each member may have had its own silences, so cache the result for each name and pattern.
  const verdicts = new Map(selected.map((name) => [name, true]));
  const namesSelected = (pattern: string) => {
    const verdict = verdicts.get(pattern) ??
      (isPattern(pattern) && selected.some((name) => matchesPattern(pattern, name)));
    verdicts.set(pattern, verdict);
    return verdict;
  };
  return events.filter((event) => {
    if (event.type !== "edited" || event.nodes === undefined) return true;
    const isOfSchedule = !nodes && event.schedule !== undefined;
    return isOfSchedule || event.nodes.some(namesSelected);
  });
}

/**
 * Makes this node a delegate that reads all pages of a member's log. A long log has many pages without a
 * matching event.
 */
export function serveHistoryAsDelegate(calls: PeerCalls): void {
  serveAsDelegate(calls, EVENTS, async (member, request) => {
    const events: HistoryEvent[] = [];
    for (let page = 0; page < PAGES_MAX && events.length <= DELEGATED_EVENTS_MAX; page++) {
      const result = await calls.call(member, EVENTS, request);
      if (!result.ok) break;
      events.push(...result.response.events);
      if (result.response.next === undefined) return { events };
      request = { ...request, before: result.response.next };
    }
    return undefined;
  });
}

/** Merges the events that several collectors have recorded for the same change of a member. */
function mergeMemberEvents(events: readonly HistoryEvent[]): HistoryEvent[] {
  const latest = new Map<string, { readonly atMs: number; readonly seenBy: string[] }>();
  return events.flatMap((event): HistoryEvent[] => {
    if (event.type !== "member") return [event];
    const key = `${event.change} ${event.node}`;
    const same = latest.get(key);
    const isSame = same !== undefined && event.atMs - same.atMs <= SAME_EVENT_MS &&
      !event.seenBy.some((name) => same.seenBy.includes(name));
    if (isSame) same.seenBy.push(...event.seenBy);
    if (isSame) return [];
    const first = { ...event, seenBy: [...event.seenBy] };
    latest.set(key, first);
    return [first];
  });
}
