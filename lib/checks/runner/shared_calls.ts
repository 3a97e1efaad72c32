/**
 * Lets the repairs of one run share calls of the package manager: one refresh of the package index, and one
 * transaction for all package checks that are ready at the same time.
 *
 * A dry run follows the same code path, but only asks the resolver. Each check adds only its own packages, so
 * a check that is skipped, blocked or refused adds nothing to a transaction.
 * @module
 */
import { REFUSED_STATUS } from "../packages/resolver.ts";
import {
  findNamed,
  isRemoval,
  joinCalls,
  listChanges,
  listOptions,
} from "../packages/transaction.ts";
import { programShell } from "../repairs/plan_text.ts";
import type { ProgramOperation } from "../repairs/repair.ts";
import type { ShellResult } from "../../base/platform/host.ts";
import type { Timers } from "../../base/platform/runtime.ts";

/** How long a step waits for the steps of other checks, which may be waiting for something else. */
const GATHER_MAX_MS = 15_000;
/** Maximum number of refused installations, and of removals, that are tried in pairs. */
const PAIRED_MAX = 6;

/** Runs a shell command as the action of one check. Rejects with `HostError`. */
export type RunShell = (shell: string) => Promise<ShellResult>;

/** How the transaction of one step has ended. */
export interface SharedResult {
  readonly result: ShellResult;
  /** The output lines about the step's own packages, and about the packages that no step has named. */
  readonly own: readonly string[];
  readonly dependencies: readonly string[];
  /** Whether other steps have installed packages in the same transaction. */
  readonly isShared: boolean;
}

/**
 * One check's part in the shared calls, created before its probe. Disposal means that it has no step to add.
 */
export interface CallShare extends Disposable {
  /** Calls `renew`, unless another check has called it since this check began. */
  renewOnce<T>(renew: () => Promise<T>): Promise<T>;
  /** Runs a step with `operands`, in one transaction with the steps of other checks. */
  run(step: ProgramOperation, runShell: RunShell): Promise<SharedResult>;
}

interface WaitingStep {
  readonly step: ProgramOperation;
  readonly runShell: RunShell;
  readonly ended: PromiseWithResolvers<SharedResult>;
  /** Whether the step needs a transaction of its own. */
  readonly isAlone: boolean;
  /** The packages that its failed transactions have changed. */
  readonly earlier: string[];
  /** Whether its last transaction was refused. */
  isRefused?: boolean;
  /** How its last transaction ended, or why the step was refused when it ran alone. */
  result?: SharedResult;
}

/** The shared calls of one run. */
export class SharedCalls {
  readonly #timers: Timers;
  /** In a dry run: the transactions that would have been made, and their changes. */
  readonly #simulated: { calls: ProgramOperation[][]; changes: Set<string> } | undefined;
  /** The checks that may still add a step. */
  readonly #expected = new Set<object>();
  #waiting: WaitingStep[] = [];
  #cancelTimer: (() => void) | undefined;
  #renewal: Promise<unknown> | undefined;
  #isRenewing = false;
  #running: Promise<void> = Promise.resolve();

  constructor(timers: Timers, { isDryRun = false } = {}) {
    this.#timers = timers;
    this.#simulated = isDryRun ? { calls: [], changes: new Set() } : undefined;
  }

