/**
 * Decides whether a node serves a file. A fetch has the same requirements as `gcheck run cat`: a valid
 * signature, a cluster key, permission by the policy for commands, and an entry in the audit log. A fetched
 * file cannot be redacted, so the daemon's own files are refused, except for its logs.
 * @module
 */
import { quoteWord } from "../../base/quote.ts";
import { Confinement } from "../../checks/confined_host.ts";
import type { Batch } from "../../model/batch.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import type { ReadSmallFiles } from "../../base/platform/folders.ts";
import type { Host } from "../../base/platform/host.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { Trust } from "../security/trust.ts";
import type { ReadableFiles } from "./archive_reader.ts";

export interface FetchAccessOptions {
  readonly trust: Pick<Trust, "admit" | "signerOf" | "fetchRefusal">;
  readonly host: Host;
  /** The absolute paths of the daemon's keys, tokens, configuration, secrets and state. */
  readonly ownPaths: () => readonly string[];
  /** The daemon's logs. They and their rotated copies may be fetched, although they are among `ownPaths`. */
  readonly logs: readonly (string | undefined)[];
  /** This node. */
  readonly self: () => TargetedMember;
  /** The signed orders that were served, until they expire. */
  readonly served: Records;
  readonly clock: Clock;
  readonly readSmallFiles?: ReadSmallFiles | undefined;
}

/** Decides on the fetches of one node. */
export class FetchAccess {
  readonly #options: FetchAccessOptions;
  /** The keys that are being written to `served`. */
  readonly #storing = new Set<string>();

  constructor(options: FetchAccessOptions) {
    this.#options = options;
  }

  /**
   * Returns why an order is refused, or undefined if its file may be read. A signed order is accepted only
   * once. `caller` is undefined for this node's own client. Rejects with `StoreError`.
   */
  async refusal(order: Batch, path: string, caller?: string): Promise<string | undefined> {
    const { trust, self } = this.#options;
    const distrust = trust.admit(order);
    if (distrust !== undefined) return distrust.toOrigin ?? distrust.reason;
    if (caller !== undefined && caller !== order.origin.name) {
      return "the order was issued by another node";
    }
    if (!matchesTarget(order.target, self())) return "this node is not in the target";
    const refusal = trust.fetchRefusal(`gcheck fetch ${quoteWord(path)}`, caller === undefined);
    if (refusal !== undefined || trust.signerOf(order) === undefined) return refusal;
    return await this.#useOnce(order) ? undefined : "this node has served the signed order before";
  }

  /** The files for one transfer. */
  startReading(): ReadableFiles {
    const { logs, host, ownPaths, clock, readSmallFiles } = this.#options;
    const confinement = new Confinement(host, ownPaths, clock);
    const confined = confinement.hostFor(["/"]);
    const isLog = (path: string) => logs.includes(path.replace(/\.\d+$/, ""));
    return {
      hostFor: (path) => isLog(path) ? host : confined,
      locate: async (path, call) =>
        isLog(path)
          ? { status: await host.fileStatus(path, call) }
          : await confinement.locate(path, call),
      readSmallFiles,
    };
  }

  /** Records an order durably, to prevent a replay. Returns false if it was already recorded. */
  async #useOnce({ id, expiresAtMs }: Batch): Promise<boolean> {
    const { served, clock } = this.#options;
    const key = `${sortable(expiresAtMs || Number.MAX_SAFE_INTEGER)} ${id}`;
    if (this.#storing.has(key) || readRecord(served, key) !== undefined) return false;
    this.#storing.add(key);
    void served.deleteRange({ before: sortable(Math.floor(clock.wallMs())) });
    const error = await served.put(key, Uint8Array.of(1));
    this.#storing.delete(key);
    if (error !== undefined) throw error;
    return true;
  }
}

function sortable(timeMs: number): string {
  return String(timeMs).padStart(16, "0");
}
