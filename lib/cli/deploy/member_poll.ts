/**
 * Polls the members of a deployment until their reports decide something. Every such wait is bounded, and is
 * explained: on a terminal in one line that is updated, and otherwise once it has itself lasted `EXPLAIN_MS`,
 * and again before a minute has passed. A shorter wait is printed only to end a silence of `REPEAT_MS`.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { printable } from "../../base/printable.ts";
import { isDetached } from "../../checks/repairs/traits.ts";
import type { MemberWait, Participant } from "../../operations/deployments/judge/situation.ts";
import {
  type DeploymentView,
  findProgress,
  type MemberAnswer,
  type ReportQuery,
  type ScheduleProgress,
} from "../../operations/deployments/report.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { guardMs, runMs } from "../../operations/schedules/timing.ts";
import { foldNames } from "../../model/views/name_list.ts";
import type { TextOptions } from "../../model/views/text/table.ts";
import { DEPLOYMENTS } from "../../operations/deployments/record.ts";
import { askReceipts } from "../commands/entries.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { MemberLines } from "./member_lines.ts";
import { listNames } from "./member_names.ts";
import type { PlanStep } from "./steps.ts";
import { type DeploymentSession, untilAnswered } from "./session.ts";
import { describeAbsence, describeLoss, LOSS_MS } from "../../operations/deployments/absences.ts";

const FIRST_POLL_MS = 50;
const POLL_MS = 500;
/** A pipe gets no line for a shorter wait. */
export const EXPLAIN_MS = 8_000;
/** A CI runner takes a silent command for a hung one. */
export const REPEAT_MS = 45_000;
/** An explanation waits this long for the reports that it needs. */
const LATE_ANSWER_MS = 1_500;
/** The least time for an inspection, a boot or the download of an artifact, which no check's timeout covers. */
const WORK_MS = 10 * 60_000;

/** Whom to ask for what. */
export interface PollOrder {
  readonly parts: ReadonlyMap<string, Participant["part"]>;
  readonly query: Omit<ReportQuery, "id" | "isChanged">;
  /** The version that the members work on. Its timeouts bound the wait. */
  readonly definition?: Definition | undefined;
  /** The steps that the plan has for that version. */
  readonly planned?: readonly PlanStep[] | undefined;
  /** The members that have got that version from an interrupted command. */
  readonly resumed?: readonly string[] | undefined;
  /** A round that replaces that of `query` for the members of earlier stages. */
  readonly earlierRound?: number | undefined;
  /** Whether the deployment cannot go on without its changed members, so that absent ones get time to return. */
  readonly needsChanged?: boolean;
  /** Whether the members of the stage roll back. */
  readonly isRollingBack?: boolean;
  /** Set while a question is on the terminal. */
  readonly isQuiet?: boolean;
}

/** The answer of `decide` while members are still at work. */
export interface Waiting {
  readonly type: "wait";
  readonly waits: readonly MemberWait[];
}

/**
 * Calls `decide` with each set of reports, until it no longer waits. A member that is down, or has made no
 * progress in time, is passed as `lost`; `decide` must not wait for it.
 */
