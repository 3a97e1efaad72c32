/**
 * The edit of a silence in the history, in words for a terminal and the web UI.
 * @module
 */
import type { SilenceEdit } from "../../silence_edit.ts";
import { ageText, clockText } from "./times.ts";

/** Formats the period in which a silence is active. `fromMs` is absent if the silence has started. */
export type SpanFormat = (span: { readonly fromMs?: number; readonly untilMs: number }) => string;

/**
 * Formats a period relative to a Unix time: `for 1h`, or `in 5d (TIME), for 2h`. `suffix` is appended if the
 * period has started. With `isPast`, as in the history, the clock time of the start is omitted.
 */
export function spanFrom(nowMs: number, suffix = "", { isPast = false } = {}): SpanFormat {
  // Round to minutes, because the event is recorded a moment after the silence is created.
  const length = (ms: number) => ageText(ms < 60_000 ? ms : Math.round(ms / 60_000) * 60_000);
  return ({ fromMs, untilMs }) =>
    fromMs === undefined || fromMs <= nowMs
      ? `for ${length(untilMs - nowMs)}${suffix}`
      : `in ${length(fromMs - nowMs)}${isPast ? "" : ` (${clockText(fromMs)})`}, for ${
        length(untilMs - fromMs)
      }`;
}

/** What follows the label of a silence's edit: `web-3 for 1h: new disk`. An ended one has no period. */
export function describeSilenceEdit(
  silence: SilenceEdit,
  { change, comment }: { readonly change?: string; readonly comment?: string | undefined },
  format: SpanFormat,
): string {
  const period = change === "removed" ? "" : describePeriod(silence, format);
  return `${silence.subject}${period && ` ${period}`}${comment ? `: ${comment}` : ""}`;
}

/** When a silence is in effect: its span, or its windows. */
export function describePeriod(
  { kind, recurrence, fromMs, untilMs }: SilenceEdit,
  format: SpanFormat,
): string {
  if (kind === "ack") return "until it is resolved";
  if (untilMs === undefined) return recurrence ?? "";
  const span = format({ fromMs, untilMs });
  return recurrence ? `${recurrence}, ${fromMs === undefined ? "now" : "next"} ${span}` : span;
}
