/**
 * `apply -diff`: names the files in which the folders of two versions of a schedule differ.
 * @module
 */
import { keepSome } from "../../../base/lists.ts";
import { concat } from "@std/bytes";
import { UnreachableError } from "../../../base/errors.ts";
import { checkType } from "../../../checks/registry.ts";
import type { Check } from "../../../model/check.ts";
import { decodeList, type ListEntry, readArtifactName } from "../../../model/artifact.ts";
import { withoutMemberValues } from "../../../model/member_values.ts";
import { differenceBlock } from "../../../status/text/differences.ts";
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
  for (const check of after.filter(({ type }) => checkType(type)?.source === "folder")) {
    const old = before.find(({ name, type }) => name === check.name && type === check.type);
    const [from, to] = [old, check].map((each) => readArtifactName(each?.fields.content)?.list);
    if (from === to) continue;
    const head = `folder ${withoutMemberValues(String(check.fields.path))} of check ${check.name}:`;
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

/** A line for each path that differs, such as `~ index.html (content)`, in the order of the paths. */
export function compareLists(before: readonly ListEntry[], after: readonly ListEntry[]): string[] {
  const [from, to] = [before, after].map((list) => new Map(list.map((one) => [one.path, one])));
  return [...new Set([...from!.keys(), ...to!.keys()])].sort().flatMap((path) => {
    const old = from!.get(path);
    const entry = to!.get(path);
    const name = (path || ".") + ((entry ?? old)!.type === "directory" ? "/" : "");
    if (!old || !entry) return path === "" ? [] : `${old ? "-" : "+"} ${name}`;
    const changes = listChanges(old, entry);
    return changes.length === 0 ? [] : `~ ${name} (${changes.join(", ")})`;
  });
}

function listChanges(old: ListEntry, entry: ListEntry): string[] {
  if (old.type !== entry.type) return [`${old.type} to ${entry.type}`];
  const modeOf = (each: ListEntry) => "mode" in each && each.mode.toString(8);
  return [
    "digests" in old && "digests" in entry && old.digests.join() !== entry.digests.join() &&
    "content",
    "target" in old && "target" in entry && old.target !== entry.target && `to ${entry.target}`,
    modeOf(old) !== modeOf(entry) && `mode ${modeOf(old)} to ${modeOf(entry)}`,
  ].filter((change) => change !== false);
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
