/**
 * Plans the steps that make the containers of a Compose project match its files. All functions are pure.
 *
 * New files get a whole `up`, in phases: the one-shot services with what they need, each service with `start-first`,
 * and the rest. Drift gets commands for single services, because `up` would also run the one-shot services again, and
 * replace the containers whose tag has moved.
 * @module
 */
import { listJoined, listNeeded, listOneShots, nameImage } from "../../probes/compose/config.ts";
import { listRunning } from "../../probes/compose/faults.ts";
import {
  isOutdated,
  needsWholeUp,
  type Project,
  type ProjectService,
  type ServiceContainer,
} from "../../probes/compose/project.ts";
import { type Wording, wording } from "../steps.ts";
import { composeProgram, dockerProgram, finishProgram, type ProjectStep } from "./programs.ts";
import { isRetiring, planSwitch, startsFirst } from "./start_first.ts";

/** The steps for a project. */
export interface ProjectPlan {
  /** Pulls and builds, which touch no container. */
  readonly preparations: readonly ProjectStep[];
  readonly changes: readonly ProjectStep[];
}

type Verb = Parameters<typeof wording>[0];

const listNames = (services: readonly ProjectService[]) => services.map(({ name }) => name);

/** The step for some services, if there are any. */
function forServices(
  project: Project,
  verb: Verb,
  command: string,
  names: readonly string[],
): ProjectStep[] {
  if (names.length === 0) return [];
  const object = `${verb === "pull" ? "the image of " : ""}${names.join(" and ")}`;
  return [{ ...composeProgram(project, command, names), ...wording(verb, object) }];
}

/** The words for what happens to groups of services, such as `create cache, replace web`. */
function describeParts(parts: readonly (readonly [Verb, readonly ProjectService[]])[]): Wording {
  const phrases = parts.filter(([, some]) => some.length > 0)
    .map(([verb, some]) => wording(verb, listNames(some).join(" and ")));
  return {
    words: phrases.map(({ words }) => words).join(", "),
    done: phrases.map(({ done }) => done).join(", "),
  };
}

/** Why a plan is made. For a `change` and a `rollback`, the files have just been written or restored. */
export type PlanCause = "drift" | "change" | "rollback";

/** Plans the repair of a project. */
export function planProject(project: Project, cause: PlanCause): ProjectPlan {
  const { config, services, isApplied, changedResources } = project;
  const isChange = cause !== "drift";
  const needsUp = ({ run, containers, config }: ProjectService) =>
    run === "failed" ||
    containers.some((each) =>
      isStale({ ...each, hasMovedTag: !!config.build && each.hasMovedTag })
    );
  const isWhole = needsWholeUp(project) ||
    (isChange && (isApplied === false || changedResources.length > 0 || services.some(needsUp)));
  // The change has not got past its one-shot services, so the old ones have nothing to restore.
  const isAborted = cause === "rollback" && !!isApplied &&
    services.some(({ run, containers }) => run && containers.some((it) => !hasEndedWell(it)));
  const lasting = services.filter(({ run }) => !run);
  const paused = lasting.filter((it) => it.containers.some(({ status }) => status === "paused"));
  const plan = isWhole || isAborted ? planUp(project, { isChange, isAborted }) : planDrift(project);
  const { created, steps } = plan;
  const builders = services.filter(({ config }) => config.build);
  const hasSameImage = (one: ProjectService) => (other: ProjectService) =>
    nameImage(config, one.name) === nameImage(config, other.name);
  const lacking = created.filter(({ hasImage }) => !hasImage);
  const pulled = lacking.filter((each) => !builders.some(hasSameImage(each)));
  const built = builders.filter((each) => isChange || lacking.some(hasSameImage(each)));
  return {
    preparations: [
      ...forServices(project, "pull", "pull", listNames(pulled)),
      ...forServices(project, "build", "build", listNames(built)),
    ],
    changes: [
      ...forServices(project, "resume", "unpause", listNames(paused)),
      ...steps,
      ...forServices(project, "restart", "restart --no-deps", listDetached(lasting, plan)),
    ],
  };
}

