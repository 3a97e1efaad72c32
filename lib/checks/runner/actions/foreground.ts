/**
 * Explains the timeout of an action that has started a program in the foreground. Such an action has made its
 * check pass, and the kill undoes that.
 * @module
 */
import type { Outcome } from "../../../model/check.ts";
import { withClause } from "../../outcomes.ts";
import type { Probe } from "../../probe.ts";
import type { CheckMemory } from "../../probe_context.ts";
import { findRepair } from "../../repairs/traits.ts";
import type { Task } from "../task.ts";
import type { EndedAction } from "./ended_action.ts";

/** How long the check may delay the kill. */
const LAST_PROBE_MAX_MS = 5_000;
const ADVICE = "the check passed while its action ran, but the program stayed in the foreground " +
  'and was killed: end the action with "&" to start it in the background, or run it as a service';

/**
 * Waits for the end of an action with `wait`, which must call its argument before it kills the action for its
 * timeout. The check then runs once, unless `findProbe` finds that it may not run.
 */
export async function watchForeground<Ended extends EndedAction | undefined>(
  task: Task,
  findProbe: () => Probe | undefined,
  wait: (beforeTimeout: (() => Promise<void>) | undefined) => Promise<Ended>,
): Promise<Ended> {
  // A built-in repair makes its check pass before the action starts.
  if (task.check.action === undefined || findRepair(task.check)) return await wait(undefined);
  const over = new AbortController();
  let hasPassed = false;
  try {
    const ended = await wait(async () => {
      const probe = findProbe();
      if (probe === undefined) return;
      const disarm = task.pipeline.timers.after(LAST_PROBE_MAX_MS, () => over.abort());
      const { status } = await task.pipeline.prober.outcome(asLastProbe(probe, over.signal));
      disarm();
      hasPassed = status === "pass";
    });
    const isForeground = hasPassed && ended?.end.type === "timed_out";
    return isForeground ? { ...ended, isForeground } : ended;
  } finally {
    over.abort();
  }
}

/** Adds the advice to the failure of a check. */
export function withForegroundAdvice(outcome: Outcome): Outcome {
  return withClause(outcome, { type: "foreground", text: ADVICE });
}

/** The outcome of this probe is not reported, so it must not move the position of a `log` check. */
function asLastProbe(probe: Probe, stopping: AbortSignal): Probe {
  const { memory } = probe.options;
  const readOnly: CheckMemory | undefined = memory && {
    shared: (subject) => memory.shared(subject),
    own<T>(role: string) {
      const remembered = memory.own<T>(role);
      return remembered && { read: () => remembered.read(), write: () => Promise.resolve() };
    },
  };
  const options = { ...probe.options, memory: readOnly, isDuringAction: true };
  return { ...probe, stopping, options };
}
