/**
 * A fake host, whose files, processes and shell commands the test defines.
 * @module
 */
import { parseGroups, parseUsers } from "../../../lib/base/platform/accounts.ts";
import { DeniedError, HostError } from "../../../lib/base/errors.ts";
import { smallFile } from "../../../lib/checks/probes/small_file.ts";
import { digestFileContent } from "../../../lib/base/platform/file_survey.ts";
import type { Services, ServiceStream } from "../../../lib/base/platform/services.ts";
import type {
  Accounts,
  Computation,
  FileStatus,
  FileStatusCall,
  FileSurvey,
  FileSystem,
  Host,
  Inspection,
  InspectionCall,
  OpenFile,
  OrderResult,
  ProcessEntry,
  ProcessList,
  ShellOptions,
  ShellResult,
} from "../../../lib/base/platform/host.ts";

/** A file at a path; a `denied` one can be examined but not opened. */
export type FakeFile = string | Uint8Array | { readonly kind: "directory" | "other" | "denied" };

/** A shell command that runs until the test ends it. */
export interface FakeShell {
  readonly command: string;
  /** The options that it was started with. */
  readonly options: ShellOptions;
  /** Ends the command. */
  end(result?: Partial<ShellResult>): void;
}

/** Network services whose answer the test defines. */
export class FakeServices implements Services {
  readonly clock = { nowMs: () => 0, wallMs: () => 0 };
  /** What `connect` gives. Default: an error. */
  answer: () => Promise<ServiceStream> = () => Promise.reject(new HostError("there is no network"));

  /** Resolves at once. */
  awaitTurn(): Promise<void> {
    return Promise.resolve();
  }

  /** Gives `answer`. */
  connect(): Promise<ServiceStream> {
    return this.answer();
  }

  /** Rejects: there is no network. */
  trustedCertificates(): Promise<never> {
    return Promise.reject(new HostError("there is no network"));
  }

  /** Rejects: there is no network. */
  addresses(): Promise<never> {
    return this.trustedCertificates();
  }

  /** Rejects: there is no network. */
  ask(): Promise<never> {
    return this.trustedCertificates();
  }
}

/** A fake host for unit tests. Aborted commands end as `aborted` without the test. */
export class FakeHost implements Host {
  /** The network services. */
  readonly services = new FakeServices();
  /** The files, by path. */
  readonly files = new Map<string, FakeFile>();
  /** What differs in the status of a file from that of a file of root with the mode 0644. */
  readonly statuses = new Map<string, Partial<FileStatus>>();
  /** Lines of /etc/passwd and /etc/group. */
  passwd = "root:x:0:0:root:/root:/bin/bash\nwww:x:33:33::/srv:/bin/false";
  group = "root:x:0:\nwww:x:33:\nadm:x:4:www,root";
  /** The users and groups in these lines. */
  readonly accounts: Accounts = {
    user: (key) => Promise.resolve(find(parseUsers(this.passwd), key)),
    group: (key) => Promise.resolve(find(parseGroups(this.group), key)),
    groupIds: ({ name, groupId }) => {
      const others = parseGroups(this.group).filter(({ members }) => members.includes(name));
      return Promise.resolve([groupId, ...others.map(({ id }) => id)]);
    },
  };
  /** Examines the files one by one. */
  readonly survey: FileSurvey = {
    status: ({ path, follow }, call) => this.fileStatus(path, { ...call, follow }),
    digest: async ({ path }) => {
      const content = await smallFile(path, { host: this, signal: new AbortController().signal });
      return content.length === 0 ? undefined : digestFileContent(content);
    },
  };
  /** What scripts print, or their exit code too, by their arguments with spaces in between. */
  readonly inspections = new Map<string, string | Inspection>();
  /** The text files of the kernel, or why one cannot be read. */
  readonly kernelTexts = new Map<string, string | HostError>();
  /** The file systems, by a path on them. */
  readonly fileSystems = new Map<string, FileSystem>();
  /** The processes in the result of `processes`. */
  readonly running: ProcessEntry[] = [];
  /** The process id of this program in that result. */
  ownPid = 4_000_000;
  /** Whether that result hides processes of other users. */
  hidesOthers = false;
  /** The symbolic links, from their paths to the real paths. */
  readonly links = new Map<string, string>();
  /** All commands that were started, in order. */
  readonly shells: FakeShell[] = [];
  /** Paths for which `fileStatus` never returns. */
  readonly hanging = new Set<string>();
  /** Paths whose file system does not answer: `fileStatus` waits for the promise. */
  readonly stalling = new Map<string, Promise<void>>();
  /** Paths passed to `fileStatus` and `realPath`, in order. */
  readonly asked: string[] = [];
  /** Number of open files. */
  openFiles = 0;
  /** Maximum number of bytes per read. */
  readBytes = 7;
  /** If set, starting a command fails with a `HostError` with this message. */
  shellRefusal: string | undefined;

