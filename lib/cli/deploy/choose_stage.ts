/**
 * Chooses the members of a schedule's next stage. `failing_members.ts` reads the facts.
 * @module
 */
import type { Rollout } from "../../model/progress.ts";
import { sizeOfStage } from "../../model/stage_sizes.ts";

/** A member that could get the version now. */
export interface StageCandidate {
  readonly node: string;
  /** It has this very version from an interrupted command. */
  readonly isResumed?: boolean;
  /** An earlier step has broken it until it gets the version. */
  readonly awaitsFix?: boolean;
  /** Present if it needs the version at once; 0 is the most urgent. */
  readonly urgency?: number | undefined;
  /** What it would be the first healthy member to run: changed checks, or `ANY_CHECK`. It is then a _canary_. */
  readonly untested: readonly string[];
  /** This version has failed on it in an earlier try. */
  readonly isVictim?: boolean;
  /** Present if a failed try has reached it: its place in that try. */
  readonly hitAt?: number | undefined;
  /** It has missed the first baseline, so its own may exempt what earlier steps have broken. */
  readonly isLate?: boolean;
  /** It has the new secret from an unfinished deployment. The others may be locked out. */
  readonly hasNewSecret?: boolean;
  /** It has some version of an unfinished deployment. */
  readonly isStaged?: boolean;
  /** The most that the version would do on it. */
  readonly effect: "change" | "drift" | "none";
  /** It would restart a service, or run an action. */
  readonly restarts?: boolean;
  /** An unchanged check of the schedule fails on it. */
  readonly failsSchedule?: boolean;
  /** The number of its old failures in any schedule, and of those that the version can fix. */
  readonly failures: number;
  readonly fixable: number;
}

/** What the next stage depends on. */
export interface StageFacts {
  /** At least one. Of equal ones, the first is taken. */
  readonly candidates: readonly StageCandidate[];
  readonly rollout: Rollout;
  /** The number of the last stage that has passed. */
  readonly passed: number;
  /** The most canaries that may be changed together. */
  readonly canariesMax: number;
  /** Whether members with failures come before the others: after the canary, and in a rollback, which is a fix. */
  readonly prefersFailing: boolean;
}

/** The next stage, and the row that has chosen it. */
export interface MemberStage {
  readonly row: "resumed" | "urgent" | "canaries" | "others";
  readonly number: number;
  readonly added: readonly string[];
  /** The members of the later stages. */
  readonly waiting: readonly string[];
}

/** Stands for the version as a whole, which needs a canary even if no changed check runs. */
export const ANY_CHECK = "";

/** A lower rank comes first, and false before true. */
type Rank = (member: StageCandidate, facts: StageFacts) => number | boolean | undefined;

/** The canaries of one stage are equal in these. */
const PRIORITIES: Readonly<Record<string, Rank>> = {
  "urgent members": (it) => it.urgency ?? Number.MAX_SAFE_INTEGER,
  "victims of this version": (it) => !it.isVictim,
  "members with the first baseline": (it) => it.isLate,
  "canaries": (it) => it.untested.length === 0,
  "members that may be locked out": (it) => it.hasNewSecret,
  "members of a failed try": (it) => it.hitAt === undefined,
};

const TIE_BREAKS: Readonly<Record<string, Rank>> = {
  // A failure that all members share must not hide the one that is down.
  "most to fix": (it) => it.urgency === undefined ? 0 : -it.fixable,
  "order of the failed try": (it) => it.hitAt,
  "most failures, which the version may fix": (it, facts) => facts.prefersFailing && -it.failures,
  "members of an unfinished deployment": (it) => !it.isStaged,
  "largest effect": (it) => ["change", "drift", "none"].indexOf(it.effect),
  "members that pass the schedule": (it) => it.failsSchedule,
  "members that restart": (it) => !it.restarts,
  "fewest failures, which hide what the version breaks": (it) => it.failures,
};

/** The first row that has members decides. */
export function chooseStage(facts: StageFacts): MemberStage {
  const { rollout, passed } = facts;
  const compare = (ranks: readonly Rank[]) => (a: StageCandidate, b: StageCandidate) =>
    ranks.values().map((rank) => Number(rank(a, facts) ?? 0) - Number(rank(b, facts) ?? 0))
      .find(Boolean) ?? 0;
  const byPriority = compare(Object.values(PRIORITIES));
  const byTieBreak = compare(Object.values(TIE_BREAKS));
  const queue = facts.candidates.toSorted((a, b) => byPriority(a, b) || byTieBreak(a, b));
  const resumed = queue.filter((it) => it.isResumed);
  let number = passed + 1;
  let size = sizeOfStage(rollout, number);
  while (size < resumed.length) size += sizeOfStage(rollout, ++number);
  const isCanary = queue[0]!.untested.length > 0;
  if (isCanary) size = sizeOfStage(rollout, 1);

  const rows: Record<MemberStage["row"], () => StageCandidate[]> = {
    resumed: () =>
      resumed[0] ? resumed.concat(queue.find((it) => !it.isResumed && it.awaitsFix) ?? []) : [],
    urgent: () => queue.filter((it) => it.urgency !== undefined).slice(0, size),
    canaries: () => {
      if (!isCanary) return [];
      const needed = coverChecks(queue.filter((it) => byPriority(it, queue[0]!) === 0));
      const count = Math.max(size, Math.min(needed.length, facts.canariesMax));
      return [...new Set([...needed, ...queue])].slice(0, count);
    },
    others: () => queue.filter((it) => it.untested.length === 0).slice(0, size),
  };
  const row = (Object.keys(rows) as MemberStage["row"][]).find((it) => rows[it]().length > 0)!;
  const added = new Set(rows[row]().map(({ node }) => node));
  const waiting = queue.map(({ node }) => node).filter((node) => !added.has(node));
  return { row, number, added: [...added], waiting };
}

/** Members that together run all untested checks. Each next one runs most of the rest, and none is superfluous. */
function coverChecks(members: readonly StageCandidate[]): StageCandidate[] {
  const chosen = new Set<StageCandidate>();
  const open = new Set(members.flatMap(({ untested }) => untested));
  while (open.size > 0) {
    const gains = members.map(({ untested }) => untested.filter((it) => open.has(it)).length);
    const best = members[gains.indexOf(Math.max(...gains))]!;
    chosen.add(best);
    for (const check of best.untested) open.delete(check);
  }
  for (const member of chosen) {
    const others = new Set([...chosen].flatMap((it) => it === member ? [] : it.untested));
    if (member.untested.every((check) => others.has(check))) chosen.delete(member);
  }
  return [...chosen];
}
