/** Decides which members count for the fleet. It has no imports, because the web UI runs it. @module */

/**
 * Whether any schedule applies to a member, according to the member itself or to the responding node. Members
 * without a schedule do not count toward the fleet's verdict.
 */
export function isWatched(member: Record<"schedules" | "runs", readonly unknown[]>): boolean {
  return member.schedules.length + member.runs.length > 0;
}
