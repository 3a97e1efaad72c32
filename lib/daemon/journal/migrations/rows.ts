/**
 * Reads and rewrites the MessagePack values in the columns of the journal, for migrations.
 * @module
 */
import {
  type Codec,
  decodeMessage,
  encodeMessage,
  malformed,
  type ValueType,
} from "../../../base/msgpack_codec.ts";
import type { Store, StoreValue } from "../../../base/platform/runtime.ts";
import { bytesOf, numberOf } from "../columns.ts";

/** An array of any values. */
const ARRAY: Codec<ValueType[]> = {
  encode: (values) => values,
  decode: (value, at) => {
    if (!Array.isArray(value)) throw malformed(at, "an array");
    return value;
  },
};

/** The values of an array. Raises `WireError` if it is something else. */
export function arrayOf(value: unknown): ValueType[] {
  return ARRAY.decode(value, "a part of a row");
}

/** Decodes the bytes of an array. Raises `WireError`. */
export function unpack(bytes: unknown): ValueType[] {
  return decodeMessage(bytesOf(bytes as StoreValue), { codec: ARRAY, what: "a row" });
}

/** Encodes an array; `undefined` becomes nil. */
export function pack(values: readonly (ValueType | undefined)[]): Uint8Array {
  return encodeMessage(ARRAY, values as ValueType[]);
}

/** Replaces each value of a column that is not null. Only one row is in memory at a time. */
export function rewrite(
  store: Store,
  table: string,
  column: string,
  convert: (bytes: Uint8Array, row: Record<string, StoreValue>) => Uint8Array,
): void {
  const next = `SELECT rowid AS row_id, * FROM ${table}
    WHERE rowid > ? AND ${column} IS NOT NULL ORDER BY rowid LIMIT 1`;
  for (let last = -1;;) {
    const [row] = store.query(next, last);
    if (row === undefined) return;
    last = numberOf(row.row_id);
    const value = convert(bytesOf(row[column]), row);
    store.run(`UPDATE ${table} SET ${column} = ? WHERE rowid = ?`, value, last);
  }
}
