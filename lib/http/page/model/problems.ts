/**
 * What is wrong in the fleet: failing checks by cause, members without current results, and the
 * headline over both.
 * @module
 */
import { isWatched } from "../../../status/fleet_model.ts";
import type {
  CheckStateRecord,
  MemberStatusRecord,
  StatusRecord,
} from "../../../status/fleet_records.ts";
import type { SilenceRecord } from "../../../status/silence_model.ts";
import { silenceOf } from "./silences.ts";
import {
  compareTones,
  isRepairing,
  memberTone,
  outcomeTone,
  succeeded,
  type Tone,
} from "./tones.ts";
import { counted, groupsOf } from "./words.ts";

/** A check that does not succeed on one member. */
export interface MemberFailure {
  readonly node: string;
  readonly result: CheckStateRecord;
  readonly isRepairing: boolean;
  /** Present if someone knows of it. */
  readonly silence: SilenceRecord | undefined;
}

/** A check with the same outcome on some members. */
export interface FailingCheck {
  readonly schedule: string;
  readonly check: string;
  readonly tone: Tone;
  /** The earliest of their times. */
  readonly since: string | undefined;
  /** The latest of the times of those without a silence; empty if none is known. */
  readonly newest: string;
  /** Whether none of the failures is open. */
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
        since: failures.flatMap(({ result }) => result.since ?? []).sort()[0],
        newest: open.flatMap(({ result }) => result.since ?? []).sort().at(-1) ?? "",
        isKnown: open.length === 0,
        failures,
        causes: groupsOf(failures, ({ result }) => [result.reason]),
      };
    }).sort(compareUrgency);
}

/** Whether a failure waits for someone. A skipped check does not: its cause is another failure. */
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

/** For sorting: without a silence before with one, critical before warnings, then the newest first. */
export function compareUrgency(a: FailingCheck, b: FailingCheck): number {
  const grade = ({ tone }: FailingCheck) => tone === "error" ? "fail" : tone;
  return Number(a.isKnown) - Number(b.isKnown) || compareTones(grade(a), grade(b)) ||
    Number(a.newest < b.newest) - Number(a.newest > b.newest);
}

/** The members whose results are missing or old, or that have failed, by standing and reason. */
export function absences(
  members: readonly MemberStatusRecord[],
): [MemberStatusRecord, ...MemberStatusRecord[]][] {
  const absent = members.filter((member) =>
    member.standing === "failed" || (member.reason !== undefined && isWatched(member))
  );
  return groupsOf(absent, ({ standing, reason }) => [standing, reason])
    .sort((a, b) => compareTones(memberTone(a[0]), memberTone(b[0])));
}

/** The answer to "is anything wrong?". */
export interface Headline {
  readonly tone: Tone;
  readonly text: string;
}

/** The headline of a status. It is `pass` only if `gcheck status` would exit with 0. */
export function overviewHeadline({ nodes, schedules, exit_status }: StatusRecord): Headline {
  const checks = failingChecks(nodes);
  const absent = absences(nodes).flat();
  const down = absent.filter((member) => memberTone(member) === "down").length;
  const failing = new Set(checks.flatMap(({ failures }) => failures.map(({ node }) => node))).size;
  const names = new Set(checks.map(({ schedule, check }) => `${schedule}/${check}`)).size;
  const drained = nodes.filter(({ drain }) => drain === "failed").length;
  const parts = [
    names > 0 && `${counted(names, "check fails", "checks fail")} on ${counted(failing, "member")}`,
    down > 0 && `${counted(down, "member is", "members are")} absent`,
    drained > 0 && `${counted(drained, "member stays", "members stay")} drained`,
    absent.length > down &&
    `${counted(absent.length - down, "member lacks", "members lack")} current results`,
  ].filter((part) => part !== false);
  if (parts.length > 0) {
    const tones: Tone[] = [
      ...checks.map(({ tone }) => tone),
      down + drained > 0 ? "down" : "unknown",
    ];
    return { tone: tones.sort(compareTones)[0]!, text: parts.join(", ") };
  }
  if (nodes.length === 0) return { tone: "unknown", text: "No member is selected" };
  if (schedules.length === 0) return { tone: "unknown", text: "Nothing is checked yet" };
  if (exit_status !== 0) return { tone: "unknown", text: "The status is incomplete" };
  const watched = nodes.filter(isWatched).length;
  return { tone: "pass", text: `All checks pass on ${counted(watched, "member")}` };
}
