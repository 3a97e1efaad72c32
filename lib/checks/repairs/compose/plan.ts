/**
 * Plans the steps that make the containers of a Compose project match its files. All functions are pure. `up.ts` has
 * the steps for new files, and `drift.ts` those for files that have not changed.
 *
 * Invariants:
 * - No step pulls, builds, stops or replaces what the words of the plan do not name. None pulls a tag that is present.
 * - A one-shot service that runs is awaited before any container changes. It is stopped only at its timeout.
 * @module
 */
import { listOneShots, nameImage } from "../../probes/compose/config.ts";
import { listRunning } from "../../probes/compose/faults.ts";
import {
  isAtWork,
  isOutdated,
  needsWholeUp,
  type Project,
  type ProjectService,
} from "../../probes/compose/project.ts";
import { wording } from "../steps.ts";
import { planDrift } from "./drift.ts";
import { abortProgram, dockerProgram, outlastProgram, type ProjectStep } from "./programs.ts";
import { findForeignContainer } from "./risks.ts";
import {
  forServices,
  isRunning,
  lacksContainer,
  listAwaited,
  listNames,
  listRestartCauses,
  pick,
  planStart,
  type ServiceSteps,
  withRelated,
} from "./services.ts";
import { planSwitch, restartsFirst } from "./start_first.ts";
import { planUp } from "./up.ts";

/** The steps for a project. */
export interface ProjectPlan {
  /** Pulls, builds and waits, which touch no container. */
  readonly preparations: readonly ProjectStep[];
  readonly changes: readonly ProjectStep[];
  /** The running services that the changes replace or restart. */
  readonly renewed: readonly ProjectService[];
}

/** Why a plan is made. For a `change` and a `rollback`, the files have just been written or restored. */
export type PlanCause = "drift" | "change" | "rollback";

/** What a rollback knows beside the project. */
export interface RollbackFacts {
  /** The one-shot services of the change. The restored files may lack them. */
  readonly oneShots?: readonly string[] | undefined;
  /** The time that a one-shot service may run. */
  readonly timeoutMs?: number | undefined;
  /** Set if a one-shot service or a hook of the restored files has failed. */
  readonly hasFailedOneShot?: boolean;
}

/** Plans the repair of a project. */
export function planProject(
  given: Project,
  cause: PlanCause,
  facts: RollbackFacts = {},
): ProjectPlan {
  const leftovers = listLeftovers(given);
  const project = withReplaceable(withoutContainers(given, leftovers), cause);
  const { config, services, isApplied, changedResources, unknownKey } = project;
  const isChange = cause !== "drift";
  const needsUp = (service: ProjectService) =>
    service.run === "failed" ||
    (unknownKey !== undefined && !service.run && lacksContainer(service)) ||
    service.containers.some((each) =>
      isOutdated(each) || each.difference === "unknown" ||
      (!!service.config.build && each.hasMovedTag)
    );
  // The change has not got past its one-shot services, so the old ones have nothing to restore.
  const isAborted = cause === "rollback" && !!isApplied &&
    services.some(({ run, containers }) =>
      run && containers.some(({ status, exitCode }) => status !== "exited" || exitCode !== 0)
    );
  const skipped = isAborted
    ? services.filter(({ run }) => run)
    : pick(project, facts.hasFailedOneShot ? listOneShots(config) : []);
  const drift = planDrift(project);
  const isUp = isAborted || facts.hasFailedOneShot || needsWholeUp(project) ||
    (changedResources.length > 0 && (isChange || drift.steps.length > 0)) ||
    (isChange && (isApplied === false || services.some(needsUp)));
  const plan = isUp ? planUp(project, skipped) : drift;
  const lasting = services.filter(({ run }) => !run);
  const paused = lasting.filter((it) => it.containers.some(({ status }) => status === "paused"));
  const builders = services.filter(({ config }) => config.build);
  const hasSameImage = (one: ProjectService) => (other: ProjectService) =>
    nameImage(config, one.name) === nameImage(config, other.name);
  const lacking = plan.created.filter(({ hasImage }) => !hasImage);
  const pulled = lacking.filter((each) => !builders.some(hasSameImage(each)));
  const built = builders.filter((each) => isChange || lacking.some(hasSameImage(each)));
  const restarted = listRestarted(lasting, plan);
  // Compose would restart them only when their dependencies are healthy.
  const waiting = plan.unrestarted.filter((each) =>
    !restartsFirst(project, each) && listAwaited(project, [each]).length > 0
  );
  return {
    preparations: [
      ...isUp || isChange ? planWait(project, facts) : [],
      ...forServices(project, "pull", "pull", pulled),
      ...forServices(project, "build", "build", built),
    ],
    changes: [
      ...leftovers.length > 0 ? [dockerProgram(project, ["rm", "--force", ...leftovers])] : [],
      ...forServices(project, "resume", "unpause", paused),
      ...facts.hasFailedOneShot ? planStartWithoutHooks(project) : [],
      ...plan.steps,
      ...waiting.length > 0 ? [planStart(project, waiting)] : [],
      ...planRestartOf(project, restarted),
    ],
    renewed: [...plan.replaced, ...plan.started, ...restarted].filter(isRunning),
  };
}

/**
 * The ids of the containers that an interrupted `up` has created for old ones which are still there. Their temporary
 * names would make the next replacement fail.
 */