  async fileStatus(path: string, call: FileStatusCall = {}): Promise<FileStatus | undefined> {
    this.asked.push(path);
    const answer = this.stalling.get(path);
    if (answer !== undefined) call.stalled?.();
    await answer;
    if (this.hanging.has(path)) await new Promise(() => {});
    const linkTarget = this.links.get(path);
    const common = { mode: 0o644, userId: 0, groupId: 0, sizeBytes: 0 };
    if (linkTarget !== undefined && call.follow === false) {
      return { type: "symlink", ...common, linkTarget };
    }
    const file = this.files.get(linkTarget ?? path);
    if (file === undefined) return undefined;
    const status = { ...common, ...this.statuses.get(linkTarget ?? path) };
    if (typeof file === "string" || file instanceof Uint8Array) {
      return { type: "file", ...status, sizeBytes: file.length };
    }
    const types = { directory: "directory", other: "pipe", denied: "file" } as const;
    return { type: types[file.kind], ...status };
  }

  /** Reads `readBytes` at a time. */
  openFile(path: string, { fromByte = 0 } = {}): Promise<OpenFile | undefined> {
    const file = this.files.get(path);
    if (file === undefined) return Promise.resolve(undefined);
    if (typeof file !== "string" && !(file instanceof Uint8Array)) {
      return Promise.reject(
        file.kind === "denied"
          ? new DeniedError(path)
          : new HostError(`${path} is of another kind; expected a regular file`),
      );
    }
    let rest = typeof file === "string" ? new TextEncoder().encode(file) : file;
    rest = rest.subarray(fromByte);
    this.openFiles++;
    return Promise.resolve({
      read: (buffer) => {
        const count = Math.min(this.readBytes, buffer.length, rest.length);
        buffer.set(rest.subarray(0, count));
        rest = rest.subarray(count);
        return Promise.resolve(count === 0 ? undefined : count);
      },
      close: () => {
        this.openFiles--;
      },
    });
  }

  /** The names of the `files` in a directory. */
  list(path: string): Promise<string[]> {
    const below = [...this.files.keys()].filter((each) => each.startsWith(`${path}/`));
    return Promise.resolve(below.map((each) => each.slice(path.length + 1).split("/")[0]!));
  }

  /** Resolves `links`; another path is real if it is in `files`. */
  realPath(path: string): Promise<string | undefined> {
    this.asked.push(path);
    return Promise.resolve(this.links.get(path) ?? (this.files.has(path) ? path : undefined));
  }

  /** Returns the processes that the test defined. */
  processes(): Promise<ProcessList> {
    const { running, ownPid, hidesOthers } = this;
    return Promise.resolve({ processes: running, ownPid, hidesOthers });
  }

  /** Returns what `inspections` has for these arguments; otherwise the script fails. */
  inspect(_script: string, { args = [] }: InspectionCall = {}): Promise<Inspection> {
    const found = this.inspections.get(args.join(" ")) ?? { code: 1, output: "" };
    return Promise.resolve(typeof found === "string" ? { code: 0, output: found } : found);
  }

  /** Returns what is in `kernelTexts`. */
  kernelText(path: string): Promise<string | undefined> {
    const text = this.kernelTexts.get(path);
    return text instanceof HostError ? Promise.reject(text) : Promise.resolve(text);
  }

  /** Returns what is in `fileSystems`. */
  fileSystem(path: string): Promise<FileSystem | undefined> {
    return Promise.resolve(this.fileSystems.get(path));
  }

  /** Computes in this thread. */
  async compute<I, O>(computation: Computation<I, O>, input: I): Promise<O> {
    return (await computation.prepare(structuredClone(input)))();
  }

  /** Runs the work at once. */
  async pace<T>(work: () => T | Promise<T>): Promise<T> {
    return await work();
  }

  /** Starts a command that runs until the test ends it. */
  runShell(command: string, options: ShellOptions): Promise<ShellResult> {
    if (this.shellRefusal !== undefined) return Promise.reject(new HostError(this.shellRefusal));
    const ended = Promise.withResolvers<ShellResult>();
    const end = (result: Partial<ShellResult> = {}) =>
      ended.resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0, ...result });
    options.signal?.addEventListener("abort", () => end({ end: { type: "aborted" } }));
    this.shells.push({ command, options, end });
    return ended.promise;
  }

  /** An order is a command too: its JSON. */
  runWriter(order: object, options: ShellOptions): Promise<OrderResult> {
    return this.runShell(JSON.stringify(order), options);
  }
}

function find<T extends { name: string; id: number }>(
  accounts: readonly T[],
  key: string | number,
): T | undefined {
  return accounts.find(({ name, id }) => name === key || id === key);
}

/** A process: by default a child of init with a session of its own and no terminal. */
export function processEntry(
  fields: Partial<ProcessEntry> & { readonly pid: number; readonly command?: string },
): ProcessEntry {
  const { command, ...rest } = fields;
  return {
    parentPid: 1,
    userId: 0,
    sessionId: fields.pid,
    hasTerminal: false,
    name: "",
    isKernelThread: command === undefined && fields.executable === undefined,
    inContainer: false,
    arguments: command === undefined ? [] : command.split(" "),
    pipes: [],
    isOwnShell: false,
    ...rest,
  };
}
