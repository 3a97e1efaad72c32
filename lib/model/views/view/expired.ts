/**
 * The note about members that were forgotten only because they stayed down, for the terminal and the web UI.
 * @module
 */
import { foldNames } from "../name_list.ts";

/** One line, or none if there is no such member. */
export function describeExpired(names: readonly string[] = []): string[] {
  if (names.length === 0) return [];
  const head = `down for so long that they no longer count (${names.length})`;
  return [`${head}: ${foldNames(names).join(", ")}; start them, or run "gcheck forget NAME"`];
}
