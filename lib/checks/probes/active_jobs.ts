/**
 * Judges a timer whose job has ended but stays active, as with `RemainAfterExit=yes`. systemd does not fire the
 * timer again until the job is stopped. That is right for a job that something else switches off, such as a tunnel.
 * @module
 */
import type { ProbeContext } from "../check_type.ts";
import { nonBlankLines, programError, runScript } from "./programs.ts";
import { timeOf } from "./unit_history.ts";
import { isStoppedByTimer } from "./unit_relations.ts";

/** Prints the properties of the timer `$1`, and those of its job `$2`. */
const STATE_SCRIPT = `
  export TZ=UTC LC_ALL=C
  systemctl show -p TimersCalendar,TimersMonotonic,AccuracyUSec,RandomizedDelayUSec,LastTriggerUSec -- "$1" &&
    systemctl show -p SubState,RemainAfterExit,StateChangeTimestamp -- "$2"
`;

/** Prints the first date after the Unix time `$1` of each further argument. It needs systemd 244. */
const DATES_SCRIPT = `
  base=$1
  shift
  LC_ALL=C systemd-analyze calendar --base-time="@$base" -- "$@"
`;

/** The units in which systemd prints a time span. */
const UNIT_MS: Readonly<Record<string, number>> = {
  y: 31_557_600_000,
  month: 2_629_800_000,
  w: 604_800_000,
  d: 86_400_000,
  h: 3_600_000,
  min: 60_000,
  s: 1_000,
  ms: 1,
};

/** The timestamps of systemctl are cut to seconds. */
const ROUNDING_MS = 1_000;

/**
 * `stuck` if the job has kept its timer from firing, or is active only by a setting that it no longer has.
 * `waiting` if it has done no harm. Undefined if the job still runs, or the timer does not repeat. Rejects with
 * `HostError`.
 */
export async function judgeActiveJob(
  timer: string,
  job: string,
  context: ProbeContext,
): Promise<"stuck" | "waiting" | undefined> {
  const output = await runScript(STATE_SCRIPT, [timer, job], context);
  if (output.code !== 0) throw programError(`the state of ${timer} is not known`, output);
  const list = (pattern: RegExp) => Array.from(output.stdout.matchAll(pattern), ([, it]) => it!);
  const read = (name: string) => list(new RegExp(`^${name}=(.*)`, "gm"))[0] ?? "";
  if (read("SubState") !== "exited") return undefined;

  // A date that passed while the job still ran was skipped for that reason.
  const times = [read("LastTriggerUSec"), read("StateChangeTimestamp")].map(timeOf);
  const endedMs = Math.max(0, ...times.filter(Number.isFinite));
  const dueMs = Math.min(
    ...list(/\{ OnUnit\w+=(.*?) ;/g).map((span) => endedMs + parseSpanMs(span)),
    ...await listNextDates(list(/\{ OnCalendar=(.*?) ;/g), endedMs, context),
  );
  if (dueMs === Infinity) return undefined;
  const slackMs = parseSpanMs(read("AccuracyUSec")) + parseSpanMs(read("RandomizedDelayUSec"));
  const hasMissed = context.host.services.clock.wallMs() > dueMs + slackMs + ROUNDING_MS;
  if (!hasMissed && read("RemainAfterExit") === "yes") return "waiting";
  return await isStoppedByTimer(job, context) ? "waiting" : "stuck";
}

/** The first date of each calendar after a time, in Unix milliseconds. */
async function listNextDates(
  calendars: readonly string[],
  afterMs: number,
  context: ProbeContext,
): Promise<number[]> {
  if (calendars.length === 0) return [];
  const args = [String(Math.floor(afterMs / 1_000)), ...calendars];
  const { code, stdout } = await runScript(DATES_SCRIPT, args, context);
  // If an old systemd cannot tell, the date counts as missed, so that no failure is hidden.
  if (code !== 0) return [0];
  // Each date is printed in UTC exactly once.
  return nonBlankLines(stdout).filter((line) => /Next elapse:|\(in UTC\):/.test(line))
    .map(timeOf).filter(Number.isFinite);
}

/** Reads a time span such as `1h 30min`. */
function parseSpanMs(text: string): number {
  return text.matchAll(/([\d.]+)([a-z]+)/g)
    .reduce((sum, [, count, unit]) => sum + Number(count) * (UNIT_MS[unit!] ?? 0), 0);
}
