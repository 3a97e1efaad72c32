/**
 * Decides whether an incident's alerts, or only its reminders, are suppressed. A _hold_ is anything that
 * suppresses them: a silence or a drain.
 *
 * A failure that a member found during a hold may be over when the hold ends, as after a deploy. So the
 * member lists the hold in its summary until it has run its schedules again (`rechecks.ts`). Until then, a
 * sender of alerts keeps applying the hold to that member, but for at most `RECHECK_MS` by the sender's own
 * clock.
 * @module
 */
import type { Severity } from "../../model/check.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import { isUnaccepted } from "../../model/views/fleet/accepted.ts";
import type { MemberStatus } from "../../model/views/fleet_model.ts";
import {
  covers,
  effectsOf,
  type Silenced,
  type SilenceInfo,
  withEffect,
} from "../../model/views/silence_model.ts";

/** After the end of a hold, its alerts wait at most this long for a member's new runs. */
export const RECHECK_MS: number = 2 * 60_000;
/** The id under which a member lists its drain among its holds. No silence can have this id. */
export const DRAIN_ID = "drain";

/** One incident: of a member itself, of its runs of a schedule, or of one check. */
export interface HeldProblem extends Silenced {
  readonly severity: Severity;
  /** Whether the incident is a past event, which another run cannot change. */
  readonly isEvent?: boolean;
}

/** A silence, or a hold that has just ended. */
export interface ListedHold extends SilenceInfo {
  /** If set, the hold suppresses only the alerts of members that still list it in `heldBy`. */
  readonly hasEnded?: true;
}

/**
 * Returns what is suppressed of one incident: its `alerts`, only its `reminders`, or nothing. `member` is the
 * status of `problem.node`, if there is one. The result is cached, so it must depend only on the arguments,
 * and only on fields of `member` that `fingerprintOf` includes.
 */
export function findHold(
  holds: readonly ListedHold[],
  member: MemberStatus | undefined,
  problem: HeldProblem,
): "alerts" | "reminders" | undefined {
  const isOfSchedule = problem.schedule !== undefined;
  if (isOfSchedule && member?.drain?.isChanging) return "alerts";
  // If a job has left a member drained, the member's own alert has the cause, so its checks raise none.
  if (
    problem.check !== undefined && member?.drain?.isJob &&
    member.drain.schedule === problem.schedule
  ) return "alerts";
  let held: "reminders" | undefined;
  for (const hold of holds) {
    const isInEffect = hold.hasEnded
      ? isOfSchedule && !problem.isEvent && member?.heldBy?.includes(hold.id)
      : hold.nextAtMs === undefined;
    if (!isInEffect || !covers(hold, problem)) continue;
    const effects = effectsOf(hold);
    if (hold.parts && !hold.hasEnded && hasUnacceptedPart(member, problem)) continue;
    if (effects.includes("alerts")) return "alerts";
    if (effects.includes("reminders")) held = "reminders";
  }
  return held;
}

function hasUnacceptedPart(
  member: MemberStatus | undefined,
  { schedule, check = "" }: HeldProblem,
): boolean {
  return isUnaccepted(member?.runs.find((run) => run.schedule === schedule), check);
}

export interface SenderHoldsOptions {
  readonly silences: { list(): readonly SilenceInfo[] };
  readonly drains: { changing(): readonly string[] };
  readonly clock: Pick<Clock, "nowMs">;
}

/** The holds that a sender of alerts passes to `findHold`. */
export class SenderHolds {
  readonly #options: SenderHoldsOptions;
  /**
   * The silences that have suppressed alerts, and when they last did. The key has the id and the members, so
   * that a maintenance also counts as ended for a member that has left it.
   */
  readonly #silences = new Map<string, { readonly silence: SilenceInfo; readonly atMs: number }>();
  /** By member: when its drain last suppressed alerts. */
  readonly #drains = new Map<string, number>();

  constructor(options: SenderHoldsOptions) {
    this.#options = options;
  }

  /**
   * Lists the silences, and the ended holds that an earlier call saw in effect within the last `RECHECK_MS`.
   */
  list(): ListedHold[] {
    const { silences, drains, clock } = this.#options;
    const nowMs = clock.nowMs();
    const all = silences.list();
    const changing = new Set(drains.changing());
    const holding = new Map(
      withEffect(all, "alerts").map((each) => [`${each.id} ${each.nodes}`, each]),
    );
    for (const [key, silence] of holding) this.#silences.set(key, { silence, atMs: nowMs });
    for (const name of changing) this.#drains.set(name, nowMs);
    for (const [key, { atMs }] of this.#silences) {
      if (nowMs - atMs > RECHECK_MS) this.#silences.delete(key);
    }
    for (const [name, atMs] of this.#drains) {
      if (nowMs - atMs > RECHECK_MS) this.#drains.delete(name);
    }
    const ended = this.#silences.entries().filter(([key]) => !holding.has(key))
      .map(([, { silence }]) => silence);
    const nodes = [...this.#drains.keys()].filter((name) => !changing.has(name));
    const drain = { id: DRAIN_ID, nodes, createdAtMs: 0, endsAtMs: 0, author: "", comment: "" };
    const over: SilenceInfo[] = [...ended, ...nodes.length > 0 ? [drain] : []];
    return [...all, ...over.map((each) => ({ ...each, hasEnded: true as const }))];
  }
}
