/**
 * A plan as JSON and as text.
 * @module
 */
import { isTooOld } from "../../base/features.ts";
import { printable } from "../../base/printable.ts";
import { sortNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type {
  PlannedScheduleRecord,
  PlanRecord,
  PlanStepRecord,
} from "../../model/views/records/plan_records.ts";
import type { DifferenceRecord } from "../../model/views/records/schedule_records.ts";
import { countIfAny, plural } from "../../model/views/text/counts.ts";
import { paint, type Style, type TextOptions } from "../../model/views/text/table.ts";
import { proseText } from "../../model/views/text/wrap.ts";
import { DOWN } from "../../model/views/view/labels.ts";
import { differenceText } from "../schedule_output.ts";
import { secretChangeRecord } from "../commands/secrets/secret_output.ts";
import { listPurgedByOthers, listUnmanaged } from "./dropped_subjects.ts";
import type { FileComparison } from "./file_comparison.ts";
import { hasNewDefinition } from "./planned_versions.ts";
import { listNames } from "./member_names.ts";
import { isPlaceholder } from "./moved_files.ts";
import type { SchedulePreview } from "./preview.ts";
import { isChange, type PlanStep } from "./steps.ts";
import { describeWatch, planWatch } from "./watch_times.ts";
import { timeText } from "../../model/views/text/times.ts";
import { foldLines, hideScript, listDetailLines, splitDifference } from "./script_lines.ts";
import { mayUseSecret } from "../../checks/secrets/named.ts";
import {
  describeKeptVariable,
  describeVariableChange,
} from "../../model/views/variable_changes.ts";
import type { Author } from "../../model/sender.ts";
import type { SecretChange } from "../commands/secrets/secret_plan.ts";

/** The sign of a step, what follows the name of its check, and its color. */
const MARKS: Readonly<Record<PlanStepRecord["kind"] | "held", readonly [string, string, Style]>> = {
  change: ["~", "", "yellow"],
  drift: ["~", " has drifted", "yellow"],
  held: ["~", " is held since an upgrade", "yellow"],
  impossible: ["!", " cannot work", "red"],
  silenced: ["-", " is silenced", "dim"],
  failing: ["!", " fails now", "yellow"],
  unknown: ["?", " is not planned", "dim"],
};

const CHANGES: Readonly<Record<PlannedScheduleRecord["change"], string>> = {
  added: "will be added",
  replaced: "will be changed",
  unchanged: "is unchanged",
  removed: "will be removed",
  rolled_back: "will end its unfinished roll-out",
};

/** The most lines of schedules that a terminal gets in full. */
const TERMINAL_LINES = 200;

const LINE_STYLES: Readonly<Record<string, Style>> = { "+": "green", "-": "red" };

type PlanTextOptions = TextOptions & { readonly authors: FileComparison["restoredAuthors"] };

/** The record of a plan. */
export function planRecord(
  { facts, file, secrets, unlisted, variables }: FileComparison,
  previews: readonly SchedulePreview[],
): PlanRecord {
  const schedules = previews.map((preview) => {
    const { name } = preview.plan;
    const { kept = [] } = file.wanted.find(({ draft }) => draft.name === name) ?? {};
    return {
      ...scheduleRecord(preview, facts.members, variables.get(name)?.changes),
      ...kept.length > 0 && { kept_variables: kept },
    };
  });
  const isIdle = ({ change, steps }: PlannedScheduleRecord) =>
    change === "unchanged" && !steps.some((step) => isChange(step) || step.kind === "impossible");
  return {
    schedules,
    ...secrets &&
      { secrets: facts.secrets.map((each) => secretChangeRecord({ ...each, dryRun: true })) },
    unlisted,
    members_asked: facts.access !== "view",
    empty: schedules.every(isIdle) && secrets?.isUnchanged !== false,
  };
}

function scheduleRecord(
  preview: SchedulePreview,
  members: readonly MemberInfo[],
  variables: PlannedScheduleRecord["variables"],
): PlannedScheduleRecord {
  const { plan, targeted, unreached, silenced, state } = preview;
  const tooOld = listTooOld(preview, members);
  const watch = planWatch(preview);
  return {
    schedule: plan.name,
    change: plan.change.change as PlannedScheduleRecord["change"],
    differences: plan.change.differences ?? [],
    ...variables && { variables },
    targeted,
    steps: groupSteps(preview.steps),
    left_behind: listUnmanaged(preview, members),
    unreached,
    silenced,
    ...tooOld.length > 0 && { too_old: tooOld },
    ...state && { state },
    ...watch && { watch },
  };
}

/** The members that the stages of a new version would leave out because of their release. */
function listTooOld(
  { plan, hasStages }: SchedulePreview,
  members: readonly MemberInfo[],
): string[] {
  if (!hasNewDefinition(plan) || !hasStages) return [];
  const targeted = new Set(plan.change.runsOn);
  const tooOld = members.filter(isTooOld).map(({ name }) => name);
  return sortNames(tooOld.filter((name) => targeted.has(name)));
}

/** Joins the steps that are equal on several members. */
export function groupSteps(steps: readonly PlanStep[]): PlanStepRecord[] {
  const groups = Map.groupBy(steps, ({ node: _, ...step }) => JSON.stringify(step));
  return Array.from(groups.values(), (same) => {
    const { check, kind, description, details, restarts, introduced, held } = same[0]!;
    const nodes = sortNames(same.map(({ node }) => node));
    const step = { check, kind, nodes, description, ...details && { details } };
    return { ...step, restarts, introduced, ...held && { held } };
  });
}

/** A plan for people. Its last line is the summary. */
export function planText(
  compared: FileComparison,
  previews: readonly SchedulePreview[],
  options: TextOptions,
): string {
  const record = planRecord(compared, previews);
  const { secrets = [], unlisted, members_asked: isAsked } = record;
  const notes = [
    ...compared.facts.secrets.flatMap((each) => describeStaleUsers(each, previews, options)),
    ...unlisted.length > 0
      ? [`not in the file, and kept without -prune: ${unlisted.join(", ")}`]
      : [],
    ...compared.untouched.length > 0
      ? [`unchanged, and outside the limit of the key: ${compared.untouched.join(", ")}`]
      : [],
    ...isAsked ? [] : [
      `only the definitions were compared: a token with ${compared.caller.role} permissions cannot ask ` +
      "the members",
    ],
  ];
  return linesText(secrets.flatMap((each) => describeSecret(each, options)), options) +
    schedulesText(record, previews, { ...options, authors: compared.restoredAuthors }) +
    linesText(notes, options) +
    `${
      paint(proseText(summarize(record, previews, options), options), {
        style: "bold",
        color: options.color,
      })
    }\n`;
}

/** On a terminal, a long plan first loses its diffs, and then its ordinary steps. */
function schedulesText(
  { schedules, members_asked: isAsked }: PlanRecord,
  previews: readonly SchedulePreview[],
  options: PlanTextOptions,
): string {
  const idle = options.terminal ? schedules.filter(onlyLacksMembers) : [];
  const merged = idle.length > 1 ? idle : [];
  const render = (shorten: (record: PlannedScheduleRecord) => PlannedScheduleRecord) =>
    schedules.map((each, at) =>
      merged.includes(each)
        ? ""
        : scheduleText(shorten(each), previews[at]!, { ...options, isAsked })
    ).join("") + idleText(merged, options);
  const isLong = (text: string) => text.split("\n").length > TERMINAL_LINES;
  const whole = render((each) => each);
  if (!options.terminal || options.verbose || !isLong(whole)) return whole;
  const plain = render((each) => ({
    ...each,
    steps: each.steps.map(({ details: _, ...step }) => step),
  }));
  return `${
    isLong(plain) ? render(countSteps) : plain
  }the plan is long, so this is a summary: -v shows all of it\n`;
}

/** Whether all that a plan says of a schedule is that some of its members are down. */
function onlyLacksMembers(record: PlannedScheduleRecord): boolean {
  const { change, state, steps, silenced, left_behind: left, unreached } = record;
  const hasNews = state !== undefined || record.kept_variables !== undefined ||
    steps.length + silenced.length + left.length > 0;
  return change === "unchanged" && !hasNews && unreached.length > 0;
}

/** Such schedules together, since one member that is down would otherwise repeat for each of them. */
function idleText(schedules: readonly PlannedScheduleRecord[], options: TextOptions): string {
  if (schedules.length === 0) return "";
  const head = `schedules ${schedules.map(({ schedule }) => schedule).join(", ")} are unchanged`;
  const down = [...new Set(schedules.flatMap(({ unreached }) => unreached))];
  return headText(head, options) + linesText([`  ${DOWN}: ${listNames(down, options)}`], options);
}

function headText(head: string, options: TextOptions): string {
  return `${paint(proseText(printable(head), options), { style: "bold", color: options.color })}\n`;
}

/** Replaces the steps of each kind by their number, if they are many. Those that cannot work all stay. */
function countSteps(
  { steps, differences, ...record }: PlannedScheduleRecord,
): PlannedScheduleRecord {
  const counted = Map.groupBy(steps, ({ kind }) => kind).entries().flatMap(([kind, same]) => {
    const [first, ...others] = same.map(({ details: _, ...step }) => step);
    if (kind === "impossible" || others.length < 3) return [first!, ...others];
    const restarts = [...new Set(same.flatMap((step) => step.restarts))].join(", ");
    const description = `and ${plural(others.length, "more step")}${
      restarts && `, which restart ${restarts}`
    }`;
    return [{ ...first!, nodes: [...new Set(same.flatMap(({ nodes }) => nodes))], description }];
  });
  return { ...record, steps: [...counted], differences: differences.filter(({ check }) => !check) };
}

/** Lets the operator notice that a colleague has deployed since the checkout was updated. */
function describeReplaced(
  { plan: { current: { entry }, versions, change: { change } } }: SchedulePreview,
  deployer: Author | undefined,
): string[] {
  const author = entry?.author;
  if (author === undefined || (change !== "replaced" && change !== "removed")) return [];
  const describe = ({ user = "another operator", atMs }: Author) => `${user} at ${timeText(atMs)}`;
  const withComment = (each: Author) => describe(each) + (each.comment ? `: ${each.comment}` : "");
  if (!versions.isRollback) return [`  last changed by ${withComment(author)}`];
  return [
    ...deployer ? [`  last changed by ${withComment(deployer)}`] : [],
    `  last rolled back by ${describe(author)}`,
  ];
}

function describeSecret(
  { secret, change, targeted = [], losing = [], uncompared }: NonNullable<PlanRecord["secrets"]>[0],
  options: TextOptions,
): string[] {
  const effect = change === "unchanged"
    ? uncompared && "has the same target; its value was not compared"
    : change === "skipped"
    ? "cannot be sent: no member of its target is up and able to receive it"
    : `will be ${change === "resent" ? "sent again" : change}${
      targeted.length > 0 ? `, for ${listNames(targeted, options)}` : ""
    }`;
  return [
    ...effect ? [`secret ${secret} ${effect}`] : [],
    ...losing.length > 0 ? [`  ${listNames(losing, options)}: no longer in its target`] : [],
  ];
}

/** Names the members that keep the old value of a secret, because they cannot repair. */
function describeStaleUsers(
  { secret: { name }, change, isSame, targeted = [] }: SecretChange,
  previews: readonly SchedulePreview[],
  options: TextOptions,
): string[] {
  if (change !== "changed" || isSame) return [];
  const users = previews.filter(({ draft }) => draft && mayUseSecret(draft, name));
  return users.flatMap((preview) => {
    const blocked = new Set(preview.state ? preview.targeted : preview.silenced);
    const nodes = targeted.filter((node) => blocked.has(node));
    if (nodes.length === 0) return [];
    return `schedule ${preview.plan.name} is ${preview.state ?? "silenced"} on ${
      listNames(nodes, options)
    }, ` +
      `and keeps the old value of secret ${name} there: if a check then fails, the deploy may be rolled back`;
  });
}

const PLACEHOLDERS_NOTE =
  "an unfinished deploy has exempted files of other schedules from a purge; that exemption ends";

/** The notes on what a schedule no longer manages. A plan cannot know what the action after a purge removes. */
function describeDropped(
  { left_behind: left }: PlannedScheduleRecord,
  preview: SchedulePreview,
  options: PlanTextOptions,
): string[] {
  const purged = listPurgedByOthers(preview);
  const marked = new Set(purged.flatMap((it) => it.marked));
  return [
    ...left.map(({ subject, check, nodes }) => {
      const item = `${subject} (check ${check})`;
      if (nodes) return `left behind, unmanaged on ${listNames(nodes, options)}: ${item}`;
      return marked.has(check)
        ? `no longer managed, and an action below may remove it: ${item}`
        : `left behind, unmanaged: ${item}`;
    }),
    ...purged.map(({ subject, check, actingCheck }) =>
      `another schedule will purge ${subject} (check ${check})` +
      (actingCheck === undefined ? "" : `, then run the action of "${actingCheck}"`)
    ),
  ];
}

function scheduleText(
  record: PlannedScheduleRecord,
  preview: SchedulePreview,
  options: PlanTextOptions & { readonly isAsked: boolean },
): string {
  const { schedule, change, targeted, steps, unreached, silenced, state } = record;
  const { draft } = preview;
  const names = (nodes: readonly string[]) => listNames(nodes, options);
  const { present, stage } = preview.plan.versions;
  const placeholders = [...present?.checks ?? [], ...stage?.definition.checks ?? []]
    .filter(isPlaceholder).map(({ name }) => name);
  const own = record.differences.filter(({ check }) => !placeholders.includes(check!));
  const notes = [
    ...own.length < record.differences.length ? [PLACEHOLDERS_NOTE] : [],
    ...(record.kept_variables ?? []).map(describeKeptVariable),
    ...describeDropped(record, preview, options),
    ...unreached.length > 0
      ? [`${options.terminal ? DOWN : "unreachable"}: ${names(unreached)}`]
      : [],
    ...silenced.length > 0 ? [`silenced: ${names(silenced)}`] : [],
    ...state ? [describeState(schedule, state)] : [],
    ...record.watch ? [describeWatch(record.watch)] : [],
    ...preview.isHalted && !state && change === "replaced" && preview.hasStages
      ? ["its repairs are halted, and resume if this version passes"]
      : [],
    ...change !== "unchanged" && draft?.timing.type === "cron"
      ? [
        preview.hasStages
          ? "its stages run only the checks; it repairs at its scheduled time"
          : "it is only stored now, and runs at its scheduled time",
      ]
      : [],
  ];
  if (change === "unchanged" && steps.length + notes.length === 0) return "";
  const members = change === "added" ? `, for ${names(targeted) || "no member yet"}` : "";
  const isBrief = options.isAsked && !options.verbose;
  const differences = isBrief ? shortenDifferences({ ...record, differences: own }) : own;
  const verb = change === "unchanged" && preview.plan.isUnsure
    ? "was not compared in full"
    : preview.plan.isOnlySigned
    ? "is unchanged, and will be signed"
    : CHANGES[change];
  const head = `schedule ${schedule} ${verb}${members}`;
  return headText(head, options) +
    linesText(describeReplaced(preview, options.authors.get(schedule)), options) +
    linesText(
      (record.variables ?? []).map((it) => `  variable ${describeVariableChange(it)}`),
      options,
    ) +
    differenceText(differences.flatMap(splitDifference), options).replace(/^(?=.)/gm, "  ") +
    stepsText(steps, options) + linesText(notes.map((note) => `  ${note}`), options);
}

/**
 * Shortens the differences. An added or removed check takes one line, and a change of `content` is omitted
 * if the check has steps, which show its diff.
 */
function shortenDifferences(
  { change, differences, steps }: PlannedScheduleRecord,
): DifferenceRecord[] {
  if (change === "added") return [];
  const whole = differences.filter(({ check, name, before, after }) =>
    check !== undefined && name === "type" && (before === undefined || after === undefined)
  );
  const isWhole = new Set(whole.map(({ check }) => check));
  const hasSteps = new Set<string | undefined>(steps.filter(isChange).map(({ check }) => check));
  return [
    ...whole.map(({ check, name: _, ...types }) => ({ ...types, name: `check ${check}` })),
    ...differences.filter(({ check, name }) =>
      !isWhole.has(check) && !(name === "content" && hasSteps.has(check))
    ),
  ];
}

/** Why a schedule cannot repair, and what to do. */
export function describeState(
  schedule: string,
  state: NonNullable<SchedulePreview["state"]>,
): string {
  return state === "blocked"
    ? `its repairs are blocked, since its voters have no quorum: see "gcheck schedule show ${schedule}"`
    : `it is ${state}, until "gcheck schedule resume ${schedule}"`;
}

/** The steps below the names of their members. */
export function stepsText(steps: readonly PlanStepRecord[], options: TextOptions): string {
  const { color } = options;
  const byMembers = Map.groupBy(steps, ({ nodes }) => listNames(nodes, options));
  return Array.from(
    byMembers,
    ([names, own]) =>
      linesText([`  on ${names}:`], options) + own.map((step) => {
        const { check, kind, description, details, held } = step;
        const [sign, words, style] = MARKS[held ? "held" : kind];
        const isWhole = options.verbose || kind === "impossible" || kind === "failing";
        const shown = isWhole ? description : hideScript(description);
        const line = wrapIndented(`    ${sign} ${check}${words}: ${shown}`, options);
        const lines = (details === undefined ? [] : listDetailLines(details, options)).map((each) =>
          `        ${
            paint(printable(each), { style: LINE_STYLES[each[0] ?? ""] ?? "plain", color })
          }\n`
        );
        return `${paint(line, { style, color })}\n${lines.join("")}`;
      }).join(""),
  ).join("");
}

function summarize(
  { schedules, secrets = [], empty, members_asked: isAsked }: PlanRecord,
  previews: readonly SchedulePreview[],
  { terminal }: TextOptions,
): string {
  const steps = schedules.flatMap((each) => each.steps);
  const count = (kind: PlanStepRecord["kind"]) =>
    steps.reduce((sum, step) => sum + (step.kind === kind ? step.nodes.length : 0), 0);
  const changes = steps.filter(isChange);
  const restarts = new Set(
    changes.flatMap(({ nodes, restarts }) =>
      nodes.flatMap((node) => restarts.map((unit) => `${node} ${unit}`))
    ),
  );
  const some = (number: number, noun: string, rest = "") =>
    number === 0 ? [] : [plural(number, noun) + rest];
  const countSchedules = (...kinds: string[]) =>
    schedules.filter(({ change }) => kinds.includes(change)).length;
  const members = new Set(changes.flatMap(({ nodes }) => nodes)).size;
  const isUnsure = previews.some(({ steps }) => steps.some((step) => step.mayNotRestart));
  const work = [
    ...some(countSchedules("added"), "schedule", " to add"),
    ...some(countSchedules("replaced", "rolled_back"), "schedule", " to change"),
    ...some(countSchedules("removed"), "schedule", " to remove"),
    ...some(secrets.filter(({ change }) => change !== "unchanged").length, "secret", " to change"),
    ...some(count("change") + count("drift"), "repair", ` on ${plural(members, "member")}`),
    ...some(restarts.size, "restart").map((text) => isUnsure ? `up to ${text}` : text),
  ];
  const problems = [
    ...some(count("impossible"), "step", " cannot work"),
    ...some(count("failing"), "check", " failing now"),
    ...countIfAny(count("unknown"), "not planned"),
    ...countIfAny(count("silenced"), "silenced"),
    ...some(
      new Set(schedules.flatMap(({ unreached }) => unreached)).size,
      "member",
      terminal ? ` ${DOWN}` : " unreachable",
    ),
  ];
  const partial = previews.filter(({ plan }) => plan.isUnsure).length;
  const scope = partial > 0 ? " in what was compared" : isAsked ? "" : " in the definitions";
  const head = empty || work.length === 0 ? `no changes${scope}` : work.join(", ");
  const doubts = some(partial, "schedule", " not compared in full");
  return `Plan: ${[head, ...doubts, ...problems].join("; ")}.`;
}

/** Lines that wrap on a terminal, each below its own indentation. */
export function linesText(lines: readonly string[], options: TextOptions): string {
  return lines.map((line) => `${wrapIndented(line, options)}\n`).join("");
}

function wrapIndented(line: string, options: TextOptions): string {
  const indent = /^ */.exec(line)![0];
  const columns = options.columns && options.columns - indent.length;
  // The bar keeps a line of a script, or of a member's reason, from passing for a line of the plan.
  const text = foldLines(line.slice(indent.length), options).map(printable).join("\n    | ");
  return proseText(text, { completeHints: options.completeHints, columns }).replace(/^/gm, indent);
}
