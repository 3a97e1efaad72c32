/**
 * Compares the containers of a Compose project with its files.
 *
 * The member remembers the configuration that the project last had in full, and its containers. That tells drift
 * from a change of the files. It also limits the harm of a hash that is predicted wrongly, or that a new release of
 * Compose computes differently: a container that is known to come from these files is not replaced for it.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import {
  type ComposeDraft,
  digestConfig,
  hashServices,
  listAllServices,
  listGranted,
  listJoined,
  listOneShots,
  listVolumes,
  nameImage,
  type ProjectConfig,
  readConfig,
  type ServiceConfig,
} from "./config.ts";
import { type ComposeContainer, readContainers } from "./containers.ts";
import { isInCrashLoop } from "../docker/containers.ts";
import { isOldCompose, requireCompose } from "./version.ts";
import { findFolder, type ProjectSpec } from "./spec.ts";

/** A running one-shot service, or a health check without a result, counts as starting for at most this time. */
const START_MAX_MS = 10 * 60_000;

/** A container of an active service. */
export interface ServiceContainer extends ComposeContainer {
  /**
   * How it relates to the files:
   * - `outdated`: Compose would replace it.
   * - `unnoticed`: it must be replaced for a change that Compose's hash leaves out.
   * - `doubtful`: its hash differs, although it is known to come from these files.
   */
  readonly difference: "outdated" | "unnoticed" | "doubtful" | undefined;
  /** Whether the tag of its image now names another one. */
  readonly hasMovedTag: boolean;
  readonly isLooping: boolean;
  readonly isStarting: boolean;
  /** A service whose namespace it joins, and that has started anew. That leaves it in the old namespace. */
  readonly detachedFrom: string | undefined;
}

/** An active service. */
export interface ProjectService {
  readonly name: string;
  readonly config: ServiceConfig;
  readonly containers: readonly ServiceContainer[];
  readonly replicas: number;
  readonly hasImage: boolean;
  /** Present for a one-shot service: how its run with these files has gone. */
  readonly run?: "pending" | "running" | "done" | "failed";
  /** A digest of what its containers get beside the configuration that Compose hashes. */
  readonly extras: string;
}

/** A project whose files Compose accepts. */
export interface Project {
  readonly spec: ProjectSpec;
  readonly config: ProjectConfig;
  readonly services: readonly ProjectService[];
  /** The containers of the services that have left the files. */
  readonly orphans: readonly ComposeContainer[];
  /** Whether the project has been up with these files; `undefined` if the member remembers nothing. */
  readonly isApplied: boolean | undefined;
}

/** A project whose files are missing, or rejected by Compose. */
export interface UnreadProject {
  readonly spec: ProjectSpec;
  readonly config?: undefined;
  /** The first file that does not exist. */
  readonly missing: string | undefined;
  /** The first of its paths that is a directory. */
  readonly directory: string | undefined;
  /** The containers that were created from its first file. */
  readonly containers: readonly ComposeContainer[];
}

/** What the member remembers of a project. */
interface AppliedProject {
  readonly digest: string;
  /** By the id of a container: the `extras` of its service. */
  readonly containers: Readonly<Record<string, string>>;
}

/** Reads a project. If nothing is amiss, that takes four calls of `docker`. Rejects with `HostError`. */
export async function readProject(
  spec: ProjectSpec,
  context: ProbeContext,
  draft?: ComposeDraft,
): Promise<Project | UnreadProject> {
  const config = await readConfig(spec, context, { draft });
  if (config === undefined) return await readWithoutFiles(spec, context);
  const names = Object.keys(config.services);
  const volumes = listVolumes(config);
  const { containers, objects } = await readContainers(
    `project=${config.name}`,
    [...names.map((name) => nameImage(config, name)), ...volumes],
    context,
  );
  await refuseForeignFiles(spec, containers, context);
  if (containers.some(({ version }) => isOldCompose(version))) await requireCompose(context);
  const others = containers.filter(({ service }) => !names.includes(service));
  const all = others.length > 0 ? await listAllServices(spec, context, draft) : undefined;
  const hashes = containers.length > others.length
    ? await hashServices(config, containers, context)
    : new Map<string, string>();
  const applied = findMemory(config, context)?.read();
  // Without its volumes, as after `down --volumes`, a project starts from the beginning.
  const isApplied = applied &&
    applied.digest === digestConfig(config) && volumes.every((name) => objects.has(name));
  const oneShots = listOneShots(config);
  const nowMs = context.host.services.clock.wallMs();

  const readService = async (name: string): Promise<ProjectService> => {
    const service = config.services[name]!;
    const image = objects.get(nameImage(config, name));
    const joined = containers.filter((each) => listJoined(service).includes(each.service));
    const extras = digestConfig([listGranted(config, service), joined.map(({ id }) => id)]);
    const isOneShot = oneShots.includes(name);
    const own = containers.filter((each) => each.service === name).map(async (each) => ({
      ...each,
      difference: compare(each, { hash: hashes.get(name), extras, applied, isApplied }),
      hasMovedTag: image !== undefined && image !== each.image.id,
      detachedFrom: findDetachment(each, joined),
      isLooping: !spec.restarting.includes(name) && await isInCrashLoop(each, context),
      isStarting: each.status === "running" && (isOneShot || each.health === "starting") &&
        each.restarts < 2 && nowMs - each.startedMs < START_MAX_MS,
    }));
    // The container of a one-shot service may have been pruned. Its dependents have started only after it.
    const hasRun = isApplied ??
      containers.some(({ dependencies, startedMs }) =>
        dependencies.includes(name) && startedMs > 0
      );
    const found = await Promise.all(own);
    return {
      ...{ name, config: service, containers: found, extras, hasImage: image !== undefined },
      replicas: service.scale ?? service.deploy?.replicas ?? 1,
      ...isOneShot && { run: judgeRun(found, hasRun) },
    };
  };
  const services = await Promise.all(names.map(readService));
  const orphans = others.filter(({ service }) => all?.includes(service) === false);
  return { spec, config, services, orphans, isApplied };
}

