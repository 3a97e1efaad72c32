/**
 * What must hold once the product has caught up: the status and each receiver agree with the truth
 * about each member, every daemon is up, and the needed repairs have run.
 * @module
 */
import { CATCH_UP_MAX_MS } from "../../../lib/gossip/replication/catch_up.ts";
import type { Allowance } from "./allowances.ts";
import { type Belief, Beliefs, DOWN_KINDS, subjectText } from "./beliefs.ts";
import {
  type Calm,
  type Evidence,
  type Failure,
  overlaps,
  type ReceiverRule,
  type StatusView,
  type Violation,
} from "./evidence.ts";
import { type Case, FLAP_WINDOW_MS, Truth } from "./truth.ts";

/** From the effect of a repair to the release of its lease. */
const RELEASE_MS = 10_000;

/** The allowances for what is not told at a calm. */
const AT_CALMS: readonly Allowance[] = ["joined", "held_overdue", "catching_up"];

/** The truth at a calm. */
interface Moment extends Calm {
  readonly evidence: Evidence;
  readonly truth: Truth;
  readonly members: readonly string[];
  readonly failing: readonly (Failure & Case)[];
  readonly allowances: readonly Allowance[];
}

/** The allowances without which less would hold at a calm. */
export function findUsedAllowances(evidence: Evidence, calm: Calm): Allowance[] {
  const describe = (without?: Allowance) =>
    JSON.stringify(unsettled(evidence, calm, AT_CALMS.filter((each) => each !== without)));
  const withAll = describe();
  return AT_CALMS.filter((each) => describe(each) !== withAll);
}

/** What does not hold at a calm. A test waits until this is empty, or its patience ends. */
export function unsettled(
  evidence: Evidence,
  { atMs, views: all }: Calm,
  allowances: readonly Allowance[] = AT_CALMS,
): Violation[] {
  const truth = new Truth(evidence);
  const views = all.filter(({ viewer }) => truth.absence(viewer, atMs) === undefined);
  const failing = evidence.failures.filter((each) => overlaps(each, atMs))
    .map((each) => ({ ...each, kind: "check", about: each.check }));
  const moment = {
    evidence,
    truth,
    atMs,
    views,
    members: truth.members(atMs),
    failing,
    allowances,
  };
  const as = (rule: Violation["rule"], texts: string[]) =>
    texts.map((text) => ({ rule, atMs, text }));
  const beliefs = new Map(evidence.receivers.map(({ name }) => [name, new Beliefs()]));
  for (const notice of evidence.notices) {
    if (notice.atMs <= atMs) beliefs.get(notice.receiver)?.add(notice);
  }
  return [
    ...as("daemon", notUp(moment)),
    ...as("repair", unrepaired(moment)),
    ...as("status", views.flatMap((view) => wrongIn(view, moment))),
    ...evidence.receivers.flatMap((receiver) => {
      const told = beliefs.get(receiver.name)!;
      const unended = told.open.flatMap((belief) => dueEnds(receiver, belief, moment));
      return as("untold", [
        ...listed(`${receiver.name} has no open alert of`, untold(receiver, told, moment)),
        ...listed(`${receiver.name} was not reminded of`, unreminded(receiver, told, moment)),
        ...listed(`${receiver.name} was not told of the end of`, unended),
      ]);
    }),
  ];
}

function notUp({ evidence, truth, atMs, members }: Moment): string[] {
  const started = evidence.sessions.filter(({ startMs }) => startMs <= atMs);
  return [...new Map(started.map((each) => [each.node, each])).values()]
    .filter(({ node, upMs = Infinity }) => upMs > atMs && !truth.absence(node, atMs))
    .filter(({ node }) => members.includes(node))
    .map(({ node }) => `${node} was started and has not come up`);
}

/**
 * Allowance "kept lease": a member that went down in or just after a repair keeps its lease while it is away,
 * or another check of that schedule fails on it. So the others may wait.
 */
function unrepaired({ evidence: { failures, outages }, truth, atMs, failing }: Moment): string[] {
  const scheduleOf = ({ check }: Failure) => check.split("/")[0];
  const leased = outages.flatMap((outage) => {
    const own = failures.filter(({ node }) => node === outage.node);
    const lasting = own.filter((each) => !each.repairable && overlaps(each, atMs)).map(scheduleOf);
    return own.filter((each) => each.repairable)
      .filter((each) => overlaps(each, outage.fromMs - RELEASE_MS, outage.fromMs)).map(scheduleOf)
      .filter((schedule) => overlaps(outage, atMs) || lasting.includes(schedule));
  });
  return failing
    .filter((each) => each.repairable && !truth.mayBeHeld(each, "repairs", atMs))
    .filter(({ node }) => !outages.some((each) => each.node === node && overlaps(each, atMs)))
    .filter((each) => !leased.includes(scheduleOf(each)))
    .map(({ check, node }) => `${check} is not repaired on ${node}`);
}

