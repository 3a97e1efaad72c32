/**
 * Times, in the browser's zone and relative to the daemon's clock.
 * @module
 */
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useNow, useShell } from "../data/shell.ts";
import { findSpan, isSpread, type MemberOccurrence } from "../model/occurrences.ts";
import { clockText, spanText, zoneText } from "../model/words.ts";

/** A time in ISO 8601 or in Unix milliseconds. */
interface TimeProps {
  readonly at: string | number;
}

/** The time of day, with the date if that is not today. `hasZone`: it names the zone. */
export function Clock({ at, hasZone }: TimeProps & { hasZone?: boolean }): VNode {
  const time = new Date(at);
  const text = clockText(time.getTime(), useShell().connection.now());
  return (
    <time title={time.toString()}>{hasZone ? `${text} ${zoneText(time.getTime())}` : text}</time>
  );
}

/** The time since `at`: `5 min`. */
export function Elapsed({ at }: TimeProps): VNode {
  const time = new Date(at);
  return <time title={time.toString()}>{spanText(useNow(1_000) - time.getTime())}</time>;
}

/** The time until `at`: `in 5 min`. */
export function Remaining({ at }: TimeProps): VNode {
  const time = new Date(at);
  const leftMs = time.getTime() - useNow(1_000);
  return <time title={time.toString()}>{leftMs < 500 ? "due" : `in ${spanText(leftMs)}`}</time>;
}

/** How long a state has lasted on some members: `for 5 min, since 14:02:11`; nothing without a time. */
export function Since({ starts }: { starts: readonly MemberOccurrence[] }): VNode | null {
  if (starts.length === 0) return null;
  const [firstMs, lastMs] = findSpan(starts);
  return isSpread(starts)
    ? (
      <>
        for <Elapsed at={firstMs} /> on the first, and <Elapsed at={lastMs} /> on the last
      </>
    )
    : (
      <>
        for <Elapsed at={firstMs} />, since <Clock at={firstMs} />
      </>
    );
}
