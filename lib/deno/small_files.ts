/**
 * Reads small files: one shell reads those of many checks, since a process for each file would take
 * longer than all else that a check does.
 * @module
 */
import { HostError } from "../errors.ts";
import type { HostCall, OpenFile } from "../host.ts";
import { Gathered } from "./gathered.ts";
import { END_PART, type Part, runInParts } from "./marked_parts.ts";
import { startTimer } from "./runtime.ts";

/** Maximum length of a small file. */
export const SMALL_FILE_MAX_BYTES: number = 64 * 1024;
/** Files of one shell. */
const PATHS_MAX = 100;
/**
 * Time for the files of one shell. One whose file system does not answer holds up the others; each is
 * then read by a process of its own.
 */
const PATIENCE_MS = 2_000;

/** Prints each file. */
const READ_SCRIPT = `
  for path; do
    head -c ${SMALL_FILE_MAX_BYTES + 1} <"$path"
    ${END_PART}
  done
  exit 0
`;

/** The small files of this host. Needs `--allow-run=/bin/sh`. */
export class SmallFiles {
  readonly #gathered = new Gathered<string, Uint8Array | undefined>({
    most: PATHS_MAX,
    answer: readAll,
  });

  /** Opens the file at an absolute path; `undefined` if it must be read in another way. */
  async open(path: string, call: HostCall): Promise<OpenFile | undefined> {
    const bytes = await this.#gathered.ask(path, call);
    return bytes && new ReadFile(bytes);
  }
}

/** A file that has been read. */
class ReadFile implements OpenFile {
  readonly content: Uint8Array;
  #rest: Uint8Array;

  constructor(content: Uint8Array) {
    this.content = content;
    this.#rest = content;
  }

  read(buffer: Uint8Array): Promise<number | undefined> {
    const count = Math.min(buffer.length, this.#rest.length);
    buffer.set(this.#rest.subarray(0, count));
    this.#rest = this.#rest.subarray(count);
    return Promise.resolve(count === 0 ? undefined : count);
  }

  close(): void {}
}

/** The content of each file; `undefined` for one that could not be read, or is longer. */
async function readAll(paths: readonly string[]): Promise<(Uint8Array | undefined)[]> {
  const late = Promise.withResolvers<Part[]>();
  const stop = new AbortController();
  const cancelTimer = startTimer(PATIENCE_MS, () => {
    stop.abort();
    late.resolve([]);
  });
  const answered = runInParts(READ_SCRIPT, {
    args: paths,
    outputLimitBytes: paths.length * 2 * SMALL_FILE_MAX_BYTES,
    signal: stop.signal,
  }).catch((error) => {
    if (error instanceof HostError) return [];
    throw error;
  });
  // A process that waits for a file system may not end even if it is killed.
  const parts = await Promise.race([answered, late.promise]);
  cancelTimer();
  return paths.map((_, index) => {
    const { output, code } = parts[index] ?? {};
    return code === 0 && output!.length <= SMALL_FILE_MAX_BYTES ? output : undefined;
  });
}
