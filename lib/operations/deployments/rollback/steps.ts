/**
 * The rollback of one withdrawn stage on this member. It first restores the retained files. The old version
 * then runs: it repeats the actions of those files, and restarts their services. The rollback itself restarts
 * only the services that the old version does not subscribe to, or is blocked from changing.
 *
 * Like the rollback of a change, it obeys no silence, repair limit or allowlist: it only rolls back what was
 * allowed. The methods are safe to repeat, and reject with `HostError`.
 * @module
 */
import type { WatchedWorkload } from "../../../checks/probes/workloads/watched.ts";
import { hasOwnAction } from "../../../checks/repairs/traits.ts";
import type { Check } from "../../../model/check.ts";
import { hasSucceeded } from "../../../checks/runner/actions/ended_action.ts";
import type { RecordedService } from "../../../checks/runner/change/states.ts";
import { runsAtOnce } from "../../schedules/timing.ts";
import type { DeploymentHost } from "../member/host.ts";
import type { RunMemory } from "../member/recent_runs.ts";
import type { RollbackEntry, RollbackLog } from "./log.ts";
import {
  describeLasting,
  describeNewProject,
  findSubscribed,
  listNewProjects,
  listOldActions,
  listOldSubscribed,
  listServices,
  mustRestore,
} from "./scope.ts";
import type { ChangedPaths } from "../../../base/platform/writer.ts";
import { shortenId } from "../record.ts";
import { withShortReason } from "../../../checks/outcomes.ts";
import type { CheckRemark, StageRollback } from "../report.ts";

/** The most paths, and the most lasting changes, in a report. */
const LISTED_MAX = 100;

/** The entries of the other schedules that are rolled back with this one. They may edit the same file. */
export interface Neighbours {
  readonly earlier: readonly RollbackEntry[];
  readonly later: readonly RollbackEntry[];
}

/** The steps of one rollback. */
export class RollbackSteps {
  readonly #log: RollbackLog;
  readonly #host: DeploymentHost;
  readonly #old: readonly Check[];
  readonly #failures: CheckRemark[] = [];

  /** Whether the member runs the old version now, and repairs in that run. */
  readonly runsOld: boolean;

  constructor(log: RollbackLog, host: DeploymentHost) {
    const { definition, control } = host.schedules.findActive(log.schedule) ?? {};
    this.#log = log;
    this.#host = host;
    this.#old = host.fillPlain(definition?.checks ?? []);
    this.runsOld = runsAtOnce(definition) && !control!.paused;
  }

