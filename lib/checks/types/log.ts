/**
 * Check type `log`: counts new matching lines in a log file, or in the journal of a unit. The readers are in
 * `probes/logs/`.
 *
 * Invariants:
 * - The read position and the counted lines are stored as one record. After a crash, a run repeats both or
 *   neither, so no line is counted twice.
 * - A run that has timed out stores nothing.
 * - If the check detects that lines may have been missed, it does not pass.
 * - Secrets are redacted from a line before the line is shortened for a quote. A confined check, or one with
 *   `secret: true`, quotes no lines.
 * @module
 */
import { createHash } from "node:crypto";
import { bytesText } from "../../base/byte_size.ts";
import { formatDuration } from "../../base/duration.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { describeLines, LOSS_TEXT } from "../../model/log_reason.ts";
import { formatPerformance } from "../../model/performance.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  type ProbeOutcome,
  type ReadFields,
  withDefault,
} from "../check_type.ts";
import {
  BOOLEAN,
  choice,
  duration,
  integer,
  LINE_EXPRESSION,
  listOf,
  NAME,
  PATH,
  PATH_PATTERN,
} from "../fields/kinds.ts";
import { type FilePlace, readFileLog, TRIAL_BYTES } from "../probes/logs/file_log.ts";
import { type JournalPlace, readJournalLog } from "../probes/logs/journal_log.ts";
import { type LineFilter, type LineMatches, MatchCounter } from "../probes/logs/matching_lines.ts";
import { type PatternPlace, readPatternLog } from "../probes/logs/pattern_log.ts";
import { quoteLine } from "../probes/logs/quoted_line.ts";
import type { LogReading, Loss } from "../probes/logs/reading.ts";
import { UNDECIDED } from "../probes/text/undecoded.ts";
import {
  addLines,
  countLines,
  type LineWindow,
  NO_LINES,
  type RecentLines,
  selectQuotes,
} from "../probes/logs/recent_lines.ts";

const FIELDS = {
  path: optional(
    PATH_PATTERN,
    "Absolute path of the log file, or a pattern with `*`, `?` and `[a-z]` for several. Symbolic links are followed.",
  ),
  unit: optional(
    NAME,
    "Instead of `path`: a systemd unit whose journal is read. If the unit has no " +
      "process of its own, as with a timer, the check also reads the journal of the units " +
      "that it starts or groups.",
  ),
  regex: optional(
    listOf(LINE_EXPRESSION),
    "A line counts if one of these regular expressions (RE2) matches it. Default: every line.",
  ),
  except: optional(
    listOf(LINE_EXPRESSION),
    "Regular expressions for lines to ignore, even if they match `regex`.",
  ),
  priority: optional(
    choice("emerg", "alert", "crit", "err", "warning", "notice", "info", "debug"),
    "With `unit`: only messages of this priority or a more important one count.",
  ),
  within: withDefault(duration({ leastMs: 1_000 }), {
    default: "15m",
    summary: "The time window: how long a line counts after the check has read it. At most 24h.",
  }),
  count: withDefault(integer({ least: 0, most: 1_000_000_000 }), {
    default: 0,
    summary: "The largest number of matching lines with which the check still passes.",
  }),
  olddir: optional(
    PATH,
    "With `path`: the directory that contains the rotated files, if they are not next " +
      "to the log.",
  ),
  rewritten: withDefault(BOOLEAN, {
    default: false,
    summary: "With `path`: set this to true if a job overwrites the file each time it runs, as " +
      "with `>`. All lines in the file are then counted again after each change.",
  }),
  secret: withDefault(BOOLEAN, {
    default: false,
    summary: "If true, results show only the number of matching lines, and do not quote them.",
  }),
};

type LogFields = ReadFields<typeof FIELDS>;

