/**
 * The repair of `compose`, for drift and for files that no check of the role manages. `runner/change/projects.ts`
 * takes the same steps when managed files change.
 * @module
 */
import { toContainerWorkload } from "../../probes/workloads/docker.ts";
import { isRetiring } from "../../repairs/compose/start_first.ts";
import { literalPath } from "../../../base/paths.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { FieldValues } from "../../check_type.ts";
import type { NameClash } from "../../probes/compose/name_clash.ts";
import { findFolder, listVariableFiles, type ProjectSpec } from "../../probes/compose/spec.ts";
import { needsWholeUp, type Project, type UnreadProject } from "../../probes/compose/project.ts";
import { describeIgnoredPull } from "../../probes/compose/pull_policy.ts";
import { planAbort, planProject, planStop } from "../../repairs/compose/plan.ts";
import { awaitProgram, formatValidation } from "../../repairs/compose/programs.ts";
import { describeRisks } from "../../repairs/compose/risks.ts";
import { type RepairPlan, type RepairTraits } from "../../repairs/repair.ts";

/** The wait after a start, so that the recheck sees a container that ends at once. */
const SETTLE_SECONDS = 3;

/** Reads the fields of a check, which may have variables. */
export function readSpec(fields: FieldValues): ProjectSpec {
  const list = (value: FieldValue | undefined) => [value ?? []].flat().map(String);
  return {
    paths: list(fields.path).map(literalPath),
    profiles: list(fields.profiles),
    name: fields.project === undefined ? undefined : String(fields.project),
    restarting: list(fields.allow_restarts),
    mayRun: fields.running !== false,
    envFiles: list(fields.env_file).length > 0 ? list(fields.env_file).map(literalPath) : undefined,
    folder: list(fields.project_directory).map(literalPath)[0],
  };
}

/** Names a project without reading its files: `compose /srv/shop/compose.yaml`. */
export function nameProject({ name, paths }: ProjectSpec): string {
  return `compose ${name ?? paths[0]}`;
}

/** The traits of the repair. */
export const COMPOSE_REPAIR: RepairTraits = {
  // It may pull images, and wait for a migration.
  defaults: { action_timeout: "15m" },
  subject: (fields) => nameProject(readSpec(fields)),
  manages: () => undefined,
  service(fields) {
    const project = readSpec(fields);
    return {
      name: nameProject(project),
      validate: formatValidation(project),
      mayRun: project.mayRun,
      mustRun: project.mayRun,
      allowsRestarts: false,
      project,
    };
  },
  listWorkloads(seen) {
    const { project } = seen as SeenProject;
    return project.config &&
      project.services.flatMap(({ run, containers }) => run ? [] : containers)
        .filter((each) => each.status !== "created" && !isRetiring(each))
        .map((each) => toContainerWorkload(each));
  },
  listOwnFiles(fields) {
    const spec = readSpec(fields);
    return [...spec.paths, ...listVariableFiles(spec)];
  },
  async listMountedFiles(fields, read) {
    const { listMounts } = await import("./mounts.ts"); // It loads the YAML parser.
    const spec = readSpec(fields);
    return spec.paths.flatMap((path) => listMounts(read(path), findFolder(spec)));
  },
  async listFileMistakes(fields, read) {
    const { listServices } = await import("./mounts.ts");
    const { paths, mayRun } = readSpec(fields);
    const services = mayRun ? listServices(paths.map(read)) : [];
    return services.flatMap(([name, service]) => describeIgnoredPull(name, service) ?? []);
  },
  listOmittedFiles(fields) {
    const { paths } = readSpec(fields);
    const base = /^(.*\/(?:docker-)?compose)\.ya?ml$/.exec(paths[0] ?? "")?.[1];
    const overrides = base ? [`${base}.override.yaml`, `${base}.override.yml`] : [];
    return overrides.filter((path) => !paths.includes(path));
  },
};

/** What the probe keeps for the repair. */
export interface SeenProject {
  readonly project: Project | UnreadProject;
  readonly clash: NameClash | undefined;
}

/** Plans the repair. */
export function planRepair({ project, clash }: SeenProject): RepairPlan {
  if (project.config === undefined) return planWithoutFiles(project);
  if (!project.spec.mayRun) return { operations: planStop(project) };
  // The drift of a service that has already joined is repaired all the same.
  const guest = project.services.find(({ name }) => name === clash?.service);
  if (clash && guest?.containers.length === 0) return { operations: [], whyIdle: clash.reason };
  const { preparations, changes } = planProject(project, "drift");
  const failed = project.services.find(({ run }) => run === "failed");
  if (changes.length > 0) {
    const containers = project.services.flatMap((service) => service.containers);
    const risks = needsWholeUp(project)
      ? describeRisks(project.config, containers, project.renamedNetworks).trim()
      : "";
    const operations = [...preparations, ...changes, awaitProgram(project, SETTLE_SECONDS)];
    return {
      operations,
      afterTimeout: planAbort(project, changes),
      ...risks && { details: risks },
    };
  }
  if (failed === undefined) return { operations: [] };
  const whyIdle = `the one-shot service ${failed.name} runs again only when the files change; ` +
    'to repeat it, run "docker compose up -d"';
  return { operations: [], whyIdle };
}

/** In a dry run, an earlier repair may write the missing file. */
function planWithoutFiles({ missing }: UnreadProject): RepairPlan {
  if (missing === undefined) return { operations: [] };
  const lacks = [{ kind: "path", name: missing, refusal: `${missing} does not exist` } as const];
  return { operations: [{ kind: "run", command: ["false"], words: "bring it up", lacks }] };
}
