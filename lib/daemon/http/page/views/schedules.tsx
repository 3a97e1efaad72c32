/**
 * The list of schedules, and the parts of a schedule that other views show too.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useStatus } from "../data/status.tsx";
import { href, type Route } from "../data/route.ts";
import { scheduleTone } from "../model/cells.ts";
import { counted, describeTarget, listText, timingText } from "../model/words.ts";
import { Action } from "../parts/actions.tsx";
import { Bar, useAvailability } from "../parts/availability.tsx";
import { Range } from "../parts/history.tsx";
import { StagedBadge } from "../parts/deploys.tsx";
import { JobRuns } from "../parts/jobs.tsx";
import { Card, Heading, Loaded } from "../parts/layout.tsx";
import { Badge, Counts, Mark } from "../parts/marks.tsx";

/** The view `#/schedules`. */
export function SchedulesView({ route }: { route: Route }): VNode {
  const past = useAvailability(route, {});
  return (
    <>
      <Heading title="Schedules">
        <Range route={route} />
      </Heading>
      <Loaded resource={useStatus({})}>
        {({ schedules, nodes }) =>
          schedules.length === 0 ? <FirstSchedule /> : (
            <div class="card rows">
              {schedules.map((each) => (
                <Row
                  key={each.name}
                  schedule={each}
                  members={nodes}
                  bar={each.job
                    ? <JobRuns job={each} members={nodes} />
                    : <Bar of={past} members={nodes} schedule={each.name} />}
                />
              ))}
            </div>
          )}
      </Loaded>
    </>
  );
}

function Row(
  { schedule, members, bar }: {
    schedule: ScheduleRecord;
    members: readonly MemberStatusRecord[];
    bar: VNode;
  },
): VNode {
  const { name, checks, target } = schedule;
  const tones = members.flatMap((member) => scheduleTone(member, schedule) ?? []);
  return (
    <div class="summary">
      <div class="lines">
        <div class="inline">
          <h2>
            <a href={href({ view: "schedules", name })}>{name}</a>
          </h2>
          <ScheduleState schedule={schedule} />
        </div>
        <p class="muted">
          {schedule.job && "Job · "}
          {counted(checks.length, "check")} · {timingText(schedule)} · {describeTarget(target)}
        </p>
        {tones.length > 0
          ? <Counts tones={tones} />
          : <p class="muted">It applies to no member.</p>}
      </div>
      {bar}
    </div>
  );
}

/** A badge for a schedule that is paused, halted, blocked or being deployed. */
export function ScheduleState(
  { schedule: { name, state, staged_nodes } }: { schedule: ScheduleRecord },
): VNode | null {
  if (state === "active") return staged_nodes ? <StagedBadge name={name} /> : null;
  return state === "paused"
    ? <Badge tone="paused" />
    : <Badge tone="warning" label={`repairs ${state}`} />;
}

/** Says why a schedule does not run, repair or alert; otherwise nothing. */
export function ScheduleNotice({ schedule }: { schedule: ScheduleRecord }): VNode | null {
  const { name, state, missing_arbiters = [], halted_by = [], unmatched } = schedule;
  const limit = {
    active: "",
    paused: "Paused: its checks do not run, and their results may be old.",
    blocked: `Repairs are blocked, because there is no quorum. Missing voters: ${
      listText(missing_arbiters)
    }.`,
    halted: `Repairs are halted until you resume the schedule, because they failed on ${
      listText(halted_by)
    }.`,
  }[state];
  const text = [
    limit,
    unmatched && "No receiver matches this schedule, so its problems alert nobody.",
    schedule.unmatched_checks &&
    `No receiver matches these checks: ${listText(schedule.unmatched_checks)}.`,
    schedule.unmatched_nodes &&
    `No receiver matches all checks on these members: ${listText(schedule.unmatched_nodes)}.`,
  ].filter(Boolean).join(" ");
  if (text === "") return null;
  return (
    <div class="item repair-limit">
      <Mark tone="warning" />
      <p class="lines">{text}</p>
      {(state === "paused" || state === "halted") && <Resume name={name} />}
    </div>
  );
}

/** The button that runs a schedule, which applies to this number of members. */
export function RunNow({ name, members }: { name: string; members: number }): VNode {
  return (
    <Action
      right="schedules"
      label="Run now"
      path={`schedules/${encodeURIComponent(name)}/run`}
      question={`All checks of ${name} run once on ${counted(members, "member")}, ` +
        "with their repairs, subject to the repair limits."}
      done={`A run of ${name} is requested.`}
    />
  );
}

/** The button that ends a pause and a halt. */
function Resume({ name }: { name: string }): VNode {
  return (
    <Action
      right="schedules"
      label="Resume"
      path={`schedules/${encodeURIComponent(name)}/resume`}
      question={`The checks and repairs of ${name} run again, and its repair limits are reset.`}
      done={`${name} is resumed.`}
    />
  );
}

/** Explains how to add a schedule. */
export function FirstSchedule(): VNode {
  return (
    <Card title="Add the first schedule">
      <div class="lines padded">
        <p>
          A schedule runs checks on the members at an interval, and their results appear here.
          Deploy a check file to create one:
        </p>
        <pre>gcheck deploy checks.yaml</pre>
      </div>
    </Card>
  );
}
