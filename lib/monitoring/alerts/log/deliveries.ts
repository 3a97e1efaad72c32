/**
 * The delivery state of an incident, and its transitions.
 * @module
 */

/**
 * - `waiting`: no message has included the incident.
 * - `attempted`: a message with the incident may have arrived, or the receiver needs an update.
 * - `accepted`: the receiver has accepted a message with the incident.
 * - `joined`: the incident has joined an alert that the receiver already knows, and needs no message.
 * - `withdrawn`: the incident is no longer sent. It may have arrived, so its end must be sent.
 *
 * The last three states need no further message, and a stored log does not distinguish them.
 */
export type DeliveryState = "waiting" | "attempted" | "accepted" | "joined" | "withdrawn";

/** For each event: the new state for each state that it changes. */
const TRANSITIONS = {
  /** A message with it is about to be sent. */
  attempt: { waiting: "attempted" },
  /** The receiver has accepted that message. */
  accept: { attempted: "accepted" },
  /** Its first message has certainly not arrived. */
  fail: { attempted: "waiting" },
  /** The incident has become critical, or has a new reason that must be sent. */
  grow: { accepted: "attempted", joined: "attempted", withdrawn: "attempted" },
  /**
   * The incident has ended, and was suppressed, uncertain or no longer selected. If it is `waiting`, its
   * record is deleted instead.
   */
  withdraw: { attempted: "withdrawn" },
} as const satisfies Record<string, Changes>;

type Changes = Partial<Record<DeliveryState, DeliveryState>>;

/** The state after an event. */
export function advance(delivery: DeliveryState, event: keyof typeof TRANSITIONS): DeliveryState {
  return (TRANSITIONS[event] as Changes)[delivery] ?? delivery;
}

/** Whether the incident still has to be sent to the receiver. */
export function isOwed(delivery: DeliveryState): delivery is "waiting" | "attempted" {
  return delivery === "waiting" || delivery === "attempted";
}

/** Ranks delivery states by progress. The result is below 10. */
export function rankDelivery(delivery: DeliveryState): number {
  return isOwed(delivery) ? Number(delivery === "attempted") : 2;
}
