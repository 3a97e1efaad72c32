/**
 * Reads the files of `{{secrets.NAME}}` in the same way as checks read files: under the stall guard, and
 * through helper processes. A file that hangs delays only the checks that use it. The files that a check does
 * not use are needed only for redaction, and are reread only when they have changed.
 * @module
 */
import { concat } from "@std/bytes";
import { join, resolve } from "@std/path";
import { errorText, HostError } from "../../errors.ts";
import { decodeSecret, SECRET_MAX_BYTES } from "../../secret_text.ts";
import type { OpenFile, ReadSecrets, SecretFiles } from "../../platform/host.ts";
import { within } from "../../platform/on_abort.ts";
import { HostFiles } from "../host/files.ts";
import { DenoTimers } from "../runtime.ts";

/**
 * How long a check waits for a secret file that it does not use. After one timeout, the file is not waited
 * for until it responds again.
 */
const UNNAMED_WAIT_MS = 3_000;

/** The absolute paths of `-secrets-dir` and of systemd's credentials, in the order of the search. */
export function secretDirectories(own: string, credentials: string | undefined): string[] {
  return [own, credentials].flatMap((path) => path ? [resolve(path)] : []);
}

/** Reads the files of the directories. If two have the same name, the first one wins. */
export function secretsReader(directories: readonly string[]): ReadSecrets {
  const reader = new SecretsReader(directories);
  return (names) => reader.read(names);
}

class SecretsReader {
  readonly #directories: readonly string[];
  readonly #files = new HostFiles({ sharesHelpers: false });
  readonly #timers = new DenoTimers();
  /** By path: the last value, and the version of the file that had it. */
  readonly #known = new Map<string, { version: string | undefined; value: string }>();
  /** The paths that have kept a check waiting, and have not answered since. */
  readonly #hung = new Set<string>();

  constructor(directories: readonly string[]) {
    this.#directories = directories;
  }

  async read(names: readonly string[]): Promise<SecretFiles> {
    const files = new Map<string, string | HostError>();
    let problem: string | undefined;
    for (const directory of this.#directories) {
      const isNeeded = names.some((name) => !files.has(name));
      const listed = await this.#await(directory, isNeeded, () => this.#files.list(directory, {}));
      if (listed instanceof HostError) {
        problem ??= listed.message;
        continue;
      }
      await Promise.all(
        (listed ?? []).filter((name) => !files.has(name)).map(async (name) => {
          const path = join(directory, name);
          const isNamed = names.includes(name);
          const value = await this.#await(path, isNamed, () => this.#value(path, isNamed));
          if (value !== undefined) files.set(name, value);
        }),
      );
    }
    return { directories: this.#directories, files, problem };
  }

  /** Returns the result or the error of a call. A path that hangs is waited for only if `isNeeded` is set. */
  async #await<T>(path: string, isNeeded: boolean, call: () => Promise<T>): Promise<T | HostError> {
    const unanswered = () => new HostError(`${path} cannot be read: its file system hangs`);
    const wasHung = this.#hung.has(path);
    const result = call().then(
      (value) => {
        this.#hung.delete(path);
        return value;
      },
      (error) => error instanceof HostError ? error : new HostError(`${path}: ${errorText(error)}`),
    );
    if (isNeeded) return await result;
    if (!wasHung && await within(result, UNNAMED_WAIT_MS, this.#timers)) return await result;
    this.#hung.add(path);
    return unanswered();
  }

  /**
   * Reads a secret; `undefined` if the path is not a regular file. Links are followed, since Kubernetes
   * mounts secrets through them.
   */
  async #value(path: string, isNamed: boolean): Promise<string | undefined> {
    const version = await this.#files.version(path, {});
    const known = this.#known.get(path);
    if (!isNamed && version !== undefined && version === known?.version) return known.value;
    const status = await this.#files.status(path, {});
    const file = status?.type === "file" ? await this.#files.open(path, {}) : undefined;
    if (file === undefined) return undefined;
    const value = decodeSecret(await contentOf(file), path);
    this.#known.set(path, { version, value });
    return value;
  }
}

/** The content of a file, or its beginning if it is too long for a secret. Closes the file. */
async function contentOf(file: OpenFile): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  try {
    for (let length = 0; length <= SECRET_MAX_BYTES;) {
      const buffer = new Uint8Array(SECRET_MAX_BYTES);
      const count = await file.read(buffer);
      if (count === undefined) break;
      chunks.push(buffer.subarray(0, count));
      length += count;
    }
    return concat(chunks);
  } finally {
    file.close();
  }
}
