/**
 * Lets a member roll back its own changes. While it runs the stage of a deployment, it retains what its repairs
 * replace. When the stage ends, it deletes those files or rolls back, whoever has ended the stage, and even if
 * the member was down at the time.
 *
 * Invariants:
 * - A repair is recorded durably before it starts. If it cannot be, it is refused.
 * - A rollback survives a restart, and is retried until it works or a newer version replaces it.
 * - The schedule does not run between the withdrawal and the first attempt to restore its files.
 * - A member that returns to the version of an unfinished deployment rolls back only what it has changed since.
 * - The retained files are deleted only after the end of the stage is recorded.
 * @module
 */
import { HostError, ignoreHostError } from "../../../base/errors.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import type { WatchedWorkload } from "../../../checks/probes/workloads/watched.ts";
import { hasRestartAction } from "../../../checks/repairs/restarts.ts";
import {
  findManagedPath,
  findRepair,
  isPurging,
  keepsAbsent,
  listSubjects,
  shownAction,
} from "../../../checks/repairs/traits.ts";
import { namesSecret } from "../../../checks/secrets/named.ts";
import type { Check } from "../../../model/check.ts";
import { matchesTarget } from "../../../model/target.ts";
import type { StartingRepair } from "../../../checks/runner/types.ts";
import { hashSubject } from "../../../checks/runner/actions/owed.ts";
import { backoffMs } from "../../../base/platform/backoff.ts";
import type { Records } from "../../../base/platform/records.ts";
import type { Schedule } from "../../schedules/catalog.ts";
import { findFormerVersion } from "../../schedules/kept_versions.ts";
import { findKeptIndex } from "../../../model/views/schedule_model.ts";
import { hashCheck } from "../../schedules/repair_log.ts";
import { type DeploymentHost, sleep } from "../member/host.ts";
import type { RecentRuns } from "../member/recent_runs.ts";
import { findStepIndex, listWithdrawn } from "../record.ts";
import { digestVersion } from "../../schedules/version_digest.ts";
import { RollbackLog } from "./log.ts";
import { type Neighbours, RollbackSteps } from "./steps.ts";
import type { StagedChanges } from "./staged_changes.ts";
import { awaitSharers, type PathSharer, runSharers } from "./shared_paths.ts";
import { listRestartedUnits } from "../member/listeners.ts";
import type { SavedOriginals, StageRollback } from "../report.ts";

const POLL_MS = 200;
/** How long the old version has for its run, such as for a lease, before the rollback ends without it. */
const OLD_RUN_MS = 30 * 60_000;
const WORDS_BYTES = 500;
const PENDING: StageRollback = {
  state: "pending",
  restored: [],
  removed: [],
  lasting: [],
  failures: [],
};

interface TrackedLog {
  readonly log: RollbackLog;
  rollback?: StageRollback | undefined;
  /** The rollback of a layer, once it has ended. */
  returned?: StageRollback | undefined;
  originals?: SavedOriginals;
  /** Present while the schedule must not run. */
  gate?: PromiseWithResolvers<void> | undefined;
}

/** What the rollbacks need beside their node. */
export interface MemberRollbacksParts {
  /** Resolves when the rollback of a schedule may begin. */
  awaitTurn(id: string, schedule: string): Promise<void>;
  /** As in `Watches`. */
  listRestarted(schedule: string): readonly WatchedWorkload[];
}

/** The rollback logs of one member. */
export class MemberRollbacks {
  readonly #host: DeploymentHost;
  readonly #runs: RecentRuns;
  readonly #parts: MemberRollbacksParts;
  readonly #records: Records;
  /** By schedule: its newest log. */
  readonly #logs = new Map<string, TrackedLog>();

