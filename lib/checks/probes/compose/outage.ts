/**
 * Tells an outage of a Compose project from a mere difference to its files.
 * @module
 */
import { describeState } from "./faults.ts";
import type { Project, UnreadProject } from "./project.ts";

/** Whether a service that must keep running lacks a container, or has one that does no work. */
export function isProjectDown(project: Project | UnreadProject): boolean {
  const { spec } = project;
  if (!spec.mayRun) return false;
  if (project.config === undefined) {
    return !project.containers.some(({ status }) => status === "running");
  }
  return project.services.some((service) => {
    const { run, containers, replicas } = service;
    return run === undefined &&
      (containers.length < replicas || containers.some((it) => describeState(it, service, spec)));
  });
}
