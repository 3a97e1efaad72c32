/**
 * The members that fail before a schedule changes. The change may be their fix, so they follow the canary of a
 * deploy, and come first in a rollback. Once a rollback has fixed a check on one of them, those on which it still
 * fails do not wait for a watch.
 * @module
 */
import { UnreachableError } from "../../../base/errors.ts";
import { isAtMostWarning } from "../../../model/check.ts";
import type { MemberStatus } from "../../../status/fleet_model.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import type { ChecksByMember } from "./canary.ts";
import { untilAnswered } from "./session.ts";
import type { PlanStep } from "./steps.ts";

/** The failures of the members of one schedule. Any schedule may show them, so a check is `SCHEDULE/CHECK`. */
export class FailingMembers {
  readonly #context: CommandContext;
  readonly #schedule: string;
  #members: readonly MemberStatus[] = [];
  /** By member: the checks that failed before the change. */
  readonly #failures = new Map<string, Set<string>>();
  /** The checks that the rollback has fixed on some member. */
  readonly #fixed = new Set<string>();

  /** By member: how many checks fail in its baseline. The status may not show these yet. */
  readonly excusedChecks: Map<string, number> = new Map();

  constructor(context: CommandContext, schedule: string) {
    this.#context = context;
    this.#schedule = schedule;
  }

  /** Reads the failures of members from the status, and from the `steps` of the plan, which may be newer. */
  async read(nodes: ReadonlySet<string>, steps: readonly PlanStep[]): Promise<void> {
    const status = await untilAnswered(this.#context, () => apiOf(this.#context).status());
    this.#members = status.members.filter(({ name }) => nodes.has(name));
    for (const member of this.#members) {
      this.#failures.set(member.name, listChecks(member, { passing: false }));
    }
    for (const { node, check, kind } of steps) {
      if (kind === "failing") this.#failures.get(node)?.add(`${this.#schedule}/${check}`);
    }
  }

  /**
   * Keeps the `excusedChecks` of members as they are before the first stage. If a member reports none,
   * the failures that `read` has found count for it.
   */
  noteBaselines(nodes: ReadonlySet<string>, excusedChecks: ReadonlyMap<string, number>): void {
    for (const node of nodes) {
      const knownFailures = this.#failures.get(node)?.size ?? 0;
      this.excusedChecks.set(node, excusedChecks.get(node) ?? knownFailures);
    }
  }

  /** Adds the failures of this schedule to those of a plan, which runs no check that depends on a change. */
  addTo(planned: ChecksByMember): ChecksByMember {
    return new Map(
      Array.from(planned, ([node, checks]) => [node, new Set([...checks, ...this.#listOwn(node)])]),
    );
  }

  /** Sorts members: those that fail in this schedule, those that fail in another one, and the healthy ones. */
  sort(nodes: readonly string[]): string[] {
    const ranks = new Map(nodes.map((node) => [node, this.#rank(node)]));
    const excused = (node: string) => this.excusedChecks.get(node) ?? 0;
    return nodes.toSorted((a, b) => ranks.get(a)! - ranks.get(b)! || excused(b) - excused(a));
  }

  /** Whether a member fails in a way that the rollback has fixed elsewhere. */
  isUrgent(node: string): boolean {
    return this.#failures.get(node)?.isDisjointFrom(this.#fixed) === false;
  }

  /** Asks members that have been rolled back and inspected which of their checks have recovered. */
  async noteRecoveries(nodes: readonly string[]): Promise<void> {
    const api = apiOf(this.#context);
    for (const member of this.#members.filter(({ name }) => nodes.includes(name))) {
      const failures = this.#failures.get(member.name)!;
      if (failures.size === 0 || this.isUrgent(member.name)) continue;
      const now = await api.withDetails(member, (error) => error instanceof UnreachableError);
      if (now.stale) continue;
      const failing = listChecks(now, { passing: false });
      const passing = listChecks(now, { passing: true });
      // A check that only the bad version had is gone, which proves nothing while others fail.
      const fixed = failing.size === 0 ? failures : failures.intersection(passing);
      for (const check of fixed) this.#fixed.add(check);
    }
  }

  #rank(node: string): number {
    if (this.#listOwn(node).length > 0) return 1;
    return this.#failures.get(node)?.size ? 2 : 3;
  }

  #listOwn(node: string): string[] {
    const prefix = `${this.#schedule}/`;
    const own = [...this.#failures.get(node) ?? []].filter((check) => check.startsWith(prefix));
    return own.map((check) => check.slice(prefix.length));
  }
}

function listChecks({ runs }: MemberStatus, { passing }: { passing: boolean }): Set<string> {
  const names = runs.flatMap(({ schedule, checks }) =>
    checks.filter(({ result }) => isAtMostWarning(result.outcome) === passing)
      .map(({ result }) => `${schedule}/${result.check}`)
  );
  return new Set(names);
}
