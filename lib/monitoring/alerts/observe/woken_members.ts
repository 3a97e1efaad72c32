/**
 * Finds the results that a member has kept through a freeze. When such a member answers again, its last
 * summary counts as current before it has run its checks again.
 * @module
 */
import type { MemberStatus } from "../../../model/views/fleet_model.ts";

/** A member publishes no run with unchanged outcomes, so an old result counts as confirmed after this time. */
const CONFIRMATION_MS = 60_000;

/** The run that the status showed while its member was failed. */
interface OldRun {
  readonly atMs: number;
  /** When it counts as confirmed, by the monotonic clock; absent until its member is back. */
  readonly untilMs?: number;
}

/** Remembers the runs of failed members. */
export class WokenMembers {
  /** By member, and then by schedule. */
  #runs = new Map<string, ReadonlyMap<string, OldRun>>();

  /** By schedule, the members that are back and still show an old run. Call it with each status. */
  findUnconfirmed(members: readonly MemberStatus[], nowMs: number): Record<string, string[]> {
    const before = this.#runs;
    this.#runs = new Map();
    const unconfirmed = new Map<string, string[]>();
    for (const { name, state, runs } of members) {
      if (state !== "failed" && !before.has(name)) continue;
      const kept = new Map<string, OldRun>();
      for (const { schedule, atMs } of runs) {
        const last = before.get(name)?.get(schedule);
        const old = last?.atMs === atMs ? last : undefined;
        // A run keeps its first deadline, so that a member that keeps freezing still alerts.
        if (state === "failed") kept.set(schedule, old ?? { atMs });
        if (state === "failed" || old === undefined) continue;
        const { untilMs = nowMs + CONFIRMATION_MS } = old;
        kept.set(schedule, { atMs, untilMs });
        if (nowMs >= untilMs) continue;
        if (!unconfirmed.has(schedule)) unconfirmed.set(schedule, []);
        unconfirmed.get(schedule)!.push(name);
      }
      if (kept.size > 0) this.#runs.set(name, kept);
    }
    return Object.fromEntries(unconfirmed);
  }
}
