/**
 * Reads Compose projects and brings them up, for changes and for their rollbacks. To a change, a project looks like
 * a unit that has parts.
 * @module
 */
import { HostError, ignoreHostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../check_type.ts";
import { listOneShots, readConfig } from "../../probes/compose/config.ts";
import type { ComposeContainer } from "../../probes/compose/containers.ts";
import type { ProjectSpec } from "../../probes/compose/spec.ts";
import { describeState, listFaults } from "../../probes/compose/faults.ts";
import { findNameClash } from "../../probes/compose/name_clash.ts";
import { listExisting } from "../../probes/compose/origin.ts";
import {
  type Project,
  readProject,
  rememberNetworks,
  rememberProject,
  type UnreadProject,
} from "../../probes/compose/project.ts";
import {
  planProject,
  planRestart,
  planStop,
  type ProjectPlan,
  type RollbackFacts,
  withRestarting,
} from "../../repairs/compose/plan.ts";
import { awaitProgram, type ProjectStep } from "../../repairs/compose/programs.ts";
import { listReaders } from "../../repairs/compose/readers.ts";
import { findGapRefusal, findResourceRefusal } from "../../repairs/compose/risks.ts";
import { isRunning } from "../../repairs/compose/services.ts";
import type { UnitBefore, UnitPart } from "../../repairs/units.ts";

/** A project in the record of a change. */
export interface RecordedProject extends ProjectSpec {
  /** The paths of the changed checks in its `restart_after`. */
  readonly changed: readonly string[];
  /** The one-shot services that the change may have started. Absent in older records. */
  readonly oneShots?: readonly string[] | undefined;
}

/** Asks Docker a question, with a timeout. */
export type AskDocker = <T>(question: (context: ProbeContext) => Promise<T>) => Promise<T>;

/** How the steps for a project are run. */
export interface ProjectRunner {
  /** Rejects if the step fails. */
  run(step: ProjectStep): Promise<void>;
  /** Is awaited before the first step that touches a container, with what a rollback must know. */
  announce?(project: RecordedProject): Promise<void>;
  /** The time that a one-shot service may run. */
  readonly timeoutMs: number;
}

/** A project as it was before the steps of a plan, and the failure of the one-shot service that has ended them. */
interface Attempt {
  readonly before: Project;
  readonly failure?: string | undefined;
}

/** The Compose projects of one host. Its methods reject with `HostError`. */
export class Projects {
  readonly #ask: AskDocker;

  constructor(ask: AskDocker) {
    this.#ask = ask;
  }

  /** The project runs if any of its lasting containers does, since it then has a state to roll back to. */
  async read(unit: string, spec: ProjectSpec): Promise<UnitBefore> {
    const project = await this.#read(spec);
    const parts = listParts(project);
    const containers = project.config
      ? project.services.flatMap(({ run, containers }) => run ? [] : containers)
      : project.containers;
    const runs = containers.some(({ status }) => status === "running");
    const isAwaitingRestart = !runs && containers.some(({ status }) => status === "restarting");
    return {
      ...{ unit, parts, isAwaitingRestart, restarts: 0, uptimeMs: undefined },
      isPartial: !project.config || listFaults(project).length > 0,
      state: runs ? "running" : isAwaitingRestart ? "crashed" : "stopped",
      isStarting: !!project.config &&
        project.services.some(({ containers }) => containers.some((it) => it.isStarting)),
      ...{ needsUnitReload: false, isOneshot: false, hasOpenReload: false },
      ...{ dependents: [], sockets: [], hasOutsideSource: false },
    };
  }

  /**
   * Makes the containers match the files, and restarts those that read a changed path. It is safe to repeat.
   *
   * A rollback goes on if a one-shot service fails, since an old migration may refuse the newer schema. It then
   * resolves with a description of that failure.
   */
  async bringUp(
    recorded: RecordedProject,
    runner: ProjectRunner,
    cause: "change" | "rollback",
  ): Promise<string | undefined> {
    if (!recorded.mayRun) return undefined;
    const { run, timeoutMs } = runner;
    const facts = cause === "rollback" ? { oneShots: recorded.oneShots, timeoutMs } : undefined;
    const { before, failure } = await this.#attempt(recorded, runner, facts);
    if (failure) await this.#attempt(recorded, runner, { ...facts, hasFailedOneShot: true });
    const after = await this.#require(recorded);
    await this.#ask((context) => rememberProject(after, context));
    const restarts = planRestart(after, await this.#listUnrestarted(recorded, before, after));
    for (const step of restarts) await run(step);
    if (restarts.length > 0) {
      const restarted = await this.#require(recorded);
      await this.#ask((context) => rememberProject(restarted, context));
    }
    await run(awaitProgram(after, 0));
    return failure && `the rollback has gone on without ${failure}`;
  }

  /** Takes the steps of one plan: that of a rollback if there are `facts`, and otherwise that of a change. */
  async #attempt(
    recorded: RecordedProject,
    { run, announce }: ProjectRunner,
    facts: RollbackFacts | undefined,
  ): Promise<Attempt> {
    const cause = facts ? "rollback" : "change";
    let before = await this.#require(recorded);
    const { preparations } = planProject(before, cause, facts);
    for (const step of preparations) await run(step);
    if (preparations.length > 0) before = await this.#require(recorded);
    const plan = planProject(before, cause, facts);
    if (cause === "change") await this.#refuse(recorded, before, plan);
    await announce?.({ ...recorded, oneShots: listOneShots(before.config) });
    for (const step of plan.changes) {
      try {
        await run(step);
      } catch (error) {
        const goesOn = facts && !facts.hasFailedOneShot && step.runsOneShots;
        if (!goesOn && before.changedResources.length === 0) throw error;
        const now = await ignoreHostError(this.#require(recorded));
        if (now) await this.#ask((context) => rememberNetworks(now, context));
        if (!goesOn || now === undefined) throw error;
        return { before, failure: describeFailedOneShot(now, step) };
      }
    }
    return { before };
  }

  /** Whether somebody has run `docker compose down`. No step of a change removes both containers and networks. */
  async isTakenDown(spec: ProjectSpec): Promise<boolean> {
    const project = await this.#read(spec);
    if (project.config === undefined) return false;
    const networks = project.resources.filter(({ kind }) => kind === "network");
    return networks.length > 0 && networks.every(({ exists }) => !exists) &&
      project.orphans.length + listParts(project).length === 0;
  }

  /** Stops the containers. A rollback may have removed the files by then. */
  async stop(spec: ProjectSpec, { run }: ProjectRunner): Promise<void> {
    const project = await this.#read(spec);
    if (project.config) {
      for (const step of planStop(project)) await run(step);
    } else if (project.containers.length > 0) {
      const ids = project.containers.map(({ id }) => id);
      await run({ kind: "run", command: ["docker", "stop", ...ids] });
    }
  }

  async #refuse({ changed }: RecordedProject, project: Project, plan: ProjectPlan): Promise<void> {
    const hasReaders = project.unknownKey !== undefined && changed.length > 0;
    const raw = hasReaders || project.changedResources.length > 0
      ? await this.#ask((context) => readConfig(project.spec, context, { isRaw: true }))
      : undefined;
    const readers = hasReaders ? withRestarting(project, listReaders(project, changed, raw)) : [];
    const refusal = findResourceRefusal(project, raw) ??
      findGapRefusal(project, [...plan.renewed, ...readers.filter(isRunning)]) ??
      (await this.#ask((context) => findNameClash(project.config, context)))?.reason;
    if (refusal !== undefined) throw new HostError(refusal);
  }

  async #listUnrestarted(
    { changed }: RecordedProject,
    before: Project,
    after: Project,
  ): Promise<string[]> {
    if (changed.length === 0) return [];
    const raw = await this.#ask((context) => readConfig(after.spec, context, { isRaw: true }));
    const starts = new Set(listParts(before).map(({ invocation }) => invocation));
    const untouched = listParts(after).filter(({ invocation }) => starts.has(invocation));
    return listReaders(after, changed, raw)
      .filter((name) => untouched.some((part) => part.name === name));
  }

  /** Leaves out the override files that a change has yet to write, or that its rollback has removed. */
  #read(spec: ProjectSpec): Promise<Project | UnreadProject> {
    return this.#ask(async (context) => {
      const paths = [spec.paths[0]!, ...await listExisting(spec.paths.slice(1), context)];
      return await readProject({ ...spec, paths }, context);
    });
  }

  async #require(spec: ProjectSpec): Promise<Project> {
    const project = await this.#read(spec);
    if (project.config) return project;
    const { missing } = project;
    throw new HostError(missing ? `${missing} does not exist` : `Compose rejects ${spec.paths[0]}`);
  }
}

