/**
 * Lists the processes of the host from Linux procfs, which Deno refuses to read without
 * `--allow-all`: helper scripts of `/bin/sh` read it. The scripts work with GNU and BusyBox tools.
 * @module
 */
import { HostError } from "../../errors.ts";
import type { ProcessEntry, ProcessList } from "../../platform/host.ts";
import {
  hidesOthers,
  noProcfs,
  parseStat,
  parseStatus,
  type ProcessStat,
  RUN_READER,
} from "./procfs.ts";
import { parseLinks, type ProcessLinks } from "./process_links.ts";
import { ProcessSelection } from "./process_selection.ts";
import { CAT_FRAMES, END_FRAME, FRAME_END_FILE, runFramed } from "./batched_helper.ts";
import { isDetachedShell } from "../process/detached.ts";
import { isOwnShell } from "../process/action_shells.ts";
import { PROCESS_LIST_MAX_BYTES } from "../../limits.ts";
import { decodeUtf8 } from "../../utf8.ts";

/** Files of each process that the script prints, each as one frame. */
const FILES = ["cmdline", "stat", "status"] as const;
/** With more words or selected processes, all processes are read. That bounds the arguments of a helper. */
const WORDS_MAX = 500;
const SELECTED_MAX = 5_000;
/** How many threads are tried for a process without its main thread. Any of them may end meanwhile. */
const THREADS_TRIED = 4;

/**
 * Prints frames for the processes in its arguments, or else for all: their directories, the mounted file systems, their
 * links, then the files of each. Groups of 400 processes keep the arguments below their maximum.
 */
const LIST_SCRIPT = `
  export QUOTING_STYLE=literal TZ=UTC0
  end=${FRAME_END_FILE}
  ${RUN_READER}
  [ $# -gt 0 ] || set -- /proc/[0-9]*
  echo "$@"
  ${END_FRAME}
  run cat /proc/mounts
  ${END_FRAME}
  batch= count=0
  for process; do
    batch="$batch $process/exe $process/cwd $process/fd/0 $process/fd/1 $process/fd/2"
    batch="$batch $process/fd/10 $process/fd/11 $process/fd/12 $process/fd/255"
    count=$((count + 1))
    [ $count -lt 400 ] && continue
    run ls -ln $batch
    batch= count=0
  done
  [ -z "$batch" ] || run ls -ln $batch
  ${END_FRAME}
  batch= count=0
  for process; do
    [ $process = /proc/$$ ] && continue
    batch="$batch $process/cmdline $end $process/stat $end $process/status $end"
    count=$((count + 1))
    [ $count -lt 400 ] && continue
    run ${CAT_FRAMES} $batch
    batch= count=0
  done
  [ -z "$batch" ] || run ${CAT_FRAMES} $batch
  exit 0
`;

/** Prints the executable of each process as a frame: for paths with a line feed, which `ls` obscures. */
const EXECUTABLES_SCRIPT = `for pid; do readlink "/proc/$pid/exe"; ${END_FRAME}; done; exit 0`;
/** Prints the directories of the threads of each process as a frame. */
const THREADS_SCRIPT = `for pid; do echo "/proc/$pid/task"/*; ${END_FRAME}; done; exit 0`;

const DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

/** What the script has printed of one process or thread. */
interface Found {
  readonly pid: number;
  readonly commandLine: Uint8Array;
  readonly stat: ProcessStat;
  readonly name: Uint8Array;
  readonly status: string;
  readonly links: ProcessLinks;
}

/** What has been read of some processes. */
interface Details {
  readonly found: readonly Found[];
  /** `/proc/mounts` */
  readonly mounts: string;
}

/** Lists the processes of this host; `words` are as in `ProcessCall`. Rejects with `HostError`. */
export async function listProcesses(words?: readonly string[]): Promise<ProcessList> {
  const distinct = words && [...new Set(words)];
  const isSelective = distinct !== undefined && distinct.length <= WORDS_MAX;
  const selection = isSelective ? await ProcessSelection.scan(distinct) : undefined;
  const { found, mounts } = selection ? await readSelected(selection) : await readLiving();
  const statusOf = (wanted: number) => found.find(({ pid }) => pid === wanted)?.status;
  return {
    processes: found.filter(isAlive).map(entryOf).sort((a, b) => comparePids(a.pid, b.pid)),
    ownPid: Deno.pid,
    hidesOthers: hidesOthers({ mounts, ownStatus: statusOf(Deno.pid), initStatus: statusOf(1) }),
  };
}

/** The order of `/proc/*`, so that a message lists the same processes however they were selected. */
function comparePids(a: number, b: number): number {
  return String(a) < String(b) ? -1 : 1;
}

/** Reads the processes that contain a word, and those that are related to them. */
async function readSelected(selection: ProcessSelection): Promise<Details> {
  const asked = new Set<number>();
  let all: Details = { found: [], mounts: "" };
  // `hidesOthers` needs the first two.
  let wanted: readonly number[] = [1, Deno.pid, ...selection.candidates];
  while (true) {
    const pids = selection.withAncestors(wanted).filter((pid) => !asked.has(pid));
    if (pids.length === 0) return all;
    if (pids.length > SELECTED_MAX) return await readLiving();
    for (const pid of pids) asked.add(pid);
    const { found, mounts } = await readLiving(pids);
    all = { found: [...all.found, ...found], mounts };
    const outputs = new Set(found.flatMap(({ links }) => [links["fd/1"], links["fd/2"]]));
    wanted = [...outputs].filter(isPipe).flatMap((pipe) => selection.findReaders(pipe));
  }
}

