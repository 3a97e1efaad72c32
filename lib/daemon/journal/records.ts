/**
 * Collections of records, in the table `record` of the store or, without a state directory, in memory.
 * @module
 */
import { StoreError } from "../../base/errors.ts";
import type { KeyRange, OpenRecords, Records, WriteOptions } from "../../base/platform/records.ts";
import type { Store } from "../../base/platform/runtime.ts";
import { bytesOf, textOf } from "./columns.ts";

/** Sorts after every key. */
const LAST_KEY = "\u{10ffff}";
const IN_RANGE = "collection = ? AND key >= ? AND key < ?";

/** The records of a store. After `close` nothing is written, and each change resolves with an error. */
export function storedRecords(store: Store): { open: OpenRecords; close(): void } {
  let closed = false;
  const commit = async (write: () => void, { lazy = false, essential }: WriteOptions = {}) => {
    if (closed) return new StoreError("the state of this node is closed");
    const [error] = await store.commit([write], {
      lazy,
      ...essential && { essential: new Set([write]) },
    });
    return error;
  };
  const open = (collection: string): Records => ({
    list({ from = "", before = LAST_KEY, limit = -1, reverse = false } = {}) {
      const order = `ORDER BY key ${reverse ? "DESC" : "ASC"} LIMIT ?`;
      const sql = `SELECT key, value FROM record WHERE ${IN_RANGE} ${order}`;
      const rows = store.query(sql, collection, from, before, limit);
      return rows.map(({ key, value }) => [textOf(key), bytesOf(value)]);
    },
    put: (key, value, options) =>
      commit(() => {
        if (value === undefined) {
          store.run("DELETE FROM record WHERE collection = ? AND key = ?", collection, key);
        } else store.run("INSERT OR REPLACE INTO record VALUES (?, ?, ?)", collection, key, value);
      }, options),
    deleteRange: ({ from = "", before = LAST_KEY }) =>
      commit(
        () => store.run(`DELETE FROM record WHERE ${IN_RANGE}`, collection, from, before),
        { lazy: true },
      ),
  });
  return {
    open,
    close: () => {
      closed = true;
    },
  };
}

/** Records that last as long as the returned function. */
export function memoryRecords(): OpenRecords {
  const collections = new Map<string, Map<string, Uint8Array>>();
  return (collection) => {
    const values = collections.get(collection) ?? new Map<string, Uint8Array>();
    collections.set(collection, values);
    const within = ({ from = "", before = LAST_KEY }: KeyRange) =>
      [...values].filter(([key]) => key >= from && key < before);
    return {
      list({ limit = Infinity, reverse = false, ...range } = {}) {
        const sorted = within(range).sort(([a], [b]) => a < b ? -1 : 1);
        return (reverse ? sorted.reverse() : sorted).slice(0, limit);
      },
      put(key, value) {
        if (value === undefined) values.delete(key);
        else values.set(key, value);
        return Promise.resolve(undefined);
      },
      deleteRange(range) {
        for (const [key] of within(range)) values.delete(key);
        return Promise.resolve(undefined);
      },
    };
  };
}
