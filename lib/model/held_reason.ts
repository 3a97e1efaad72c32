/**
 * The reason of an action that a brake or a silence has held. A result has no field that tells a hold
 * from another refusal, so its reason begins with a mark. Stored results have that mark: it must stay.
 * @module
 */

const MARK = "held: ";

/** The reason of a refused action, for one that is held. */
export function heldReason(why: string): string {
  return MARK + why;
}

/** Whether `heldReason` has written the reason of a refused action. */
export function isHeldReason(reason: string): boolean {
  return reason.startsWith(MARK);
}
