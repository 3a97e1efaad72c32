/**
 * The commands `status` and `history`: what the schedules have found, now and in the past.
 * @module
 */
import { EXIT_CODE, UnreachableError, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import {
  CHECK_FILTER_MAX_BYTES,
  type History,
  type TimelineEvent,
} from "../../../model/views/fleet_model.ts";
import type { BatchInfo } from "../../../model/views/read_model.ts";
import {
  findNextUntil,
  historyRecord,
  statusLines,
  statusRecord,
} from "../../../model/views/records/fleet_records.ts";
import { chooseNoteStyle, fleetReport } from "../../../model/views/fleet/fleet_report.ts";
import { reportFormat } from "../../../model/views/formats/registry.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";
import { timelineOf } from "../../../model/views/timeline.ts";
import { isForScreen } from "../../../model/views/text/blocks.ts";
import { fitHeight } from "../../../model/views/text/fit_height.ts";
import {
  statusOnScreen,
  type StatusScreenOptions,
} from "../../../model/views/text/status_screen.ts";
import type { TextOptions } from "../../../model/views/text/table.ts";
import { historyText } from "../../../model/views/text/history.ts";
import { timeText } from "../../../model/views/text/times.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { formatOutput, printOutput } from "../../output.ts";
import { periodOf } from "../../../model/views/since.ts";
import type { FleetStatus } from "../../../model/views/fleet_model.ts";
import type { ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { targetText } from "../../../model/views/text/batch_status.ts";
import { reviewTarget } from "../../../model/views/target_review.ts";
import { warn } from "../../safety_checks.ts";
import { warnOfCaveats } from "../batches/caveats.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { deriveContext } from "../derived_context.ts";
import { requireKnownNames } from "../members/list_members.ts";
import { warnOfLongDown } from "../members/long_down.ts";
import { sendAhead } from "../send_ahead.ts";
import { MemberNameError, readStatus, suggestNodesFlag } from "./read_status.ts";
import { readReplacedFiles } from "./replaced_files.ts";
import { isIncompleteWithout } from "../../../model/views/long_down.ts";

/** The pause between two requests of `-watch`. */
const WATCH_MS = 1_000;
/** Moves the cursor home, and erases the screen. */
const CLEAR_SCREEN = "\x1b[H\x1b[2J";
/** Moves the cursor home, and erases that line. */
const CLEAR_FIRST_LINE = "\x1b[H\x1b[K";
/** Erases from the cursor down. Terminals copy the screen to their scrollback if all of it is erased. */
const CLEAR_BELOW = "\x1b[J";
/**
 * The history of a check includes the commands that ran on the members with events. If there are more such
 * members than this, it includes the commands of all selected members instead.
 */
const NAMED_MEMBERS_MAX = 100;

/** A status as it is printed. */
export interface StatusScreen {
  readonly text: string;
  /** Differs if the status has changed in more than its times. */
  readonly content: string;
  readonly exitCode: number;
  /** The schedule that the argument names, if the status has none of its members. */
  readonly idle?: ScheduleInfo | undefined;
  /** The results of its members, if the output is text. */
  readonly results?: readonly NodeResults[] | undefined;
}

/** Shows the status, once or until Control-C. Returns the exit code. */
export async function status(context: ContextOf<"status">): Promise<number> {
  const [checked, first] = await Promise.allSettled([checkTarget(context), fetchScreen(context)]);
  // If both fail, report the error in the target.
  if (checked.status === "rejected") throw checked.reason;
  if (first.status === "fulfilled") {
    if (first.value.idle) await warnOfEmptyTarget(context, first.value.idle);
    return await showStatus(context, () => fetchScreen(context), first.value);
  }
  const { argument, target, ...others } = context.settings;
  if (!(first.reason instanceof MemberNameError) || target.nodes !== undefined) throw first.reason;
  const settings = { ...others, target: { ...target, nodes: [argument!] } };
  const ofMember = deriveContext(context, { settings });
  return await showStatus(ofMember, () => fetchScreen(ofMember));
}

/** Prints the status that `fetch` gives, as `-watch` and `-quiet` say. Returns the exit code. */
export async function showStatus(
  context: ContextOf<"status">,
  fetch: () => Promise<StatusScreen>,
  first?: StatusScreen,
): Promise<number> {
  const screen = first ?? await fetch();
  if (context.settings.watch) return await watch(context, screen, fetch);
  if (context.settings.quiet && screen.exitCode === EXIT_CODE.ok) return screen.exitCode;
  context.print(screen.text);
  warnOfCaveats(context, screen.results ?? []);
  return screen.exitCode;
}

/** The options of a status on a terminal that follow from the command line and the present moment. */
export function screenOptions(
  { settings: { argument, watch }, clock, readHeight, completeHints }: ContextOf<"status">,
): Pick<StatusScreenOptions, "nowMs" | "isNamed" | "rows" | "completeHints"> {
  const isNamed = argument !== undefined;
  return {
    nowMs: clock.wallMs(),
    isNamed,
    completeHints,
    rows: watch ? undefined : readHeight?.(),
  };
}

/** Shows the events. Returns the exit code, which is 3 if the events of a member are missing. */
export async function history(given: ContextOf<"history">): Promise<number> {
  const { argument: check, target: { nodes } } = given.settings;
  const context = sendAhead(given, (api) => [nodes && api.members(), check && api.schedules()]);
  const found = await readTimeline(context);
  const printFiles = context.settings.showsFiles ? await readReplacedFiles(context) : () => [];
  const { events, unanswered, lastKnown = [], more } = found;
  // Check the names only if there are no events, since a forgotten member may still have some. Edits do not
  // count, because they are listed for any name.
  const isEmpty = events.every(({ type }) => type === "edited");
  if (isEmpty) await checkTarget(context);
  if (isEmpty && check) await warnOfUnknownName(context, check);
  const text = (options: TextOptions) =>
    historyText(events, {
      ...options,
      nowMs: context.clock.wallMs(),
      isNamed: Boolean(check),
      hasNodes: Boolean(nodes),
    });
  printOutput(context, {
    text,
    get document() {
      return historyRecord(found);
    },
    get lines() {
      return historyRecord(found).events;
    },
  });
  const missed = [...unanswered, ...printFiles()];
  const until = findNextUntil(found);
  const older = until ? `-until ${until}, ` : "";
  if (more) {
    warn(context, `only the newest events are shown: ${older}-nodes or a check can select others`);
  }
  const warnOf = (problem: string, names: readonly string[]) => {
    if (names.length > 0) {
      warn(context, `${problem}: ${foldNames(names.map(printable)).join(", ")}`);
    }
  };
  warnOf("only the last hour is known of members that do not answer", lastKnown);
  warnOf(
    "the events of members that do not answer are missing",
    unanswered.filter((name) => !lastKnown.includes(name)),
  );
  if (missed.length === 0) return EXIT_CODE.ok;
  const members = await apiOf(context).members();
  warnOfLongDown(context, missed, members);
  return isIncompleteWithout(missed, members) ? EXIT_CODE.unanswered : EXIT_CODE.ok;
}

/** Reads the events that the flags select. Raises `UsageError`. */
export async function readTimeline(
  context: ContextWith<"since" | "timeline" | "until">,
): Promise<History<TimelineEvent>> {
  const { argument: check, since, until, target: { nodes } } = context.settings;
  if (utf8Length(check ?? "") > CHECK_FILTER_MAX_BYTES) {
    const length = utf8Length(check!);
    throw new UsageError(`the name is ${length} bytes long; maximum ${CHECK_FILTER_MAX_BYTES}`);
  }
  const period = periodOf(context.clock.wallMs(), since, until);
  // Scripts from before `-timeline` expect only events of checks and members.
  const timeline = context.settings.timeline || context.settings.output === "text";
  const kinds = { edits: timeline, controls: timeline, crashes: timeline, timeline };
  const query = { ...period, ...kinds, nodes, ...(check && { check }) };
  const api = apiOf(context);
  const [events, batches] = await Promise.all([api.history(query), api.batchesSince(query)]);
  const listed = [...new Set(events.events.flatMap((each) => "result" in each ? each.node : []))];
  const isOnScreen = context.settings.output === "text" && isForScreen(context);
  if (!isOnScreen) return timelineOf(events, batches, query);
  // A command on these members may be the cause of their events.
  const ranOn = listed.length > NAMED_MEMBERS_MAX ? nodes : listed;
  const selected = check && listed.length > 0
    ? await api.batchesSince({ ...period, timeline, nodes: ranOn })
    : batches;
  const isNarrowed = Boolean(check || nodes) && selected.some(hasFailedElsewhere);
  const whole = isNarrowed ? await api.batchesSince({ ...period, timeline }) : [];
  const explained = selected.map((batch) =>
    (hasFailedElsewhere(batch) && whole.find(({ batchId }) => batchId === batch.batchId)) || batch
  );
  return timelineOf(events, explained, query);
}

/**
 * Whether a roll-out was stopped by a member outside the selection, so that its counts do not show the
 * cause.
 */
function hasFailedElsewhere({ rollout, counts }: BatchInfo): boolean {
  return !!rollout?.failures && counts !== undefined && counts.notPassing + counts.refused === 0;
}

/** Warns of an unknown name, so that a typo does not look like a period without events. */
export async function warnOfUnknownName(context: CommandContext, name: string): Promise<void> {
  const schedules = await apiOf(context).schedules();
  const names = schedules.flatMap(({ name: schedule, checks }) => [
    schedule,
    ...checks.flatMap((check) => [check.name, `${schedule}/${check.name}`]),
  ]);
  if (names.includes(name)) return;
  const hint = await suggestNodesFlag(context, name);
  const unknown = `no present schedule or check is named ${JSON.stringify(name)}`;
  warn(context, hint ? `${unknown}: ${hint}` : unknown);
}

/** Prints the status again when it changes. While the daemon does not answer, it says so. */
async function watch(
  context: ContextOf<"status">,
  first: StatusScreen,
  fetch: () => Promise<StatusScreen>,
): Promise<never> {
  const { print, terminal, settings, clock } = context;
  const redraws = terminal && settings.output === "text";
  let shown: StatusScreen | undefined;
  let sinceMs = 0;
  let drawn: string | undefined;
  for (let screen = first;;) {
    const isChanged = screen.content !== shown?.content;
    if (isChanged) sinceMs = clock.wallMs();
    if (redraws) {
      // A terminal shows ages, which change by themselves, and its height may change.
      const text = fitHeight(
        `status since ${timeText(sinceMs)}; Control-C ends it\n${screen.text}`,
        {
          rows: context.readHeight?.(),
          columns: context.columns,
          keepsLast: context.verbose,
        },
      );
      if (drawn === undefined) print(CLEAR_SCREEN + text);
      else if (text !== drawn) print(CLEAR_FIRST_LINE + text.replace("\n", `${CLEAR_BELOW}\n`));
      drawn = text;
    } else if (isChanged) {
      if (screen.exitCode !== EXIT_CODE.unreachable) print(screen.text);
      else context.printError(screen.text);
    }
    shown = screen;
    await pause(WATCH_MS, context.timers, context.interrupted);
    screen = await fetch().catch((error) => {
      if (!(error instanceof UnreachableError)) throw error;
      const text = `gcheck: ${printable(error.message)}\n`;
      return { text, content: text, exitCode: EXIT_CODE.unreachable };
    });
  }
}

async function fetchScreen(context: ContextOf<"status">): Promise<StatusScreen> {
  const status = await readStatus(context);
  const isEmpty = status.members.length === 0 && !status.passing?.members;
  const isIdle = isEmpty && context.settings.argument !== undefined;
  return { ...renderScreen(context, status), idle: isIdle ? status.schedules[0] : undefined };
}

function renderScreen(context: ContextOf<"status">, status: FleetStatus): StatusScreen {
  const { settings: { output, watch }, color, terminal, columns, verbose } = context;
  const report = fleetReport(status, chooseNoteStyle(output, terminal));
  const format = reportFormat(output);
  const options = { color, terminal, columns, verbose, showPassing: verbose };
  const exitCode = format.exitCode?.(report) ?? report.exitCode;
  const content = watch
    ? reportFormat("text").write(report, { ...options, columns: undefined })
    : "";
  const results = output === "text" ? report.fleet?.shown : undefined;
  if (output === "text" && isForScreen(options)) {
    const screen = { ...options, ...screenOptions(context) };
    return { text: statusOnScreen(status, screen), content, exitCode, results };
  }
  if (output !== "json" && output !== "jsonl") {
    return { text: format.write(report, options), content, exitCode, results };
  }
  const document = statusRecord(status);
  const records = { text: () => "", document, lines: statusLines(document) };
  return { text: formatOutput(output, records, options), content, exitCode };
}

/** Raises `UsageError` for a name of `-nodes` that no member has. */
async function checkTarget(context: CommandContext): Promise<void> {
  const { target } = context.settings;
  if (target.nodes === undefined && target.where === undefined) return;
  const members = await apiOf(context).members();
  requireKnownNames(target, members);
  for (const warning of reviewTarget(target, members).warnings) warn(context, warning);
}

/** The flags of `status` may also be why a schedule has no members, so its own target is reviewed. */
async function warnOfEmptyTarget(
  context: CommandContext,
  { name, target }: ScheduleInfo,
): Promise<void> {
  const { isEmpty, typo } = reviewTarget(target, await apiOf(context).members());
  if (!isEmpty) return;
  const hint = typo === undefined ? "" : `; ${typo}`;
  warn(context, `schedule ${name}: ${targetText(target)} selects no member${hint}`);
}
