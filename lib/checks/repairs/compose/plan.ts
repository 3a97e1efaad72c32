/**
 * Plans the steps that make the containers of a Compose project match its files. All functions are pure.
 *
 * New files get a whole `up`. Drift gets commands for single services, because `up` would also run the one-shot
 * services again, and replace the containers whose tag has moved.
 * @module
 */
import { isWithin } from "../../../base/paths.ts";
import { listGranted, listJoined, type ProjectConfig } from "../../probes/compose/config.ts";
import { findFolder } from "../../probes/compose/spec.ts";
import { listRunning } from "../../probes/compose/faults.ts";
import {
  isOutdated,
  needsWholeUp,
  type Project,
  type ProjectService,
} from "../../probes/compose/project.ts";
import type { Operation, ProgramOperation } from "../repair.ts";
import { wording } from "../steps.ts";
import { composeProgram, dockerProgram } from "./programs.ts";

/** Stands for a changed check that manages no path. */
export const NO_PATH = "";

/** A program of a plan. */
export type ProjectStep = Operation & ProgramOperation;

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

/** Plans the repair of a project. With `isChange`, its files have just been written or restored. */
export function planProject(project: Project, { isChange }: { isChange: boolean }): ProjectPlan {
  const { services, isApplied } = project;
  const needsUp = ({ run, containers, config }: ProjectService) =>
    run === "failed" ||
    containers.some((each) => isOutdated(each) || (config.build && each.hasMovedTag));
  const isWhole = needsWholeUp(project) ||
    (isChange && (isApplied === false || services.some(needsUp)));
  const lasting = services.filter(({ run }) => !run);
  const paused = lasting.filter((it) => it.containers.some(({ status }) => status === "paused"));
  const plan = isWhole ? planUp(project) : planDrift(project);
  const { created, steps } = plan;
  const lacking = created.filter(({ hasImage, config }) => !hasImage && !config.build);
  const built = isChange ? services : created.filter(({ hasImage }) => !hasImage);
  return {
    preparations: [
      ...forServices(project, "pull", "pull", listNames(lacking)),
      ...forServices(project, "build", "build", listNames(built.filter((it) => it.config.build))),
    ],
    changes: [
      ...planRemoval(project),
      ...forServices(project, "resume", "unpause", listNames(paused)),
      ...steps,
      ...forServices(project, "restart", "restart --no-deps", listDetached(lasting, plan)),
    ],
  };
}

/** The services that the steps leave in the old namespace of another one. Compose does not restart them. */
function listDetached(lasting: readonly ProjectService[], { started, replaced }: Steps): string[] {
  const names = listNames(started);
  const isDetached = ({ config, containers }: ProjectService) =>
    containers.some(({ status, detachedFrom }) =>
      detachedFrom !== undefined ||
      (["running", "paused"].includes(status) &&
        listJoined(config).some((it) => names.includes(it)))
    );
  return listNames(lasting.filter((each) => !replaced.includes(each) && isDetached(each)));
}

/** The steps, and what they do to services. */
interface Steps {
  /** Those that may get new containers. */
  readonly created: readonly ProjectService[];
  readonly replaced: readonly ProjectService[];
  /** Those that have a stopped container, which is started. */
  readonly started: readonly ProjectService[];
  readonly steps: readonly ProjectStep[];
}

function planUp(project: Project): Steps {
  const lasting = project.services.filter(({ run }) => !run);
  const isReplaced = ({ containers }: ProjectService) =>
    containers.some((each) => isOutdated(each) || each.hasMovedTag);
  const replaced = withJoining(lasting, lasting.filter(isReplaced));
  const others = lasting.filter((each) => !replaced.includes(each));
  const started = others.filter((each) => !lacksContainer(each) && isStopped(each));
  const parts = [
    ["run", project.services.filter(({ run }) => run)],
    ["create", others.filter(lacksContainer)],
    ["replace", replaced],
    ["start", started],
  ] as const;
  const phrases = parts.filter(([, services]) => services.length > 0)
    .map(([verb, services]) => wording(verb, listNames(services).join(" and ")));
  const unnoticed = lasting.filter(({ containers }) =>
    containers.some(({ difference }) => difference === "unnoticed")
  );
  const up = {
    ...composeProgram(project, "up --detach"),
    words: phrases.map(({ words }) => words).join(", ") || "update its networks and volumes",
    done: phrases.map(({ done }) => done).join(", ") || "updated its networks and volumes",
  };
  const forced = composeProgram(project, REPLACE, listNames(withJoining(lasting, unnoticed)));
  // Compose refuses `up` without a service.
  const steps = project.services.length === 0 ? [] : [up, ...unnoticed.length > 0 ? [forced] : []];
  return { created: project.services, replaced, started, steps };
}

