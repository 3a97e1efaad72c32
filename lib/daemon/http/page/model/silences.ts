/**
 * The kinds of silences in words, and the silence that applies to a problem.
 * @module
 */
import type { MemberStatusRecord } from "../../../../model/views/records/fleet_records.ts";
import type { ScheduleRecord } from "../../../../model/views/records/schedule_records.ts";
import {
  covers,
  coversMember,
  type Silenced,
  type SilenceRecord,
} from "../../../../model/views/silence_model.ts";
import { checksOf } from "./cells.ts";
import { scopeText } from "./words.ts";

/** For each kind: the state of what it covers, and the button that ends it. */
export const KINDS = {
  maintenance: { state: "in maintenance", end: "End maintenance" },
  ack: { state: "acknowledged", end: "Withdraw" },
  silence: { state: "silenced", end: "End silence" },
  accept: { state: "accepted", end: "Withdraw" },
} as const;

/**
 * The label, confirmation question and success message of the button that removes a silence. A silence that
 * has not started is "cancelled".
 */
export function describeRemoval(
  silence: SilenceRecord,
): {
  readonly label: string;
  readonly submit?: string;
  readonly question: string;
  readonly done: string;
} {
  const { state, end } = KINDS[silence.kind];
  const scope = scopeText(silence);
  return silence.active
    ? {
      label: end,
      question: `No longer ${state}: ${scope}. Alerts and repairs may start.`,
      done: "It has ended.",
    }
    : {
      label: "Cancel",
      submit: "Remove the plan",
      question: `Will not be ${state} as planned: ${scope}.`,
      done: "It is cancelled.",
    };
}

/**
 * The silence that shows that somebody knows about a problem. A silence that only blocks repairs does not
 * count.
 */
export function silenceOf(
  silences: readonly SilenceRecord[],
  problem: Silenced,
): SilenceRecord | undefined {
  return silences.find((silence) =>
    silence.active && silence.effects.some((effect) => effect !== "repairs") &&
    covers(silence, problem)
  );
}

/** Whether a member is in maintenance now. */
export function isInMaintenance(silences: readonly SilenceRecord[], node: string): boolean {
  return silences.some((each) =>
    each.kind === "maintenance" && each.active && coversMember(each, node)
  );
}

/** The silences that cover a schedule or one of its checks, or else `check`, on one of these members. */
export function silencesOf(
  silences: readonly SilenceRecord[],
  schedule: ScheduleRecord,
  members: readonly MemberStatusRecord[],
  check?: string,
): SilenceRecord[] {
  const checks = check === undefined
    ? [undefined, ...checksOf(schedule).map(({ name }) => name)]
    : [check];
  return silences.filter((silence) => {
    const nodes = members.map(({ node }) => node).filter((node) => coversMember(silence, node));
    // Only the problems of an acknowledgement differ between its members.
    return (silence.problems ? nodes : nodes.slice(0, 1)).some((node) =>
      checks.some((check) => covers(silence, { node, schedule: schedule.name, check }))
    );
  });
}
