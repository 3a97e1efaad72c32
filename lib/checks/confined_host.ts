/**
 * Restricts the host for checks that a token with `check` permissions has sent. Such a _confined_ check
 * cannot see the daemon's files, and can read only the paths that its token allows.
 *
 * A path is resolved one component at a time, and each step is compared with the daemon's files by path and
 * by inode. Symbolic links, hard links and bind mounts therefore cannot reach those files. The refusal is the
 * same whether or not a name exists in a protected directory.
 * @module
 */
import { DeniedError, HostError } from "../base/errors.ts";
import { isWithin, trimDirectorySuffix } from "../base/paths.ts";
import type {
  FileStatus,
  FileStatusCall,
  Host,
  HostCall,
  ProcessList,
} from "../base/platform/host.ts";
import type { Clock } from "../base/platform/runtime.ts";
import { RESOLV_CONF } from "./probes/dns_lookup.ts";
import { ProcessRoles } from "./probes/process_roles.ts";
import { CHUNK_DIRECTORY } from "../base/platform/folders.ts";

/** As in Linux. */
const LINKS_MAX = 40;
/** Maximum number of files of the daemon that are compared by inode. */
const OWN_FILES_MAX = 10_000;
/** The inode of the root of every procfs (`PROC_ROOT_INO`); other file systems use it too. */
const PROC_ROOT = /:1$/;
/** What may be read below /proc: nothing of a process, and no memory of the kernel. */
const OPEN_IN_PROC = /^(?!\d|self|thread-self|k)/;
/** Where `gcheck` has the tokens and keys of named clusters. */
const CLIENT_FILES = /\/\.config\/gossipcheck$/;

/** How long a directory walk caches the daemon's files and the directories that it has resolved. */
const WALK_MEMORY_MS = 1_000;

/** The files of a daemon as they are now. */
interface OwnFiles {
  readonly paths: ReadonlySet<string>;
  readonly identities: ReadonlySet<string | undefined>;
  /** A cache of the directories that have been resolved since the daemon's files were read. */
  readonly passed: Map<string, FileStatus>;
}

/** A path without links, and its status if resolving it has shown that. */
interface ResolvedPath {
  readonly real: string;
  readonly status?: FileStatus | undefined;
}

/** The error for a path that leads to a file of the daemon, or to a process's files in /proc. */
export class OwnFileError extends HostError {}

function refuseSurvey(): Promise<never> {
  return Promise.reject(new HostError("a confined check cannot use witnesses"));
}

/** Makes the confined views of one host. */
export class Confinement {
  readonly #host: Host;
  readonly #roots: () => readonly string[];
  /** The read in progress, which concurrent checks share. */
  #reading: Promise<OwnFiles> | undefined;
  readonly #walkClock: Clock | undefined;
  #readMs = 0;

  /**
   * `roots` returns the absolute paths of the daemon's files and directories. Pass `walkClock` for a walk
   * over many files: the daemon's files and resolved directories are then cached for `WALK_MEMORY_MS`.
   */
  constructor(host: Host, roots: () => readonly string[], walkClock?: Clock) {
    this.#host = host;
    this.#roots = roots;
    this.#walkClock = walkClock;
  }

  /** The real path and the status of any path that is not the daemon's. Rejects with `HostError`. */
  async locate(path: string, call: FileStatusCall): Promise<ResolvedPath> {
    const { follow = true } = call;
    const { real, status } = await this.#resolve(path, { own: await this.#getOwn(), call, follow });
    return { real, status: status ?? await this.#host.fileStatus(real, call) };
  }

  /** The host for a check that may name only paths in `allowed`. Other calls reject with `HostError`. */
  hostFor(allowed: readonly string[]): Host {
    const host = this.#host;
    const resolve = (path: string, call: HostCall = {}, follow = true) =>
      this.#admit(path, { allowed, call, follow });
    const guarded =
      <C extends HostCall, T>(method: (path: string, call?: C) => Promise<T>) =>
      async (path: string, call?: C) => await method.call(host, await resolve(path, call), call);
    return {
      accounts: host.accounts,
      services: host.services,
      survey: { status: refuseSurvey, digest: refuseSurvey },
      fileStatus: async (path, call) =>
        await host.fileStatus(await resolve(path, call, call?.follow), call),
      async openFile(path, call) {
        // Every check that looks up a name reads this file.
        const real = path === RESOLV_CONF ? path : await resolve(path, call);
        // `isReal` forbids links when the file is opened: a user could swap one in after the path was
        // resolved.
        const isReal = path !== RESOLV_CONF && !isWithin(real, "/proc");
        return await host.openFile(real, { ...call, isReal });
      },
      list: guarded(host.list),
      fileSystem: guarded(host.fileSystem),
      realPath: guarded(host.realPath),
      processes: async (call) => withoutOwnArguments(await host.processes(call)),
      // These calls are not guarded. A check type must pass them only paths that a guarded call has accepted.
      kernelText: (path, call) => host.kernelText(path, call),
      inspect: (script, call) => host.inspect(script, call),
      runShell: (command, options) => host.runShell(command, options),
      runWriter: (order, options) => host.runWriter(order, options),
      compute: (...args) => host.compute(...args),
      pace: (work) => host.pace(work),
    };
  }

  /** The real path of a path that the check may look at. */
  async #admit(
    path: string,
    { allowed, call, follow }: { allowed: readonly string[]; call: HostCall; follow: boolean },
  ): Promise<string> {
    const outside = () =>
      new HostError(`${path} is outside the paths of this token: ${allowed.join(", ")}`);
    const isFree = allowed.includes("/");
    const names = splitPath(path);
    const isNamed = !names.includes("..") &&
      allowed.some((each) => isWithin(`/${names.join("/")}`, each));
    if (!isFree && !isNamed) throw outside();
    const { real } = await this.#resolve(path, { own: await this.#getOwn(), call, follow });
    if (isFree || allowed.some((each) => isWithin(real, each))) return real;
    for (const each of allowed) {
      if (isWithin(real, await this.#host.realPath(each, call) ?? each)) return real;
    }
    throw outside();
  }

  #getOwn(): Promise<OwnFiles> {
    const nowMs = this.#walkClock?.nowMs();
    if (nowMs === undefined) {
      this.#reading ??= this.#readOwn().finally(() => {
        this.#reading = undefined;
      });
      return this.#reading;
    }
    if (this.#reading !== undefined && nowMs - this.#readMs < WALK_MEMORY_MS) return this.#reading;
    this.#readMs = nowMs;
    this.#reading = this.#readOwn();
    return this.#reading;
  }

