/**
 * The schedules that a node stores: decodes their replicated maps, and joins them by name.
 * @module
 */
import { SCHEDULE_COUNT_MAX } from "../base/limits.ts";
import type { Entry } from "../cluster/replication/entry.ts";
import {
  type ChangeListener,
  KEYS_MAX,
  type ReplicatedMap,
} from "../cluster/replication/replicated_map.ts";
import type { Replication } from "../cluster/replication/replication.ts";
import { GossipcheckError } from "../base/errors.ts";
import type { Log } from "../runtime/runtime.ts";
import { Controls } from "./controls.ts";
import { type ScheduleRan, type ScheduleVersion, stagedVersion } from "../status/schedule_model.ts";
import { nameProblem } from "../model/schedule_codec.ts";
import {
  type Control,
  CONTROLS,
  currentControl,
  decodeControl,
  decodeHalt,
  type Definition,
  DEFINITIONS,
  encodeHalt,
  formatEpoch,
  HALTS,
  SCHEDULES_MAX,
} from "./definition.ts";
import { decodeRenewal, findRenewedMark, findSentRelease, RENEWALS } from "./release_marks.ts";
import { decodeRunRequest, RUN_REQUESTS, type RunRequest } from "./run_request.ts";
import { makeTimetable, type Timetable } from "./timing.ts";
import {
  decodeVersions,
  definitionForMember,
  type DefinitionVersions,
  sharedDefinition,
  withoutStage,
} from "./versions.ts";
import { restoresOriginal } from "../checks/repairs/traits.ts";
import { isSettled } from "../model/check.ts";
import type { Restorations } from "./restoration.ts";
import { makeSubstitute } from "./unreadable.ts";

/** The newest version of a schedule with its state. Each change makes a new object. */
export interface Schedule {
  readonly name: string;
  /** The replicated entry of the definition. */
  readonly entry: Entry;
  /** The versions in effect, without a stage that was withdrawn. */
  readonly versions: DefinitionVersions;
  /** The definition that this node runs if the schedule targets it. */
  readonly definition: Definition;
  /**
   * The release that sent the schedule. This node gives the checks the meaning that they had in that release.
   */
  readonly sentRelease: string;
  /** Whether `definition` is the version that is being rolled out. */
  readonly isStaged: boolean;
  /** Whether the entry has a stage that an abort has withdrawn. */
  readonly isWithdrawn: boolean;
  /** Whether this node cannot read the schedule, and runs a substitute that reports this. */
  readonly isUnreadable?: boolean;
  /** The version that this node reports with its runs. */
  readonly version: ScheduleVersion;
  readonly timetable: Timetable;
  readonly control: Control;
  /** The entry of `control`; absent if nobody has paused, resumed or run the schedule. */
  readonly controlEntry: Entry | undefined;
  readonly epoch: string;
  /** If repairs are halted: the members whose failed repairs have caused the halt. */
  readonly haltedBy: readonly string[] | undefined;
}

/** A new entry of one of the maps, and the schedule before and after it. */
export interface CatalogChange {
  readonly entry: Entry;
  /** Whether the entry was written on this node. */
  readonly isLocal: boolean;
  /** The concurrent entry that `entry` replaces. */
  readonly lost: Entry | undefined;
  readonly before: Schedule | undefined;
  readonly after: Schedule | undefined;
}

/** When and why a deployment was aborted. */
export interface StageAbort {
  readonly endedAtMs?: number | undefined;
  readonly cause?: string | undefined;
}

/** The aborts of deployments. An abort withdraws a stage without a new entry, which a daemon could not sign. */
export interface StageAborts {
  get(deployment: string): StageAbort | undefined;
  isRolledBack(deployment: string, schedule: string): boolean;
  onChange(listener: () => void): void;
}

/** The stage of a deployment in a schedule's entry. */
export interface DeploymentStage {
  readonly deployment: string;
  readonly nodes: readonly string[];
  readonly isWithdrawn: boolean;
}

/** The schedules of one node. */
export class Catalog {
  readonly #definitions: ReplicatedMap;
  readonly #controls: Controls;
  readonly #halts: ReplicatedMap;
  readonly #runRequests: ReplicatedMap;
  readonly #renewals: ReplicatedMap;
  readonly #log: Log;
  readonly #self: string;
  readonly #schedules = new Map<string, Schedule>();
  readonly #aborts: StageAborts | undefined;
  readonly #restorations: Restorations;
  readonly #stages = new Map<string, DeploymentStage>();
  readonly #listeners: ((change: CatalogChange) => void)[] = [];

