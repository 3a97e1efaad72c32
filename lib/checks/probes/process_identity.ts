/**
 * Decides which program a process runs, if it shows the name of a wanted program but not its path. Linux
 * records the executable of a process, but not its script. The arguments name the script only relative to a
 * directory that the process may have left, and a new title replaces them.
 * @module
 */
import { dirname } from "@std/path";
import { HostError } from "../../base/errors.ts";
import { isWithin } from "../../base/paths.ts";
import type { ProcessEntry } from "../../base/platform/host.ts";
import type { ProbeContext } from "../probe_context.ts";
import {
  fileName,
  findCompletedScript,
  findWrittenScript,
  inWorkingDirectory,
  isInterpreter,
  isMultiCall,
  isShell,
  programName,
  scriptOf,
} from "./interpreters.ts";
import { hasName } from "./process_names.ts";

/** What follows the path of a running executable that an upgrade has replaced. */
const REPLACED = /(?:\.dpkg-(?:new|tmp)|;[\da-f]{8})? \(deleted\)$/;
/** What separates the words of a title, such as `worker: idle (2 jobs)`. */
const TITLE_SEPARATORS = /[\s:,;()[\]]+/;
/** The dynamic linker, which runs the program that its first argument names. */
const LINKER = /^ld(?:-[\w.-]+)?\.so[\d.]*$/;

/** The program of a process: its real path, or `undefined` if that cannot be told. */
export interface ProcessIdentity {
  readonly program: string | undefined;
}

const UNKNOWN: ProcessIdentity = { program: undefined };

/** The path that a running file had before it was deleted or replaced. */
export function withoutDeletionMark(path: string): string {
  return path.replace(REPLACED, "");
}

/** A file name without its extension, as a script may use it in its title. */
export function withoutExtension(name: string): string {
  return name.replace(/(?<=.)\.[a-z]+$/, "");
}

/** The script that a shell has open, if it was started by a relative path. No change of directory affects it. */
export function findOpenScript(process: ProcessEntry): string | undefined {
  const { openFiles } = process;
  if (openFiles === undefined || !isShell(process)) return undefined;
  const written = findWrittenScript(process);
  if (written === undefined || written.startsWith("/")) return undefined;
  return openFiles.map(withoutDeletionMark).find((path) => fileName(path) === fileName(written));
}

/** The program that a check names by its path. */
export class WantedProgram {
  readonly #path: string;
  readonly #real: string | undefined;
  /** The file names of both. */
  readonly #names: readonly string[];
  readonly #context: ProbeContext;

  /** `real` is `path` with its links resolved; `undefined` if it is relative or does not exist. */
  constructor(path: string, real: string | undefined, context: ProbeContext) {
    this.#path = path;
    this.#real = real;
    this.#names = [path, real ?? ""].map(fileName).filter((name) => name !== "");
    this.#context = context;
  }

