/**
 * Serializes the changes of one path, and the changes of a folder and of the files in it. Symbolic links are
 * resolved first, so different spellings of a path share a lock.
 *
 * A check of a batch first waits for earlier batches, so the change that was sent later wins. Every check
 * then waits for the checks that are writing the path. Neither wait can form a cycle: the first is only for
 * earlier runs, and a check that is writing needs no further lock.
 *
 * The last batch that has set the content of each path is stored, so that a slow roll-out does not overwrite
 * a later batch, even after a restart.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import { count, encodeMessage, oneOf, row, text, tryDecode } from "../../base/msgpack_codec.ts";
import { isWithin } from "../../base/paths.ts";
import type { ManagedPath } from "../repairs/repair.ts";
import type { Host } from "../../base/platform/host.ts";
import { onAbort, within } from "../../base/platform/on_abort.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import type { RunContext } from "./types.ts";
import type { RunName } from "./waits.ts";

/** Maximum number of paths whose last batch is remembered. The oldest are evicted. */
const FINISHED_MAX = 10_000;

/** A `FinishedRequest` as it is stored. The key of the record has its path. */
const STORED_REQUEST = row<{ id: string; rank: number; extent: ManagedPath["extent"] }>({
  id: text({ max: 255 }),
  rank: count(),
  extent: oneOf(["file", "folder"]),
});

/** One check's lock on its path, from the start of its run until the check is decided. */
export interface PathLock extends Disposable {
  /** Updates the path after the values of secrets are filled in. `redacted` has their placeholders. */
  moveTo(managed: ManagedPath, redacted: ManagedPath | undefined): void;
  /** Waits for earlier batches that manage the path. Resolves with false if `signal` aborts first. */
  awaitEarlier(signal: AbortSignal): Promise<boolean>;
  /**
   * Waits for overlapping locks that were acquired earlier. Resolves with false if `signal` aborts first.
   * Requests with the same `owner` do not wait for each other, and must all be acquired in one turn of the
   * event loop.
   */
  acquire(signal: AbortSignal, owner?: object): Promise<boolean>;
  /** After `acquire`: whether a change of the path has ended since the last `awaitEarlier`. */
  readonly isStale: boolean;
  /** Resolves with the id of a later batch that has already set the content of this exact path, if any. */
  findLater(): Promise<string | undefined>;
  /** Records that the path is in the desired state. */
  succeeded(): void;
}

export interface PathLocksOptions {
  readonly host: Pick<Host, "realPath" | "fileStatus">;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Stores the last batch of each path. Absent without a daemon. */
  readonly pathOrder?: Records;
}

/** Called with the run that a request begins to wait for. The result is disposed of after the wait. */
type OnPathWait = (behind: RunName) => Disposable | undefined;

interface RequestedPath {
  managed: ManagedPath;
  realPath?: Promise<string> | undefined;
}

/** The lock request of a batch whose content was already in place, or was written. */
interface FinishedRequest extends RequestedPath {
  readonly id: string;
  readonly rank: number;
  /** Whether an earlier session has stored it. */
  readonly isRestored: boolean;
  /** By the monotonic clock; the start of this session if it is restored. */
  readonly finishedAtMs: number;
}

interface LockRequest extends RequestedPath {
  /** The path without the values of secrets, which must not be stored. */
  redacted: ManagedPath;
  readonly sentAtLocalMs: number | undefined;
  /** The id and the rank of the run. A schedule has no rank. */
  readonly id: string | undefined;
  readonly rank: number | undefined;
  readonly run: RunName;
  readonly onWait: OnPathWait | undefined;
  readonly ended: PromiseWithResolvers<void>;
  /** The changes that have ended since the check ran, and may affect its path. */
  missed: LockRequest[];
  owner?: object;
}

/** The lock requests of one node. */
export class PathLocks {
  readonly #options: PathLocksOptions;
  /** In the order of their runs. */
  readonly #requests = new Set<LockRequest>();
  /** The lock requests that write or wait to write, in order. */
  readonly #queue = new Set<LockRequest>();
  /** By the result of `makeKey`. */
  readonly #finished = new BoundedMap<string, FinishedRequest>({ max: FINISHED_MAX });