function listLeftovers({ services }: Project): string[] {
  return services.flatMap(({ containers }) =>
    containers.filter(({ name, status }) =>
      status === "created" && containers.some(({ id }) => name.startsWith(`${id.slice(0, 12)}_`))
    ).map(({ id }) => id)
  );
}

function withoutContainers(project: Project, ids: readonly string[]): Project {
  const services = project.services.map((service) => (
    { ...service, containers: service.containers.filter(({ id }) => !ids.includes(id)) }
  ));
  return { ...project, services };
}

/**
 * Leaves only those `changedResources` that the plan deals with. A change is refused for one that cannot be replaced,
 * but that must not keep a rollback or the repair of drift from restoring the containers.
 */
function withReplaceable(project: Project, cause: PlanCause): Project {
  if (cause === "change") return project;
  const changedResources = project.changedResources.filter((each) =>
    each.kind === "network" && (cause === "rollback" || each.isReplacedByUp) &&
    findForeignContainer(project, each) === undefined
  );
  return { ...project, changedResources };
}

/** Plans the wait for the one-shot services that run. */
function planWait(project: Project, { oneShots = [], timeoutMs }: RollbackFacts): ProjectStep[] {
  const own = listOneShots(project.config);
  // A lasting service of the restored files may have the name of a one-shot service of the change.
  const jobs = [
    ...project.services.flatMap(({ name, containers }) =>
      containers.filter((it) => own.includes(name) || (oneShots.includes(name) && isOutdated(it)))
    ),
    ...project.orphans.filter(({ service }) => oneShots.includes(service)),
  ].filter(isAtWork);
  if (jobs.length === 0) return [];
  const startMs = Math.max(...jobs.map((it) => it.restarts > 0 ? it.createdMs : it.startedMs));
  const names = [...new Set(jobs.map(({ service }) => service))].join(" and ");
  return [{
    ...outlastProgram(project, jobs.map(({ id }) => id), timeoutMs && startMs + timeoutMs),
    words: `wait for ${names}`,
    done: `waited for ${names}`,
  }];
}

/**
 * Plans the stop of the one-shot services that these steps start, for a repair without a rollback that times out. One
 * that already runs is spared: somebody may have started it by hand, because it needs more time.
 */
export function planAbort(
  project: Project,
  steps: readonly ProjectStep[],
): ProjectStep | undefined {
  const names = listOneShots(project.config);
  if (names.length === 0 || !steps.some(({ runsOneShots }) => runsOneShots)) return undefined;
  const running = pick(project, names).flatMap(({ containers }) => containers.filter(isAtWork));
  return abortProgram(project, names, running.map(({ id }) => id));
}

/** Compose runs `pre_start` before any start of its own, unless a container of the service runs. */
function planStartWithoutHooks(project: Project): ProjectStep[] {
  const ids = project.services.filter(({ config, run }) => config.pre_start && !run)
    .flatMap(({ containers }) => containers.filter((it) => !isOutdated(it)).map(({ id }) => id));
  return ids.length === 0 ? [] : [dockerProgram(project, ["start", ...ids])];
}

/** The services that ask for a restart, and those that the steps leave in the old namespace of another one. */
function listRestarted(lasting: readonly ProjectService[], plan: ServiceSteps): ProjectService[] {
  const names = listNames(plan.started);
  const detached = lasting.filter((each) =>
    !plan.replaced.includes(each) && !plan.started.includes(each) &&
    (each.containers.some(({ detachedFrom }) => detachedFrom !== undefined) ||
      (isRunning(each) && each.joined.some((it) => names.includes(it))))
  );
  return withRelated(lasting, [...plan.unrestarted, ...detached], ({ joined }) => joined);
}

/** Plans the stop of all containers of the active services, and of those that have left the files. */
export function planStop(project: Project): ProjectStep[] {
  const running = listRunning(project);
  const orphans = project.orphans.filter(({ service }) => running.includes(service));
  const stop = dockerProgram(project, ["stop", ...orphans.map(({ id }) => id)]);
  const names = [...new Set(orphans.map(({ service }) => service))].join(" and ");
  return [
    ...forServices(project, "stop", "stop", pick(project, running)),
    ...orphans.length > 0 ? [{ ...stop, ...wording("stop", names) }] : [],
  ];
}

/** The lasting services that restart with those that have these names, including them. */
export function withRestarting(project: Project, names: readonly string[]): ProjectService[] {
  const listCauses = (each: ProjectService) => [...listRestartCauses(each), ...each.joined];
  return withRelated(project.services.filter(({ run }) => !run), pick(project, names), listCauses);
}

/** Plans the restart of services, and of those that ask for a restart with them. */
export function planRestart(project: Project, names: readonly string[]): ProjectStep[] {
  const plain = pick(project, names).filter((each) => !restartsFirst(project, each));
  const all = withRestarting(project, listNames(plain));
  return planRestartOf(project, pick(project, [...names, ...listNames(all)]));
}

/** The services keep their containers, unless `restartsFirst` says otherwise. */
function planRestartOf(project: Project, some: readonly ProjectService[]): ProjectStep[] {
  const switched = some.filter((each) => restartsFirst(project, each));
  const others = some.filter((each) => !switched.includes(each));
  return [
    ...forServices(project, "restart", "restart --no-deps", others),
    ...switched.flatMap((it) => planSwitch(project, it, { isStale: () => true, verb: "restart" })),
  ];
}