export async function pollMembers<T extends { readonly type: string }>(
  session: DeploymentSession,
  order: PollOrder,
  decide: (members: Participant[], view: DeploymentView) => T | Waiting,
): Promise<Exclude<T, Waiting>> {
  const { context, context: { clock, timers, interrupted } } = session;
  const patience = new Patience(session, order);
  const groups = Map.groupBy(order.parts.keys(), (node) => order.parts.get(node)!);
  if (groups.size === 0) groups.set("observer", []);
  const saidAtMs = new Map<string, number>();
  let waits: readonly MemberWait[] = [];
  /** By `nameWait`: when each of the `waits` began. */
  let sinceMs = new Map<string, number>();
  let reviewedAtMs = -Infinity;
  let wasStuck = false;
  const describe = () =>
    `waiting for ${foldNames(waits.map(({ node }) => node)).join(", ") || "the members"}`;
  const summarize = () => describeWaits(waits, context).join("; ") || describe();
  using line = order.isQuiet ? undefined : session.showWait(summarize);
  const { schedule, round } = order.query;
  const isChanging = order.needsChanged && schedule !== undefined && round === undefined;
  const memberLines = isChanging || order.isRollingBack
    ? new MemberLines(session, schedule!, order)
    : undefined;
  const say = (lines: readonly string[]) => {
    for (const text of lines) {
      if (clock.nowMs() - (saidAtMs.get(text) ?? -Infinity) < REPEAT_MS) continue;
      saidAtMs.set(text, clock.nowMs());
      session.explainedAtMs = clock.nowMs();
      line?.above(() => context.printError(`  ${printable(text)}\n`));
    }
  };
  for (let pauseMs = FIRST_POLL_MS;; pauseMs = Math.min(POLL_MS, 1.5 * pauseMs)) {
    const askedAtMs = clock.nowMs();
    const quietMs = Math.max(0, session.explainedAtMs + REPEAT_MS - askedAtMs);
    const cancel = timers.after(
      Math.min(EXPLAIN_MS, quietMs) + LATE_ANSWER_MS,
      () => say(context.live ? [] : [`${describe()}: an answer is overdue`]),
    );
    const asked = await Promise.all(
      Array.from(groups, ([part, nodes]) => session.ask(nodes, makeQuery(order, part))),
    ).finally(cancel);
    const answers = asked.flatMap((each) => each.answers);
    if (order.query.prepares) await patience.findRefusals(answers);
    const members = patience.review(answers, waits);
    const decision = decide(members, asked[0]!.view);
    waits = decision.type === "wait" ? (decision as Waiting).waits : [];
    memberLines?.print(members, waits, asked[0]!.view);
    if (decision.type !== "wait") return decision as Exclude<T, Waiting>;
    // Only the user can end the wait for a last server, so it is explained at once.
    const isStuck = members.some((each) => findProgress(each, order.query.schedule)?.isLastServer);
    const isUrgent = isStuck && !wasStuck;
    wasStuck = isStuck;
    const nowMs = clock.nowMs();
    sinceMs = new Map(waits.map(nameWait).map((name) => [name, sinceMs.get(name) ?? askedAtMs]));
    const long = waits.filter((it) => nowMs - sinceMs.get(nameWait(it))! >= EXPLAIN_MS);
    const isSilent = !context.live && nowMs - session.explainedAtMs >= REPEAT_MS;
    const isDue = (long.length > 0 || isSilent) && nowMs - reviewedAtMs >= EXPLAIN_MS;
    if (isUrgent || isDue) {
      reviewedAtMs = nowMs;
      // The members that wait for the same share a line.
      const activities = new Set((isUrgent || isSilent ? waits : long).map((it) => it.activity));
      const shown = waits.filter(({ activity }) => activities.has(activity));
      say(await explain(session, schedule, { members, waits, shown }));
    }
    // A member that is being changed delays its answer instead.
    const leftMs = Math.max(0, pauseMs - (isChanging ? nowMs - askedAtMs : 0));
    await pause(leftMs + 2 * members.length, timers, interrupted);
  }
}

/** Waits until `describeWait` finds nothing for each member that is not lost. Resolves with their reports. */
export async function awaitEach(
  session: DeploymentSession,
  order: PollOrder,
  describeWait: (member: Participant) => string | undefined,
): Promise<Participant[]> {
  const { members } = await pollMembers(session, order, (members) => {
    const waits = members.filter(({ lost }) => lost === undefined).flatMap((member) => {
      const activity = member.report ? describeWait(member) : "it does not answer";
      return activity === undefined ? [] : { node: member.node, activity };
    });
    return waits.length > 0 ? { type: "wait", waits } as const : { type: "done", members } as const;
  });
  return members;
}

/** The same part for each of these members. */
export function assignPart(
  nodes: Iterable<string>,
  part: Participant["part"],
): Map<string, Participant["part"]> {
  return new Map(Array.from(nodes, (node) => [node, part]));
}

function makeQuery(order: PollOrder, part: Participant["part"]): Omit<ReportQuery, "id"> {
  const { query, earlierRound = query.round } = order;
  const round = part === "changed" ? earlierRound : query.round;
  return { ...query, round, isChanged: part !== "observer" };
}

/** Decides when a poll stops waiting for a member. */
class Patience {
  readonly #session: DeploymentSession;
  readonly #order: PollOrder;
  readonly #last = new Map<string, ScheduleProgress | undefined>();
  readonly #lost = new Map<string, string>();
  /** The states that members have been in. Only a new one is progress, so a loop of repairs is none. */
  readonly #seen = new Set<string>();
  /** The members that have refused the record of the deployment; absent until that matters. */
  #refusing: readonly string[] | undefined;
  #progressAtMs: number;

  constructor(session: DeploymentSession, order: PollOrder) {
    this.#session = session;
    this.#order = order;
    this.#progressAtMs = session.context.clock.nowMs();
  }

