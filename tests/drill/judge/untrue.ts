/**
 * Finds the notifications that say what was not so, what a hold was to keep back, or nothing new.
 * @module
 */
import type { Allowance } from "./allowances.ts";
import { Beliefs, DOWN_KINDS, subjectText } from "./beliefs.ts";
import { type Evidence, type Notice, overlaps, type Span, type Violation } from "./evidence.ts";
import { type Case, Truth } from "./truth.ts";

/** How long a sender may believe that a member has failed, after it can be reached again. */
const RECONNECT_MS = 30_000;
/** The kinds of alerts that rest on which members the sender reaches. */
const MEMBERSHIP_KINDS = [...DOWN_KINDS, "member_overdue", "no_majority"];

/** A violation, or the use of an allowance. */
export interface Finding extends Violation {
  readonly allowance: Allowance | undefined;
}

/** A notice, and what its receiver believed before. */
interface Claim {
  readonly notice: Notice;
  readonly told: Beliefs;
  readonly evidence: Evidence;
  readonly truth: Truth;
}

/** What is wrong with a notice, as the end of a sentence. */
type Flaw = Pick<Finding, "rule" | "text"> & Partial<Pick<Finding, "allowance">>;

/** All that is wrong with the notices. */
export function wrongNotices(evidence: Evidence): Finding[] {
  const truth = new Truth(evidence);
  const beliefs = new Map<string, Beliefs>();
  return evidence.notices.flatMap((notice) => {
    const { atMs, receiver, sender = "a member", state } = notice;
    const told = beliefs.get(receiver) ?? new Beliefs();
    const claim = { notice, told, evidence, truth };
    const flaws = state === "resolved" ? flawsOfEnd(claim) : flawsOfAlert(claim);
    told.add(notice);
    beliefs.set(receiver, told);
    const head = `${sender} told ${receiver} that ${subjectText(notice)} is ${state}`;
    return flaws.map(({ rule, text, allowance }) => (
      { rule, atMs, text: `${head}, ${text}`, allowance }
    ));
  });
}

function flawsOfAlert(claim: Claim): Flaw[] {
  const { notice, told, truth } = claim;
  const { nodes, state, kind } = notice;
  const isNew = (node: string) => !told.get(notice)?.named.has(node);
  const flaws = nodes.flatMap((node): Flaw[] => {
    const item = { ...notice, node };
    const sinceMs = truth.earliestMs(item, notice.atMs);
    const causes = truth.causes(item).filter((each) => overlaps(each, sinceMs, notice.atMs));
    if (causes.length === 0) {
      const allowance = MEMBERSHIP_KINDS.includes(kind) ? whyUnreached(node, claim) : undefined;
      return [{ rule: "untrue", text: `which is not so on ${node}`, allowance }];
    }
    if (!isNew(node) || kind !== "check" || !wasHeld(item, causes, claim)) return [];
    const allowance = isApart(node, claim) ? "partition" : undefined;
    return [{ rule: "held", text: `although ${node} has failed only under a hold`, allowance }];
  });
  flaws.push(...flawsOfFlapping(claim));
  if (state !== "firing" || kind === "repair" || nodes.length === 0 || nodes.some(isNew)) {
    return flaws;
  }
  return [...flaws, repeated("duplicate", claim)];
}

/** Flapping delays a recovery, so it needs a member whose problem has returned. */
function flawsOfFlapping(claim: Claim): Flaw[] {
  const { notice, truth } = claim;
  const { nodes, state, kind, namesFlapping, atMs } = notice;
  const items = nodes.map((node) => ({ ...notice, node }));
  if (namesFlapping) {
    if (items.some((each) => truth.mayFlap(each, atMs))) return [];
    return [{ rule: "untrue", text: "although the check does not flap" }];
  }
  // These are about a whole schedule, whichever members they name.
  const isOfSchedule = kind === "no_majority" || (kind === "brake" && !notice.about.includes("/"));
  if (state !== "flapping" || isOfSchedule || items.length === 0) return [];
  const hasReturned = (item: Case) =>
    truth.causes(item).filter(({ fromMs }) => fromMs <= atMs).length > 1;
  if (items.some(hasReturned)) return [];
  // Each side of a partition may send one problem, and resolve the alert of the other side.
  const wasApart = nodes.some((node) =>
    truth.separations(node).some(({ fromMs }) => fromMs <= atMs)
  );
  return [{
    rule: "untrue",
    text: "although no member has had the problem before",
    allowance: wasApart ? "partition" : undefined,
  }];
}

/** The spans of which a notice at this time may speak. */
function recent(spans: readonly Span[], item: Case, atMs: number, truth: Truth): Span[] {
  const sinceMs = truth.earliestMs(item, atMs);
  return spans.filter((each) => overlaps(each, sinceMs, atMs));
}

/** Whether each failure that a notice may mean lay within a hold that all members had confirmed. */
function wasHeld(item: Case, causes: readonly Span[], { notice, truth }: Claim): boolean {
  const confirmed = truth.holds(item, "alerts").flatMap(({ confirmed }) => confirmed ?? []);
  return truth.failures(item).filter(({ fromMs }) => causes.some((it) => it.fromMs === fromMs))
    .every(({ fromMs, untilMs = Infinity }) =>
      confirmed.some((hold) =>
        hold.fromMs <= fromMs && Math.min(untilMs, notice.atMs) <= (hold.untilMs ?? Infinity)
      )
    );
}

