/**
 * Keeps a fix from waiting for the check that it is to fix. Before a change, several steps ask whether a check fails:
 * the plan, the baselines and the guard of a drain. A health check that hangs would cost each of them all its retries.
 *
 * So the node remembers the checks whose last probe has failed. A probe in `Haste` gives such a check one attempt,
 * and a slow failure then answers the next steps too. Any change of the host ends that knowledge.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { LinkedAbort, onAbort } from "../../base/platform/on_abort.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { type Check, type CheckResult, type Outcome, resultOf } from "../../model/check.ts";
import type { Probe, Prober } from "../probe.ts";
import { digestFields } from "../fields/digest.ts";

/** A failure that has taken this long is not worth a repetition. */
const SLOW_MS = 3_000;
/** For how long it stands in for one. */
const REUSE_MS = 15_000;
const FAILURES_MAX = 1_000;

/** How a probe before a change saves time. */
export interface Haste {
  /** The most attempts for a check that has not failed its last probe. By default, it keeps its `retry`. */
  readonly attemptsMax?: number;
  /** Set if a change of another host may have ended a failure, so that no earlier one stands in. */
  readonly isFresh?: boolean;
}

/** For a baseline. One unlucky attempt must not exempt a healthy check, so a new failure gets a second one. */
export const BASELINE: Haste = { attemptsMax: 2 };

/** How one check is probed. */
export interface ProbeUrgency {
  readonly haste?: Haste | undefined;
  /** If it aborts, nobody waits any longer for a check that has failed its last probe. Its attempt is not killed. */
  readonly overtaken?: AbortSignal | undefined;
}

interface KnownFailure {
  readonly outcome: Outcome;
  readonly reusableUntilMs: number;
}

/** The checks of one node that have failed their last probe, in any run. */
export class KnownFailures {
  readonly #prober: Pick<Prober, "probe">;
  readonly #clock: Clock;
  readonly #failures = new BoundedMap<string, KnownFailure>({ max: FAILURES_MAX });

  constructor(prober: Pick<Prober, "probe">, clock: Clock) {
    this.#prober = prober;
    this.#clock = clock;
  }

  /** Runs a check as `Prober.probe` does, and remembers whether it has failed. Never rejects. */
  async probe(probe: Probe, { haste, overtaken }: ProbeUrgency): Promise<CheckResult> {
    const { check } = probe;
    // A confined check sees another host.
    if (check.confinedTo) return await this.#prober.probe(probe);
    const known = this.#find(probe);
    if (known && haste && !haste.isFresh && this.#clock.nowMs() < known.reusableUntilMs) {
      return repeat(check, known);
    }
    const attemptsMax = haste && (known ? 1 : haste.attemptsMax);
    const limited = { ...probe, check: withAttempts(check, attemptsMax) };
    const found = overtaken && (known || check.retry)
      ? await this.#probeUntil(limited, overtaken)
      : await this.#prober.probe(limited);
    if ("reusableUntilMs" in found) return repeat(check, found);
    const { outcome, durationMs, isRetried } = found;
    if (outcome.status === "fail" || outcome.status === "error") {
      const isReusable = haste && durationMs >= SLOW_MS && (known || isRetried);
      const reusableUntilMs = isReusable ? this.#clock.nowMs() + REUSE_MS : 0;
      this.#failures.set(identify(probe), { outcome, reusableUntilMs });
    } else if (this.#failures.size > 0) this.#failures.delete(identify(probe));
    return found;
  }

  /** Call this after each change of the host. */
  forget(): void {
    this.#failures.clear();
  }

  #find(probe: Probe): KnownFailure | undefined {
    return this.#failures.size > 0 ? this.#failures.get(identify(probe)) : undefined;
  }

  /** Resolves with the result, or with the failure that is known when `overtaken` aborts. */
  async #probeUntil(probe: Probe, overtaken: AbortSignal): Promise<CheckResult | KnownFailure> {
    const early = overtaken.aborted && this.#find(probe);
    if (early) return early;
    const { promise, resolve } = Promise.withResolvers<CheckResult | KnownFailure>();
    const givenUp = new AbortController();
    const forget = onAbort(overtaken, () => {
      const known = this.#find(probe);
      if (known === undefined) return;
      givenUp.abort();
      resolve(known);
    });
    using stopping = new LinkedAbort([probe.stopping, givenUp.signal]);
    void this.#prober.probe({ ...probe, stopping: stopping.signal, killing: probe.stopping })
      .then(resolve);
    return await promise.finally(forget);
  }
}

function repeat(check: Check, { outcome }: KnownFailure): CheckResult {
  return resultOf(check, { outcome, durationMs: 0 });
}

/** The same for a check in a plan and in its schedule, whose commands keep their output. */
function identify({ check: { name, fields, timeoutMs }, type }: Probe): string {
  return [name, type.name, timeoutMs, digestFields(type.withOutput?.(fields) ?? fields)].join();
}

function withAttempts(check: Check, attemptsMax = Infinity): Check {
  const { retry } = check;
  if (retry === undefined || retry.attempts <= attemptsMax) return check;
  return { ...check, retry: { ...retry, attempts: attemptsMax } };
}
