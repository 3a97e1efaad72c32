/**
 * Passes simple checks without the trip through the pipeline, which costs several times as much as their probes.
 * The trip is needed only for a repair, a lock, a dependency, a condition or a secret. In a run with witnesses,
 * the shortcut verifies the witness of a check. In a large one-off run, it runs the probes in groups.
 *
 * Invariants:
 * - It reports only a pass without text or data, which needs no redaction. After any other outcome, an error or a
 *   delay, the check goes through the pipeline, which decides it anew.
 * - Its probes overtake no command or repair, and none overtakes them. It probes only the checks before the
 *   first of those, and the rest of the run starts afterwards.
 * - A group takes one check slot, and reads only small files.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ProbeContext } from "../check_type.ts";
import { digestFields } from "../fields/digest.ts";
import { fieldProblems } from "../fields/fields.ts";
import { validateExpressions } from "../matching/comparison.ts";
import { runsCommand } from "../effects.ts";
import { findType } from "../registry.ts";
import { findRepair } from "../repairs/traits.ts";
import { hasFileTemplate } from "../templates/packed.ts";
import { isPlainPass } from "../witnesses/witnesses.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { listAwaited } from "../../model/dependencies.ts";
import { LinkedAbort, within } from "../../base/platform/on_abort.ts";
import { isWhollySecret } from "./confidential.ts";
import { makePlainPass } from "./redaction.ts";
import { conditionCheck } from "./preconditions.ts";
import type { RunnerParts } from "./task.ts";
import type { Run } from "./types.ts";

/** A check whose files do not answer within this time goes through the pipeline, which has its timeout. */
const PATIENCE_MS = 3_000;
/** With fewer simple checks, the saving is not worth the second probe of those that fail. */
const PROBED_MIN = 64;
/** The number of probes that run at once. */
const GROUP_SIZE = 200;
/** From this many file checks on, the start of a thread pays. */
const BULK_MIN = 200;

/** Whether the probes of a run set `HostCall.isBulk`. Witnesses have batches of their own. */
export function isBulkRun({ usesWitnesses, checks }: Run): boolean {
  return !usesWitnesses && checks.filter(hasDeclaredInputs).length >= BULK_MIN;
}

/** The shortcut of one run. */
export class Shortcut implements Disposable {
  readonly #pipeline: RunnerParts;
  readonly #run: Run;
  readonly #stopping: AbortSignal;
  readonly #late = new AbortController();
  readonly #ended: LinkedAbort;
  /** For each check that it tries: the milliseconds that its pass took, or `undefined` if it has not passed. */
  readonly #attempts = new Map<Check, PromiseWithResolvers<number | undefined>>();
  /** The checks that start after all attempts. */
  readonly #later: ReadonlySet<Check>;
  readonly #finished: Promise<void>;

  /** Starts the attempts. `checks` are those that the run has yet to decide, in the order of their start. */
  constructor(pipeline: RunnerParts, run: Run, checks: readonly Check[], stopping: AbortSignal) {
    this.#pipeline = pipeline;
    this.#run = run;
    this.#stopping = stopping;
    this.#ended = new LinkedAbort([stopping, this.#late.signal]);
    const { tried, later } = this.#select(checks);
    for (const check of tried) this.#attempts.set(check, Promise.withResolvers());
    this.#later = new Set(later);
    this.#finished = run.usesWitnesses ? this.#confirmAll(tried) : this.#probeAll(tried);
  }

  /** Whether the shortcut tries a check, which then needs no task yet. */
  applies(check: Check): boolean {
    return this.#attempts.has(check);
  }

  /** What the task of a check must wait for, if anything. */
  findWait(check: Check): Promise<void> | undefined {
    return this.#later.has(check) ? this.#finished : undefined;
  }

