/**
 * Opens the durable state of a node: its journal and its known members.
 * @module
 */
import { actionId } from "../../model/check.ts";
import { StoreError, WireError } from "../../base/errors.ts";
import type { RestoredState } from "../../gossip/batches/types.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type {
  Clock,
  Log,
  Machine,
  NodeDirectories,
  Store,
  Timers,
} from "../../base/platform/runtime.ts";
import { type NodePlace, StateClaim } from "./claim_state.ts";
import type { Batch } from "../../model/batch.ts";
import type { FormerName } from "./node_identity.ts";
import { type BatchStore, MemoryBatchStore } from "./batch_store.ts";
import { type Commit, TimedStore } from "./timed_store.ts";
import type { ResumableRun } from "./interrupted.ts";
import { type EndActions, Journal } from "./journal.ts";
import { KnownMembers } from "./known_members.ts";
import { migrate } from "./migrations/migrate.ts";
import { memoryRecords, storedRecords } from "./records.ts";
import { JOURNAL_SCHEMA, LAYOUT_VERSION } from "./schema.ts";
import { bringBack, isInUse, listAside, setAside } from "./set_aside.ts";

/** The state of one node. */
export interface LocalState {
  /** Batches and the reports of this node. */
  readonly batches: BatchStore;
  /** The durable state of all other modules. */
  readonly records: OpenRecords;
  /**
   * Returns the initial state of dissemination, and can be called only once. Retaining that state here would
   * keep its batches and results in memory after they expire. Absent without a state directory.
   */
  readonly takeRestored?: () => RestoredState | undefined;
  /** The batches whose detached actions may still run; absent without a state directory. */
  readonly resumable?: readonly ResumableRun[];
  /** The batches that were waiting for earlier ones; absent without a state directory. */
  readonly queued?: readonly Batch[];
  /** Members from before the restart; absent without a state directory. */
  readonly known?: KnownMembers;
  /** Whether an earlier session has left any state. */
  readonly wasInUse?: boolean;
  /** Names that this node had before; empty without a state directory. */
  readonly formerNames: readonly FormerName[];
  /** Adds a function that is called after each commit; absent without a state directory. */
  readonly watchCommits?: (watcher: (commit: Commit) => void) => void;
  /** Writes all waiting changes and releases the lock of the store. */
  close(): Promise<void>;
}

/** The runtime interfaces that the state of a node needs. */
export interface StateRuntime {
  /** For the ages of batches and members. */
  readonly clock: Clock;
  /** Delays writes. */
  readonly timers: Timers;
  /** For write errors. */
  readonly log: Log;
  /**
   * Opens and locks the durable store of the node `name`, and creates the tables of a new one by
   * `schema`; undefined without a state directory. Raises `StoreError`, also if its layout is later
   * than `maxLayout`.
   */
  readonly openStore: (
    options: { name: string; schema: readonly string[]; maxLayout?: number },
  ) => Store | undefined;
  /** The directories of all nodes of this machine; undefined without a state directory. */
  readonly nodeDirectories?: NodeDirectories | undefined;
  /** This machine. Default: nothing is known of it. */
  readonly machine?: Machine;
  /**
   * Ends the remaining processes of actions that an earlier session has started. It blocks until they have
   * ended. Returns the processes that could not be ended, by action id. By default, none are assumed to
   * remain.
   */
  readonly endActions?: (ids: readonly string[]) => ReadonlyMap<string, string>;
  /** Whether a process that an action has started still runs, or may. Never rejects. By default, none does. */
  readonly isActionAlive?: (id: string) => Promise<boolean>;
}

/** The cluster states in a store, from which one can be chosen before it is read. */
export interface StateChoice {
  /** The records of the present state. */
  readonly records: OpenRecords;
  /** Whether there is a present state. */
  readonly isInUse: boolean;
  /** The ids of the clusters whose state is set aside. */
  readonly aside: readonly string[];
  /**
   * Sets the current state aside under the id `present`. If `wanted` is given, restores the newest state of
   * that cluster. Raises `StoreError`, in which case nothing has changed.
   */
  exchange(ids: { readonly present: string | undefined; readonly wanted?: string }): void;
}

export interface OpenStateOptions {
  /** Name of the node. */
  readonly name: string;
  /** Where the node is, to recognize its state. Default: it is not checked. */
  readonly place?: NodePlace;
  /** How long the membership keeps a failed member. */
  readonly failedKeptMs?: number | undefined;
  /** Called before the state is read, if there is a state directory. */
  readonly choose?: (choice: StateChoice) => void;
  readonly runtime: StateRuntime;
}

