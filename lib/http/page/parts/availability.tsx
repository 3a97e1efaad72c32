/**
 * The past of a schedule or a check as a bar, with its availability.
 * @module
 */
import type { AvailabilityRecord } from "../../../status/availability.ts";
import { h, type VNode } from "../../../std/preact.ts";
import { type ApiResource, useResource } from "../data/resource.ts";
import { type PageQuery, type Route, withQuery } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { TONES } from "../model/tones.ts";
import { clockText, listText, percentText, stepText } from "../model/words.ts";
import { rangeOf } from "./history.tsx";

/** The availability asks each member, so it is read at most this often. */
const PAUSE_MS = 60_000;
/** A shorter bar has no time at its middle. */
const MIDDLE_FROM_STEPS = 4;
/** The tones of the numbers of a step. */
const STEP_TONES = ["pass", "warning", "fail", "unknown"] as const;

/** The availability in the range of a route; `query` may have `schedule` and `check`. */
export function useAvailability(
  route: Route,
  query: PageQuery = {},
): ApiResource<AvailabilityRecord> {
  const path = withQuery("availability", { period: rangeOf(route).period, ...query });
  return useResource(path, ["status"], PAUSE_MS);
}

/** The bar of a schedule, or of one of its checks. It keeps its place while it is not known. */
export function Bar(
  { of: { data }, schedule, check }: {
    of: ApiResource<AvailabilityRecord>;
    schedule: string;
    check?: string;
  },
): VNode {
  const nowMs = useShell().connection.now();
  const whole = data?.schedules.find((each) => each.schedule === schedule);
  const row = check === undefined ? whole : whole?.checks?.find((each) => each.check === check);
  if (data === undefined || row === undefined) return <div class="past" />;
  const figure = row.availability === null ? "no data" : percentText(row.availability);
  const first = findFirstStep(data);
  const [bar, fromMs] = [row.bar.slice(first), Date.parse(data.from) + first * data.step_ms];
  return (
    <div class="past" role="img" aria-label={`Availability in the last ${data.period}: ${figure}`}>
      <div class="steps">
        {bar.map((step, index) => {
          const total = step.reduce((sum, seconds) =>
            sum + seconds
          );
          const parts = STEP_TONES.map((tone, at) => ({ tone, share: step[at]! / total }))
            .filter(({ share }) =>
              share > 0
            );
          const from = clockText(fromMs + index * data.step_ms, nowMs);
          const texts = parts.map(({ tone, share }) => `${percentText(share)} ${TONES[tone]}`);
          return (
            <span key={index} title={`From ${from}: ${texts.join(", ") || "no data"}`}>
              {parts.map(({ tone, share }) => (
                <span key={tone} class={tone} style={{ flexGrow: 100 * share }} />
              ))}
            </span>
          );
        })}
      </div>
      <b>{figure}</b>
      <div class="times">
        {[0, 0.5].map((share) => {
          const atMs = fromMs + share * bar.length * data.step_ms;
          const isShown = share === 0 || bar.length >= MIDDLE_FROM_STEPS;
          return <span key={share}>{isShown && stepText(atMs, data.period)}</span>;
        })}
        <span>now</span>
      </div>
    </div>
  );
}

/** The first step in which any schedule has run, so that a new cluster shows no empty past. */
function findFirstStep({ schedules }: AvailabilityRecord): number {
  return Math.min(...schedules.map(({ bar }) => {
    const first = bar.findIndex((step) => step.some((seconds) => seconds > 0));
    return first === -1 ? bar.length - 1 : first;
  }));
}

/** Explains the bars, and says what they lack. */
export function Legend({ of: { data, error } }: { of: ApiResource<AvailabilityRecord> }): VNode {
  return (
    <p class="counts legend">
      {error && `The availability is not known: ${error.message}.`}
      {!!data?.unanswered.length && `The history of ${listText(data.unanswered)} is missing.`}
      {data && STEP_TONES.map((tone) => (
        <span key={tone}>
          <span class={`swatch ${tone}`} />
          {TONES[tone]}
        </span>
      ))}
    </p>
  );
}
