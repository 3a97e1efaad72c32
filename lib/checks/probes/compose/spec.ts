/**
 * How a check names a Compose project, and the arguments that select it.
 * @module
 */
import { dirname } from "@std/path";
import { quoteWord } from "../../../base/quote.ts";

/** A Compose project, as its check names it. A change stores it. */
export interface ProjectSpec {
  /** Its Compose files. The folder of the first one is the project's. */
  readonly paths: readonly string[];
  readonly profiles: readonly string[];
  /** Set if it has another name than Compose would choose. */
  readonly name?: string | undefined;
  /** The services that exit and are restarted by design. */
  readonly restarting: readonly string[];
  /** False if the check wants its containers stopped. */
  readonly mayRun: boolean;
}

/** The folder of a project. */
export function findFolder({ paths }: ProjectSpec): string {
  return dirname(paths[0]!);
}

/** The arguments of `docker` that select a project. */
export function selectProject({ paths, profiles, name }: ProjectSpec): string[] {
  return [
    "compose",
    ...paths.map((path) => `--file=${path}`),
    ...profiles.map((profile) => `--profile=${profile}`),
    ...name === undefined ? [] : [`--project-name=${name}`],
  ];
}

/** The command that stands for a project's check in a policy, in the audit log and in advice. */
export function formatConfigCommand(spec: ProjectSpec): string {
  return ["docker", ...selectProject(spec), "config"].map(quoteWord).join(" ");
}
