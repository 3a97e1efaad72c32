/**
 * Connects the store of measured values with the schedules of a daemon, and with the other members.
 *
 * Every role may read the graphs, so they have nothing that is only for `admin`: a check with `secret: true` has
 * no values, and a threshold that comes from a secret or from the daemon's environment is left out.
 * @module
 */
import { findThresholds } from "../checks/thresholds.ts";
import { fillPlainFields, type NodeValues } from "../checks/variables/node.ts";
import { type Check, type CheckResult, listReferencedNames } from "../model/check.ts";
import { serveValues } from "../monitoring/collectors/graphs/calls.ts";
import { gatherGraphs, type GraphsReader } from "../monitoring/collectors/graphs/gather.ts";
import { type StoredValue, ValueStore } from "../monitoring/collectors/graphs/value_store.ts";
import { fleetMembers } from "../monitoring/collectors/members.ts";
import type { Catalog } from "../operations/schedules/catalog.ts";
import type { Schedules } from "../operations/schedules/schedules.ts";
import type { Core } from "./core.ts";

/** The parts of a daemon that the graphs need. */
export interface GraphSources {
  readonly catalog: Catalog;
  readonly schedules: Schedules;
  readonly values: () => NodeValues;
}

/** Begins to record values and to answer other members. Returns the function that asks them. */
export function startGraphs(
  { node: { peers }, events, common: { calls, clock, members } }: Core,
  { catalog, schedules, values }: GraphSources,
): GraphsReader {
  const store = new ValueStore(clock);
  const listGraphed = (schedule: string) => {
    const applies = schedules.applies(schedule, members.asTarget());
    const checks = applies ? catalog.get(schedule)!.definition.checks : [];
    return new Map(checks.filter(({ fields }) => !fields.secret).map((each) => [each.name, each]));
  };
  const record = (schedule: string, results: readonly CheckResult[], durationMs: number) => {
    const gapMs = catalog.get(schedule)?.timetable.overdueAfterMs(clock.wallMs(), durationMs) ?? 0;
    const graphed = listGraphed(schedule);
    for (const result of results) {
      if (graphed.has(result.check)) store.record(schedule, result, gapMs);
    }
  };
  events.on("schedule_ran", ({ schedule, results, durationMs, pending, repeated }) => {
    const fresh = results.filter(({ check }) => !pending?.has(check) && !repeated?.has(check));
    record(schedule, fresh, durationMs);
  });
  // The result of the run has only the value after the repair, and not the peak that has caused it.
  events.on("repair_started", ({ schedule, result }) => {
    if (result.performance !== undefined) record(schedule, [result], result.durationMs);
  });
  const dropUnused = () => store.retain(listGraphed);
  catalog.onChange(dropUnused);
  events.on("tags_changed", dropUnused);

  serveValues(calls, ({ schedule, check: name }) => {
    const check = listGraphed(schedule).get(name);
    const stored = store.read(schedule, name);
    if (check === undefined || stored === undefined) return undefined;
    const filled = fillPlainFields(withoutPrivateFields(check), values());
    return { ...stored, values: stored.values.map((value) => withThresholds(value, filled)) };
  });
  return (query) => {
    const targeted = fleetMembers(peers).filter((peer) => {
      const member = peer.name === peers.self.name ? members.asTarget() : peer;
      return peer.state !== "left" && schedules.applies(query.schedule, member);
    });
    return gatherGraphs(query, { calls, clock, members: targeted });
  };
}

/** A check without the fields that name a secret or a variable of the daemon's environment. */
function withoutPrivateFields({ action: _action, onlyIf: _onlyIf, ...check }: Check): Check {
  const open = Object.entries(check.fields).filter(([name, value]) =>
    (["secrets", "env"] as const).every((source) =>
      listReferencedNames({ ...check, fields: { [name]: value } }, source).length === 0
    )
  );
  return { ...check, fields: Object.fromEntries(open) };
}

/** Adds the thresholds of the check's fields. With `severity: warning`, none is critical. */
function withThresholds(value: StoredValue, check: Check): StoredValue {
  const thresholds = [...value.thresholds, ...findThresholds(check, value)].map((each) =>
    check.severity === "warning" ? { ...each, level: "warning" as const } : each
  );
  return { ...value, thresholds };
}
