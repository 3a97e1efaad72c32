/**
 * Claims the state of a node at its start: finds the state of a machine that was renamed, and refuses
 * state that was written on another machine.
 * @module
 */
import { formatAddress } from "../../base/address.ts";
import { IdentityError, StoreError } from "../../base/errors.ts";
import type {
  Address,
  Log,
  Machine,
  NodeDirectories,
  NodeDirectory,
  Store,
} from "../../base/platform/runtime.ts";
import {
  formatIdentity,
  type FormerName,
  kinship,
  type NodeIdentity,
  parseIdentity,
} from "./node_identity.ts";
import { importSeen, renameNode, takeOverChanges } from "./rename_node.ts";

/** What a node knows of itself when it starts. */
export interface NodePlace {
  /** Where it listens for other nodes. */
  readonly listen: Address;
  /** Where other nodes reach it. */
  readonly address: Address;
  /** Whether the operator has allowed using the state of another machine here (`-state-moved`). */
  readonly stateMoved: boolean;
}

export interface StateClaimOptions {
  readonly name: string;
  readonly place: NodePlace;
  readonly machine: Machine;
  readonly directories: NodeDirectories;
  readonly log: Log;
  /** Opens and locks the store of a node of this state directory. Raises `StoreError`. */
  readonly openStore: (name: string) => Store;
}

/** Claims the state of one node. Call `prepare`, then open the store, and then call `complete`. */
export class StateClaim {
  readonly #options: StateClaimOptions;
  readonly #identity: NodeIdentity;
  /**
   * The other nodes of this machine that are not running. Their batches do not run here again, and this node
   * takes over their unfinished changes.
   */
  readonly #dormant: string[] = [];

  constructor(options: StateClaimOptions) {
    const { name, place, machine } = options;
    this.#options = options;
    this.#identity = {
      name,
      listen: formatAddress(place.listen),
      address: formatAddress(place.address),
      ...machine,
      formerNames: [],
    };
  }

  /**
   * Checks who owns the state, and detects a renamed node. If this node has no directory, and a stopped node
   * with another name listened at the same address on this machine, that node's directory is renamed for this
   * node. Raises `StoreError`, or `IdentityError` if the state was written on another machine.
   */
  prepare(): void {
    const { name, directories, place, log } = this.#options;
    const own = directories.find(name);
    // Without an identity, the first start may have ended before its claim was complete.
    if (own?.identity === undefined) return this.#searchOthers({ mayRename: own === undefined });
    const recorded = parseIdentity(own.identity, own);
    const found = kinship(recorded, this.#in(own));
    if (found === "same") return;
    if (found === "unknown") {
      if (recorded.machineId !== undefined && recorded.machineId === this.#identity.machineId) {
        return;
      }
      const text = "nothing proves that this machine wrote the state that it uses";
      return log.write("warn", "state_unproven", text, { directory: own.path });
    }
    const text = `state directory ${own.path} ${found.reason}`;
    if (place.stateMoved) return log.write("warn", "state_moved", `${text} (-state-moved)`);
    throw new IdentityError(
      `${text}; if it was moved here and the original is not used any more, give -state-moved once; ` +
        "else delete it, and this machine starts as a new node",
    );
  }

  /**
   * Completes the claim in the opened store of this node, and records its identity. Returns the names
   * that the node had before. Raises `StoreError` and `WireError`.
   */
  complete(store: Store, { wallMs }: { wallMs: number }): readonly FormerName[] {
    const { name, directories, log, openStore } = this.#options;
    const own = directories.find(name);
    const recorded = own?.identity === undefined ? undefined : parseIdentity(own.identity, own);
    const formerNames = (recorded?.formerNames ?? []).filter((former) => former.name !== name);
    if (own !== undefined && recorded !== undefined && recorded.name !== name) {
      renameNode(store, { from: recorded.name, to: name });
      formerNames.push({ name: recorded.name, address: recorded.address, renamedWallMs: wallMs });
      log.write("info", "node_renamed", "this node was renamed; it keeps its state", {
        from: recorded.name,
        to: name,
      });
    }
    for (const other of this.#dormant) {
      withStore(openStore, other, (from) => this.#inherit(store, from, other));
    }
    const identity = own === undefined ? this.#identity : this.#in(own);
    const text = formatIdentity({ ...identity, formerNames });
    try {
      if (own?.identity !== text) directories.writeIdentity(name, text);
    } catch (error) {
      // Only warn: each boot changes the identity, and a node must be able to start on a full disk. The next
      // start finds the earlier identity, and repeats these steps.
      if (!(error instanceof StoreError) || recorded === undefined) throw error;
      log.write("warn", "identity_not_written", error.message);
    }
    return formerNames;
  }

  /** Imports the state that belongs to the machine from the store of a stopped node. */
  #inherit(store: Store, from: Store, node: string): void {
    const { name, directories, log } = this.#options;
    const batches = importSeen(store, from);
    if (batches > 0) {
      const text = "batches that another node of this machine ran do not run here again";
      log.write("info", "batches_known", text, { node, batches });
    }
    const move = () => directories.moveKeptFiles({ from: node, to: name });
    if (takeOverChanges(store, from, move) > 0) {
      const text = "took over the unfinished changes of another node of this machine";
      log.write("info", "changes_taken_over", text, { node });
    }
  }

  #searchOthers({ mayRename }: { readonly mayRename: boolean }): void {
    const { name, directories, log, openStore } = this.#options;
    for (const directory of directories.list()) {
      const recorded = parseIdentity(directory.identity ?? "", directory);
      const found = kinship(recorded, this.#in(directory));
      if (typeof found !== "string") {
        const text = `the state of node ${JSON.stringify(recorded.name)} is not used: it ` +
          found.reason;
        log.write("warn", "state_not_used", text, { directory: directory.path });
        continue;
      }
      // A node that runs has locked its store.
      if (withStore(openStore, recorded.name, () => true) === undefined) continue;
      if (mayRename && found === "same" && recorded.listen === this.#identity.listen) {
        return directories.rename(directory, name);
      }
      this.#dormant.push(recorded.name);
    }
  }

  #in({ inode }: NodeDirectory): NodeIdentity {
    return inode === undefined ? this.#identity : { ...this.#identity, inode };
  }
}

/** Runs `use` on the store of a node; `undefined` if it cannot be opened. */
function withStore<T>(
  open: (name: string) => Store,
  name: string,
  use: (store: Store) => T,
): T | undefined {
  let store: Store | undefined;
  try {
    store = open(name);
    return use(store);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return undefined;
  } finally {
    void store?.close();
  }
}
