/**
 * The job of a `FolderThread`: to compare a folder with a list.
 * @module
 */
import { HostError, WireError } from "../../base/errors.ts";
import type { FolderFindings } from "../../checks/content_access.ts";
import { listFilePieces, PIECE_BYTES } from "../../model/content.ts";
import type { FolderReader } from "../../runtime/folders.ts";
import {
  compareFolder,
  type EqualFiles,
  type FolderDifferences,
  type WantedFolder,
} from "./compare.ts";

/** Findings name this many paths. */
const LINES_MAX = 500;
/** The equal files are remembered only if at most this many are not among them. */
const EXCEPTIONS_MAX = 200;

/** What a thread is to do. */
export interface FolderJob {
  readonly wanted: WantedFolder;
  /** As the last job with this folder and list has returned them. */
  readonly equalFiles?: EqualFiles | undefined;
  /** In Unix milliseconds. */
  readonly nowMs: number;
}

/** How the folder differs. */
export interface FolderJobResult extends FolderFindings {
  readonly equalFiles?: EqualFiles;
  /** With `deletes`: the folders that were listed. */
  readonly listed?: readonly string[];
}

/** What a job needs of its thread. */
export interface FolderJobHost {
  readonly reader: FolderReader;
  /** As in `CompareOptions`. */
  readonly proceed: () => void;
}

/** Runs a job. Raises `HostError`. */
export function runFolderJob(job: FolderJob, host: FolderJobHost): FolderJobResult {
  const found = findDifferences(job, host);
  return { ...summarize(found), ...(job.wanted.deletes && { listed: found.listed }) };
}

/** Compares the folder of a job. Raises `HostError`. */
export function findDifferences(
  { wanted, ...known }: FolderJob,
  host: FolderJobHost,
): FolderDifferences {
  try {
    return compareFolder(wanted, { ...host, ...known });
  } catch (cause) {
    throw cause instanceof WireError ? new HostError(cause.message, { cause }) : cause;
  }
}

/** The differences in short. */
export function summarize(found: FolderDifferences): FolderJobResult {
  const { entries, inTheWay, extra, obstacles: [obstacle], equalFiles } = found;
  const written = new Set(entries.map(({ entry }) => entry.path));
  const removed = [...inTheWay.filter(({ path }) => !written.has(path)), ...extra];
  const show = (path: string, isDirectory: boolean) => (path || ".") + (isDirectory ? "/" : "");
  const lines = [
    ...entries.slice(0, LINES_MAX).map(({ entry, old, what }) => ({
      step: old ? "change" as const : "add" as const,
      path: show(entry.path, entry.type === "directory"),
      what,
    })),
    ...removed.slice(0, LINES_MAX).map(({ path, isDirectory }) => (
      { step: "remove" as const, path: show(path, isDirectory), what: "" }
    )),
  ];
  const files = entries.flatMap(({ entry, old }) => entry.type === "file" ? { entry, old } : []);
  const changed = entries.filter(({ old }) => old !== undefined).length;
  return {
    counts: { add: entries.length - changed, change: changed, remove: removed.length },
    lines,
    obstacle,
    pieces: [...new Set(files.flatMap(({ entry }) => listFilePieces(entry)))],
    partlyThere: files.filter(({ entry, old }) => entry.size > PIECE_BYTES && old?.type === "file")
      .map(({ entry }) => entry),
    ...(equalFiles.except.length <= EXCEPTIONS_MAX && { equalFiles }),
  };
}
