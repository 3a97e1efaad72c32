/**
 * The health of each receiver over all members that have it.
 * @module
 */
import {
  receiverProblems,
  type ReceiverSendersRecord,
  type ReceiverState,
} from "../../../../model/views/receiver_model.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { Labelled } from "./batches.ts";
import { compareTones } from "./tones.ts";
import { compareNaturally, numberText } from "./words.ts";

/** One receiver. */
export interface ReceiverRow extends Labelled {
  readonly name: string;
  /** Its kind, and its notifications on all senders: `webhook, 3 sent`. */
  readonly detail: string;
}

/** The receivers, worst first. `members` adds the problems of senders that have not answered the call. */
export function listReceivers(
  receivers: readonly ReceiverSendersRecord[],
  members: readonly MemberStatusRecord[],
): ReceiverRow[] {
  const reported = members.flatMap(({ receivers, stale }) => stale ? [] : receivers);
  return receivers.map(({ name, senders, states }): ReceiverRow => {
    const all = [...states, ...reported.filter((each) => each.name === name)];
    const count = (field: "sent" | "queued", word: string) => {
      const sum = states.reduce((sum, each) => sum + each[field], 0);
      return sum > 0 && `${numberText(sum)} ${word}`;
    };
    const detail = [all[0]?.kind, count("sent", "sent"), count("queued", "waiting")]
      .filter(Boolean).join(", ");
    return senders.length === 0
      ? { name, detail, tone: "fail", label: "no sender is up" }
      : { name, detail, ...judge(all) };
  }).sort((a, b) => compareTones(a.tone, b.tone) || compareNaturally(a.name, b.name));
}

/** The state of a receiver. It counts as working only after it has accepted a notification. */
function judge(states: readonly ReceiverState[]): Labelled {
  if (states.length === 0) return { tone: "unknown", label: "unknown" };
  if (states.some(({ error }) => error !== undefined)) return { tone: "fail", label: "down" };
  if (states.flatMap(receiverProblems).length > 0) return { tone: "warning", label: "warning" };
  return states.some(({ sent }) => sent > 0)
    ? { tone: "pass", label: "works" }
    : { tone: "due", label: "nothing sent yet" };
}
