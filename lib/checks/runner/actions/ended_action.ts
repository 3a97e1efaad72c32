/**
 * Builds the result of an action that has ended. If a failed action wrote more output than a result can
 * contain, the result also keeps the last lines, because the error is usually there.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import { encodeUtf8, truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import type { Revealed } from "../../secrets/secrets.ts";
import type { ActionResult } from "../../../model/check.ts";
import { tailOf } from "../../../model/long_output.ts";
import { LAST_OUTPUT_BYTES, type OrderResult } from "../../../base/platform/host.ts";

/** The line that replaces the dropped lines. */
const GAP = "\n…\n";

/** An action as the host reports it, before redaction. */
export type EndedAction = ActionResult & Pick<OrderResult, "lastOutput" | "answer"> & {
  /** Set if its check passed just before it was killed for its timeout. */
  readonly isForeground?: boolean;
};

/** Whether an action has exited with 0. */
export function hasSucceeded({ end }: Pick<ActionResult, "end">): boolean {
  return end.type === "exited" && end.code === 0;
}

/** Redacts the result of an action, and cuts its output to `ACTION_OUTPUT_MAX_BYTES`. */
export function resultOfAction(
  { lastOutput, answer: _, isForeground: _isForeground, ...ended }: EndedAction,
  revealed: Pick<Revealed, "action">,
): ActionResult {
  const action = revealed.action(ended);
  const last = ended.droppedBytes === 0 ? ended.output : lastOutput;
  if (hasSucceeded(ended) || action.droppedBytes === 0 || !last) return action;
  const { output } = revealed.action({ ...ended, output: lastBytes(last, LAST_OUTPUT_BYTES) });
  // The tail may begin in the middle of a secret, which the redactor cannot recognize. So keep only its last
  // third.
  const tail = lastBytes(output, Math.floor(Math.min(utf8Length(output), LAST_OUTPUT_BYTES) / 3));
  const head = truncateUtf8(action.output, ACTION_OUTPUT_MAX_BYTES - utf8Length(GAP + tail));
  const droppedBytes = Math.max(1, action.droppedBytes + head.droppedBytes - utf8Length(tail));
  return { ...action, output: head.text + GAP + tail, droppedBytes };
}

function lastBytes(text: string, maxBytes: number): string {
  return new TextDecoder().decode(tailOf(encodeUtf8(text), maxBytes));
}
