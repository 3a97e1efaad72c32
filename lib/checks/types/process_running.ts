/**
 * Check type `process_running`: searches for a process by its executable, its command line or both.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { ProcessEntry, ProcessList } from "../../base/platform/host.ts";
import { NAMED_MAX } from "../../base/limits.ts";
import { isWithin } from "../../base/paths.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import {
  type CheckType,
  defineCheckType,
  type FieldValues,
  optional,
  type ProbeContext,
  type ProbeOutcome,
  withDefault,
} from "../check_type.ts";
import { withBroadMatch } from "../outcomes.ts";
import { fileName, isMultiCall, programName, scriptOf } from "../probes/interpreters.ts";
import { BOOLEAN, choice, NAME, PART, PATH_PART, quantity, TEXT } from "../fields/kinds.ts";
import { ownProgram, type ProcessRole, ProcessRoles } from "../probes/process_roles.ts";
import { parseQuantity, type Quantity } from "../fields/quantity.ts";

/** Process ids that a message lists. */
const LISTED_PIDS = 5;
/** Bytes that Linux keeps of the name of a program (`TASK_COMM_LEN` without the NUL byte). */
const NAME_BYTES = 15;
/** A number of processes that no host has. */
const MANY = 1e9;
/** What follows the path of a running executable that an upgrade has replaced. */
const REPLACED = /(?:\.dpkg-(?:new|tmp)|;[\da-f]{8})? \(deleted\)$/;

/** The definition of `process_running`. */
export const PROCESS_RUNNING: CheckType = defineCheckType({
  name: "process_running",
  summary: "Passes if at least one process, or the given number of processes, matches all the " +
    "given fields. To avoid false matches, the check ignores the command-line arguments " +
    "of gossipcheck's own processes and of running actions. It also ignores the " +
    "arguments of the commands that started gcheck or gossipcheckd, such as sudo, ssh " +
    "or a shell. These processes can still match by their executable.",
  fields: {
    path: optional(
      PATH_PART,
      "Part of the path of the executable, or of the script that an interpreter runs. If " +
        "you give an absolute path, its symbolic links are resolved. For a kernel thread, " +
        "the thread's name is compared instead. A check that does not run as root cannot " +
        "see the executables of other users' processes. If another user's process has the " +
        "program's name in its command line, the check cannot tell whether it matches, and " +
        "the outcome is error.",
    ),
    exact: withDefault(BOOLEAN, {
      summary:
        "If true, `path` is the whole absolute path, so that /opt/bin/agent does not match " +
        "/opt/bin/agent-updater. Without it, `check`, `local-check` and `plan` warn if `path` " +
        "names an existing program and only other programs match.",
      default: false,
    }),
    check: optional(
      PART,
      "Part of the command line, in which the arguments are separated by single spaces. " +
        "The command line of a kernel thread is its name in brackets, as in [kthreadd].",
    ),
    comm: optional(
      TEXT,
      "Name of the program or thread, as `ps -o comm` shows it. Only the first 15 bytes " +
        "are compared, because Linux stores only that many. Trailing blanks are ignored.",
    ),
    user: optional(NAME, "Name or id of the effective user of the process."),
    count: optional(
      quantity("number"),
      'How many processes match: 3, ">=2" or ">=2,<=8". Default: at least one.',
    ),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if no process matches.",
      default: false,
    }),
    scope: withDefault(choice("all", "host"), {
      summary: "`all` includes the processes in containers. `host` ignores them, and every other " +
        "process in a separate PID namespace.",
      default: "all",
    }),
  },
  conflictIn({ exact, path = "" }) {
    const isWhole = typeof path !== "string" || /^(?:\/|\{\{).*[^/]$/s.test(path);
    if (exact !== true || isWhole) return undefined;
    return { field: "exact", message: 'needs a "path" that is the absolute path of a program' };
  },
  atLeastOneOf: ["path", "check", "comm", "user"],
  needsProcesses: true,
  addition: {
    word: "process",
    fieldsOf: (named): FieldValues => {
      if (!named.startsWith("/")) return { comm: named };
      return named.endsWith("/") ? { path: named } : { path: named, exact: true };
    },
    observed: [],
    missing: { absent: true },
  },
  readsFiles: () => true,
  example: { path: "/usr/sbin/sshd", exact: true, check: "-D" },
  async probe({ count, absent, ...fields }, context) {
    const userId = fields.user === undefined ? undefined : await userIdOf(fields.user, context);
    const wanted = { ...fields, userId };
    const list = await context.host.processes(context);
    const thresholds: Thresholds = absent
      ? [["fail", NONE]]
      : [["fail", count?.expected ? count : SOME], ["warning", count?.warn]];
    const search = new Search(wanted, list);
    const outcome = withBroadMatch(
      await judge(search, thresholds, context),
      await search.describeOtherPrograms(context).catch(ignoreHostError),
    );
    if (!search.hasPaddedName()) return outcome;
    const earlier = new Search({ ...wanted, comparesBlanks: true }, list);
    const before = await judge(earlier, thresholds, context).catch(ignoreHostError);
    return before?.status === outcome.status ? outcome : { ...outcome, correctedIn: "0.9.0" };
  },
});