function hasEndedWell({ status, exitCode }: ServiceContainer): boolean {
  return status === "exited" && exitCode === 0;
}

/** Whether `up` replaces a container, or may do so. */
function isStale(container: ServiceContainer): boolean {
  return isOutdated(container) || container.hasMovedTag || container.difference === "unknown";
}

/**
 * The services that the steps leave in the old namespace of another one, or that ask for a restart with one that
 * Compose has not replaced in the same call.
 */
function listDetached(lasting: readonly ProjectService[], steps: Steps): string[] {
  const names = listNames(steps.started);
  const isDetached = ({ config, joined, containers }: ProjectService) =>
    containers.some(({ status, detachedFrom }) =>
      detachedFrom !== undefined ||
      (["running", "paused"].includes(status) &&
        (joined.some((it) => names.includes(it)) ||
          steps.replacedApart.some(({ name }) => config.depends_on?.[name]?.restart)))
    );
  return listNames(lasting.filter((each) => !steps.replaced.includes(each) && isDetached(each)));
}

/** The steps, and what they do to services. */
interface Steps {
  /** Those that may get new containers. */
  readonly created: readonly ProjectService[];
  readonly replaced: readonly ProjectService[];
  /** Those of them that are replaced before the last phase. */
  readonly replacedApart: readonly ProjectService[];
  /** Those that have a stopped container, which is started. */
  readonly started: readonly ProjectService[];
  readonly steps: readonly ProjectStep[];
}

