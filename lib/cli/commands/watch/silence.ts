/**
 * The commands `silence`, `maintenance`, `ack` and `accept`, which all add and remove silences.
 * @module
 */
import {
  checkOrder,
  findUnaccepted,
  listWhollyAccepted,
  SilenceChanges,
  type SilenceOrder,
} from "../../../daemon/api/silence_changes.ts";
import { formatDuration } from "../../../base/duration.ts";
import { EXIT_CODE, GossipcheckError, UsageError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { foldNames } from "../../../model/views/name_list.ts";
import {
  type SilenceChange,
  silenceChangeRecord,
  type SilenceInfo,
  type SilenceKind,
  silenceRecord,
} from "../../../model/views/silence_model.ts";
import {
  describeAcceptedParts,
  describeSilencedMembers,
} from "../../../model/views/text/silence_scopes.ts";
import { silenceOnScreen, silenceText } from "../../../model/views/text/silences.ts";
import { proseText } from "../../../model/views/text/wrap.ts";
import { ageText } from "../../../model/views/text/times.ts";
import { table, type TextOptions } from "../../../model/views/text/table.ts";
import { type Output, printOutput } from "../../output.ts";
import { receiptsStatus, receiptsText } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { askOrWarn, warn } from "../../safety_checks.ts";
import { timeZoneWarning } from "../../time_zones.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";
import type { PlannedChange } from "../planned_change.ts";
import { sendAhead } from "../send_ahead.ts";
import { warnOfUnwatched } from "./unwatched_checks.ts";
import { mayBeMistyped, reviewTargetFlags } from "../member_review.ts";
import { withUnaccepted } from "../notices.ts";

const DAY_MS = 86_400_000;

/** Runs the subcommand of `silence`. Returns the exit code. */
export async function silence(context: ContextOf<"silence">): Promise<number> {
  const { argument: step, secondArgument: start = "" } = context.settings;
  if (step === "add") return await (await planSilence(context)).send();
  if (step === "list") {
    await withUnaccepted(context, "silence", async () => {
      printOutput(context, silencesOutput(context, await listSilences(context)));
    });
    return EXIT_CODE.ok;
  }
  const ahead = sendAhead(context, (api) => api.members());
  const listed = await apiOf(ahead).silences();
  const isListed = listed.some(({ id }) => id.startsWith(start));
  const unaccepted = isListed ? undefined : await findUnaccepted(apiOf(context), start);
  return await (await planRemoval(ahead, unaccepted ?? findSilence(listed, start))).send();
}

/** Plans `silence add`. Without `id`, the silence gets a new one. */
export function planSilence(
  context: ContextWith<"silencedCheck" | "silencedSchedule">,
  id?: string,
): Promise<PlannedChange> {
  const { secondArgument: name, silencedSchedule: schedule, silencedCheck: check } =
    context.settings;
  if (name) return planNamed(context, "silence", name, id);
  const ahead = sendAhead(
    context,
    (api) => [api.members(), (schedule || check) && api.schedules()],
  );
  return planOrder(ahead, { kind: "silence", schedule, check }, id);
}

/** Starts or ends maintenance. Returns the exit code. */
export async function maintenance(context: ContextOf<"maintenance">): Promise<number> {
  const { argument: step, target: { nodes, where: target } } = context.settings;
  if (step === "start") {
    const ahead = sendAhead(context, (api) => api.members());
    return await (await planOrder(ahead, { kind: "maintenance" })).send();
  }
  // If the maintenance has already expired, only warn, so that a script that ends it does not fail.
  const ahead = sendAhead(context, (api) => [api.members(), api.silences(), api.status()]);
  const changes = await openSilenceChanges(ahead, (problem) => warn(context, problem));
  const done = await changes.endMaintenance({ nodes, target });
  const lines = done.map(silenceChangeRecord);
  printOutput(context, {
    text: (options) => done.map((each) => changeText(each, context, options)).join(""),
    document: { silences: lines },
    lines,
  });
  return receiptsStatus(done.flatMap(({ receipts }) => receipts));
}

/** Acknowledges or accepts what the argument names: `SCHEDULE/CHECK`, a schedule or a check. */
export async function mark(context: ContextOf<"ack" | "accept">): Promise<number> {
  const { command: kind, argument } = context.settings;
  return await (await planNamed(context, kind, argument)).send();
}

async function planNamed(
  given: CommandContext,
  kind: SilenceKind,
  name: string | undefined,
  id?: string,
): Promise<PlannedChange> {
  const context = sendAhead(
    given,
    (api) => [api.members(), name && api.schedules(), kind !== "silence" && api.status()],
  );
  const isSchedule = kind !== "accept" && name !== undefined &&
    (await apiOf(context).schedules()).some((schedule) => schedule.name === name);
  return await planOrder(context, { kind, [isSchedule ? "schedule" : "check"]: name }, id);
}

async function planOrder(
  context: ContextWith<"comment" | "cron" | "forces" | "from" | "hold" | "silenceMs" | "timeZone">,
  given: SilenceOrder,
  id?: string,
): Promise<PlannedChange> {
  const { target: { nodes, where: target }, silenceMs, from, cron, timeZone } = context.settings;
  const { hold, comment, forces: force } = context.settings;
  const times = { for: silenceMs, from, cron, time_zone: timeZone };
  const order = { ...given, nodes, target, hold, comment, force, ...times };
  checkOrder(order, (field) => `-${field.replace("_", "-")}`);
  const warning = timeZone && timeZoneWarning(timeZone);
  if (warning) warn(context, warning);
  // A target for several clusters is compared with the members of all of them.
  if (mayBeMistyped(context.settings.target) && !context.collector) {
    await reviewTargetFlags(context);
  }
  const unmatched: string[] = [];
  const changes = await openSilenceChanges(context, (problem) => unmatched.push(problem));
  const add = await changes.plan(order, id);
  await askOrWarn(context, unmatched);
  const schedules = given.kind === "accept" ? await apiOf(context).schedules() : [];
  return {
    needs: "operator",
    async send() {
      const done = await add();
      const status = printChange(context, done);
      for (const check of listWhollyAccepted(done.silence, schedules)) {
        warn(
          context,
          `this covers all disks or units of ${check}, also those that fail later: to leave out ` +
            'only some, list them in the field "except" of the check',
        );
      }
      if (given.kind === "silence" && hold !== "repairs" && given.check !== undefined) {
        // The silence has been added, so ignore any error while computing the warning.
        await warnOfUnwatched(context, done.silence).catch((error) => {
          if (!(error instanceof GossipcheckError)) throw error;
        });
      }
      return status;
    },
  };
}

/** A silence, and for an acceptance its `listWhollyAccepted`. */
export type ListedSilence = SilenceInfo & { readonly whollyAccepted?: readonly string[] };

/** Asks for the silences, for `silencesOutput`. */
export async function listSilences(context: CommandContext): Promise<ListedSilence[]> {
  const api = apiOf(context);
  const [silences, schedules] = await Promise.all([api.silences(), api.schedules()]);
  return silences.map((each) =>
    each.kind === "accept" ? { ...each, whollyAccepted: listWhollyAccepted(each, schedules) } : each
  );
}

/** The output of `silence list`. Silences of several clusters have a column for theirs. */
export function silencesOutput(
  context: CommandContext,
  silences: readonly (ListedSilence & { readonly cluster?: string })[],
): Output {
  const { terminal } = context;
  const until = (timeMs: number) => {
    const leftMs = Math.max(0, Math.round((timeMs - context.clock.wallMs()) / 1_000)) * 1_000;
    if (terminal) return ageText(leftMs);
    return leftMs > 3 * DAY_MS ? `${Math.round(leftMs / DAY_MS)}d` : formatDuration(leftMs);
  };
  const rows = silences.map((silence) => {
    const { id, nodes, target, author, comment } = silence;
    const schedule = formatCovered(silence, "schedule");
    const check = formatCovered(silence, "check");
    const { nextAtMs, endsAtMs, untilMs = endsAtMs, windows } = silence;
    const names = [nodes && foldNames(nodes).join(","), target].filter(Boolean).join("; ") || "*";
    const cron = windows?.cron ?? "";
    const starts = [nextAtMs && until(nextAtMs), cron && !terminal && `(${cron})`].filter(Boolean);
    return [
      ...context.clusters ? [silence.cluster ?? ""] : [],
      id,
      kindText(silence) || (terminal ? "silence" : ""),
      starts.join(" "),
      terminal ? cron : "",
      until(untilMs),
      names,
      schedule,
      check,
    ]
      .concat(author, comment + formatParts(silence)).map((text) => ({ text: printable(text) }));
  });
  const heads = [
    ...context.clusters ? ["CLUSTER"] : [],
    { head: "ID", fixed: true },
    { head: "KIND", fixed: true },
    { head: "STARTS IN", fixed: true },
    { head: "CRON", fixed: true, optional: true },
    { head: "ENDS IN", fixed: true },
    "NODES",
    "SCHEDULE",
    "CHECK",
    { head: "BY", optional: true },
    "COMMENT",
  ];
  const lines = silences.map(silenceRecord);
  return {
    text: (options) => rows.length === 0 ? "no silences\n" : table(heads, { ...options, rows }),
    document: { silences: lines },
    lines,
  };
}

/** The names of the schedules or checks that a silence covers, shortened to the first three. */
function formatCovered(silence: SilenceInfo, field: "schedule" | "check"): string {
  if (silence.problems === undefined) return silence[field] ?? "*";
  const names = [...new Set(silence.problems.map((each) => each[field] ?? "-"))];
  return names.slice(0, 3).join(",") + (names.length > 3 ? ",…" : "");
}

/** Which disks or units an acceptance covers, to follow its comment. */
function formatParts(silence: ListedSilence): string {
  const { parts, whollyAccepted = [] } = silence;
  const texts = [
    ...parts ? [`only ${describeAcceptedParts(silence)}`] : [],
    ...whollyAccepted.map((check) => `all parts of ${check}, also those that fail later`),
  ];
  return texts.length > 0 ? ` (${texts.join("; ")})` : "";
}

/** Empty for a plain silence, so that a list of those has no such column in a pipe. */
function kindText({ kind, hold }: SilenceInfo): string {
  return hold ? `only ${hold}` : kind ?? "";
}

/** Finds a silence by a prefix of its id. Raises `UsageError` unless exactly one matches. */
export function findSilence(silences: readonly SilenceInfo[], start: string): SilenceInfo {
  const matching = silences.filter(({ id }) => id.startsWith(start));
  const [found] = matching;
  const other = matching.find(({ id }) => id !== found?.id);
  if (found === undefined || other !== undefined) {
    const what = found ? "several silences begin with" : "there is no silence";
    throw new UsageError(`${what} ${JSON.stringify(start)}: "gcheck silence list" shows all`);
  }
  return found;
}

/** Plans `silence remove`. */
export async function planRemoval(
  context: CommandContext,
  silence: SilenceInfo,
): Promise<PlannedChange> {
  const changes = await openSilenceChanges(context, () => {});
  return {
    needs: "operator",
    send: async () => printChange(context, await changes.remove(silence)),
  };
}

async function openSilenceChanges(
  context: CommandContext,
  warn: (problem: string) => void,
): Promise<SilenceChanges> {
  const writer = writerOf(context, await signerOf(context));
  const { clock, random, user } = context;
  const options = { writer, author: user(), clock, random, warn, forceName: "-force" };
  return new SilenceChanges({ api: apiOf(context), ...options });
}

function printChange(context: CommandContext, done: SilenceChange): number {
  printOutput(context, {
    text: (options) => changeText(done, context, options),
    document: silenceChangeRecord(done),
  });
  return receiptsStatus(done.receipts);
}

function changeText(done: SilenceChange, { clock }: CommandContext, options: TextOptions): string {
  const { silence, change, receipts, ends } = done;
  if (ends !== undefined) {
    const members = describeSilencedMembers(silence);
    const head = ends === "drain"
      ? `drain of ${members} after a failed roll-out ended`
      : `maintenance ${silence.id} ended for ${members}`;
    return receiptsText(printable(head), receipts, options);
  }
  const { id, kind, hold, target, nextAtMs, windows } = silence;
  const end = silenceRecord(silence).ends_at.replace(/\.\d+/, "");
  const isPlain = !options.terminal &&
    (kind ?? hold ?? target ?? nextAtMs ?? windows) === undefined;
  const text = options.terminal ? silenceOnScreen(silence, clock.wallMs()) : silenceText(silence);
  const until = change === "added" && isPlain ? `, until ${end}` : "";
  const refusing = receipts.filter(({ state }) => state === "refused").map(({ node }) => node);
  const exception = refusing.length === 0
    ? ""
    : `has no effect on ${foldNames(refusing).join(", ")}; elsewhere it `;
  const isVoid = refusing.length > 0 &&
    (silence.matched ?? silence.nodes)?.every((node) => refusing.includes(node));
  const effect = change === "added" && !isPlain && !isVoid ? `it ${exception}${text}` : undefined;
  return receiptsText(`${kind ?? "silence"} ${id} ${change}${until}`, receipts, options) +
    (effect ? proseText(`${printable(effect)}\n`, options) : "");
}