  /**
   * The program of a process; `undefined` if the process does not show the wanted name. The files of such a
   * process are not examined, because they may be on a file system that hangs. Never rejects with `HostError`.
   */
  async identify(process: ProcessEntry): Promise<ProcessIdentity | undefined> {
    const { executable, isKernelThread } = process;
    if (isKernelThread) return undefined;
    const script = this.#findNamedScript(process);
    if (script !== undefined) return await this.#locateScript(script, process).catch(asUnknown);
    const completed = findCompletedScript(process);
    if (completed !== undefined && this.#isNamed(completed)) {
      return await this.#locateCompleted(completed, process).catch(asUnknown);
    }
    if (!this.#showsName(process)) return undefined;
    if (executable === undefined || executable.startsWith("/memfd:")) return UNKNOWN;
    const hidesScript = isInterpreter(programName(process)) &&
      findWrittenScript(process) === undefined && !this.#names.some(isInterpreter);
    if (hidesScript) return UNKNOWN;
    // All programs of BusyBox have one executable, which therefore identifies none of them.
    return isMultiCall(executable) ? undefined : { program: withoutDeletionMark(executable) };
  }

  /** Whether a real path is that of the wanted program, even if its file has been deleted. */
  async isAt(program: string): Promise<boolean> {
    if (this.#real !== undefined || !this.#path.startsWith("/")) return program === this.#real;
    return program === (await this.#locate(this.#path).catch(asUnknown)).program;
  }

  /**
   * Whether a process runs what a link in the path has led to earlier: it was started by that path, or its program
   * differs from the present one only in the name that the link supplies.
   */
  isOtherRelease(process: ProcessEntry, program: string): boolean {
    const real = this.#real;
    if (real === undefined || real === this.#path) return false;
    if (program === real) return false;
    const [called = ""] = process.arguments;
    if (isWithin(called, this.#path.replace(/\/$/, ""))) return !isWithin(program, real);
    const parts = program.split("/");
    const realParts = real.split("/");
    const differing = realParts.filter((part, index) => part !== parts[index]);
    const isSibling = parts.length === realParts.length && differing.length === 1;
    return isSibling && !this.#path.split("/").includes(differing[0]!);
  }

  /** The script of a process as it is written, if it has the wanted name. */
  #findNamedScript(process: ProcessEntry): string | undefined {
    const scripts = [findWrittenScript(process), ...listImpliedScripts(process)];
    return scripts.find((script) => script !== undefined && this.#isNamed(script));
  }

  /** Whether the name, the executable or the title of a process is that of the wanted program. */
  #showsName(process: ProcessEntry): boolean {
    const { executable = "", arguments: [title = ""] } = process;
    const words = title.split(TITLE_SEPARATORS);
    return this.#names.some((name) => hasName(process, name)) ||
      [withoutDeletionMark(executable), title, ...words].some((word) => this.#isNamed(word)) ||
      (words.length > 1 && this.#names.map(withoutExtension).includes(words[0]!));
  }

  #isNamed(path: string): boolean {
    return this.#names.includes(fileName(path));
  }

  /** An interpreter adds an extension only if no file has the name as it is written. */
  async #locateCompleted(completed: string, process: ProcessEntry): Promise<ProcessIdentity> {
    const written = scriptOf(process);
    const status = written?.startsWith("/")
      ? await this.#context.host.fileStatus(written, this.#context)
      : undefined;
    if (status?.type === "file") return { program: written };
    return await this.#locateScript(completed, process);
  }

  async #locateScript(script: string, process: ProcessEntry): Promise<ProcessIdentity> {
    if (script.startsWith("/")) return await this.#locate(script);
    const open = findOpenScript(process);
    if (open !== undefined) return { program: open };
    const { pid, workingDirectory, inContainer } = process;
    if (workingDirectory === undefined) return UNKNOWN;
    const { host } = this.#context;
    const directory = withoutDeletionMark(workingDirectory);
    const joined = inWorkingDirectory(script, { ...process, workingDirectory: directory });
    if (inContainer && await host.fileStatus(`/proc/${pid}/root${joined}`, this.#context)) {
      return { program: joined };
    }
    const real = await host.realPath(joined, this.#context);
    if (real !== undefined) return { program: real };
    // Either the script has been deleted, or the process has changed its directory.
    const wasThere = this.isOtherRelease(process, joined) || await this.isAt(joined);
    return wasThere ? { program: joined } : UNKNOWN;
  }

  /** Resolves the links of an absolute path. If the file has been deleted, those of its directory remain. */
  async #locate(path: string): Promise<ProcessIdentity> {
    const { host } = this.#context;
    const real = await host.realPath(path, this.#context);
    if (real !== undefined) return { program: real };
    const directory = await host.realPath(dirname(path), this.#context);
    return { program: directory === undefined ? path : `${directory}/${fileName(path)}` };
  }
}

/** The scripts that a process may run, other than by the arguments of a known interpreter. */
function listImpliedScripts(process: ProcessEntry): (string | undefined)[] {
  const [called = "", ...rest] = process.arguments;
  const program = programName(process);
  if (LINKER.test(program)) return rest.slice(0, 1);
  if (rest.length === 0) {
    if (!isInterpreter(program)) return [];
    // A title such as `/usr/sbin/spamd --daemon` or `node /srv/app.js`.
    const [first = "", second] = called.split(" ");
    const script = isInterpreter(fileName(first)) ? second : first;
    return script?.startsWith("/") ? [script] : [];
  }
  // For a line `#!`, the kernel passes the script after at most one option, and names the process after it.
  if (hasName(process, fileName(called)) || hasName(process, program)) return [];
  return rest.slice(0, 2).filter((word) => hasName(process, fileName(word)));
}

function asUnknown(error: unknown): ProcessIdentity {
  if (error instanceof HostError) return UNKNOWN;
  throw error;
}