/** Why a sender may have taken a healthy member for failed. */
function whyUnreached(node: string, claim: Claim): Allowance | undefined {
  const { notice: { atMs, sender }, evidence, truth } = claim;
  const sinceMs = truth.earliestMs({ ...claim.notice, node }, atMs);
  // A member that has lost all others and the receivers must see who is alive before it sends.
  const own = truth.separations(node, sender).filter((each) => overlaps(each, sinceMs, atMs));
  if (own.some((each) => !each.isIsolated)) return "partition";
  const isDelayed = evidence.refusals.some((each) => overlaps(each, sinceMs, atMs));
  const hasHealed = ({ untilMs = Infinity }: Span) =>
    untilMs <= atMs && untilMs >= (isDelayed ? sinceMs : atMs) - RECONNECT_MS;
  const wasApart = truth.separations(node, sender).some((each) =>
    each.node !== sender && hasHealed(each)
  );
  // After a partition, a sender gets what the other side has not delivered, and tells it as over.
  const isInherited = claim.notice.past?.includes(node) &&
    truth.separations(node).some((each) =>
      each.side?.length && !each.isIsolated && hasHealed(each)
    );
  return wasApart || isInherited ? "partition" : undefined;
}

/** Whether the sender of a notice was lately cut off from a member. */
function isApart(node: string, { notice, truth }: Claim): boolean {
  const separations = truth.separations(node, notice.sender);
  return recent(separations, { ...notice, node }, notice.atMs, truth).length > 0;
}

/** Without a fault or a new sender, nothing is told twice. */
function repeated(allowance: Allowance, { notice: { atMs }, evidence }: Claim): Flaw {
  const { outages, refusals, sessions, lagMs, calms } = evidence;
  const calmMs = calms.findLast((calm) => calm.atMs < atMs)?.atMs ?? -Infinity;
  const starts = sessions.map(({ startMs }) => ({ fromMs: startMs, untilMs: startMs }));
  const isAmidFaults = [...outages, ...refusals, ...starts]
    .some((each) => overlaps(each, Math.min(calmMs, atMs - lagMs), atMs));
  return { rule: "twice", text: "which it knew", allowance: isAmidFaults ? allowance : undefined };
}

/** Whether the sender has been on the small side of a partition since an alert began, and for long enough to know. */
function hasLostMajority({ notice, told, truth, evidence }: Claim): boolean {
  const { sender, atMs } = notice;
  return evidence.outages.some((each) =>
    each.node === sender && each.side !== undefined && overlaps(each, atMs) &&
    told.get(notice)!.startMs < each.fromMs && each.fromMs + evidence.lagMs < atMs &&
    2 * new Set([sender, ...each.side]).size <= truth.members(atMs).length
  );
}

/** An alert ends on a member only if the problem that was told is over there, or was removed. */
function flawsOfEnd(claim: Claim): Flaw[] {
  const { notice, told, truth } = claim;
  const ended = told.endedBy(notice).map(([node, alert]) => ({
    node,
    alert,
    how: howEnded(node, alert, claim),
  }));
  if (ended.length === 0) {
    return [repeated(told.get(notice) ? "duplicate" : "unmatched_end", claim)];
  }
  const flaws = ended.filter(({ how }) => how.length === 0).map(({ node, alert }): Flaw => {
    // Only another sender's alert can be unknown to this one.
    const isUnaware = alert.sender !== notice.sender && alert.sender !== undefined &&
      truth.separations(alert.sender, notice.sender).some((each) =>
        overlaps(
          each,
          Math.max(alert.atMs, truth.earliestMs({ ...notice, node }, notice.atMs)) - RECONNECT_MS,
          notice.atMs,
        )
      );
    const text = `which is not so on ${node}`;
    const isAllowed = isUnaware && !hasLostMajority(claim);
    return { rule: "untrue", text, allowance: isAllowed ? "false_recovery" : undefined };
  });
  if (notice.isExpired && notice.kind !== "repair") {
    return [...flaws, { rule: "untold", text: "by no sender" }];
  }
  if (flaws.length > 0 || notice.kind !== "check" || notice.isEnded === undefined) return flaws;
  const how = notice.isEnded ? "removed" : "passed";
  if (ended.some((each) => each.how.includes(how))) return [];
  return [{ rule: "untrue", text: `as if the check had ${notice.isEnded ? "been " : ""}${how}` }];
}

/** The ways in which the problem of an alert may have ended on a member by the time of a recovery. */
function howEnded(node: string, alert: Notice, claim: Claim): ("passed" | "removed")[] {
  const { notice, evidence, truth } = claim;
  const item = { ...notice, node };
  const [sinceMs, atMs] = [truth.earliestMs(item, alert.atMs), notice.atMs];
  const hasEnded = ({ untilMs = Infinity }: Span) => untilMs >= sinceMs && untilMs <= atMs;
  const mayHaveBegun = MEMBERSHIP_KINDS.includes(notice.kind) ? truth.separations(node) : [];
  const hasPassed = !truth.certain(item).some((each) => overlaps(each, atMs)) ||
    [...truth.causes(item), ...mayHaveBegun].some(hasEnded);
  const isRemoved = truth.mayBeHeld(item, "removes", sinceMs, atMs) ||
    evidence.members.some((each) => each.node === node && hasEnded(each));
  return [...hasPassed ? ["passed" as const] : [], ...isRemoved ? ["removed" as const] : []];
}
