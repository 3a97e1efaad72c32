/**
 * Lets systemd and apt review what a run has written to their folders (`repairs/reviews`), and rolls back what
 * they reject.
 *
 * A correct role may pass through a state that the tool rejects, as when a repository moves to another file. So the
 * tool is asked once no check of the run can write to its folders any more. An action may complete or break the
 * change too. A rejection, and the state of a socket, therefore count only after the run's last action.
 *
 * Invariants:
 * - The result of a reviewed write is reported only after its review. The old files stay saved until then.
 * - No check waits for a review that waits for another check. The locks of a write are released, and its dependents
 *   run, as if it had passed.
 * - If the daemon goes down before the review, the new files stay, because an action may restart the daemon.
 * @module
 */
import { findChangeGroups } from "../../../model/change_groups.ts";
import { type Check, type CheckResult, isSettled } from "../../../model/check.ts";
import { isChangingCommand } from "../../effects.ts";
import { messageOf } from "../../outcomes.ts";
import { PlannedFiles } from "../../repairs/planned_files.ts";
import type { Operation } from "../../repairs/repair.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";
import type { ReviewFinding, ReviewingTool, ToolReview } from "../../repairs/reviews/review.ts";
import { REVIEWING_TOOLS } from "../../repairs/reviews/tools.ts";
import { findManagedPath, followingAction } from "../../repairs/traits.ts";
import type { StartedWrite, Task } from "../task.ts";
import { type ReviewedWrite, rollBackRejected, saveWrite, withFinding } from "./rejections.ts";

/** A review that has begun. */
interface OpenReview {
  readonly tool: ReviewingTool;
  readonly review: ToolReview;
  /** In the order of their starts. */
  readonly writes: ReviewedWrite[];
  /** The checks that it still waits for. `actors` count only if `awaitsActions` is set. */
  readonly writers: Set<string>;
  readonly actors: Set<string>;
  awaitsActions: boolean;
  /** Why the tool could not be asked before a write. */
  problem?: string;
}

/** The reviewed writes of one run. */
export class ReviewedWrites {
  readonly #checks: readonly Check[];
  readonly #finished = new Set<string>();
  readonly #reviews = new Set<OpenReview>();
  /** By the name of their check. */
  readonly #writes = new Map<string, ReviewedWrite>();
  /** Set if a check is left to the next session, so that the run's last write is not known. */
  #isCutShort = false;
  /** The questions and rollbacks run one at a time. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(checks: readonly Check[]) {
    this.#checks = checks;
  }

  /**
   * Call this just before a repair. Resolves with the id under which the writer must save the old files, if the
   * repair is reviewed. Rejects with `HostError` if that cannot be recorded.
   */
  async announce(task: Task, started: StartedWrite): Promise<string | undefined> {
    const { check } = task;
    const { operations } = started;
    // The checks of a service are rolled back together.
    const group = findChangeGroups(this.#checks).find(({ members }) => members.has(check.name));
    const partners = this.#checks.filter(({ name }) => group?.members.has(name));
    const tools = REVIEWING_TOOLS.filter((tool) =>
      operations.some((each) => "path" in each && tool.reads(each.path, check)) ||
      (check.isFollowed && partners.some((each) => writesFor(tool, each)))
    );
    if (tools.length === 0) return undefined;
    const paths = await listPaths(task, operations);
    const write = await saveWrite(task, { ...started, paths, group });
    this.#writes.set(check.name, write);
    for (const tool of tools) {
      const open = this.#open(tool);
      open.writes.push(write);
      open.writers.add(check.name);
      const own = paths.filter((path) => tool.reads(path, check));
      await this.#enqueue(() => task.pipeline.units.ask((it) => open.review.before(own, it), tool))
        .catch((error) => {
          open.problem = messageOf(error);
        });
      open.awaitsActions ||= open.review.awaitsActions;
    }
    return write.record.id;
  }

  /**
   * Call this for each check of the run when it has finished, while it has its locks. Carries out the reviews that
   * waited only for this check. `result` is absent if the check is left to the next session. Never rejects.
   */
  finish(name: string, result: CheckResult | undefined): Promise<unknown> | undefined {
    const write = this.#writes.get(name);
    if (write && result?.isUndone) write.isUndone = true;
    this.#finished.add(name);
    this.#isCutShort ||= result === undefined;
    for (const { writers, actors } of this.#reviews) {
      writers.delete(name);
      actors.delete(name);
    }
    if (!this.#reviews.values().some(isDue)) return undefined;
    return this.#enqueue(async () => {
      for (const open of this.#reviews) if (isDue(open)) await this.#conclude(open);
    });
  }

  /** If the review of a check's write is still to come: resolves when it has ended. */
  findWait(name: string): Promise<void> | undefined {
    const write = this.#writes.get(name);
    return write?.isReviewed ? undefined : write?.reviewed.promise;
  }

  /** Adds what the reviews have found so far to the result of a check. */
  amend(result: CheckResult): CheckResult {
    const write = this.#writes.get(result.check);
    if (!write?.finding || (write.end === undefined && !isSettled(result.outcome))) return result;
    return withFinding(write, result);
  }

  #open(tool: ReviewingTool): OpenReview {
    const listUnfinished = (matches: (check: Check) => boolean) =>
      new Set(this.#checks.filter(matches).map(({ name }) => name)).difference(this.#finished);
    const open = this.#reviews.values().find((each) => each.tool === tool) ?? {
      tool,
      review: tool.begin(),
      writes: [],
      writers: listUnfinished((check) => writesFor(tool, check)),
      actors: listUnfinished(mayCompleteChange),
      awaitsActions: false,
    };
    this.#reviews.add(open);
    return open;
  }

