/**
 * Reads who is in the cluster before each stage, and plans the steps for the members that have joined or returned.
 * @module
 */
import type { CommandContext } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { warn } from "../safety_checks.ts";
import type { FileComparison } from "./file_comparison.ts";
import { listNames } from "./member_names.ts";
import { previewSchedules } from "./preview.ts";
import type { RunningDeployment } from "./schedule_step.ts";
import { untilAnswered } from "./session.ts";
import type { Attendance } from "./step_members.ts";

/** A deployment takes in late members this often, so that it ends even if members keep coming and going. */
const ADMISSIONS_MAX = 10;

/** The roll calls of one deployment. */
export class RollCall {
  readonly #context: CommandContext;
  readonly #compared: FileComparison;
  /** The members that have come after the last admission. */
  readonly #refused = new Set<string>();
  #admissions = 0;

  constructor(context: CommandContext, compared: FileComparison) {
    this.#context = context;
    this.#compared = compared;
  }

  /** Brings the members of all steps up to date. */
  async take(running: RunningDeployment): Promise<Attendance> {
    const { session, judge, steps } = running;
    const api = apiOf(this.#context);
    const [members, silences] = await untilAnswered(
      this.#context,
      () => Promise.all([api.members(), api.silences()]),
    );
    const attendance = { members, silences };
    for (const step of steps) step.members.update(attendance);
    // After the commit, each member gets the versions by itself.
    if (session.deployment.state === "running") await this.#admit(running, attendance);
    judge.behind = new Set(steps.flatMap((step) => step.members.behind));
    return attendance;
  }

  async #admit({ session, steps }: RunningDeployment, attendance: Attendance): Promise<void> {
    const late = new Set(steps.flatMap((step) => step.members.unplanned));
    if (late.size === 0) return;
    if (this.#admissions >= ADMISSIONS_MAX) return this.#warnOfLimit(late);
    this.#admissions++;
    const { edits, facts } = this.#compared;
    const members = attendance.members.filter(({ name }) => late.has(name));
    const previews = await previewSchedules(this.#context, edits, {
      ...facts,
      ...attendance,
      members,
    });
    for (const [index, step] of steps.entries()) step.admit(previews[index]!);
    const admitted = new Set(steps.flatMap((step) => step.members.due)).intersection(late);
    if (admitted.size === 0) return;
    session.announce(`  now available, and included: ${listNames([...admitted], this.#context)}`);
  }

  #warnOfLimit(late: ReadonlySet<string>): void {
    const nodes = [...late.difference(this.#refused)];
    if (nodes.length === 0) return;
    for (const node of nodes) this.#refused.add(node);
    warn(
      this.#context,
      `${listNames(nodes, this.#context)} will get the changes at the end, without a stage: ` +
        `a deployment includes late members ${ADMISSIONS_MAX} times at most`,
    );
  }
}
