/**
 * One schedule: its checks, its settings, and a timeline across its members.
 * @module
 */
import { formatDuration } from "../../../../base/duration.ts";
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import { Fragment, h, type VNode } from "../../../../base/npm/preact.ts";
import { useStatus } from "../data/status.tsx";
import { href, type Route } from "../data/route.ts";
import { useShell } from "../data/shell.ts";
import { cellOf, checksOf } from "../model/cells.ts";
import { failingChecks } from "../model/problems.ts";
import { silencesOf } from "../model/silences.ts";
import { counted, describeTarget, timingText } from "../model/words.ts";
import { Action } from "../parts/actions.tsx";
import { Bar, Legend, useAvailability } from "../parts/availability.tsx";
import { Deploys, PastDeploys } from "../parts/deploys.tsx";
import { CheckHistory, Range } from "../parts/history.tsx";
import { JobRuns } from "../parts/jobs.tsx";
import { Card, CheckLink, Empty, Fields, Heading, Loaded, Some } from "../parts/layout.tsx";
import { Counts } from "../parts/marks.tsx";
import { Silence, Silences } from "../parts/silences.tsx";
import { Remaining } from "../parts/time.tsx";
import { RunNow, ScheduleNotice, ScheduleState } from "./schedules.tsx";

interface Props {
  readonly schedule: ScheduleRecord;
  /** The members that the schedule targets. */
  readonly members: readonly MemberStatusRecord[];
  readonly route: Route;
}

/** The view `#/schedules/NAME`. */
export function ScheduleView({ name, route }: { name: string; route: Route }): VNode {
  const resource = useStatus({});
  const schedule = resource.data?.schedules.find((each) => each.name === name);
  const members = resource.data?.nodes.filter(({ schedules }) => schedules.includes(name)) ?? [];
  const path = `schedules/${encodeURIComponent(name)}`;
  const badge = schedule && <ScheduleState schedule={schedule} />;
  return (
    <>
      <Heading kind="Schedule" title={name} {...badge && { badge }}>
        {schedule && (
          <>
            <Range route={route} />
            <RunNow name={name} members={members.length} />
            {schedule.state !== "paused" && (
              <Action
                right="schedules"
                label="Pause"
                path={`${path}/pause`}
                question={`No member runs ${name} until you resume it, and /healthz/${name} ` +
                  "keeps its last answer, even if the service fails. To block only repairs, use a silence."}
                done={`${name} is paused.`}
              />
            )}
            <Silence scope={{ schedule: name }} />
          </>
        )}
      </Heading>
      <Loaded resource={resource}>
        {({ silences = [] }) =>
          schedule === undefined ? <Empty>No schedule has this name.</Empty> : (
            <>
              <Deploys schedules={[schedule]} only={schedule.name} />
              <ScheduleNotice schedule={schedule} />
              <div class="columns">
                <div class="stack">
                  <Checks schedule={schedule} members={members} route={route} />
                  <Card title="Timeline">
                    <CheckHistory route={route} schedule={name} members={members} />
                  </Card>
                </div>
                <div class="stack">
                  <PastDeploys only={schedule.name} />
                  <Settings schedule={schedule} members={members} />
                  <Silences silences={silencesOf(silences, schedule, members)} />
                </div>
              </div>
            </>
          )}
      </Loaded>
    </>
  );
}

function Checks({ schedule, members, route }: Props): VNode {
  const past = useAvailability(route, { schedule: schedule.name });
  const failing = new Set(
    failingChecks(members).filter((each) => each.schedule === schedule.name).map(({ check }) =>
      check
    ),
  );
  const checks = checksOf(schedule).toSorted((a, b) =>
    Number(failing.has(b.name)) - Number(failing.has(a.name))
  );
  const grid = href({ view: "grid", query: { schedule: schedule.name } });
  return (
    <Card title="Checks" aside={<a href={grid}>See {counted(members.length, "member")}</a>}>
      <div class="rows">
        <div class="lines large">
          {schedule.job ? <JobRuns job={schedule} members={members} /> : (
            <>
              <Bar of={past} members={members} schedule={schedule.name} />
              <Legend of={past} />
            </>
          )}
        </div>
        <Some of={checks} first={30}>
          {({ name, type, title, has_action }) => {
            const column = { schedule, check: name };
            const tones = members.flatMap((member) => cellOf(member, column)?.tone ?? []);
            return (
              <div class="summary" key={name}>
                <div class="lines">
                  <div class="inline">
                    <h3>
                      <CheckLink schedule={schedule.name} check={name} />
                    </h3>
                    {title && <span class="muted">{title}</span>}
                  </div>
                  <Counts tones={tones} unit="member" />
                  <span class="muted side">{type}{has_action && ", with a repair"}</span>
                </div>
                {!schedule.job && (
                  <Bar of={past} members={members} schedule={schedule.name} check={name} />
                )}
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}

function Settings({ schedule, members }: Omit<Props, "route">): VNode {
  const { next_run_at, max_repairs, max_repairing, max_failures, arbiters, alert_when } = schedule;
  const { drain_ms, healthy, fail_when } = schedule;
  const { node } = useShell().session;
  const window = formatDuration(schedule.repair_window_ms);
  // Each member runs at its own times, and the daemon knows only its own.
  const next = schedule.state === "paused"
    ? "none, it is paused"
    : next_run_at && members.some((member) => member.node === node) && (
      <>
        <Remaining at={next_run_at} /> on {node}
      </>
    );
  return (
    <Card title="Settings">
      <Fields
        of={{
          Runs: timingText(schedule),
          "Next run": !schedule.job && next,
          Job: schedule.job && "its repairs are planned work",
          Target: describeTarget(schedule.target),
          "Repair limit": `${max_repairs} per check in ${window}`,
          Concurrency: max_repairing && `at most ${max_repairing} repairing at once`,
          Drains: drain_ms === undefined
            ? undefined
            : `${formatDuration(drain_ms)} before a repair, until ${healthy} passes`,
          Halts: max_failures && `after failed repairs on ${counted(max_failures, "member")}`,
          Voters: arbiters.join(", "),
          "A check fails": fail_when && `if it fails on ${fail_when} of the members`,
          Alerts: `after ${counted(schedule.alert_after, "failing run")}` +
            (alert_when ? `, on ${alert_when} of the members` : ""),
          Version: `${schedule.version}, added via ${schedule.origin}`,
          "Signed by": schedule.signer,
        }}
      />
    </Card>
  );
}