  /** To be called when a check that may add a step begins. */
  enter({ isAlone = false } = {}): CallShare {
    const token = {};
    const earlier = this.#renewal;
    this.#expected.add(token);
    const leave = () => {
      if (this.#expected.delete(token) && this.#expected.size === 0) this.#flush();
    };
    return {
      renewOnce: <T>(renew: () => Promise<T>) => {
        if (this.#renewal === earlier) {
          this.#isRenewing = true;
          this.#renewal = renew().finally(() => {
            this.#isRenewing = false;
            if (this.#waiting.length > 0) this.#startTimer();
          });
        }
        return this.#renewal as Promise<T>;
      },
      run: (step, runShell) => {
        const ended = Promise.withResolvers<SharedResult>();
        this.#waiting.push({ step, runShell, ended, isAlone, earlier: [] });
        if (this.#cancelTimer === undefined) this.#startTimer();
        leave();
        return ended.promise;
      },
      [Symbol.dispose]: leave,
    };
  }

  /**
   * Starts the timeout for gathering steps. It has no effect during a refresh of the index: a removal needs
   * no index, but should share a transaction with the installations that do.
   */
  #startTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#timers.after(GATHER_MAX_MS, () => {
      if (!this.#isRenewing) this.#flush();
    });
  }

  #flush(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    // A dry run and a real run must try the steps in the same order.
    const key = ({ step }: WaitingStep) => `${Number(isRemoval(step))} ${step.operands}`;
    const all = this.#waiting.sort((a, b) => key(a) < key(b) ? -1 : 1);
    this.#waiting = [];
    const groups = Map.groupBy(all, (each) => each.isAlone && each);
    for (const group of groups.values()) {
      this.#running = this.#running.then(() => this.#runGroup(group));
    }
  }

  /** Tries the steps of a group in transactions, until each has a result. Never rejects. */
  async #runGroup(group: readonly WaitingStep[]): Promise<void> {
    const open = new Set(group);
    /** The transactions that have failed since the last change of the host. */
    const failed = new Set<string>();
    try {
      for (const some of listAttempts(open)) {
        const calls = some.map(({ step }) => step);
        const key = some.map((each) => group.indexOf(each)).join();
        if (some.length === 0 || !some.every((each) => open.has(each)) || failed.has(key)) continue;
        const result = await this.#attempt(calls, some[0]!.runShell);
        const status = result.end.type === "exited" ? result.end.code : undefined;
        if (status === 0) failed.clear();
        else failed.add(key);
        // After a failure each step runs alone, so that one broken package fails only its own check.
        const isSwap = calls.length === 2 && isRemoval(calls[0]!) !== isRemoval(calls[1]!);
        const isFinal = !status || (status !== REFUSED_STATUS && (calls.length === 1 || isSwap));
        for (const each of some) {
          each.isRefused = status === REFUSED_STATUS;
          if (isFinal || some.length === 1) each.result = divide(result, each, calls);
          if (!isFinal) each.earlier.push(...listChanges(result.output));
          else if (open.delete(each)) each.ended.resolve(each.result!);
        }
      }
      for (const { ended, result } of open) ended.resolve(result!);
    } catch (error) {
      for (const { ended } of open) ended.reject(error);
    }
  }

  /**
   * Runs one transaction. A dry run asks the resolver about it together with the earlier transactions, and
   * reports only the additional changes.
   */
  async #attempt(calls: ProgramOperation[], runShell: RunShell): Promise<ShellResult> {
    if (this.#simulated === undefined) return await runShell(programShell(joinCalls(calls)));
    const { calls: before, changes } = this.#simulated;
    const all = before.reduce(
      (all, each) => listOptions([...all, ...each]).length > 1 ? all : [...all, ...each],
      calls,
    );
    const joined = joinCalls(all);
    const result = await runShell(programShell({ ...joined, operands: ["--dry-run"] }));
    if (result.end.type !== "exited" || result.end.code !== 0) return result;
    const added = listChanges(result.output).filter((change) => !changes.has(change));
    before.push(calls);
    for (const change of added) changes.add(change);
    return { ...result, output: added.join("\n") };
  }
}

/**
 * Yields the sets of unfinished steps to try, in order. A refused installation is tried again together with
 * the removals, because one of them may remove a conflicting package.
 */
function* listAttempts(open: ReadonlySet<WaitingStep>): Generator<WaitingStep[]> {
  const removals = () => [...open].filter(({ step }) => isRemoval(step));
  const installations = [...open].filter(({ step }) => !isRemoval(step));
  for (const same of Map.groupBy(installations, ({ step }) => step.command.join(" ")).values()) {
    yield same;
    if (same[0]!.isRefused) yield [...same, ...removals()];
  }
  yield* installations.map((each) => [each]);
  for (const one of installations.filter((each) => open.has(each)).slice(0, PAIRED_MAX)) {
    yield [one, ...removals()];
    yield* removals().slice(0, PAIRED_MAX).map((removal) => [one, removal]);
  }
  yield removals();
  // One step may have resolved the conflict of another.
  for (let size = Infinity; open.size < size;) {
    size = open.size;
    yield* [...open].map((each) => [each]);
  }
}

/** Extracts the result of one step from the result of its transaction. */
function divide(
  result: ShellResult,
  { step, earlier }: WaitingStep,
  calls: readonly ProgramOperation[],
): SharedResult {
  const changes = listChanges(result.output);
  const named = findNamed(changes, calls);
  return {
    result: { ...result, output: earlier.map((change) => `${change}\n`).join("") + result.output },
    own: findNamed(changes, [step]),
    dependencies: isRemoval(step) ? [] : changes.filter((change) => !named.includes(change)),
    isShared: calls.filter((call) => !isRemoval(call)).length > 1,
  };
}
