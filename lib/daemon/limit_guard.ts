/**
 * Applies the rules L2 to L6 of `api/limited_entries.ts` to the replicated maps of a member.
 * @module
 */
import type { Entry } from "../gossip/replication/entry.ts";
import type { EntryGuard } from "../gossip/replication/replicated_map.ts";
import type { MayDecide } from "../operations/deployments/store.ts";
import { DEFINITIONS } from "../operations/schedules/definition.ts";
import { findLimitExcess, findOverreach } from "./api/limited_entries.ts";
import type { Core } from "./core.ts";

/** How long after its start a member may not have compared its entries with an honest member. */
const NEW_MS = 10 * 60_000;

/** The limits of keys on one member. */
export interface LimitGuard extends EntryGuard {
  /** Rule L5. */
  readonly mayDecide: MayDecide;
}

/** Puts the limits in force. Call it before the maps of operators are opened. */
export function guardLimits(
  { common: { replication, members, clock }, resources: { trust } }: Core,
): LimitGuard {
  const startMs = clock.nowMs();
  const findSchedule = (name: string) => replication.find(DEFINITIONS)?.get(name);
  const findLimit = (entry: Entry) =>
    trust.hasLimitedKeys ? trust.judgeEntry(entry).limit : undefined;
  const refusal = (entry: Entry, held: Entry | undefined) => {
    const limit = findLimit(entry);
    return limit && findOverreach(entry, limit, { held, findSchedule });
  };
  const guard: LimitGuard = {
    refusal,
    isProvisional: (entry) => clock.nowMs() - startMs < NEW_MS && findLimit(entry) !== undefined,
    mayDecide(record, name, effect) {
      const { refusal, limit } = trust.judgeEntry(record);
      // The key may have had a limit before it was removed.
      if (refusal !== undefined) return effect === "commit";
      const schedule = findSchedule(name);
      return !(limit && schedule && findLimitExcess(schedule, limit));
    },
  };
  trust.describeMember(members.asTarget);
  replication.setGuard(guard);
  return guard;
}