/** A member that is away may be shown as down or unknown, but never with results that are untrue. */
function wrongIn({ viewer, members: listing }: StatusView, moment: Moment): string[] {
  const { truth, atMs, members, failing } = moment;
  const strangers = listing.filter(({ node }) => !members.includes(node))
    .map(({ node }) => `lists ${node}, which is forgotten`);
  const wrong = members.flatMap((node) => {
    const shown = listing.find((each) => each.node === node);
    if (shown === undefined) return [`lacks ${node}`];
    const absence = truth.absence(node, atMs);
    const states = absence === undefined ? ["current"] : absence === "down" ? ["down"] : [
      "down",
      "unknown",
      ...(absence === "loop" ? [] : ["current"]),
    ];
    if (!states.includes(shown.state)) {
      return [`shows ${node} as ${shown.state}, not as ${states.join(" or ")}`];
    }
    if (shown.state !== "current") return [];
    const runs = (about: string) =>
      !truth.mayBeHeld({ kind: "check", about, node }, "results", atMs);
    const real = new Set(failing.filter((each) => each.node === node).map(({ check }) => check));
    // The row `(more)` stands for the failing checks of a version that the viewer does not have.
    const named = new Set(shown.failing.flatMap((row) => {
      const [schedule, check] = row.split("/");
      const unnamed = [...real].filter((each) => each.startsWith(`${schedule}/`));
      return check === "(more)" && unnamed.length > 0 ? unnamed : [row];
    }));
    return [
      ...(shown.drain === "changing" && !absence ? [`shows a drain of ${node} without end`] : []),
      ...listed(`does not name on ${node}`, [...real.difference(named)].filter(runs)),
      ...listed(`names on ${node} what passes`, [...named.difference(real)].filter(runs)),
    ];
  });
  return [...strangers, ...wrong].map((text) => `the status on ${viewer} ${text}`);
}

/** The problems that no open alert names, the critical ones first. */
function untold(receiver: ReceiverRule, told: Beliefs, moment: Moment): string[] {
  const { truth, atMs, members, failing, views } = moment;
  const isNamed = (node: string, kinds: readonly string[]) =>
    told.open.some(({ kind, named }) => kinds.includes(kind) && named.has(node));
  const isUnheard = (node: string) => isNamed(node, [...DOWN_KINDS, "member_overdue"]);
  const ofMembers = members.flatMap((node) => {
    if (truth.mayBeHeld({ kind: "member", about: "", node }, "alerts", atMs)) return [];
    const absence = truth.absence(node, atMs);
    const isDrained = views.some((view) => shownIn(view, node)?.drain === "failed");
    return [
      absence === "down" && !isNamed(node, DOWN_KINDS) && "member down",
      absence === "loop" && !isUnheard(node) && !isExempt(node, moment) && "member overdue",
      isDrained && !isNamed(node, ["member_drained"]) && "member drained",
    ].filter(Boolean).map((text) => `${text} on ${node}`);
  });
  const isTold = (failure: Failure & Case) => {
    const { node } = failure;
    const belief = told.get(failure);
    const absence = truth.absence(node, atMs);
    if (belief?.named.has(node) || (absence !== undefined && absence !== "narrow")) return true;
    if (absence === "narrow" && (isUnheard(node) || isExempt(node, moment))) return true;
    return belief !== undefined && !receiver.perMember && mayHaveJoined(failure, belief, moment);
  };
  const ofChecks = failing.filter((each) => each.critical || !receiver.criticalOnly)
    .filter((each) => !isTold(each) && !truth.mayBeHeld(each, "alerts", atMs))
    .sort((a, b) => Number(b.critical) - Number(a.critical));
  return [...ofMembers, ...ofChecks.map(caseText)];
}

/** Whether a failure began so soon after the last message that it joins an open alert unnamed. */
function mayHaveJoined(
  { fromMs, joinsWithinMs }: Failure,
  { named, lastMs }: Belief,
  { allowances }: Moment,
): boolean {
  if (!allowances.includes("joined")) return false;
  return joinsWithinMs !== undefined && named.size > 0 && fromMs <= lastMs + joinsWithinMs;
}

/** Whether holds may cover all the schedules that a member is overdue with. */
function isExempt(node: string, { truth, atMs, views, allowances }: Moment): boolean {
  return allowances.includes("held_overdue") &&
    views.some((view) =>
      shownIn(view, node)?.schedules.every((about) =>
        truth.mayBeHeld({ kind: "member_overdue", about, node }, "alerts", atMs)
      )
    );
}

