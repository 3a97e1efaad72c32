/**
 * The state directories of a simulated machine whose daemon has got a new name and a new port.
 * @module
 */
import { formatIdentity } from "../../../lib/daemon/journal/node_identity.ts";
import type { NodeDirectories, NodeDirectory } from "../../../lib/base/platform/runtime.ts";
import type { MemoryDisk } from "./memory_disk.ts";

const ADDRESS = "127.0.0.1:4000";

/** Has the directory of the old name, and that of the new one once it has an identity. */
export class AbandonedState implements NodeDirectories {
  #own: NodeDirectory | undefined;

  constructor(readonly name: string, readonly disk: MemoryDisk) {}

  find(): NodeDirectory | undefined {
    return this.#own;
  }

  list(): NodeDirectory[] {
    const { name } = this;
    const identity = formatIdentity({ name, listen: ADDRESS, address: ADDRESS, formerNames: [] });
    return [{ path: name, identity }];
  }

  rename(): never {
    throw new Error("a node at another port must not get this directory");
  }

  /** The simulated writers of all names share one directory. */
  moveKeptFiles(): void {}

  writeIdentity(path: string, identity: string): void {
    this.#own = { path, identity };
  }
}
