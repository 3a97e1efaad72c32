/**
 * Finds the services of a Compose project that read a file.
 * @module
 */
import { isWithin } from "../../../base/paths.ts";
import { listGranted, type ProjectConfig } from "../../probes/compose/config.ts";
import type { Project, ProjectService } from "../../probes/compose/project.ts";
import { listVariableFiles } from "../../probes/compose/spec.ts";

/** Stands for a changed check that manages no path. */
export const NO_PATH = "";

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
  const mounts = (path: string) => (service: ProjectService) =>
    listMounted(config, service).some(overlaps(path));
  const read = [
    ...spec.paths,
    ...listVariableFiles(spec),
    ...services.flatMap(({ name }) => listEnvFiles(raw, name)),
    ...services.flatMap(({ config }) => config.build?.context ?? []),
  ];
  const isUnknown = (path: string) => !services.some(mounts(path)) && !read.some(overlaps(path));
  return services.filter((service) =>
    !service.run && changed.some((path) => isUnknown(path) || mounts(path)(service))
  ).map(({ name }) => name);
}

/** Whether a service mounts exactly this path, and not a folder above it. */
export function isMountedAlone({ config, services }: Project, path: string): boolean {
  return services.some((service) => listMounted(config, service).includes(path));
}

function listMounted(config: ProjectConfig, { config: service }: ProjectService): string[] {
  return [
    ...(service.volumes ?? []).flatMap(({ type, source }) => type === "bind" ? source! : []),
    ...listGranted(config, service).flatMap(({ file }) => file ?? []),
  ];
}
