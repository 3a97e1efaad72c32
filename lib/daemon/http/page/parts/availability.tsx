/**
 * The availability of a schedule or a check, as a bar and a percentage.
 * @module
 */
import { type AvailabilityRecord, PERIODS } from "../../../../model/views/availability.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import { h, type VNode } from "../../../../base/npm/preact.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { type PageQuery, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import {
  countRecordedSteps,
  hasResults,
  isYoung,
  listSteps,
  STEP_TONES,
  trimSteps,
} from "../model/bars.ts";
import { TONES } from "../model/tones.ts";
import { clockText, listText, percentText, stepText } from "../model/words.ts";
import { rangeOf } from "./history.tsx";

/** Reading the availability queries every member, so it is done at most this often. */
const PAUSE_MS = 60_000;

/** `isShortened`: whether the bars cover less than the selected range. */
export type ShownAvailability = ApiResource<AvailabilityRecord> & { readonly isShortened: boolean };

/**
 * The availability in the route's time range, starting at the first data. If no range is selected and the
 * cluster is less than an hour old, the finer steps of the hour are used. `query` may have `schedule`,
 * `check`, `target` and `nodes`. Without it, nothing is read.
 */
export function useAvailability(
  route: Route,
  query: PageQuery | undefined,
): ShownAvailability {
  const usePeriod = (period: string) =>
    useResource<AvailabilityRecord>(
      query && period ? withQuery("availability", { period, ...query }) : "",
      ["status"],
      { pauseMs: PAUSE_MS },
    );
  const chosen = usePeriod(rangeOf(route).period);
  // The last hour may lie in two steps of the day.
  const isNew = !route.query.since && chosen.data && countRecordedSteps(chosen.data) <= 2;
  const hour = usePeriod(isNew ? "hour" : "");
  const fits = isNew && (!hour.data || countRecordedSteps(hour.data) < PERIODS.hour.steps);
  const shown = fits ? hour : chosen;
  return { ...shown, isShortened: shown.data !== undefined && isYoung(shown.data) };
}

/** The bar of a schedule, or of one of its checks. An empty placeholder is shown while the data loads. */
export function Bar(
  { of: { data, isShortened }, schedule, check, members }: {
    of: ShownAvailability;
    schedule: string;
    check?: string;
    members: readonly MemberStatusRecord[];
  },
): VNode {
  const nowMs = useShell().connection.now();
  const whole = data?.schedules.find((each) => each.schedule === schedule);
  const row = check === undefined ? whole : whole?.checks?.find((each) => each.check === check);
  if (data === undefined || row === undefined) return <div class="past" />;
  const applied = members.filter(({ schedules }) => schedules.includes(schedule));
  const isIncomplete = applied.some(({ node }) => data.unanswered.includes(node));
  const isKnown = hasResults(row.bar);
  const figure = isKnown ? percentText(row.availability!) : "no data";
  const all = listSteps(data, row.bar, { members: applied.length, nowMs });
  const steps = isShortened ? trimSteps(all, data.step_ms) : all;
  const startMs = steps[0]!.fromMs;
  const totalLength = steps.reduce((sum, { length }) => sum + length, 0);
  // A warning counts as available, which an orange bar beside "100 %" does not say by itself.
  const hasWarnings = steps.some(({ parts }) => parts.some(({ tone }) => tone === "warning"));
  // The figure lacks the failures of a member that is down, and so may rise when that member dies.
  const caption = isIncomplete ? "incomplete" : hasWarnings ? "with warnings" : "available";
  const label = `Availability in the last ${data.period}: ${figure}` +
    (isKnown && isIncomplete ? `, ${caption}` : "");
  return (
    <div class="past" role="img" aria-label={label}>
      <div class="steps">
        {steps.map(({ fromMs, length, filled, parts }, index) => {
          const from = clockText(fromMs, nowMs);
          const texts = parts.map(({ tone, share }) => `${percentText(share)} ${TONES[tone]}`);
          return (
            <span
              key={index}
              title={`From ${from}: ${texts.join(", ") || "no data"}`}
              style={{ flexGrow: 100 * length / totalLength }}
            >
              {parts.map(({ tone, share }) => (
                <span
                  key={tone}
                  class={tone}
                  style={{ flexGrow: 100 * share, width: `${100 * filled}%` }}
                />
              ))}
            </span>
          );
        })}
      </div>
      <b>{figure}</b>
      <div class="times">
        <span>{stepText(startMs, data.period)}</span>
        <span>{stepText((startMs + nowMs) / 2, data.period)}</span>
        <span>now</span>
      </div>
      <small>{isKnown && caption}</small>
    </div>
  );
}

/** Explains the bars, and says what they lack. */
export function Legend({ of: { data, error, isShortened } }: { of: ShownAvailability }): VNode {
  const notes = [
    error && `The availability could not be loaded: ${error.message}.`,
    !!data?.unanswered.length && `The history of ${listText(data.unanswered)} is missing.`,
    isShortened && "Each bar begins with its first result.",
  ];
  // The notes are bare text, since a `span` of the legend does not wrap on a phone.
  return (
    <p class="counts legend">
      {notes.filter(Boolean).join(" ") || undefined}
      {data && STEP_TONES.map((tone) => (
        <span key={tone}>
          <span class={`swatch ${tone}`} />
          {tone === "fail" ? "failing or error" : TONES[tone]}
        </span>
      ))}
    </p>
  );
}