  /** Raises `StoreError`. */
  constructor(options: PathLocksOptions) {
    this.#options = options;
    const restored = { isRestored: true, finishedAtMs: options.clock.nowMs() };
    const stored = (options.pathOrder?.list() ?? []).flatMap(([key, bytes]) => {
      const request = tryDecode(STORED_REQUEST, bytes);
      return request ? { key, ...request } : [];
    });
    for (const { key, id, rank, extent } of stored.sort((a, b) => a.rank - b.rank)) {
      this.#remember(key, { managed: { ...parseKey(key), extent }, id, rank, ...restored });
    }
  }

  /** Registers a lock request. Call this at the start of a run. */
  request(managed: ManagedPath, run: RunContext, onWait?: OnPathWait): PathLock {
    const { id, rank, sentAtLocalMs } = run;
    const request: LockRequest = {
      managed,
      redacted: managed,
      id,
      rank,
      run,
      onWait,
      sentAtLocalMs,
      ended: Promise.withResolvers(),
      missed: [],
    };
    const earlier = rank === undefined
      ? []
      : [...this.#requests].filter((other) => other.rank !== undefined && other.id !== id);
    let isStale = false;
    this.#requests.add(request);
    return {
      moveTo(managed, redacted = request.redacted) {
        request.redacted = redacted;
        if (managed.path !== request.managed.path) {
          Object.assign(request, { managed, realPath: undefined });
        }
      },
      awaitEarlier: async (signal) => {
        const isFree = await this.#awaitEnd(request, earlier.splice(0), signal);
        request.missed = [];
        return isFree;
      },
      acquire: async (signal, owner = request) => {
        const writing = [...this.#queue].filter((other) => other.owner !== owner);
        request.owner = owner;
        this.#queue.add(request);
        if (!await this.#awaitEnd(request, writing, signal)) return false;
        for (const other of request.missed) isStale ||= await this.#overlap(request, other);
        return true;
      },
      get isStale() {
        return isStale;
      },
      findLater: () => this.#findLater(request),
      succeeded: () => this.#finish(request),
      [Symbol.dispose]: () => this.#end(request),
    };
  }

  #end(request: LockRequest): void {
    this.#requests.delete(request);
    request.missed = [];
    for (const other of this.#queue.delete(request) ? this.#requests : []) {
      if (mayOverlap(request.managed, other.managed)) other.missed.push(request);
    }
    request.ended.resolve();
  }

  #finish(request: LockRequest): void {
    const { managed, realPath, id, rank } = request;
    if (id === undefined || rank === undefined || !isContent(managed)) return;
    const key = makeKey(request.redacted);
    const last = this.#finished.get(key);
    if (last && this.#isLater(last, request)) return;
    const finishedAtMs = this.#options.clock.nowMs();
    this.#remember(key, { managed, realPath, id, rank, isRestored: false, finishedAtMs });
    const bytes = encodeMessage(STORED_REQUEST, { id, rank, extent: managed.extent });
    // The record reaches the disk together with the report of its batch.
    void this.#options.pathOrder?.put(key, bytes, { lazy: true });
  }

  #remember(key: string, request: FinishedRequest): void {
    const evicted = this.#finished.setAndEvict(key, request);
    if (evicted) void this.#options.pathOrder?.put(evicted[0], undefined, { lazy: true });
  }

  /**
   * Whether the batch of `finished` was sent after that of a request. It is not later than a batch that was
   * sent after it had finished here, so a rank from a wrong clock blocks no path.
   */
  #isLater(
    finished: FinishedRequest,
    { rank = Infinity, sentAtLocalMs = -Infinity }: LockRequest,
  ): boolean {
    return finished.rank > rank && sentAtLocalMs < finished.finishedAtMs;
  }

