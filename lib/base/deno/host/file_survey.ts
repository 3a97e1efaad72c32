/**
 * Implements `FileSurvey`. The files of one device share a `stat` process and a `sha256sum` process, so
 * a file system that hangs delays only its own files.
 * @module
 */
import { BoundedMap } from "../../bounded_map.ts";
import { ProcessError } from "../../errors.ts";
import { DIGESTED_MAX_BYTES, findDevice } from "../../platform/file_survey.ts";
import type { FileStatus, FileSurvey, HostCall, SurveyedFile } from "../../platform/host.ts";
import { Batcher } from "./batcher.ts";
import { isGuardedPath } from "./file_metadata.ts";
import { fileStatusOf } from "./file_status.ts";
import type { HostFiles } from "./files.ts";
import { runHelper } from "./helper.ts";

/** For fewer paths, a process costs more than a call for each. */
const STATUSES_MIN = 16;
const PATHS_MAX = 500;
const LINE_MAX_BYTES = 5_000;
const DEVICES_MAX = 100;
const TIMEOUT_MS = 2_000;

const PRINT_STATUSES = 'exec stat -c "%f %u %g %s %d %i %h %n" -- "$@"';
const STATUS_LINE = /([\da-f]+) (\d+) (\d+) (\d+) (\d+) (\d+) (\d+) ([^\n]+)\n/gy;
const PRINT_DIGESTS = 'exec sha256sum -- "$@"';
const DIGEST_LINE = /([\da-f]{64}) {2}([^\n]+)\n/gy;
/** An absolute path that the programs print as it is, and that has no `.` or `..` for Deno to simplify. */
const PLAIN_PATH = /^(?:\/(?!\.\.?(?:\/|$))[^/\\\p{Cc}]+)+$/u;

/** The batches of one device, whose requests are paths. */
interface DeviceBatches {
  readonly statuses: Batcher<string, FileStatus | undefined>;
  readonly digests: Batcher<string, string | undefined>;
}

/** The survey of this host's files; `FileSurvey` documents the methods. */
export class DenoFileSurvey implements FileSurvey {
  readonly #files: Pick<HostFiles, "status">;
  readonly #gather: () => Promise<void>;
  readonly #devices = new BoundedMap<string, DeviceBatches>({ max: DEVICES_MAX });

  /** `gather` is as in `BatcherOptions`. */
  constructor(files: Pick<HostFiles, "status">, gather: () => Promise<void>) {
    this.#files = files;
    this.#gather = gather;
  }

  /** The status of a file. A link, a missing file and a file on another device get a call of their own. */
  async status(file: SurveyedFile, call: HostCall): Promise<FileStatus | undefined> {
    const status = await this.#findBatches(file)?.statuses.ask(file.path, call);
    if (status && status.type !== "symlink" && findDevice(status) === file.device) return status;
    return await this.#files.status(file.path, { ...call, follow: file.follow });
  }

  /** The digest of a small file. */
  async digest(file: SurveyedFile, call: HostCall): Promise<string | undefined> {
    const batches = this.#findBatches(file);
    if (batches === undefined) return undefined;
    // A pipe or a device must not be opened.
    const status = await this.status(file, call);
    if (status?.type !== "file" || findDevice(status) !== file.device) return undefined;
    // A file of size 0 may be one that its file system generates while it is read.
    if (status.sizeBytes === 0 || status.sizeBytes > DIGESTED_MAX_BYTES) return undefined;
    return await batches.digests.ask(file.path, call);
  }

  #findBatches({ path, device }: SurveyedFile): DeviceBatches | undefined {
    if (device === undefined || !PLAIN_PATH.test(path) || isGuardedPath(path)) return undefined;
    const known = this.#devices.get(device);
    if (known !== undefined) return known;
    const batches = {
      statuses: new Batcher({ answer: readStatuses, most: PATHS_MAX, gather: this.#gather }),
      digests: new Batcher({ answer: readDigests, most: PATHS_MAX, gather: this.#gather }),
    };
    this.#devices.set(device, batches);
    return batches;
  }
}

/** Follows no link. Gives `undefined` for a path that needs its own call. Rejects if the device hangs. */
async function readStatuses(paths: readonly string[]): Promise<(FileStatus | undefined)[]> {
  const text = paths.length < STATUSES_MIN ? "" : await printLines(PRINT_STATUSES, paths);
  const statuses = new Map<string, FileStatus>();
  for (const [, mode, uid, gid, size, dev, ino, nlink, path] of text.matchAll(STATUS_LINE)) {
    const status = fileStatusOf({
      mode: parseInt(mode!, 16),
      uid: Number(uid),
      gid: Number(gid),
      size: Number(size),
      dev: Number(dev),
      ino: Number(ino),
      nlink: Number(nlink),
      mtime: null,
    });
    statuses.set(path!, status);
  }
  return paths.map((path) => statuses.get(path));
}

/** Gives `undefined` for a file that cannot be read. Rejects if the device hangs. */
async function readDigests(paths: readonly string[]): Promise<(string | undefined)[]> {
  const text = await printLines(PRINT_DIGESTS, paths);
  const digests = new Map(text.matchAll(DIGEST_LINE).map(([, digest, path]) => [path, digest]));
  return paths.map((path) => digests.get(path));
}

/** Runs a script that prints a line for each path. The output is empty if the host lacks its program. */
async function printLines(script: string, paths: readonly string[]): Promise<string> {
  try {
    const { stdout } = await runHelper(script, {
      args: paths,
      outputLimitBytes: paths.length * LINE_MAX_BYTES,
      timeoutMs: TIMEOUT_MS,
    });
    return new TextDecoder().decode(stdout);
  } catch (error) {
    if (error instanceof ProcessError) return "";
    throw error;
  }
}
