/**
 * Reads the containers of Compose projects from Docker.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";
import {
  type DockerContainer,
  inspectObjects,
  LABEL,
  listComposeFiles,
  listContainerIds,
  toContainer,
} from "../docker/containers.ts";

/** A container of a service. */
export interface ComposeContainer extends DockerContainer {
  readonly project: string;
  readonly service: string;
  /** The Compose files that it was created from. */
  readonly files: readonly string[];
  /** Compose's hash of its configuration, and the version of that Compose. */
  readonly hash: string;
  readonly version: string;
  /** The services that it depended on when it was created. */
  readonly dependencies: readonly string[];
}

/** What `readContainers` has found. */
export interface FoundContainers {
  readonly containers: readonly ComposeContainer[];
  /** The other objects that exist, by name; an image has its id. */
  readonly objects: ReadonlyMap<string, string | undefined>;
}

/**
 * Reads the containers with a label, such as `project=shop`, apart from those of `compose run`. The same call looks
 * up the images and volumes `names`. Rejects with `HostError`.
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
    containers: ids.flatMap((id) => found.get(id) ?? []).map(toContainer).map(addService),
    objects: new Map(names.flatMap((it) => found.has(it) ? [[it, found.get(it)!.Id]] : [])),
  };
}

function addService(container: DockerContainer): ComposeContainer {
  const label = (name: string) => container.composeLabels[name] ?? "";
  return {
    ...container,
    project: label("project"),
    service: label("service"),
    files: listComposeFiles(container),
    hash: label("config-hash"),
    version: label("version"),
    dependencies: label("depends_on").split(",").map((each) => each.split(":")[0]!),
  };
}
