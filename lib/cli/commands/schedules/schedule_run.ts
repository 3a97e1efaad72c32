/**
 * The command `schedule run`: starts a run now, on all members of a schedule or on some.
 * @module
 */
import type { WrittenEntry } from "../../../daemon/api/entry_changes.ts";
import { UnreachableError, UsageError } from "../../../base/errors.ts";
import type { Entry } from "../../../gossip/replication/entry.ts";
import { isSuccess } from "../../../model/check.ts";
import type { CheckState } from "../../../model/views/fleet_model.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { allChecks, type ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { printChange, printLine } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";

/** Starts the run. `entry` is the schedule's definition. Returns the exit code. */
export async function runSchedule(
  context: ContextOf<"schedule">,
  info: ScheduleInfo,
  entry: Entry,
): Promise<number> {
  const [sent, runsOn, states] = await Promise.all([
    sendRequest(context, info, entry),
    findTargeted(context, info),
    context.terminal ? readCheckStates(context, info) : undefined,
  ]);
  const isIdle = runsOn?.length === 0;
  const { name: schedule } = info;
  const receipts = isIdle ? [] : sent.receipts;
  const change = { schedule, version: entry.counter, change: "started", receipts } as const;
  const status = printChange(context, { ...change, ...!isIdle && runsOn && { runsOn } });
  if (isIdle) {
    warn(context, `the target of schedule ${schedule} selects none of the present members`);
    return status;
  }
  const { endsBackOff, skipsRepairs } = context.settings;
  if (skipsRepairs || !allChecks(info).some(({ hasAction }) => hasAction)) return status;
  if (info.haltedBy) {
    printLine(context, `its repairs stay halted until "gcheck schedule resume ${schedule}"`);
    return status;
  }
  const limited = states?.filter(({ held }) => held === "max_repairs") ?? [];
  if (limited.length > 0 && !info.job) {
    const names = describeNames([...new Set(limited.map(({ node }) => node))], { terminal: true });
    printLine(
      context,
      `-max-repairs has blocked a repair on ${names}: "gcheck schedule resume ${schedule}" allows more`,
    );
  }
  if (!endsBackOff && (states?.some(mayBackOff) ?? true)) {
    printLine(context, "if a repair has failed, its back-off still applies: -retry resets it");
  }
  return status;
}

/** The last states of the checks on the selected members; undefined if the daemon does not answer. */
async function readCheckStates(
  context: CommandContext,
  { name }: ScheduleInfo,
): Promise<(CheckState & { readonly node: string })[] | undefined> {
  const api = apiOf(context);
  try {
    const [status, members] = await Promise.all([api.status(), api.members()]);
    const selected = new Set(
      members.filter((each) => isTargeted(each, context.settings.target)).map((each) => each.name),
    );
    return status.members.filter((each) => selected.has(each.name)).flatMap((member) =>
      member.runs.filter(({ schedule }) => schedule === name)
        .flatMap(({ checks }) => checks.map((state) => ({ ...state, node: member.name })))
    );
  } catch (error) {
    if (error instanceof UnreachableError) return undefined;
    throw error;
  }
}

function mayBackOff({ result, held, failedRepairs }: CheckState): boolean {
  const failsAfterRepair = failedRepairs > 0 && !isSuccess(result.outcome);
  return held === "back_off" || (held !== "max_repairs" && failsAfterRepair);
}

/** The members that are to run a schedule with a target; undefined if it has none. */
async function findTargeted(
  context: CommandContext,
  info: ScheduleInfo,
): Promise<string[] | undefined> {
  if (info.target.where === undefined && info.target.nodes === undefined) return undefined;
  return (await apiOf(context).members())
    .filter((member) => runsSchedule(member, info) && isTargeted(member, context.settings.target))
    .map(({ name }) => name);
}

function runsSchedule(member: MemberInfo, { target, stage }: ScheduleInfo): boolean {
  return member.runsGossipcheck && member.state !== "left" &&
    (isTargeted(member, target) || stage?.nodes.includes(member.name) === true);
}

async function sendRequest(
  context: ContextOf<"schedule">,
  info: ScheduleInfo,
  entry: Entry,
): Promise<Pick<WrittenEntry, "receipts">> {
  const { name } = info;
  const { target, endsBackOff = false, skipsRepairs = false } = context.settings;
  const hasFlags = endsBackOff || skipsRepairs || target.nodes || target.where;
  const writer = writerOf(context, await signerOf(context));
  const atMs = Math.floor(context.clock.wallMs());
  if (!hasFlags) return await writer.controlSchedule(entry, "run", atMs);
  const members = await apiOf(context).members();
  const selected = new Set(
    members.filter((member) => runsSchedule(member, info) && isTargeted(member, target))
      .map((member) => member.name),
  );
  if (selected.size === 0) {
    throw new UsageError(
      `schedule ${name} runs on none of the selected members: "gcheck schedule show ${name}" ` +
        "has its target",
    );
  }
  const { receipts } = await writer.requestRun(name, { atMs, target, endsBackOff, skipsRepairs });
  return { receipts: receipts.filter(({ node }) => selected.has(node)) };
}