/** With `isAborted`, the containers of the one-shot services are removed, and none of those runs. */
function planUp(
  project: Project,
  { isChange, isAborted }: Record<"isChange" | "isAborted", boolean>,
): Steps {
  const { config, services } = project;
  const pick = (names: readonly string[]) => services.filter(({ name }) => names.includes(name));
  const oneShots = pick(listOneShots(config));
  const skipped = isAborted ? services.filter(({ run }) => run) : oneShots;
  const lasting = services.filter((each) => !skipped.includes(each));
  const networks = project.changedResources.filter(({ kind }) => isChange && kind === "network");
  const cut = pick(networks.flatMap(({ users }) => users));
  const stale = lasting.filter((it) => it.containers.some(isStale) || cut.includes(it));
  const replaced = withJoining(lasting, stale).filter(({ containers }) => containers.length > 0);
  const switched = lasting.filter((each) =>
    !cut.includes(each) &&
    ((replaced.includes(each) && startsFirst(each)) || hasTwoGenerations(each, isStale))
  );
  // Compose does not notice these, nor that a container which another one joins by its name is replaced.
  const forced = withJoining(
    lasting,
    replaced.filter((each) =>
      cut.includes(each) || each.containers.some(({ difference }) => difference === "unnoticed") ||
      (listJoined(each.config, "container").length > 0 &&
        pick(each.joined).some((it) => replaced.includes(it)))
    ),
  );
  const others = lasting.filter((each) => !replaced.includes(each));
  const created = others.filter(lacksContainer);
  const started = others.filter((each) => !lacksContainer(each) && isStopped(each));
  const steps: ProjectStep[] = [];
  const done = new Set<ProjectService>();
  const replacedApart: ProjectService[] = [];

  /** Brings up the lasting services among `some`, which include all that they need. */
  const converge = (some: readonly ProjectService[]) => {
    const open = some.filter((each) => lasting.includes(each) && !done.has(each));
    const among = (all: readonly ProjectService[]) => all.filter((each) => open.includes(each));
    const isLast = some === services;
    if (open.length === 0) return;
    const { words, done: past } = describeParts([
      ["create", among(created)],
      ["replace", among(replaced)],
      ["start", among(started)],
    ]);
    const names = listNames(some.filter((each) => lasting.includes(each)));
    const force = listNames(among(forced));
    // `up` with its dependencies would start the one-shot services again. Without them, some releases of Compose
    // would give the containers another hash.
    const calls = names.length === some.length && force.length === 0
      ? [composeProgram(project, "up --detach", isLast ? [] : names)]
      : [
        composeProgram(project, "up --no-start", names),
        ...force.length > 0
          ? [composeProgram(project, "up --no-start --force-recreate", force)]
          : [],
        composeProgram(project, START, names),
      ];
    steps.push(...calls.slice(0, -1), { ...calls.at(-1)!, ...words && { words, done: past } });
    for (const each of open) done.add(each);
    if (!isLast) replacedApart.push(...among(replaced));
  };
  /** Brings up `some` services, which include all that they need, in the order of their dependencies. */
  const bringUp = (some: readonly ProjectService[]) => {
    for (const name of listNeeded(config, listNames(some))) {
      const service = pick([name])[0]!;
      const runs = !isAborted && oneShots.includes(service);
      const isOwnPhase = runs || switched.includes(service);
      // Some releases of Compose replace a container whose dependency they replace in the same call.
      const hasOwnNeeds = isOwnPhase || oneShots.includes(service) || startsFirst(service);
      if (done.has(service) || !hasOwnNeeds) continue;
      converge(pick(listNeeded(config, [name])).filter((each) => each !== service));
      if (!isOwnPhase) continue;
      done.add(service);
      if (runs) steps.push(...planRun(project, name));
      else steps.push(...planSwitch(project, service, { isStale, verb: "replace" }));
      if (!runs && replaced.includes(service)) replacedApart.push(service);
    }
  };

  const first = isAborted ? [] : pick(listNeeded(config, listNames(oneShots)));
  // A service that has left the files may hold the port or the data of a new one.
  const removesFirst = networks.length > 0 || first.some((each) => created.includes(each));
  const discard = isAborted
    ? [composeProgram(project, "rm --force --stop", listNames(skipped))]
    : [];
  // Otherwise Compose would replace their containers, and some releases those of their dependents too.
  steps.push(...discard);
  if (removesFirst) steps.push(...planRemoval(project));
  if (networks.length > 0) {
    const keys = networks.map(({ key }) => key).join(" and ");
    steps.push(...forServices(project, "stop", "stop", listNames(cut)), {
      ...dockerProgram(project, ["network", "rm", "--", ...networks.map(({ name }) => name)]),
      ...wording("replace", `the network ${keys}`),
    });
  }
  bringUp(first);
  if (!removesFirst) steps.push(...planRemoval(project));
  bringUp(services);
  converge(services);
  steps.push(...discard);
  return { created: services, replaced, replacedApart, started, steps };
}

/** Plans the run of a one-shot service, whose dependencies are up, in a new container. */
function planRun(project: Project, name: string): ProjectStep[] {
  const needed = listNeeded(project.config, [name]);
  const oneShots = listOneShots(project.config);
  return [
    composeProgram(project, "up --no-start --force-recreate", [name]),
    // Compose awaits the health of those dependencies that the call names.
    composeProgram(project, START, needed.filter((it) => it === name || !oneShots.includes(it))),
    { ...finishProgram(project, [name]), ...wording("run", name) },
  ];
}

/** Whether an interrupted `start-first` has left a service with old and new containers. */
function hasTwoGenerations(
  service: ProjectService,
  isOld: (container: ServiceContainer) => boolean,
): boolean {
  const { containers, replicas } = service;
  if (startsFirst(service)) return containers.length > replicas || containers.some(isRetiring);
  // The restored files may lack the field.
  const current = containers.filter((it) =>
    it.status === "running" && !isOld(it) && !isRetiring(it)
  );
  return replicas > 0 && current.length >= replicas && containers.some(isOld);
}

const REPLACE = "up --detach --no-deps --force-recreate";
const START = "up --detach --no-deps --no-recreate --pull=never";

