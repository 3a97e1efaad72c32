/**
 * Records in memory whose disk can be full, for the parts that keep their state in `OpenRecords`.
 * @module
 */
import { StoreError } from "../../../lib/base/errors.ts";
import { memoryRecords } from "../../../lib/daemon/journal/records.ts";
import type { OpenRecords } from "../../../lib/base/platform/records.ts";

/** One disk. Construct a part again with the same `open` to restart it. */
export class MemoryRecords {
  readonly #open = memoryRecords();
  /** While true, each `put` fails. */
  isFull = false;

  readonly open: OpenRecords = (name) => {
    const records = this.#open(name);
    const refuse = () => Promise.resolve(new StoreError("the disk is full"));
    return { ...records, put: (key, value) => this.isFull ? refuse() : records.put(key, value) };
  };
}