  async #conclude(open: OpenReview): Promise<void> {
    const wasLast = open.actors.size === 0;
    const findings = this.#isCutShort ? [] : await this.#ask(open);
    if (!wasLast && findings.length > 0) {
      open.awaitsActions = true;
      return;
    }
    // Another write may have begun meanwhile.
    if (!isDue(open)) return;
    this.#reviews.delete(open);
    const findCause = (write: ReviewedWrite, among: readonly ReviewFinding[]) =>
      among.find((each) =>
        write.paths.some((path) => open.tool.reads(path, write.task.check) && each.concerns(path))
      );
    const rejections = findings.filter(({ isWarning }) => !isWarning);
    const standing = open.writes.filter(({ isUndone, end }) => !isUndone && end === undefined);
    const rejected: ReviewedWrite[] = [];
    for (const write of standing) {
      const causes = standing.filter((it) => it === write || isSameGroup(it, write));
      const rejection = causes.map((each) => findCause(each, rejections)).find(Boolean);
      write.finding = rejection ?? write.finding ?? findCause(write, findings);
      if (rejection !== undefined) rejected.push(write);
    }
    await rollBackRejected(rejected, rejections);
    for (const write of open.writes.filter((each) => !this.#isOpen(each))) {
      const { task, end, record } = write;
      if (end === undefined) await task.pipeline.changes.release(record);
      await task.onReviewed?.(end && task.redactor.text(end.reason));
      write.isReviewed = true;
      write.reviewed.resolve();
    }
  }

  async #ask({ tool, review, writes, problem }: OpenReview): Promise<ReviewFinding[]> {
    const { pipeline: { units }, allChecks } = writes[0]!.task;
    const describeUnknown = (why: string) => [{
      problem: `it is not known whether ${tool.name} accepts the change: ${why}`,
      isWarning: true,
      concerns: () => true,
    }];
    if (problem !== undefined) return describeUnknown(problem);
    return await units.ask((it) => review.after(allChecks?.() ?? this.#checks, it), tool)
      .catch((error) => describeUnknown(messageOf(error)));
  }

  #isOpen(write: ReviewedWrite): boolean {
    return this.#reviews.values().some(({ writes }) => writes.includes(write));
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => {});
    return done;
  }
}

function isDue({ writers, actors, awaitsActions }: OpenReview): boolean {
  return writers.size === 0 && (!awaitsActions || actors.size === 0);
}

function isSameGroup(one: ReviewedWrite, other: ReviewedWrite): boolean {
  return one.group !== undefined && one.group === other.group;
}

function writesFor(tool: ReviewingTool, check: Check): boolean {
  const path = check.action === undefined ? undefined : findManagedPath(check)?.path;
  return path !== undefined && tool.reads(path, check);
}

/** Whether a check may run a command of the user, or start and stop units. */
function mayCompleteChange(check: Check): boolean {
  const repairsService = check.action !== undefined && findServiceTraits(check) !== undefined;
  return followingAction(check) !== undefined || isChangingCommand(check) || repairsService;
}

/** The paths that operations write or remove, with the files of folders. Rejects with `HostError`. */
function listPaths({ pipeline }: Task, operations: readonly Operation[]): Promise<string[]> {
  return pipeline.units.ask(async (context) => {
    const planned = new PlannedFiles({ ...context, artifacts: pipeline.artifacts });
    for (const each of operations) if (each.kind === "folder") await planned.add(each);
    return [...operations.flatMap((each) => "path" in each ? each.path : []), ...planned.paths];
  }, { name: "the file system" });
}
