/**
 * What must hold once the product has caught up: the status and each receiver agree with the truth,
 * every daemon is up, and the needed repairs have run.
 * @module
 */
import { Beliefs, MEMBER_DOWN, subjectOf } from "./beliefs.ts";
import {
  type Calm,
  type Evidence,
  type Failure,
  holds,
  type ReceiverRule,
  type StatusView,
  type Violation,
} from "./evidence.ts";
import { checkSubject, isDecidable, type Problem, Truth } from "./truth.ts";

/** A flapping alert is resolved after 10 minutes without the problem. */
const FLAP_WINDOW_MS = 10 * 60_000;
/** From the effect of a repair to the release of its lease. */
const RELEASE_MS = 10_000;
/** From the arrival of a notification until its sender has recorded it. */
const RECORD_MS = 200;

/** The truth at a calm. */
interface Moment {
  readonly evidence: Evidence;
  readonly truth: Truth;
  readonly atMs: number;
  readonly problems: readonly Problem[];
  readonly absent: readonly string[];
}

/** What does not hold at a calm. A test waits until this is empty, or its patience ends. */
export function unsettled(evidence: Evidence, { atMs, views }: Calm): Violation[] {
  const truth = new Truth(evidence);
  const [problems, absent] = [truth.problems(atMs), truth.absent(atMs)];
  const moment = { evidence, truth, atMs, problems, absent };
  const as = (rule: Violation["rule"], texts: string[]) =>
    texts.map((text) => ({ rule, atMs, text }));
  const beliefs = new Map(evidence.receivers.map(({ name }) => [name, new Beliefs()]));
  for (const notice of evidence.notices) {
    if (notice.atMs <= atMs) beliefs.get(notice.receiver)?.add(notice);
  }
  // Alertmanager is not told that an alert is flapping.
  const hasFlapped = (subject: string) => beliefs.values().some((each) => each.hasFlapped(subject));
  return [
    ...as("daemon", notUp(moment)),
    ...as("repair", unrepaired(moment)),
    ...as("status", views.flatMap((view) => wrongIn(view, moment))),
    ...evidence.receivers.flatMap((receiver) => {
      const told = beliefs.get(receiver.name)!;
      return as("untold", [
        ...untoldProblems(receiver, told, moment),
        ...untoldRecoveries(receiver, told, moment, hasFlapped),
      ]);
    }),
  ];
}

function notUp({ evidence, atMs, absent }: Moment): string[] {
  const started = evidence.sessions.filter(({ startMs }) => startMs <= atMs);
  return [...new Map(started.map((each) => [each.node, each])).values()]
    .filter(({ node, upMs = Infinity }) => upMs > atMs && !absent.includes(node))
    .filter(({ node }) => evidence.members.some((each) => each.node === node && holds(each, atMs)))
    .map(({ node }) => `${node} was started and has not come up`);
}

/**
 * A member that went down in or just after a repair keeps its lease while it is away, or another check
 * of that schedule fails on it. So the others may wait.
 */
function unrepaired({ evidence: { failures, outages }, atMs, absent }: Moment): string[] {
  const scheduleOf = ({ check }: Failure) => check.split("/")[0];
  const leased = outages.flatMap((outage) => {
    const own = failures.filter(({ node }) => node === outage.node);
    const lasting = own.filter((each) => !each.repairable && holds(each, atMs)).map(scheduleOf);
    return own.filter((each) => each.repairable)
      .filter((each) => holds(each, outage.fromMs - RELEASE_MS, outage.fromMs)).map(scheduleOf)
      .filter((schedule) => holds(outage, atMs) || lasting.includes(schedule));
  });
  return failures
    .filter((each) => each.repairable && holds(each, atMs) && !absent.includes(each.node))
    .filter((each) => !leased.includes(scheduleOf(each)))
    .map(({ check, node }) => `${check} is not repaired on ${node}`);
}

function wrongIn({ viewer, members }: StatusView, moment: Moment): string[] {
  const { truth, atMs, problems, absent } = moment;
  const names = truth.members(atMs);
  const strangers = members.filter(({ node }) => !names.includes(node))
    .map(({ node }) => `lists ${node}, which is forgotten`);
  const wrong = names.flatMap((node) => {
    const shown = members.find((each) => each.node === node);
    if (shown === undefined) return [`lacks ${node}`];
    const real = new Set(problems.filter((each) => each.node === node).map((each) => each.subject));
    if (absent.includes(node) && !real.has(MEMBER_DOWN)) return [];
    const state = real.has(MEMBER_DOWN) ? "down" : "current";
    if (shown.state !== state) return [`shows ${node} as ${shown.state}, not as ${state}`];
    if (state === "down") return [];
    const named = new Set(shown.failing.map(checkSubject));
    return [
      ...listed(`does not name on ${node}`, [...real.difference(named)]),
      ...listed(`names on ${node} what passes`, [...named.difference(real)]),
    ];
  });
  return [...strangers, ...wrong].map((text) => `the status on ${viewer} ${text}`);
}

function untoldProblems(receiver: ReceiverRule, told: Beliefs, { problems }: Moment): string[] {
  const isTold = ({ subject, node, joinsQuietly }: Problem) =>
    told.nodes(subject).some((each) => each === node || joinsQuietly && !receiver.perMember);
  const untold = problems.filter((each) =>
    (each.critical || !receiver.criticalOnly) && !isTold(each)
  );
  const texts = untold.toSorted((a, b) => Number(b.critical) - Number(a.critical))
    .map(({ subject, node }) => `${subject} on ${node}`);
  return listed(`${receiver.name} has no open alert of`, texts);
}

function untoldRecoveries(
  receiver: ReceiverRule,
  told: Beliefs,
  { evidence, truth, atMs, absent }: Moment,
  hasFlapped: (subject: string) => boolean,
): string[] {
  const texts = told.subjects.filter(isDecidable).flatMap((subject) => {
    const sinceMs = hasFlapped(subject) ? atMs - FLAP_WINDOW_MS - evidence.lagMs : atMs;
    // A member whose state is not known has not recovered.
    const open = truth.possible(subject)
      .filter((each) => holds(each, absent.includes(each.node) ? -Infinity : sinceMs, atMs));
    if (open.length > 0 && (!receiver.perMember || hasFlapped(subject))) return [];
    const over = told.nodes(subject).filter((node) =>
      !open.some((each) => each.node === node) && !isUnrecorded(receiver, subject, node, evidence)
    );
    return over.map((node) => `${subject} on ${node}`);
  });
  return listed(`${receiver.name} was not told of the end of`, texts);
}

/** Whether the sender of the last alert about a member died as it sent that, so that no node knows of it. */
function isUnrecorded(
  { name }: ReceiverRule,
  subject: string,
  node: string,
  { notices, outages }: Evidence,
): boolean {
  const { atMs, sender } = notices.findLast((each) =>
    each.receiver === name && subjectOf(each) === subject && each.nodes.includes(node)
  )!;
  return outages.some(({ node, kind, fromMs }) =>
    node === sender && kind === "down" && atMs <= fromMs && fromMs < atMs + RECORD_MS
  );
}

/** One line with the first few items; none if there are no items. */
function listed(head: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const rest = items.length > 4 ? `, and ${items.length - 4} more` : "";
  return [`${head}: ${items.slice(0, 4).join(", ")}${rest}`];
}
