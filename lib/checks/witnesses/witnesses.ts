/**
 * Skips the probe of a check whose inputs are as they were when it passed. A _witness_ is the record of such
 * a pass: all that the probe has asked the host, with the answers.
 *
 * Invariants:
 * - A witness has the answers that the probe itself got. A change during the probe therefore cannot attach a
 *   pass to a state that the probe has not judged.
 * - Each use asks all questions again, and reads each file again. No timestamp is trusted.
 * - A witness is found by the type and the filled-in fields, which include tags, facts, members and secrets.
 * - It replaces only the probe, at the time when that would run. The policy, the dependencies and the
 *   redaction apply as always.
 * - Witnesses are kept only in memory, since their digests would let guesses of a secret be tested.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { Check } from "../../model/check.ts";
import type { Host, HostCall } from "../../base/platform/host.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { CheckType, FieldValues, ProbeContext, ProbeOutcome } from "../check_type.ts";
import { digestFields } from "../fields/digest.ts";
import { type ProbeInput, readAgain } from "./inputs.ts";
import { InputRecording } from "./recording.ts";

/** Further checks are always probed. */
const WITNESSES_MAX = 20_000;
/** A witness is evicted if no check has used it for this time. */
const UNUSED_MAX_MS = 2 * 3_600_000;

interface Witness {
  readonly type: string;
  readonly inputs: readonly ProbeInput[];
  readonly outcome: ProbeOutcome;
  /** Whether the outcome has only its status. */
  readonly isPlain: boolean;
  /** Whether it was used since the last eviction. */
  isUsed: boolean;
}

/** The witnesses of one node. */
export class Witnesses {
  readonly #clock: Clock;
  /** By the digest of the fields. */
  readonly #all = new Map<string, Witness>();
  #evictedAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Wraps a type, so that its probe uses and leaves witnesses. A witness does not call `keepSeen`, so it is
   * ignored if `needsSeen` returns true.
   */
  wrap(type: CheckType, needsSeen?: () => boolean): CheckType {
    if (type.inputs === undefined) return type;
    return { ...type, probe: (fields, context) => this.#probe(type, fields, context, needsSeen) };
  }

  /** Whether a filled-in check has a witness whose outcome has no reason and no data. */
  hasPlainPass({ type, fields }: Check): boolean {
    const witness = this.#all.get(digestFields(fields));
    return witness?.type === type && witness.isPlain;
  }

  /** Verifies the witness of such a check, and drops it if it differs. */
  async confirm(check: Check, host: Host, call: HostCall): Promise<boolean> {
    if (!this.hasPlainPass(check)) return false;
    const key = digestFields(check.fields);
    const witness = this.#all.get(key)!;
    witness.isUsed = true;
    const isUnchanged = await verify(witness, host, call);
    if (!isUnchanged) this.#all.delete(key);
    return isUnchanged;
  }

  async #probe(
    type: CheckType,
    fields: FieldValues,
    context: ProbeContext,
    needsSeen: (() => boolean) | undefined,
  ): Promise<ProbeOutcome> {
    const declared = type.inputs!(fields);
    if (declared === undefined || !allowsWitness(context)) return await type.probe(fields, context);
    this.#evictUnused();
    const key = digestFields(fields);
    const witness = this.#all.get(key);
    if (
      witness?.type === type.name && await verify(witness, context.host, context) && !needsSeen?.()
    ) {
      witness.isUsed = true;
      return witness.outcome;
    }
    this.#all.delete(key);
    context.signal.throwIfAborted();
    const recording = new InputRecording(context.host, declared);
    const { host } = recording;
    const outcome = await type.probe(fields, { ...context, host, wholeHost: host });
    const inputs = recording.finish();
    if (outcome.status === "pass" && inputs !== undefined && this.#all.size < WITNESSES_MAX) {
      const isPlain = isPlainPass(outcome);
      this.#all.set(key, { type: type.name, inputs, outcome, isPlain, isUsed: true });
    }
    return outcome;
  }

  #evictUnused(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#evictedAtMs < UNUSED_MAX_MS) return;
    this.#evictedAtMs = nowMs;
    for (const [key, witness] of this.#all) {
      if (!witness.isUsed) this.#all.delete(key);
      witness.isUsed = false;
    }
  }
}

/** Whether an outcome is a pass with no reason and no data. */
export function isPlainPass(outcome: ProbeOutcome): boolean {
  const values = Object.values(outcome).filter((it) => it !== undefined);
  return outcome.status === "pass" && values.length === 1;
}

function allowsWitness(context: ProbeContext): boolean {
  const { isConfined, observers, seen, timeoutMs = CHECK_TIMEOUT_MS } = context;
  // With any of these, the outcome depends on more than the fields and the host.
  if (isConfined || observers || seen || context.listWritten?.().length) return false;
  // A survey puts paths into a command line, which all users can see.
  if (context.hasSecret?.("path")) return false;
  // A survey that stalls must leave time for the probe.
  return timeoutMs >= CHECK_TIMEOUT_MS;
}

/** Whether the host gives all answers of a witness again. */
async function verify({ inputs }: Witness, host: Host, call: HostCall): Promise<boolean> {
  try {
    const answers = await Promise.all(inputs.map((it) => readAgain(it, host, call)));
    return inputs.every(({ answer }, index) => answer === answers[index]);
  } catch (error) {
    if (error instanceof HostError) return false;
    throw error;
  }
}
