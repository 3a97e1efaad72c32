/**
 * The state of receivers, as clients and the status of the fleet see it.
 * @module
 */
import type { Integer } from "./records/json_types.ts";
import { foldNames } from "./name_list.ts";
import type { ScheduleInfo } from "./schedule_model.ts";

/** The kinds of receivers. */
export const RECEIVER_KINDS = ["webhook", "alertmanager", "email", "command"] as const;

/** One of `RECEIVER_KINDS`. */
export type ReceiverKind = typeof RECEIVER_KINDS[number];

/** A receiver on one member. It holds no secret. Counts are since the start of the daemon. */
export interface ReceiverState {
  readonly name: string;
  readonly kind: ReceiverKind;
  /** Notifications that wait for a retry. */
  readonly queued: Integer;
  /** Notifications that the receiver has accepted. */
  readonly sent: Integer;
  /** Attempts that have failed. */
  readonly failed: Integer;
  /** Why the last attempt failed; absent unless the receiver is down. */
  readonly error?: string;
  /** Notifications that were given up, or that a recipient did not get. Absent from older daemons. */
  readonly refused?: Integer;
  /** When and why the last of these was refused: `at TIME: REASON`; absent after a day. */
  readonly refusal?: string;
  /** Why it can get no alert: its `match` selects nothing. */
  readonly idle?: string;
  /** Which of its settings differ from the version that all its senders use. */
  readonly differs?: string;
}

/** A receiver of the cluster. */
export interface ReceiverSendersRecord {
  readonly name: string;
  /** The members that send to it and are up: at most three. */
  readonly senders: readonly string[];
  /** Its state on those of them that have answered. One of an older release may not. */
  readonly states: readonly ReceiverState[];
}

/** What is wrong with a receiver, as sentences that begin with `receiver NAME`. */
export function receiverProblems(
  { name, error, refusal, idle, differs }: Partial<ReceiverState>,
): string[] {
  return [
    ...error === undefined ? [] : [`receiver ${name} is down: ${error}`],
    ...refusal === undefined ? [] : [`receiver ${name} refused a notification ${refusal}`],
    ...idle === undefined ? [] : [`receiver ${name} gets no alert, since ${idle}`],
    ...differs === undefined ? [] : [`receiver ${name} has ${differs}`],
  ];
}

/** Sentences about what no receiver gets of a schedule. */
export function describeUnmatched(schedule: ScheduleInfo): string[] {
  const { name, unmatched, unmatchedChecks: checks, unmatchedNodes: nodes } = schedule;
  const some = (names: readonly string[]) =>
    names.slice(0, 5).join(", ") + (names.length > 5 ? ` and ${names.length - 5} more` : "");
  return [
    ...unmatched ? [`the schedule ${name}, so nobody is notified of its failures`] : [],
    ...checks
      ? [
        `${
          some(checks.map((check) => `${name}/${check}`))
        }, so nobody is notified of failures there`,
      ]
      : [],
    ...nodes
      ? [`all checks of ${name} on ${some(foldNames(nodes))}, so some failures notify nobody`]
      : [],
  ].map((what) => `no receiver matches ${what}: check "match" in the setting notify`);
}

/** A sentence if there are schedules, and no member has a receiver for their alerts. */
export function describeMissingReceiver(schedules: readonly ScheduleInfo[]): string[] {
  const isMissing = schedules.some(({ lacksReceiver }) => lacksReceiver);
  return isMissing
    ? ['no receiver is set, so failures alert nobody: see "gcheck help alerts"']
    : [];
}
