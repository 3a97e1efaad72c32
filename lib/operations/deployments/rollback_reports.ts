/**
 * Reads the progress of a rollback from the reports of members. The client and the members use the same rules.
 * @module
 */
import type { Definition } from "../schedules/definition.ts";
import { runsAtOnce } from "../schedules/timing.ts";
import type { StageFailureRecord } from "../../model/views/records/schedule_records.ts";
import type { Participant } from "./judge/situation.ts";
import type { Recovery } from "./recovery.ts";
import { findProgress, type ScheduleProgress } from "./report.ts";

/** What a member still does to return to the `old` version; undefined if it has finished. */
export function describeRollbackWait(
  { isStaged, phase, rollback, activity }: ScheduleProgress,
  old: Definition | undefined,
): string | undefined {
  if (isStaged) return "it has not received the abort";
  const isOpen = rollback?.state === "pending" || (runsAtOnce(old) && rollback?.state !== "failed");
  const isBusy = isOpen && (phase === "running" || phase === "waiting");
  return isBusy ? activity ?? "it runs the old version" : undefined;
}

/** The recovery of a schedule whose members have finished, or are lost. */
export function readRecovery(members: readonly Participant[], schedule: string): Recovery {
  return {
    failures: members.flatMap((member) => listUnrecovered(member, schedule)),
    lasting: members.flatMap((member) => {
      const { lasting = [] } = findProgress(member, schedule)?.rollback ?? {};
      return lasting.map((each) => ({ node: member.node, ...each }));
    }),
  };
}

function listUnrecovered(member: Participant, schedule: string): StageFailureRecord[] {
  const { node, lost, absenceReason } = member;
  if (absenceReason === "gone") return [];
  if (lost !== undefined) return [{ node, reason: `${lost}; it rolls back as soon as it can` }];
  const { rollback, failures, repairs } = findProgress(member, schedule)!;
  const unrepaired = repairs > 0 ? failures : [];
  const found = rollback?.failures.length ? rollback.failures : unrepaired;
  return found.map(({ check, reason }) => ({ node, ...check && { check }, reason }));
}
