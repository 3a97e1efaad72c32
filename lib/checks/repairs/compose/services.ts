/**
 * What the planners of a Compose project share: the relations of its services, and the words for their steps.
 * @module
 */
import { listNeeded, listVolumeOwners } from "../../probes/compose/config.ts";
import type { Project, ProjectService } from "../../probes/compose/project.ts";
import { type Wording, wording } from "../steps.ts";
import {
  composeProgram,
  dockerProgram,
  type ProjectStep,
  replaceProgram,
  START,
  upProgram,
} from "./programs.ts";

type Verb = Parameters<typeof wording>[0];
type Services = readonly ProjectService[];

/** Steps, and what they do to services. */
export interface ServiceSteps {
  /** Those that may get new containers. */
  readonly created: Services;
  readonly replaced: Services;
  /** Those that have a stopped container, which is started, and those that Compose restarts. */
  readonly started: Services;
  /** Those that ask for a restart with a replaced one, and that the steps do not restart. */
  readonly unrestarted: Services;
  readonly steps: readonly ProjectStep[];
}

/** The names of services. */
export function listNames(services: Services): string[] {
  return services.map(({ name }) => name);
}

/** The services with these names. */
export function pick({ services }: Project, names: readonly string[]): ProjectService[] {
  return services.filter(({ name }) => names.includes(name));
}

/** These services and all that they depend on. */
export function withNeeded(project: Project, some: Services): ProjectService[] {
  return pick(project, listNeeded(project.config, listNames(some)));
}

/** Adds those of `all` that are related to one of `some`, or to an added one. `list` names a service's relations. */
export function withRelated(
  all: Services,
  some: Services,
  list: (service: ProjectService) => readonly string[],
): ProjectService[] {
  const names = listNames(some);
  const more = all.filter((it) => !some.includes(it) && list(it).some((on) => names.includes(on)));
  return more.length > 0
    ? withRelated(all, [...some, ...more], list)
    : all.filter((it) => some.includes(it));
}

/** The services whose replacement also needs that of a service: it uses their namespaces or their volumes. */
export function listTies({ config, joined, containers }: ProjectService): string[] {
  return containers.length > 0 ? [...joined, ...listVolumeOwners(config)] : [];
}

/** The services with which a running service asks to be restarted. */
export function listRestartCauses(service: ProjectService): string[] {
  return Object.entries(service.config.depends_on ?? {})
    .flatMap(([on, { restart }]) => restart && isRunning(service) ? on : []);
}

/** The services whose health these await. A call with `--no-deps` must name them. */
export function listAwaited(project: Project, some: Services): string[] {
  const isAwaited = ({ name }: ProjectService) =>
    some.some(({ config }) => config.depends_on?.[name]?.condition === "service_healthy");
  return listNames(project.services.filter((it) => !it.run && isAwaited(it)));
}

/** Whether a service has a container that runs, or is paused. */
export function isRunning({ containers }: ProjectService): boolean {
  return containers.some(({ status }) => status === "running" || status === "paused");
}

/** Whether a service has a container that only needs a start. */
export function isStopped({ containers }: ProjectService): boolean {
  return containers.some(({ status }) => status === "exited" || status === "created");
}

/** Whether a service has fewer containers than it asks for. */
export function lacksContainer({ containers, replicas }: ProjectService): boolean {
  return containers.length < replicas;
}

/** The step that runs a command of Compose for some services, if there are any. */
export function forServices(
  project: Project,
  verb: Verb,
  command: string,
  some: Services,
): ProjectStep[] {
  if (some.length === 0) return [];
  const names = listNames(some);
  const object = `${verb === "pull" ? "the image of " : ""}${names.join(" and ")}`;
  return [{ ...composeProgram(project, command, names), ...wording(verb, object) }];
}

/** The words for what happens to groups of services, such as `create cache, replace web`. */
export function describeParts(parts: readonly (readonly [Verb, Services])[]): Wording {
  const phrases = parts.filter(([, some]) => some.length > 0)
    .map(([verb, some]) => wording(verb, listNames(some).join(" and ")));
  return {
    words: phrases.map(({ words }) => words).join(", "),
    done: phrases.map(({ done }) => done).join(", "),
  };
}

/** The step that starts services in the order of their dependencies. */
export function planStart(project: Project, some: Services): ProjectStep {
  const names = new Set([...listNames(some), ...listAwaited(project, some)]);
  return upProgram(project, START, [...names]);
}

/**
 * The step that runs `up` with some `flags` for the `named` services, and then starts the `starting` ones. None of
 * them stays down for the grace period of one that it does not need. `old` has the containers that `up` replaces.
 */
export function planOverlap(
  project: Project,
  { flags, named, starting, old }: {
    readonly flags: string;
    readonly named: Services;
    readonly starting: Services;
    readonly old: readonly { readonly id: string; readonly service: string }[];
  },
): ProjectStep {
  const group = (some: Services) => ({
    old: old.filter(({ service }) => listNames(some).includes(service)).map(({ id }) => id),
    services: listNames(some),
    awaited: listAwaited(project, some),
  });
  // Nothing shows when Compose has ended the scaling of a service that it does not replace.
  const isScaled = ({ name, containers, replicas }: ProjectService) =>
    containers.length !== replicas && !old.some(({ service }) => service === name);
  const early = starting.filter((each) => isRunning(each) && !isScaled(each))
    .map((each) => group(withNeeded(project, [each]).filter((it) => starting.includes(it))))
    .filter(({ old }) => old.length > 0);
  const last = { ...group(starting), old: [] };
  return replaceProgram(project, { flags, services: listNames(named) }, { early, last });
}

/** By id, since `--remove-orphans` of some releases also removes the containers of `compose run`. */
export function planRemoval(project: Project): ProjectStep[] {
  const ids = project.orphans.map(({ id }) => id);
  const names = [...new Set(project.orphans.map(({ service }) => service))].join(" and ");
  return ids.length === 0 ? [] : [
    dockerProgram(project, ["stop", ...ids]),
    { ...dockerProgram(project, ["rm", "--force", ...ids]), ...wording("remove", names) },
  ];
}
