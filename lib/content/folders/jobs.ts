/**
 * The job of a `FolderThread`: to compare a folder with a list.
 * @module
 */
import { HostError, WireError } from "../../base/errors.ts";
import type { FolderFindings } from "../../checks/content_access.ts";
import { type FileEntry, listFilePieces, PIECE_BYTES } from "../../model/content.ts";
import type { FolderReader } from "../../runtime/folders.ts";
import { compareFolder, type FolderDifferences, type WantedFolder } from "./compare.ts";

/** Findings name this many paths. */
const LINES_MAX = 500;
/** A file that was changed less long ago may change again without a new time. */
const SETTLED_MS = 2_000;

/** What a thread is to do. */
export interface FolderJob {
  readonly wanted: WantedFolder;
  /** The fingerprint that the files had when they were last found equal. */
  readonly equalAt?: string | undefined;
  /** In Unix milliseconds. */
  readonly nowMs: number;
}

/** How the folder differs. */
export interface FolderJobResult extends FolderFindings {
  /** The pieces of the files to write. */
  readonly pieces: readonly string[];
  /** Those of these files that may have some of their pieces already. */
  readonly partlyThere: readonly FileEntry[];
  /** Present if the files are equal, and stay so for as long as they have this fingerprint. */
  readonly equalAt?: string;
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
  return { ...summarize(found, job.nowMs), ...(job.wanted.deletes && { listed: found.listed }) };
}

/** Compares the folder of a job. Raises `HostError`. */
export function findDifferences(
  { wanted, equalAt }: FolderJob,
  host: FolderJobHost,
): FolderDifferences {
  try {
    const quick = equalAt && compareFolder(wanted, { ...host, skipsContent: true });
    return quick && quick.fingerprint === equalAt ? quick : compareFolder(wanted, host);
  } catch (cause) {
    throw cause instanceof WireError ? new HostError(cause.message, { cause }) : cause;
  }
}

/** The differences in short. */
export function summarize(found: FolderDifferences, nowMs: number): FolderJobResult {
  const { entries, inTheWay, extra, obstacles: [obstacle] } = found;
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
  const isSettled = files.length === 0 && found.changedMs + SETTLED_MS < nowMs;
  return {
    counts: { add: entries.length - changed, change: changed, remove: removed.length },
    lines,
    obstacle,
    pieces: [...new Set(files.flatMap(({ entry }) => listFilePieces(entry)))],
    partlyThere: files.filter(({ entry, old }) => entry.size > PIECE_BYTES && old?.type === "file")
      .map(({ entry }) => entry),
    ...(isSettled && { equalAt: found.fingerprint }),
  };
}
