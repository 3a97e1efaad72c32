/**
 * The repair of `directory_equals`. A helper process writes the files, since a shell cannot keep a link
 * that appears meanwhile from leading it out of the folder.
 * @module
 */
import { readContentName } from "../../model/content.ts";
import { readFields } from "../check_type.ts";
import { quoteWord } from "../../base/quote.ts";
import { requireContents } from "../content_access.ts";
import { PATH } from "../kinds.ts";
import { refuseDeletion } from "../system_folders.ts";
import { DIRECTORY_FIELDS, readFolderRequest } from "../folder_fields.ts";
import { findPlace } from "./places.ts";
import { RepairRefusal, type RepairType } from "./repair.ts";
import { countSteps, listPaths } from "../folder_text.ts";

/** The mount table is read only now, since a drain may have taken long. */
const WRITE = { name: "folder", text: `cat - /proc/self/mountinfo <&6 | "$@"` };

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
  writes: ({ path }) => ({ path: PATH.read(path!), isFolder: true }),
  owes: ({ content = "" }) => ({ wanted: JSON.stringify(content), done: "was written" }),
  async plan(fields, context) {
    await findPlace(PATH.read(fields.path!), context);
    const request = await readFolderRequest(readFields(DIRECTORY_FIELDS, fields), context);
    if (typeof request === "string") throw new RepairRefusal(request);
    const contents = requireContents(context);
    const found = await contents.compareFolder(request, context.signal);
    if (found.obstacle !== undefined) throw new RepairRefusal(found.obstacle);
    if (found.lines.length === 0) return { steps: [] };
    const { command, order } = await contents.orderWriting(request, context.signal);
    return {
      steps: [{ words: `${countSteps(found)} in ${request.path}`, command, script: WRITE }],
      inputs: { 6: order },
      details: listPaths(found),
      prepare: (signal) => contents.pullFolder(request, found, signal),
    };
  },
};
