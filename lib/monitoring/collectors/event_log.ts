/**
 * The events that this node has recorded, on its disk.
 * @module
 */
import { matchesNames, matchesPattern } from "../../model/node_patterns.ts";
import { encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { HistoryEvent, HistoryQuery } from "../../model/views/fleet_model.ts";
import { cutResult, EVENT } from "./codec.ts";
import type { CrashStore } from "./crash_store.ts";
import { type EventsPage, type EventsRequest, PAGE_MAX_BYTES } from "./methods.ts";

/** How long an event is kept. */
export const HISTORY_KEPT_MS: number = 30 * 24 * 3_600_000;
/** Maximum events of one node; the oldest are evicted. */
export const HISTORY_MAX_EVENTS = 10_000;
/** Bytes of an output in an event. */
const OUTPUT_MAX_BYTES = 4 * 1024;
/** Events that are read from the disk at once. */
const SCAN_EVENTS = 500;
/** The pages of crashes come first. Their `before` is this number plus a Unix time. */
const CRASH_PAGES = 2 ** 50;

/** A log of numbered events, bounded by age and by number. */
export class EventLog {
  readonly #records: Records;
  readonly #clock: Clock;
  readonly #self: string;
  readonly #crashes: CrashStore | undefined;
  /** The Unix time at which the monotonic clock was 0, as of the start. */
  readonly #epochMs: number;
  #next: number;
  #listener: ((event: HistoryEvent) => void) | undefined;

  /** Raises `StoreError`. */
  constructor(records: Records, clock: Clock, self: string, crashes?: CrashStore) {
    this.#crashes = crashes;
    this.#self = self;
    this.#records = records;
    this.#clock = clock;
    this.#epochMs = clock.wallMs() - clock.nowMs();
    const [last] = records.list({ reverse: true, limit: 1 });
    this.#next = last === undefined ? 0 : Number(last[0]) + 1;
  }

  /** Reports the newest stored events from `sinceMs` on, and then each new one. Raises `StoreError`. */
  watch(sinceMs: number, listener: (event: HistoryEvent) => void): void {
    const crashes = this.#crashes?.page(Infinity, ({ lastAtMs }) => lastAtMs >= sinceMs);
    const stored: HistoryEvent[] = crashes?.events ?? [];
    for (const [, bytes] of this.#records.list({ reverse: true, limit: SCAN_EVENTS })) {
      const event = tryDecode(EVENT, bytes);
      if (event !== undefined && event.atMs >= sinceMs) stored.push(event);
      // An edit has the time of its author, and may have arrived much later.
      else if (event !== undefined && event.type !== "edited") break;
    }
    for (const event of stored.reverse()) listener(event);
    this.#listener = listener;
  }

  /** Adds an event, without waiting for the disk. A crash replaces the event with the same `crashKey`. */
  append(whole: HistoryEvent): void {
    const event = cutEvent(whole);
    this.#listener?.(event);
    if (event.type === "crash") return this.#crashes?.put(event);
    const number = this.#next++;
    void this.#records.put(keyOf(number), encodeMessage(EVENT, event), { lazy: true });
    if (number < HISTORY_MAX_EVENTS) return;
    void this.#records.deleteRange({ before: keyOf(this.#next - HISTORY_MAX_EVENTS) });
  }

  /** Evicts up to `SCAN_EVENTS` events that are too old. Raises `StoreError`. */
  prune(): void {
    // A clock that has jumped ahead must not evict the whole history.
    const nowMs = Math.min(this.#clock.wallMs(), this.#epochMs + this.#clock.nowMs());
    const oldestMs = nowMs - HISTORY_KEPT_MS;
    this.#crashes?.prune(oldestMs);
    const oldest = this.#records.list({ limit: SCAN_EVENTS });
    const kept = oldest.findIndex(([, bytes]) => (tryDecode(EVENT, bytes)?.atMs ?? 0) >= oldestMs);
    const last = kept < 0 ? oldest.at(-1) : oldest[kept - 1];
    if (last !== undefined) void this.#records.deleteRange({ before: keyOf(Number(last[0]) + 1) });
  }

  /** One page of the events that a query selects, the newest first. Raises `StoreError`. */
  page({ query, before = Infinity, all }: EventsRequest): EventsPage {
    const sinceMs = Math.max(query.sinceMs, this.#clock.wallMs() - HISTORY_KEPT_MS);
    const kept = { ...query, sinceMs };
    const crashes = query.crashes && before >= CRASH_PAGES
      ? this.#crashes?.page(
        Math.min(before - CRASH_PAGES, query.untilMs ?? Infinity),
        (event) => event.lastAtMs >= sinceMs && isSelected(event, query),
      )
      : undefined;
    const { events = [], nextMs } = crashes ?? {};
    if (nextMs !== undefined) return { events, next: CRASH_PAGES + nextMs };
    const rest = this.#pageOfOthers({ query: kept, before: Math.min(before, this.#next), all });
    return { ...rest, events: [...events, ...rest.events] };
  }

  #pageOfOthers({ query, before, all }: EventsRequest & { readonly before: number }): EventsPage {
    const { sinceMs, untilMs = Infinity } = query;
    const scanned = this.#records.list({
      before: keyOf(before),
      reverse: true,
      limit: SCAN_EVENTS,
    });
    const events: HistoryEvent[] = [];
    let size = 0;
    for (const [index, [key, bytes]] of scanned.entries()) {
      // The clock may have been set back, so an event that is too old does not end the search.
      const event = tryDecode(EVENT, bytes);
      const isInTime = event !== undefined && event.atMs >= sinceMs && event.atMs < untilMs;
      const isOthers = event?.type === "edited" && event.node !== this.#self;
      if (isInTime && (all || !isOthers) && isSelected(event, query)) {
        events.push(event);
        size += bytes.length;
      }
      if (size >= PAGE_MAX_BYTES || index + 1 === SCAN_EVENTS) return { events, next: Number(key) };
    }
    return { events };
  }
}

