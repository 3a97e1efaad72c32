/**
 * Prints each open failure when it begins and when it ends, and measures how long it has lasted. It also measures
 * the failures that the deployment only warns of, and those that observers see during a stage.
 * @module
 */
import { sortNames } from "../../model/views/name_list.ts";
import type { OpenFailureRecord } from "../../model/views/records/plan_records.ts";
import { lengthText } from "../../model/views/text/times.ts";
import type { DeployFailure } from "../../operations/deployments/judge/situation.ts";
import { nameCheck, type ScheduleCheck } from "../../operations/deployments/open_failure.ts";
import { findStepIndex } from "../../operations/deployments/record.ts";
import type { MemberAnswer } from "../../operations/deployments/report.ts";
import { listNames } from "./member_names.ts";
import type { DeploymentSession } from "./session.ts";

/** A failing check, and the index of the step that should end its failure. */
interface ExpectedFailure extends ScheduleCheck {
  readonly nodes: Iterable<string>;
  /** Absent if no step is expected to end it. */
  readonly until?: number | undefined;
}

/** What is known of one check. */
interface Outage extends ExpectedFailure {
  readonly nodes: Set<string>;
  /** The length of its failures that have ended. */
  endedMs: number;
  /** Present while it fails. */
  sinceMs: number | undefined;
  /** Whether a line has named the step that should end its present failure. */
  isAnnounced?: boolean;
  /** Whether only sightings have shown it. They are printed, and are no part of the result. */
  isOnlySighted?: boolean;
}

/** One inspection. */
export interface InspectionReports {
  readonly members: readonly MemberAnswer[];
  readonly round: number;
  /** Present if it has covered only this schedule. */
  readonly schedule: string | undefined;
}

/** The open failures of one deployment, as its client has seen them. */
export class OpenFailureLog {
  readonly #session: DeploymentSession;
  /** By `SCHEDULE/CHECK`. */
  readonly #outages = new Map<string, Outage>();

  constructor(session: DeploymentSession) {
    this.#session = session;
  }

  /** The checks that have failed so far. */
  get records(): OpenFailureRecord[] {
    const nowMs = this.#session.context.clock.nowMs();
    const judged = this.#outages.values().filter(({ isOnlySighted }) => !isOnlySighted);
    return Array.from(judged, ({ schedule, check, nodes, endedMs, sinceMs }) => ({
      schedule,
      check,
      nodes: sortNames(nodes),
      duration_ms: Math.round(endedMs + nowMs - (sinceMs ?? nowMs)),
      ended: sinceMs === undefined,
    }));
  }

  /** The members that have seen a failure which has not ended. */
  get failing(): Set<string> {
    const lasting = this.#outages.values().filter(({ sinceMs }) => sinceMs !== undefined);
    return new Set(lasting.flatMap(({ nodes }) => nodes));
  }

