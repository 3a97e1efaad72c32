/**
 * The phases of a roll-out. Each member reports its phase to the origin, which shows it to clients. Nothing
 * else depends on phases, so they are neither stored nor resent. Phases only advance, so a late or repeated
 * call is harmless.
 * @module
 */
import { boolean, type Decoded, oneOf, row } from "../../base/msgpack_codec.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Batch } from "../../model/batch.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID_TEXT } from "../../model/id_codec.ts";
import { type MemberProgress, type Phase, PHASES } from "../../model/progress.ts";
import type { Clock } from "../../base/platform/runtime.ts";

/** The phase that the calling member has entered. */
export type PhaseMessage = Decoded<typeof PHASE_MESSAGE>;
const PHASE_MESSAGE = row({ batchId: BATCH_ID_TEXT, phase: oneOf(PHASES) });

/** Reports a phase to the origin of a batch. The response says whether the phase was new. */
export const ENTER_PHASE: Method<PhaseMessage, boolean> = {
  name: "rollout.phase",
  runsLate: true,
  request: PHASE_MESSAGE,
  response: boolean,
};

/** The member's side: returns a function that reports each phase to the origin once. */
export function makePhaseSender(calls: PeerCalls): (batch: Batch, phase: Phase) => void {
  const sent = new WeakMap<Batch, Phase>();
  return (batch, phase) => {
    if (!isLater(phase, sent.get(batch))) return;
    sent.set(batch, phase);
    void calls.call(batch.origin.name, ENTER_PHASE, { batchId: batch.id, phase });
  };
}

export interface MemberPhasesOptions {
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly batches: Pick<Dissemination, "progress">;
  readonly onChange: (batchId: BatchId, node: string) => void;
}

/** The origin's side: the last phase of each member. */
export class MemberPhases {
  readonly #options: MemberPhasesOptions;
  /** Keyed by a batch's map of members, so that the phases are garbage-collected with it. */
  readonly #phases = new WeakMap<object, Map<string, { phase: Phase; sinceMs: number }>>();

  constructor(options: MemberPhasesOptions) {
    this.#options = options;
    options.calls.serve(ENTER_PHASE, (message, from) => this.#receive(message, from));
  }

  /** A member's progress, with its phase if it is running and has reported one. */
  withPhase(batchId: BatchId, node: string, progress: MemberProgress): MemberProgress {
    if (progress.state !== "running") return progress;
    const { batches, clock } = this.#options;
    const members = batches.progress(batchId);
    const known = members && this.#phases.get(members)?.get(node);
    if (known === undefined) return progress;
    return { ...progress, phase: known.phase, phaseMs: Math.round(clock.nowMs() - known.sinceMs) };
  }

  #receive({ batchId, phase }: PhaseMessage, node: string): boolean {
    const { batches, clock, onChange } = this.#options;
    const members = batches.progress(batchId);
    if (!members?.has(node)) return false;
    const phases = this.#phases.get(members) ?? new Map();
    if (!isLater(phase, phases.get(node)?.phase)) return false;
    this.#phases.set(members, phases.set(node, { phase, sinceMs: clock.nowMs() }));
    if (members.get(node)!.state === "running") onChange(batchId, node);
    return true;
  }
}

function isLater(phase: Phase, than: Phase | undefined): boolean {
  return than === undefined || PHASES.indexOf(phase) > PHASES.indexOf(than);
}
