/**
 * Gathers the history from the members that have recorded it.
 * @module
 */
import { isPattern, matchesNames, matchesPattern } from "../model/node_patterns.ts";
import { askEach } from "../cluster/transport/parallel_calls.ts";
import { askThroughDelegates, serveAsDelegate } from "../cluster/transport/delegated_calls.ts";
import type { PeerCalls } from "../cluster/transport/peer_calls.ts";
import type { History, HistoryEvent, HistoryQuery } from "../status/fleet_model.ts";
import { sortNames } from "../status/name_list.ts";
import { HISTORY_MAX_EVENTS } from "./event_log.ts";
import { fleetMembers, type FleetPeers, rankCollectors } from "./members.ts";
import { EVENTS, type EventsPage, type EventsRequest } from "./methods.ts";
import { isUp } from "../status/read_model.ts";
import { matchesTarget, type Target, type TargetedMember } from "../model/target.ts";

/** The members that may have been collectors, and so know when others failed. */
const WITNESSES = 16;
/** Two members that record the same change of a third within this time have seen one event. */
const SAME_EVENT_MS = 120_000;
/** A member that has still more pages counts as not answering. */
const PAGES_MAX = 1_000;
/** A delegate leaves a member with more events to the caller. */
const DELEGATED_EVENTS_MAX = 500;
/** An edit that concerns more members is in the history of all. */
const EDIT_NODES_MAX = 100;

/** The newest `HISTORY_MAX_EVENTS` events that a query selects. */
export async function gatherHistory(
  query: HistoryQuery,
  { peers, calls }: { readonly peers: FleetPeers; readonly calls: PeerCalls },
  signal?: AbortSignal,
): Promise<History> {
  const { nodes } = query;
  const selected = fleetMembers(peers).filter(({ name }) => !nodes || matchesNames(nodes, name));
  const unanswered = new Set(selected.map(({ name }) => name));
  const witnesses = query.check === undefined || query.timeline
    ? rankCollectors(peers, calls, WITNESSES)
    : [];
  const asked = new Set([...selected.filter(isUp).map(({ name }) => name), ...witnesses]);
  const edits = new Map<string, HistoryEvent>();
  // Each member records an edit as it saw it, and one that was away has missed the versions between.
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
    // Each collector records the failure of a member: only one event of it may count.
    events = mergeWitnesses(events.sort((a, b) => a.atMs - b.atMs));
    if (events.length <= HISTORY_MAX_EVENTS) return;
    events = events.slice(-HISTORY_MAX_EVENTS);
    sinceMs = events[0]!.atMs;
    more = true;
  };
  const take = (name: string, page: EventsPage) => {
    for (const event of page.events) if (isNew(event, name)) events.push(event);
    if (events.length > 2 * HISTORY_MAX_EVENTS) keepNewest();
    if (page.next === undefined) unanswered.delete(name);
  };
  const listsAll = (name: string) => name === peers.self.name || witnesses.includes(name);
  const ask = async (name: string) => {
    // A member may fail while others are asked, and would then hold up the rest.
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
  // Pages come newest first, and the sort keeps the order of events with the same time.
  events.reverse();
  keepNewest();
  return { events, unanswered: sortNames(unanswered), more };
}

/** Names and patterns for the present members of some targets; undefined if they are all, many or none. */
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
 * Drops the edits that concern only members outside a query. `members` are those that run the
 * schedule of the query now, or all; one with an event of its own counts too, since it has run it.
 */
export function dropUnrelatedEdits(
  events: readonly HistoryEvent[],
  { nodes, check }: HistoryQuery,
  members: readonly string[],
): HistoryEvent[] {
  const recorders = events.filter(({ type }) => type !== "edited").map(({ node }) => node);
  // A member that is no longer known can still be asked for by its name.
  const named = check === undefined && nodes || [];
  const selected = [...new Set([...members, ...recorders, ...named])]
    .filter((name) => !nodes || matchesNames(nodes, name));
  // Each member may have had silences of its own, so only a new pattern is compared with all members.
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

/** Makes this node a delegate that reads all pages of a member: a long log has many without an event. */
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

/** Makes one event of a member's change that several collectors have recorded. */
function mergeWitnesses(events: readonly HistoryEvent[]): HistoryEvent[] {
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