  /** To be called after each inspection, once the record has its open failures. */
  note({ members, round, schedule }: InspectionReports): void {
    const { open = [] } = this.#session.deployment;
    const inspected = members.filter(({ report }) => report?.round === round);
    // The record lacks a lock-out that has ended before a full inspection. Its last entry of a check is in effect.
    const known: ExpectedFailure[] = [...this.#outages.values(), ...open];
    for (const [name, failure] of new Map(known.map((each) => [nameCheck(each), each]))) {
      if (schedule !== undefined && schedule !== failure.schedule) continue;
      const failing = inspected.filter((member) => fails(member, name)).map(({ node }) => node);
      const seenOn = new Set(failure.nodes);
      if (failing.length > 0) this.#noteFailing(failure, failing);
      else if (inspected.some(({ node }) => seenOn.has(node))) this.#notePassing(name);
    }
  }

  /** Notes the failures of the members that still lack a new secret. The step `until` is the last one to get it. */
  noteLockOuts(
    members: readonly MemberAnswer[],
    { round, until }: { readonly round: number; readonly until: number },
  ): void {
    const { deployment } = this.#session;
    const found = members.flatMap(({ node, report }) => {
      const isCurrent = (report?.round ?? report?.unfinished?.round) === round;
      return isCurrent ? report!.regressions.map((failure) => ({ ...failure, node })) : [];
    });
    for (const same of Map.groupBy(found, nameCheck).values()) {
      const { schedule, check } = same[0]!;
      const own = findStepIndex(deployment, schedule);
      const usesSecret = !!deployment.steps[own]?.secrets.length;
      const nodes = same.map(({ node }) => node);
      this.#noteFailing({ schedule, check, nodes, until: usesSecret ? own : until }, nodes);
    }
  }

  /** Prints the failures and recoveries that observers see between two inspections, and the recoveries on `others`. */
  noteSightings(observers: readonly MemberAnswer[], others: readonly MemberAnswer[]): void {
    const read = (members: readonly MemberAnswer[]) =>
      members.filter(({ absenceReason }) => absenceReason !== "upkeep")
        .flatMap(({ node, report }) => (report?.sightings ?? []).map((it) => ({ ...it, node })));
    const seen = read([...observers, ...others]);
    const found = read(observers).flatMap(({ node, failures }) =>
      failures.map((it) => ({ ...it, node }))
    );
    const failing = Map.groupBy(found, nameCheck);
    for (const [name, same] of failing) {
      const { schedule, check, reason } = same[0]!;
      const nodes = same.map(({ node }) => node);
      const { sinceMs, isOnlySighted = true } = this.#outages.get(name) ?? {};
      this.#noteFailing({ schedule, check, nodes }, nodes);
      this.#outages.get(name)!.isOnlySighted = isOnlySighted;
      if (sinceMs !== undefined) continue;
      const names = listNames(nodes, this.#session.context);
      this.#session.announce(`  ${name} fails on ${names}: ${reason}`);
    }
    for (const [name, { schedule, check, nodes }] of this.#outages) {
      const passing = seen.filter((it) => it.schedule === schedule && it.passing.includes(check));
      if (nodes.isSubsetOf(new Set(passing.map(({ node }) => node)))) this.#notePassing(name);
    }
  }

  /** Notes the new failures that stop nothing: those outside the file, and those that may have another cause. */
  noteTolerated(failures: readonly DeployFailure[]): void {
    for (const { node, schedule, check } of failures) {
      if (schedule === undefined || check === undefined) continue;
      this.#noteFailing({ schedule, check, nodes: [node] }, [node]);
    }
  }

  #noteFailing({ schedule, check, until }: ExpectedFailure, failing: readonly string[]): void {
    const { context, deployment: { steps } } = this.#session;
    const name = nameCheck({ schedule, check });
    const outage: Outage = this.#outages.get(name) ??
      { schedule, check, until, nodes: new Set<string>(), endedMs: 0, sinceMs: undefined };
    this.#outages.set(name, outage);
    for (const node of failing) outage.nodes.add(node);
    outage.isOnlySighted = false;
    outage.sinceMs ??= context.clock.nowMs();
    // `DeployNotices` warns of a failure that waits for no step.
    if (until === undefined || outage.isAnnounced) return;
    outage.isAnnounced = true;
    const remedy = `should recover with schedule ${steps[until]!.schedule}`;
    this.#session.announce(`  ${name} fails on ${listNames(failing, context)}, and ${remedy}`);
  }

  #notePassing(name: string): void {
    const outage = this.#outages.get(name);
    if (outage?.sinceMs === undefined) return;
    const lastedMs = this.#session.context.clock.nowMs() - outage.sinceMs;
    outage.endedMs += lastedMs;
    outage.sinceMs = undefined;
    outage.isAnnounced = false;
    this.#session.announce(`  ${name} has recovered after ${lengthText(lastedMs)}`);
  }
}

function fails({ report }: MemberAnswer, name: string): boolean {
  const { regressions, schedules } = report!;
  const failures = [...regressions, ...schedules.flatMap((each) => each.failures)];
  return failures.some((failure) => nameCheck(failure) === name);
}
