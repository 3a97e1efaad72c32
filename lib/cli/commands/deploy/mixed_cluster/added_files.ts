/**
 * The files that a new version adds to a service. The old version has no check for them, so a rollback
 * must remove them, or the service would go on reading them.
 * @module
 */
import { findManagedPath } from "../../../../checks/repairs/traits.ts";
import type { Check } from "../../../../model/check.ts";
import { joinEntryPath, readContentName } from "../../../../model/content.ts";
import type { Definition } from "../../../../schedules/definition.ts";
import type { Signer } from "../../../signed_submission.ts";
import type { CommandContext } from "../../context.ts";
import { readList } from "../../schedules/folder_differences.ts";
import { dryRunOn } from "../ask_members.ts";
import type { SchedulePreview } from "../preview.ts";

/** The most files of folders that one rollback removes: each is a check of its version. */
export const FOLDER_FILES_MAX = 200;

/** Members that roll back to the same version. */
export interface MemberGroup {
  /** Undefined for members that only the failed version targets. */
  readonly present: Definition | undefined;
  readonly nodes: readonly string[];
}

/** A file that only the new version has. */
export interface AddedFile {
  /** The check that writes it. */
  readonly owner: Check;
  /** The check that it is absent. */
  readonly absence: Check;
  /**
   * The members that did not have the file before. On any other member, the existing file must not be
   * removed.
   */
  readonly lacking: ReadonlySet<string>;
}

/** Finds the files, and asks the members which of them they have. To be called before the first stage. */
export async function findAddedFiles(
  context: CommandContext,
  { plan: { versions, next } }: SchedulePreview,
  { present, nodes }: MemberGroup,
  signer: Signer | undefined,
): Promise<AddedFile[]> {
  const before = present?.checks ?? [];
  const paths: { owner: Check; path: string }[] = [];
  const inFolders: typeof paths = [];
  for (const owner of next.present!.checks.filter(({ isFollowed }) => isFollowed)) {
    const managed = findManagedPath(owner);
    if (managed === undefined || managed.extent === "absence") continue;
    const old = before.find((check) => findManagedPath(check)?.path === managed.path);
    const path = String(owner.fields.path);
    if (managed.extent !== "folder") {
      if (old === undefined && owner.fields.filetype !== "directory") paths.push({ owner, path });
    } else if (old?.fields.delete !== true) {
      const added = await listAddedEntries(context, old, owner);
      inFolders.push(...added.map((entry) => ({ owner, path: joinEntryPath(path, entry) })));
    }
  }
  const files = [...paths, ...inFolders.length > FOLDER_FILES_MAX ? [] : inFolders]
    .map(({ owner, path }, index) => ({ owner, absence: makeAbsence(owner, path, index) }));
  const checks = files.map(({ absence }) => absence);
  const answers = await dryRunOn(context, { checks, nodes, signer });
  const reached = new Set(versions.stage?.nodes);
  return files.map((file) => {
    const lacks = (node: string) =>
      answers.get(node)?.get(file.absence.name)?.outcome.status === "pass";
    // An interrupted roll-out may have written it already.
    const isNew = nodes.every((node) => reached.has(node) || lacks(node));
    return {
      ...file,
      lacking: new Set(nodes.filter((node) => lacks(node) || isNew && reached.has(node))),
    };
  });
}

/** The files and links that are in the source folder of `check`, but not in that of `old`. */
export async function listAddedEntries(
  context: CommandContext,
  old: Check | undefined,
  check: Check,
): Promise<string[]> {
  const from = readContentName(old?.fields.content)?.list;
  const to = readContentName(check.fields.content)?.list;
  if (from === to) return [];
  const known = new Set((await readList(context, from)).map(({ path }) => path));
  // Skip paths with "{{", which a member would expand as a variable.
  return (await readList(context, to))
    .filter(({ type, path }) => type !== "directory" && !known.has(path) && !path.includes("{{"))
    .map(({ path }) => path);
}

/** Makes a check that `path`, which another check manages, is absent. `index` makes its name unique. */
export function makeAbsence(
  { name, templates, actionTimeoutMs }: Check,
  path: string,
  index: number,
): Check {
  return {
    name: `rollback ${index + 1} of ${name}`.slice(0, 60).toWellFormed(),
    type: "file_exists",
    fields: { path, absent: true },
    actionTimeoutMs,
    ...templates?.includes("path") && { templates: ["path"] },
  };
}
