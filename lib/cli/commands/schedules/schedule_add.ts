/**
 * The command `schedule add`: adds a schedule or replaces it, and shows the difference.
 * @module
 */
import { reviewTarget } from "../../../model/views/target_review.ts";
import { SCHEDULE_COUNT_MAX } from "../../../base/limits.ts";
import { checkType } from "../../../checks/registry.ts";
import type { Check } from "../../../model/check.ts";
import { HEALTHY_TIMEOUT_MS } from "../../../model/guard.ts";
import { UnreachableError, UsageError } from "../../../base/errors.ts";
import { inFlag } from "../../../base/flag_errors.ts";
import { sameOf } from "../../../model/same.ts";
import { CRON_MAX_BYTES } from "../../../model/schedule_codec.ts";
import { zoneOffsets } from "../../../operations/schedules/cron.ts";
import { defaultAlertAfter, makeTimetable } from "../../../operations/schedules/timing.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import type { ScheduleSettings } from "../../../model/schedule_settings.ts";
import { countsLines, type Timing } from "../../../model/views/schedule_model.ts";
import { SCHEDULE_DEFAULTS } from "../../../model/schedule_defaults.ts";
import {
  changeStatus,
  describeNextRuns,
  printChange,
  printLine,
  type ScheduleChange,
} from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { askOrWarn, askToContinue, refuseOrWarnOfTarget, warn } from "../../safety_checks.ts";
import { timeZoneWarning } from "../../time_zones.ts";
import { invalidChecks, readChecks } from "../check_file.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { checkScheduleGuard } from "../guard.ts";
import { reviewForMembers } from "../member_review.ts";
import { type Draft, planChange, readFacts, withSignature } from "./schedule_plan.ts";
import { carryOut, stagedMembers } from "./schedule_rollout.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import { uploadArtifacts } from "../upload.ts";
import { awaitCopies } from "./artifact_copies.ts";
import { withFirstResults } from "./first_results.ts";
import { describeMissingReceiver } from "../../../model/views/receiver_model.ts";
import { apiOf } from "../daemon_replies.ts";
import type { Target } from "../../../model/target.ts";
import { quoteWord } from "../../../base/quote.ts";
import type { CommandField } from "../../client_flags.ts";

/** Adds the schedule `name`. Returns the exit code. */
export async function addSchedule(context: CommandContext, name: string): Promise<number> {
  const draft = await draftOf(context, name);
  if (draft === undefined) return invalidChecks(context);
  const signer = await signerOf(context);
  const facts = await readFacts(context, name);
  if (checkTarget(context, facts.members)) await askToContinue(context);
  checkSameTags(context, draft, facts.members);
  await reviewChecks(context, draft, facts.members);
  checkScheduleGuard(draft, facts.schedules, facts.members);
  const plan = withSignature(await planChange(context, draft, facts), signer);
  await askOrWarn(context, describeSpread(draft, facts.versions.present?.target));
  const members = stagedMembers(plan, facts);
  await uploadArtifacts(context, draft.checks);
  const change = await carryOut(plan, { members, signer });
  // Text is printed before the waits. JSON is printed after them, so that it includes their results.
  if (context.settings.output === "text") printChange(context, change);
  await printNextRuns(context, [change]);
  await awaitCopies(plan, change);
  const awaited = await withFirstResults(plan, change);
  return context.settings.output === "text" ? changeStatus(awaited) : printChange(context, awaited);
}

/** The warning for a schedule that loses its target because the flags name none. */
function describeSpread({ name, target }: Draft, { where, nodes }: Target = {}): string[] {
  if ((target.where ?? target.nodes) || !(where ?? nodes)) return [];
  const flags = [
    where && `-target ${quoteWord(where)}`,
    nodes && `-nodes ${quoteWord(nodes.join())}`,
  ].filter(Boolean).join(" ");
  return [
    `schedule ${name} spreads to all members: repeat ${flags} to keep its target, or give -nodes '*'`,
  ];
}

/** On a terminal, says when the written schedules run next, and whether their failures would alert nobody. */
export async function printNextRuns(
  context: CommandContext,
  changes: readonly ScheduleChange[],
): Promise<void> {
  const names = changes.filter(({ change, dryRun }) =>
    !dryRun && ["added", "replaced"].includes(change)
  )
    .map(({ schedule }) => schedule);
  if (!context.terminal || context.settings.output !== "text" || names.length === 0) return;
  // The change has been made, so ignore a daemon that no longer answers.
  const all = await apiOf(context).schedules().catch((error) => {
    if (error instanceof UnreachableError) return [];
    throw error;
  });
  const written = all.filter(({ name }) => names.includes(name));
  const nextRuns = describeNextRuns(written, context.clock.wallMs());
  for (const line of [...nextRuns, ...describeMissingReceiver(written)]) printLine(context, line);
}

