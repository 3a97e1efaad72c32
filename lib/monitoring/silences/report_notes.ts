/**
 * Adds a note to a member's report if a batch has changed the member although a silence blocks its repairs.
 * @module
 */
import { REPORT_NOTES_MAX } from "../../base/limits.ts";
import type { ReadBody } from "../../model/body.ts";
import { mayChangeHost } from "../../checks/effects.ts";
import { findCode } from "../../model/outcome_code.ts";
import type { Report } from "../../model/report.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import { silenceNotes } from "../../model/views/text/silences.ts";

/** How such a note begins. */
export const SILENCED_NOTE = "acted although";

/** The report with a note for each silence, if an action or the command of `gcheck run` has started. */
export function withSilenceNotes(
  report: Report,
  body: ReadBody,
  silences: readonly SilenceInfo[],
): Report {
  if (silences.length === 0 || report.type !== "checks" || body.type !== "checks") return report;
  const commands = body.checks.filter((check) => mayChangeHost({ ...check, action: undefined }));
  const acted = report.results.filter(({ check, outcome, action }) =>
    action === undefined
      ? outcome.status !== "skipped" && !findCode(outcome, "unaudited") &&
        commands.some(({ name }) => name === check)
      : action.end.type !== "refused"
  );
  const notes = silenceNotes(silences, acted.map(({ check }) => check), () => SILENCED_NOTE);
  if (notes.length === 0) return report;
  return { ...report, notes: [...notes, ...report.notes ?? []].slice(0, REPORT_NOTES_MAX) };
}
