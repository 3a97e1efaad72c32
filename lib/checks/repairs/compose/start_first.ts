/**
 * Replaces the containers of a service with `deploy.update_config.order: start-first`: the new ones start beside the
 * old ones, which stop only when the new ones are healthy. Compose itself ignores that field.
 *
 * Docker's DNS has a container's address from its start. So a label can name the network of a proxy, which the new
 * containers then join only when they are healthy.
 *
 * The steps follow from the containers alone, so the next plan completes or reverts an interrupted replacement.
 * @module
 */
import type { ServiceConfig } from "../../probes/compose/config.ts";
import type { Project, ProjectService, ServiceContainer } from "../../probes/compose/project.ts";
import { RETIRING } from "../../probes/docker/containers.ts";
import { wording } from "../steps.ts";
import {
  dockerProgram,
  type LateNetwork,
  type ProjectStep,
  switchProgram,
  upProgram,
  withholdProgram,
} from "./programs.ts";
import { listAwaited, listTies } from "./services.ts";

/** The label of a service whose value is the key of its `LateNetwork`. */
const JOIN_LABEL = "gossipcheck.join-when-healthy";

/** Whether the files ask for `start-first`. */
export function wantsStartFirst({ deploy }: ServiceConfig): boolean {
  return deploy?.update_config?.order === "start-first";
}

/** Why two containers of a service cannot run at once, and the remedy; `undefined` if they can. */
export function findStartFirstObstacle(service: ServiceConfig): string | undefined {
  const { ports = [], networks = {}, network_mode: mode = "", container_name } = service;
  const useProxy = "put a proxy in front of it, in a network that they share";
  if (container_name !== undefined) return "a container_name; remove that";
  if (/^(?:host$|service:|container:)/.test(mode)) return `a shared network_mode; ${useProxy}`;
  // Docker chooses a free port for 0, and from a range.
  if (ports.some(({ published }) => /^[1-9]\d*$/.test(String(published)))) {
    return `a fixed host port; ${useProxy}, and publish the port there`;
  }
  const isFixed = service.mac_address ||
    Object.values(networks).some((it) => it?.ipv4_address || it?.ipv6_address || it?.mac_address);
  if (isFixed) return "a fixed address; remove that, and reach it by its name";
  return findLabelObstacle(service);
}

function findLabelObstacle({ labels, networks = {} }: ServiceConfig): string | undefined {
  const key = labels?.[JOIN_LABEL];
  if (key === undefined) return undefined;
  const keys = Object.keys(networks);
  if (!keys.includes(key) || keys.length < 2) {
    return `this label ${JOIN_LABEL}; it must name one of two or more networks of the service`;
  }
  const { aliases: _, priority = 0, ...others } = networks[key] ?? {};
  // Older releases of Compose attach further networks by their ids, which Docker cannot undo before the start.
  const isFirst = keys.every((it) => it === key || (networks[it]?.priority ?? 0) < priority);
  return isFirst && Object.keys(others).length === 0
    ? undefined
    : `these settings for the network of ${JOIN_LABEL}; give it only aliases, and the highest priority`;
}

function findLateNetwork(
  { config: { networks } }: Project,
  { name, config }: ProjectService,
): LateNetwork | undefined {
  const key = config.labels?.[JOIN_LABEL];
  if (key === undefined || config.networks?.[key] === undefined) return undefined;
  const aliases = [name, ...config.networks[key]?.aliases ?? []];
  return { name: networks?.[key]?.name ?? key, aliases };
}

/**
 * Whether new containers of a service can start beside some that run. Compose passes an anonymous volume on only to a
 * container that replaces its owner.
 */
export function startsFirst(
  { unknownKey, renamedNetworks }: Project,
  { config, containers, replicas, run }: ProjectService,
): boolean {
  return wantsStartFirst(config) && !findStartFirstObstacle(config) && !run && replicas > 0 &&
    unknownKey === undefined && !renamedNetworks.some((key) => key in (config.networks ?? {})) &&
    containers.some((each) => each.status === "running" && each.anonymousVolumes.length === 0);
}

/** Whether a restart switches to new containers. Not if another service refers to the present ones. */
export function restartsFirst(project: Project, service: ProjectService): boolean {
  return startsFirst(project, service) &&
    !project.services.some((other) => listTies(other).includes(service.name));
}

/** Whether a container was being stopped for its successors. Docker completes that stop without its client. */
export function isRetiring({ name }: ServiceContainer): boolean {
  return name.endsWith(RETIRING);
}

/** Whether an interrupted `start-first` has left a service with old and new containers. */
export function hasTwoGenerations(
  project: Project,
  service: ProjectService,
  isOld: (container: ServiceContainer) => boolean,
): boolean {
  const { containers, replicas } = service;
  if (startsFirst(project, service)) {
    return containers.length > replicas || containers.some(isRetiring);
  }
  // The restored files may lack the field.
  const current = containers.filter((it) =>
    it.status === "running" && !isOld(it) && !isRetiring(it)
  );
  return replicas > 0 && current.length >= replicas && containers.some(isOld);
}

/** Plans the steps that leave a service with as many containers as it asks for, none of which `isStale`. */
export function planSwitch(
  project: Project,
  service: ProjectService,
  { isStale, verb }: {
    readonly isStale: (container: ServiceContainer) => boolean;
    readonly verb: "replace" | "restart";
  },
): ProjectStep[] {
  const { name, containers, replicas } = service;
  const running = containers.filter(({ status }) => status === "running");
  const working = running.filter(({ health }) => health !== "unhealthy");
  const serving = working.length > 0 ? working : running;
  const kept = working.filter((each) => !isStale(each) && !isRetiring(each))
    .sort((a, b) => a.createdMs - b.createdMs).slice(0, replicas);
  const listIds = (all: readonly ServiceContainer[], but: readonly ServiceContainer[]) =>
    all.filter((each) => !but.includes(each)).map(({ id }) => id);
  const idle = listIds(containers, serving);
  const late = findLateNetwork(project, service);
  const scale = `--no-recreate --scale=${name}=${serving.length + replicas - kept.length}`;
  return [
    ...idle.length === 0 ? [] : [
      dockerProgram(project, ["stop", ...idle]),
      dockerProgram(project, ["rm", "--force", ...idle]),
    ],
    ...kept.length === replicas ? [] : [
      // With `--no-deps`, some releases of Compose would give the containers another hash.
      upProgram(project, `--no-start ${scale}`, [name]),
      ...late ? [withholdProgram(project, name, late)] : [],
      upProgram(project, `--detach --no-deps ${scale}`, [name, ...listAwaited(project, [service])]),
    ],
    {
      ...switchProgram(
        project,
        name,
        { old: listIds(serving, kept), kept: listIds(kept, []) },
        late,
      ),
      ...wording(verb, `${name} (start-first)`),
    },
  ];
}
