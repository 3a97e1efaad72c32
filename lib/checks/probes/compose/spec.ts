/**
 * How a check names a Compose project, and the arguments that select it.
 * @module
 */
import { dirname } from "@std/path";
import { quoteWord } from "../../../base/quote.ts";

/** A Compose project, as its check names it. A change stores it. */
export interface ProjectSpec {
  /** Its Compose files. */
  readonly paths: readonly string[];
  readonly profiles: readonly string[];
  /** Set if it has another name than Compose would choose. */
  readonly name?: string | undefined;
  /** The services that exit and are restarted by design. */
  readonly restarting: readonly string[];
  /** False if the check wants its containers stopped. */
  readonly mayRun: boolean;
  /** Set if other files than `.env` have its variables. */
  readonly envFiles?: readonly string[] | undefined;
  /** Set if its folder is not that of its first file. */
  readonly folder?: string | undefined;
}

/** The folder of a project. */
export function findFolder({ paths, folder }: ProjectSpec): string {
  return folder ?? dirname(paths[0]!);
}

/** The files from which Compose takes the variables of a project. */
export function listVariableFiles(spec: ProjectSpec): readonly string[] {
  return spec.envFiles ?? [`${findFolder(spec)}/.env`];
}

/** The arguments of `docker` that select a project. */
export function selectProject(spec: ProjectSpec): string[] {
  const { paths, profiles, name, envFiles = [], folder } = spec;
  return [
    "compose",
    ...paths.map((path) => `--file=${path}`),
    ...profiles.map((profile) => `--profile=${profile}`),
    ...name === undefined ? [] : [`--project-name=${name}`],
    ...envFiles.map((path) => `--env-file=${path}`),
    ...folder === undefined ? [] : [`--project-directory=${folder}`],
  ];
}

/** The command that stands for a project's check in a policy, in the audit log and in advice. */
export function formatConfigCommand(spec: ProjectSpec): string {
  return ["docker", ...selectProject(spec), "config"].map(quoteWord).join(" ");
}

/** The command that removes the containers of a project, and keeps its volumes. A name makes its files needless. */
export function formatDownCommand(spec: ProjectSpec): string {
  const project = spec.name === undefined ? selectProject(spec) : ["compose", "-p", spec.name];
  return ["docker", ...project, "down"].map(quoteWord).join(" ");
}
