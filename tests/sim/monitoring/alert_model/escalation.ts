/**
 * The promises to a receiver with `after`:
 *
 * 1. It gets each problem that lasts unacknowledged for that time.
 * 2. It gets no alert earlier. The wait begins again after a recovery or an acknowledgement.
 * 3. It gets no repair.
 *
 * Promise 4 of `promises.ts` ensures that it gets no recovery without the alert.
 * @module
 */
import type { AlertHistory, Finding } from "./promises.ts";
import { listOpen } from "./trace.ts";
import type { Verdict } from "./truth.ts";

const isUnattended = (it: Verdict) => it.is === "due" && !it.isAcknowledged;
const isAcknowledged = (it: Verdict) => it.is === "due" && it.isAcknowledged === true;
const mayBeUnattended = (it: Verdict) =>
  isUnattended(it) || (it.is === "undecided" && Boolean(it.lastKnown));

function* escalatesLastingProblems(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages, graceMs, trace } = history;
  const isOpenAt = (atMs: number) => listOpen(messages.filter((it) => it.atMs <= atMs)).length > 0;
  for (const [node, line] of members) {
    for (const { fromMs, untilMs } of line.spans(isUnattended)) {
      const dueMs = fromMs + receiver.afterMs! + graceMs;
      if (untilMs < fromMs + receiver.afterMs! && !isOpenAt(dueMs)) {
        const isAttended = line.during(untilMs, untilMs).some(isAcknowledged);
        const what = isAttended ? "an acknowledged" : "a short";
        history.noteTested(`8 ${what} problem does not escalate`, untilMs);
      }
      for (const atMs of [dueMs, ...messages.map(({ atMs }) => atMs)]) {
        if (atMs < dueMs || atMs >= Math.min(untilMs, trace.endMs)) continue;
        history.noteTested("8 a lasting problem escalates", atMs);
        if (!isOpenAt(atMs)) yield { atMs, node, rule: "a lasting problem does not escalate" };
      }
    }
  }
}

function* escalatesNothingEarly(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages, graceMs } = history;
  const lines = [...members.values()];
  const startsMs = lines.flatMap((line) => line.spans(mayBeUnattended)).map(({ fromMs }) => fromMs);
  const isCalm = (it: Verdict) => it.is === "over" || isAcknowledged(it);
  const wasCalmUntil = (atMs: number) =>
    lines.every((line) => line.during(atMs - graceMs, atMs - 1).every(isCalm));
  for (const [index, { atMs, state }] of messages.entries()) {
    if (state === "resolved" || listOpen(messages.slice(0, index)).length > 0) continue;
    history.noteTested("8 an escalation is not early", atMs);
    const earlier = startsMs.filter((ms) => ms < atMs);
    const sinceMs = Math.max(Math.min(...earlier), ...earlier.filter(wasCalmUntil));
    if (wasCalmUntil(atMs)) yield { atMs, rule: "an acknowledged or ended problem escalates" };
    else if (atMs < sinceMs + receiver.afterMs!) yield { atMs, rule: "an escalation is early" };
  }
}

/** The promise about the subjects of repairs. */
export function* escalatesNoRepair({ messages }: AlertHistory): Iterable<Finding> {
  for (const { atMs } of messages) yield { atMs, rule: "a repair escalates" };
}

/** The promises about lasting problems, beside the ordinary ones. */
export const ESCALATION_PROMISES = [escalatesLastingProblems, escalatesNothingEarly];
