/**
 * Both ends of the call for availability. Each member computes its own bars, and the node that asks
 * adds them up, so the size of an answer does not depend on the number of events.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import { count, type Decoded, list, row, text } from "../../base/msgpack_codec.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import { askThroughDelegates } from "../../gossip/transport/delegated_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import {
  type Availability,
  AVAILABILITY_CHECKS_MAX,
  type AvailabilityQuery,
  type Bar,
  PERIODS,
} from "../../model/views/availability.ts";
import type { FleetStatus } from "../../model/views/fleet_model.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import { BAR } from "./codec.ts";
import { type EventLog, HISTORY_MAX_EVENTS } from "./event_log.ts";
import {
  computeBar,
  listMarks,
  type Mark,
  type Steps,
  timelines,
  UNKNOWN,
} from "./own_availability.ts";
import type { OwnChecks } from "./own_state.ts";
import { TIME } from "../../model/value_codecs.ts";

/** Asks for an availability bar for each schedule, and then for each of `checks` in the first schedule. */
export interface BarsRequest extends Steps {
  readonly schedules: readonly string[];
  readonly checks: readonly string[];
}

/** The answer. Most checks have the same bar, so each row is an index into the list of distinct bars. */
export type Bars = Decoded<typeof BARS_RESPONSE>;
const BARS_RESPONSE = row({ bars: list(BAR), rows: list(count()) });

/** Reads the availability of a member. */
export const BARS: Method<BarsRequest, Bars> = {
  name: "fleet.availability",
  request: row<BarsRequest>({
    fromMs: TIME,
    stepMs: count(PERIODS.month.stepMs),
    steps: count(PERIODS.month.steps),
    schedules: list(SCHEDULE_NAME),
    checks: list(text({ max: CHECK_NAME_MAX_BYTES }), AVAILABILITY_CHECKS_MAX),
  }),
  response: BARS_RESPONSE,
};

/**
 * Computes the bars of this node. It yields to the event loop while it reads the log. Raises `StoreError`.
 */
export async function ownBars(
  request: BarsRequest,
  { log, own, timers, nowMs }: { log: EventLog; own: OwnChecks; timers: Timers; nowMs: number },
): Promise<Bars> {
  const marks = new Map(request.schedules.map((name) => [name, new Map<string, Mark[]>()]));
  let oldestMs = 0;
  let events = 0;
  let before: number | undefined;
  do {
    const page = log.page({
      query: { sinceMs: 0, edits: true, timeline: true },
      before,
      all: true,
    });
    events += page.events.length;
    for (const event of page.events) {
      if (!("result" in event)) continue;
      oldestMs = event.atMs;
      const ofSchedule = marks.get(event.schedule);
      const { check } = event.result;
      if (ofSchedule === undefined) continue;
      if (!ofSchedule.has(check)) ofSchedule.set(check, []);
      ofSchedule.get(check)!.push(...listMarks(event).reverse());
    }
    before = page.next;
    if (before !== undefined) await new Promise<void>((resolve) => timers.after(0, resolve));
  } while (before !== undefined);
  const lines = request.schedules.map((schedule) =>
    timelines({
      ...own.past(schedule),
      events: new Map(
        Array.from(marks.get(schedule)!, ([check, all]) => [check, all.toReversed()]),
      ),
      knownFromMs: events >= HISTORY_MAX_EVENTS ? oldestMs : 0,
    })
  );
  const all = [...lines.map(({ whole }) => whole), ...request.checks.map((c) => lines[0]?.of(c))];
  const distinct = new Map<string, { readonly index: number; readonly bar: Bar }>();
  const rows = all.map((line = []) => {
    const bar = computeBar(line, request, nowMs);
    const key = bar.join();
    if (!distinct.has(key)) distinct.set(key, { index: distinct.size, bar });
    return distinct.get(key)!.index;
  });
  return { bars: Array.from(distinct.values(), ({ bar }) => bar), rows };
}

/** What `gatherAvailability` needs of its node. */
export interface Gatherer {
  readonly calls: PeerCalls;
  readonly nowMs: number;
  readonly downForMs: (member: string) => number;
}

/**
 * Adds up the bars of all members that have not left. A member outside a target is included, because it may
 * have been in the target earlier.
 */
export async function gatherAvailability(
  { period, schedule, check }: AvailabilityQuery,
  status: FleetStatus,
  { calls, nowMs, downForMs }: Gatherer,
): Promise<Availability> {
  const { stepMs, steps } = PERIODS[period];
  const fromMs = Math.max(0, Math.floor(nowMs / stepMs) - steps + 1) * stepMs;
  const infos = status.schedules.filter(({ name }) => name === (schedule ?? name));
  const schedules = infos.map(({ name }) => name);
  const checks = (schedule === undefined ? [] : infos[0]?.checks ?? []).map(({ name }) => name)
    .filter((name) => name === (check ?? name)).slice(0, AVAILABILITY_CHECKS_MAX);
  const request = { fromMs, stepMs, steps, schedules, checks };
  const rows = [
    ...schedules.map((schedule) => ({ schedule })),
    ...checks.map((check) => ({ schedule: schedule!, check })),
  ].map((names) => ({ ...names, bar: computeBar([], request, nowMs) as number[][] }));
  const unanswered: string[] = [];
  const members = status.members.filter(({ state }) => state !== "left" && schedules.length > 0);
  const add = (bar: number[][], its: Bar | undefined) => {
    for (const [step, sums] of bar.entries()) {
      for (const at of sums.keys()) sums[at]! += its?.[step]?.[at] ?? 0;
    }
  };
  const answered = new Set<string>();
  const onResponse = (name: string, { bars, rows: numbers }: Bars) => {
    answered.add(name);
    rows.forEach(({ bar }, index) => add(bar, bars[numbers[index] ?? -1]));
  };
  const up = members.filter(({ state }) => state !== "failed").map(({ name }) => name);
  const delegation = { calls, method: BARS, request: () => request, onResponse };
  await askEach(await askThroughDelegates(up, delegation), async (name) => {
    const result = await calls.call(name, BARS, request);
    if (result.ok) onResponse(name, result.response);
  });
  for (const { name, state, schedules: applied } of members) {
    if (answered.has(name) || !applied.some((each) => schedules.includes(each))) continue;
    unanswered.push(name);
    if (state !== "failed") continue;
    const down = computeBar([[nowMs - downForMs(name), UNKNOWN]], request, nowMs);
    for (const { schedule, bar } of rows) if (applied.includes(schedule)) add(bar, down);
  }
  return { fromMs, rows, unanswered: sortNames(unanswered) };
}
