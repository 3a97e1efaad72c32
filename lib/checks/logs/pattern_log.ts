/**
 * Reads the new lines of all log files whose paths match a pattern. Each is a log of its own, with its
 * place and its rotated files; a file that appears is read from its start.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { hasWildcard, matchesName, splitAtWildcard } from "../../base/path_patterns.ts";
import { literalPath } from "../../base/paths.ts";
import type { ProbeContext } from "../check_type.ts";
import { type FileLogOptions, type FilePlace, isAtEnd, isFileOf, readFileLog } from "./file_log.ts";
import { isCompressed, isRotatedPath, type LogFile } from "./log_files.ts";
import { joinReadings, type LogReading, startBudget } from "./reading.ts";

/** Maximum number of paths that match, at each level of a pattern. */
const PATHS_MAX = 1_000;
/** A file that is not the newest is finished after this time. It is no loss if it is then overwritten. */
const FINISHED_MS = 10 * 60_000;

/** The place in the files of a pattern. */
export interface PatternPlace {
  /** By their paths. */
  readonly files: Readonly<Record<string, FilePlace>>;
  /** When they were listed, in Unix milliseconds. */
  readonly atMs: number;
}

/** What to read. `path` is the pattern. */
export interface PatternLogOptions extends Omit<FileLogOptions, "from"> {
  readonly from: PatternPlace | "end" | "trial";
}

/** A file that matches. */
interface Log extends LogFile {
  /** Whether the pattern matches rotated files of it too. */
  readonly hasRotated: boolean;
}

/** A path to read. It has no file if it no longer matches, and no place if it is new. */
interface Start {
  readonly file?: Log | undefined;
  readonly place?: FilePlace | undefined;
}

/** Reads the files of a pattern. Rejects with `HostError`, and the place then stays as it was. */
export async function readPatternLog(
  options: PatternLogOptions,
  context: ProbeContext,
): Promise<LogReading<PatternPlace>> {
  const { from } = options;
  const atMs = context.host.services.clock.wallMs();
  const isSpent = startBudget(context);
  const before: PatternPlace = typeof from === "object" ? from : { files: {}, atMs };
  const files = await findLogs(options.path, Object.keys(before.files), context);
  const known = Object.values(before.files);
  const newestMs = Math.max(...known.map(({ sinceMs }) => sinceMs));
  const isInUse = ({ sinceMs, marks }: FilePlace) =>
    sinceMs >= Math.min(newestMs, before.atMs - FINISHED_MS) || marks.some(({ isDone }) => !isDone);
  const starts = await findStarts(files, before, context);
  const places: Record<string, FilePlace> = {};
  const readings: Omit<LogReading<unknown>, "place">[] = [];
  for (const [path, { file, place }] of starts) {
    const isFinished = place !== undefined && !isInUse(place);
    if (isFinished && (file === undefined || !file.hasRotated && isAtEnd(place, file))) {
      if (file !== undefined) places[path] = place;
      continue;
    }
    // A file that was moved here has old lines.
    const isOld = file !== undefined && file.modifiedMs < before.atMs - FINISHED_MS;
    const start = typeof from === "string"
      ? from
      : place ?? (isOld ? "end" : { marks: [], sinceMs: before.atMs });
    try {
      const reading = await readFileLog({ ...options, path, from: start, isSpent }, context);
      if (!reading.isMissing) places[path] = reading.place;
      readings.push(isFinished ? { ...reading, loss: undefined } : reading);
    } catch (error) {
      if (!(error instanceof HostError) || context.signal.aborted) throw error;
      if (typeof start === "object") places[path] = start;
      readings.push({ ...joinReadings([]), unseen: { reason: error.message } });
    }
  }
  const isMissing = files.length === 0 && Object.keys(places).length === 0;
  return { ...joinReadings(readings), place: { files: places, atMs }, isMissing };
}

/**
 * The paths to read, the oldest first, with their files and places. A file that was renamed takes its
 * place along. A path that no longer matches is read for the rest in its rotated files.
 */
async function findStarts(
  files: readonly Log[],
  before: PatternPlace,
  context: ProbeContext,
): Promise<Map<string, Start>> {
  const places = new Map(Object.entries(before.files));
  const paths = new Map(Array.from(places, ([path, { identity }]) => [identity, path]));
  const moved = new Map<string, FilePlace>();
  for (const file of files) {
    const path = paths.get(file.identity) ?? file.path;
    // The inode may as well be that of a deleted file.
    if (path === file.path || !await isFileOf(before.files[path]!, file, context)) continue;
    moved.set(file.path, { ...before.files[path]!, target: undefined });
    places.delete(path);
  }
  const starts = new Map<string, Start>(Array.from(places, ([path, place]) => [path, { place }]));
  for (const file of files) {
    starts.delete(file.path);
    starts.set(file.path, { file, place: moved.get(file.path) ?? places.get(file.path) });
  }
  return starts;
}

/** The regular files that match, the oldest first, but no rotated files of these or of `known` logs. */
async function findLogs(
  pattern: string,
  known: readonly string[],
  context: ProbeContext,
): Promise<Log[]> {
  const { host } = context;
  const paths = (await expandPattern(pattern, context)).filter((path) => !isCompressed(path));
  const all = [...new Set([...paths, ...known])];
  const originals = new Map(
    paths.map((path) => [
      path,
      all.find((other) => other.length < path.length && isRotatedPath(path, other)),
    ]),
  );
  const withRotated = new Set(originals.values());
  const byIdentity = new Map<string, Log>();
  for (const path of paths.filter((each) => originals.get(each) === undefined)) {
    const status = await host.fileStatus(path, context);
    if (status?.type !== "file") continue;
    const { identity = path, sizeBytes, modifiedMs = 0 } = status;
    // A link such as current.log moves from file to file.
    const isAlias = byIdentity.has(identity) &&
      (await host.fileStatus(path, { ...context, follow: false }))?.type === "symlink";
    const hasRotated = withRotated.has(path);
    if (!isAlias) byIdentity.set(identity, { path, identity, sizeBytes, modifiedMs, hasRotated });
  }
  return [...byIdentity.values()].sort((a, b) => a.modifiedMs - b.modifiedMs);
}

/** As in a shell, a wildcard does not match the dot at the start of a name. */
async function expandPattern(pattern: string, context: ProbeContext): Promise<string[]> {
  const { folder, names } = splitAtWildcard(pattern);
  let paths = [folder.replace(/\/$/, "")];
  for (const name of names) {
    const next = [];
    for (const path of paths) {
      const found = hasWildcard(name)
        ? (await context.host.list(path || "/", context) ?? [])
          .filter((each) => matchesName(name, each) && (each[0] !== "." || name[0] === "."))
        : [literalPath(name)];
      next.push(...found.slice(0, PATHS_MAX + 1).map((each) => `${path}/${each}`));
      if (next.length <= PATHS_MAX) continue;
      throw new HostError(
        `${pattern} matches over ${PATHS_MAX} paths; narrow the pattern, or remove old logs`,
      );
    }
    paths = next.sort();
  }
  return paths;
}