/** The expected numbers of processes, each with the status that another number has. */
type Thresholds = readonly (readonly ["fail" | "warning", Quantity | undefined])[];

/** Rejects with `HostError` if the outcome depends on a process that cannot be inspected. */
async function judge(
  search: Search,
  thresholds: Thresholds,
  context: ProbeContext,
): Promise<ProbeOutcome> {
  for (const [status, wanted] of thresholds) {
    if (!wanted || isCountExpected(wanted, { least: search.found().length, most: Infinity })) {
      continue;
    }
    const found = await search.foundResolved(context);
    const doubt = search.doubt();
    const most = found.length + (doubt?.processes ?? 0);
    const isExpected = isCountExpected(wanted, { least: found.length, most });
    if (isExpected) continue;
    if (isExpected === undefined) throw new HostError(`cannot tell: ${doubt?.reason}`);
    const expected = wanted === SOME ? "" : `; expected ${wanted.expected}`;
    return { status, reason: `${search.finding(found)}${expected}` };
  }
  return { status: "pass" };
}

/** For a search that must not change the outcome. */
function ignoreHostError(error: unknown): undefined {
  if (error instanceof HostError) return undefined;
  throw error;
}

const SOME = parseQuantity(">=1", ["number"]);
const NONE: Quantity = { ...parseQuantity("0", ["number"]), expected: "none" };

/**
 * Whether every process count from `least` to `most` is as expected (true), or none is (false). Returns
 * `undefined` if the result depends on the exact count.
 */
function isCountExpected(
  wanted: Quantity,
  { least, most }: { readonly least: number; readonly most: number },
): boolean | undefined {
  const numbers = new Set([least, Math.min(most, MANY)]);
  // Try the counts near `least`: in practice, the threshold of a comparison is not far above it.
  for (let number = least; number <= Math.min(most, least + 1_000); number++) numbers.add(number);
  const results = new Set([...numbers].map((number) => wanted.matches({ number })));
  return results.size === 1 ? results.has(true) : undefined;
}

/** The id of a user; -1, which matches no process, if the user does not exist. */
async function userIdOf(name: string, context: ProbeContext): Promise<number> {
  if (/^\d+$/.test(name)) return Number(name);
  return (await context.host.accounts.user(name, context))?.id ?? -1;
}

/** What to search for. */
interface Wanted {
  readonly path: string | undefined;
  readonly exact: boolean;
  readonly check: string | undefined;
  readonly comm: string | undefined;
  /** Whether trailing blanks of a name count, as they did before 0.9.0. */
  readonly comparesBlanks?: boolean;
  readonly user: string | undefined;
  /** The id of `user`. */
  readonly userId: number | undefined;
  readonly scope: "all" | "host";
}

/** Why more processes may match than were found. */
interface Doubt {
  /** How many more. */
  readonly processes: number;
  readonly reason: string;
}

/** One search of a list of processes. */
class Search {
  readonly #wanted: Wanted;
  readonly #roles: ProcessRoles;
  readonly #list: ProcessList;
  /** The processes that match all fields except `path`. */
  readonly #candidates: readonly ProcessEntry[];
  /** The last result of `foundResolved`. */
  #resolved: readonly ProcessEntry[] | undefined;

