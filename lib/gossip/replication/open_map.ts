/**
 * Opens a replicated map that daemons write.
 * @module
 */
import { WireError } from "../../base/errors.ts";
import { KEYS_MAX, type MapRules, type ReplicatedMap } from "./replicated_map.ts";
import type { Replication } from "./replication.ts";

/** Opens a map that daemons write, whose values `decode` accepts. */
export function openMap(
  replication: Pick<Replication, "map">,
  name: string,
  decode: (value: Uint8Array) => unknown,
  rules?: Partial<Pick<MapRules, "needs" | "maxKeys">>,
): ReplicatedMap {
  return replication.map({
    maxKeys: KEYS_MAX,
    ...rules,
    name,
    refusal: ({ value }) => {
      try {
        if (value !== undefined) decode(value);
        return undefined;
      } catch (error) {
        if (error instanceof WireError) return error.message;
        throw error;
      }
    },
  });
}