  /** Reports a pass, and resolves with it. Resolves with `undefined` if the check needs the pipeline. */
  async pass(check: Check): Promise<CheckResult | undefined> {
    const durationMs = await this.#attempts.get(check)?.promise;
    if (durationMs === undefined || this.#stopping.aborted) return undefined;
    const result = makePlainPass(check, durationMs);
    this.#run.limits?.noteFingerprint(check.name, () => digestFields(check.fields));
    this.#run.journal?.keep(result);
    this.#run.onResult?.(result);
    return result;
  }

  [Symbol.dispose](): void {
    this.#ended[Symbol.dispose]();
  }

  #confirmAll(checks: readonly Check[]): Promise<void> {
    const { host, witnesses } = this.#pipeline;
    const call = { signal: this.#ended.signal };
    return this.#tryGroup(checks, (check) => witnesses.confirm(check, host, call));
  }

  async #probeAll(checks: readonly Check[]): Promise<void> {
    const { host, checkSlots } = this.#pipeline;
    const { signal } = this.#ended;
    const context = { host, signal, isBulk: isBulkRun(this.#run), refusesStreams: true };
    const slot = checkSlots.slot(this.#run);
    for (let start = 0; start < checks.length; start += GROUP_SIZE) {
      const group = checks.slice(start, start + GROUP_SIZE);
      await slot.take(signal);
      await this.#tryGroup(group, (check) => passesProbe(check, context));
      slot.release();
    }
  }

  /** Ends the attempts of some checks. Never rejects. */
  async #tryGroup(
    group: readonly Check[],
    passes: (check: Check) => Promise<boolean>,
  ): Promise<void> {
    const { clock, timers } = this.#pipeline;
    const startMs = clock.nowMs();
    const tryCheck = async (check: Check) => {
      // The pipeline meets any error again, and reports it.
      const hasPassed = await passes(check).catch(() => false);
      const durationMs = Math.round(clock.nowMs() - startMs);
      this.#attempts.get(check)!.resolve(hasPassed ? durationMs : undefined);
    };
    if (group.length > 0 && !this.#ended.signal.aborted) {
      const trying = Promise.all(group.map(tryCheck));
      if (await within(trying, PATIENCE_MS, timers)) return;
      // Later groups would wait for the same file system.
      this.#late.abort();
    }
    for (const check of group) this.#attempts.get(check)!.resolve(undefined);
  }

  #select(checks: readonly Check[]): { tried: readonly Check[]; later?: readonly Check[] } {
    if (this.#run.usesWitnesses) return { tried: checks.filter((it) => this.#hasWitness(it)) };
    if (checks.length < PROBED_MIN) return { tried: [] };
    const firstChange = checks.findIndex((check) => this.#mayChangeFiles(check));
    const end = firstChange === -1 ? checks.length : firstChange;
    const simple = checks.slice(0, end).filter((check) => this.#mayProbe(check));
    if (simple.length < PROBED_MIN) return { tried: [] };
    // One check keeps its task, from which the redactor of the run learns the secrets of this member.
    return { tried: simple.slice(1), later: checks.slice(end) };
  }

  #hasWitness(check: Check): boolean {
    if (check.action !== undefined || !isSelfContained(check)) return false;
    return this.#pipeline.witnesses.hasPlainPass(check) && this.#isAllowed(check);
  }

  #mayProbe(check: Check): boolean {
    const { schedule, mode } = this.#run;
    // A schedule takes the shortcut only by its witnesses.
    if (schedule !== undefined) return false;
    if (!hasDeclaredInputs(check) && !findType(check)?.isLookup?.(check.fields)) return false;
    if (!isSelfContained(check) || hasFileTemplate(check)) return false;
    // An action matters to a pass only if it has a place in a queue, or if a dry run shows its refusal.
    const needsTask = check.serial !== undefined || mode === "dry_run";
    if (check.action !== undefined && needsTask) return false;
    return this.#isAllowed(check);
  }

  /** Whether a check needs the pipeline, and may run a command or a repair there. */
  #mayChangeFiles(check: Check): boolean {
    const condition = conditionCheck(check);
    if (runsCommand(check) || (condition !== undefined && runsCommand(condition))) return true;
    const mayAct = check.action !== undefined || findRepair(check) !== undefined;
    return this.#run.mode === "repair" && mayAct && !this.#mayProbe(check);
  }

  #isAllowed({ type }: Check): boolean {
    return this.#pipeline.policy?.checkTypeAllowed(type) ?? true;
  }
}

/** Whether a check is valid, and its probe gives a plain pass. */
async function passesProbe(check: Check, context: ProbeContext): Promise<boolean> {
  const { host, signal } = context;
  const type = findType(check)!;
  await validateExpressions(check, host, signal);
  return await host.pace(async () => {
    if (signal.aborted || fieldProblems(type, check.fields).length > 0) return false;
    return isPlainPass(await type.probe(check.fields, context));
  });
}

/** Whether only its fields, files and accounts decide the outcome of a check. */
function hasDeclaredInputs(check: Check): boolean {
  return findType(check)?.inputs?.(check.fields) !== undefined;
}

/** Whether the result of a check that passes is that of its probe, with the fields as they are. */
function isSelfContained(check: Check): boolean {
  const { isFollowed, onlyIf, skip, problem, source, confinedTo, describes } = check;
  if (isFollowed || findRepair(check) !== undefined) return false;
  if (onlyIf !== undefined || skip || listAwaited(check).length > 0) return false;
  if (source !== undefined || isWhollySecret({ check })) return false;
  if (problem !== undefined || confinedTo !== undefined || describes) return false;
  return (check.timeoutMs ?? CHECK_TIMEOUT_MS) >= CHECK_TIMEOUT_MS;
}
