/**
 * Refuses a Compose project that was started with other files or in another directory than its check names. A repair
 * would replace its containers, for example by some with an empty folder for their data.
 * @module
 */
import { resolve } from "@std/path";
import { HostError } from "../../../base/errors.ts";
import type { ProbeContext } from "../../probe_context.ts";
import type { ComposeContainer } from "./containers.ts";
import { findFolder, listVariableFiles, type ProjectSpec } from "./spec.ts";

/** The paths at which something exists. Rejects with `HostError`. */
export async function listExisting(
  paths: readonly string[],
  context: ProbeContext,
): Promise<string[]> {
  const found = await Promise.all(paths.map((path) => context.host.fileStatus(path, context)));
  return paths.filter((_, index) => found[index] !== undefined);
}

/**
 * Rejects with `HostError` if containers come from a path that the check omits. An env file or a directory that no
 * longer exists counts only for the containers in `unexplained`: those that differ from the files for an unknown reason.
 */
export async function refuseOtherOrigin(
  spec: ProjectSpec,
  { containers, unexplained }: Record<"containers" | "unexplained", readonly ComposeContainer[]>,
  context: ProbeContext,
): Promise<void> {
  const refuse = (text: string) =>
    new HostError(`containers of the project ${containers[0]!.project} ${text}`);
  const file = await findOther(containers.flatMap(({ files }) => files), spec.paths, context);
  if (file !== undefined) {
    throw refuse(
      `come from ${file}, which "path" omits; ` +
        'add that file or remove it, or choose another name with "project"',
    );
  }
  for (
    const [field, words, own, list] of [
      ["env_file", "with the env file", listVariableFiles(spec), "envFiles"],
      ["project_directory", "in the directory", [findFolder(spec)], "folder"],
    ] as const
  ) {
    const listOthers = (some: readonly ComposeContainer[]) =>
      some.flatMap((each) => each[list] ?? [])
        .filter((path) => !own.some((it) => resolve("/", it) === path));
    const lost = listOthers(unexplained);
    const existing = await listExisting(lost, context);
    const other = await findOther(listOthers(containers), own, context) ??
      lost.find((path) => !existing.includes(path));
    if (other === undefined) continue;
    throw refuse(
      `were started ${words} ${other}; name it in "${field}", ` +
        'or run "docker compose down" if they are to start without it',
    );
  }
}

/** The first of the `used` paths that exists, and is none of the check's `own`, even through a link. */
async function findOther(
  used: readonly string[],
  own: readonly string[],
  context: ProbeContext,
): Promise<string | undefined> {
  const others = await listExisting([...new Set(used).difference(new Set(own))], context);
  if (others.length === 0) return undefined;
  const follow = (paths: readonly string[]) =>
    Promise.all(paths.map((path) => context.host.realPath(path, context)));
  const real = await follow(await listExisting(own, context));
  return others[(await follow(others)).findIndex((path) => !real.includes(path))];
}