  /** Finds out once whether a silent observer has refused the record. It will never report then. */
  async findRefusals(answers: readonly MemberAnswer[]): Promise<void> {
    const isSilent = ({ node, isUp, report }: MemberAnswer) =>
      isUp && !report && this.#order.parts.get(node) === "observer";
    if (this.#refusing !== undefined || !answers.some(isSilent)) return;
    const { context, deployment: { id } } = this.#session;
    const receipts = await untilAnswered(context, async () => {
      const { entry } = await apiOf(context).entry(DEPLOYMENTS, id);
      return entry && await askReceipts(context, entry);
    });
    this.#refusing = (receipts ?? []).filter((it) => it.state === "refused").map((it) => it.node);
  }

  review(answers: readonly MemberAnswer[], waits: readonly MemberWait[]): Participant[] {
    const { clock, settings: { timeoutMs } } = this.#session.context;
    const { parts, query, definition: { checks = [], guard } = {} } = this.#order;
    const nowMs = clock.nowMs();
    for (const answer of answers.filter(({ report }) => report)) {
      const progress = findProgress(answer, query.schedule);
      const { phase, repairs, activity } = progress ?? {};
      const state = [answer.node, phase, repairs, progress?.isRepairing && activity].join();
      if (!this.#seen.has(state)) this.#progressAtMs = nowMs;
      this.#seen.add(state);
      this.#last.set(answer.node, progress);
    }
    const isQueued = waits.every(({ node }) => this.#last.get(node)?.phase === "waiting");
    const limitMs = timeoutMs + runMs(checks) + guardMs(guard) + (isQueued ? 0 : WORK_MS);
    const isOverdue = nowMs - this.#progressAtMs >= limitMs;
    const activities = new Map(waits.map(({ node, activity }) => [node, activity]));
    return answers.map((answer) => {
      const { node, report } = answer;
      const absentMs = this.#session.absences.measure(answer, { answers: !!report, nowMs });
      const part = parts.get(node)!;
      const isNeeded = this.#order.needsChanged && part !== "observer";
      // An absence with a reason has a limit of its own, after which the member needs its time for the work.
      const hasAbsenceReason = isNeeded
        ? !!answer.absenceReason
        : this.#order.needsChanged && answer.absenceReason === "upkeep";
      if (hasAbsenceReason && activities.has(node)) this.#progressAtMs = nowMs;
      if (isNeeded && absentMs !== undefined) {
        const graceMs = Math.max(LOSS_MS, this.#findGraceMs(answer, limitMs));
        return { ...answer, part, lost: describeLoss(answer, absentMs, graceMs) };
      }
      if (report === undefined) {
        const lost = answer.absenceReason === "unsupported"
          ? describeAbsence(answer)
          : describeLoss({ node, isUp: answer.isUp }, absentMs, this.#findGraceMs(answer, limitMs));
        // An observer that returns runs its checks again.
        if (part === "observer") return { ...answer, part, lost, absentMs };
        if (lost !== undefined) this.#lost.set(node, lost);
      }
      const progress = findProgress(answer, query.schedule);
      const isStuck = progress && this.#session.absences.isLeftAlone(node, progress, nowMs);
      if (isStuck && activities.has(node)) {
        this.#lost.set(node, `not drained within ${formatDuration(LOSS_MS)}: ${progress.activity}`);
      } else if (isOverdue && activities.has(node)) {
        this.#lost.set(
          node,
          `no result within ${formatDuration(limitMs)}: ${activities.get(node)}`,
        );
      }
      return { ...answer, part, lost: this.#lost.get(node), absentMs };
    });
  }

  /** How long a member may give no answer. A detached action may restart the daemon, or reboot the member. */
  #findGraceMs({ node, isUp }: MemberAnswer, limitMs: number): number {
    if (this.#refusing?.includes(node)) return 0;
    const { parts, definition: { checks = [] } = {} } = this.#order;
    const mayReturn = parts.get(node) === "stage" && checks.some(isDetached);
    const mayReboot = this.#last.get(node)?.isRepairing !== false && checks.some((it) => it.detach);
    if (mayReturn && mayReboot && this.#order.query.round === undefined) return limitMs;
    return isUp || mayReturn ? this.#session.context.settings.timeoutMs : 0;
  }
}

function nameWait({ node, activity }: MemberWait): string {
  return `${node} ${activity}`;
}

function describeWaits(waits: readonly MemberWait[], options: TextOptions): string[] {
  return Array.from(
    Map.groupBy(waits, ({ activity }) => activity),
    ([activity, same]) =>
      `waiting for ${listNames(same.map((it) => it.node), options)}: ${activity}`,
  );
}

/** The lines that explain the `shown` waits. Beside the waiting line of a terminal, only those that ask the user to act. */
async function explain(
  { context }: DeploymentSession,
  schedule: string | undefined,
  { members, waits, shown }: {
    members: readonly Participant[];
    waits: readonly MemberWait[];
    shown: readonly MemberWait[];
  },
): Promise<string[]> {
  const lastServers = members.filter((each) => findProgress(each, schedule)?.isLastServer);
  const needsUser = ({ node }: MemberWait) => lastServers.some((each) => each.node === node);
  const lines = describeWaits(context.live ? shown.filter(needsUser) : shown, context);
  if (!members.some((each) => findProgress(each, schedule)?.phase === "waiting")) return lines;
  const status = await untilAnswered(context, () => apiOf(context).status());
  const ahead = status.members.filter(({ name }) => !waits.some(({ node }) => node === name));
  return lines.concat(ahead.flatMap(({ name, drain, repairing }) => {
    if (drain !== undefined && drain.schedule === schedule && !drain.isChanging) {
      return `${name} comes first, and stays drained after a failure: repair it, or run ` +
        `"gcheck maintenance end -nodes ${name}"`;
    }
    const isRepairing = repairing.some((it) => it.schedule === schedule);
    return isRepairing && !context.live ? `${name} repairs first` : [];
  }));
}