  /** Raises `StoreError`. */
  constructor(host: DeploymentHost, runs: RecentRuns, parts: MemberRollbacksParts) {
    this.#host = host;
    this.#runs = runs;
    this.#parts = parts;
    this.#records = host.records("deployments.undo");
    for (const log of RollbackLog.readAll(this.#records)) {
      if (log.head.state === "ended") void this.#discard(log);
      else this.#logs.set(log.schedule, { log });
    }
    const review = () => this.#logs.forEach((tracked) => this.#review(tracked));
    host.catalog.onChange(review);
    host.store.onChange(review);
    host.runner.retained.onEditsRolledBack((paths) => runSharers(host, paths));
    review();
  }

  /** What this member has changed under the newest stage of a schedule. */
  findChanges(name: string): StagedChanges | undefined {
    const { log, returned, rollback = returned, originals } = this.#logs.get(name) ?? {};
    return log &&
      {
        deployment: log.head.deployment,
        checks: log.entries.map((it) => it.check),
        listeners: log.head.listeners?.filter(({ ports }) => ports.length > 0),
        rollback,
        originals,
      };
  }

  /** Resolves when a schedule may run; undefined if it may now. */
  findGate(name: string): Promise<void> | undefined {
    return this.#logs.get(name)?.gate?.promise;
  }

  /** Lets the waiting runs end, because the daemon stops. */
  close(): void {
    for (const tracked of this.#logs.values()) openGate(tracked);
  }

  /** Records a repair of a staged schedule. Resolves with the id for its old files. Rejects with `HostError`. */
  async retain(schedule: Schedule, repair: StartingRepair): Promise<string | undefined> {
    const { check, changesUnits } = repair;
    const sent = schedule.definition.checks.find(({ name }) => name === check.name)!;
    const known = this.#logs.get(schedule.name);
    const isRollback = known?.rollback !== undefined && this.#hasReturned(known.log, schedule);
    if (isRollback || this.#isDrift(schedule, sent)) return undefined;
    const tracked = this.#open(schedule);
    const { log } = tracked;
    this.#addLayer(log, schedule);
    const hash = hashCheck(sent);
    const managed = findManagedPath(check);
    const join = (words: readonly string[]) => truncateUtf8(words.join(", "), WORDS_BYTES).text;
    const action = shownAction(check);
    // A service that an earlier repair of this stage has started or broken counts as it was before that.
    const services = repair.services.map((now) => {
      const first = log.entries.flatMap((it) => it.services).find(({ unit }) => unit === now.unit);
      return { ...first ?? now, verb: now.verb };
    });
    const entry = log.entries.find((each) => each.check === check.name && each.hash === hash) ?? {
      ...{ id: this.#newId(), check: check.name, hash, changesUnits, services },
      ...{
        subject: hashSubject(check),
        subjects: listSubjects(check),
        removes: keepsAbsent(check),
      },
      ...{ path: managed?.path, isFolder: managed?.extent === "folder" },
      recordedAtMs: repair.recordedAtMs,
      writes: join(repair.writes),
      lasting: join(repair.lasting),
      action: action && join([action]),
      restart: managed && hasRestartAction(sent) ? toBareAction(sent) : undefined,
    };
    const { startsAction, isRefused } = repair;
    const stored = log.put({ ...entry, isRefused, ...startsAction && { hasActed: true } });
    // The stage may have ended while this repair was waiting to start.
    this.#review(this.#logs.get(schedule.name)!);
    await stored;
    if (repair.originalsFolder !== undefined) {
      const { first = managed!.path, count = 0 } = tracked.originals ?? {};
      tracked.originals = { folder: repair.originalsFolder, first, count: count + 1 };
    }
    for (const unit of listRestartedUnits(repair)) await this.#savePorts(log, unit);
    return managed && entry.id;
  }

  async #savePorts(log: RollbackLog, unit: string): Promise<void> {
    const isKnown = () => log.head.listeners?.some((each) => each.unit === unit);
    if (isKnown()) return;
    const found = await ignoreHostError(this.#host.runner.services.readPorts(unit));
    if (found === undefined || isKnown()) return;
    await log.move({ listeners: [...log.head.listeners ?? [], { unit, ports: found.own }] });
  }

  /** Whether the old version would make the same repair, so that there is nothing to roll back. */
  #isDrift({ versions }: Schedule, sent: Check): boolean {
    const present = findFormerVersion(versions.stage!, this.#host.members.self) ?? versions.present;
    const old = present?.checks.find(({ name }) => name === sent.name);
    return old !== undefined && hashCheck(old) === hashCheck(sent) &&
      findRepair(sent) !== undefined &&
      !isPurging(sent) && !namesSecret([sent]) &&
      matchesTarget(present!.target, this.#host.members.asTarget());
  }

  #open({ name, versions: { present, presentNumber: baseNumber, stage } }: Schedule): TrackedLog {
    const known = this.#logs.get(name);
    // A gate means that this repair belongs to the withdrawn stage, whose rollback waits for it.
    if (known && (known.log.head.state === "staged" || known.gate)) return known;
    const deployment = stage!.deployment!;
    const base = present && digestVersion(present);
    const head = { deployment, baseNumber, base, state: "staged" } as const;
    const tracked = { log: new RollbackLog(this.#records, `${name}/${this.#newId()}`, head) };
    if (known?.log.head.state === "restoring" || known?.log.layer) {
      // The files of a rollback that has not worked are still the ones to go back to.
      tracked.log = known.log;
      void tracked.log.move(head);
    } else if (known?.log.head.state === "restored") void this.#discard(known.log);
    this.#logs.set(name, tracked);
    return tracked;
  }

  /** Begins a layer if this member has had its turn after the version of an unfinished deployment. */
  #addLayer(log: RollbackLog, { versions: { stage }, definition }: Schedule): void {
    const former = findFormerVersion(stage!, this.#host.members.self);
    if (former === undefined) return;
    const [from, to] = [digestVersion(former), digestVersion(definition)];
    if (from !== to && log.layer?.to !== to) void log.addLayer({ from, to });
  }

  /** Whether this member is back at the version from before the newest layer of its log. */
  #hasReturned({ layer }: RollbackLog, { versions: { stage }, definition }: Schedule): boolean {
    return stage !== undefined && findKeptIndex(stage, this.#host.members.self) >= 0 &&
      digestVersion(definition) === layer?.from;
  }

  #review(tracked: TrackedLog): void {
    const { log } = tracked;
    if (tracked.rollback !== undefined) return;
    const end = log.head.state === "staged" ? this.#findEnd(log) : "resume";
    if (end === "stay") return this.#follow(tracked);
    if ((end === "restore" || end === "discard") && log.layer) void log.move({ layers: undefined });
    if (end !== "discard") return void this.#rollBack(tracked);
    this.#logs.delete(log.schedule);
    void this.#discard(log);
  }

  /** Passes a log on to the deployment, and to the version, that this member has now. */
  #follow(tracked: TrackedLog): void {
    const { log } = tracked;
    const schedule = this.#host.catalog.get(log.schedule)!;
    const { deployment = log.head.deployment } = schedule.versions.stage!;
    if (deployment !== log.head.deployment) {
      tracked.returned = undefined;
      void log.move({ deployment });
    }
    this.#addLayer(log, schedule);
  }

  /** How the stage of a log has ended for this member. `return` rolls back only its newest layer. */
  #findEnd(log: RollbackLog): "restore" | "return" | "discard" | "stay" {
    const { store, catalog } = this.#host;
    const { schedule: name, head: { deployment: id, base, baseNumber } } = log;
    const schedule = catalog.get(name);
    const { present, stage, presentNumber, isRollback } = schedule?.versions ?? {};
    const hasSameBase = stage !== undefined && presentNumber === baseNumber;
    if (store.get(id)?.rolledBack.includes(name)) return "restore";
    if (schedule?.isStaged && hasSameBase) {
      return this.#hasReturned(log, schedule) ? "return" : "stay";
    }
    if (store.isRolledBack(id, name)) return "restore";
    const last =
      store.all().find((it) => it.continues.includes(id) && findStepIndex(it, name) >= 0) ??
        store.get(id);
    if (last?.state === "committed" || last?.state === "aborted") {
      return last.rolledBack.includes(name) ? "restore" : "discard";
    }
    // A command that knows no deployments has written the entry, or a corrected version has fewer members.
    const isOld = present ? isRollback && digestVersion(present) === base : base === undefined;
    return hasSameBase || isOld ? "restore" : "discard";
  }

  async #rollBack(tracked: TrackedLog): Promise<void> {
    const host = this.#host;
    const { log, log: { schedule: name } } = tracked;
    const version = () => this.#runs.of(name).digest;
    tracked.rollback = PENDING;
    if (log.head.state !== "restored") tracked.gate = Promise.withResolvers();
    if (log.head.state === "staged") await log.move({ state: "restoring" });
    await sleep(host, 0);
    while (this.#isRepairing(log)) await sleep(host, POLL_MS);
    if (tracked.gate) await this.#parts.awaitTurn(log.head.deployment, name);
    for (let attempt = 0, first = version(); this.#logs.get(name) === tracked; attempt++) {
      if (host.schedules.isStopping) return;
      if (version() !== first && log.layer) return await this.#abandonReturn(tracked);
      // After a newer version, the old files are no longer wanted.
      if (version() !== first && !host.catalog.get(name)?.isStaged) return await this.#discard(log);
      try {
        if (version() === first) return await this.#attempt(tracked);
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        tracked.rollback = { ...PENDING, state: "failed", failures: [{ reason: error.message }] };
        const message = `cannot roll back a deployment yet: ${error.message}`;
        host.log.write("error", "rollback_failed", message, { schedule: name });
        openGate(tracked);
      }
      await sleep(
        host,
        backoffMs({ attempt, firstMs: 5_000, maxMs: 600_000, random: host.random }),
      );
    }
  }

  async #attempt(tracked: TrackedLog): Promise<void> {
    const host = this.#host;
    const { log, log: { schedule: name } } = tracked;
    const steps = new RollbackSteps(log, host);
    let sharers: PathSharer[];
    try {
      if (log.head.state === "restoring") {
        await steps.restore(this.#findNeighbours(log), this.#parts.listRestarted(name));
      }
    } finally {
      // A rollback that fails at a restart has restored its files too.
      sharers = runSharers(host, steps.restoredPaths, name);
    }
    const deadlineMs = host.clock.nowMs() + OLD_RUN_MS;
    const isOutdated = () => host.schedules.isStopping || this.#logs.get(name) !== tracked;
    openGate(tracked);
    await this.#runOld(name, steps, deadlineMs);
    // The later schedules of the same deployment wait for this rollback.
    const others = sharers.filter(({ schedule }) => this.findGate(schedule) === undefined);
    const warnings = await awaitSharers(host, this.#runs, others);
    if (isOutdated()) return;
    // The results from before such a restart would say that the member has not recovered.
    if (await steps.restartBlocked()) await this.#runOld(name, steps, deadlineMs);
    if (isOutdated()) return;
    const rollback = await steps.finish(this.#runs.of(name), warnings);
    if (log.layer) return await this.#endReturn(tracked, rollback);
    await this.#discard(log);
    tracked.rollback = rollback;
  }

  /** Keeps the rest of a log, for a later rollback of the unfinished deployment. */
  async #endReturn(tracked: TrackedLog, rollback: StageRollback): Promise<void> {
    const { entries } = tracked.log;
    await tracked.log.deleteLayer();
    Object.assign(tracked, { rollback: undefined, returned: rollback });
    this.#review(tracked);
    for (const { id, path } of entries) {
      if (path) await ignoreHostError(this.#host.runner.retained.discard(id));
    }
  }

  /** The member has got yet another version, so the end of its stage must be judged anew. */
  async #abandonReturn(tracked: TrackedLog): Promise<void> {
    await tracked.log.move({ state: "staged" });
    const { gate } = tracked;
    Object.assign(tracked, { rollback: undefined, gate: undefined });
    this.#review(tracked);
    void Promise.resolve(tracked.gate?.promise).then(gate?.resolve);
  }

  /** Runs the old version, and waits for its results. */
  async #runOld(name: string, { runsOld }: RollbackSteps, deadlineMs: number): Promise<void> {
    const { clock, schedules } = this.#host;
    const { count } = this.#runs.of(name);
    schedules.runSoon(name);
    const isRunning = () => {
      const schedule = schedules.findActive(name);
      if (!runsOld || schedule === undefined) return false;
      const hasRun = this.#runs.of(name).count > count;
      if (!hasRun) return true;
      this.#runs.ensureRun(schedule.name);
      return this.#runs.readPhase(schedule).phase !== "finished";
    };
    while (isRunning() && clock.nowMs() < deadlineMs) await sleep(this.#host, POLL_MS);
  }

  #isRepairing({ schedule, entries }: RollbackLog): boolean {
    const { schedules, runner } = this.#host;
    return schedules.isRepairing(schedule) ||
      runner.retained.isChanging(entries.map((it) => it.subject));
  }

  #findNeighbours({ schedule, head: { deployment: id } }: RollbackLog): Neighbours {
    const rolledBack = listWithdrawn(this.#host.store.get(id), this.#host.members.self);
    const list = (names: readonly string[]) =>
      names.flatMap((name) => this.#logs.get(name)?.log ?? [])
        .flatMap(({ head, entries }) => head.deployment === id ? entries : []);
    const index = rolledBack.indexOf(schedule);
    return {
      earlier: list(rolledBack.slice(0, Math.max(0, index))),
      later: list(rolledBack.slice(index + 1)),
    };
  }

  /** If this fails, the next session tries again. */
  async #discard(log: RollbackLog): Promise<void> {
    await log.move({ state: "ended" });
    while (this.#isRepairing(log)) await sleep(this.#host, POLL_MS);
    try {
      for (const { id, path } of log.entries) {
        if (path) await this.#host.runner.retained.discard(id);
      }
      await log.delete();
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
  }

  #newId(): string {
    return this.#host.random.bytes(12).toHex();
  }
}

function openGate(tracked: TrackedLog): void {
  tracked.gate?.resolve();
  tracked.gate = undefined;
}

/** A check that always fails, and has only the action of another one. */
function toBareAction({ name, action, actionUser, actionTimeoutMs, templates }: Check): Check {
  return {
    ...{ name, type: "file_exists", fields: { path: "/", absent: true } },
    ...{ action: action!, actionTimeoutMs, ...actionUser && { actionUser } },
    ...templates?.includes("action") && { templates: ["action"] },
  };
}
