/**
 * Reads the log of a service that has crashed after a change.
 * @module
 */
import { truncateUtf8 } from "../../../base/utf8.ts";
import { decodeJournalField } from "../../probes/logs/journal_log.ts";
import { listUnitMatches, MESSAGE_IDS, nameSignal } from "../../probes/unit_history.ts";
import {
  describeWorkload,
  splitUserUnit,
  type WorkloadName,
} from "../../probes/workloads/workload.ts";
import { endText } from "../../../model/check.ts";
import { ServiceOutput, type SortedOutput } from "../service_output.ts";
import { readContainerLog } from "./project_log.ts";
import type { ChangedService } from "./services.ts";

/** The number of lines of a log that are shown. */
export const LINES_MAX = 20;
const LINE_MAX_BYTES = 400;
/** The entries in which a crash is searched. systemd may have started the service again since. */
const ENTRIES_MAX = 500;
/** journald may store the last lines of a process after systemd's message about its end. */
const ENTRIES_AFTER_CRASH = 5;

/**
 * Without `--reverse`, systemd before 254 prints the oldest entries after `--since`. The timeout is short,
 * because the results of the change wait for this script. The rollback does not.
 */
const NEWEST_ENTRIES = "timeout -s KILL 3 journalctl --quiet --all --output=json --reverse " +
  `--lines=${ENTRIES_MAX} --output-fields=MESSAGE,MESSAGE_ID,EXIT_CODE,EXIT_STATUS "$@" 2>/dev/null`;

type Entry = Readonly<Record<string, unknown>>;

/** The part of a `Task` that reads and redacts a log. */
export type LogTask = Pick<ChangedService["task"], "pipeline" | "stopping"> & {
  readonly redactor: { text(text: string): string };
};

/** What the journal says about a service. */
export interface ServiceLog {
  /** Its last lines up to its last crash. */
  readonly output: ServiceOutput;
  /** Such as `shop.service ended with exit 1`. It is built from numbers, so every role may read it. */
  readonly exit: string | undefined;
}

/** A `ServiceLog` that may leave the member. */
export type CrashLog = SortedOutput & Pick<ServiceLog, "exit"> & {
  readonly workload: WorkloadName;
};

/**
 * Reads the journal between two Unix times. The `unit` may be that of a user, named as in `WorkloadName`. The output
 * is empty if it cannot be read. Never rejects.
 */
export async function readServiceLog(
  { task, unit }: { readonly task: LogTask; readonly unit: string },
  { sinceMs, untilMs }: { readonly sinceMs: number; readonly untilMs: number },
): Promise<ServiceLog> {
  const { pipeline: { host }, redactor, stopping: signal } = task;
  const [since, until] = [sinceMs, untilMs].map((timeMs) => `@${(timeMs / 1000).toFixed(3)}`);
  const args = [...selectUnit(unit), `--since=${since}`, `--until=${until}`];
  const newestFirst = await host.inspect(NEWEST_ENTRIES, { args, signal })
    .then(({ output }) => parseEntries(output)).catch((): Entry[] => []);
  const crash = newestFirst.find((entry) => entry.MESSAGE_ID === MESSAGE_IDS.processExit);
  const newest = crash ? Math.max(0, newestFirst.indexOf(crash) - ENTRIES_AFTER_CRASH) : 0;
  const entries = newestFirst.slice(newest, newest + LINES_MAX).reverse();
  const source = unit.includes("/") ? describeWorkload({ kind: "user service", name: unit }) : unit;
  const messages = entries.map((entry) => decodeJournalField(entry.MESSAGE));
  return {
    output: toServiceOutput(task, source, messages),
    exit: crash && `${redactor.text(source)} ended with ${describeExit(crash)}`,
  };
}

/** The last lines of a log, redacted and cut. */
export function toServiceOutput(
  { redactor }: LogTask,
  source: string,
  messages: readonly string[],
): ServiceOutput {
  // Redact first, because a secret that is cut may not be recognized.
  const lines = redactor.text(messages.join("\n")).split("\n").filter(Boolean).slice(-LINES_MAX);
  const text = lines.map((line) => `${truncateUtf8(line, LINE_MAX_BYTES).text}\n`).join("");
  return new ServiceOutput(source, text);
}

/** Reads the log of a project's failed container, before a rollback replaces it. Never rejects. */
export async function readProjectLog(
  service: ChangedService,
  sinceMs: number,
): Promise<ServiceLog | undefined> {
  const log = await readContainerLog(service, { sinceMs, lines: LINES_MAX }).catch(() => {});
  if (log === undefined) return undefined;
  const { source, text, exitCode: code } = log;
  return {
    output: toServiceOutput(service.task, source, [text]),
    exit: code === undefined ? code : `${source} ended with ${endText({ type: "exited", code })}`,
  };
}

/** `--user-unit` would select the units of the caller. */
function selectUnit(name: string): string[] {
  if (!name.includes("/")) return listUnitMatches(name);
  const { uid, unit } = splitUserUnit(name);
  return [`_UID=${uid}`, `_SYSTEMD_USER_UNIT=${unit}`, "+", `_UID=${uid}`, `USER_UNIT=${unit}`];
}

/** Leaves out a last line that the timeout has cut. */
function parseEntries(output: string): Entry[] {
  return output.split("\n").slice(0, -1).map((line) => JSON.parse(line));
}

function describeExit({ EXIT_CODE: kind, EXIT_STATUS: status }: Entry): string {
  const code = Number(status);
  if (kind === "exited") return endText({ type: "exited", code });
  return endText({ type: "signaled", signal: nameSignal(code) });
}
