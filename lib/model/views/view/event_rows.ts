/**
 * Groups the events of the history into rows, for the terminal and the web UI.
 * @module
 */

/** If more checks of a schedule change in the same way at once, they are shown as one row. */
const UNFOLDED_MAX = 8;
/** A repair is never folded, because each has its own output. */
const FOLDED_EVENTS = ["change", "flapping", "held"];

/** What decides the row of an event. */
export interface EventPlace {
  readonly node: string;
  /** All that its row shows except the member, including the time. */
  readonly shown: unknown;
  /** Set if its order matters only among the member's events with the same lane, such as those of one check. */
  readonly lane?: string | undefined;
}

/**
 * Joins the equal events of several members, oldest first. An event joins an earlier row only if its member's
 * events stay in order.
 */
export function groupEvents<T>(
  events: readonly T[],
  place: (event: T) => EventPlace,
): [T, ...T[]][] {
  const rows: [T, ...T[]][] = [];
  const rowOfKey = new Map<string, number>();
  const lastRowOfLane = new Map<string, number>();
  for (const event of events) {
    const { node, shown, lane } = place(event);
    const key = JSON.stringify(shown);
    const ownLane = lane === undefined ? node : `${node} ${lane}`;
    let index = rowOfKey.get(key) ?? -1;
    if (index > (lastRowOfLane.get(ownLane) ?? -1)) {
      rows[index]!.push(event);
    } else {
      index = rows.length;
      rows.push([event]);
    }
    rowOfKey.set(key, index);
    for (const each of [ownLane, node]) {
      lastRowOfLane.set(each, Math.max(index, lastRowOfLane.get(each) ?? -1));
    }
  }
  return rows;
}

/**
 * Folds the rows of many checks into one group, at the place of the first. Every other row is a group by
 * itself. `describe` returns the type of a row's event, and what its folded row would show.
 */
export function foldRows<T>(
  rows: readonly T[],
  describe: (row: T) => { readonly event: string; readonly shown: unknown },
): T[][] {
  const keys = rows.map((row, index) => {
    const { event, shown } = describe(row);
    return FOLDED_EVENTS.includes(event) ? JSON.stringify(shown) : index;
  });
  const groups = Map.groupBy(rows, (_, index) => keys[index]);
  return rows.flatMap((row, index) => {
    const same = groups.get(keys[index])!;
    if (same.length <= UNFOLDED_MAX) return [[row]];
    return same[0] === row ? [same] : [];
  });
}