/** A trial polls until this is empty, so it waits for the next reminder. */
function unreminded({ repeatMs }: ReceiverRule, told: Beliefs, moment: Moment): string[] {
  const { truth, atMs, failing } = moment;
  if (repeatMs === undefined) return [];
  return failing.filter((each) => {
    const belief = told.get(each);
    return belief?.named.has(each.node) && belief.lastMs < atMs - 2 * repeatMs &&
      !truth.absence(each.node, atMs) && !truth.mayBeHeld(each, "reminders", atMs);
  }).map(caseText);
}

/**
 * An alert must end when it is over on all members that it has named. A failure that it has not named,
 * as one under a silence, does not keep it open.
 */
function dueEnds(receiver: ReceiverRule, belief: Belief, moment: Moment): string[] {
  const { truth, members } = moment;
  if (belief.named.values().some(({ sender }) => isCatchingUp(sender, moment))) return [];
  const named = Array.from(belief.named.keys(), (node) => ({ ...belief, node }));
  const hasFlapped = belief.isFlapping || named.some((each) => flapsUntold(receiver, each, moment));
  const flapMs = hasFlapped ? FLAP_WINDOW_MS + moment.evidence.lagMs : 0;
  const over = named.filter((each) => isOver(each, flapMs, moment));
  if (over.length === 0 || (receiver.perMember && !hasFlapped)) return over.map(caseText);
  const unnamed = members.map((node) => ({ ...belief, node })).filter((each) =>
    hasFlapped || truth.failures(each).some((failure) => mayHaveJoined(failure, belief, moment))
  );
  return [...named, ...unnamed].every((each) => isOver(each, flapMs, moment))
    ? over.map(caseText)
    : [];
}

/** Whether a check may flap although no update has said so: the receiver gets none, or a hold keeps it back. */
function flapsUntold(
  { getsNoUpdates }: ReceiverRule,
  item: Case,
  { truth, atMs }: Moment,
): boolean {
  if (!truth.mayFlap(item, atMs)) return false;
  const isHeld = (["alerts", "reminders", "results"] as const).some((effect) =>
    truth.mayBeHeld(item, effect, atMs)
  );
  return getsNoUpdates === true || isHeld;
}

/** Whether a sender has been separated from the others since its recent start: it may end nothing yet. */
function isCatchingUp(sender: string | undefined, moment: Moment): boolean {
  const { evidence, truth, atMs, allowances } = moment;
  if (!allowances.includes("catching_up")) return false;
  const session = evidence.sessions.findLast((it) => it.node === sender && it.startMs <= atMs);
  if (session === undefined || atMs - session.startMs > CATCH_UP_MAX_MS + evidence.lagMs) {
    return false;
  }
  return truth.separations(session.node).some((each) =>
    each.node === sender && overlaps(each, session.startMs) && overlaps(each, atMs)
  );
}

/** Whether a problem has been over for `flapMs`. */
function isOver(item: Case, flapMs: number, { truth, atMs, members, views }: Moment): boolean {
  const { kind, about, node } = item;
  // A halt lasts until `schedule resume`, also if the member that has caused it is forgotten.
  const isHalt = kind === "brake" && !about.includes("/");
  if (!members.includes(node)) return flapMs === 0 && !isHalt;
  if (views.length > 0 && views.every((view) => !applies(view, item))) return true;
  if (kind === "member_drained") {
    return views.length > 0 && views.every((view) => !shownIn(view, node)?.drain);
  }
  if (!about.includes("/")) {
    // The member may have been reported for another one's outage, and only a run ends `member_overdue`.
    const causes = [...truth.causes(item), ...truth.separations(node)];
    return !truth.isUnknown(item, atMs) && !causes.some((it) => overlaps(it, atMs - flapMs, atMs));
  }
  if (!truth.isUnknown(item, atMs)) {
    return !truth.failures(item).some((each) => overlaps(each, atMs - flapMs, atMs));
  }
  const sinceMs = truth.lastKnownMs(item, atMs) - flapMs;
  return !truth.causes(item).some((each) => overlaps(each, sinceMs, atMs));
}

/** Whether the schedule and the check of a case exist, and apply to its member. */
function applies(view: StatusView, { about, node }: Case): boolean {
  const [schedule, check] = about.split("/");
  return about === "" || ((shownIn(view, node)?.schedules.includes(schedule!) ?? true) &&
    (check === undefined || view.checks.has(about)));
}

function shownIn({ members }: StatusView, node: string): StatusView["members"][number] | undefined {
  return members.find((each) => each.node === node);
}

function caseText(item: Case): string {
  return `${subjectText(item)} on ${item.node}`;
}

/** One line with the first few items; none if there are no items. */
function listed(head: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const rest = items.length > 4 ? `, and ${items.length - 4} more` : "";
  return [`${head}: ${items.slice(0, 4).join(", ")}${rest}`];
}
