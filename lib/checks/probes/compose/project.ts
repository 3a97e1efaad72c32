/**
 * Compares the containers of a Compose project with its files.
 *
 * The member remembers the configuration that the project last had in full, and its containers. That tells drift
 * from a change of the files. It also limits the harm of a hash that is predicted wrongly, or that a new release of
 * Compose computes differently: a container that is known to come from these files is not replaced for it.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";
import {
  type ComposeDraft,
  digestConfig,
  hashServices,
  listAllServices,
  listGranted,
  listHelperImages,
  listJoined,
  listNeeded,
  listOneShots,
  listVolumes,
  mayBeSetUp,
  nameImage,
  type ProjectConfig,
  readConfig,
  type ServiceConfig,
  type ServiceHash,
} from "./config.ts";
import { type ComposeContainer, readContainers, runsImage } from "./containers.ts";
import {
  type DockerContainer,
  isInCrashLoop,
  listContainerEnds,
  toContainer,
} from "../docker/containers.ts";
import { findUnknownKey } from "./keys.ts";
import { refuseOtherOrigin } from "./origin.ts";
import {
  type KnownNetworks,
  listKnownNetworks,
  listRenamedNetworks,
  listWantedResources,
  type ProjectResource,
  readResource,
} from "./resources.ts";
import { hashesDependencies, isOldCompose, requireCompose } from "./version.ts";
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
   * - `unknown`: Compose cannot say which hash it should have, and it is not known to come from these files.
   */
  readonly difference: "outdated" | "unnoticed" | "doubtful" | "unknown" | undefined;
  /** Whether the tag of its image now names another one. */
  readonly hasMovedTag: boolean;
  /** Whether its Compose would replace it, only because it was created without one of its dependencies. */
  readonly lacksDependency: boolean;
  /** Whether the files give one of its volumes another name. */
  readonly lacksVolume: boolean;
  /** The key of a network of its service that it is not in. It is then `unnoticed`, unless it is `outdated`. */
  readonly lostNetwork: string | undefined;
  readonly isLooping: boolean;
  readonly isStarting: boolean;
  /** A service or a container whose namespace it joins, and that has started anew. That leaves it in the old namespace. */
  readonly detachedFrom: string | undefined;
}

/** An active service. */
export interface ProjectService {
  readonly name: string;
  readonly config: ServiceConfig;
  readonly containers: readonly ServiceContainer[];
  readonly replicas: number;
  readonly hasImage: boolean;
  /** Whether the images of its hooks and its mounts are present. */
  readonly hasHelperImages: boolean;
  /** Whether it has ended as a set-up service does, but lacks `restart: "no"`. */
  readonly hasEndedUnasked: boolean;
  /** The services whose namespaces it joins, also by the name of a container. */
  readonly joined: readonly string[];
  /** Present for a one-shot service, and for a set-up service that has ended: how its run with these files has gone. */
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
  /** The containers of the services whose profiles are not active. */
  readonly inactive: readonly ComposeContainer[];
  readonly resources: readonly ProjectResource[];
  /** Those of them that have come to differ from the files since the project was last up, or that `up` would replace. */
  readonly changedResources: readonly ProjectResource[];
  /** The keys of the networks that the files give another name, and whose containers Compose may stop for that. */
  readonly renamedNetworks: readonly string[];
  /** Set if it must not be brought up in phases: the reason, such as `web has pre_start`. */
  readonly unknownKey: string | undefined;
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
  /** The digests of the networks and volumes that differed from the files. Absent in older records. */
  readonly differences?: readonly string[];
  /** The services that had ended by design. Absent in older records. */
  readonly ended?: readonly string[];
  /** Absent in older records. */
  readonly networks?: KnownNetworks;
}

