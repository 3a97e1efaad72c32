/**
 * Keeps a repair from running twice at once on a node. Two actions are the same repair if their
 * commands are equal and they are of different runs, or of equal checks of one run. For a repair
 * without a command, the thing that it changes takes the place of the command.
 * @module
 */
import { findRepair, followingAction } from "../checks/repairs/traits.ts";
import type { Check } from "../model/check.ts";
import { onAbort } from "../runtime/on_abort.ts";

/** The interest of one check in its repair, from before it first runs until it is decided. */
export interface RepairClaim extends Disposable {
  /** Whether the same repair has ended since the claim was made: the check must run again. */
  readonly isStale: boolean;
  /** Waits until the same repair does not run; false if `signal` aborts first. */
  acquire(signal: AbortSignal): Promise<boolean>;
}

interface Claim {
  readonly run: object;
  readonly check: Check;
  isStale: boolean;
}

/** The claims on the repairs with one command. */
interface Lock {
  readonly claims: Set<Claim>;
  /** The claims that hold the lock or wait for it, in order, each with what ends its wait. */
  readonly queue: Map<Claim, () => void>;
}

/** The claims of one node. */
export class RepairLocks {
  readonly #byCommand = new Map<string | undefined, Lock>();

  /** Claims the repair of a check. `run` identifies its run. */
  claim(check: Check, run: object): RepairClaim {
    const key = followingAction(check) ?? findRepair(check)?.subject(check.fields) ?? check.action;
    const lock: Lock = this.#byCommand.get(key) ?? { claims: new Set(), queue: new Map() };
    this.#byCommand.set(key, lock);
    const { claims, queue } = lock;
    const claim: Claim = { run, check, isStale: false };
    claims.add(claim);
    return {
      get isStale() {
        return claim.isStale;
      },
      async acquire(signal) {
        const turn = Promise.withResolvers<boolean>();
        queue.set(claim, () => turn.resolve(true));
        grant(queue);
        if (signal.aborted) turn.resolve(false);
        const removeListener = onAbort(signal, () => turn.resolve(false));
        const isGranted = await turn.promise;
        removeListener();
        return isGranted;
      },
      [Symbol.dispose]: () => {
        claims.delete(claim);
        if (claims.size === 0) this.#byCommand.delete(key);
        if (!queue.delete(claim)) return;
        for (const other of claims) other.isStale ||= isSame(claim, other);
        grant(queue);
      },
    };
  }
}

/** Ends the wait of each claim that has none for the same repair before it. */
function grant(queue: Lock["queue"]): void {
  const [first] = queue.keys();
  const subjects = new Set<string>();
  for (const [{ run, check }, endWait] of queue) {
    if (run !== first?.run) return;
    if (!subjects.has(subjectOf(check))) endWait();
    subjects.add(subjectOf(check));
  }
}

/** What each check examines, as text. */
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
