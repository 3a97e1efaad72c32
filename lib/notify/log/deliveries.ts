/**
 * How far an incident has got on its way to a receiver, and what moves it on.
 * @module
 */

/**
 * - `waiting`: no message has had it.
 * - `attempted`: a message with it may have arrived, or the receiver knows less than it should.
 * - `accepted`: the receiver has accepted a message with it.
 * - `joined`: it has joined an alert that the receiver knows, and needs no message.
 * - `withdrawn`: it is not sent any more, but may have arrived and so needs its end.
 *
 * Nothing more is owed for the last three, and a stored log does not tell them apart.
 */
export type DeliveryState = "waiting" | "attempted" | "accepted" | "joined" | "withdrawn";

/** By each event: the states that it changes. */
const TRANSITIONS = {
  /** A message with it is about to be sent. */
  attempt: { waiting: "attempted" },
  /** The receiver has accepted that message. */
  accept: { attempted: "accepted" },
  /** Its first message has certainly not arrived. */
  fail: { attempted: "waiting" },
  /** It has become critical, or has another reason that is news. */
  grow: { accepted: "attempted", joined: "attempted", withdrawn: "attempted" },
  /** It is over, and was held or is in doubt. If it is `waiting`, its record is deleted. */
  withdraw: { attempted: "withdrawn" },
} as const satisfies Record<string, Changes>;

type Changes = Partial<Record<DeliveryState, DeliveryState>>;

/** The state after an event. */
export function advance(delivery: DeliveryState, event: keyof typeof TRANSITIONS): DeliveryState {
  return (TRANSITIONS[event] as Changes)[delivery] ?? delivery;
}

/** Whether the receiver is still owed a message with the incident. */
export function isOwed(delivery: DeliveryState): delivery is "waiting" | "attempted" {
  return delivery === "waiting" || delivery === "attempted";
}

/** Higher for an incident that has got further; below 10. */
export function rankDelivery(delivery: DeliveryState): number {
  return isOwed(delivery) ? Number(delivery === "attempted") : 2;
}