/** Reads a project. If nothing is amiss, that takes three calls of `docker`, and then two. Rejects with `HostError`. */
export async function readProject(
  spec: ProjectSpec,
  context: ProbeContext,
  draft?: ComposeDraft,
): Promise<Project | UnreadProject> {
  const config = await readConfig(spec, context, { draft });
  if (config === undefined) return await readWithoutFiles(spec, context);
  const names = Object.keys(config.services);
  const volumes = Object.values(config.services).flatMap((service) => listVolumes(config, service));
  const wanted = listWantedResources(config);
  const { containers, objects } = await readContainers(`project=${config.name}`, [
    ...names.map((name) => nameImage(config, name)),
    ...Object.values(config.services).flatMap(listHelperImages),
    ...volumes,
    ...wanted.map(({ name }) => name),
    ...Object.values(config.services).flatMap((service) => listJoined(service, "container")),
  ], context);
  const applied = findMemory(config, context)?.read();
  const known = applied?.networks;
  const resources = await Promise.all(
    wanted.map((each) => readResource(each, { found: objects.get(each.name), known }, context)),
  );
  if (containers.some(({ version }) => isOldCompose(version))) await requireCompose(context);
  const others = containers.filter(({ service }) => !names.includes(service));
  const all = others.length > 0 ? await listAllServices(spec, context, draft) : undefined;
  const hashes = containers.length > others.length
    ? await hashServices({ spec, config, draft }, containers, context)
    : new Map<string, ServiceHash>();
  // Without its volumes, as after `down --volumes`, a project starts from the beginning.
  const isApplied = applied &&
    applied.digest === digestConfig(config) && volumes.every((name) => objects.has(name));
  const oneShots = listOneShots(config);
  const nowMs = context.host.services.clock.wallMs();

  const readService = async (name: string): Promise<ProjectService> => {
    const service = config.services[name]!;
    const image = objects.get(nameImage(config, name))?.Id;
    const joined = containers.filter((it) => listJoined(service, "service").includes(it.service));
    const named = listJoined(service, "container").flatMap((it) => objects.get(it) ?? [])
      .filter(({ State }) => State).map(toContainer);
    const extras = digestConfig([listGranted(config, service), joined.map(({ id }) => id)]);
    const isOneShot = oneShots.includes(name);
    const needs = Object.keys(service.depends_on ?? {}).filter((on) => names.includes(on));
    const own = containers.filter((each) => each.service === name).map(async (each) => ({
      ...each,
      ...withLosses(compare(each, { expected: hashes.get(name), extras, applied, isApplied }), {
        lostNetwork: findLostNetwork(each, config),
        hasLostPeer: hasLostPeer(each, named, resources),
      }),
      lacksDependency: hashesDependencies(each.version) &&
        needs.some((on) => !each.dependencies.includes(on)),
      lacksVolume: listVolumes(config, service).some((it) => !each.volumes.includes(it)),
      hasMovedTag: image !== undefined && !await runsImage(each, image, context),
      detachedFrom: findDetachment(each, [
        ...joined,
        ...named.map((it) => ({ ...it, service: it.name })),
      ]),
      isLooping: !spec.restarting.includes(name) && await isInCrashLoop(each, context),
      isStarting:
        (isOneShot ? isAtWork(each) : each.status === "running" && each.health === "starting") &&
        each.restarts < 2 && nowMs - each.startedMs < START_MAX_MS,
    }));
    // The container of a one-shot service may have been pruned. Its dependents have started only after it.
    const hasRun = isApplied ??
      containers.some(({ dependencies, startedMs }) =>
        dependencies.includes(name) && startedMs > 0
      );
    const found = await Promise.all(own);
    const isSetUp = !isOneShot && mayBeSetUp(service) &&
      (found.length > 0
        ? await haveEnded(found, context)
        : hasRun && applied?.ended?.includes(name));
    const hasEndedUnasked = !isOneShot && found.length > 0 && service.restart === undefined &&
      mayBeSetUp({ ...service, restart: "no" }) && await haveEnded(found, context);
    // A container of other files says nothing about a run with these.
    const runs = isApplied ? found.filter((each) => !isOutdated(each)) : found;
    const owners = containers.filter(({ id }) => named.some((it) => it.id === id));
    return {
      joined: [...listJoined(service, "service"), ...owners.map((it) => it.service)],
      ...isSetUp && { run: "done" },
      ...{ name, config: service, containers: found, extras, hasEndedUnasked },
      hasImage: image !== undefined || !!service.provider,
      hasHelperImages: listHelperImages(service).every((it) => objects.has(it)),
      replicas: service.provider ? 0 : service.scale ?? service.deploy?.replicas ?? 1,
      ...isOneShot && { run: judgeRun(runs, hasRun) },
    };
  };
  const services = await Promise.all(names.map(readService));
  const orphans = others.filter(({ service }) => all?.includes(service) === false);
  const unexplained = services.flatMap((service) => service.containers)
    .filter(({ id, difference }) => difference !== undefined && !applied?.containers[id]);
  await refuseOtherOrigin(spec, { containers, unexplained }, context);
  const changedResources = resources.filter(({ differing, digest, isReplacedByUp }) =>
    isReplacedByUp || (differing.length > 0 && applied?.differences?.includes(digest) === false)
  );
  const inactive = others.filter((each) => !orphans.includes(each));
  return {
    ...{ spec, config, services, orphans, inactive, resources, changedResources, isApplied },
    renamedNetworks: containers.length > 0
      ? await listRenamedNetworks(config, resources, context)
      : [],
    unknownKey: findUnknownKey(config),
  };
}

