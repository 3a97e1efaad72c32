/**
 * The interface to a node's durable records: byte strings by key, in named collections.
 * @module
 */
import type { StoreError } from "../errors.ts";

/** A key and its value. */
export type KeyValue = readonly [key: string, value: Uint8Array];

/** Keys from `from` on and before `before`, in the order of their bytes in UTF-8. */
export interface KeyRange {
  readonly from?: string;
  readonly before?: string;
}

/** Which records to list. */
export interface ListOptions extends KeyRange {
  readonly limit?: number;
  /** Whether the last key comes first. */
  readonly reverse?: boolean;
}

/** How a change is written. */
export interface WriteOptions {
  /** Do not wait for the disk: the change survives a crash of the process, but not of the host. */
  readonly lazy?: boolean;
  /** Write it even if the disk is full, to the space that the store has reserved. */
  readonly essential?: boolean;
}

/**
 * One collection of records. The module that owns it must limit its size, and must be able to read the values
 * that earlier releases wrote. Changes are written in the order of the calls, and are visible no later than
 * when they resolve.
 */
export interface Records {
  /** Lists records in the order of their keys. Raises `StoreError`. */
  list(options?: ListOptions): KeyValue[];
  /**
   * Sets a key, or deletes it if the value is `undefined`. Resolves when that is durable, or with
   * the error if it is not.
   */
  put(
    key: string,
    value: Uint8Array | undefined,
    options?: WriteOptions,
  ): Promise<StoreError | undefined>;
  /** Deletes a range of keys, without waiting for the disk. */
  deleteRange(range: KeyRange): Promise<StoreError | undefined>;
}

/** The changes that are still open. They belong to the host, regardless of its name and its cluster. */
export const CHANGE_RECORDS = "run.service_changes";
/** The actions and restarts that are still pending. They belong to the host too. */
export const OWED_RECORDS = "run.owed_actions";

/** Opens the collection with a name. */
export type OpenRecords = (collection: string) => Records;

/** The value of one key; undefined if it is not set. Raises `StoreError`. */
export function readRecord(records: Records, key: string): Uint8Array | undefined {
  const [found, value] = records.list({ from: key, limit: 1 })[0] ?? [];
  return found === key ? value : undefined;
}