  /** Resolves the links of a path as the kernel does, up to the first name that does not exist. */
  async #resolve(
    path: string,
    { own, call, follow }: { own: OwnFiles; call: HostCall; follow: boolean },
  ): Promise<ResolvedPath> {
    const refused = () =>
      new OwnFileError(
        `${path} is among the daemon's own files, or is that of a process: a check of it needs ` +
          "the role admin",
      );
    const rest = splitPath(path);
    let real = "";
    let links = 0;
    while (true) {
      const name = rest.shift();
      if (name === undefined) break;
      const next = name === ".." ? real.replace(/\/[^/]*$/, "") : `${real}/${name}`;
      // A secret file is written as NAME.new, and then renamed.
      if (
        own.paths.has(next.replace(/\.new$/, "")) || own.paths.has(next) || CLIENT_FILES.test(next)
      ) throw refused();
      const file = own.passed.get(next) ??
        await this.#host.fileStatus(next || "/", {
          ...call,
          follow: false,
          allowsLossyTarget: false,
        });
      if (file === undefined) return { real: next };
      if (file.identity !== undefined && own.identities.has(file.identity)) throw refused();
      if (
        next === "/proc" || (PROC_ROOT.test(file.identity ?? "") && await this.#isProc(next, call))
      ) {
        // Links in /proc lead to open files and other root directories, and cannot be resolved by their text.
        if (rest.includes("..") || !OPEN_IN_PROC.test(rest[0] ?? "")) throw refused();
        return { real: [next, ...rest].join("/") };
      }
      const needsDirectory = rest.length > 0
        ? rest[0] === ".."
        : trimDirectorySuffix(path) !== path;
      if (needsDirectory && file.type !== "directory" && file.type !== "symlink") {
        // The host finds nothing at this path.
        return { real: `${next}/` };
      }
      if (file.linkTarget === undefined || (!follow && rest.length === 0)) {
        if (rest.length === 0) return { real: next || "/", status: file };
        if (this.#walkClock && file.type === "directory") own.passed.set(next, file);
        real = next;
        continue;
      }
      if (++links > LINKS_MAX) throw new HostError(`${path} has too many levels of symbolic links`);
      if (file.linkTarget.startsWith("/")) real = "";
      rest.unshift(...splitPath(file.linkTarget));
    }
    return { real: real || "/" };
  }

  async #isProc(directory: string, call: HostCall): Promise<boolean> {
    const self = await this.#host.fileStatus(`${directory}/self`, { ...call, follow: false });
    return self?.type === "symlink";
  }

  /** Lists the daemon's files. It follows links, so that the target of a linked secret is protected too. */
  async #readOwn(): Promise<OwnFiles> {
    const host = this.#host;
    const paths = new Set(this.#roots());
    const identities = new Set<string | undefined>();
    const visit = async (path: string): Promise<void> => {
      const file = await host.fileStatus(path);
      if (file === undefined || identities.has(file.identity ?? path)) return;
      if (identities.add(file.identity ?? path).size > OWN_FILES_MAX) {
        throw new RangeError(`the daemon's directories have over ${OWN_FILES_MAX} files`);
      }
      // Skip the artifact cache: it has many files, and only the daemon can link to them.
      if (file.type !== "directory" || path.endsWith(`/${CHUNK_DIRECTORY}`)) return;
      await Promise.all(
        (await host.list(path) ?? []).map((name) => visit(`${path}/${name}`).catch(unlessDenied)),
      );
    };
    // Ignore files that the daemon may not read, such as other units' credentials: no check can read them.
    const unlessDenied = (error: unknown) => {
      if (error instanceof DeniedError) return;
      throw new HostError("cannot determine which files belong to the daemon", {
        cause: error,
      });
    };
    await Promise.all(
      [...paths].map(async (root) => {
        await visit(root);
        // Protect the real path too, because a file that is replaced later gets a new inode.
        paths.add(await host.realPath(root) ?? root);
      }).map((done) => done.catch(unlessDenied)),
    );
    return { paths, identities, passed: new Map() };
  }
}

function splitPath(path: string): string[] {
  return path.split("/").filter((name) => name !== "" && name !== ".");
}

/** Hides the arguments of the daemon, its parent processes and its actions, which may contain secrets. */
function withoutOwnArguments(list: ProcessList): ProcessList {
  const roles = new ProcessRoles(list);
  const processes = list.processes.map((process) =>
    roles.isPassedOver(process) || roles.of(process) === "caller"
      ? { ...process, arguments: process.arguments.slice(0, 1) }
      : process
  );
  return { ...list, processes };
}