function compare(
  { id, hash }: ComposeContainer,
  now: {
    readonly expected: ServiceHash | undefined;
    readonly extras: string;
    readonly applied: AppliedProject | undefined;
    readonly isApplied: boolean | undefined;
  },
): ServiceContainer["difference"] {
  const extras = now.applied?.containers[id];
  const isKnown = now.isApplied && extras === now.extras;
  const matches = hash === now.expected?.hash;
  if (!matches && now.expected?.isExact) return isKnown ? "doubtful" : "outdated";
  if (extras !== undefined && extras !== now.extras) return "unnoticed";
  return matches || isKnown ? undefined : "unknown";
}

/** An outdated container lacks a network only because the files have just added that. */
function withLosses(
  difference: ServiceContainer["difference"],
  { lostNetwork, hasLostPeer }: { lostNetwork: string | undefined; hasLostPeer: boolean },
): Pick<ServiceContainer, "difference" | "lostNetwork"> {
  const lost = difference === "outdated" ? undefined : lostNetwork;
  const isUnnoticed = hasLostPeer || lost !== undefined;
  return { difference: isUnnoticed ? "unnoticed" : difference, lostNetwork: lost };
}

/** The name of an external network may also be its id. */
function findLostNetwork(
  { service, networks }: ComposeContainer,
  config: ProjectConfig,
): string | undefined {
  return Object.keys(config.services[service]!.networks ?? {}).find((key) => {
    const name = config.networks?.[key]?.name ?? key;
    return !networks.has(name) && !networks.values().some((id) => id.startsWith(name));
  });
}

/** Whether a container refers to a network, or to one of the `named` containers, that has since been replaced. */
function hasLostPeer(
  { networks, joins }: ComposeContainer,
  named: readonly DockerContainer[],
  resources: readonly ProjectResource[],
): boolean {
  const hasLostNetwork = ({ kind, name, id }: ProjectResource) =>
    kind === "network" && /^[\da-f]{64}$/.test(networks.get(name) ?? "") &&
    networks.get(name) !== id;
  return resources.some(hasLostNetwork) ||
    named.some(({ id, name }) => !joins.some((it) => it === name || id.startsWith(it)));
}

/** Whether a container runs, or will run again by its restart policy. */
export function isAtWork({ status }: DockerContainer): boolean {
  return status === "running" || status === "restarting";
}

