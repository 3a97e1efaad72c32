/**
 * Reads the new lines of all log files whose paths match a pattern. Each file is a separate log, with its own
 * position and rotated files. A new file is read from its start.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { hasWildcard, matchesName, splitAtWildcard } from "../../../base/path_patterns.ts";
import { literalPath } from "../../../base/paths.ts";
import type { ProbeContext } from "../../check_type.ts";
import { type FileLogOptions, type FilePlace, isAtEnd, isFileOf, readFileLog } from "./file_log.ts";
import { DirectoryCache, isCompressed, isRotatedPath, type LogFile } from "./log_files.ts";
import { joinReadings, type LogReading, type Loss, startBudget } from "./reading.ts";

/** Maximum number of paths that match, at each level of a pattern. */
const PATHS_MAX = 1_000;
/**
 * A file other than the newest counts as finished after this idle time. Overwriting it then is not a loss.
 */
const FINISHED_MS = 10 * 60_000;
/** Files that are examined at a time. Most of the time of a small one is spent in waiting. */
const PARALLEL_FILES = 8;
const NOTHING = { matches: { count: 0, lines: [] }, isBehind: false };

/** The read positions in the files of a pattern. */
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

type Reading = Omit<LogReading<unknown>, "place">;

/** A path to read. `file` is absent if the path no longer matches, and `place` is absent if it is new. */
interface Start {
  readonly file?: Log | undefined;
  readonly place?: FilePlace | undefined;
}

/** Reads the files of a pattern. Rejects with `HostError`; the position is then unchanged. */
export async function readPatternLog(
  options: PatternLogOptions,
  context: ProbeContext,
): Promise<LogReading<PatternPlace>> {
  const { from } = options;
  const atMs = context.host.services.clock.wallMs();
  const before: PatternPlace = typeof from === "object" ? from : { files: {}, atMs };
  const { files, unseen } = await findLogs(options.path, Object.keys(before.files), context);
  const isSpent = startBudget(context);
  const newestMs = Math.max(...Object.values(before.files).map(({ sinceMs }) => sinceMs));
  const isInUse = ({ sinceMs, marks }: FilePlace) =>
    sinceMs >= Math.min(newestMs, before.atMs - FINISHED_MS) || marks.some(({ isDone }) => !isDone);
  const directories = new DirectoryCache();
  const places: Record<string, FilePlace> = {};
  const read = async ([path, { file, place }]: [string, Start]): Promise<Reading> => {
    const isFinished = place !== undefined && !isInUse(place);
    if (file === undefined && isFinished && unseen === undefined) return NOTHING;
    const isUnchanged = place !== undefined && file !== undefined && isAtEnd(place, file);
    // Such a file was moved here, or an earlier run had no time for it.
    const isOld = place === undefined && file!.modifiedMs < before.atMs - FINISHED_MS;
    const isQuiet = isUnchanged && !mayHaveRotatedLines(file, place);
    const canWait = isOld || isUnchanged;
    if (isQuiet || (canWait && isSpent())) {
      if (place !== undefined) places[path] = place;
      return { ...NOTHING, isBehind: !isQuiet };
    }
    const start = typeof from === "string"
      ? from
      : place ?? (isOld ? "end" : { marks: [], sinceMs: before.atMs });
    try {
      const reading = await readFileLog(
        { ...options, isSpent, directories, path, from: start },
        context,
      );
      if (!reading.isMissing) places[path] = reading.place;
      if (isFinished || reading.loss === undefined) return { ...reading, loss: undefined };
      const deleted = { reason: `${path} was deleted`, isExpected: true };
      return reading.isMissing ? { ...reading, loss: deleted } : reading;
    } catch (error) {
      if (typeof start === "object") places[path] = start;
      return { ...NOTHING, unseen: describeUnseen(error, context) };
    }
  };
  const readings = await mapInGroups([...await findStarts(files, before, context)], read);
  const isMissing = files.length === 0 && Object.keys(places).length === 0 && unseen === undefined;
  return {
    ...joinReadings([...readings, { ...NOTHING, unseen }]),
    place: { files: places, atMs },
    isMissing,
  };
}

/** While a log is empty, its writer may still have a rotated file open. */
function mayHaveRotatedLines({ hasRotated, sizeBytes }: Log, { marks }: FilePlace): boolean {
  const isEmptyAfterRotation = sizeBytes === 0 && marks.length > 1;
  return hasRotated || isEmptyAfterRotation || marks.some(({ isDone }) => !isDone);
}

async function mapInGroups<T, R>(items: readonly T[], map: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += PARALLEL_FILES) {
    results.push(...await Promise.all(items.slice(start, start + PARALLEL_FILES).map(map)));
  }
  return results;
}

/**
 * Turns a `HostError` into a loss, so that one unreadable file does not hide the others. Raises other errors.
 */
function describeUnseen(error: unknown, { signal }: ProbeContext): Loss {
  if (!(error instanceof HostError) || signal.aborted) throw error;
  return { reason: error.message };
}

/**
 * The paths to read, oldest first, with their files and positions. A renamed file keeps its position. A path
 * that no longer matches is still included, for the remaining lines in its rotated files.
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
    // Compare the content too, because the inode may have been reused after a deletion.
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
): Promise<{ files: Log[]; unseen: Loss | undefined }> {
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
  let unseen: Loss | undefined;
  const logs = paths.filter((path) => originals.get(path) === undefined);
  const statuses = await mapInGroups(
    logs,
    (path) =>
      host.fileStatus(path, context).catch((error) => {
        unseen = describeUnseen(error, context);
      }),
  );
  for (const [index, path] of logs.entries()) {
    const status = statuses[index];
    if (status?.type !== "file") continue;
    const { identity = path, sizeBytes, modifiedMs = 0 } = status;
    // A link such as current.log moves from file to file.
    const isAlias = byIdentity.has(identity) &&
      (await host.fileStatus(path, { ...context, follow: false }))?.type === "symlink";
    const hasRotated = withRotated.has(path);
    if (!isAlias) byIdentity.set(identity, { path, identity, sizeBytes, modifiedMs, hasRotated });
  }
  return { files: [...byIdentity.values()].sort((a, b) => a.modifiedMs - b.modifiedMs), unseen };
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
