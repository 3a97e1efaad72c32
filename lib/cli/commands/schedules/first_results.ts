/**
 * `-wait` of `schedule add` and `apply`: waits until the members have run a version with its repairs.
 * @module
 */
import { EXIT_CODE } from "../../../base/errors.ts";
import { weightOf } from "../../../base/rendezvous.ts";
import { mayUseSecret } from "../../../checks/secrets/named.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import { changeMs, guardMs, makeTimetable, runMs } from "../../../operations/schedules/timing.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import { sortNames } from "../../../model/views/name_list.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type {
  FirstResultsRecord,
  StageFailureRecord,
} from "../../../model/views/records/schedule_records.ts";
import { pollUntil } from "../../poll.ts";
import { changeStatus, resultsText, type ScheduleChange } from "../../schedule_output.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, repliesTo } from "../daemon_replies.ts";
import { ifInterrupted } from "../interrupted.ts";
import { askReceipts } from "../entries.ts";
import { type Plan, readStored } from "./schedule_plan.ts";
import { countingFailures, judgeMember, pollMs, type WrittenVersion } from "./version_verdict.ts";

/** With `-wait`: adds the results of the members to a change that was written, and prints them as text. */
export async function withFirstResults(
  plan: Plan,
  change: ScheduleChange,
): Promise<ScheduleChange> {
  const { context, name, next: { present } } = plan;
  if (!context.settings.awaitsResults || present === undefined) return change;
  const results = await ifInterrupted(
    awaitResults(plan, change),
    `interrupted; schedule ${name} is sent, and "gcheck status ${name}" shows its results`,
  );
  if (context.settings.output === "text") context.print(resultsText(name, results, context));
  return { ...change, results };
}

/** `-wait` after a deployment, whose record is printed already. Returns the exit code. */
export async function awaitDeployed(plans: readonly Plan[]): Promise<number> {
  const statuses: number[] = [];
  for (const plan of plans.filter(({ next }) => next.present)) {
    const { context, name } = plan;
    const entry = (await readStored(context, name)).current.entry!;
    const receipts = await askReceipts(context, entry) ?? [];
    const change = await withFirstResults(plan, {
      ...plan.change,
      version: entry.counter,
      receipts,
    });
    const status = changeStatus(change);
    if (status !== EXIT_CODE.ok && context.settings.output !== "text") {
      context.printError(resultsText(name, change.results!, context));
    }
    statuses.push(status);
  }
  return statuses.includes(EXIT_CODE.failed) ? EXIT_CODE.failed : Math.max(0, ...statuses);
}

/** By member: when it has last got or lost a secret of a schedule, by its own clock. */
async function findSecretChanges(
  context: CommandContext,
  definition: Definition,
): Promise<Map<string, number>> {
  const changes = new Map<string, number>();
  if (!mayUseSecret(definition)) return changes;
  for (const reply of await repliesTo(context, { type: "secrets" })) {
    if (reply.type !== "secret" || !mayUseSecret(definition, reply.secret.name)) continue;
    for (const { node, changedAtMs = 0 } of reply.secret.members) {
      changes.set(node, Math.max(changedAtMs, changes.get(node) ?? 0));
    }
  }
  return changes;
}

/** Whether a member is only waiting for a cron time that is more than `-timeout` away. */
function waitsForCronTime(
  { context: { settings }, name, next }: Plan,
  member: MemberStatus,
  startMs: number,
): boolean {
  const { timing } = next.present!;
  const isBusy = member.repairing.some(({ schedule }) => schedule === name) ||
    member.runs.some(({ schedule, provisional }) => schedule === name && provisional);
  if (timing.type !== "cron" || member.stale || isBusy) return false;
  const dueMs = makeTimetable(timing).next(startMs, weightOf(name, member.name)) ?? Infinity;
  return dueMs > startMs + settings.timeoutMs;
}

/** Gives up if no member is decided within `-timeout` plus the time that its repairs may take. */
async function awaitResults(
  plan: Plan,
  { version, receipts = [] }: ScheduleChange,
): Promise<FirstResultsRecord> {
  const { context, name, next } = plan;
  const { clock, settings } = context;
  const startMs = clock.wallMs();
  const definition = next.present!;
  const { checks, guard } = definition;
  const patienceMs = settings.timeoutMs + Math.max(runMs(checks), changeMs(checks)) +
    guardMs(guard);
  const [first, notBeforeMs] = await Promise.all([
    apiOf(context).status(),
    findSecretChanges(context, definition),
  ]);
  let unjudged: typeof first | undefined = first;
  const nodes = first.members.filter((each) => each.schedules.includes(name))
    .map((each) => each.name);
  const holders = new Set(receipts.filter(({ state }) => state === "held").map(({ node }) => node));
  const open = new Set(nodes).intersection(holders);
  const decided = new Set<string>();
  const waiting = new Set<string>();
  const found: StageFailureRecord[] = [];
  let failures: StageFailureRecord[] = [];
  const read = async (noteProgress: () => void) => {
    const status = unjudged ?? await apiOf(context).status();
    unjudged = undefined;
    const info = status.schedules.find((each) => each.name === name);
    if (info?.version.counter !== version || info.paused) {
      const why = info?.paused ? "is paused" : "was changed meanwhile";
      warn(context, `schedule ${name} ${why}, so gcheck does not wait for its results`);
      return { status, isOver: true };
    }
    const { hash } = info.version;
    const written: WrittenVersion = { name, definition, hash, members: nodes, notBeforeMs };
    for (const member of status.members.filter((each) => open.has(each.name))) {
      // A member that is down may be in a reboot that its repair has asked for.
      if (member.drain?.isChanging || (!isUp(member) && member.repairing.length > 0)) continue;
      const own = isUp(member) ? await judgeMember(context, written, member) : [];
      if (own === undefined) {
        if (waitsForCronTime(plan, member, startMs)) {
          waiting.add(member.name);
          open.delete(member.name);
        }
        continue;
      }
      found.push(...own);
      open.delete(member.name);
      if (isUp(member)) decided.add(member.name);
      noteProgress();
    }
    const lacking = open.union(waiting);
    failures = countingFailures(found, written, { ...status, schedules: [info] }, lacking);
    return { status, isOver: open.size === 0 };
  };
  if (open.size > 0) {
    await pollUntil(context, {
      read,
      isDone: ({ isOver }) => isOver,
      timeoutMs: patienceMs,
      intervalMs: ({ status }) => pollMs(status),
    });
  }
  const failed = new Set(found.map(({ node }) => node));
  const unanswered = new Set(nodes).difference(decided).difference(waiting);
  for (const member of unanswered.size > 0 ? await apiOf(context).members() : []) {
    if (member.isLongDown) unanswered.delete(member.name);
  }
  return {
    passed: sortNames(decided.difference(failed)),
    failures,
    unanswered: sortNames(unanswered),
    ...waiting.size > 0 && { waiting: sortNames(waiting) },
  };
}
