/**
 * The deadline that a sender sets for a member's first run. A member's own deadline is not enough, because it
 * restarts with the daemon. A member in a crash loop without a working disk would never report itself
 * overdue. Nor would one that refuses the signature of a schedule, since it does not store that schedule.
 * @module
 */
import { listAwaited } from "../../../model/views/fleet/awaited_runs.ts";
import type { FleetStatus, MemberStatus } from "../../../model/views/fleet_model.ts";
import { type ScheduleInfo, scheduleOn } from "../../../model/views/schedule_model.ts";
import type { StoredWaits } from "./stored_waits.ts";

/** A member notices by itself that it is overdue, and has this long to report that. */
const GRACE_MS = 30_000;

/** Remembers since when each member that is up has been without a recent run. */
export class RunDeadlines {
  /** By the version of a schedule and the member. */
  readonly #waits: StoredWaits;
  #observedMs: number | undefined;

  constructor(waits: StoredWaits) {
    this.#waits = waits;
  }

  /** By schedule, the members that have missed their deadline. Call it with each status. */
  findLate(
    { members, schedules }: FleetStatus,
    overdueAfterMs: (schedule: string) => number,
    nowMs: number,
  ): Record<string, string[]> {
    // While this sender was suspended, a member may have run unseen, so a long gap does not count.
    this.#waits.postpone(Math.max(0, nowMs - (this.#observedMs ?? nowMs) - GRACE_MS));
    this.#observedMs = nowMs;
    const unproven = members.filter((each) =>
      isUnheard(each) || each.waiting.length > 0 || each.refused
    )
      .filter(({ state }) => state === "alive" || state === "suspect");
    const running = unproven.length === 0 ? [] : schedules.filter(({ paused }) => !paused);
    const awaited = running.flatMap((info) => {
      const { name: schedule, version } = info;
      const limitMs = overdueAfterMs(schedule) + GRACE_MS;
      return unproven
        .filter((each) =>
          (isUnheard(each) ? each.schedules : each.waiting).includes(schedule) ||
          isRefusing(each, info)
        )
        .map(({ name: node, runs }) => {
          // The first run of a new version waits for a run of the old one.
          const lastMs = runs.find((run) => run.schedule === schedule)?.durationMs ?? 0;
          const name = `${version.hash} ${node}`;
          return { schedule, node, name, limitMs: limitMs + lastMs, elapsedMs: 0 };
        });
    });
    const expired = this.#waits.findExpired(awaited);
    const late = Map.groupBy(awaited.filter(({ name }) => expired.has(name)), (it) => it.schedule);
    return Object.fromEntries(
      Array.from(late, ([schedule, some]) => [schedule, some.map(({ node }) => node)]),
    );
  }
}

function isUnheard({ stale, standing }: MemberStatus): boolean {
  return stale && standing === "unknown";
}

/** A member that runs the sender's version has refused another one, which may be planted. That is no outage. */
function isRefusing(member: MemberStatus, info: ScheduleInfo): boolean {
  const { name, refused = [], schedules } = member;
  return refused.includes(info.name) && schedules.includes(info.name) &&
    listAwaited(member, [scheduleOn(info, name)]).length > 0;
}
