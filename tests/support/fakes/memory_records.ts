/**
 * Durable records in memory, for the parts that keep their state in `OpenRecords`.
 * @module
 */
import { StoreError } from "../../../lib/base/errors.ts";
import type { KeyRange, OpenRecords } from "../../../lib/runtime/records.ts";

/** One disk. Construct a part again with the same `open` to restart it. */
export class MemoryRecords {
  readonly #collections = new Map<string, Map<string, Uint8Array>>();
  /** While true, each write fails. */
  isFull = false;

  readonly open: OpenRecords = (name) => {
    const values = this.#collections.get(name) ?? new Map<string, Uint8Array>();
    this.#collections.set(name, values);
    const keysIn = ({ from = "", before }: KeyRange) =>
      [...values.keys()].filter((key) => key >= from && (!before || key < before)).sort();
    return {
      list: ({ limit, reverse, ...range } = {}) =>
        (reverse ? keysIn(range).reverse() : keysIn(range)).slice(0, limit)
          .map((key) => [key, values.get(key)!]),
      put: (key, value) => this.#write(() => value ? values.set(key, value) : values.delete(key)),
      deleteRange: (range) => this.#write(() => keysIn(range).forEach((key) => values.delete(key))),
    };
  };

  #write(change: () => void): Promise<StoreError | undefined> {
    if (this.isFull) return Promise.resolve(new StoreError("the disk is full"));
    change();
    return Promise.resolve(undefined);
  }
}