  constructor(wanted: Wanted, list: ProcessList) {
    this.#wanted = wanted;
    this.#roles = new ProcessRoles(list);
    this.#list = list;
    this.#candidates = list.processes.filter((process) =>
      this.#isMeant(process) && this.#hasText(visibleText(process, this.#roles.of(process)))
    );
  }

  /** The matching processes. `alsoHas` accepts further processes that match `path` under another name. */
  found(alsoHas: (process: ProcessEntry) => boolean = () => false): readonly ProcessEntry[] {
    const { path } = this.#wanted;
    return this.#candidates.filter((process) =>
      path === undefined ||
      pathsOf(process, this.#roles.of(process)).some((each) => this.#isMatch(each, path)) ||
      alsoHas(process)
    );
  }

  /**
   * The matching processes, including those that match after symbolic links are resolved. The script of a
   * process is resolved only if its name could match, because it may be on a file system that hangs.
   */
  async foundResolved(context: ProbeContext): Promise<readonly ProcessEntry[]> {
    const { path } = this.#wanted;
    if (path === undefined || !path.startsWith("/")) return this.found();
    const { host } = context;
    const real = await host.realPath(path, context);
    if (real === undefined) return this.found();
    const names = [fileName(path), fileName(real)];
    const scripts = new Set(
      this.#candidates.filter((process) => this.#roles.of(process) !== "own")
        .map(scriptOf).filter((script) => script?.startsWith("/")),
    );
    const same = new Set<string>();
    for (const script of scripts) {
      if (script === undefined || !names.includes(fileName(script))) continue;
      if (await host.realPath(script, context) === real) same.add(script);
    }
    this.#resolved = this.found((process) =>
      this.#isProgram(process, { path, real }) ||
      (this.#roles.of(process) !== "own" && same.has(scriptOf(process) ?? ""))
    );
    return this.#resolved;
  }

  /** Names the programs that have matched, if `path` is an existing program and is none of them. */
  async describeOtherPrograms(context: ProbeContext): Promise<string | undefined> {
    const { path, exact } = this.#wanted;
    if (exact || !path?.startsWith("/") || path.endsWith("/")) return undefined;
    const programs = (this.#resolved ?? this.found()).map((process) => {
      const paths = pathsOf(process, this.#roles.of(process));
      return (paths.find((each) => each.includes(path)) ?? paths.at(-1)!).replace(REPLACED, "");
    });
    // The usual cases need no file system, which may hang.
    if (programs.length === 0 || programs.some((each) => isWithin(each, path))) return undefined;
    const whole = new Search({ ...this.#wanted, exact: true }, this.#list);
    if ((await whole.foundResolved(context)).length > 0) return undefined;
    if ((await context.host.fileStatus(path, context))?.type !== "file") return undefined;
    const names = [...new Set(programs)].sort().slice(0, NAMED_MAX).join(", ");
    return `only other programs match ${path}: ${names}; add "exact: true" to compare the whole path`;
  }

  /** Whether trailing blanks may decide if a process matches `comm`. */
  hasPaddedName(): boolean {
    const { comm } = this.#wanted;
    return comm !== undefined && this.#candidates.some(({ name }) => name !== comm);
  }

  /** What was found, for a message: `no process has "nginx" in its command line`. */
  finding(found: readonly ProcessEntry[]): string {
    const wanted = this.#description();
    const where = this.#wanted.scope === "host" ? " of the host itself" : "";
    if (found.length === 1) return `pid ${pidsOf(found)}${where} has ${wanted}`;
    if (found.length > 1) {
      return `${found.length} processes${where} have ${wanted}: pid ${pidsOf(found)}`;
    }
    const passedOver = this.#list.processes.filter((process) =>
      this.#roles.isPassedOver(process) && this.#matchesByArguments(process)
    );
    if (passedOver.length === 0) return `no process${where} has ${wanted}`;
    const pids = pidsOf(passedOver);
    return `no process${where} has ${wanted}, apart from pid ${pids}, which called gcheck or ` +
      "shares its pipeline";
  }

  /** Why more processes may match; `undefined` if none can. */
  doubt(): Doubt | undefined {
    const wanted = this.#description();
    const callers = this.#list.processes.filter((process) =>
      this.#roles.of(process) === "caller" && this.#matchesByArguments(process) &&
      !this.found().includes(process)
    );
    // A process with a hidden executable may match if its command line names the program.
    const program = this.#wanted.path?.split("/").findLast((part) => part !== "");
    const hidden = this.#candidates.filter((process) =>
      process.executable === undefined && !process.isKernelThread && program !== undefined &&
      commandLineOf(process).includes(program)
    );
    const isUnclear = this.#wanted.scope === "host" &&
      this.#list.processes.some(({ inContainer }) => inContainer === undefined);
    const doubts: Doubt[] = [
      {
        processes: callers.length,
        reason: `pid ${
          pidsOf(callers)
        } has ${wanted}, but it called gcheck; check its path instead`,
      },
      {
        processes: hidden.length,
        reason:
          `only root can read the executable of pid ${pidsOf(hidden)}, and no other process ` +
          `has ${wanted}`,
      },
      {
        processes: this.#list.hidesOthers ? Infinity : 0,
        reason: "/proc hides processes of other users (mounted with hidepid), and no visible " +
          `process has ${wanted}; run gossipcheckd as root or in the group of the mount option gid`,
      },
      {
        processes: isUnclear ? Infinity : 0,
        reason: "scope host needs the NSpid of Linux 4.1 or later in /proc",
      },
    ];
    const processes = doubts.reduce((sum, doubt) => sum + doubt.processes, 0);
    const first = doubts.find((doubt) => doubt.processes > 0);
    return first && { processes, reason: first.reason };
  }

  #description(): string {
    const { path, exact, check, comm, user } = this.#wanted;
    const place = exact ? "as" : "in";
    return [
      ...(path === undefined ? [] : [`${JSON.stringify(path)} ${place} its executable's path`]),
      ...(check === undefined ? [] : [`${JSON.stringify(check)} in its command line`]),
      ...(comm === undefined ? [] : [`the name ${JSON.stringify(comm)}`]),
      ...(user === undefined ? [] : [`the user ${JSON.stringify(user)}`]),
    ].join(" and ");
  }

  /** Whether the process matches `scope`, `comm` and `user`. */
  #isMeant({ inContainer, name, userId }: ProcessEntry): boolean {
    const { scope, comm, userId: wantedUser } = this.#wanted;
    return (scope === "all" || inContainer === false) &&
      (comm === undefined || this.#hasName(name, comm)) &&
      (wantedUser === undefined || userId === wantedUser);
  }

  #hasName(name: string, comm: string): boolean {
    const forms = [comm, truncateUtf8(comm, NAME_BYTES).text];
    if (this.#wanted.comparesBlanks) return forms.includes(name);
    // A `comm` that is cut after a blank must not match the shorter name of another program.
    return forms.includes(name) || name.trimEnd() === comm.trimEnd();
  }

  #isMatch(found: string, path: string): boolean {
    return this.#wanted.exact ? found.replace(REPLACED, "") === path : found.includes(path);
  }

  #hasText(text: string): boolean {
    const { check } = this.#wanted;
    return check === undefined || text.includes(check);
  }

  /** Whether the process would match if its arguments were not ignored. */
  #matchesByArguments(process: ProcessEntry): boolean {
    const { path } = this.#wanted;
    return this.#isMeant(process) && this.#hasText(commandLineOf(process)) &&
      (path === undefined || pathsOf(process, "other").some((each) => this.#isMatch(each, path)));
  }

  /** Whether the process runs the executable or script at `real`, or one inside the directory `real`. */
  #isProgram(process: ProcessEntry, { path, real }: { path: string; real: string }): boolean {
    const called = ownProgram(process) ?? programName(process);
    return pathsOf(process, this.#roles.of(process)).some((each) =>
      this.#isMatch(each, real) && (!isMultiCall(each) || fileName(path) === called)
    );
  }
}

/** The paths that `path` is compared with. */
function pathsOf(process: ProcessEntry, role: ProcessRole): string[] {
  const script = role === "own" ? ownProgram(process) : scriptOf(process);
  const thread = process.isKernelThread ? process.name : undefined;
  return [process.executable, script, thread].filter((path) => path !== undefined);
}

/** The text that `check` is compared with. */
function visibleText(process: ProcessEntry, role: ProcessRole): string {
  return role === "other" ? commandLineOf(process) : pathsOf(process, "own").join(" ");
}

/** As `ps` shows it. */
function commandLineOf({ name, arguments: words }: ProcessEntry): string {
  return words.length === 0 ? `[${name}]` : words.join(" ");
}

function pidsOf(processes: readonly ProcessEntry[]): string {
  return processes.slice(0, LISTED_PIDS).map(({ pid }) => pid).join(", ");
}