  get #toRestore(): RollbackEntry[] {
    return this.#log.entries.filter((entry) => mustRestore(entry, this.#old));
  }

  /** Also those of a failed change, which has restored its own files, but not what its actions have made of them. */
  get #restoredEntries(): RollbackEntry[] {
    return this.#log.entries.filter((entry) => entry.hasActed || mustRestore(entry, this.#old));
  }

  /** The files and folders that `restore` puts back. */
  get restoredPaths(): string[] {
    return this.#toRestore.map(({ path }) => path!);
  }

  /** Restores the files, and arranges for their actions and restarts. The stage has `restarted` these services. */
  async restore(
    { earlier, later }: Neighbours,
    restarted: readonly WatchedWorkload[],
  ): Promise<void> {
    const { retained } = this.#host.runner;
    const old = this.#old;
    const isRestored = ({ path }: RollbackEntry) =>
      earlier.some((it) => it.path === path && it.changed?.replaced.length);
    for (const [index, entry] of this.#log.entries.entries()) {
      if (entry.path === undefined || entry.changed !== undefined) continue;
      const isShared = isRestored(entry) ||
        [...this.#log.entries.slice(index + 1), ...later].some(({ path }) => path === entry.path);
      await this.#compare(entry, { isShared });
    }
    const toRestore = this.#toRestore;
    const { own, owing } = this.#divideRestarts();
    for (const check of new Set(this.#restoredEntries.flatMap((it) => listOldActions(it, old)))) {
      // A full disk must not keep the files from being restored.
      await retained.oweAction(check).catch(() => {});
    }
    const subscribed = toRestore.flatMap((entry) =>
      entry.services.length > 0 ? [] : listOldSubscribed(entry, old)
    );
    for (const check of new Set([...owing.values(), ...subscribed])) {
      await retained.oweRestart(check);
    }
    for (const entry of toRestore.toReversed().filter((each) => !isRestored(each))) {
      await this.#audited(entry.check, `restore ${entry.path}`, retained.restore(entry.id));
    }
    if (toRestore.some(({ changesUnits }) => changesUnits)) {
      const restored = toRestore.flatMap((
        { changed },
      ) => [...changed!.replaced, ...changed!.added]);
      await retained.reloadUnits({ restored, subscribers: listServices(toRestore) });
    }
    await this.#restart(own);
    await this.#resetStartLimits(restarted);
    // Stored first, so that no action runs twice.
    await this.#log.move({ state: "restored" });
    this.#addToHistory(toRestore);
    await this.#repeatRestartActions();
  }

  /** Makes the restarts that the run of the old version has left out. Resolves with whether there were any. */
  async restartBlocked(): Promise<boolean> {
    const { retained } = this.#host.runner;
    const owing = new Map(
      this.#divideRestarts().owing.entries().filter(([, it]) => retained.owesRestart(it)),
    );
    await this.#restart([...owing.keys()], [...owing.values()]);
    return owing.size > 0;
  }

  /** Ends the rollback after the run of the old version, whose repairs are given. */
  async finish(memory: RunMemory, warnings: readonly string[]): Promise<StageRollback> {
    const { retained } = this.#host.runner;
    const old = this.#old;
    const toRestore = this.#toRestore;
    const repaired = old.filter((check) => memory.hasRepaired(check));
    const lasting: CheckRemark[] = [];
    for (const project of listNewProjects(this.#log.entries, old)) {
      if (await retained.isStarted(project)) lasting.push({ reason: describeNewProject(project) });
    }
    for (const entry of this.#log.entries) {
      const { id, check, path, changed } = entry;
      // If a failed change has restored its own file, any later difference is the work of the old version.
      const mayDiffer = !toRestore.includes(entry) && (changed === undefined || hasPaths(changed));
      const hasFiles = path === undefined || (mayDiffer && hasPaths(await retained.compare(id)));
      const reason = describeLasting(entry, { old, repaired, hasFiles });
      if (reason !== undefined) lasting.push({ check, reason });
    }
    const more = lasting.splice(LISTED_MAX).length;
    const list = (select: (entry: RollbackEntry) => boolean) =>
      toRestore.filter(select).map(({ path }) => path!).slice(0, LISTED_MAX);
    return {
      state: "done",
      restored: list((entry) => !isRemoved(entry)),
      removed: list(isRemoved),
      lasting: more > 0 ? [...lasting, { reason: `the changes of ${more} more checks` }] : lasting,
      failures: this.#failures,
      edited: [...warnings, ...this.#log.entries.flatMap(({ edited }) => edited ?? [])].slice(
        0,
        LISTED_MAX,
      ),
    };
  }

  #addToHistory(toRestore: readonly RollbackEntry[]): void {
    const { schedule, head } = this.#log;
    const deployment = shortenId(head.deployment);
    const sinceMs = Math.min(...toRestore.flatMap(({ recordedAtMs }) => recordedAtMs ?? []));
    this.#host.runner.retained.markRestored(schedule, toRestore.map(({ check }) => check), sinceMs);
    for (const entry of toRestore) {
      const { check, path } = entry;
      const verb = isRemoved(entry) ? "removed" : "restored";
      const reason = `${verb} ${path}, since deployment ${deployment} was rolled back`;
      const outcome = withShortReason({ status: "repaired", reason });
      const result = { check, outcome, durationMs: 0, isUndone: true } as const;
      this.#host.recordRestore({ type: "repair_ended", schedule, check, result, deployment });
    }
  }

  /** Records what differs, and saves the files that somebody has edited since the repair. */
  async #compare(
    entry: RollbackEntry,
    { isShared }: { readonly isShared: boolean },
  ): Promise<void> {
    const { retained } = this.#host.runner;
    const { edited: paths, ...changed } = await retained.compare(entry.id);
    let edited: string | undefined;
    if (paths.length > 0 && !isShared && mustRestore({ ...entry, changed }, this.#old)) {
      const folder = await retained.archive(paths);
      const copy = folder
        ? `the edited version is saved below ${folder}`
        : "the edit is overwritten";
      edited = `${paths[0]}${
        paths.length > 1 ? " and more were" : " was"
      } edited meanwhile; ${copy}`;
    }
    await this.#log.put({ ...entry, changed, edited }).catch(() => {});
  }

  /** The services that the rollback restarts itself, and the others, each with the old check that does it. */
  #divideRestarts(): { own: RecordedService[]; owing: Map<RecordedService, Check> } {
    const toRestore = this.#toRestore;
    const owing = new Map<RecordedService, Check>();
    const services = listServices(toRestore);
    for (const service of this.runsOld ? services : []) {
      const check = findSubscribed(service, toRestore, this.#old);
      if (check !== undefined) owing.set(service, check);
    }
    return { own: services.filter((each) => !owing.has(each)), owing };
  }

  async #restart(services: readonly RecordedService[], owing?: readonly Check[]): Promise<void> {
    if (services.length === 0) return;
    const command = services.map(({ verb, unit }) => `systemctl ${verb} ${unit}`).join("\n");
    await this.#audited(
      this.#toRestore[0]!.check,
      command,
      this.#host.runner.retained.restart(services, owing),
    );
  }

  /** A crash loop uses up the starts that systemd allows, and the restart in an action would then be refused. */
  async #resetStartLimits(restarted: readonly WatchedWorkload[]): Promise<void> {
    const acting = [
      ...this.runsOld ? this.#old.filter(hasOwnAction) : [],
      ...this.#restoredEntries.flatMap(({ restart }) => restart ?? []),
    ].filter(({ name }) => this.#log.entries.some(({ check }) => check === name));
    if (acting.length === 0) return;
    // A reset also hides the failure of a unit, so a check must start that again, or show that it is down.
    const checks = new Set([...acting, ...this.#old].map(({ name }) => name));
    for (const service of restarted.filter(({ check }) => checks.has(check))) {
      await this.#host.runner.retained.resetStartLimit(service);
    }
  }

  /** A restored file needs the restart in the failed version's action, if the old version has no action for it. */
  async #repeatRestartActions(): Promise<void> {
    const { runner, schedules, fill } = this.#host;
    const due = this.#restoredEntries.filter((entry) =>
      listOldActions(entry, this.#old).length === 0
    )
      .flatMap(({ restart }) => restart ?? []);
    for (const [check] of Map.groupBy(due, ({ action }) => action).values()) {
      const context = schedules.createRunContext(this.#log.schedule);
      const [result] = await runner.run({ ...context, mode: "repair", checks: fill([check!]) });
      if (result?.action && hasSucceeded(result.action)) continue;
      this.#failures.push({
        check: check!.name,
        reason: "its action has failed with the restored file",
      });
    }
  }

  async #audited(check: string, command: string, work: Promise<void>): Promise<void> {
    const outcome = await work.then(() => "exit 0", (error: Error) => error.message);
    const { audit } = this.#host.schedules.createRunContext(this.#log.schedule);
    audit?.after({ event: "action_ended", check, command, outcome });
    await work;
  }
}

function hasPaths({ added, replaced }: ChangedPaths): boolean {
  return added.length + replaced.length > 0;
}

function isRemoved({ changed, isFolder }: RollbackEntry): boolean {
  return !isFolder && changed!.replaced.length === 0;
}
