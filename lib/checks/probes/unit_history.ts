/**
 * What has happened to a unit of systemd: how long it has run, whether it is in a crash loop, and how
 * its last run ended. systemd keeps only the present run, and forgets that at a reboot or when it
 * unloads the unit. So the journal and the node's own memory are asked too.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines } from "./programs.ts";

/** Properties of a unit, as `systemctl show` prints them in UTC; `Uptime` is that of the machine. */
export type UnitProperties = Readonly<Record<string, string | undefined>>;

/** The properties that this module reads. */
export const HISTORY_PROPERTIES: readonly string[] = [
  "NRestarts",
  "ActiveEnterTimestamp",
  "ActiveEnterTimestampMonotonic",
  "ExecMainExitTimestamp",
  "ExecMainStatus",
  "SuccessExitStatus",
  "RemainAfterExit",
  "Result",
];

/** Two automatic restarts within this time are a crash loop. */
const LOOP_PERIOD_MAX_MS = 60_000;
/** A crash loop is over after a run of this time, or of twice its period if that is longer. */
const STABLE_MS = 10_000;

/** Ids of the messages of systemd (sd-messages.h). */
const RESTART_SCHEDULED = "5eb03494b6584870a536b337290809b3";
const UNIT_SUCCESS = "7ad2d189f7e94e70a38c781354912448";
const UNIT_FAILURE = "d9b373ed55a64feb8242e02dbe79a49c";
const UNIT_STARTED = "39f53479d3a045ac8e11786248231fbf";

/** Prints the newest messages with the ids from $2 on that the first process wrote of the unit $1. */
const MESSAGES_SCRIPT = `
  unit=$1
  shift
  journalctl --quiet --no-pager --output=json --lines=5 _PID=1 "UNIT=$unit" "$@" 2>/dev/null
`;
const RESTARTS_SCRIPT = 'sleep 1; systemctl show -p NRestarts -- "$1"';

/** How long a running unit has run; `undefined` if systemd does not say. */
export function uptimeMs(unit: UnitProperties, context: ProbeContext): number | undefined {
  // The uptime of the machine includes its sleep, and in some containers it is that of the container.
  const byWall = context.host.services.clock.wallMs() - timeOf(unit.ActiveEnterTimestamp);
  if (byWall >= 0) return byWall;
  const ms = 1_000 * Number(unit.Uptime) - Number(unit.ActiveEnterTimestampMonotonic) / 1_000;
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

/**
 * Whether systemd keeps restarting a running unit. Its counter does not say when the restarts were. If
 * the journal does not either, a young unit is watched until it restarts again or is stable.
 */
export async function isInCrashLoop(unit: UnitProperties, context: ProbeContext): Promise<boolean> {
  const restarts = Number(unit.NRestarts);
  const ranMs = uptimeMs(unit, context) ?? Infinity;
  if (!(restarts >= 2) || ranMs >= 2 * LOOP_PERIOD_MAX_MS) return false;
  const [before, last] = (await messagesOf(unit, [RESTART_SCHEDULED], context)).slice(-2);
  if (before !== undefined && last !== undefined) {
    const periodMs = last.atMs - before.atMs;
    return periodMs <= LOOP_PERIOD_MAX_MS && ranMs < Math.max(STABLE_MS, 2 * periodMs);
  }
  const watchMs = Math.min(STABLE_MS - ranMs, (context.timeoutMs ?? CHECK_TIMEOUT_MS) / 2);
  for (let watchedMs = 0; watchedMs < watchMs; watchedMs += 1_000) {
    context.stalled?.();
    const { output } = await context.host.inspect(RESTARTS_SCRIPT, {
      ...context,
      args: [unit.Id!],
    });
    if (Number(/^NRestarts=(\d+)/m.exec(output)?.[1]) > restarts) return true;
  }
  return false;
}

/** How a run of a unit ended. */
export interface UnitRun {
  /** In Unix milliseconds. */
  readonly endedMs: number;
  /** `success`, or how it failed, such as `exit-code`. */
  readonly result: string;
}

/** The last run of a unit that has ended, in any boot; `undefined` if none is recorded. */
export async function lastRun(
  unit: UnitProperties,
  context: ProbeContext,
): Promise<UnitRun | undefined> {
  const memory = context.memory?.shared<UnitRun>(`unit ${unit.Id}`);
  // Such a unit has its message of success only when it is stopped.
  const success = unit.RemainAfterExit === "yes" ? UNIT_STARTED : UNIT_SUCCESS;
  const logged = (await messagesOf(unit, [success, UNIT_FAILURE], context))
    // A start that a condition has skipped has the id of one that has finished.
    .filter(({ id, text }) => id !== UNIT_STARTED || /^(?:Finished|Started) /.test(text))
    .map(({ id, atMs, result }) => ({
      endedMs: atMs,
      result: id === success ? "success" : result ?? "failed",
    }));
  const nowMs = context.host.services.clock.wallMs();
  // Of equal times the earlier source wins: `reset-failed` changes what systemd shows.
  const remembered = memory?.read();
  const last = [logged.at(-1), (remembered?.endedMs ?? 0) <= nowMs && remembered, shownRun(unit)]
    .filter((run) => !!run)
    .reduce<UnitRun | undefined>((a, b) => a && a.endedMs >= b.endedMs ? a : b, undefined);
  if (last !== undefined) await memory?.write(last);
  return last;
}

function shownRun(unit: UnitProperties): UnitRun | undefined {
  const endedMs = timeOf(unit.ExecMainExitTimestamp);
  // A unit that runs again has the result `success`, and one with several commands is not done.
  if (Number.isNaN(endedMs) || unit.ActiveState?.endsWith("activating")) return undefined;
  const wasReset = unit.ExecMainStatus !== "0" && !unit.SuccessExitStatus;
  const { Result: result = "failed" } = unit;
  return { endedMs, result: result === "success" && wasReset ? "exit-code" : result };
}

interface UnitMessage {
  readonly id: string;
  readonly atMs: number;
  readonly text: string;
  readonly result: string | undefined;
}

/** The oldest first; none if the journal cannot be read. */
async function messagesOf(
  unit: UnitProperties,
  ids: readonly string[],
  context: ProbeContext,
): Promise<UnitMessage[]> {
  const args = [unit.Id!, ...ids.map((id) => `MESSAGE_ID=${id}`)];
  const { code, output } = await context.host.inspect(MESSAGES_SCRIPT, { ...context, args });
  return nonBlankLines(code === 0 ? output : "").map((line) => {
    const entry = JSON.parse(line);
    return {
      id: entry.MESSAGE_ID,
      atMs: Math.floor(Number(entry.__REALTIME_TIMESTAMP) / 1_000),
      text: String(entry.MESSAGE),
      result: entry.UNIT_RESULT,
    };
  });
}

/** Reads `Sun 2026-12-27 14:00:05 UTC`; NaN for a time that is not set. */
function timeOf(text = ""): number {
  const [, day, time] = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC$/.exec(text) ?? [];
  return day === undefined ? NaN : Date.parse(`${day}T${time}Z`);
}
