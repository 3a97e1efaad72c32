/**
 * Measures a YAML file with its aliases expanded, without expanding them: a small file can describe
 * billions of values.
 * @module
 */
import { type Event, EVENT_ID } from "../../std/yaml.ts";

/** The size of a value with all that it holds. */
export interface Size {
  /** Without keys. */
  values: number;
  /** Characters of all texts, keys included. */
  length: number;
  /** Levels of collections. */
  depth: number;
}

/** A collection whose end has not been read. */
interface Open {
  readonly index: number;
  readonly size: Size;
  entries: number;
}

/** The size of all documents. `anchored` has the index of each alias's value, by its own index. */
export function expandedSize(
  events: readonly Event[],
  anchored: ReadonlyMap<number, number>,
): Size {
  const total: Open = { index: -1, size: { values: 0, length: 0, depth: 0 }, entries: 0 };
  const open = [total];
  const sizes = new Map<number, Size>();
  const targets = new Set(anchored.values());
  const add = (index: number, size: Size) => {
    if (targets.has(index)) sizes.set(index, size);
    const outer = open.at(-1)!;
    const isKey = events[outer.index]?.type === EVENT_ID.MAPPING && outer.entries++ % 2 === 0;
    outer.size.values += size.values - (isKey ? 1 : 0);
    outer.size.length += size.length;
    outer.size.depth = Math.max(outer.size.depth, size.depth);
  };
  for (const [index, event] of events.entries()) {
    if (event.type === EVENT_ID.SCALAR) {
      add(index, { values: 1, length: event.valueEnd - event.valueStart, depth: 0 });
    } else if (event.type === EVENT_ID.ALIAS) {
      // A value without a size is still open: it holds its own alias.
      add(index, sizes.get(anchored.get(index)!) ?? { values: 1, length: 0, depth: Infinity });
    } else if (event.type === EVENT_ID.POP) {
      const { index: start, size } = open.pop()!;
      const own = events[start]?.type === EVENT_ID.DOCUMENT ? 0 : 1;
      add(start, { ...size, values: size.values + own, depth: size.depth + own });
    } else {
      open.push({ index, size: { values: 0, length: 0, depth: 0 }, entries: 0 });
    }
  }
  return total.size;
}
