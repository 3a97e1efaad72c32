/**
 * The state of receivers, as clients and the status of the fleet see it.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import type { Integer } from "./records/json_types.ts";
import { foldNames } from "./name_list.ts";
import type { ScheduleInfo } from "./schedule_model.ts";

/** The kinds of receivers. */
export const RECEIVER_KINDS = ["webhook", "alertmanager", "email", "command"] as const;

/** One of `RECEIVER_KINDS`. */
export type ReceiverKind = typeof RECEIVER_KINDS[number];

/**
 * The state of a receiver on one member. It contains no secrets. The counts start at 0 when the daemon
 * starts.
 */
export interface ReceiverState {
  readonly name: string;
  readonly kind: ReceiverKind;
  /** The number of notifications that are waiting to be retried. */
  readonly queued: Integer;
  /** The number of notifications that the receiver has accepted. */
  readonly sent: Integer;
  /** The number of failed delivery attempts. */
  readonly failed: Integer;
  /** Why the last attempt failed. Present only while the receiver is down. */
  readonly error?: string;
  /**
   * The number of notifications that were abandoned, or that did not reach one of their recipients. Absent
   * from older daemons.
   */
  readonly refused?: Integer;
  /** When and why the last notification was refused, as `at TIME: REASON`. It is removed after a day. */
  readonly refusal?: string;
  /** Present if the receiver's `match` selects nothing, so that it gets no alerts. Says why. */
  readonly idle?: string;
  /**
   * Present if this member's settings for the receiver differ from the settings that the senders use. Names
   * the settings that differ.
   */
  readonly differs?: string;
}

/** A receiver of the cluster. */
export interface ReceiverSendersRecord {
  readonly name: string;
  /** The live members that send notifications to this receiver. There are at most three. */
  readonly senders: readonly string[];
  /**
   * The state of the receiver on each sender that responded. A sender with an older release may not respond.
   */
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

/** Warnings about the parts of a schedule that no receiver matches. */
export function describeUnmatched(schedule: ScheduleInfo): string[] {
  const { name, unmatched, unmatchedChecks: checks, unmatchedNodes: nodes } = schedule;
  const some = (names: readonly string[]) => listSome(names, 5);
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

/** The longest test of a receiver: above the maximum `timeout`, and above all parts of a mail's dialogue. */
export const RECEIVER_TEST_MAX_MS = 150_000;
