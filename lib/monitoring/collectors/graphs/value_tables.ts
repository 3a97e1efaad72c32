/**
 * The tables of the database of measured values.
 *
 * - `change` is a log, from which a new session restores its `ValueStore`. It gets a row about once a minute.
 *   A compaction replaces all rows by one.
 * - `history` has a row for each value and day, with the peaks of each hour. Only a compaction adds to it,
 *   because that writes a page for each value.
 *
 * All functions raise `StoreError`, and `WireError` if a row is damaged.
 * @module
 */
import { decodeMessage, encodeMessage, malformed } from "../../../base/msgpack_codec.ts";
import type { Store, StoreValue } from "../../../base/platform/runtime.ts";
import { RETENTION_MS } from "./graph_clock.ts";
import { downsample, type Sample } from "./samples.ts";
import { packSamples, SAVED_VALUES, type SavedValues, unpackSamples } from "./saved_values.ts";
import { DAY_MS } from "./time_series.ts";
import type { ValueSeries } from "./value_index.ts";

/** The version of the tables and their encodings. */
export const VALUES_LAYOUT = 1;
/** The statements that create the tables. */
export const VALUES_SCHEMA: readonly string[] = [
  "CREATE TABLE change (number INTEGER PRIMARY KEY, data BLOB NOT NULL)",
  "CREATE TABLE history (id INTEGER, day INTEGER, samples BLOB NOT NULL, PRIMARY KEY (id, day)) " +
  "WITHOUT ROWID",
  `PRAGMA user_version = ${VALUES_LAYOUT}`,
];

/** A row of `history` then has at most 840 bytes, and needs no overflow page. */
const HISTORY = { stepMs: 3_600_000, max: 64 };

/** Reads the log, one row at a time. */
export function* readChanges(store: Store): Generator<SavedValues> {
  for (const { number } of store.query("SELECT number FROM change ORDER BY number")) {
    const [row] = store.query("SELECT data FROM change WHERE number = ?", number!);
    yield decodeMessage(readBlob(row?.data), { codec: SAVED_VALUES, what: "the saved values" });
  }
}

/** Appends to the log, and deletes the history of the dropped values. Returns the size of the row. */
export function writeChange(store: Store, change: SavedValues): number {
  const data = encodeMessage(SAVED_VALUES, change);
  store.run("INSERT INTO change (data) VALUES (?)", data);
  for (const id of change.droppedIds) store.run("DELETE FROM history WHERE id = ?", id);
  return data.length;
}

/** Empties the log, and adds the new samples of each value to its history. */
export function compact(store: Store, values: readonly ValueSeries[], nowMs: number): void {
  store.run("DELETE FROM change");
  for (const { id, series } of values) {
    store.run("DELETE FROM history WHERE id = ? AND day < ?", id, findDay(nowMs - RETENTION_MS));
    const [row] = store.query(
      "SELECT samples FROM history WHERE id = ? ORDER BY day DESC LIMIT 1",
      id,
    );
    const last = row === undefined ? [] : unpackSamples(readBlob(row.samples));
    const added = series.list(Math.max((last.at(-1)?.atMs ?? 0) + 1, nowMs - RETENTION_MS));
    if (added.length === 0) continue;
    for (const [day, samples] of Map.groupBy([...last, ...added], ({ atMs }) => findDay(atMs))) {
      const kept = downsample(samples, { ...HISTORY, isCounter: series.isCounter });
      store.run("INSERT OR REPLACE INTO history VALUES (?, ?, ?)", id, day, packSamples(kept));
    }
  }
}

/** The history of a value from `fromMs` on. */
export function readHistory(store: Store, id: number, fromMs: number): Sample[] {
  const sql = "SELECT samples FROM history WHERE id = ? AND day >= ? ORDER BY day";
  return store.query(sql, id, findDay(fromMs))
    .flatMap(({ samples }) => unpackSamples(readBlob(samples)))
    .filter(({ atMs }) => atMs >= fromMs);
}

function findDay(timeMs: number): number {
  return Math.floor(timeMs / DAY_MS);
}

function readBlob(value: StoreValue | undefined): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw malformed("a row", "bytes");
}
