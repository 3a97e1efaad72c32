/**
 * Selects the processes that are worth reading in detail. It costs several times less to search all command
 * lines with `grep`, and to read one file and three links of each process, than to read everything.
 * @module
 */
import { HostError, ProcessError, TransientError } from "../../errors.ts";
import { PROCESS_LIST_MAX_BYTES } from "../../limits.ts";
import { END_FRAME, runFramed } from "./batched_helper.ts";
import { parseLinks } from "./process_links.ts";
import { parseStatSummaries, RUN_READER, type StatSummary } from "./procfs.ts";

/** Each program and shell of gossipcheck, and each command that calls one, contains one of these. */
const OWN_WORDS = ["gossipcheck", "gcheck"];
/** With more processes, the arguments of one `ls` come close to their maximum size. */
const GROUP_MAX = 5_000;

/**
 * Prints three frames for a group of processes: their `stat` files, the names of the `cmdline` files that
 * contain a word, and their links. More than `$1` processes are split into groups by their last digit. The words
 * are in no command line, where `pgrep -f` would find them. With `TZ`, `ls` does not look for the time zone in each line.
 */
const SCAN_SCRIPT = `
  export QUOTING_STYLE=literal TZ=UTC0
  ${RUN_READER}
  scan() {
    run grep -a -h '' $(printf '%s/stat ' "$@")
    ${END_FRAME}
    printf '%s\\n' "$GOSSIPCHECK_WORDS" | run grep -l -F -f - $(printf '%s/cmdline ' "$@") || exit
    ${END_FRAME}
    run ls -ln $(printf '%s/exe ' "$@"; printf '%s/cwd ' "$@"; printf '%s/fd/0 ' "$@")
    ${END_FRAME}
  }
  most=$1
  set -- /proc/[0-9]*
  if [ $# -le "$most" ]; then
    scan "$@"
  else
    for digit in 0 1 2 3 4 5 6 7 8 9; do scan /proc/*"$digit"; done
  fi
`;

/** The processes that contain a word, and how all processes are related. */
export class ProcessSelection {
  /** The processes that may contain a word, and those of gossipcheck. */
  readonly candidates: readonly number[];
  readonly #parents: ReadonlyMap<number, number>;
  /** The processes by their stdin. */
  readonly #readers: ReadonlyMap<string, readonly number[]>;

  constructor(
    candidates: readonly number[],
    parents: ReadonlyMap<number, number>,
    readers: ReadonlyMap<string, readonly number[]>,
  ) {
    this.candidates = candidates;
    this.#parents = parents;
    this.#readers = readers;
  }

  /**
   * Searches all processes for the `words` of `ProcessCall`. Resolves with `undefined` if that does not work on
   * this host, as without `grep` or with one that stops at a NUL byte. Rejects with `HostError`.
   */
  static async scan(
    sought: readonly string[],
    groupMax = GROUP_MAX,
  ): Promise<ProcessSelection | undefined> {
    const words = [...OWN_WORDS, ...sought];
    const scanned = await runFramed(SCAN_SCRIPT, {
      args: [String(groupMax)],
      variables: { GOSSIPCHECK_WORDS: words.join("\n") },
      programs: ["grep", "ls"],
      outputLimitBytes: PROCESS_LIST_MAX_BYTES,
    }).catch(ignoreLastingError);
    if (scanned === undefined) return undefined;
    const { pid: helperPid, frames } = scanned;
    const joinFrames = (position: number) =>
      frames.filter((_, index) => index % 3 === position).map(({ text }) => text).join("");
    const summaries = parseStatSummaries(joinFrames(0));
    const byCommandLine = joinFrames(1).match(/\d+/g)?.map(Number) ?? [];
    const { links, ambiguous } = parseLinks(joinFrames(2));
    // The helper has an own word in its command line, so a search that has missed it has failed.
    const isListed = summaries.some(({ pid }) => pid === helperPid);
    if (!isListed || !byCommandLine.includes(helperPid)) return undefined;

    const hasWord = (text = "") => words.some((word) => text.includes(word));
    const mayHaveWord = ({ pid, name, hasEndedMainThread }: StatSummary) => {
      const { exe, cwd } = links.get(pid) ?? {};
      // Without the main thread, only the details show the command line and the links.
      return hasEndedMainThread || hasWord(name) || hasWord(exe) || hasWord(cwd);
    };
    const byOthers = summaries.filter(mayHaveWord).map(({ pid }) => pid);
    const candidates = new Set([...byCommandLine, ...byOthers, ...ambiguous]);
    candidates.delete(helperPid);
    return new ProcessSelection(
      [...candidates],
      new Map(summaries.map(({ pid, parentPid }) => [pid, parentPid])),
      Map.groupBy(links.keys(), (pid) => links.get(pid)?.["fd/0"] ?? ""),
    );
  }

  /** The given processes and all their ancestors. */
  withAncestors(pids: readonly number[]): number[] {
    const found = new Set(pids);
    // The loop also visits what it adds.
    for (const pid of found) {
      const parent = this.#parents.get(pid);
      if (parent) found.add(parent);
    }
    return [...found];
  }

  /** The processes whose stdin is this pipe. */
  findReaders(pipe: string): readonly number[] {
    return this.#readers.get(pipe) ?? [];
  }
}

/** An overloaded host would fare worse with a read of all processes. */
function ignoreLastingError(error: unknown): undefined {
  const isPassing = error instanceof TransientError || error instanceof ProcessError;
  if (error instanceof HostError && !isPassing) return undefined;
  throw error;
}
