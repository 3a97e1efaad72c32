/**
 * Tells the processes of gossipcheck, and those that called it, from all others: their arguments
 * contain what a check searches for, since they name the check file or the command itself.
 * @module
 */
import { calledProgram, type Program } from "../../base/called_program.ts";
import type { ProcessEntry, ProcessList } from "../../runtime/host.ts";
import { fileName, isShell, programName } from "./interpreters.ts";

/**
 * What a process is to gossipcheck. `own`: a program of gossipcheck, one that called it, that it
 * called, or that a pipe connects with it; its arguments satisfy no check. `caller`: a service that
 * called `gcheck` itself, such as a build server; it cannot be told from a wrapper. `other`: all
 * else.
 */
export type ProcessRole = "own" | "caller" | "other";

const OWN_PROGRAMS: readonly Program[] = ["gossipcheckd", "gcheck"];
/** What separates the words of a command in an argument, such as that of `sh -c`. */
const SEPARATORS = /[\s'"`;|&()<>{}$=,:\\]+/;

/** The program of gossipcheck that a process is, also if Deno runs it from its source. */
export function ownProgram(process: ProcessEntry): Program | undefined {
  const { executable, arguments: words } = process;
  const [path = "", ...args] = words;
  const called = fileName(path);
  if (fileName(executable ?? path) === "gossipcheck") return calledProgram(path, args).program;
  const byName = OWN_PROGRAMS.find((name) =>
    called === name || (executable !== undefined && fileName(executable) === name)
  );
  if (byName !== undefined || !programName(process).startsWith("deno")) return byName;
  return OWN_PROGRAMS.find((name) =>
    words.includes(`-P=${name}`) || words.includes(`--permission-set=${name}`) ||
    // "deno install" passes its copy of the configuration, which has the program's name.
    words.some((word) =>
      word.endsWith(`/.${name}/deno.json`) || word.endsWith(`/.${name}.deno.json`)
    )
  );
}

/** Decides the roles of all processes. */
export class ProcessRoles {
  readonly #byPid: ReadonlyMap<number, ProcessEntry>;
  readonly #roles = new Map<number, ProcessRole>();

  /** Takes a whole list: the parents of a process decide its role too. */
  constructor({ processes, ownPid }: ProcessList) {
    this.#byPid = new Map(processes.map((process) => [process.pid, process]));
    for (const process of processes) {
      const program = ownProgram(process);
      const isOwn = program !== undefined || process.pid === ownPid;
      if (!isOwn && !process.isOwnShell && !callsOwnProgram(process)) continue;
      this.#roles.set(process.pid, "own");
      if (!process.isOwnShell) this.#markCallers(process, { program });
    }
    this.#markChildrenOfShells(processes);
    this.#markReaders(processes);
  }

  /** The role of a process of the list. */
  of({ pid }: ProcessEntry): ProcessRole {
    return this.#roles.get(pid) ?? "other";
  }

  /** Whether its arguments do not count although they do not name a program of gossipcheck. */
  isPassedOver(process: ProcessEntry): boolean {
    return this.of(process) === "own" && ownProgram(process) === undefined &&
      !process.isOwnShell && !callsOwnProgram(process);
  }

  /**
   * Marks the processes that called this one: shells, commands that name a program of gossipcheck,
   * and for `gcheck` all that share its session, up to a service. The parents of a daemon may be
   * its supervisor, which is a service.
   */
  #markCallers(
    process: ProcessEntry,
    { program }: { readonly program: Program | undefined },
  ): void {
    for (let child = process;;) {
      const parent = this.#byPid.get(child.parentPid);
      if (parent === undefined || parent === child) return;
      const sharesSession = program !== "gossipcheckd" && parent.sessionId === child.sessionId;
      if (!isShell(parent) && !callsOwnProgram(parent) && ownProgram(parent) === undefined) {
        if (!sharesSession) return;
        if (isService(parent)) {
          if (!this.#roles.has(parent.pid)) this.#roles.set(parent.pid, "caller");
          return;
        }
      }
      this.#roles.set(parent.pid, "own");
      child = parent;
    }
  }

  /**
   * Marks what actions and checks run at the moment: the descendants of the shells that gossipcheck
   * started, each of which leads a session. What an action left in the background is no longer one,
   * since its parent has ended.
   */
  #markChildrenOfShells(processes: readonly ProcessEntry[]): void {
    const belongs = (process: ProcessEntry, depth = 0): boolean => {
      if (process.isOwnShell && process.pid === process.sessionId) return true;
      const parent = this.#byPid.get(process.parentPid);
      return parent !== undefined && parent !== process && depth < this.#byPid.size &&
        belongs(parent, depth + 1);
    };
    for (const process of processes) if (belongs(process)) this.#roles.set(process.pid, "own");
  }

  /** Marks the programs in a pipeline with `gcheck`, such as `gcheck check | grep nginx`. */
  #markReaders(processes: readonly ProcessEntry[]): void {
    const pipeline = processes.filter((process) => ownProgram(process) !== undefined);
    const reached = new Set(pipeline);
    const find = (pipe: string | undefined, end: (process: ProcessEntry) => boolean) => {
      if (pipe === undefined) return;
      for (const process of processes) {
        if (!reached.has(process) && end(process) && process.parentPid > 1) {
          reached.add(process);
          pipeline.push(process);
          this.#roles.set(process.pid, "own");
        }
      }
    };
    for (const { pipes: [input, output, errors] } of pipeline) {
      for (const pipe of [output, errors]) find(pipe, ({ pipes }) => pipes[0] === pipe);
      find(input, ({ pipes }) => pipes[1] === input);
    }
  }
}

/** Whether an argument of the process calls a program of gossipcheck, as that of `sudo` does. */
function callsOwnProgram({ arguments: words }: ProcessEntry): boolean {
  return words.some((word) =>
    OWN_PROGRAMS.some((name) =>
      word.includes(name) && word.split(SEPARATORS).some((part) => fileName(part) === name)
    )
  );
}

/** Whether init, or a supervisor that gives each service a session, started the process. */
function isService({ pid, parentPid, sessionId, hasTerminal }: ProcessEntry): boolean {
  return parentPid === 0 || pid === 1 || !hasTerminal && (pid === sessionId || parentPid === 1);
}
