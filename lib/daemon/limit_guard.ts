/**
 * Applies the rules L3 to L6 of `api/limited_entries.ts` to the replicated maps of a member.
 * @module
 */
import type { Entry } from "../gossip/replication/entry.ts";
import type { EntryGuard } from "../gossip/replication/replicated_map.ts";
import type { MayDecide } from "../operations/deployments/store.ts";
import { DEFINITIONS } from "../operations/schedules/definition.ts";
import { findOverreach, isEntryWithin } from "./api/limited_entries.ts";
import type { Core } from "./core.ts";

/** How long a member may hold a new key of a map before it has compared that with an honest member. */
const PROVISIONAL_MS = 10 * 60_000;

/** The limits of keys on one member. */
export interface LimitGuard extends EntryGuard {
  /** Rule L5. */
  readonly mayDecide: MayDecide;
}

/** Puts the limits in force. Call it before the maps of operators are opened. */
export function guardLimits(
  { common: { replication, members, clock }, resources: { trust } }: Core,
): LimitGuard {
  /** For a key of which this member has held only the versions of limited keys: when it got the first. */
  const firstHeldMs = new WeakMap<Entry, number>();
  const findSchedule = (name: string) => replication.find(DEFINITIONS)?.get(name);
  const findLimit = (entry: Entry) =>
    trust.hasLimitedKeys ? trust.judgeEntry(entry).limit : undefined;
  const guard: LimitGuard = {
    refusal(entry, held) {
      const limit = findLimit(entry);
      return limit && findOverreach(entry, limit, { held, findSchedule });
    },
    noteHeld(entry, replaced) {
      const sinceMs = replaced ? firstHeldMs.get(replaced) : clock.nowMs();
      if (sinceMs !== undefined && findLimit(entry)) firstHeldMs.set(entry, sinceMs);
    },
    isProvisional: (held) => clock.nowMs() - (firstHeldMs.get(held) ?? -Infinity) < PROVISIONAL_MS,
    mayDecide(record, name, effect) {
      const { refusal, limit } = trust.judgeEntry(record);
      // The key may have had a limit before it was removed.
      if (refusal !== undefined) return effect === "commit";
      const schedule = findSchedule(name);
      return !limit || !schedule || isEntryWithin(schedule, limit);
    },
  };
  trust.describeMember(members.asTarget);
  replication.setGuard(guard);
  return guard;
}
