/**
 * The last and the next run of a job, which stand in place of a bar of availability.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { findLastRun } from "../model/cells.ts";
import { Fields } from "./layout.tsx";
import { Clock, Elapsed, Remaining } from "./time.tsx";

/** When a job last ran on some members, and when it runs next. The job may have another zone than the browser. */
export function JobRuns(
  { job, members }: { job: ScheduleRecord; members: readonly MemberStatusRecord[] },
): VNode {
  const last = findLastRun(members, job.name);
  const next = job.next_run_at;
  return (
    <div class="runs">
      <Fields
        of={{
          "Last run": last === undefined ? "none yet" : (
            <>
              <Clock at={last} hasZone />{" "}
              <span class="muted">
                (<Elapsed at={last} /> ago)
              </span>
            </>
          ),
          "Next run": next === undefined ? job.state === "paused" && "none, it is paused" : (
            <>
              <Clock at={next} hasZone />{" "}
              <span class="muted">
                (<Remaining at={next} />)
              </span>
            </>
          ),
        }}
      />
    </div>
  );
}
