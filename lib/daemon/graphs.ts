/**
 * Connects the store of measured values with the schedules of a daemon, and with the other members.
 *
 * Every role may read the graphs, so they have nothing that is only for `admin`: a check with `secret: true` has
 * no values, and a threshold that comes from a secret or from the daemon's environment is left out.
 * @module
 */
import { checkType } from "../checks/registry.ts";
import { describeValue, findThresholds } from "../checks/thresholds.ts";
import { fillPlainFields, type NodeValues } from "../checks/variables/node.ts";
import { type Check, type CheckResult, listReferencedNames } from "../model/check.ts";
import { hashChecks } from "../model/encoded_checks.ts";
import type { CrashNote } from "../model/views/crash.ts";
import { matchesTarget } from "../model/target.ts";
import {
  type ServedValues,
  serveValues,
  type ValueMeaning,
} from "../monitoring/collectors/graphs/calls.ts";
import {
  gatherGraphs,
  gatherMemberGraphs,
  type GraphsReader,
} from "../monitoring/collectors/graphs/gather.ts";
import { ValueArchive } from "../monitoring/collectors/graphs/value_archive.ts";
import type { GraphedCheck } from "../monitoring/collectors/graphs/value_index.ts";
import { type StoredValue, ValueStore } from "../monitoring/collectors/graphs/value_store.ts";
import type { LastHours } from "../monitoring/collectors/last_hour/last_hours.ts";
import { fleetMembers } from "../monitoring/collectors/members.ts";
import { definitionForMember } from "../operations/schedules/versions.ts";
import type { Catalog, Schedule } from "../operations/schedules/catalog.ts";
import type { Schedules } from "../operations/schedules/schedules.ts";
import type { Core } from "./core.ts";

/** The parts of a daemon that the graphs need. */
export interface GraphSources {
  readonly catalog: Catalog;
  readonly schedules: Schedules;
  readonly values: () => NodeValues;
  readonly listCrashes: () => readonly CrashNote[];
  readonly lastHours: LastHours;
}

/** The graphs of a running daemon. */
export interface DaemonGraphs {
  readonly read: GraphsReader;
  /** Saves the last values. Never rejects. */
  close(): Promise<void>;
}

/** Restores the stored values, and begins to record values and to answer other members. */
export function startGraphs(core: Core, sources: GraphSources): DaemonGraphs {
  const { node: { peers }, common, resources: { name, runtime } } = core;
  const { calls, clock, members } = common;
  const { catalog, schedules, values, lastHours } = sources;
  const store = new ValueStore(clock, runtime.machine?.bootId);
  const archive = new ValueArchive({ ...common, store, open: runtime.graphStore?.({ name }) });
  const listOwn = (schedule: string) =>
    schedules.applies(schedule, members.asTarget()) ? catalog.get(schedule)!.definition.checks : [];
  const findGraphed = ({ schedule, check: name }: GraphedCheck) =>
    listOwn(schedule).find((each) => each.name === name && isGraphed(each));
  const findMeanings: ServedValues["findMeanings"] = (graphed) => {
    const check = findGraphed(graphed);
    const filled = check && fillPlainFields(withoutPrivateFields(check), values());
    return filled && ((value) => findMeaning(value, filled));
  };
  lastHours.startSending({ store, findMeanings, isShared: (it) => findGraphed(it) !== undefined });
  recordValues(core, { store, catalog, listOwn, lastHours });
  markDeploys(core, store, catalog);
  serveValues(calls, {
    store,
    archive,
    listChecks: () =>
      catalog.all().flatMap(({ name: schedule }) =>
        listOwn(schedule).filter(isGraphed).map(({ name: check }) => ({ schedule, check }))
      ),
    listCrashes() {
      const findAge = (timeMs: number) => Math.max(0, Math.floor(clock.wallMs() - timeMs));
      return sources.listCrashes().map(({ schedule, check, count, atMs, lastAtMs }) => (
        { schedule, check, count, fromAgeMs: findAge(atMs), toAgeMs: findAge(lastAtMs) }
      ));
    },
    findMeanings,
  });
  const gatherer = { calls, clock, readLastHours: lastHours.read };
  const read: GraphsReader = (query) => {
    const all = fleetMembers(peers);
    if ("node" in query) {
      const member = all.find(({ name }) => name === query.node);
      const absent = { name: query.node, state: "left" as const };
      return gatherMemberGraphs(query, { ...gatherer, members: [member ?? absent] });
    }
    const targeted = all.filter((peer) => {
      const member = peer.name === peers.self.name ? members.asTarget() : peer;
      return peer.state !== "left" && schedules.applies(query.schedule, member);
    });
    return gatherGraphs(query, { ...gatherer, members: targeted });
  };
  return { read, close: () => archive.close() };
}

