/**
 * Lets the repairs of one run share calls of the package manager: one renewal of its lists, and one
 * transaction for the packages whose dependencies are met at the same time.
 * @module
 */
import { programShell } from "../checks/repairs/plan_text.ts";
import type { ProgramOperation } from "../checks/repairs/repair.ts";
import type { ShellResult } from "../runtime/host.ts";
import type { Timers } from "../runtime/runtime.ts";

/** How long a step waits for those of other checks, which may be waiting for something else. */
const GATHER_MAX_MS = 15_000;

/** Runs a shell command as the action of one check. Rejects with `HostError`. */
export type RunShell = (shell: string) => Promise<ShellResult>;

/** The part of one check, from before it first runs. Disposal says that it has no step to add. */
export interface CallShare extends Disposable {
  /** Calls `renew`, unless another check has done so since this one began. */
  renewOnce<T>(renew: () => Promise<T>): Promise<T>;
  /** Runs a step with `operands`, together with those of other checks. */
  run(step: ProgramOperation, runShell: RunShell): Promise<ShellResult>;
}

interface WaitingStep {
  readonly step: ProgramOperation;
  readonly runShell: RunShell;
  readonly ended: PromiseWithResolvers<ShellResult>;
}

/** The shared calls of one run. */
export class SharedCalls {
  readonly #timers: Timers;
  /** The checks that may still add a step. */
  readonly #expected = new Set<object>();
  #waiting: WaitingStep[] = [];
  #cancelTimer: (() => void) | undefined;
  #renewal: Promise<unknown> | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** To be called when a check that may add a step begins. */
  enter(): CallShare {
    const [token, earlier] = [{}, this.#renewal];
    this.#expected.add(token);
    const leave = () => {
      if (this.#expected.delete(token) && this.#expected.size === 0) this.#flush();
    };
    return {
      renewOnce: <T>(renew: () => Promise<T>) => {
        if (this.#renewal === earlier) this.#renewal = renew();
        return this.#renewal as Promise<T>;
      },
      run: (step, runShell) => {
        const ended = Promise.withResolvers<ShellResult>();
        this.#waiting.push({ step, runShell, ended });
        this.#cancelTimer ??= this.#timers.after(GATHER_MAX_MS, () => this.#flush());
        leave();
        return ended.promise;
      },
      [Symbol.dispose]: leave,
    };
  }

  #flush(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const groups = Map.groupBy(
      this.#waiting,
      ({ step }) => programShell({ ...step, operands: [] }),
    );
    this.#waiting = [];
    void (async () => {
      for (const group of groups.values()) await runTogether(group);
    })();
  }
}

/** After a failure each step runs alone, so that one wrong name fails only its own check. */
async function runTogether(group: readonly WaitingStep[]): Promise<void> {
  const { step, runShell } = group[0]!;
  const operands = [...new Set(group.flatMap((each) => each.step.operands ?? []))];
  try {
    const result = await runShell(programShell({ ...step, operands }));
    const { end } = result;
    const isFinal = group.length === 1 || end.type !== "exited" || end.code === 0;
    for (const each of group) {
      if (isFinal) each.ended.resolve(result);
      else await runTogether([each]);
    }
  } catch (error) {
    for (const { ended } of group) ended.reject(error);
  }
}