  /** Opens the maps. Raises `StoreError` and `WireError`. */
  constructor(
    { replication, log, self, aborts, restorations }: {
      restorations: Restorations;
      replication: Pick<Replication, "map">;
      log: Log;
      self: string;
      aborts?: StageAborts;
    },
  ) {
    this.#aborts = aborts;
    this.#log = log;
    this.#restorations = restorations;
    this.#self = self;
    const rules = (name: string, read: (value: Uint8Array) => unknown) => ({
      name,
      maxKeys: KEYS_MAX,
      refusal: ({ key, value }: Entry) =>
        nameProblem(key) ?? catchMessage(() => value && read(value)),
    });
    this.#halts = replication.map(rules(HALTS, decodeHalt));
    this.#controls = new Controls(replication, rules(CONTROLS, decodeControl));
    this.#runRequests = replication.map({
      ...rules(RUN_REQUESTS, decodeRunRequest),
      byOperators: true,
    });
    this.#renewals = replication.map({ ...rules(RENEWALS, decodeRenewal), byOperators: true });
    const definitions = rules(DEFINITIONS, readVersions);
    this.#definitions = replication.map({
      ...definitions,
      byOperators: true,
      // Both sides of a partition may have added schedules up to the limit.
      refusal: (entry) =>
        this.#limitRefusal(entry, 2 * SCHEDULES_MAX) ?? definitions.refusal(entry),
      writeRefusal: (entry) => this.#limitRefusal(entry, SCHEDULES_MAX),
    });
    for (const { key } of this.#definitions.entries()) this.#rebuild(key);
    const changed: ChangeListener = (entry, isLocal, lost) => {
      const before = this.get(entry.key);
      this.#rebuild(entry.key);
      const change = { entry, isLocal, lost, before, after: this.get(entry.key) };
      for (const listener of this.#listeners) listener(change);
    };
    for (const map of [this.#halts, this.#controls, this.#renewals, this.#definitions]) {
      map.onChange(changed);
    }
    aborts?.onChange(() => {
      for (const name of [...this.#stages.keys()]) {
        if (this.#hasNewAbort(name)) changed(this.entry(name)!, false);
      }
    });
  }

  /** Whether an abort has withdrawn a deployment's version of a schedule. */
  isRolledBack(deployment: string, name: string): boolean {
    return this.#aborts?.isRolledBack(deployment, name) ?? false;
  }

  /** The stage that a deployment has written into the entry of a schedule, even if it is withdrawn. */
  findStage(name: string): DeploymentStage | undefined {
    return this.#stages.get(name);
  }

  /** The abort that has withdrawn the stage of a schedule, if one has. */
  findAbort(name: string): StageAbort | undefined {
    const stage = this.#stages.get(name);
    return stage?.isWithdrawn ? this.#aborts?.get(stage.deployment) : undefined;
  }

  /** Calls back with each new entry of the maps, except for run requests. */
  onChange(listener: (change: CatalogChange) => void): void {
    this.#listeners.push(listener);
  }

  /** Calls back with each new run request, and with its entry. */
  onRunRequest(listener: (request: RunRequest, entry: Entry) => void): void {
    this.#runRequests.onChange((entry) =>
      entry.value && listener(decodeRunRequest(entry.value), entry)
    );
  }

  /** A schedule by its name; `undefined` if there is none, or it was removed. */
  get(name: string): Schedule | undefined {
    return this.#schedules.get(name);
  }

  /** The newest entry of a definition, which may be its removal. */
  entry(name: string): Entry | undefined {
    return this.#definitions.get(name);
  }

  /** All schedules, in the order of their names. */
  all(): Schedule[] {
    return [...this.#schedules.values()].sort((a, b) => a.name < b.name ? -1 : 1);
  }

  /**
   * Halts the repairs of a schedule on all nodes if the `failed` members reach `-max-failures` in `epoch`.
   * Returns whether they do.
   */
  haltIfFailed(name: string, epoch: string, failed: ReadonlySet<string>): boolean {
    const schedule = this.get(name);
    const { maxFailures = Infinity } = schedule?.definition.brakes ?? {};
    if (schedule?.epoch !== epoch || failed.size < maxFailures) return false;
    if (schedule.haltedBy !== undefined) return true;
    const members = [...failed].sort().slice(0, SCHEDULE_COUNT_MAX);
    // If this write fails, the arbiters still refuse leases, and the next member that asks writes the halt.
    this.#halts.write(name, encodeHalt({ epoch, members })).catch((error: Error) =>
      this.#log.write("error", "store_failed", error.message, { schedule: name })
    );
    return true;
  }

  /**
   * Ends the restoration of a schedule if a run has completed it. Returns whether the checks have changed. In a
   * stage it goes on, since an abort would take it back.
   */
  endRestoration({ schedule: name, version, results, pending }: ScheduleRan): boolean {
    const schedule = this.get(name);
    if (schedule?.definition.ownChecks === undefined || schedule.isStaged) return false;
    if (schedule.version.hash !== version.hash || pending?.size) return false;
    const settled = new Set(results.filter((it) => isSettled(it.outcome)).map((it) => it.check));
    const restoring = schedule.definition.checks.filter(restoresOriginal);
    if (!restoring.every((check) => settled.has(check.name))) return false;
    const definition = this.#restorations.end(name, schedule.definition);
    this.#schedules.set(name, { ...schedule, definition });
    return true;
  }

  #limitRefusal({ key, value }: Entry, max: number): string | undefined {
    const { size } = this.#schedules;
    if (value === undefined || this.#schedules.has(key) || size < max) return undefined;
    return `there are ${size} schedules; maximum ${SCHEDULES_MAX}: remove one, or put the checks ` +
      "into one that exists";
  }

  #rebuild(name: string): void {
    const entry = this.#definitions.get(name);
    const before = this.get(name);
    this.#schedules.delete(name);
    const value = entry?.value;
    const isSame = before && !before.isUnreadable && before.entry.hash === entry?.hash &&
      !this.#hasNewAbort(name);
    if (!isSame) this.#stages.delete(name);
    if (entry === undefined || value === undefined) return;
    const problem = catchMessage(() => {
      const own = isSame ? before : this.#localView(entry, readVersions(value));
      if (own === undefined) return;
      const written = this.#controls.get(name);
      const control = currentControl(entry, written);
      const isForThisDefinition = written?.value &&
        decodeControl(written.value).removals === entry.removals;
      const controlEntry = isForThisDefinition ? written : undefined;
      const epoch = formatEpoch(control);
      const stored = this.#halts.get(name)?.value;
      const halt = stored && decodeHalt(stored);
      const haltedBy = halt?.epoch === epoch ? halt.members : undefined;
      const { checks, ownChecks = checks } = own.definition;
      const renewed = findRenewedMark(this.#renewals.get(name)?.value, ownChecks);
      const sentRelease = findSentRelease([own.definition.mark, renewed], this.#self);
      const state = { control, controlEntry, epoch, haltedBy, sentRelease };
      this.#schedules.set(name, { ...own, name, ...state });
    });
    if (problem === undefined) return;
    const message = `cannot run a stored schedule: ${problem}`;
    this.#log.write("error", "schedule_unreadable", message, { schedule: name });
    const control = currentControl(entry, undefined);
    this.#schedules.set(name, {
      ...this.#localView(entry, { present: makeSubstitute(this.#self, problem) })!,
      name,
      isUnreadable: true,
      control,
      controlEntry: undefined,
      epoch: formatEpoch(control),
      haltedBy: undefined,
      sentRelease: findSentRelease([], this.#self),
    });
  }

  /** Whether a stage was withdrawn since the schedule was built, or a commit has overruled that. */
  #hasNewAbort(name: string): boolean {
    const stage = this.#stages.get(name);
    return stage !== undefined && stage.isWithdrawn !== this.isRolledBack(stage.deployment, name);
  }

  /** Undefined if the entry has only a withdrawn stage. */
  #localView(
    entry: Entry,
    stored: DefinitionVersions,
  ):
    | Pick<
      Schedule,
      "entry" | "versions" | "definition" | "isStaged" | "isWithdrawn" | "version" | "timetable"
    >
    | undefined {
    const { key: name, counter, hash } = entry;
    const { deployment, nodes = [] } = stored.stage ?? {};
    const isWithdrawn = deployment !== undefined && this.isRolledBack(deployment, name);
    if (deployment !== undefined) this.#stages.set(name, { deployment, nodes, isWithdrawn });
    if (isWithdrawn && stored.present === undefined) return undefined;
    const versions = isWithdrawn ? withoutStage(stored) : stored;
    const sent = definitionForMember(versions, this.#self) ?? sharedDefinition(versions);
    const definition = this.#restorations.apply(name, sent);
    const isStaged = versions.stage?.nodes.includes(this.#self) ?? false;
    const version = isStaged ? stagedVersion({ counter, hash }) : { counter, hash };
    return {
      // Runs compare entries by identity, so a copy ends the runs of the withdrawn version.
      entry: isWithdrawn ? { ...entry } : entry,
      versions,
      definition,
      isStaged,
      isWithdrawn,
      version,
      timetable: makeTimetable(definition.timing),
    };
  }
}

/** The id of the deployment whose version of a schedule this node runs. */
export function findDeployment({ isStaged, versions }: Schedule): string | undefined {
  return isStaged ? versions.stage!.deployment : undefined;
}

/**
 * Whether a repair that was planned under `before` may still start: the schedule has not been changed, paused
 * or resumed since.
 */
export function isStillWanted(before: Schedule, now: Schedule | undefined): boolean {
  return now?.entry === before.entry && now.epoch === before.epoch &&
    (!now.control.paused || before.control.paused);
}

/** Decodes an entry. Also raises for a cron expression or time zone that this node does not know. */
function readVersions(value: Uint8Array): DefinitionVersions {
  const versions = decodeVersions(value);
  for (const each of [versions.present, versions.stage?.definition]) {
    if (each !== undefined) makeTimetable(each.timing);
  }
  return versions;
}

function catchMessage(read: () => unknown): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    if (error instanceof GossipcheckError) return error.message;
    throw error;
  }
}