function keyOf(number: number): string {
  return String(number).padStart(16, "0");
}

function cutEvent(event: HistoryEvent): HistoryEvent {
  if (!("result" in event)) return event;
  const { performance: _performance, ...result } = cutResult(event.result, OUTPUT_MAX_BYTES);
  return { ...event, result };
}

/** The events that a query selects, of a list in memory. */
export function selectEvents(events: readonly HistoryEvent[], query: HistoryQuery): HistoryEvent[] {
  const { sinceMs, untilMs = Infinity, crashes = false } = query;
  return events.filter((event) =>
    (event.type === "crash" ? crashes && event.lastAtMs >= sinceMs : event.atMs >= sinceMs) &&
    event.atMs < untilMs && isSelected(event, query)
  );
}

function isSelected(event: HistoryEvent, query: HistoryQuery): boolean {
  const { nodes, check, edits, timeline, controls = false } = query;
  if (event.type === "batch_control") return controls && !nodes && check === undefined;
  if (event.type === "edited") {
    // Filter edits only by schedule here. The node that gathers the events filters them by member.
    const pattern = event.kind === "schedule" ? event.name : event.schedule ?? "*";
    if (check === undefined) return timeline === true;
    const [schedule = "", ...rest] = check.split("/");
    return timeline === true && matchesPattern(pattern, schedule) &&
      (rest.length === 0 || matchesPattern(event.check ?? "*", rest.join("/")));
  }
  if (nodes !== undefined && !matchesNames(nodes, event.node)) return false;
  if (event.type === "edit_lost") {
    return edits === true && (check === undefined || check.split("/")[0] === event.schedule);
  }
  if (check === undefined) return true;
  if (event.type === "member") return false;
  const name = event.type === "crash" ? event.check : event.result.check;
  return [name, event.schedule, `${event.schedule}/${name}`].includes(check);
}
