/**
 * Each "may" of the audit: where the manual or the timing leaves a sender a choice. The audit counts what
 * one excuses by running again without it.
 * @module
 */

/** By its name, what an allowance lets a sender do. */
export const ALLOWANCES = {
  "short change": "tell a change or not, if it is over before its window is",
  "takeover": "be late while a sender or a collector stops, starts or wakes",
  "match": "change to a new match at any of the reloads of the senders",
  "company": "send an alert before notify-wait is over, together with another alert or member",
  "label": "call an alert flapping or not, if its count of starts or its check is at the limit",
  "still flapping": "treat an alert as flapping until it must have told that it is steady",
  "no longer flapping": "treat an alert as steady from when it can have told that",
  "still open": "keep an incident open over a pass that may have been too short",
  "known": "not tell a member again that an open or flapping alert has named",
  "known level": "not tell a critical incident again that has only been a warning in between",
  "known words": "not tell the words of a log that it may have told last",
  "join": "let a member join an alert without an update, with -alert-after 1",
  "kept back": "not tell an incident that was held or removed before its message was due",
  "isolated": "drop an outage that it alone has seen, if the member returns without a restart",
  "spreading": "delay an update while a further member has only begun to fail",
  "early update": "send an update early that holds up an end, or has become critical",
  "removed repair": "tell a repair whose check was removed while the message waited",
} as const;

/** One of `ALLOWANCES`. */
export type Allowance = keyof typeof ALLOWANCES;
