/**
 * `apply -diff`: names the files in which the folders of two versions of a schedule differ.
 * @module
 */
import { keepSome } from "../../../base/lists.ts";
import { concat } from "@std/bytes";
import { UnreachableError } from "../../../base/errors.ts";
import type { Check } from "../../../model/check.ts";
import { decodeList, type ListEntry } from "../../../model/artifact.ts";
import {
  compareLists,
  listChangedFolders,
} from "../../../operations/schedules/folder_difference.ts";
import { differenceBlock } from "../../../model/views/text/differences.ts";
import type { CommandContext } from "../context.ts";
import { repliesTo } from "../daemon_replies.ts";

/** Without `-v`, a folder shows this many paths. */
const PATHS_MAX = 200;

/** The added, changed and removed paths of each folder of `directory_equals`. */
export async function folderDifferences(
  context: CommandContext,
  before: readonly Check[] = [],
  after: readonly Check[] = [],
): Promise<string> {
  let text = "";
  for (const { head, from, to } of listChangedFolders(before, after)) {
    try {
      const lines = compareLists(await readList(context, from), await readList(context, to));
      const max = context.verbose ? Infinity : PATHS_MAX;
      const shown = keepSome(lines, max, { hint: "; -v shows all" });
      text += differenceBlock(head, shown, context.color);
    } catch (error) {
      if (!(error instanceof UnreachableError)) throw error;
      text += differenceBlock(`${head} its files are not known: ${error.message}`, []);
    }
  }
  return text;
}

/** The entries of an artifact, from its local source if there is one, and otherwise from the cluster. */
export async function readList(
  context: CommandContext,
  root: string | undefined,
): Promise<ListEntry[]> {
  if (root === undefined) return [];
  const local = (await context.sourceFiles()).find(root)?.list;
  const replies = local ? [] : await repliesTo(context, { type: "content_list", root });
  const parts = replies.flatMap((reply) => reply.type === "list_part" ? [reply.data] : []);
  return [...decodeList(local ?? concat(parts))];
}