function planDrift(project: Project): Steps {
  const { services, isApplied } = project;
  const open = listNames(services.filter(({ run }) => run && run !== "done"));
  const unblocked = services.filter(({ run, config }) =>
    !run && !Object.keys(config.depends_on ?? {}).some((name) => open.includes(name))
  );
  // New files replace nothing before their one-shot services have succeeded.
  const isWaiting = !isApplied && open.length > 0;
  const isWrong = (each: ServiceContainer) =>
    (isOutdated(each) && !isWaiting) || each.status === "dead";
  const switched = unblocked.filter((each) =>
    (startsFirst(each) && each.containers.some(isWrong)) || hasTwoGenerations(each, isWrong)
  );
  const ready = unblocked.filter((each) => !switched.includes(each));
  const wrong = ready.filter(({ containers }) => containers.some(isWrong));
  const missing = ready.filter((each) => lacksContainer(each) && !wrong.includes(each));
  const replaced = withJoining(ready, [...wrong, ...missing, ...switched])
    .filter((it) => !missing.includes(it));
  const others = ready.filter((each) => !replaced.includes(each) && !missing.includes(each));
  const surplus = others.filter(({ containers, replicas }) => containers.length > replicas);
  const stopped = others.filter((each) => isStopped(each) && !surplus.includes(each));
  const parts = [["create", missing], ["start", stopped], ["scale", surplus]] as const;
  const names = listNames(parts.flatMap(([, some]) => some));
  // In one call, so that Compose starts them in the order of their dependencies.
  const start = { ...composeProgram(project, START, names), ...describeParts(parts) };
  return {
    created: [...missing, ...replaced, ...switched],
    replaced: [...replaced, ...switched],
    replacedApart: [],
    started: stopped,
    steps: [
      ...isWaiting ? [] : planRemoval(project),
      ...names.length > 0 ? [start] : [],
      ...switched.flatMap((it) => planSwitch(project, it, { isStale: isWrong, verb: "replace" })),
      ...forServices(project, "replace", REPLACE, listNames(replaced)),
    ],
  };
}

/** Adds the services with a container that joins a namespace of one of `some`. */
function withJoining(
  all: readonly ProjectService[],
  some: readonly ProjectService[],
): ProjectService[] {
  const names = listNames(some);
  return all.filter(({ name, joined, containers }) =>
    names.includes(name) ||
    (containers.length > 0 && joined.some((other) => names.includes(other)))
  );
}

function lacksContainer({ containers, replicas }: ProjectService): boolean {
  return containers.length < replicas;
}

function isStopped({ containers }: ProjectService): boolean {
  return containers.some(({ status }) => status === "exited" || status === "created");
}

/** By id, since `--remove-orphans` of some releases also removes the containers of `compose run`. */
function planRemoval(project: Project): ProjectStep[] {
  const ids = project.orphans.map(({ id }) => id);
  const names = [...new Set(project.orphans.map(({ service }) => service))].join(" and ");
  return ids.length === 0 ? [] : [
    dockerProgram(project, ["stop", ...ids]),
    { ...dockerProgram(project, ["rm", "--force", ...ids]), ...wording("remove", names) },
  ];
}

/** Plans the stop of all containers of the active services, and of those that have left the files. */
export function planStop(project: Project): ProjectStep[] {
  const running = listRunning(project);
  const active = running.filter((name) => name in project.config.services);
  const orphans = project.orphans.filter(({ service }) => running.includes(service));
  const stop = dockerProgram(project, ["stop", ...orphans.map(({ id }) => id)]);
  const names = [...new Set(orphans.map(({ service }) => service))].join(" and ");
  return [
    ...forServices(project, "stop", "stop", active),
    ...orphans.length > 0 ? [{ ...stop, ...wording("stop", names) }] : [],
  ];
}

/** Plans the restart of services. They keep their containers, unless they have `start-first`. */
export function planRestart(project: Project, names: readonly string[]): ProjectStep[] {
  const switched = project.services.filter((it) => names.includes(it.name) && startsFirst(it));
  const others = names.filter((name) => !listNames(switched).includes(name));
  return [
    ...forServices(project, "restart", "restart", others),
    ...switched.flatMap((it) => planSwitch(project, it, { isStale: () => true, verb: "restart" })),
  ];
}
