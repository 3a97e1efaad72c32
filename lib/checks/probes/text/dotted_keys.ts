/**
 * Finds a key with dots in its name, such as `editor.fontSize`, that a path misses because it reads the dots
 * as separators.
 * @module
 */
import { isObject } from "../../../base/data_formats/json_values.ts";
import type { FieldValue } from "../../../model/check.ts";
import { splitPlainPath } from "./json_path.ts";

/** Describes the dotted key that a path seems to mean, with both ways to write the path. */
export type DescribeDottedKey = (
  path: string,
  options?: {
    /** Whether the path will be created. It is then enough that one of its parents exists with dots. */
    readonly isCreated: boolean;
  },
) => string | undefined;

/** Prepares the search of a document. A key that one of the check's `paths` names correctly is no mistake. */
export function searchDottedKeys(
  document: FieldValue,
  paths: readonly string[],
): DescribeDottedKey {
  const named = new Set(paths.map((path) => JSON.stringify(splitPlainPath(path))));
  return (path, { isCreated } = { isCreated: false }) => {
    const keys = splitPlainPath(path);
    // A bar separates keys too, and shows that the author means separate ones.
    if (keys === undefined || path.replaceAll(/\\./gs, "").includes("|")) return undefined;
    const found = listReadings(document, keys, isCreated)
      .find((reading) => reading.length < keys.length && !named.has(JSON.stringify(reading)));
    if (found === undefined) return undefined;
    return `the file has a key with a dot in its name; write the path as ${
      joinKeys(found, ".")
    }, ` +
      `or as ${joinKeys(keys, "|")} if you mean nested keys`;
  };
}

/** Yields each way to join neighbouring keys so that they lead to a value, or to the object that would get it. */
function* listReadings(
  value: FieldValue,
  keys: readonly string[],
  isCreated: boolean,
): Generator<string[]> {
  if (keys.length === 0) return yield [];
  if (value === null || typeof value !== "object") return;
  for (let count = 1; count <= keys.length; count++) {
    const key = keys.slice(0, count).join(".");
    if (!Object.hasOwn(value, key)) continue;
    const inner = (value as Readonly<Record<string, FieldValue>>)[key]!;
    const rest = keys.slice(count);
    for (const reading of listReadings(inner, rest, isCreated)) yield [key, ...reading];
    const wouldGetTwin = isCreated && count > 1 && isObject(inner);
    if (wouldGetTwin && !hasKeys(value, keys.slice(0, count))) yield [key, ...rest];
  }
}

function hasKeys(value: FieldValue, [key, ...rest]: readonly string[]): boolean {
  if (key === undefined) return true;
  return isObject(value) && Object.hasOwn(value, key) && hasKeys(value[key]!, rest);
}

function joinKeys(keys: readonly string[], separator: string): string {
  return keys.map((key) => key.replaceAll(/[\\.|*?()"]|^[#@]/g, "\\$&")).join(separator);
}