const REPLACE = "up --detach --no-deps --force-recreate";
const START = "up --detach --no-deps --no-recreate --pull=never";

function planDrift(project: Project): Steps {
  const { services } = project;
  const open = listNames(services.filter(({ run }) => run && run !== "done"));
  const ready = services.filter(({ run, config }) =>
    !run && !Object.keys(config.depends_on ?? {}).some((name) => open.includes(name))
  );
  const wrong = ready.filter(({ containers }) =>
    containers.some((each) => isOutdated(each) || each.status === "dead")
  );
  const missing = ready.filter((each) => lacksContainer(each) && !wrong.includes(each));
  const replaced = withJoining(ready, [...wrong, ...missing]).filter((it) => !missing.includes(it));
  const others = ready.filter((each) => !replaced.includes(each) && !missing.includes(each));
  const surplus = others.filter(({ containers, replicas }) => containers.length > replicas);
  const stopped = others.filter((each) => isStopped(each) && !surplus.includes(each));
  const parts = [["create", missing], ["start", stopped], ["scale", surplus]] as const;
  const phrases = parts.filter(([, some]) => some.length > 0)
    .map(([verb, some]) => wording(verb, listNames(some).join(" and ")));
  // In one call, so that Compose starts them in the order of their dependencies.
  const start = {
    ...composeProgram(project, START, listNames(parts.flatMap(([, some]) => some))),
    words: phrases.map(({ words }) => words).join(", "),
    done: phrases.map(({ done }) => done).join(", "),
  };
  return {
    created: [...missing, ...replaced],
    replaced,
    started: stopped,
    steps: [
      ...phrases.length > 0 ? [start] : [],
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
  return all.filter(({ name, config, containers }) =>
    names.includes(name) ||
    (containers.length > 0 && listJoined(config).some((other) => names.includes(other)))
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

/** Plans the restart of services, which keep their containers. */
export function planRestart(project: Project, names: readonly string[]): ProjectStep[] {
  return forServices(project, "restart", "restart", names);
}

/** The env files of a service, in a configuration with unresolved variables. */
export function listEnvFiles(raw: ProjectConfig | undefined, service: string): string[] {
  return (raw?.services[service]?.env_file ?? []).map((it) =>
    typeof it === "string" ? it : it.path
  );
}

/**
 * The lasting services that must restart to read changed paths: those that mount one. If no service mounts a path
 * and Compose does not read it either, any of them may use it. `raw` is the configuration with its env files.
 */
export function listReaders(
  { spec, config, services }: Project,
  changed: readonly string[],
  raw: ProjectConfig | undefined,
): string[] {
  const overlaps = (path: string) => (other: string) =>
    path !== NO_PATH && (isWithin(path, other) || isWithin(other, path));
  const mounts = (path: string) => ({ config: service }: ProjectService) =>
    [
      ...(service.volumes ?? []).flatMap(({ type, source }) => type === "bind" ? source! : []),
      ...listGranted(config, service).flatMap(({ file }) => file ?? []),
    ].some(overlaps(path));
  const read = [
    ...spec.paths,
    `${findFolder(spec)}/.env`,
    ...services.flatMap(({ name }) => listEnvFiles(raw, name)),
    ...services.flatMap(({ config }) => config.build?.context ?? []),
  ];
  const isUnknown = (path: string) => !services.some(mounts(path)) && !read.some(overlaps(path));
  return listNames(
    services.filter((service) =>
      !service.run && changed.some((path) => isUnknown(path) || mounts(path)(service))
    ),
  );
}
