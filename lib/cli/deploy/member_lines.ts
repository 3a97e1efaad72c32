/**
 * The line for each member of a stage, once that member has made or rolled back its change:
 * `web-2: drained, changed 2 checks, restarted, serving again (34s)`.
 * @module
 */
import { findChangeGroups } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { findServiceTraits } from "../../checks/repairs/restarts.ts";
import { followingAction } from "../../checks/repairs/traits.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { plural } from "../../model/views/text/counts.ts";
import { lengthText } from "../../model/views/text/times.ts";
import type { MemberWait, Participant } from "../../operations/deployments/judge/situation.ts";
import {
  type DeploymentView,
  findProgress,
  type ScheduleProgress,
} from "../../operations/deployments/report.ts";
import { readRecovery } from "../../operations/deployments/rollback_reports.ts";
import { listNames } from "./member_names.ts";
import type { DeploymentSession } from "./session.ts";
import { isChange, type PlanStep } from "./steps.ts";

/** In a larger stage, the members that report the same at the same time share a line, unless `-v` is given. */
const SINGLE_LINES_MAX = 20;

/** What the members of a stage are to do. */
interface StageWork {
  readonly definition?: Definition | undefined;
  readonly planned?: readonly PlanStep[] | undefined;
  readonly resumed?: readonly string[] | undefined;
  readonly isRollingBack?: boolean;
}

/** The lines of one stage. */
export class MemberLines {
  readonly #session: DeploymentSession;
  readonly #schedule: string;
  readonly #checks: readonly Check[];
  /** The planned changes, by member. */
  readonly #changes: ReadonlyMap<string, readonly PlanStep[]>;
  /** The members whose changes an interrupted command has made. */
  readonly #changedEarlier: ReadonlySet<string>;
  readonly #isRollingBack: boolean;
  readonly #startMs: number;
  readonly #printed = new Set<string>();

  constructor(
    session: DeploymentSession,
    schedule: string,
    { definition, planned = [], resumed = [], isRollingBack = false }: StageWork,
  ) {
    this.#session = session;
    this.#schedule = schedule;
    this.#checks = definition?.checks ?? [];
    this.#changes = Map.groupBy(planned.filter(isChange), ({ node }) => node);
    this.#changedEarlier = new Set(resumed.filter((node) => !this.#changes.has(node)));
    this.#isRollingBack = isRollingBack;
    this.#startMs = session.context.clock.nowMs();
  }

  /** Prints the lines of the members that have finished since the last call. */
  print(members: readonly Participant[], waits: readonly MemberWait[], view: DeploymentView): void {
    const { context } = this.#session;
    const { hash } = view.entries.find(({ schedule }) => schedule === this.#schedule) ?? {};
    const awaited = new Set(waits.map(({ node }) => node));
    const stage = members.filter(({ part }) => part === "stage");
    const finished = stage.flatMap((member) => {
      const progress = findProgress(member, this.#schedule);
      const isOpen = awaited.has(member.node) || this.#printed.has(member.node);
      if (isOpen || progress === undefined) return [];
      if (this.#isRollingBack) {
        if (member.lost !== undefined) return [];
        return { node: member.node, story: describeMemberRollback(member, progress) };
      }
      if (progress.phase !== "finished" || progress.entry !== hash) return [];
      const restart = describeRestart(this.#checks, this.#changes.get(member.node) ?? []);
      const isEarlier = this.#changedEarlier.has(member.node);
      return { node: member.node, story: describeProgress(progress, { restart, isEarlier }) };
    });
    const isShared = stage.length > SINGLE_LINES_MAX && !context.verbose;
    const time = lengthText(context.clock.nowMs() - this.#startMs);
    for (const same of Map.groupBy(finished, (it) => isShared ? it.story : it.node).values()) {
      const nodes = same.map(({ node }) => node);
      for (const node of nodes) this.#printed.add(node);
      this.#session.announce(`  ${listNames(nodes, context)}: ${same[0]!.story} (${time})`);
    }
  }
}

/** A member reports only that it has loaded its change. The plan says how. */
function describeRestart(checks: readonly Check[], changes: readonly PlanStep[]): string {
  const subscriptions = findChangeGroups(checks).flatMap(({ services }) => [...services]);
  const isProject = (name: string) =>
    checks.some((it) => it.name === name && findServiceTraits(it)?.project);
  const verbs = new Set(
    changes.filter(({ restarts }) => restarts.length > 0).flatMap(({ check }) => {
      const subscribed = subscriptions.flatMap(([service, verbs]): string[] =>
        verbs.has(check) ? [isProject(service) ? "update" : verbs.get(check)!] : []
      );
      return subscribed.length > 0 ? subscribed : ["start"];
    }),
  );
  if (verbs.has("start")) return "started";
  if (verbs.has("restart")) return "restarted";
  if (verbs.has("update")) return "updated its containers";
  if (verbs.has("reload")) return "reloaded";
  const changed = new Set(changes.map(({ check }) => check));
  const hasAction = checks.some((check) => changed.has(check.name) && followingAction(check));
  return hasAction ? "ran an action" : "restarted or reloaded";
}

function describeProgress(
  { drain, repairs, hasRestarted, failures }: ScheduleProgress,
  { restart, isEarlier }: { readonly restart: string; readonly isEarlier: boolean },
): string {
  if (failures.length > 0) {
    return drain === "active" ? "drained, failed" : "failed";
  }
  if (repairs === 0) return "nothing to change";
  if (isEarlier) return ["already changed", ...describeDrainEnd(drain)].join(", ");
  return [
    ...drain ? ["drained"] : [],
    `changed ${plural(repairs, "check")}`,
    ...hasRestarted ? [restart] : [],
    ...describeDrainEnd(drain),
  ].join(", ");
}

function describeMemberRollback(
  member: Participant,
  { schedule, drain }: ScheduleProgress,
): string {
  const { failures, lasting } = readRecovery([member], schedule);
  const success = lasting.length > 0 ? "partly reverted" : "reverted";
  return [failures.length > 0 ? "failed" : success, ...describeDrainEnd(drain)].join(", ");
}

function describeDrainEnd(drain: ScheduleProgress["drain"]): string[] {
  return drain ? [drain === "ended" ? "serving again" : "still drained"] : [];
}
