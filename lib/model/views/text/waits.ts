/**
 * Formats what a batch waits for on a member.
 * @module
 */

/** A longer command is cut, so that a wait fits on a line. */
const BLOCKER_MAX_CHARACTERS = 60;

/** Returns words such as `waiting for the end of batch 01JG (sleep 600)`. They are not made printable. */
export function waitText(waitsFor: string, blocker: string | undefined): string {
  if (blocker === undefined) return `waiting for ${waitsFor}`;
  const characters = Array.from(blocker.trim().replaceAll(/\s+/g, " "));
  const end = characters.length > BLOCKER_MAX_CHARACTERS ? "…" : "";
  const shown = `${characters.slice(0, BLOCKER_MAX_CHARACTERS).join("")}${end}`;
  // The batch comes first, and a clause on the lock may follow it.
  const [batch, ...clauses] = waitsFor.split(", ");
  return [`waiting for ${batch} (${shown})`, ...clauses].join(", ");
}
