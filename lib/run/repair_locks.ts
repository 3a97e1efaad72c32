/**
 * Prevents the same repair from running twice at once on a node. Two actions are the same repair if they have
 * the same command, and belong either to different runs or to identical checks of one run. A built-in repair
 * without a command is identified by its subject, such as its file.
 * @module
 */
import { findRepair, followingAction } from "../checks/repairs/traits.ts";
import type { Check } from "../model/check.ts";
import { type KeyedEntry, KeyedQueues } from "./keyed_queues.ts";

/** One check's claim on its repair, from before the first probe until the check is decided. */
export interface RepairClaim extends Disposable {
  /** Whether the same repair has ended since the claim was made: the check must run again. */
  readonly isStale: boolean;
  /** Waits until the same repair is not running. Resolves with false if `signal` aborts first. */
  acquire(signal: AbortSignal): Promise<boolean>;
}

interface Claim {
  readonly run: object;
  readonly check: Check;
  isStale: boolean;
}

/** The claims of one node. */
export class RepairLocks {
  readonly #byCommand = new Map<string, Set<Claim>>();
  readonly #queues = new KeyedQueues(selectReady);

  /** Claims the repair of a check. `run` identifies its run. */
  claim(check: Check, run: object): RepairClaim {
    const key = followingAction(check) ?? findRepair(check)?.subject(check.fields) ??
      check.action ?? "";
    const claims = this.#byCommand.get(key) ?? new Set();
    this.#byCommand.set(key, claims);
    const claim: Claim = { run, check, isStale: false };
    let entry: KeyedEntry | undefined;
    claims.add(claim);
    return {
      get isStale() {
        return claim.isStale;
      },
      acquire: (signal) => (entry ??= this.#queues.enter(key, claim)).wait(signal),
      [Symbol.dispose]: () => {
        if (!claims.delete(claim)) return;
        if (claims.size === 0) this.#byCommand.delete(key);
        for (const other of entry ? claims : []) other.isStale ||= isSame(claim, other);
        entry?.leave();
      },
    };
  }
}

/** Yields each claim in the queue that is not behind a claim for the same repair. */
function* selectReady(queue: Iterable<Claim>): Generator<Claim> {
  let firstRun: object | undefined;
  const subjects = new Set<string>();
  for (const claim of queue) {
    if (claim.run !== (firstRun ??= claim.run)) return;
    if (!subjects.has(subjectOf(claim.check))) yield claim;
    subjects.add(subjectOf(claim.check));
  }
}

/** Caches the type and fields of each check as a string. */
const SUBJECTS = new WeakMap<Check, string>();

function subjectOf(check: Check): string {
  const subject = SUBJECTS.get(check) ?? JSON.stringify([check.type, check.fields]);
  SUBJECTS.set(check, subject);
  return subject;
}

/** Whether two claims with equal commands are for the same repair. */
function isSame(a: Claim, b: Claim): boolean {
  return a.run !== b.run || subjectOf(a.check) === subjectOf(b.check);
}