/**
 * Opens the state of a node: in the store, or in memory without a state directory. Raises
 * `StoreError`, `IdentityError` and `UsageError`; nothing is then left open.
 */
export function openState(options: OpenStateOptions): LocalState {
  const { name, runtime } = options;
  const claim = claimOf(options);
  claim?.prepare();
  const store = runtime.openStore({ name, schema: JOURNAL_SCHEMA, maxLayout: LAYOUT_VERSION });
  if (store === undefined) {
    runtime.log.write(
      "warn",
      "state_not_kept",
      "the state is in memory only (-state-dir none): after a restart, this node skips the commands " +
        "that it has missed, results that were not acknowledged are lost, and -peers is needed to rejoin",
    );
    const batches = new MemoryBatchStore(runtime);
    return {
      batches,
      records: memoryRecords(),
      formerNames: [],
      close: () => Promise.resolve(batches.close()),
    };
  }
  try {
    const from = migrate(store);
    if (from !== LAYOUT_VERSION) {
      const text = "migrated the state of an earlier version, which cannot open it any more";
      runtime.log.write("info", "state_migrated", text, { from, to: LAYOUT_VERSION });
    }
    const wallMs = runtime.clock.wallMs();
    const formerNames = claim?.complete(store, { wallMs }) ?? [];
    const names = [name, ...formerNames.map((former) => former.name)];
    const endActions = endActionsOf(names, runtime);
    options.choose?.(choiceIn(store));
    const wasInUse = isInUse(store);
    const timed = new TimedStore(store, runtime.clock);
    return {
      ...stateIn(timed, { ...options, endActions }),
      formerNames,
      wasInUse,
      watchCommits: (watcher) => timed.watch(watcher),
    };
  } catch (error) {
    void store.close();
    if (!(error instanceof WireError)) throw error;
    throw new StoreError(
      `this version cannot read the state of node ${JSON.stringify(name)} (${error.message}); ` +
        "use the version that wrote it, or move the directory away: this node then joins as a " +
        "new member",
      { cause: error },
    );
  }
}

function choiceIn(store: Store): StateChoice {
  const aside = listAside(store);
  return {
    records: storedRecords(store).open,
    isInUse: isInUse(store),
    aside: aside.map(({ id }) => id),
    exchange: ({ present = "", wanted }) =>
      store.transaction(() => {
        setAside(store, present);
        const found = aside.findLast(({ id }) => id === wanted);
        if (found !== undefined) bringBack(store, found.name);
      }),
  };
}

function claimOf({ name, place, runtime }: OpenStateOptions): StateClaim | undefined {
  const { nodeDirectories: directories, machine = {}, log } = runtime;
  if (place === undefined || directories === undefined) return undefined;
  // The stores of other nodes are not migrated: the claim reads only the ids of their batches.
  const openStore = (node: string): Store => {
    const store = runtime.openStore({ name: node, schema: JOURNAL_SCHEMA });
    if (store === undefined) throw new StoreError("there is no state directory");
    return store;
  };
  return new StateClaim({ name, place, machine, directories, log, openStore });
}

/** Ends actions that the node started, also under a name that it had before. */
function endActionsOf(names: readonly string[], { endActions }: StateRuntime): EndActions {
  return (batchId, checks) => {
    const ids = new Map(
      checks.flatMap((check) => names.map((node) => [actionId({ node, batchId, check }), check])),
    );
    const survivors = endActions?.([...ids.keys()]) ?? new Map<string, string>();
    return new Map(Array.from(survivors, ([id, text]) => [ids.get(id) ?? id, text]));
  };
}

function stateIn(
  store: Store,
  { name, runtime, endActions, failedKeptMs }: OpenStateOptions & {
    readonly endActions: EndActions;
  },
): Omit<LocalState, "formerNames"> {
  const { clock, timers, log, machine } = runtime;
  const journal = new Journal({ store, clock, timers, log, endActions, bootId: machine?.bootId });
  const restored = [journal.restored()];
  const { runningTime } = journal;
  const known = new KnownMembers({ store, runningTime, timers, log, self: name, failedKeptMs });
  if (journal.interrupted > 0) {
    log.write(
      "warn",
      "batches_interrupted",
      "batches were running when the node went down: they are not run again, and are reported as " +
        "interrupted",
      { batches: journal.interrupted },
    );
  }
  const records = storedRecords(store);
  const close = () => {
    records.close();
    known.close();
    journal.close();
    return store.close();
  };
  const takeRestored = () => restored.pop();
  return {
    batches: journal,
    records: records.open,
    takeRestored,
    resumable: journal.resumable,
    queued: journal.queued,
    known,
    close,
  };
}
