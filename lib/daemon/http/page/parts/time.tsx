/**
 * Times, in the browser's zone and relative to the daemon's clock.
 * @module
 */
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useNow, useShell } from "../data/shell.ts";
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

/** How long a state has lasted: `for 5 min, since 14:02:11`; nothing without a time. */
export function Since({ at }: { at: string | undefined }): VNode | null {
  if (at === undefined) return null;
  return (
    <>
      for <Elapsed at={at} />, since <Clock at={at} />
    </>
  );
}
