/**
 * The repair of `directory_equals`. The daemon itself writes the files, since a shell cannot keep a link
 * that appears meanwhile from leading it out of the folder.
 * @module
 */
import { printable } from "../../base/printable.ts";
import { readContentName } from "../../model/content.ts";
import { readFields } from "../check_type.ts";
import { quoteWord } from "../command_line.ts";
import { type FolderFindings, type FolderStep, requireContents } from "../content_access.ts";
import { refuseDeletion } from "../system_folders.ts";
import { DIRECTORY_FIELDS, readFolderRequest } from "../types/directory_equals.ts";
import { RepairRefusal, type RepairType } from "./repair.ts";

const DONE: Readonly<Record<FolderStep, string>> = {
  add: "added",
  change: "changed",
  remove: "removed",
};

/** The repair of `directory_equals`. A policy names it as a `gcheck copy` of a folder. */
export const DIRECTORY_REPAIR: RepairType = {
  type: "directory_equals",
  countsAsCommand: true,
  detach: "allowed",
  problems({ path, delete: deletes }) {
    const message = deletes && typeof path === "string" &&
      refuseDeletion(path.replace(/(?<=.)\/+$/, ""));
    return message ? [{ field: "delete", message: `is refused: ${message}` }] : [];
  },
  lines(fields) {
    const content = readContentName(fields.content);
    if (content === undefined) return undefined;
    const { path, exclude = [], delete: deletes, owner, group } = readFields(
      DIRECTORY_FIELDS,
      fields,
    );
    const words = [
      ...deletes ? ["-delete"] : [],
      ...exclude.map((pattern) => `-exclude=${pattern}`),
      ...owner === undefined ? [] : [`-owner=${owner}`],
      ...group === undefined ? [] : [`-group=${group}`],
      path,
    ];
    return [`folder:${content.list} copy ${words.map(quoteWord).join(" ")}`];
  },
  subject: ({ path }) => String(path),
  owes: ({ content = "" }) => ({ wanted: JSON.stringify(content), done: "was written" }),
  async plan(fields, context) {
    const request = await readFolderRequest(readFields(DIRECTORY_FIELDS, fields), context);
    if (typeof request === "string") throw new RepairRefusal(request);
    const contents = requireContents(context);
    const found = await contents.compareFolder(request, context.signal);
    if (found.obstacle !== undefined) throw new RepairRefusal(found.obstacle);
    if (found.lines.length === 0) return { steps: [] };
    const perform = async (signal: AbortSignal) => {
      const done = await contents.installFolder(request, signal);
      return `${listPaths(done, DONE)}${countSteps(done, DONE) || "unchanged"}\n`;
    };
    return {
      steps: [{ words: `${countSteps(found)} in ${request.path}`, command: [], perform }],
      details: listPaths(found),
      prepare: (signal) => contents.pullFolder(request, signal),
    };
  },
};

/** Such as `add 2, remove 1`. */
function countSteps({ counts }: FolderFindings, words?: typeof DONE): string {
  return Object.entries(counts).filter(([, count]) => count > 0)
    .map(([step, count]) => `${words?.[step as FolderStep] ?? step} ${count}`).join(", ");
}

/** A line for each path, as far as an action's output has room. */
function listPaths({ lines, counts }: FolderFindings, words?: typeof DONE): string {
  let room = 48 * 1024;
  const shown = lines
    .map(({ step, path, what }) =>
      printable(`${words?.[step] ?? step} ${path}${what && ` (${what})`}`)
    )
    .filter((line) => (room -= new TextEncoder().encode(line).length + 1) > 0);
  const more = counts.add + counts.change + counts.remove - shown.length;
  return [...shown, ...more > 0 ? [`and ${more} more`] : []].map((line) => `${line}\n`).join("");
}
