/**
 * What other members know of a member that is down.
 * @module
 */
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { suggestForget } from "../../../../model/views/long_down.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import { describeGauges } from "../../../../model/views/records/last_known_records.ts";
import { Caution } from "./layout.tsx";
import { Clock } from "./time.tsx";

/** When a member was last heard of, with its fullest disk, its memory and its load. Nothing if it is up. */
export function LastKnown(
  { member: { node, last_known: known, long_down } }: { member: MemberStatusRecord },
): VNode {
  const gauges = known && describeGauges(known);
  return (
    <>
      {known && (
        <Caution>
          Last heard of at <Clock at={known.heard_at} />.
          {gauges && known.copied_at && (
            <>
              {" "}Last known, as of <Clock at={known.copied_at} />: {gauges}.
            </>
          )}
        </Caution>
      )}
      {long_down && (
        <Caution>
          It has been down for over a day, and no longer counts for the thresholds of alerts. If it
          is gone for good, run {suggestForget([node])}.
        </Caution>
      )}
    </>
  );
}
