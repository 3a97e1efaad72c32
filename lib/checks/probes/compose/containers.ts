/**
 * Reads the containers of Compose projects from Docker.
 * @module
 */
import { resolve } from "@std/path";
import type { ProbeContext } from "../../probe_context.ts";
import { runDocker } from "../docker/client.ts";
import {
  type DockerContainer,
  type InspectedObject,
  inspectObjects,
  LABEL,
  listComposeFiles,
  listContainerIds,
  toContainer,
} from "../docker/containers.ts";

/** The name that Docker gives an anonymous volume. */
const ANONYMOUS_VOLUME = /^[0-9a-f]{64}$/;

/** A container of a service. */
export interface ComposeContainer extends DockerContainer {
  readonly project: string;
  readonly service: string;
  /** The Compose files that it was created from. */
  readonly files: readonly string[];
  /** The files of `--env-file`, and the directory of the project, at its creation. */
  readonly envFiles: readonly string[];
  readonly folder: string | undefined;
  /** Compose's hash of its configuration, and the version of that Compose. */
  readonly hash: string;
  readonly version: string;
  /** The services that it depended on when it was created. */
  readonly dependencies: readonly string[];
  /** The ids of its networks, by their names. An id is empty before its first start. */
  readonly networks: ReadonlyMap<string, string>;
  /** The containers whose namespaces it joins, by id or by name. */
  readonly joins: readonly string[];
  /** The containers whose volumes it mounts, by id or by name. */
  readonly volumesFrom: readonly string[];
  /** The paths of its anonymous volumes, such as those of `VOLUME` in its image. */
  readonly anonymousVolumes: readonly string[];
  /** The names of its volumes. */
  readonly volumes: readonly string[];
  /** The Unix time of its last end. */
  readonly endedMs: number;
  /** The manifest of its image, with the containerd store. */
  readonly manifest: InspectedObject["ImageManifestDescriptor"];
}

/** What `readContainers` has found. */
export interface FoundContainers {
  readonly containers: readonly ComposeContainer[];
  /** The other objects that exist, by name. */
  readonly objects: ReadonlyMap<string, InspectedObject>;
}

/**
 * Reads the containers with a label, such as `project=shop`, apart from those of `compose run`. The same call looks
 * up the objects `names`. Rejects with `HostError`.
 */
export async function readContainers(
  label: string,
  names: readonly string[],
  context: ProbeContext,
): Promise<FoundContainers> {
  // A container inherits the labels of an image that Compose has built, but these two are not among them.
  const labels = [label, "oneoff=False", "config-hash"].map((it) => `${LABEL}.${it}`);
  const ids = await listContainerIds(labels, context);
  const found = await inspectObjects([...ids, ...new Set(names)], context);
  return {
    containers: ids.flatMap((id) => found.get(id) ?? []).map(toComposeContainer),
    objects: new Map(names.flatMap((it) => found.has(it) ? [[it, found.get(it)!]] : [])),
  };
}

/**
 * Whether a container runs the image with this id. In the containerd store, an id also covers the record of a build,
 * so a cached build changes it, and only the manifest stays. Rejects with `HostError`.
 */
export async function runsImage(
  { image, manifest }: ComposeContainer,
  id: string,
  context: ProbeContext,
): Promise<boolean> {
  if (id === image.id || !manifest?.platform) return id === image.id;
  const { os, architecture, variant } = manifest.platform;
  const platform = `--platform=${[os, architecture, variant].filter(Boolean).join("/")}`;
  const args = ["image", "inspect", platform, "--format={{.Id}}", id];
  return (await runDocker(args, context)).stdout.trim() === manifest.digest;
}

function toComposeContainer(inspected: InspectedObject): ComposeContainer {
  const container = toContainer(inspected);
  const { HostConfig: { NetworkMode, IpcMode, PidMode }, NetworkSettings, State } = inspected;
  const networks = Object.entries(NetworkSettings?.Networks ?? {});
  const label = (name: string) => container.composeLabels[name] ?? "";
  const folder = label("project.working_dir");
  return {
    ...container,
    envFiles: label("project.environment_file").split(/,(?=\/)/).filter(Boolean)
      .map((path) => resolve("/", folder, path)),
    folder: folder ? resolve("/", folder) : undefined,
    networks: new Map(networks.map(([name, { NetworkID }]) => [name, NetworkID])),
    joins: [NetworkMode, IpcMode, PidMode].flatMap((it) =>
      /^container:(.+)/.exec(it ?? "")?.[1] ?? []
    ),
    volumesFrom: (inspected.HostConfig.VolumesFrom ?? []).map((it) => it.split(":")[0]!),
    anonymousVolumes: (inspected.Mounts ?? [])
      .flatMap(({ Name = "", Destination }) => ANONYMOUS_VOLUME.test(Name) ? Destination : []),
    volumes: (inspected.Mounts ?? []).flatMap(({ Name }) => Name ?? []),
    endedMs: Date.parse(State.FinishedAt),
    manifest: inspected.ImageManifestDescriptor,
    project: label("project"),
    service: label("service"),
    files: listComposeFiles(container),
    hash: label("config-hash"),
    version: label("version"),
    dependencies: label("depends_on").split(",").map((each) => each.split(":")[0]!),
  };
}
