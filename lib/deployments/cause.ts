/**
 * The cause of an abort: the error of a repair or of a service, rather than its symptoms.
 * @module
 */
import { truncateUtf8 } from "../base/utf8.ts";
import { type CheckResult, isSuccess } from "../model/check.ts";
import { readPublicReason } from "../model/private_span.ts";
import { withoutContent } from "../model/reason_patterns.ts";
import { withCauseFirst, withPlainShellName } from "../status/cause.ts";
import { describeActionError } from "../status/failure_text.ts";
import type { DeployFailure } from "./next.ts";
import { CAUSE_MAX_BYTES } from "./record.ts";
import type { NewFailure } from "./report.ts";

const LOG_LINES = 20;
const LOG_LINE_BYTES = 300;

/** What explains a failure. */
export type FailureEvidence = Pick<NewFailure, "error" | "log">;

/** The failure that explains the most. */
export function findCulprit(failures: readonly DeployFailure[]): DeployFailure | undefined {
  return failures.find(({ error, log }) => error ?? log) ?? failures[0];
}

/** Names the culprit for the record of a deployment, which every token may read. */
export function describeCause(failures: readonly DeployFailure[]): string {
  const { node, schedule, check, summary = "", error = withCauseFirst(summary) } = findCulprit(
    failures,
  )!;
  const head = check === undefined
    ? `${node} did not pass`
    : `${schedule}/${check} failed on ${node}`;
  return truncateUtf8(error ? `${head}: ${error}` : head, CAUSE_MAX_BYTES).text;
}

/** Why a repair has failed. A later `result` has no output, so the last `repair` is preferred. */
export function explainRepair(
  result: CheckResult,
  repair: CheckResult | undefined,
): FailureEvidence {
  const failed = repair?.action && !isSuccess(repair.outcome) ? repair : result;
  const { action, outcome, errorLine, isUndone, validateOutput } = failed;
  const text = action?.excerpts?.find(({ kind }) => kind === "service_log")?.text;
  // The reason of a service's change names the step that has failed, and not why the change began.
  const isChange = isUndone || errorLine !== undefined || validateOutput !== undefined;
  if (isChange) return explainByLog(readPublicReason(outcome), { text, errorLine });
  const error = action?.end.type === "refused" ? undefined : describeActionError(failed);
  if (error === undefined) return {};
  return explainByLog(`its repair ended with ${withoutContent(withPlainShellName(error))}`, {
    text,
  });
}

/** Adds the output of a service to a public `summary`. Only its `errorLine` is public too. */
export function explainByLog(
  summary: string,
  { text = "", errorLine = "" }: { text?: string | undefined; errorLine?: string | undefined },
): FailureEvidence {
  const error = summary.includes(errorLine) ? summary : `${errorLine} (${summary})`;
  const lines = text.split("\n").filter(Boolean).slice(-LOG_LINES);
  return {
    error: truncateUtf8(error, CAUSE_MAX_BYTES).text,
    ...lines.length > 0 && { log: lines.map((line) => truncateUtf8(line, LOG_LINE_BYTES).text) },
  };
}
