/**
 * Says in a dry run what a Compose project would do after the repair of one of its files. Compose reads the new
 * content from a pipe, and nothing is pulled or started.
 * @module
 */
import { Buffer } from "node:buffer";
import type { Verb } from "../../../model/change_groups.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type ComposeDraft, nameImage, readConfig } from "../../probes/compose/config.ts";
import { findNameClash } from "../../probes/compose/name_clash.ts";
import { listExisting } from "../../probes/compose/origin.ts";
import { listVariableFiles, type ProjectSpec } from "../../probes/compose/spec.ts";
import {
  isOutdated,
  matchesFiles,
  type Project,
  readProject,
  rememberProject,
  type UnreadProject,
} from "../../probes/compose/project.ts";
import { planProject, planRestart, withRestarting } from "../../repairs/compose/plan.ts";
import {
  isMountedAlone,
  listEnvFiles,
  listReaders,
  NO_PATH,
} from "../../repairs/compose/readers.ts";
import {
  describeRisks,
  findGapRefusal,
  findResourceRefusal,
  findStartFirstRefusal,
} from "../../repairs/compose/risks.ts";
import { isRunning } from "../../repairs/compose/services.ts";
import { type RepairPlan, RepairRefusal } from "../../repairs/repair.ts";

const MOUNT_NOTE = " (a container that mounts this file alone keeps the old one, so the action " +
  "cannot reload it; mount its folder to avoid the restart)";

/** The repair of a check that a project subscribes to. */
export interface ProjectCause {
  readonly check: string;
  /** Set if it restores an earlier file, which is never refused. */
  readonly isRollback?: boolean;
  /** Set if it is a single file with an action, whose author may expect no restart. */
  readonly isReloaded?: boolean;
  readonly verb: Verb;
  /** The path that the check manages. */
  readonly path: string | undefined;
  readonly plan: RepairPlan | undefined;
}

/**
 * Such as `: create cache, replace web`, to follow the name of the project. Rejects with `HostError`, and with
 * `RepairRefusal` if the new file cannot work.
 */
export async function forecastProject(
  spec: ProjectSpec,
  { verb, path = NO_PATH, plan, isRollback, isReloaded }: ProjectCause,
  context: ProbeContext,
): Promise<string> {
  const isRead = [...spec.paths, ...listVariableFiles(spec)].includes(path);
  const draft = isRead ? findDraft(path, plan) : undefined;
  const project = await readAsChange(spec, context, draft);
  const raw = await readConfig(spec, context, { draft, isRaw: true });
  const refusal = draft && !isRollback && project.config &&
    (findStartFirstRefusal(project.config) ?? findResourceRefusal(project, raw) ??
      (await findNameClash(project.config, context))?.reason);
  if (refusal) throw new RepairRefusal(refusal);
  if (project.config === undefined) {
    // An env file may still be missing, so only the names of the services are known.
    if (draft === undefined || !spec.paths.includes(path)) return "";
    if (raw === undefined) {
      // Another file of a new project may be written by the same change.
      const others = spec.paths.filter((each) => each !== path);
      const areAllThere = (await listExisting(others, context)).length === others.length;
      return areAllThere ? " (warning: Compose rejects it with the present files)" : "";
    }
    const present = new Set(project.containers.map(({ service }) => service));
    const wanted = Object.keys(raw.services).filter((name) => !raw.services[name]!.profiles);
    return join([
      phrase("create", wanted.filter((name) => !present.has(name))),
      phrase("remove", [...present].filter((name) => !(name in raw.services))),
    ]) + describeRisks(raw, project.containers);
  }
  if (draft === undefined && spec.paths.includes(path)) return "";
  const users = Object.keys(project.config.services)
    .filter((name) => listEnvFiles(raw, name).includes(path));
  const changed = withBuilds(withOutdated(project, users));
  const { preparations = [], changes = [], renewed = [] } = draft || users.length > 0
    ? planProject(changed, "change")
    : {};
  const isKept = (name: string) =>
    !changed.services.some((it) => it.name === name && it.containers.some(isOutdated));
  const readers = verb === "restart" ? listReaders(project, [path], raw).filter(isKept) : [];
  const restarted = withRestarting(project, readers).filter(isRunning);
  const gap = !isRollback && findGapRefusal(project, [...renewed, ...restarted]);
  if (gap) throw new RepairRefusal(gap);
  const steps = [...preparations, ...changes, ...planRestart(project, readers)];
  const text = join(steps.map(({ words }) => words));
  if (isReloaded && readers.length > 0 && isMountedAlone(project, path)) return text + MOUNT_NOTE;
  if (draft === undefined) return text;
  const containers = project.services.flatMap((service) => service.containers);
  return text
    ? text + describeRisks(project.config, containers, project.renamedNetworks)
    : ", which changes no container";
}

/**
 * Reads a project as its change will. That first runs the project's check, which remembers a project that was started
 * by hand. Only that memory shows what the new file changes, such as a network.
 */
async function readAsChange(
  spec: ProjectSpec,
  context: ProbeContext,
  draft: ComposeDraft | undefined,
): Promise<Project | UnreadProject> {
  const project = await readProject(spec, context, draft);
  const isAdopted = draft && context.memory && project.config && project.isApplied === undefined &&
    project.services.some(({ containers }) => containers.length > 0);
  if (!isAdopted) return project;
  const present = await readProject(spec, context);
  if (present.config === undefined || !matchesFiles(present)) return project;
  await rememberProject(present, context);
  return await readProject(spec, context, draft);
}

/** The project after a change of the env file of some services. */
function withOutdated(project: Project, names: readonly string[]): Project {
  if (names.length === 0) return project;
  const services = project.services.map((service) => ({
    ...service,
    containers: service.containers.map((each) =>
      names.includes(service.name) ? { ...each, difference: "outdated" as const } : each
    ),
  }));
  return { ...project, services, isApplied: false };
}

/** The project after builds that change each of their images. */
function withBuilds(project: Project): Project {
  const { config } = project;
  const built = project.services.filter((it) => it.config.build)
    .map(({ name }) => nameImage(config, name));
  const services = project.services.map((service) =>
    built.includes(nameImage(config, service.name))
      ? { ...service, containers: service.containers.map((it) => ({ ...it, hasMovedTag: true })) }
      : service
  );
  return { ...project, services };
}

function findDraft(path: string, plan: RepairPlan | undefined): ComposeDraft | undefined {
  const write = plan?.operations.find((each) => each.kind === "write");
  if (write === undefined || !("base64" in write.content)) return undefined;
  return { path, text: Buffer.from(write.content.base64, "base64").toString() };
}

function phrase(verb: string, services: readonly string[]): string | undefined {
  return services.length > 0 ? `${verb} ${services.join(" and ")}` : undefined;
}

function join(phrases: readonly (string | undefined)[]): string {
  const text = phrases.filter(Boolean).join(", ");
  return text && `: ${text}`;
}
