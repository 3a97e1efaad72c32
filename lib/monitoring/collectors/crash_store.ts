/**
 * The crashes of this node's services and containers, on its disk. They are stored apart from the other events, so
 * that a service which keeps crashing evicts none of those.
 * @module
 */
import { encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";
import { utf8Length } from "../../base/utf8.ts";
import { type CrashEvent, crashKey, type CrashNote } from "../../model/views/crash.ts";
import { REPAIR_NEWS_MS } from "../../model/views/fleet_model.ts";
import { EVENT } from "./codec.ts";
import { PAGE_MAX_BYTES } from "./methods.ts";

/** Maximum crash events of one node; the oldest are evicted. */
export const CRASHES_MAX = 1_000;
/** Only this number of the newest crash events keep their last lines. */
export const CRASHES_WITH_LINES_MAX = 100;
/** Maximum crash events in a summary. */
const NEWS_MAX = 50;
/** What an encoded crash takes beside its strings. */
const FIXED_BYTES_MAX = 80;

/** Crash events, the newest first. The next page begins before the time `nextMs`. */
export interface CrashPage {
  readonly events: CrashEvent[];
  readonly nextMs?: number;
}

/** A log of crash events, bounded by age and by number. */
export class CrashStore {
  readonly #records: Records;
  /** The stored events without their lines, in the order of their last crashes. */
  readonly #known = new Map<string, CrashEvent>();
  /** The keys of those that are stored with lines, in the same order. */
  readonly #withLines = new Set<string>();

  /** The last `NEWS_MAX` events, as they were first noted. A summary is then not sent again for each crash of a loop. */
  #news: readonly CrashNote[] = [];

  /** Raises `StoreError`. */
  constructor(records: Records) {
    this.#records = records;
    const events = records.list().flatMap(([, bytes]) => decodeCrash(bytes) ?? []);
    for (const event of events.sort((a, b) => a.lastAtMs - b.lastAtMs)) this.#remember(event);
  }

  /** All events without their lines, in the order of their last crashes. */
  list(): CrashEvent[] {
    return [...this.#known.values()];
  }

  /** The latest events that receivers should hear of at a Unix time. */
  listNews(nowMs: number): CrashNote[] {
    return this.#news.filter(({ notedAtMs = 0 }) => nowMs - notedAtMs < REPAIR_NEWS_MS);
  }

  /** Adds an event or replaces that of the same loop, without waiting for the disk. */
  put(event: CrashEvent): void {
    this.#remember(event);
    this.#write(event);
    if (this.#withLines.size > CRASHES_WITH_LINES_MAX) {
      const [oldest] = this.#withLines;
      this.#withLines.delete(oldest!);
      this.#write(this.#known.get(oldest!)!);
    }
    if (this.#known.size > CRASHES_MAX) this.#evict(this.#known.keys().next().value!);
  }

  /** Evicts the events whose last crash was before a Unix time. */
  prune(oldestMs: number): void {
    for (const [key, { lastAtMs }] of this.#known) if (lastAtMs < oldestMs) this.#evict(key);
  }

  /** One page of the selected events that began before a Unix time. Raises `StoreError`. */
  page(beforeMs: number, isSelected: (event: CrashEvent) => boolean): CrashPage {
    const selected = this.list().filter((it) => it.atMs < beforeMs && isSelected(it));
    const events: CrashEvent[] = [];
    let size = 0;
    for (const known of selected.sort((a, b) => b.atMs - a.atMs)) {
      const lastMs = events.at(-1)?.atMs;
      if (size >= PAGE_MAX_BYTES && known.atMs !== lastMs) return { events, nextMs: lastMs! };
      const event = this.#addLines(known);
      events.push(event);
      size += estimateBytes(event);
    }
    return { events };
  }

  #addLines(event: CrashEvent): CrashEvent {
    const key = crashKey(event);
    const bytes = this.#withLines.has(key) && readRecord(this.#records, key);
    return bytes ? { ...event, log: decodeCrash(bytes)?.log } : event;
  }

  #remember({ log, ...event }: CrashEvent): void {
    const key = crashKey(event);
    if (!this.#known.has(key)) {
      const { type: _type, node: _node, ...note } = event;
      this.#news = [...this.#news, note].slice(-NEWS_MAX);
    }
    this.#known.delete(key);
    this.#withLines.delete(key);
    this.#known.set(key, event);
    if (log) this.#withLines.add(key);
  }

  #write(event: CrashEvent): void {
    void this.#records.put(crashKey(event), encodeMessage(EVENT, event), { lazy: true });
  }

  #evict(key: string): void {
    this.#known.delete(key);
    this.#withLines.delete(key);
    void this.#records.put(key, undefined, { lazy: true });
  }
}

/** At least the encoded size. To encode each event twice would take most of the time of a page. */
function estimateBytes(
  { node, schedule, check, workload, signal = "", log = "" }: CrashEvent,
): number {
  return FIXED_BYTES_MAX + utf8Length(node + schedule + check + workload + signal + log);
}

function decodeCrash(bytes: Uint8Array): CrashEvent | undefined {
  const event = tryDecode(EVENT, bytes);
  return event?.type === "crash" ? event : undefined;
}
