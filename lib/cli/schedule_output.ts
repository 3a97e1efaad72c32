/**
 * What `gcheck schedule` prints.
 * @module
 */
import type { MemberReceipt } from "../daemon/api/message_parts.ts";
import { OLDEST_PEER } from "../base/features.ts";
import type { Author } from "../model/sender.ts";
import { formatDuration } from "../base/duration.ts";
import { EXIT_CODE } from "../base/errors.ts";
import { printable } from "../base/printable.ts";
import {
  checkValues,
  type DefinitionChange,
  diffDefinitions,
  settingValues,
  writtenValue,
} from "../operations/schedules/difference.ts";
import {
  type DefinitionVersions,
  sharedDefinition,
  withoutStage,
  withStageAsPresent,
} from "../operations/schedules/versions.ts";
import { authorText } from "../model/views/author.ts";
import { compareNames, describeNames } from "../model/views/name_list.ts";
import {
  isCommittedVersion,
  lacksMajority,
  type ScheduleInfo,
} from "../model/views/schedule_model.ts";
import {
  blockedText,
  type FirstResultsRecord,
  type ScheduleChangeRecord,
  scheduleDetailRecord,
  type ScheduleRecord,
  scheduleRecord,
  type StageFailureRecord,
  stageNotes,
} from "../model/views/records/schedule_records.ts";
import { proseText } from "../model/views/text/wrap.ts";
import { plural } from "../model/views/text/counts.ts";
import { plannedText, timeText } from "../model/views/text/times.ts";
import { paint, type Style, table, type TextOptions } from "../model/views/text/table.ts";
import { DOWN } from "../model/views/view/labels.ts";
import type { CommandContext } from "./commands/context.ts";
import { type Output, printOutput } from "./output.ts";
import { makeTimetable } from "../operations/schedules/timing.ts";
import { membersOnScreen } from "../model/views/text/screen_rows.ts";
import { describeLongDown } from "../model/views/long_down.ts";
import { warn } from "./safety_checks.ts";

/** What a subcommand has done to a schedule. */
export interface ScheduleChange {
  readonly schedule: string;
  readonly version: number;
  readonly change: ScheduleChangeRecord["change"];
  /** For `add`: how the definition has changed. */
  readonly differences?: readonly DefinitionChange[];
  /** For `add` and `run`: the current members of the target. */
  readonly runsOn?: readonly string[];
  /** For a rollback: the version whose definition it restores, if that is known. */
  readonly restores?: number | undefined;
  readonly dryRun?: true;
  /** In a dry run: whether values that are hidden from the token may differ too. */
  readonly isUnsure?: boolean | undefined;
  /** Absent in a dry run. */
  readonly receipts?: readonly MemberReceipt[];
  /** With `-wait`. */
  readonly results?: FirstResultsRecord;
}

const STATE_STYLES: Readonly<Record<ScheduleRecord["state"], Style>> = {
  active: "green",
  paused: "yellow",
  halted: "red",
  blocked: "red",
};

/** A member's receipt, or the client's finding that a list of keys is not in force there yet. */
export interface ShownReceipt extends Omit<MemberReceipt, "state"> {
  readonly state: MemberReceipt["state"] | "pending";
}

const NOT_RECEIVED: Readonly<Record<Exclude<ShownReceipt["state"], "held">, string>> = {
  pending: "not yet",
  replaced: "a newer change replaces it",
  refused: "refused",
  unreached: "unreachable; it gets the change when it returns",
  too_old: `too old for this change; upgrade to ${OLDEST_PEER} or later`,
};

/** The output of `schedule list`. A terminal also gets the next runs after the Unix time `nowMs`. */
export function listOutput(schedules: readonly ScheduleInfo[], nowMs?: number): Output {
  const lines = schedules.map(scheduleRecord);
  const rows = lines.map(({ name, version, state, every_ms, cron, time_zone, target, checks }) => [
    { text: name },
    { text: String(version) },
    { text: state, style: STATE_STYLES[state] },
    { text: every_ms ? `every ${formatDuration(every_ms)}` : printable(`${cron} (${time_zone})`) },
    { text: String(checks.length) },
    {
      text: printable([target.where, target.nodes?.join(",")].filter(Boolean).join("; ") || "all"),
    },
  ]);
  const heads = ["NAME", "VERSION", "STATE", "RUNS", "CHECKS", "TARGET"];
  const none = 'no schedules: add one with "gcheck deploy FILE"\n';
  const notes = ({ terminal }: TextOptions) =>
    [
      ...terminal && nowMs !== undefined ? describeNextRuns(schedules, nowMs) : [],
      ...schedules.filter(lacksMajority).map(blockedText),
      ...schedules.flatMap(stageNotes),
    ]
      .map((note) => `${printable(note)}\n`);
  return {
    text: (options) =>
      rows.length === 0
        ? proseText(none, options)
        : table(heads, { ...options, rows }) + proseText(notes(options).join(""), options),
    document: { schedules: lines },
    lines,
  };
}