/** Whether all containers have ended well, soon after their start, and without being stopped. */
async function haveEnded(
  containers: readonly ComposeContainer[],
  context: ProbeContext,
): Promise<boolean> {
  for (const { id, status, exitCode, startedMs, endedMs } of containers) {
    if (status !== "exited" || exitCode !== 0 || endedMs - startedMs >= START_MAX_MS) return false;
    if ((await listContainerEnds(id, context))?.at(-1)?.how === "requested") return false;
  }
  return true;
}

function findDetachment(
  { status, startedMs }: ComposeContainer,
  joined: readonly Pick<ComposeContainer, "service" | "status" | "startedMs">[],
): string | undefined {
  if (status !== "running" && status !== "paused") return undefined;
  const isNewer = (other: typeof joined[number]) =>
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
  if (started.some((it) => it.exitCode !== 0 && !isAtWork(it))) return "failed";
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

/** Whether a container must be replaced to match the files. */
export function isOutdated({ difference }: ServiceContainer): boolean {
  return difference === "outdated" || difference === "unnoticed";
}

/**
 * Whether the files have something that only a whole `up` brings about, with its one-shot services. That is not so
 * if one of those has failed, and neither it nor what it needs has changed since.
 */
export function needsWholeUp({ config, services, isApplied }: Project): boolean {
  const outdated = services.filter(({ containers }) => containers.some(isOutdated));
  const isStuck = services.some(({ name, run }) =>
    run === "failed" && !outdated.some((it) => listNeeded(config, [name]).includes(it.name))
  );
  return !isApplied && !isStuck &&
    (outdated.length > 0 || services.some(({ run }) => run === "pending"));
}

/** Whether the project is known to have been brought up with its present files. */
export function matchesFiles({ services }: Project): boolean {
  const containers = services.flatMap((service) => service.containers);
  return containers.length > 0 &&
    !containers.some((each) => isOutdated(each) || each.difference === "unknown") &&
    services.every(({ run = "done" }) => run === "done");
}

/** Remembers that the present containers come from the present files. Never rejects. */
export async function rememberProject(
  { config, services, resources }: Project,
  context: ProbeContext,
): Promise<void> {
  const ids = services.flatMap(({ containers, extras }) =>
    containers.map(({ id }) => [id, extras])
  );
  const memory = findMemory(config, context);
  await memory?.write({
    digest: digestConfig(config),
    containers: Object.fromEntries(ids.sort()),
    differences: resources.flatMap(({ differing, digest }) => differing.length > 0 ? digest : []),
    ended: services.flatMap(({ name, run }) => run === "done" ? name : []),
    networks: listKnownNetworks(resources, memory.read()?.networks),
  });
}

/** Remembers the networks that a failed change has created, so that its rollback sees their difference. Never rejects. */
export async function rememberNetworks(
  { config, resources }: Project,
  context: ProbeContext,
): Promise<void> {
  const memory = findMemory(config, context);
  const applied = memory?.read();
  if (applied === undefined) return;
  await memory!.write({ ...applied, networks: listKnownNetworks(resources, applied.networks) });
}

/**
 * The services that were active for this check of a schedule, and whose containers run on although their profile no
 * longer is. Other containers of inactive profiles were started on purpose. Rejects with `StoreError`.
 */
export async function trackDeactivated(
  { services, inactive }: Project,
  { memory }: ProbeContext,
): Promise<string[]> {
  const own = memory?.own<readonly string[]>("active containers");
  const known = own?.read() ?? [];
  const left = inactive.filter(({ id, status }) => known.includes(id) && status !== "exited");
  const active = services.flatMap(({ containers }) => containers);
  const ids = [...active, ...left].map(({ id }) => id).sort();
  // A probe that has written is not repeated after a stall.
  if (ids.join() !== known.join()) await own?.write(ids);
  return [...new Set(left.map(({ service }) => service))];
}

function findMemory({ name }: ProjectConfig, { memory }: ProbeContext) {
  return memory?.shared<AppliedProject>(`compose ${name}`);
}
