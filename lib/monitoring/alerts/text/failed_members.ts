/**
 * What an alert says about members that have failed: when each was last heard of, and how full and busy it was.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import { suggestForget } from "../../../model/views/long_down.ts";
import {
  describeGauges,
  lastKnownRecord,
} from "../../../model/views/records/last_known_records.ts";
import type { AlertNews, FailedMemberNews } from "../alert.ts";

const LISTED_MAX = 10;
/** The members that get a line in the text. */
const LINES_MAX = 3;

/** The field `last_known` of an alert about some members, if anything is known of them. */
export function listLastKnown(members: readonly MemberStatus[]): Pick<AlertNews, "last_known"> {
  const known = members.flatMap(({ name: node, lastKnown, isLongDown }): FailedMemberNews[] =>
    lastKnown ? [{ node, ...lastKnownRecord(lastKnown), ...isLongDown && { long_down: true } }] : []
  );
  return known.length === 0 ? {} : { last_known: known.slice(0, LISTED_MAX) };
}

/** A line for each of the first members: `web-2 was last heard of at 2027-01-09 03:12:40 UTC; last known, as of …`. */
export function describeLastKnown({ last_known = [] }: Pick<AlertNews, "last_known">): string[] {
  return last_known.slice(0, LINES_MAX).map((each) => {
    const { node, heard_at: at, copied_at: copiedAt = at, long_down } = each;
    const gauges = describeGauges(each);
    return printable(
      [
        `${node} was last heard of at ${at.slice(0, 19).replace("T", " ")} UTC`,
        gauges && `last known, as of ${copiedAt.slice(11, 19)}: ${gauges}`,
        long_down && `if it is gone for good, run ${suggestForget([node])}`,
      ].filter(Boolean).join("; "),
    );
  });
}