/** A line for each job and each cron schedule: `patch is a job; next run in 15h34m (TIME)`. */
export function describeNextRuns(schedules: readonly ScheduleInfo[], nowMs: number): string[] {
  return schedules.filter(({ job, timing }) => job || timing.type === "cron").map((schedule) => {
    const { name, job, timing, paused, nextRunAtMs } = schedule;
    // The daemon knows the next run of an interval schedule only if its own member is in the target.
    const atMs = timing.type === "cron" ? makeTimetable(timing).next(nowMs, 0) : nextRunAtMs;
    const next = paused || atMs === undefined
      ? "no run is planned"
      : `next run ${plannedText(atMs, nowMs)}`;
    return job ? `${name} is a job; ${next}` : `${name}: ${next}`;
  });
}

/** Without its client, the entry of a deployment keeps a stage that the record has committed or withdrawn. */
function readInEffect(schedule: ScheduleInfo, stored: DefinitionVersions): DefinitionVersions {
  if (stored.stage === undefined || schedule.stage !== undefined) return stored;
  if (isCommittedVersion(schedule.version)) return withStageAsPresent(stored);
  return stored.present ? withoutStage(stored) : stored;
}

/** The output of `schedule show` at a Unix time. */
export function showOutput(
  schedule: ScheduleInfo,
  stored: DefinitionVersions,
  nowMs: number,
): Output {
  const versions = readInEffect(schedule, stored);
  const { checks } = sharedDefinition(versions);
  const { present, stage } = versions;
  const staged = present && stage ? diffDefinitions(present, stage.definition) : [];
  const record = scheduleRecord(schedule);
  const { name, version, state, origin, signer, halted_by } = record;
  const { nextRunAtMs } = schedule;
  const indented = (values: ReadonlyMap<string, string>) =>
    [...values].flatMap(([key, value]) => {
      const written = writtenValue(key, value);
      return written === undefined ? [] : `  ${key}: ${written}`;
    });
  const nextRun = (atMs: number, { terminal }: TextOptions) =>
    terminal
      ? `  next run on this member ${plannedText(atMs, nowMs)}`
      : `  next run on this node: ${timeText(atMs)}`;
  const notes = (options: TextOptions) => [
    `  added through ${origin}${signer === undefined ? "" : `, signed by ${signer}`}`,
    ...authorLine("written", schedule.author),
    ...authorLine("last paused, resumed or run", schedule.controlAuthor),
    ...(halted_by
      ? [
        `  repairs have failed on ${describeNames(halted_by, {})}, and are halted until ` +
        `"gcheck schedule resume ${name}"`,
      ]
      : []),
    ...[...voterNotes(schedule), ...stageNotes(schedule)].map((note) => `  ${note}`),
    ...(nextRunAtMs ? [nextRun(nextRunAtMs, options)] : []),
  ];
  const lines = [
    ...indented(settingValues(schedule)),
    ...checks.flatMap((check) => [`check ${check.name}`, ...indented(checkValues(check))]),
  ];
  return {
    text: (options) =>
      `schedule ${name}, version ${version}: ${
        paint(state, { style: STATE_STYLES[state], color: options.color })
      }\n` +
      proseText(notes(options).map((line) => `${printable(line)}\n`).join(""), options) +
      lines.map((line) => `${printable(line)}\n`).join("") +
      (staged.length > 0 ? `the new version changes:\n${differenceText(staged, options)}` : ""),
    document: scheduleDetailRecord(schedule, checks.map(checkValues)),
  };
}

