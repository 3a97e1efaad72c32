/**
 * The parts of results that several views show: measured values, and repairs.
 * @module
 */
import type { MemberStatusRecord } from "../../../status/records/fleet_records.ts";
import type { PerformanceRecord } from "../../../status/records/json_types.ts";
import { h, type VNode } from "../../../std/preact.ts";
import { useShell } from "../data/shell.ts";
import { eventLabel } from "../model/events.ts";
import type { MemberFailure } from "../model/problems.ts";
import type { Tone } from "../model/tones.ts";
import {
  describeAction,
  describeActionEnd,
  groupsOf,
  listText,
  valueText,
} from "../model/words.ts";
import { Card, CheckName, Members, Some } from "./layout.tsx";
import { Mark } from "./marks.tsx";
import { Elapsed } from "./time.tsx";

/** Repairs that ended longer ago are only in the history. */
const RECENT_MS = 24 * 3_600_000;

const FAILED = "Repair failed: ";

/** What a check has measured. */
export function Values(
  { values }: { values: readonly PerformanceRecord[] | undefined },
): VNode | null {
  if (!values?.length) return null;
  return (
    <p class="values">
      {values.map((each) => {
        const { label, value, unit, minimum = 0, maximum = unit === "%" ? 100 : undefined } = each;
        return (
          <span key={label}>
            <span class="muted">{label}</span> <b>{valueText(each)}</b>
            {value !== undefined && maximum !== undefined && maximum > minimum && (
              <span class="meter">
                <span style={{ width: `${100 * (value - minimum) / (maximum - minimum)}%` }} />
              </span>
            )}
          </span>
        );
      })}
    </p>
  );
}

/** What was done about failures with one cause. */
export function Remedies({ failures }: { failures: readonly MemberFailure[] }): VNode {
  const all = failures.flatMap((failure) =>
    listRemedies(failure).map((text) => ({ node: failure.node, text }))
  );
  return (
    <Some of={groupsOf(all, ({ text }) => [text])} first={3}>
      {(same) => (
        <p class={same[0].text.startsWith(FAILED) ? "remedy" : "muted remedy"} key={same[0].text}>
          {same[0].text}
          {same.length < failures.length && ` (${
            listText(same.map(({ node }) => node))
          })`}
        </p>
      )}
    </Some>
  );
}

/** What was done about a failure. The error of a repair stays while the next one is held. */
function listRemedies(
  { isRepairing, failedAction, result: { action, held } }: MemberFailure,
): string[] {
  if (isRepairing) return ["A repair is under way"];
  if (action !== undefined && action.end !== "refused") {
    return [action.code === 0 ? "The repair did not help" : FAILED + describeAction(action)];
  }
  return [
    failedAction && FAILED + describeAction(failedAction),
    action
      ? `Repair ${describeActionEnd(action)}`
      : held && `Repair held: ${held.replace("_", " ")}`,
  ].flatMap((text) => text || []);
}

/** The repairs under way, and then those that have ended, the newest first. */
export function Repairs(
  { members }: { members: readonly MemberStatusRecord[] },
): VNode | null {
  const oldestMs = useShell().connection.now() - RECENT_MS;
  const all = members.flatMap(({ node, repairing, repairs, stale }) => [
    ...(stale ? [] : repairing).map((repair) => (
      { node, repair, tone: "busy" as Tone, label: "under way" }
    )),
    ...repairs.filter(({ at }) => Date.parse(at) > oldestMs).map((repair) => (
      { node, repair, ...eventLabel({ ...repair, node, event: "repair" }) }
    )),
  ]).sort((a, b) => Date.parse(b.repair.at) - Date.parse(a.repair.at));
  if (all.length === 0) return null;
  const groups = groupsOf(all, ({ repair, label }) => [repair.schedule, repair.check, label])
    .sort(([a], [b]) =>
      Number(b.tone === "busy") - Number(a.tone === "busy") ||
      Date.parse(b.repair.at) - Date.parse(a.repair.at)
    );
  return (
    <Card title="Repairs" aside={<a href="#/history">See the history</a>}>
      <div class="rows">
        <Some of={groups} first={5}>
          {(same) => {
            const { repair: { schedule, check, at }, tone, label } = same[0];
            return (
              <div class="item" key={[schedule, check, label].join()}>
                <Mark tone={tone} />
                <div class="lines">
                  <h3>
                    <CheckName schedule={schedule} check={check} />
                  </h3>
                  <p class="muted sentence">
                    {label} {tone === "busy" && "for "}
                    <Elapsed at={at} />
                    {tone !== "busy" && " ago"}
                  </p>
                  <Members names={same.map(({ node }) => node)} />
                </div>
              </div>
            );
          }}
        </Some>
      </div>
    </Card>
  );
}
