/**
 * Reads a folder order in the format of release 0.5.0. During an upgrade, a running 0.5.0 daemon may send
 * such an order to the newly installed program.
 * @module
 */
import { concat } from "@std/bytes";
import { useOnce } from "../../base/disposal.ts";
import { HostError } from "../../base/errors.ts";
import { countSteps, DONE, listPaths } from "../../checks/probes/folder_text.ts";
import { PIECE_BYTES } from "../../model/content.ts";
import type { FolderReader } from "../../runtime/folders.ts";
import type { WriterOrder } from "../../writer/operations.ts";
import type { WantedFolder } from "./compare.ts";
import { listMountPoints } from "./destination.ts";
import { runFolderJob } from "./jobs.ts";

/** The first line of the input, in JSON. The mount table follows it. */
interface FolderOrder extends Omit<WantedFolder, "list" | "spared"> {
  /** The directory of the pieces. */
  readonly store: string;
  /** The pieces of the list. */
  readonly parts: readonly string[];
}

/** Compares the folder of such an order, and returns what the writer is to do. Raises `HostError`. */
export function translateFolderOrder(input: string, reader: FolderReader): WriterOrder {
  const end = input.indexOf("\n");
  const { store, parts, ...order }: FolderOrder = JSON.parse(input.slice(0, end));
  const { path, owner: { userId, groupId }, keepsTop, deletes } = order;
  const list = concat(
    parts.map((digest) =>
      useOnce(
        reader.open(`${store}/${digest}`),
        (file) => file.readAt(0, new Uint8Array(PIECE_BYTES)),
      )
    ),
  );
  const spared = deletes ? listMountPoints(input.slice(end + 1), path) : [];
  const job = { wanted: { ...order, list, spared }, isRepaired: true, nowMs: 0 };
  const found = runFolderJob(job, { reader, proceed() {} });
  if (found.obstacle !== undefined) throw new HostError(found.obstacle);
  if (found.changes === undefined) return { steps: [{ kind: "print", line: "unchanged" }] };
  const set = { owner: userId?.toString(), group: groupId?.toString() };
  const report = listPaths(found, DONE) + countSteps(found, DONE);
  const folder = { path, realPath: path, parts, set, keepsTop, report };
  return { store, steps: [{ kind: "folder", ...found.changes, ...folder }] };
}
