/**
 * Says what is wrong with the services of a Compose project.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import { describeIgnoredPull } from "./pull_policy.ts";
import { describeDifference } from "./resources.ts";
import type { ProjectSpec } from "./spec.ts";
import { isOutdated, type Project, type ProjectService, type ServiceContainer } from "./project.ts";

/** One clause for each service that does not run as its files say, such as `web is unhealthy`. */
export function listFaults(project: Project): string[] {
  const orphans = new Set(project.orphans.map(({ service }) => service));
  return [
    ...project.services.flatMap((service) => {
      const fault = findFault(service, project);
      return fault === undefined ? [] : `${service.name} ${fault}`;
    }),
    ...orphans.values().map((name) => `${name} has left the file, but still has a container`),
  ];
}

function findFault(service: ProjectService, { spec, isApplied }: Project): string | undefined {
  const { containers, replicas, run } = service;
  const lost = containers.find(({ lostNetwork }) => lostNetwork !== undefined)?.lostNetwork;
  if (lost !== undefined && !run) return describeLoss(lost);
  if (containers.some(isOutdated) && !(run && isApplied)) return "has an outdated configuration";
  if (run === "pending") return "has not run";
  if (run === "running") return "is still running";
  if (run === "failed") return describeEnd(containers.find(({ exitCode }) => exitCode !== 0)!);
  if (run === "done") return undefined;
  if (containers.length === 0 && replicas > 0) return "has no container";
  if (containers.length !== replicas) {
    return `has ${containers.length} containers, expected ${replicas}`;
  }
  return containers.values().map((each) => describeState(each, service, spec)).find(Boolean);
}

function describeLoss(network: string): string {
  return `is not in the network ${network}`;
}

function describeEnd({ exitCode }: ServiceContainer): string {
  return `ended with exit ${exitCode}`;
}

/** Why the container of a lasting service does no work; `undefined` if it does. */
export function describeState(
  container: ServiceContainer,
  { hasEndedUnasked }: ProjectService,
  { restarting }: ProjectSpec,
): string | undefined {
  const { service, status, health, exitCode, restarts, isLooping, detachedFrom } = container;
  const { lostNetwork, networks } = container;
  switch (status) {
    case "running":
      if (isLooping) return `is in a crash loop (${restarts} restarts)`;
      // In another network, such as one whose name has changed, it may still work.
      if (lostNetwork !== undefined && networks.size === 0) return describeLoss(lostNetwork);
      if (detachedFrom) return `is cut off from ${detachedFrom}, which has restarted`;
      if (health === "starting") return restarting.includes(service) ? undefined : "is starting";
      return health === "unhealthy" ? "is unhealthy" : undefined;
    case "restarting":
      if (restarting.includes(service) && exitCode === 0) return undefined;
      return `${describeEnd(container)}, and is restarting (${restarts} restarts)`;
    case "exited":
      // It may also be a worker that has only printed its usage.
      return hasEndedUnasked
        ? 'has ended with exit 0 (if it is meant to end, give it restart: "no")'
        : `is stopped (exit ${exitCode})`;
    case "created":
      return "has not started";
    default:
      return `is ${status}`;
  }
}

/** One clause for each part of a project that works, but perhaps not as its files say. No repair acts on these. */
export function listDoubts({ services, resources }: Project): string[] {
  const doubts = services.filter(({ run }) => !run).flatMap(({ name, containers }) => {
    if (containers.some(({ hasMovedTag }) => hasMovedTag)) {
      return `${name} runs another image than its tag names now`;
    }
    if (containers.some(({ lacksVolume }) => lacksVolume)) {
      return `${name} mounts another volume than the file names now`;
    }
    if (containers.some(({ difference }) => difference === "unknown")) {
      return `Compose cannot say whether ${name} has its present configuration`;
    }
    return containers.some(({ difference }) => difference === "doubtful")
      ? `${name} has another hash than Compose computes, although it was brought up with these files`
      : [];
  });
  const differing = resources.filter(({ differing }) => differing.length > 0);
  return [...doubts, ...differing.map(describeDifference)];
}

/** One clause for each service whose `pull_policy` no repair follows. */
export function listIgnoredPulls({ services }: Project): string[] {
  return services.flatMap(({ name, config }) => describeIgnoredPull(name, config) ?? []);
}

/** One clause for each profile of the check that activates nothing. Compose accepts any name. */
export function listUnknownProfiles({ spec, services }: Project): string[] {
  const known = ["*", ...services.flatMap(({ config }) => config.profiles ?? [])];
  return spec.profiles.filter((name) => !known.includes(name))
    .map((name) => `no service has the profile ${quote(name)}`);
}

/** The services that have a container which is not stopped. */
export function listRunning({ services, orphans }: Project): string[] {
  const running = [...services.flatMap(({ containers }) => containers), ...orphans]
    .filter(({ status }) => ["running", "restarting", "paused"].includes(status));
  return [...new Set(running.map(({ service }) => service))];
}
