/**
 * Keeps a repair from running twice at once on a node. Two actions are the same repair if their
 * commands are equal and they are of different runs, or of equal checks of one run.
 * @module
 */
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
  /** Set when the claim asks for the lock; resolves when it is disposed of. */
  released?: PromiseWithResolvers<void>;
  isStale: boolean;
}

/** The claims of one node. */
export class RepairLocks {
  readonly #byCommand = new Map<string | undefined, Set<Claim>>();

  /** Claims the repair of a check. `run` identifies its run. */
  claim(check: Check, run: object): RepairClaim {
    const claims = this.#byCommand.get(check.action) ?? new Set();
    const claim: Claim = { run, check, isStale: false };
    this.#byCommand.set(check.action, claims.add(claim));
    const rivals = () => [...claims].filter((other) => other !== claim && isSame(claim, other));
    return {
      get isStale() {
        return claim.isStale;
      },
      async acquire(signal) {
        const earlier = rivals().flatMap(({ released }) => released?.promise ?? []);
        claim.released = Promise.withResolvers();
        if (earlier.length === 0) return true;
        if (signal.aborted) return false;
        const aborted = Promise.withResolvers<void>();
        const removeListener = onAbort(signal, aborted.resolve);
        await Promise.race([Promise.all(earlier), aborted.promise]);
        removeListener();
        return !signal.aborted;
      },
      [Symbol.dispose]: () => {
        claims.delete(claim);
        if (claims.size === 0) this.#byCommand.delete(check.action);
        if (claim.released === undefined) return;
        for (const rival of rivals()) rival.isStale = true;
        claim.released.resolve();
      },
    };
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