/** What connects the store with the schedules. */
interface Recording {
  readonly store: ValueStore;
  readonly catalog: Catalog;
  /** The checks of a schedule that this member runs. */
  readonly listOwn: (schedule: string) => readonly Check[];
  readonly lastHours: LastHours;
}

function isGraphed({ fields }: Check): boolean {
  return !fields.secret;
}

function recordValues(
  { events, common: { clock } }: Core,
  { store, catalog, listOwn, lastHours }: Recording,
): void {
  const record = (schedule: string, results: readonly CheckResult[], durationMs: number) => {
    const gapMs = catalog.get(schedule)?.timetable.overdueAfterMs(clock.wallMs(), durationMs) ?? 0;
    const graphed = new Set(listOwn(schedule).filter(isGraphed).map(({ name }) => name));
    for (const result of results) {
      if (graphed.has(result.check) && store.record(schedule, result, gapMs)) {
        lastHours.valuesChanged();
      }
    }
  };
  events.on("schedule_ran", ({ schedule, results, durationMs, pending, repeated }) => {
    const fresh = results.filter(({ check }) => !pending?.has(check) && !repeated?.has(check));
    record(schedule, fresh, durationMs);
  });
  // The result of the run has only the value after the repair, and not the failure that has caused it.
  events.on("repair_started", ({ schedule, result }) => {
    record(schedule, [result], result.durationMs);
  });
  const review = () => {
    const bySchedule = new Map<string, ReadonlyMap<string, Check>>();
    store.review(({ schedule, check: name }) => {
      const checks = bySchedule.get(schedule) ??
        new Map(listOwn(schedule).map((it) => [it.name, it]));
      bySchedule.set(schedule, checks);
      const check = checks.get(name);
      if (check === undefined) return "removed";
      return isGraphed(check) ? "scheduled" : "secret";
    });
  };
  review();
  catalog.onChange(review);
  events.on("tags_changed", review);
}

/** Marks the time at which a change reaches this member, and not the start of its deployment. */
function markDeploys(
  { events, common: { members } }: Core,
  store: ValueStore,
  catalog: Catalog,
): void {
  const hashOwnChecks = (schedule: Schedule | undefined) => {
    const self = members.asTarget();
    const definition = schedule && definitionForMember(schedule.versions, self.name);
    const isOwn = definition !== undefined && matchesTarget(definition.target, self);
    return isOwn ? hashChecks(definition.checks) : undefined;
  };
  catalog.onChange(({ entry: { key: schedule }, before, after }) => {
    if (before?.versions === after?.versions) return;
    if (hashOwnChecks(before) === hashOwnChecks(after)) return;
    const isRollback = catalog.findStage(schedule)?.isWithdrawn || after?.versions.isRollback;
    store.mark(isRollback ? "rollback" : "deploy", schedule);
  });
  events.on("repair_ended", ({ schedule, deployment }) => {
    if (deployment !== undefined) store.markRepair(schedule);
  });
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
function findMeaning(value: StoredValue, check: Check): ValueMeaning {
  const thresholds = [...value.thresholds, ...findThresholds(check, value)].map((each) =>
    check.severity === "warning" ? { ...each, level: "warning" as const } : each
  );
  const gauge = checkType(check.type)?.findGauge?.(value.label, check.fields);
  return { thresholds, description: describeValue(check, value), gauge };
}
