/**
 * Prevents the same repair from running twice at once on a node. Two actions are the same repair if they have
 * the same command, and belong either to different runs or to identical checks of one run. A built-in repair
 * without a command is identified by its subject, such as its file.
 * @module
 */
import { findRepair, followingAction } from "../repairs/traits.ts";
import type { Check } from "../../model/check.ts";
import { type KeyedEntry, KeyedQueues } from "./keyed_queues.ts";
import type { RunName } from "./waits.ts";

/** One check's lock on its repair, from before the first probe until the check is decided. */
export interface RepairLock extends Disposable {
  /** Whether the same repair has ended since the request was made: the check must run again. */
  readonly isStale: boolean;
  /** After the call of `acquire`: the run that has the lock. */
  readonly holder: RunName | undefined;
  /** Waits until the same repair is not running. Resolves with false if `signal` aborts first. */
  acquire(signal: AbortSignal): Promise<boolean>;
}

interface LockRequest {
  readonly run: RunName;
  readonly check: Check;
  isStale: boolean;
}

/** The lock requests of one node. */
export class RepairLocks {
  readonly #byCommand = new Map<string, Set<LockRequest>>();
  readonly #queues = new KeyedQueues(selectReady);

  /** Requests the lock for the repair of a check. `run` identifies its run. */
  request(check: Check, run: RunName): RepairLock {
    const key = followingAction(check) ?? findRepair(check)?.subject(check.fields) ??
      check.action ?? "";
    const requests = this.#byCommand.get(key) ?? new Set();
    this.#byCommand.set(key, requests);
    const request: LockRequest = { run, check, isStale: false };
    let entry: KeyedEntry<LockRequest> | undefined;
    requests.add(request);
    return {
      get isStale() {
        return request.isStale;
      },
      get holder() {
        return entry?.first?.run;
      },
      acquire: (signal) => {
        entry ??= this.#queues.enter(key, request);
        return entry.wait(signal);
      },
      [Symbol.dispose]: () => {
        if (!requests.delete(request)) return;
        if (requests.size === 0) this.#byCommand.delete(key);
        for (const other of entry ? requests : []) other.isStale ||= isSame(request, other);
        entry?.leave();
      },
    };
  }
}

/** Yields each request in the queue that is not behind a request for the same repair. */
function* selectReady(queue: Iterable<LockRequest>): Generator<LockRequest> {
  let firstRun: object | undefined;
  const subjects = new Set<string>();
  for (const request of queue) {
    firstRun ??= request.run;
    if (request.run !== firstRun) return;
    if (!subjects.has(subjectOf(request.check))) yield request;
    subjects.add(subjectOf(request.check));
  }
}

/** Caches the type and fields of each check as a string. */
const SUBJECTS = new WeakMap<Check, string>();

function subjectOf(check: Check): string {
  const subject = SUBJECTS.get(check) ?? JSON.stringify([check.type, check.fields]);
  SUBJECTS.set(check, subject);
  return subject;
}

/** Whether two requests with equal commands are for the same repair. */
function isSame(a: LockRequest, b: LockRequest): boolean {
  return a.run !== b.run || subjectOf(a.check) === subjectOf(b.check);
}
