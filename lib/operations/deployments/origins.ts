/**
 * The file that each schedule came from. It is stored apart from the schedule, so that moving a file makes no
 * new version.
 * @module
 */
import { tryDecode } from "../../base/msgpack_codec.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { ORIGIN, type ScheduleOrigin } from "../../model/views/schedule_model.ts";

/** The collection of the origins, by schedule. */
export const ORIGINS = "schedule_origins";

/** Opens the map. Raises `StoreError`. */
export function openOrigins(replication: Pick<Replication, "map">): ReplicatedMap {
  return replication.map({
    name: ORIGINS,
    maxKeys: KEYS_MAX,
    byOperators: true,
    refusal: ({ value }) => value && tryDecode(ORIGIN, value) ? undefined : "it is not an origin",
  });
}

/** The origin of a schedule, unless it is that of an earlier schedule with the same name. */
export function findOrigin(
  origins: Pick<ReplicatedMap, "get">,
  { key, removals }: { readonly key: string; readonly removals: number },
): ScheduleOrigin | undefined {
  const value = origins.get(key)?.value;
  const origin = value && tryDecode(ORIGIN, value);
  return origin?.removals === removals ? origin : undefined;
}