  async #findLater(request: LockRequest): Promise<string | undefined> {
    const { managed, redacted, rank } = request;
    if (rank === undefined || !isContent(managed)) return undefined;
    // A restored path that contains a secret can be found only by its key.
    const last = this.#finished.get(makeKey(redacted));
    if (last?.isRestored && this.#isLater(last, request)) return last.id;
    const later = this.#finished.values()
      .filter((other) => this.#isLater(other, request) && mayOverlap(managed, other.managed));
    for (const other of later.toArray().reverse()) {
      if (await this.#resolve(request) === await this.#resolve(other)) return other.id;
    }
    return undefined;
  }

  async #awaitEnd(
    request: LockRequest,
    all: readonly LockRequest[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const others = all.filter((other) => mayOverlap(request.managed, other.managed));
    if (others.length === 0 || signal.aborted) return !signal.aborted;
    const aborted = Promise.withResolvers<void>();
    const forget = onAbort(signal, aborted.resolve);
    const free = Promise.all(others.map(async (other) => {
      if (!await this.#overlap(request, other)) return;
      using _wait = request.onWait?.(other.run);
      await other.ended.promise;
    }));
    await Promise.race([free, aborted.promise]);
    forget();
    return !signal.aborted;
  }

  async #overlap(one: LockRequest, other: LockRequest): Promise<boolean> {
    const [a, b] = await Promise.all([this.#resolve(one), this.#resolve(other)]);
    return a === b || (one.managed.extent === "folder" && isWithin(b, a)) ||
      (other.managed.extent === "folder" && isWithin(a, b));
  }

  /**
   * Resolves the links in a request's path. If the file system does not respond, the path is used as written.
   */
  #resolve(request: RequestedPath): Promise<string> {
    const { host, timers } = this.#options;
    const { path, nameInside } = request.managed;
    const names = splitPath(path);
    const join = (top: string, rest: readonly string[]) =>
      [top.replace(/\/$/, ""), ...rest].join("/") || "/";
    const find = async () => {
      const file = nameInside && await host.fileStatus(path).catch(() => undefined);
      const whole = file && file.type === "directory" ? [...names, nameInside] : names;
      // Resolve only the parents: no repair writes content through a link in the last component.
      for (let count = whole.length - 1; count > 0; count--) {
        const real = await host.realPath(join("", whole.slice(0, count))).catch(() => undefined);
        if (real !== undefined) return join(real, whole.slice(count));
      }
      return join("", whole);
    };
    const findInTime = async () => {
      const found = find();
      return await within(found, CHECK_TIMEOUT_MS, timers) ? found : join("", names);
    };
    request.realPath ??= findInTime();
    return request.realPath;
  }
}

/**
 * A quick test by name alone. Files with different names cannot overlap, so a disk that may hang is not read.
 */
function mayOverlap(a: ManagedPath, b: ManagedPath): boolean {
  if (a.extent === "folder" || b.extent === "folder") return true;
  const names = listLastNames(b);
  return listLastNames(a).some((name) => names.includes(name));
}

/** Each request is compared with all others, so these are computed once. */
const LAST_NAMES = new WeakMap<ManagedPath, readonly string[]>();

function listLastNames(managed: ManagedPath): readonly string[] {
  let names = LAST_NAMES.get(managed);
  if (names === undefined) {
    names = [splitPath(managed.path).at(-1), managed.nameInside].filter((name) =>
      name !== undefined
    );
    LAST_NAMES.set(managed, names);
  }
  return names;
}

/** The key of a path's record. Its last component is `nameInside`, or empty. */
function makeKey({ path, nameInside = "" }: ManagedPath): string {
  return `${path}/${nameInside}`;
}

function parseKey(key: string): Pick<ManagedPath, "path" | "nameInside"> {
  const slash = key.lastIndexOf("/");
  return { path: key.slice(0, slash), nameInside: key.slice(slash + 1) || undefined };
}

function isContent({ extent }: ManagedPath): boolean {
  return extent === "file" || extent === "folder";
}

function splitPath(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}
