/**
 * Silences in words, for the status, the history and warnings.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { matchesPattern } from "../../node_patterns.ts";
import { NOTE_MAX_BYTES } from "../../report.ts";
import type { SilenceEdit } from "../../silence_edit.ts";
import { effectsOf, type SilenceInfo } from "../silence_model.ts";
import { describePeriod, type SpanFormat, spanFrom } from "./silence_edits.ts";
import {
  describeAcceptedParts,
  describeAcknowledged,
  describeSilencedMembers,
} from "./silence_scopes.ts";
import { isoSeconds, timeText } from "./times.ts";

/** Maximum number of silences that a batch's notes list. */
const NOTES_MAX = 5;

/** What a silence does, when and why, without a subject: `drains web-2 and holds … until …: deploy`. */
export function silenceText(silence: SilenceInfo, time = timeText): string {
  const { verb, object } = describeEffect(silence);
  const span: SpanFormat = ({ fromMs, untilMs }) =>
    `${fromMs === undefined ? "" : `from ${time(fromMs)} `}until ${time(untilMs)}`;
  const limit = silence.kind === "ack" ? `, at most ${span(findSpan(silence))}` : "";
  const suffix = silence.kind === "maintenance" ? " in maintenance" : "";
  return withComment(silence, `${verb} ${object}${suffix} ${periodText(silence, span)}${limit}`);
}

/** As `silenceText`, with times as lengths from a Unix time: `keeps web-3 in maintenance for 1h`. */
export function silenceOnScreen(silence: SilenceInfo, nowMs: number, after = ""): string {
  const { verb, object } = describeEffect(silence, { isShort: true });
  const suffix = silence.kind === "maintenance" ? " in maintenance" : "";
  const period = periodText(silence, spanFrom(nowMs, after));
  return withComment(silence, `${verb} ${object}${suffix} ${period}`);
}

/** A silence in the status on a terminal: `maintenance 5f0c: web-3 for 50m more: new disk`. */
export function silenceNoteOnScreen(silence: SilenceInfo, nowMs: number): string {
  const { id, kind } = silence;
  if (kind === undefined) return `silence ${id} ${silenceOnScreen(silence, nowMs, " more")}`;
  const { object } = describeEffect(silence, { isShort: true });
  const period = periodText(silence, spanFrom(nowMs, " more"));
  return withComment(silence, `${kind} ${id}: ${object} ${period}`);
}

/** What a silence does to which checks and members. The short form has no `*` for all of them. */
function describeEffect(
  silence: SilenceInfo,
  { isShort = false } = {},
): { readonly verb: string; readonly object: string; readonly preposition?: string } {
  const { kind, schedule = "*", check = "*", problems } = silence;
  const named = describeSilencedMembers(silence);
  const members = isShort && named === "*" && kind !== "ack" ? "all members" : named;
  const scope = `${schedule}/${check} on ${members}`;
  if (kind === "maintenance") return { verb: "keeps", object: members };
  if (kind === "accept") {
    const only = silence.parts ? ` (only ${describeAcceptedParts(silence)})` : "";
    return { verb: "accepts", object: scope + only };
  }
  if (kind === "ack") {
    return { verb: "acknowledges", object: problems ? describeAcknowledged(silence) : scope };
  }
  const isAll = isShort && schedule === "*" && check === "*";
  const preposition = isAll ? "on" : "of";
  const effects = effectsOf(silence);
  const what = isShort
    ? effects.map((each) => each === "alerts" ? "suppresses alerts" : `blocks ${each}`).join(
      " and ",
    )
    : `holds ${effects.join(" and ")}`;
  const verb = `${what} ${preposition}`;
  return { verb, object: isAll ? members : scope, preposition };
}

function withComment({ comment }: SilenceInfo, text: string): string {
  return comment ? `${text}: ${comment}` : text;
}

/**
 * A note for each of the first few silences that affect the actions of a batch's checks. An accepted failure
 * is noted only for a check with the same name, because it may last a year and does not concern the whole
 * host.
 */
export function silenceNotes(
  silences: readonly SilenceInfo[],
  checks: readonly string[],
  head: (silence: SilenceInfo) => string,
): string[] {
  return silences.filter(({ kind, check = "*" }) =>
    checks.some((name) => kind !== "accept" || matchesPattern(check, name))
  ).slice(0, NOTES_MAX).map((each) => {
    // The reader's time zone may differ from that of the member which writes the note.
    const note = `${head(each)} silence ${each.id} ${silenceText(each, isoSeconds)}`;
    return truncateUtf8(note, NOTE_MAX_BYTES).text;
  });
}

/** A silence as the history keeps it. */
export function summarizeSilence(silence: SilenceInfo): SilenceEdit {
  const { kind = "silence", hold, windows } = silence;
  const { object, preposition } = describeEffect(silence, { isShort: true });
  const { fromMs, untilMs } = findSpan(silence);
  return {
    kind,
    subject: kind === "silence" && hold ? `only ${hold} ${preposition} ${object}` : object,
    recurrence: windows &&
      `for ${formatDuration(windows.durationMs)} at "${windows.cron}" (${windows.zone})`,
    fromMs,
    untilMs: windows && silence.untilMs === undefined ? undefined : untilMs,
  };
}

function periodText(silence: SilenceInfo, format: SpanFormat): string {
  return describePeriod(summarizeSilence(silence), format);
}

function findSpan(
  { nextAtMs, endsAtMs, untilMs = endsAtMs }: SilenceInfo,
): Parameters<SpanFormat>[0] {
  return { fromMs: nextAtMs, untilMs };
}
