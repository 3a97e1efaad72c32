/**
 * Silences in words, for the status, the history and warnings.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { matchesPattern } from "../../model/node_patterns.ts";
import { NOTE_MAX_BYTES } from "../../model/report.ts";
import { foldNames } from "../name_list.ts";
import { effectsOf, type SilenceInfo, type SilenceScope } from "../silence_model.ts";
import { describeSilenceEdit, shortenSilence, spanFrom } from "./silence_edits.ts";
import { isoTime, timeText } from "./times.ts";

/** The silences that a batch names at most, and the problems that an acknowledgement does. */
const NOTES_MAX = 5;

/** The members of a scope: `web-[1-3]`, `role=db` or `all members`. */
export function describeSilencedMembers({ nodes, target }: SilenceScope): string {
  const names = nodes && foldNames(nodes).join(", ");
  return [names, target].filter(Boolean).join(" with ") || "all members";
}

/** What a silence does, when and why, without a subject: `drains web-2 and holds … until …: deploy`. */
export function silenceText(silence: SilenceInfo, time = timeText): string {
  const { kind, schedule = "*", check = "*", comment } = silence;
  const members = describeSilencedMembers(silence);
  const scope = `${schedule}/${check} on ${members}`;
  const what = kind === "maintenance"
    ? `keeps ${members} in maintenance`
    : kind === "accept"
    ? `accepts ${scope}`
    : kind === "ack"
    ? `acknowledges ${silence.problems ? problemsText(silence) : scope}`
    : `holds ${effectsOf(silence).join(" and ")} of ${scope}`;
  return `${what} ${periodText(silence, time)}${comment && `: ${comment}`}`;
}

/** As `silenceText`, with times as lengths from a Unix time: `keeps web-3 in maintenance for 1h`. */
export function silenceOnScreen(silence: SilenceInfo, nowMs: number): string {
  return shortenSilence(silenceText(silence, isoTime), spanFrom(nowMs));
}

/** A silence in the status on a terminal: `maintenance 5f0c: web-3 for 50m more: new disk`. */
export function silenceNoteOnScreen(silence: SilenceInfo, nowMs: number): string {
  const [text, span] = [silenceText(silence, isoTime), spanFrom(nowMs, " more")];
  return silence.kind === undefined
    ? `silence ${silence.id} ${shortenSilence(text, span)}`
    : `${silence.kind} ${silence.id}: ${describeSilenceEdit(text, "added", span)}`;
}

/** The first problems of an acknowledgement: `web/nginx on web-2; the absence or drain of db-1`. */
function problemsText(silence: SilenceInfo): string {
  const { problems = [] } = silence;
  const texts = problems.slice(0, NOTES_MAX).map(({ schedule, check, nodes, severity }) => {
    const members = describeSilencedMembers(nodes ? { nodes } : silence) +
      (severity ? " as a warning" : "");
    if (schedule === undefined) return `the absence or drain of ${members}`;
    return `${check === undefined ? schedule : `${schedule}/${check}`} on ${members}`;
  });
  const further = problems.length - texts.length;
  return texts.join("; ") + (further > 0 ? ` and ${further} more` : "");
}

/**
 * A line for each of the first silences that concern the actions of some checks of a batch. An accepted
 * finding concerns only a check of its name: it may last a year, and says nothing of the host.
 */
export function silenceNotes(
  silences: readonly SilenceInfo[],
  checks: readonly string[],
  head: (silence: SilenceInfo) => string,
): string[] {
  return silences.filter(({ kind, check = "*" }) =>
    checks.some((name) => kind !== "accept" || matchesPattern(check, name))
  ).slice(0, NOTES_MAX).map((each) =>
    truncateUtf8(`${head(each)} silence ${each.id} ${silenceText(each)}`, NOTE_MAX_BYTES).text
  );
}

/** When a silence is in effect: `until TIME`, `from TIME until TIME`, or its windows. */
function periodText(silence: SilenceInfo, time = timeText): string {
  const { kind, windows, nextAtMs, endsAtMs, untilMs = endsAtMs } = silence;
  const from = nextAtMs === undefined ? "" : `from ${time(nextAtMs)} `;
  const until = `${from}until ${time(untilMs)}`;
  if (kind === "ack") return `until it is resolved, at most ${until}`;
  if (windows === undefined) return until;
  const { cron, zone, durationMs } = windows;
  const next = silence.untilMs === undefined ? "" : `, ${from ? "next" : "now"} ${until}`;
  return `for ${formatDuration(durationMs)} at "${cron}" (${zone})${next}`;
}
