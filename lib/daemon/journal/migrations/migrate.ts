/**
 * Migrates the journal of an earlier version to the present layout, one step for each layout.
 *
 * To change a table or the encoding of a row: change `schema.ts`, raise `LAYOUT_VERSION` there, and
 * append a step here. A step reads and writes the rows as they were in its two layouts, so it uses
 * none of the codecs of `lib/model`, which change. It never changes after its release.
 * @module
 */
import { StoreError, WireError } from "../../../base/errors.ts";
import type { Store } from "../../../base/platform/runtime.ts";
import { numberOf } from "../columns.ts";
import { LAYOUT_VERSION } from "../schema.ts";
import { toLayout2 } from "./layout_2.ts";
import { toLayout3 } from "./layout_3.ts";
import { toLayout4 } from "./layout_4.ts";
import { toLayout5 } from "./layout_5.ts";
import { toLayout6 } from "./layout_6.ts";
import { toLayout7 } from "./layout_7.ts";

/** The steps, by the layout that each writes. */
const STEPS: Readonly<Record<number, (store: Store) => void>> = {
  2: toLayout2,
  3: toLayout3,
  4: toLayout4,
  5: toLayout5,
  6: toLayout6,
  7: toLayout7,
};

/**
 * Migrates a store and returns the layout that it had. All steps are one transaction: after a crash
 * or an error the store is as the earlier version left it. Raises `StoreError`, and `WireError` on a
 * row that the earlier version could not have read either.
 */
export function migrate(store: Store): number {
  const recorded = numberOf(store.query("PRAGMA user_version")[0]?.user_version);
  if (recorded === LAYOUT_VERSION) return recorded;
  const found = recorded === 0 ? unrecordedLayout(store) : recorded;
  try {
    store.transaction(() => {
      for (let layout = found + 1; layout <= LAYOUT_VERSION; layout++) stepTo(layout)(store);
      store.run(`PRAGMA user_version = ${LAYOUT_VERSION}`);
    });
  } catch (cause) {
    if (!(cause instanceof StoreError)) throw cause;
    throw new StoreError(
      `cannot migrate the state from layout ${found} to ${LAYOUT_VERSION}, and left it as it was: ` +
        cause.message,
      { cause },
    );
  }
  // Frees the space of the log, and shows the new layout in the header of the database.
  store.query("PRAGMA wal_checkpoint(TRUNCATE)");
  return found;
}

function stepTo(layout: number): (store: Store) => void {
  const step = STEPS[layout];
  if (step !== undefined) return step;
  throw new WireError("bad_version", `no migration from layout ${layout - 1} to ${layout}`);
}

/** Up to 0.1.0 a daemon that was killed in its first start left tables without a layout version. */
function unrecordedLayout(store: Store): number {
  const columns = store.query("SELECT name FROM pragma_table_info('batch')");
  return columns.some(({ name }) => name === "running_ms") ? 6 : 1;
}
