/**
 * Connects the copies of the members' last hours with the membership and the schedules of a daemon.
 * @module
 */
import { LastHours } from "../monitoring/collectors/last_hour/last_hours.ts";
import type { Catalog } from "../operations/schedules/catalog.ts";
import type { Core } from "./core.ts";

/** Begins to keep the copies of other members. Raises `StoreError`. */
export function startLastHours({ node, events, common }: Core, catalog: Catalog): LastHours {
  const lastHours = new LastHours({
    ...common,
    peers: node.peers,
    findLastAckMs: (member) => node.membership.lastAckMs(member),
    judge({ schedule, check: name }) {
      const { definition, versions } = catalog.get(schedule) ?? {};
      const named = [...definition?.checks ?? [], ...versions?.stage?.definition?.checks ?? []]
        .filter((check) => check.name === name);
      if (named.length === 0) return "removed";
      return named.some(({ fields }) => fields.secret) ? "secret" : "scheduled";
    },
  });
  events.on("member_changed", ({ name }) => lastHours.memberChanged(name));
  events.on("tags_changed", () => lastHours.checksChanged());
  catalog.onChange(({ before, after }) => {
    if (before?.versions !== after?.versions) lastHours.checksChanged();
  });
  return lastHours;
}