/** For example `  written at 2025-01-31 14:00:05 by alice: a comment`; none without an author. */
function authorLine(what: string, author: Author | undefined): string[] {
  if (author === undefined) return [];
  const who = authorText({ author }) && ` by ${authorText({ author })}`;
  const why = author.comment ? `: ${author.comment}` : "";
  return [`  ${what} at ${timeText(author.atMs)}${who}${why}`];
}

function voterNotes(schedule: ScheduleInfo): string[] {
  const { arbitersNamed, missingArbiters } = schedule;
  if (lacksMajority(schedule)) return [blockedText(schedule)];
  const origin = arbitersNamed
    ? "named with -arbiters, and are never replaced"
    : "chosen automatically, and are replaced if they stay down";
  return [
    ...(arbitersNamed === undefined ? [] : [`the voters were ${origin}`]),
    ...(missingArbiters
      ? [`voters that are down or have lost their state: ${missingArbiters.join(", ")}`]
      : []),
  ];
}

/** Prints a change. Returns its exit code. */
export function printChange(context: CommandContext, change: ScheduleChange): number {
  const text = (options: TextOptions) => changeText(change, options);
  printOutput(context, { text, document: changeRecord(change) });
  const longDown = change.receipts?.flatMap((it) => it.long_down ? printable(it.node) : []) ?? [];
  for (const line of describeLongDown(longDown)) warn(context, line);
  return changeStatus(change);
}

/** Prints a line about the progress of a change, if the format is text. */
export function printLine(context: CommandContext, line: string): void {
  if (context.settings.output === "text") context.print(proseText(`${printable(line)}\n`, context));
}

/** A change for people. */
export function changeText(change: ScheduleChange, options: TextOptions): string {
  return shownDifference(change, options) + summaryText(change, options);
}

/** The results of `-wait` for people. */
export function resultsText(
  schedule: string,
  { passed, failures, unanswered, waiting = [] }: FirstResultsRecord,
  options: TextOptions,
): string {
  const failed = new Set(failures.map(({ node }) => node));
  const verdict = `schedule ${schedule} passes on ${plural(passed.length, "member")}` +
    (failed.size > 0 ? `, and fails on ${failed.size}` : "");
  const later = `schedule ${schedule} is not awaited on ${plural(waiting.length, "member")}: ` +
    "it runs at its next cron time";
  const lines = [
    ...waiting.length === 0 || passed.length + failed.size > 0 ? [verdict] : [],
    ...waiting.length > 0 ? [later] : [],
    ...unanswered.length > 0
      ? [`  ${describeNames(unanswered, { terminal: options.terminal })}: no result`]
      : [],
  ];
  return failuresText(failures, options) +
    proseText(lines.map((line) => `${printable(line)}\n`).join(""), options);
}

function failuresText(all: readonly StageFailureRecord[], options: TextOptions): string {
  const failures = Map.groupBy(
    all,
    ({ check, reason }) => check === undefined ? reason : `check ${check}: ${reason}`,
  );
  const lines = Array.from(failures, ([text, all]) => {
    const line = `failed on ${
      describeNames(all.map(({ node }) => node), { terminal: options.terminal })
    }: ${text}`;
    const wrapped = proseText(printable(line), options);
    return `${paint(wrapped, { style: "red", color: options.color })}\n`;
  });
  return lines.join("");
}

/** The record of a change. */
export function changeRecord(change: ScheduleChange): ScheduleChangeRecord {
  const { receipts, dryRun, runsOn: _names, restores: _version, isUnsure: _isUnsure, ...fields } =
    change;
  return {
    ...fields,
    dry_run: dryRun,
    members: receipts?.toSorted((a, b) => compareNames(a.node, b.node)),
  };
}

/**
 * The exit code: 1 if a result failed, or a member refused the change. Otherwise 3 if a member
 * has not received the change or has no result.
 */
export function changeStatus({ receipts = [], results }: ScheduleChange): number {
  if (results?.failures.length) return EXIT_CODE.failed;
  return receiptsStatus(receipts) ||
    (results?.unanswered.length ? EXIT_CODE.unanswered : EXIT_CODE.ok);
}

/** The exit code after a replicated change. */
export function receiptsStatus(receipts: readonly ShownReceipt[]): number {
  const states = new Set(receipts.filter((each) => !each.long_down).map(({ state }) => state));
  if (states.has("refused") || states.has("replaced") || states.has("pending")) {
    return EXIT_CODE.failed;
  }
  return states.has("unreached") || states.has("too_old") ? EXIT_CODE.unanswered : EXIT_CODE.ok;
}

