/**
 * Passes a check from its witness alone, without the trip through the pipeline. That trip costs several times as
 * much as the verification. It is needed only for a repair, a lock, a dependency, a condition or a secret; such a
 * check verifies its witness within the pipeline, in place of its probe.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../base/limits.ts";
import { digestFields } from "../checks/fields/digest.ts";
import { findManagedPath } from "../checks/repairs/traits.ts";
import { type Check, type CheckResult, resultOf } from "../model/check.ts";
import { listAwaited } from "../model/dependencies.ts";
import { isWhollySecret } from "./confidential.ts";
import type { RunnerParts } from "./task.ts";
import type { Run } from "./types.ts";

/** A check whose files do not answer within this time goes through the pipeline, which has its timeout. */
const PATIENCE_MS = 3_000;

/** The shortcut of one run. */
export class Shortcut implements Disposable {
  readonly #pipeline: RunnerParts;
  readonly #run: Run;
  readonly #stopping: AbortSignal;
  readonly #ended = new AbortController();
  readonly #late = Promise.withResolvers<false>();
  #cancelTimer: (() => void) | undefined;

  constructor(pipeline: RunnerParts, run: Run, stopping: AbortSignal) {
    this.#pipeline = pipeline;
    this.#run = run;
    this.#stopping = stopping;
  }

  /** Whether `pass` may be tried for a check. */
  applies(check: Check): boolean {
    const { policy, witnesses } = this.#pipeline;
    if (!this.#run.usesWitnesses || !isSelfContained(check)) return false;
    return witnesses.hasPlainPass(check) && (policy?.checkTypeAllowed(check.type) ?? true);
  }

  /** Reports a pass, and resolves with it. Resolves with `undefined` if the check needs the pipeline. */
  async pass(check: Check): Promise<CheckResult | undefined> {
    const { clock, host, timers, witnesses } = this.#pipeline;
    const startMs = clock.nowMs();
    this.#cancelTimer ??= timers.after(PATIENCE_MS, () => this.#end());
    const verifying = witnesses.confirm(check, host, { signal: this.#ended.signal });
    // The pipeline meets any error again, and reports it.
    const isUnchanged = await Promise.race([verifying, this.#late.promise]).catch(() => false);
    if (!isUnchanged || this.#stopping.aborted) return undefined;
    const durationMs = Math.round(clock.nowMs() - startMs);
    const result = resultOf(check, { outcome: { status: "pass" }, durationMs });
    this.#run.limits?.noteFingerprint(check.name, () => digestFields(check.fields));
    this.#run.journal?.keep(result);
    this.#run.onResult?.(result);
    return result;
  }

  [Symbol.dispose](): void {
    this.#cancelTimer?.();
  }

  #end(): void {
    this.#late.resolve(false);
    this.#ended.abort();
  }
}

/** Whether the result of a check is that of its probe, with the fields as they are. */
function isSelfContained(check: Check): boolean {
  const { action, isFollowed, onlyIf, skip, problem, source, confinedTo, describes } = check;
  if (action !== undefined || isFollowed || findManagedPath(check) !== undefined) return false;
  if (onlyIf !== undefined || skip || listAwaited(check).length > 0) return false;
  if (source !== undefined || isWhollySecret({ check })) return false;
  if (problem !== undefined || confinedTo !== undefined || describes) return false;
  return (check.timeoutMs ?? CHECK_TIMEOUT_MS) >= CHECK_TIMEOUT_MS;
}
