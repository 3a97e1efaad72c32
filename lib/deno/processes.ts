/**
 * Lists the processes of the host from Linux procfs, which Deno refuses to read without
 * `--allow-all`: a helper script of `/bin/sh` reads it. The script works with GNU and BusyBox tools.
 * @module
 */
import { indexOfNeedle } from "@std/bytes";
import { HostError } from "../errors.ts";
import type { ProcessEntry, ProcessList } from "../host.ts";
import { hidesOthers, parseStat, parseStatus, type ProcessStat } from "./procfs.ts";
import { parseLinks, type ProcessLinks } from "./process_links.ts";
import { runHelper } from "./helper.ts";
import { isDetachedShell } from "./detached.ts";
import { isOwnShell } from "./action_shells.ts";
import { PROCESS_LIST_MAX_BYTES } from "../limits.ts";

/** Files of each process that the script prints, each as one part. */
const FILES = ["cmdline", "stat", "status"] as const;

/**
 * Prints the parts of the list: the process ids, the mounted file systems, the links of all
 * processes, then the files of each process. The command line of the helper itself, which ends with
 * a nonce, separates the parts: paths and command lines may contain any other text. `ls` and `cat`
 * fail for a process that has ended; another failure (one that was killed, or cannot start) ends
 * the script, since the list would not be complete. A few hundred processes at a time keep the
 * arguments below their maximum.
 */
const LIST_SCRIPT = `
  export QUOTING_STYLE=literal
  mark=/proc/$$/cmdline
  run() {
    "$@" 2>/dev/null
    status=$?
    [ $status -lt 126 ] || exit $status
  }
  set -- /proc/[0-9]*
  cat $mark
  echo "$@"
  cat $mark
  run cat /proc/mounts
  cat $mark
  batch= count=0
  for process; do
    batch="$batch $process/exe $process/cwd $process/fd/0 $process/fd/1 $process/fd/2"
    count=$((count + 1))
    [ $count -lt 400 ] && continue
    run ls -ln $batch
    batch= count=0
  done
  [ -z "$batch" ] || run ls -ln $batch
  cat $mark
  batch= count=0
  for process; do
    [ $process = /proc/$$ ] && continue
    batch="$batch $process/cmdline $mark $process/stat $mark $process/status $mark"
    count=$((count + 1))
    [ $count -lt 400 ] && continue
    run cat $batch
    batch= count=0
  done
  [ -z "$batch" ] || run cat $batch
  exit 0
`;

/** Reads one link at a time: for links that a line feed in a path makes ambiguous. */
function executablesScript(pids: readonly number[]): string {
  return `
    cat /proc/$$/cmdline
    for pid in ${pids.join(" ")}; do
      readlink "/proc/$pid/exe"
      cat /proc/$$/cmdline
    done 2>/dev/null
    exit 0
  `;
}

/** The parts that the script has printed of one process. */
interface Found {
  readonly pid: number;
  readonly commandLine: Uint8Array;
  readonly stat: ProcessStat;
  readonly status: string;
}

/** Lists the processes of this host. Rejects with `HostError`. */
export async function listProcesses(): Promise<ProcessList> {
  const { helperPid, parts } = await runMarked(LIST_SCRIPT);
  const [pidList, mounts, links, ...files] = parts;
  const pids = [...decode(pidList).matchAll(/\/proc\/(\d+)/g)].map((match) => Number(match[1]));
  if (!pids.includes(helperPid)) throw noProcfs();
  const others = pids.filter((pid) => pid !== helperPid);
  if (files.length !== others.length * FILES.length) {
    const counts = `${files.length} files of ${others.length} processes`;
    throw new HostError(`the process list is incomplete: ${counts}`);
  }
  const found = others.flatMap((pid, index) => {
    const [commandLine = new Uint8Array(), stat, status] = files.slice(index * FILES.length);
    const parsed = parseStat(decode(stat));
    return parsed === undefined ? [] : [{ pid, commandLine, stat: parsed, status: decode(status) }];
  });
  const linksOf = await readLinks(decode(links));
  const processes = found.filter(({ stat }) => !stat.isZombie)
    .map((process) => entryOf(process, linksOf.get(process.pid) ?? {}));
  const statusOf = (wanted: number) => found.find(({ pid }) => pid === wanted)?.status;
  return {
    processes,
    ownPid: Deno.pid,
    hidesOthers: hidesOthers({
      mounts: decode(mounts),
      ownStatus: statusOf(Deno.pid),
      initStatus: statusOf(1),
    }),
  };
}

async function readLinks(text: string): Promise<Map<number, ProcessLinks>> {
  const { links, ambiguous } = parseLinks(text);
  if (ambiguous.length === 0) return links;
  const { parts } = await runMarked(executablesScript(ambiguous));
  for (const [index, pid] of ambiguous.entries()) {
    const link = decode(parts[index]);
    links.set(pid, link === "" ? {} : { exe: link.slice(0, -1) });
  }
  return links;
}

/** Runs a script that prints a separator first and after each part, and splits its output. */
async function runMarked(script: string): Promise<{ helperPid: number; parts: Uint8Array[] }> {
  const nonce = crypto.randomUUID();
  const options = { args: [nonce], outputLimitBytes: PROCESS_LIST_MAX_BYTES };
  const { pid, stdout, code } = await runHelper(script, options);
  if (code !== 0) {
    throw new HostError(`the process list is incomplete: the helper script exited with ${code}`);
  }
  const endOfMark = new TextEncoder().encode(`${nonce}\0`);
  const firstEnd = indexOfNeedle(stdout, endOfMark);
  if (firstEnd === -1) throw noProcfs();
  const mark = stdout.subarray(0, firstEnd + endOfMark.length);
  const parts: Uint8Array[] = [];
  let start = mark.length;
  for (let next = start; (next = indexOfNeedle(stdout, mark, start)) !== -1;) {
    parts.push(stdout.subarray(start, next));
    start = next + mark.length;
  }
  return { helperPid: pid, parts };
}

function noProcfs(): HostError {
  return new HostError("/proc cannot be read; process_running needs Linux procfs");
}

function entryOf({ pid, commandLine, stat, status }: Found, links: ProcessLinks): ProcessEntry {
  const { uid = 0, inContainer } = parseStatus(status);
  const words = stat.isKernelThread ? [] : argumentsOf(commandLine);
  return {
    pid,
    parentPid: stat.parentPid,
    userId: uid,
    sessionId: stat.sessionId,
    hasTerminal: stat.hasTerminal,
    name: stat.name,
    isKernelThread: stat.isKernelThread,
    arguments: words,
    pipes: [links["fd/0"], links["fd/1"], links["fd/2"]].map(pipeName),
    isOwnShell: isOwnShell(words.join(" ")) || isDetachedShell(words.join(" ")),
    ...(inContainer !== undefined && { inContainer }),
    ...(links.exe !== undefined && { executable: links.exe }),
    ...(links.cwd !== undefined && { workingDirectory: links.cwd }),
  };
}

/** A program that changes its title leaves NUL bytes at the end, or none at all. */
function argumentsOf(commandLine: Uint8Array): string[] {
  const text = decode(commandLine).replace(/\0+$/, "");
  return text === "" ? [] : text.split("\0");
}

function pipeName(link: string | undefined): string | undefined {
  return link?.startsWith("pipe:[") ? link : undefined;
}

function decode(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes);
}
