/**
 * What is wrong in the fleet: failing checks by cause, and members without current results.
 * @module
 */
import { andMore } from "../../../../base/lists.ts";
import { withoutMeasurements } from "../../../../model/views/display_patterns.ts";
import type {
  CheckStateRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import { onlyWaits } from "../../../../model/views/fleet/headline.ts";
import type { ActionRecord } from "../../../../model/views/records/json_types.ts";
import type { SilenceRecord } from "../../../../model/views/silence_model.ts";
import { listOccurrence, type MemberOccurrence } from "./occurrences.ts";
import { silenceOf } from "./silences.ts";
import {
  compareTones,
  isRepairing,
  memberLabel,
  memberTone,
  outcomeTone,
  succeeded,
  type Tone,
} from "./tones.ts";
import { clockText, groupsOf, listText, numberText } from "./words.ts";
import { isWatched } from "../../../../model/views/fleet/watched.ts";

/** A check that does not succeed on one member. */
export interface MemberFailure {
  readonly node: string;
  readonly result: CheckStateRecord;
  readonly isRepairing: boolean;
  /** The action of its last repair, if that has failed during this failure. */
  readonly failedAction: ActionRecord | undefined;
  /** The silence or acknowledgement that covers the failure, if any. */
  readonly silence: SilenceRecord | undefined;
}

/** A check with the same outcome on some members. */
export interface FailingCheck {
  readonly schedule: string;
  readonly check: string;
  readonly tone: Tone;
  /** When the latest failure without a silence began; empty if unknown. */
  readonly newest: string;
  /** Whether none of the failures needs attention. */
  readonly isKnown: boolean;
  readonly failures: readonly MemberFailure[];
  /** The failures by reason, the most common first. */
  readonly causes: readonly (readonly MemberFailure[])[];
}

/** The checks that do not succeed in current results, the most urgent first. */
export function failingChecks(
  members: readonly MemberStatusRecord[],
  silences: readonly SilenceRecord[] = [],
): FailingCheck[] {
  const all = members.filter(({ stale }) => !stale).flatMap((member) =>
    member.results.filter((result) => !succeeded(result))
      .map((result) => ({
        node: member.node,
        result,
        isRepairing: isRepairing(member, result),
        failedAction: findFailedAction(member, result),
        silence: silenceOf(silences, { node: member.node, ...result }),
      }))
  );
  return groupsOf(all, ({ result }) => [result.schedule, result.check, result.status])
    .map((failures) => {
      const { result } = failures[0];
      const open = failures.filter(needsAttention);
      return {
        schedule: result.schedule,
        check: result.check ?? "",
        tone: outcomeTone(result),
        newest: open.flatMap(({ result }) => result.since ?? []).sort().at(-1) ?? "",
        isKnown: open.length === 0,
        failures,
        causes: groupsOf(failures, ({ result }) => [withoutMeasurements(result.reason ?? "")]),
      };
    }).sort(compareUrgency);
}

/** When each of some failures began, as far as that is known. */
export function listStarts(failures: readonly MemberFailure[]): MemberOccurrence[] {
  return failures.flatMap(({ node, result }) => listOccurrence(node, result.since));
}

function findFailedAction(
  { repairs }: MemberStatusRecord,
  { schedule, check, since = "" }: CheckStateRecord,
): ActionRecord | undefined {
  const action = repairs
    .filter((each) => each.schedule === schedule && each.check === check && each.at >= since)
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))[0]?.action;
  return action?.code === 0 || action?.end === "refused" ? undefined : action;
}

/** The label of a member, and its checks of the worst kind: `failing: web/nginx and 2 more`. */
export function describeMember(member: MemberStatusRecord): string {
  const label = memberLabel(member);
  if (member.standing !== "failing") return label;
  const [worst, ...rest] = member.results.filter((result) => !succeeded(result))
    .sort((a, b) => compareTones(outcomeTone(a), outcomeTone(b)));
  if (worst?.check === undefined) return label;
  const others = rest.filter((result) => outcomeTone(result) === outcomeTone(worst));
  const more = andMore(others.length, { formatCount: numberText });
  return [`${label}: ${worst.schedule}/${worst.check}`, ...more].join(" ");
}

/** Since when a member is absent, and what failed then: `web-2: down since 14:02:11; web/shop was failing.` */
export function describeAbsence(member: MemberStatusRecord, nowMs: number): string {
  const { node, down_since, heard_at, results } = member;
  const clock = (at: string) => clockText(Date.parse(at), nowMs);
  const failing = results.filter(({ status }) => status === "fail" || status === "error")
    .map(({ schedule, check }) => `${schedule}/${check}`);
  const parts = [
    down_since
      ? `down since ${clock(down_since)}`
      : heard_at && `last results at ${clock(heard_at)}`,
    failing.length > 0 && `${listText(failing)} ${failing.length === 1 ? "was" : "were"} failing`,
  ];
  return `${node}: ${parts.filter(Boolean).join("; ") || "no results"}.`;
}

/** Whether a failure needs attention. A skipped check does not, because its cause is another failure. */
export function needsAttention({ silence, result }: MemberFailure): boolean {
  return silence === undefined && result.status !== "skipped";
}

/** The members that have failed or left, and whose absence no silence covers. */
export function openAbsences(
  members: readonly MemberStatusRecord[],
  silences: readonly SilenceRecord[] = [],
): string[] {
  return absences(members).flat()
    .filter((member) => memberTone(member) === "down" && !silenceOf(silences, member))
    .map(({ node }) => node);
}

/** Sorts by urgency: unsilenced before silenced, then critical before warning, then newest first. */
export function compareUrgency(a: FailingCheck, b: FailingCheck): number {
  const grade = ({ tone }: FailingCheck) => tone === "error" ? "fail" : tone;
  return Number(a.isKnown) - Number(b.isKnown) || compareTones(grade(a), grade(b)) ||
    Number(a.newest < b.newest) - Number(a.newest > b.newest);
}

/** The members that have failed, or whose results are missing or old, grouped by status and reason. */
export function absences(
  members: readonly MemberStatusRecord[],
): [MemberStatusRecord, ...MemberStatusRecord[]][] {
  const absent = members.filter((member) =>
    member.standing === "failed" ||
    (member.reason !== undefined && isWatched(member) && !onlyWaits(member))
  );
  return groupsOf(absent, ({ standing, reason }) => [standing, reason])
    .sort((a, b) => compareTones(memberTone(a[0]), memberTone(b[0])));
}
