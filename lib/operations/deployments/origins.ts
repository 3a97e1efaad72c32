/**
 * The file that each schedule came from. It is stored apart from the schedule, so that moving a file makes no
 * new version.
 * @module
 */
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import { count, list, optional, record, text, tryDecode } from "../../base/msgpack_codec.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type { ScheduleOrigin } from "../../model/views/schedule_model.ts";
import { open, type Visibility } from "../../model/visibility.ts";

/** The collection of the origins, by schedule. */
export const ORIGINS = "schedule_origins";

/** An origin in an entry and in replies. */
export const ORIGIN = record<ScheduleOrigin, Visibility>({
  removals: open(count()),
  path: open(text({ max: PATH_MAX_BYTES })),
  fleet: open(optional(SCHEDULE_NAME)),
  variables: open(list(text({ max: PATH_MAX_BYTES }))),
  overridden: open(optional(list(text({ max: PATH_MAX_BYTES })))),
  kind: open(optional(text({ max: 16 }))),
  lineage: open(optional(SCHEDULE_NAME)),
});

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