/**
 * Reads some processes, or all. Linux shows no command line and no links for a main thread that has exited,
 * so those of another thread are read.
 */
async function readLiving(pids?: readonly number[]): Promise<Details> {
  const { found, mounts } = await readDetails(pids);
  const headless = found.filter((process) => process.stat.isZombie && isAlive(process));
  if (headless.length === 0) return { found, mounts };
  const threadIds = await listOtherThreads(headless.map(({ pid }) => pid));
  const threads = await readDetails([...threadIds.values()].flat());
  const withThread = (process: Found): Found => {
    const ids = threadIds.get(process.pid);
    const thread = threads.found.find(({ pid, stat }) => ids?.includes(pid) && !stat.isZombie);
    return thread ? { ...process, commandLine: thread.commandLine, links: thread.links } : process;
  };
  return { found: found.map(withThread), mounts };
}

async function listOtherThreads(pids: readonly number[]): Promise<Map<number, number[]>> {
  const { frames } = await runFramed(THREADS_SCRIPT, {
    args: pids.map(String),
    outputLimitBytes: PROCESS_LIST_MAX_BYTES,
  });
  return new Map(pids.map((pid, index) => {
    const ids = frames[index]?.text.match(/(?<=task\/)\d+/g)?.map(Number) ?? [];
    return [pid, ids.filter((id) => id !== pid).slice(0, THREADS_TRIED)];
  }));
}

/** Reads processes or threads by their ids, or all processes. Omits those that have ended. */
async function readDetails(ids?: readonly number[]): Promise<Details> {
  if (ids?.length === 0) return { found: [], mounts: "" };
  const { pid: helperPid, frames } = await runFramed(LIST_SCRIPT, {
    args: ids?.map((id) => `/proc/${id}`) ?? [],
    programs: ["cat", "ls", "env"],
    outputLimitBytes: PROCESS_LIST_MAX_BYTES,
  });
  const [pidList, mounts, links, ...files] = frames.map(({ output }) => output);
  const pids = decode(pidList).match(/\d+/g)?.map(Number) ?? [];
  if (ids === undefined && !pids.includes(helperPid)) throw noProcfs();
  const others = pids.filter((pid) => pid !== helperPid);
  if (files.length !== others.length * FILES.length) {
    const counts = `${files.length} files of ${others.length} processes`;
    throw new HostError(`the process list is incomplete: ${counts}`);
  }
  const linksByPid = await readLinks(decode(links));
  const found = others.flatMap((pid, index) => {
    const first = index * FILES.length;
    const [commandLine, statFile, status] = files.slice(first, first + FILES.length);
    const stat = parseStat(decode(statFile));
    if (stat === undefined) return [];
    const name = findNameBytes(statFile!);
    const links = linksByPid.get(pid) ?? {};
    return [{ pid, commandLine: commandLine!, stat, name, status: decode(status), links }];
  });
  return { found, mounts: decode(mounts) };
}

/** What a `stat` file has between its outer parentheses. */
function findNameBytes(stat: Uint8Array): Uint8Array {
  return stat.subarray(stat.indexOf("(".charCodeAt(0)) + 1, stat.lastIndexOf(")".charCodeAt(0)));
}

async function readLinks(text: string): Promise<Map<number, ProcessLinks>> {
  const { links, ambiguous } = parseLinks(text);
  if (ambiguous.length === 0) return links;
  const { frames } = await runFramed(EXECUTABLES_SCRIPT, {
    args: ambiguous.map(String),
    programs: ["readlink"],
    outputLimitBytes: PROCESS_LIST_MAX_BYTES,
  });
  for (const [index, pid] of ambiguous.entries()) {
    const link = frames[index]?.text ?? "";
    links.set(pid, link === "" ? {} : { exe: link.slice(0, -1) });
  }
  return links;
}

/** A process lives while any of its threads does. */
function isAlive({ stat }: Found): boolean {
  return !stat.isZombie || stat.threads > 1;
}

function entryOf({ pid, commandLine, stat, name, status, links }: Found): ProcessEntry {
  const { uid = 0, inContainer } = parseStatus(status);
  const words = stat.isKernelThread ? [] : argumentsOf(commandLine);
  const standard = [links["fd/0"], links["fd/1"], links["fd/2"]];
  // bash keeps its script at 255, and other shells at the first free descriptor from 10.
  const openFiles = [255, 10, 11, 12].flatMap((descriptor) => links[`fd/${descriptor}`] ?? []);
  return {
    pid,
    parentPid: stat.parentPid,
    userId: uid,
    sessionId: stat.sessionId,
    hasTerminal: stat.hasTerminal,
    name: stat.name,
    isKernelThread: stat.isKernelThread,
    arguments: words,
    pipes: standard.map((link) => isPipe(link) ? link : undefined),
    isOwnShell: isOwnShell(words.join(" ")) || isDetachedShell(words.join(" ")),
    ...(decodeUtf8(name) === undefined && { nameBytes: name.slice() }),
    ...(inContainer !== undefined && { inContainer }),
    ...(links.exe !== undefined && { executable: links.exe }),
    ...(links.cwd !== undefined && { workingDirectory: links.cwd }),
    ...(openFiles.length > 0 && { openFiles }),
  };
}

/** A program that changes its title leaves NUL bytes at the end, or none at all. */
function argumentsOf(commandLine: Uint8Array): string[] {
  const text = decode(commandLine).replace(/\0+$/, "");
  return text === "" ? [] : text.split("\0");
}

function isPipe(link: string | undefined): link is string {
  return link?.startsWith("pipe:[") === true;
}

function decode(bytes: Uint8Array | undefined): string {
  return DECODER.decode(bytes);
}
