/**
 * Lists the processes of the host from Linux procfs, which Deno refuses to read without
 * `--allow-all`: a helper script of `/bin/sh` reads it. The script works with GNU and BusyBox tools.
 * @module
 */
import { HostError } from "../../errors.ts";
import type { ProcessEntry, ProcessList } from "../../platform/host.ts";
import { hidesOthers, parseStat, parseStatus, type ProcessStat } from "./procfs.ts";
import { parseLinks, type ProcessLinks } from "./process_links.ts";
import { CAT_FRAMES, END_FRAME, FRAME_END_FILE, runFramed } from "./batched_helper.ts";
import { isDetachedShell } from "../process/detached.ts";
import { isOwnShell } from "../process/action_shells.ts";
import { PROCESS_LIST_MAX_BYTES } from "../../limits.ts";

/** Files of each process that the script prints, each as one frame. */
const FILES = ["cmdline", "stat", "status"] as const;

/**
 * Prints frames: the process ids, the mounted file systems, the links of all processes, then the files
 * of each process. `ls` and `cat` fail for a process that has ended; any other failure ends the script,
 * since the list would be incomplete. Groups of 400 processes keep the arguments below their maximum.
 */
const LIST_SCRIPT = `
  export QUOTING_STYLE=literal
  end=${FRAME_END_FILE}
  run() {
    "$@" 2>/dev/null
    status=$?
    [ $status -lt 126 ] || exit $status
  }
  set -- /proc/[0-9]*
  echo "$@"
  ${END_FRAME}
  run cat /proc/mounts
  ${END_FRAME}
  batch= count=0
  for process; do
    batch="$batch $process/exe $process/cwd $process/fd/0 $process/fd/1 $process/fd/2"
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

/** What the script has printed of one process. */
interface Found {
  readonly pid: number;
  readonly commandLine: Uint8Array;
  readonly stat: ProcessStat;
  readonly status: string;
}

/** Lists the processes of this host. Rejects with `HostError`. */
export async function listProcesses(): Promise<ProcessList> {
  const { pid: helperPid, frames } = await runFramed(LIST_SCRIPT, {
    programs: ["cat", "ls", "env"],
    outputLimitBytes: PROCESS_LIST_MAX_BYTES,
  });
  const [pidList, mounts, links, ...files] = frames.map(({ output }) => output);
  const pids = [...decode(pidList).matchAll(/\/proc\/(\d+)/g)].map((match) => Number(match[1]));
  if (!pids.includes(helperPid)) throw noProcfs();
  const others = pids.filter((pid) => pid !== helperPid);
  if (files.length !== others.length * FILES.length) {
    const counts = `${files.length} files of ${others.length} processes`;
    throw new HostError(`the process list is incomplete: ${counts}`);
  }
  const found = others.flatMap((pid, index) => {
    const first = index * FILES.length;
    const [commandLine = new Uint8Array(), stat, status] = files.slice(first, first + FILES.length);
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
