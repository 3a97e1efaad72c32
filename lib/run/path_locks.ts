/**
 * Keeps the writing of a folder apart from all other copies and repairs into it, or into a folder around
 * it. Paths are compared without their links, so their spelling does not matter.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../base/limits.ts";
import { isWithin } from "../base/paths.ts";
import { readCopy } from "../checks/copy_script.ts";
import { findRepair } from "../checks/repairs/registry.ts";
import type { WrittenPath } from "../checks/repairs/repair.ts";
import type { Check } from "../model/check.ts";
import type { Host } from "../runtime/host.ts";
import { onAbort, within } from "../runtime/on_abort.ts";
import type { Timers } from "../runtime/runtime.ts";

/** The interest of one check in its path, from before it first runs until it is decided. */
export interface PathClaim extends Disposable {
  /** Whether a change that may concern the path has ended since the claim was made. */
  readonly isStale: boolean;
  /** Waits for the claims that were acquired earlier and overlap; false if `signal` aborts first. */
  acquire(signal: AbortSignal): Promise<boolean>;
}

/** Options of `PathLocks`. */
export interface PathLocksOptions {
  readonly host: Pick<Host, "realPath">;
  readonly timers: Timers;
}

interface Claim extends WrittenPath {
  readonly ended: PromiseWithResolvers<void>;
  isStale: boolean;
  realPath?: Promise<string>;
}

/** The claims of one node. */
export class PathLocks {
  readonly #options: PathLocksOptions;
  readonly #claims = new Set<Claim>();
  /** Those that write or wait for it, in order. */
  readonly #queue = new Set<Claim>();

  constructor(options: PathLocksOptions) {
    this.#options = options;
  }

  /** Claims what a valid check writes; undefined if it writes no file or folder. */
  claim(check: Check): PathClaim | undefined {
    const written = findWrittenPath(check);
    if (written === undefined) return undefined;
    const claim: Claim = { ...written, ended: Promise.withResolvers(), isStale: false };
    this.#claims.add(claim);
    return {
      get isStale() {
        return claim.isStale;
      },
      acquire: (signal) => this.#acquire(claim, signal),
      [Symbol.dispose]: () => {
        this.#claims.delete(claim);
        if (!this.#queue.delete(claim)) return;
        for (const other of this.#claims) other.isStale ||= mayConflict(claim, other);
        claim.ended.resolve();
      },
    };
  }

  async #acquire(claim: Claim, signal: AbortSignal): Promise<boolean> {
    const earlier = [...this.#queue].filter((other) => mayConflict(claim, other));
    this.#queue.add(claim);
    if (earlier.length === 0 || signal.aborted) return !signal.aborted;
    const aborted = Promise.withResolvers<void>();
    const forget = onAbort(signal, aborted.resolve);
    const free = Promise.all(earlier.map(async (other) => {
      const [a, b] = await Promise.all([this.#resolve(claim), this.#resolve(other)]);
      if (isWithin(a, b) || isWithin(b, a)) await other.ended.promise;
    }));
    await Promise.race([free, aborted.promise]);
    forget();
    return !signal.aborted;
  }

  /** If the file system does not answer, the path counts as it is written. */
  #resolve(claim: Claim): Promise<string> {
    const { host, timers } = this.#options;
    const names = claim.path.split("/").filter((name) => name !== "" && name !== ".");
    const join = (top: string, rest: readonly string[]) =>
      [top.replace(/\/$/, ""), ...rest].join("/") || "/";
    const find = async () => {
      for (let count = names.length; count > 0; count--) {
        const real = await host.realPath(join("", names.slice(0, count))).catch(() => undefined);
        if (real !== undefined) return join(real, names.slice(count));
      }
      return join("", names);
    };
    const findInTime = async () => {
      const found = find();
      return await within(found, CHECK_TIMEOUT_MS, timers) ? found : join("", names);
    };
    return claim.realPath ??= findInTime();
  }
}

/** Two files need no lock, since each is put in place by one rename. */
function mayConflict(a: WrittenPath, b: WrittenPath): boolean {
  return a.isFolder || b.isFolder;
}

function findWrittenPath(check: Check): WrittenPath | undefined {
  const copy = readCopy(check);
  if (copy === undefined) return findRepair(check)?.writes?.(check.fields);
  // If the destination is a file, this path is still within all folders that hold it.
  return { path: `${copy.destination}/${copy.name}`, isFolder: false };
}
