/**
 * The monitoring part of a daemon: runs the schedules, and passes their results to the fleet.
 * @module
 */
import { formatPeer } from "../base/peers.ts";
import { fillChecks, fillPlainFields } from "../checks/variables/node.ts";
import { CrashRecorder } from "../operations/crashes/recorder.ts";
import { Deployments } from "../operations/deployments/deployments.ts";
import type { Check } from "../model/check.ts";
import { listUnacceptedParts } from "../model/views/fleet/accepted.ts";
import { Fleet } from "../monitoring/collectors/fleet.ts";
import type { LastHours } from "../monitoring/collectors/last_hour/last_hours.ts";
import type { ServiceLock } from "../operations/drains/service_guard.ts";
import { Rechecks } from "../monitoring/silences/rechecks.ts";
import { Schedules } from "../operations/schedules/schedules.ts";
import { findMaintenance } from "../model/views/fleet/fleet_verdict.ts";
import type { Core } from "./core.ts";
import { logRepairs } from "./events.ts";
import { startLastHours } from "./last_hours.ts";
import { trackRefusedSchedules } from "./refused_schedules.ts";
import type { Running } from "./running.ts";
import type { Stores } from "./stores.ts";

const RUN_EVENTS = ["schedule_ran", "repair_started", "repair_ended"] as const;
/** The events that change the status of this node. */
const STATUS_EVENTS = [
  ...RUN_EVENTS,
  "edit_lost",
  "schedules_changed",
] as const;

/** The parts that `startWatching` has started. */
export interface Watching {
  readonly schedules: Schedules;
  readonly fleet: Fleet;
  readonly lastHours: LastHours;
  readonly deployments: Deployments;
}

/** Starts the schedules and the fleet. Raises `StoreError` and `WireError`. */
export function startWatching(
  core: Core,
  { silences, drains, catalog, boot, secrets, history, deployments: store }: Stores,
  { runner, memories, detached, values, spreading }: Running,
  service: ServiceLock,
): Watching {
  const { node, events, common, forgotten, resources: { name, runtime, state, trust } } = core;
  logRepairs(events, common.log);
  const fill = (checks: readonly Check[]) => fillChecks(checks, values());
  // The schedules may ask before the fleet exists.
  let findCheck: Fleet["findCheck"] = () => undefined;
  const isAccepted = (schedule: string, check: string) => {
    const subject = { node: name, schedule, check };
    return silences.matches(subject, "accept") &&
      listUnacceptedParts(findCheck(schedule, check), subject, silences.own("accept")).length === 0;
  };
  const schedules = new Schedules({
    ...common,
    catalog,
    boot,
    service,
    trust,
    runner,
    detached,
    fill,
    secretVersions: (named) => secrets.keeper.versions(named),
    findAwaitedSecrets: (user) => secrets.keeper.findAwaited(user),
    isRepairSilenced: (schedule, check) => silences.matches({ node: name, schedule, check }),
    isAccepted,
    wasInMaintenance: (wallMs) => silences.wasInMaintenance(wallMs),
    publish: (event) => events.publish(event),
    endActions: runtime.endActions,
    hasFailedMember: (schedule) => drains.hasFailed(schedule),
    isForgotten: (member) => forgotten.names.includes(member),
    bootId: runtime.machine?.bootId,
  });
  // A check that is added again starts without its memory, and does not report what happened in between.
  const isRun = (schedule: string, check: string) =>
    schedules.applies(schedule, common.members.asTarget()) &&
    catalog.get(schedule)!.definition.checks.some(({ name }) => name === check);
  catalog.onChange(({ entry, before }) =>
    memories.keepOnly(before ? isRun : () => false, entry.key)
  );
  events.on("tags_changed", () => memories.keepOnly(isRun));
  const rechecks = new Rechecks({
    self: name,
    silences,
    drains,
    schedules,
    timers: common.timers,
    onRechecked: () => events.publish({ type: "holds_changed" }),
  });
  events.on("holds_changed", () => rechecks.holdsChanged());
  events.on("schedule_ran", (ran) => rechecks.scheduleRan(ran));
  const lastHours = startLastHours(core, catalog);
  const fleet: Fleet = new Fleet({
    ...common,
    lastHours,
    peers: node.peers,
    self: common.members.asTarget,
    unjoinedPeers: () => node.unjoinedPeers().map(formatPeer),
    drainOf: (member) => drains.status(member),
    isInMaintenance: () =>
      findMaintenance(silences.own("drain"))({ name, drain: drains.status(name) }),
    heldBy: () => rechecks.heldBy(),
    isRollingOut: () => node.dissemination.isRollingOut(),
    testAuditLog: () => trust.testAuditLog(),
    accepted: () => silences.own("accept"),
    acks: () => silences.own("reminders"),
    listRefused: trackRefusedSchedules(core, () => fleet.holdsChanged()),
    schedules,
  });
  findCheck = (schedule, check) => fleet.findCheck(schedule, check);
  const findIntervalMs = (schedule: string) =>
    catalog.get(schedule)?.timetable.intervalMs(common.clock.wallMs()) ?? 0;
  schedules.decideHolds(fleet.listRunsBeforeUpgrade(findIntervalMs), (it) => fleet.probed(it));
  fleet.recordUpgrade();
  state.watchCommits?.(({ errors }) => errors > 0 && fleet.writeFailed());
  for (const type of STATUS_EVENTS) events.on(type, (event) => fleet.notice(event));
  events.on("member_changed", ({ name }) => fleet.memberChanged(name));
  events.on("edited", (edit) => fleet.edited(edit));
  events.on("holds_changed", () => fleet.holdsChanged());
  events.on("batch_accepted", () => fleet.holdsChanged());
  events.on("tags_changed", () => schedules.refresh());
  secrets.keeper.onChange((secret) => schedules.secretChanged(secret));
  events.on("holds_changed", () => schedules.holdsChanged());
  const deployments = new Deployments({
    ...common,
    ...history,
    artifacts: spreading?.artifacts,
    store,
    catalog,
    schedules,
    runner,
    drains,
    boot,
    isActionAlive: runtime.isActionAlive ?? (() => Promise.resolve(false)),
    isInMaintenance: (member) => silences.isInMaintenance(member),
    isSecretStaged: (secret) => secrets.keeper.isStaged(secret),
    recordRestore: (event) => fleet.notice(event),
    showResults: (probed) => fleet.probed(probed),
    fillPlain: (checks) => {
      const known = values();
      return checks.map((check) => fillPlainFields(check, known));
    },
    fill,
    isAccepted,
  });
  for (const type of RUN_EVENTS) events.on(type, (event) => deployments.notice(event));
  events.on("schedule_ran", (ran) => {
    if (catalog.endRestoration(ran)) schedules.runSoon(ran.schedule);
  });
  events.on("holds_changed", () => deployments.holdsChanged());
  store.onChange(({ state }) => {
    if (state === "aborted") events.publish({ type: "rollback_changed" });
  });
  const crashes = new CrashRecorder({
    ...common,
    records: common.records("run.workloads"),
    bootId: runtime.machine?.bootId,
    services: runner.services,
    schedules,
    watched: deployments.watched,
    listSchedules: () => catalog.all().map(({ name }) => name),
    fill,
    listCrashes: () => fleet.listCrashes(),
    record: (crash) => fleet.recordCrash(crash),
  });
  schedules.attachCrashes(crashes);
  events.on("schedules_changed", () => crashes.schedulesChanged());
  return { schedules, fleet, lastHours, deployments };
}