/** The schedule of the flags; undefined after its check files had errors. Raises `UsageError`. */
export async function draftOf(
  context: ContextWith<"alertAfter">,
  name: string,
): Promise<Draft | undefined> {
  const settings = settingsOf(context, name);
  const checks = await readChecks(context);
  checks?.forEach(requireSchedulable);
  const { alertAfter } = context.settings;
  const isAlertAfterGiven = checks?.some(countsLines) && alertAfter !== 1 &&
    alertAfter === defaultAlertAfter(settings.timing, settings.job);
  return checks && { ...settings, name, checks, ...(isAlertAfterGiven && { isAlertAfterGiven }) };
}

/** The settings of the flags, without voters. Raises `UsageError`. */
function settingsOf(
  context: ContextWith<CommandField<"schedule">>,
  name: string,
): ScheduleSettings {
  const given = { ...SCHEDULE_DEFAULTS, ...context.settings };
  const { target, maxRepairing, maxRepairs, repairWindowMs, alertWhen, failWhen } = given;
  const { haltAfter: maxFailures, everyMs, cron = "", timeZone: zone } = given;
  if (maxFailures !== undefined && (maxFailures < 1 || maxFailures > SCHEDULE_COUNT_MAX)) {
    throw new UsageError(
      `flag -max-failures is ${maxFailures}; for a schedule expected 1 to ${SCHEDULE_COUNT_MAX}: ` +
        "the number of members with a failed repair at which all repairs halt",
    );
  }
  const timing: Timing = everyMs ? { type: "every", everyMs } : { type: "cron", cron, zone };
  if (timing.type === "cron") {
    inFlag("-time-zone", () => zoneOffsets(zone));
    inFlag("-cron", () => requireRuns(timing, context.clock.wallMs()));
  }
  const ambiguity = timeZoneWarning(zone);
  if (ambiguity !== undefined) warn(context, `flag -time-zone: ${ambiguity}`);
  const { drainMs, healthy: schedule = name, healthyTimeoutMs: timeoutMs = HEALTHY_TIMEOUT_MS } =
    given;
  const guard = drainMs === undefined ? undefined : { schedule, timeoutMs, drainMs };
  const limits = {
    maxRepairing: maxRepairing ?? (guard && { type: "count", count: 1 } as const),
    maxRepairs,
    repairWindowMs,
    maxFailures,
    arbiters: [],
  };
  const alertAfter = given.alertAfter ?? defaultAlertAfter(timing, given.isJob);
  return {
    timing,
    target,
    brakes: limits,
    alertAfter,
    alertWhen,
    guard,
    failWhen,
    job: given.isJob || undefined,
  } satisfies Record<keyof ScheduleSettings, unknown>;
}

function requireRuns(timing: Timing & { type: "cron" }, wallMs: number): void {
  const { cron } = timing;
  if (cron.length > CRON_MAX_BYTES) {
    throw new UsageError(`the expression is ${cron.length} bytes long; maximum ${CRON_MAX_BYTES}`);
  }
  if (makeTimetable(timing).next(wallMs, 0) !== undefined) return;
  throw new UsageError(`${JSON.stringify(cron)} names no time in the future`);
}

function requireSchedulable({ name, type, fields }: Check): void {
  const why = checkType(type)?.whyUnschedulable?.(fields);
  if (why !== undefined) throw new UsageError(`check ${JSON.stringify(name)} ${why}`);
}

/**
 * Checks the target for typos, and returns whether it may select too many members. A target without members
 * gets only a warning, since they may join later.
 */
export function checkTarget(
  context: ContextWith<"forces">,
  members: readonly MemberInfo[],
  head = "",
): boolean {
  const { target, forces } = context.settings;
  const { refusal, warnings, isEmpty, isDoubtful, typo } = reviewTarget(target, members);
  const isRefused = !isEmpty && !forces;
  refuseOrWarnOfTarget(context, { refusal: isRefused ? refusal : undefined, warnings }, head);
  if (isEmpty && !typo) warn(context, `${head}the target selects none of the present members`);
  return isRefused && isDoubtful;
}

/** Prints the warnings of `reviewForMembers`. */
export async function reviewChecks(
  context: CommandContext,
  { checks, target }: Draft,
  members: readonly MemberInfo[],
  head = "",
): Promise<void> {
  for (const each of await reviewForMembers(checks, target, members, checkType)) {
    warn(context, head + each);
  }
}

/** Warns of a `same` whose tag no targeted member has. Members may get the tag later. */
export function checkSameTags(
  context: CommandContext,
  { checks, target }: Draft,
  members: readonly MemberInfo[],
  head = "",
): void {
  const targeted = members.filter((member) => isTargeted(member, target));
  if (targeted.length === 0) return;
  for (const check of checks) {
    const tag = sameOf(check)?.tag;
    if (tag === undefined || targeted.some(({ tags }) => Object.hasOwn(tags, tag))) continue;
    warn(
      context,
      `${head}check ${JSON.stringify(check.name)} has same: ${tag}, but no targeted member has ` +
        "that tag, so all are compared with each other",
    );
  }
}