/** Such as `migrate, which ended with exit 1`. */
function describeFailedOneShot({ services }: Project, { runsOneShots }: ProjectStep): string {
  const service = services.find(({ run }) => run === "failed" || run === "running");
  const { exitCode } = service?.containers.find((it) => it.exitCode !== 0) ?? {};
  if (service === undefined) return `${runsOneShots}, which could not run`;
  return `${service.name}, which ${exitCode ? `ended with exit ${exitCode}` : "timed out"}`;
}

function listParts(project: Project | UnreadProject): UnitPart[] {
  const identify = ({ id, service, startedMs, restarts, exitCode }: ComposeContainer) => (
    { id, name: service, invocation: `${id} ${startedMs}`, restarts, exitCode }
  );
  if (project.config === undefined) return project.containers.map(identify);
  const { spec } = project;
  return project.services.flatMap((service) =>
    service.containers.map((container) => {
      const { name, run, hasEndedUnasked } = service;
      const { status, exitCode, isLooping } = container;
      const mayRestart = run !== undefined || spec.restarting.includes(name);
      const hasEnded = status === "exited" || (status === "restarting" && !mayRestart);
      return {
        ...identify(container),
        ...mayRestart && { restarts: 0 },
        isDown: run ? status === "exited" && exitCode !== 0 : hasEnded && !hasEndedUnasked,
        isLooping,
        isHealthy: container.health === "healthy",
        isLasting: !run,
        fault: run ? undefined : describeState(container, service, spec),
      };
    })
  );
}