/** What a check of a schedule remembers. */
interface LogState {
  /** The path or the unit. If it changes, the check starts again at the end of the log. */
  readonly source: string;
  /** A digest of the filter that has selected `recent`. */
  readonly filter: string;
  readonly place: FilePlace | PatternPlace | JournalPlace;
  readonly recent: RecentLines;
  readonly loss?: Loss & { readonly atMs: number } | undefined;
}

/** The definition of `log`. */
export const LOG: CheckType = defineCheckType({
  name: "log",
  summary: "Fails while more than `count` matching lines have been logged within a time " +
    "window. In a schedule, the check starts at the end of the log, and remembers its " +
    "position across restarts and log rotations. The outcome is error if the check " +
    "falls behind or loses its position. Outside a schedule, the check searches the " +
    "last 10 MiB of each file, however old those lines are. For a unit, it searches the " +
    "journal entries within the time window.",
  fields: FIELDS,
  atLeastOneOf: ["path", "unit"],
  conflictIn({ path, unit, priority, olddir, rewritten }) {
    if (path === undefined) {
      const field = olddir !== undefined ? "olddir" : rewritten === true ? "rewritten" : undefined;
      return field && { field, message: "needs path" };
    }
    if (rewritten === true && olddir !== undefined) {
      return { field: "olddir", message: "excludes rewritten: such a log has no rotated files" };
    }
    if (unit !== undefined) return { field: "unit", message: "excludes path; give one of them" };
    const message = "needs unit: the lines of a file have no priority; use regex";
    return priority === undefined ? undefined : { field: "priority", message };
  },
  runs: { program: "own" },
  comparedWith: {
    tools: [
      "logrotate 3.21",
      "journalctl of systemd 252",
      "the logs of PostgreSQL 15, OpenSSH 9.2 and nginx 1.22",
    ],
    notTried: ["NFS"],
  },
  readsFiles: () => true,
  listThresholds: ({ count = 0 }) =>
    typeof count === "number" ? [{ level: "critical", high: count }] : [],
  example: { path: "/var/log/app.log", regex: "ERROR|FATAL", except: "favicon", within: "15m" },
  async probe(fields, context) {
    const { path, unit, within: withinMs } = fields;
    // Quote no lines for a token with `check` permissions. Redacting them would let it guess secrets.
    const secret = fields.secret || context.isConfined === true;
    const source = path?.path ?? `the journal of ${unit}`;
    const expressions = (list: LogFields["regex"] = []) => list.map((each) => each.expression);
    const filter = { regex: expressions(fields.regex), except: expressions(fields.except) };
    const memory = context.memory?.own<LogState>("log");
    const stored = memory?.read();
    // The pattern `a*` and a file with that literal name store different kinds of position.
    const key = path?.isPattern ? `the files ${source}` : source;
    const before = stored?.source === key ? stored : undefined;
    const from = memory === undefined ? "trial" : before?.place ?? "end";
    const reading = await readLog(fields, { filter, from }, context);

    const nowMs = context.host.services.clock.wallMs();
    const { count, lines, undecided = 0 } = reading.matches;
    const quotes = secret ? [] : quoteMatches(lines, { ...filter, known: before?.recent }, context);
    const window = { nowMs, withinMs, allowed: fields.count };
    // Reset the count after an action, so that the same lines do not trigger the action again.
    const recent = memory && context.followsAction
      ? NO_LINES
      : addLines(await keptLines(before, filter, context), { count, lines: quotes }, window);
    const lost = undecided > 0 ? { reason: `${source} ${UNDECIDED}` } : reading.loss;
    const last = lost ? { ...lost, atMs: nowMs } : before?.loss;
    const loss = last && Math.abs(nowMs - last.atMs) < withinMs ? last : undefined;
    // A run that has timed out must not overwrite the position, which the next run may be using.
    context.signal.throwIfAborted();
    await memory?.write({
      source: key,
      filter: digestOf(filter),
      place: reading.place,
      recent,
      loss,
    });

    const period = memory === undefined && path !== undefined
      ? `in the last ${bytesText(TRIAL_BYTES)} of`
      : `within ${formatDuration(withinMs)} in`;
    return judgeLog({ ...fields, secret }, { ...reading, loss, recent, window, source, period });
  },
});