function compare(
  { id, hash }: ComposeContainer,
  now: { hash?: string | undefined; extras: string; applied?: AppliedProject | undefined } & {
    isApplied: boolean | undefined;
  },
): ServiceContainer["difference"] {
  const extras = now.applied?.containers[id];
  const isKnown = now.isApplied && extras === now.extras;
  if (hash !== now.hash) return isKnown ? "doubtful" : "outdated";
  return extras === undefined || extras === now.extras ? undefined : "unnoticed";
}

function findDetachment(
  { status, startedMs }: ComposeContainer,
  joined: readonly ComposeContainer[],
): string | undefined {
  if (status !== "running" && status !== "paused") return undefined;
  const isNewer = (other: ComposeContainer) =>
    other.status === "running" && other.startedMs > startedMs;
  // It joins only one container of a service that has several.
  const byService = Map.groupBy(joined, ({ service }) => service);
  return byService.entries().find(([, all]) => all.every(isNewer))?.[0];
}

function judgeRun(
  containers: readonly ComposeContainer[],
  hasRun: boolean,
): NonNullable<ProjectService["run"]> {
  const started = containers.filter(({ status }) => status !== "created");
  if (started.length === 0) return hasRun ? "done" : "pending";
  if (started.some(({ exitCode }) => exitCode !== 0)) return "failed";
  return started.every(({ status }) => status === "exited") ? "done" : "running";
}

async function readWithoutFiles(spec: ProjectSpec, context: ProbeContext): Promise<UnreadProject> {
  await requireCompose(context);
  const label = spec.name ? `project=${spec.name}` : `project.working_dir=${findFolder(spec)}`;
  const { containers } = await readContainers(label, [], context);
  const found = await Promise.all(spec.paths.map((it) => context.host.fileStatus(it, context)));
  return {
    spec,
    missing: spec.paths.find((_, index) => found[index] === undefined),
    directory: spec.paths.find((_, index) => found[index]?.type === "directory"),
    containers: containers.filter(({ files }) => files.includes(spec.paths[0]!)),
  };
}

/** The paths at which something exists. Rejects with `HostError`. */
export async function listExisting(
  paths: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const found = await Promise.all(paths.map((path) => context.host.fileStatus(path, context)));
  return paths.filter((_, index) => found[index] !== undefined);
}

/** Rejects with `HostError` if containers come from an existing file that the check omits. */
async function refuseForeignFiles(
  { paths }: ProjectSpec,
  containers: readonly ComposeContainer[],
  context: ProbeContext,
): Promise<void> {
  const others = new Set(containers.flatMap(({ files }) => files)).difference(new Set(paths));
  if (others.size === 0) return;
  const own = await Promise.all(paths.map((path) => context.host.realPath(path, context)));
  for (const path of await listExisting([...others], context)) {
    if (own.includes(await context.host.realPath(path, context))) continue;
    throw new HostError(
      `containers of the project ${
        containers[0]!.project
      } come from ${path}, which "path" omits; ` +
        'add that file or remove it, or choose another name with "project"',
    );
  }
}

/** Whether a container must be replaced to match the files. */
export function isOutdated({ difference }: ServiceContainer): boolean {
  return difference === "outdated" || difference === "unnoticed";
}

/** Whether the files have something that only a whole `up` brings about, with its one-shot services. */
export function needsWholeUp({ services, isApplied }: Project): boolean {
  return !isApplied &&
    services.some(({ run, containers }) => run === "pending" || containers.some(isOutdated));
}

/** Remembers that the present containers come from the present files. Never rejects. */
export async function rememberProject(
  { config, services }: Project,
  context: ProbeContext,
): Promise<void> {
  const ids = services.flatMap(({ containers, extras }) =>
    containers.map(({ id }) => [id, extras])
  );
  await findMemory(config, context)
    ?.write({ digest: digestConfig(config), containers: Object.fromEntries(ids.sort()) });
}

function findMemory({ name }: ProjectConfig, { memory }: ProbeContext) {
  return memory?.shared<AppliedProject>(`compose ${name}`);
}