/** A new schedule is shown in full only in a dry run. */
function shownDifference(change: ScheduleChange, options: TextOptions): string {
  const isLeftOut = change.change === "added" && !change.dryRun;
  return isLeftOut ? "" : differenceText(change.differences ?? [], options);
}

/** The changed values of a definition, below the names of their checks. */
export function differenceText(all: readonly DefinitionChange[], options: TextOptions): string {
  const { color, terminal } = options;
  const differences = all.map(({ check, name, before, after }) => (
    { check, name, before: writtenValue(name, before), after: writtenValue(name, after) }
  )).filter(({ before, after }) => before !== undefined || after !== undefined);
  const line = (sign: "-" | "+" | "~", name: string, value: string | undefined) => {
    if (value === undefined) return "";
    // This line is only a placeholder for the content of a file. `-diff` shows the changed lines.
    const style = name === "content" ? "dim" : sign === "-" ? "red" : "green";
    return `${paint(printable(`${sign} ${name}: ${value}`), { style, color })}\n`;
  };
  return differences.map(({ check, name, before, after }, index) => {
    const isFirst = check !== undefined && check !== differences[index - 1]?.check;
    const head = isFirst ? `check ${printable(check)}\n` : "";
    // A changed value can look the same before and after only if it is hidden.
    if (terminal && before === after) return head + line("~", name, `${after}, changed`);
    return head + line("-", name, before) + line("+", name, after);
  }).join("");
}

function summaryText(
  { schedule, version, change, dryRun, isUnsure, runsOn, restores, receipts = [] }: ScheduleChange,
  options: TextOptions,
): string {
  const done = change.replace("_", " ");
  const members = options.terminal && runsOn &&
    (runsOn.length === 0 ? "no member yet" : membersOnScreen(runsOn));
  if (dryRun) {
    const same = isUnsure ? "was not compared in full" : "is unchanged";
    const effect = change === "unchanged" ? same : `would be ${done}`;
    const where = members && change === "added" ? `, to run on ${members}` : "";
    const earlier = restores ? `the definition of version ${restores}` : "its previous definition";
    const back = options.terminal && change === "rolled_back"
      ? ` to ${earlier}, as version ${version}`
      : "";
    return proseText(`schedule ${schedule} ${effect}${where}${back}; nothing was sent\n`, options);
  }
  const what = change === "removed" ? change : `${done}, version ${version}`;
  if (!members) return receiptsText(`schedule ${schedule} ${what}`, receipts, options);
  const summary = `schedule ${schedule} ${what}: runs on ${members}`;
  return receipts.every(({ state }) => state === "held")
    ? proseText(`${summary}\n`, options)
    : receiptsText(`${summary}; stored so far`, receipts, options);
}

const NOT_RECEIVED_ON_TERMINAL = {
  ...NOT_RECEIVED,
  unreached: `${DOWN}; it gets the change when it returns`,
};

/** Says how many members have received a replicated change, and why the others have not. */
export function receiptsText(
  change: string,
  receipts: readonly ShownReceipt[],
  options: TextOptions,
): string {
  const { columns, terminal, verbose } = options;
  const lacking = Map.groupBy(
    receipts.filter(({ state }) => state !== "held"),
    ({ state, reason }) => {
      const why =
        (terminal ? NOT_RECEIVED_ON_TERMINAL : NOT_RECEIVED)[state as keyof typeof NOT_RECEIVED];
      if (reason === undefined) return why;
      return state === "too_old"
        ? `too old, and keeps what it has (${reason}); upgrade it`
        : `${why}: ${reason}`;
    },
  );
  const holders = receipts.filter(({ state }) => state === "held").length;
  const width = verbose || columns === undefined
    ? { terminal }
    : { terminal, maxColumns: columns / 2 };
  const lines = [
    `${change}: on ${holders} of ${plural(receipts.length, "member")}`,
    ...Array.from(
      lacking,
      ([why, members]) => `  ${describeNames(members.map(({ node }) => node), width)}: ${why}`,
    ),
  ];
  return proseText(lines.map((line) => `${printable(line)}\n`).join(""), options);
}