function readLog(
  { path, olddir, rewritten, unit, priority, within }: LogFields,
  { filter, from }: { filter: LineFilter; from: LogState["place"] | "end" | "trial" },
  context: ProbeContext,
): Promise<LogReading<LogState["place"]>> {
  if (path !== undefined) {
    const options = { path: path.path, olddir, isRewritten: rewritten, filter };
    return path.isPattern
      ? readPatternLog({ ...options, from: from as PatternPlace | "end" | "trial" }, context)
      : readFileLog({ ...options, from: from as FilePlace | "end" | "trial" }, context);
  }
  const start = from === "trial" ? { lastMs: within } : from as JournalPlace | "end";
  return readJournalLog({ unit: unit!, priority, filter, from: start }, context);
}

/**
 * Shortens lines for quoting. The notification sender detects a new wording only from the quoted text, so
 * each quote shows a word that the previous new wording lacks.
 */
function quoteMatches(
  lines: LineMatches["lines"],
  { regex, known }: LineFilter & { readonly known: RecentLines | undefined },
  context: ProbeContext,
): LineMatches["lines"] {
  const told = known?.lines.at(-1)?.wording?.split(" ");
  return lines.map(({ wording, first, last }) => {
    const newWord = told && wording.split(" ").find((word) => !told.includes(word));
    return {
      wording,
      first: quoteLine(first, { regex, newWord }, context),
      last: quoteLine(last, { regex, newWord }, context),
    };
  });
}

/** The lines of earlier runs. If the filter has changed and matches none of them, the count is reset. */
async function keptLines(
  before: LogState | undefined,
  filter: LineFilter,
  context: ProbeContext,
): Promise<RecentLines> {
  if (before === undefined) return NO_LINES;
  const { counts, lines } = before.recent;
  if (before.filter === digestOf(filter) || lines.length === 0) return before.recent;
  const counter = new MatchCounter(filter, context);
  const kept = [];
  for (const line of lines) if (await counter.add(encodeUtf8(line.text))) kept.push(line);
  return kept.length === 0 ? NO_LINES : { counts, lines: kept };
}

/** The filter is stored only as a digest, because it may contain secrets. */
function digestOf(filter: LineFilter): string {
  return createHash("sha256").update(JSON.stringify(filter)).digest("base64").slice(0, 8);
}

function judgeLog(
  { count: allowed, secret }: LogFields,
  found: LogReading<unknown> & {
    recent: RecentLines;
    window: LineWindow;
    source: string;
    period: string;
  },
): ProbeOutcome {
  const { recent, source, period, loss, unseen, isBehind, isMissing } = found;
  const count = countLines(recent);
  const performance = formatPerformance([{ label: "lines", value: count }]);
  const gaps = [
    ...isBehind ? [`${source} has more new lines than one run can read; raise timeout`] : [],
    ...loss ? [`${LOSS_TEXT}: ${loss.reason}`] : [],
    ...unseen ? [unseen.reason] : [],
  ];
  const lost = loss ? [{ type: "lines_lost", text: LOSS_TEXT } as const] : [];
  if (count > allowed) {
    const where = `${period} ${source}${allowed > 0 ? `, expected at most ${allowed}` : ""}`;
    const lines = selectQuotes(secret ? NO_LINES : recent, found.window);
    const { reason, code } = describeLines(count, where, lines);
    const codes = [code, ...lost];
    return { status: "fail", reason: [reason, ...gaps].join("; "), codes, performance };
  }
  if (isMissing) return { status: "fail", reason: `${source} does not exist` };
  if (gaps.length === 0) return { status: "pass", performance };
  const isExpected = [loss, unseen].every((each) => each === undefined || each.isExpected);
  const status = isExpected && !isBehind ? "warning" : "error";
  return { status, reason: gaps.join("; "), ...loss && { codes: lost }, performance };
}
