/**
 * The command of `gcheck run -detach`. It is started and awaited like a detached action. Its result looks
 * like the result of any other command, except that stdout and stderr are one stream.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import type { CheckType } from "../../check_type.ts";
import { statusText } from "../../probes/command_line.ts";
import { withShortReason } from "../../outcomes.ts";
import type { Probe, Prober } from "../../probe.ts";
import { findType } from "../../registry.ts";
import { OutputCapture } from "../../probes/output_capture.ts";
import type { Revealed } from "../../secrets/secrets.ts";
import { type CheckResult, endText, type Outcome, resultOf } from "../../../model/check.ts";
import type { DetachedStart } from "../../../base/platform/host.ts";
import { type EndedAction, resultOfAction } from "./ended_action.ts";

/**
 * Audits a command and fetches its input. Resolves with what to start, or with an outcome if it cannot start.
 */
export async function prepareCommand(
  probe: Probe,
  prober: Pick<Prober, "outcome">,
): Promise<DetachedStart | Outcome> {
  let start: DetachedStart | undefined;
  const prepare: CheckType["probe"] = async (fields, context) => {
    start = await probe.type.detached!.prepare(fields, context);
    return { status: "pass" };
  };
  const outcome = await prober.outcome({ ...probe, type: { ...probe.type, probe: prepare } });
  return outcome.status === "pass" ? start! : outcome;
}

/** Builds the result of a detached command from how it ended. */
export function commandResult(revealed: Revealed, ended: EndedAction): CheckResult {
  const { check } = revealed;
  const { end, durationMs } = ended;
  if (end.type === "refused") {
    return resultOf(check, { outcome: { status: "error", reason: end.reason }, durationMs });
  }
  const text = revealed.output(ended.output);
  const capture = new OutputCapture();
  capture.write(encodeUtf8(text), "stdout");
  const { digest, ...kept } = capture.output();
  const output = {
    ...kept,
    droppedBytes: kept.droppedBytes + ended.droppedBytes,
    ...(ended.droppedBytes === 0 && { digest }),
    ...(end.type === "exited" && { status: end.code }),
  };
  const command = quote(findType(check)!.detached!.describe(check.fields));
  const found = (): Outcome => {
    if (end.type !== "exited") {
      const reason = end.type === "interrupted"
        ? "interrupted: the command is gone and has not recorded its end; it is not run again"
        : endText(end);
      return { status: "error", reason };
    }
    if (end.code === 0) return { status: "pass" };
    const stdout = ended.lastOutput ? resultOfAction(ended, revealed).output : text;
    const status = statusText({ status: end.code, stdout, stderr: "" });
    return { status: "fail", reason: `${command}: status is ${status}, expected 0` };
  };
  return resultOf(check, {
    outcome: revealed.outcome(withShortReason(found())),
    durationMs,
    output,
  });
}
