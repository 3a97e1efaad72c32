/**
 * The order that a daemon gives the helper process which writes a folder.
 * @module
 */
import { concat } from "@std/bytes";
import { HostError } from "../../base/errors.ts";
import { countSteps, DONE, listPaths } from "../../checks/folder_text.ts";
import { digestOfPiece, PIECE_BYTES } from "../../model/content.ts";
import type { FolderReader, OpenDirectory } from "../../runtime/folders.ts";
import { useOnce } from "../../base/disposal.ts";
import type { EqualFiles, WantedFolder } from "./compare.ts";
import { listMountPoints } from "./destination.ts";
import { installFolder } from "./install.ts";
import { findDifferences, summarize } from "./jobs.ts";

/** One line of JSON. After an upgrade, the program that reads it is newer than the daemon. */
export interface WriteOrder extends Omit<WantedFolder, "list" | "mountPoints"> {
  /** The directory of the pieces. */
  readonly store: string;
  /** The pieces of the list. */
  readonly parts: readonly string[];
  /** What the daemon has found, so that these files are not read again. */
  readonly equalFiles?: EqualFiles | undefined;
}

/** Carries out an order, which the mount table follows. Returns what was done. Raises `HostError`. */
export function carryOutWriteOrder(
  input: string,
  reader: FolderReader,
  root: OpenDirectory,
): string {
  const end = input.indexOf("\n");
  const { store, parts, equalFiles, ...order }: WriteOrder = JSON.parse(input.slice(0, end));
  const readPiece = (digest: string, buffer: Uint8Array) => {
    if (reader.status(`${store}/${digest}`) === undefined) {
      throw new HostError("the folder has changed since its pieces were pulled: try again");
    }
    return useOnce(reader.open(`${store}/${digest}`), (file) => file.readAt(0, buffer));
  };
  const buffer = new Uint8Array(PIECE_BYTES);
  const list = concat(parts.map((digest) => {
    const part = readPiece(digest, buffer).slice();
    if (digestOfPiece(part) === digest) return part;
    throw new HostError("a piece in the store of this node is damaged; try again");
  }));
  const mountPoints = order.deletes ? listMountPoints(input.slice(end + 1), order.path) : [];
  const wanted = { ...order, list, mountPoints };
  const found = findDifferences({ wanted, equalFiles, nowMs: 0 }, { reader, proceed() {} });
  const result = summarize(found);
  if (result.obstacle !== undefined) throw new HostError(result.obstacle);
  if (result.lines.length > 0) installFolder(wanted, found, { root, readPiece });
  return `${listPaths(result, DONE)}${countSteps(result, DONE) || "unchanged"}\n`;
}
