/**
 * The line that a terminal gets for each member of a stage, once that member has made its change:
 * `web-2: drained, changed 2 checks, restarted, serving again (34s)`.
 * @module
 */
import { plural } from "../../model/views/text/counts.ts";
import { lengthText } from "../../model/views/text/times.ts";
import type { MemberWait, Participant } from "../../operations/deployments/judge/situation.ts";
import {
  type DeploymentView,
  findProgress,
  type ScheduleProgress,
} from "../../operations/deployments/report.ts";
import { listNames } from "./plan_output.ts";
import type { DeploymentSession } from "./session.ts";

/** In a larger stage, the members that report the same at the same time share a line, unless `-v` is given. */
const SINGLE_LINES_MAX = 20;

/** The lines of one stage. */
export class MemberLines {
  readonly #session: DeploymentSession;
  readonly #schedule: string;
  readonly #startMs: number;
  readonly #printed = new Set<string>();

  constructor(session: DeploymentSession, schedule: string) {
    this.#session = session;
    this.#schedule = schedule;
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
      if (isOpen || progress?.phase !== "finished" || progress.entry !== hash) return [];
      return { node: member.node, story: describeProgress(progress) };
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

function describeProgress({ drain, repairs, hasRestarted, failures }: ScheduleProgress): string {
  if (failures.length > 0) {
    return drain === "active" ? "drained, failed" : "failed";
  }
  if (repairs === 0) return "nothing to change";
  return [
    ...drain ? ["drained"] : [],
    `changed ${plural(repairs, "check")}`,
    ...hasRestarted ? ["restarted"] : [],
    ...drain ? [drain === "ended" ? "serving again" : "still drained"] : [],
  ].join(", ");
}
