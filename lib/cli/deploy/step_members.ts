/**
 * Which members a step still has to change. That follows from the membership at the last roll call, and from what
 * the step has done, so a member that joins, returns or gets a tag takes part like any other.
 * @module
 */
import { isTargeted } from "../../model/views/member_selection.ts";
import { sortNames } from "../../model/views/name_list.ts";
import { isUp } from "../../model/views/read_model.ts";
import { listTargeted, type PreviewFacts, type SchedulePreview } from "./preview.ts";
import { isChange, isSilenced } from "./steps.ts";

/** The members and silences of the cluster at one moment. */
export type Attendance = Pick<PreviewFacts, "members" | "silences">;

/** What the members of a step depend on. */
export interface PlannedStep {
  readonly preview: SchedulePreview;
  /** Whether it sends a new version. Otherwise it only repairs drift. */
  readonly isNew: boolean;
}

/** The members of one step. */
export class StepMembers {
  readonly #step: PlannedStep;
  #targeted: ReadonlySet<string>;
  /** The members of the cluster that it does not target. */
  #untargeted: ReadonlySet<string> = new Set();
  /** The members that were down or silenced at the last roll call. */
  readonly #absent = new Map<string, "down" | "silenced">();
  /** The members that have been away since their dry run. They need a new one. */
  readonly #outdated: Set<string>;
  /** The members that got their dry run during the deployment. */
  readonly #late = new Set<string>();
  /** The members that have had their turn. */
  readonly #served = new Set<string>();
  /** The members that are left out whatever they do later. */
  readonly #dismissed = new Set<string>();

  constructor(step: PlannedStep) {
    const { targeted, unreached, silenced } = step.preview;
    this.#step = step;
    this.#targeted = new Set(targeted);
    this.#outdated = new Set([...unreached, ...silenced]);
  }

  /** The members that can get the change now. */
  get due(): string[] {
    const { preview } = this.#step;
    if (!preview.hasStages || preview.state !== undefined) return [];
    const concerned = this.#listConcerned();
    const unable = this.#listUnable();
    return preview.targeted.filter((node) =>
      this.#isWaiting(node) && concerned.has(node) && !unable.has(node)
    );
  }

  /** The number of members that the stages are sized for. */
  get count(): number {
    return this.#served.size + this.due.length;
  }

  /** The members that are present, and need a dry run before they can take part. */
  get unplanned(): string[] {
    const planned = new Set(this.#step.preview.targeted).difference(this.#outdated);
    return [...this.#targeted.difference(planned)]
      .filter((node) => this.#isWaiting(node) && !this.#absent.has(node));
  }

  /** The members that have missed their turn for a new version, and get it if they are up. */
  get behind(): string[] {
    if (!this.#step.isNew) return [];
    const away = [...this.#outdated].filter((node) => this.#absent.get(node) !== "silenced");
    const back = this.due.filter((node) => this.#late.has(node));
    return [...away.filter((node) => this.#isWaiting(node)), ...back];
  }

  /** The members that lack the change, or could not be judged with it. */
  get leftOut(): string[] {
    const unable = [...this.#listUnable()].filter((node) => this.#isWaiting(node));
    return sortNames([...unable, ...this.#dismissed.difference(this.#untargeted)]);
  }

  /** Whether a member of the cluster was outside the target at the last roll call. */
  isUntargeted(node: string): boolean {
    return this.#untargeted.has(node);
  }

  /** Whether a silence blocked the repairs of a member at the last roll call. */
  isSilenced(node: string): boolean {
    return this.#absent.get(node) === "silenced";
  }

  /** Whether a member is left out whatever it does later. */
  isDismissed(node: string): boolean {
    return this.#dismissed.has(node);
  }

  /** To be called with each roll call. */
  update({ members, silences }: Attendance): void {
    const { draft, hasStages, plan: { name: schedule }, results } = this.#step.preview;
    const targeted = listTargeted(members, draft?.target);
    const concerned = this.#listConcerned();
    this.#targeted = new Set(targeted.map(({ name }) => name));
    const others = members.filter((member) => !isTargeted(member, draft?.target ?? {}));
    this.#untargeted = new Set(others.map(({ name }) => name));
    this.#absent.clear();
    for (const member of targeted) {
      const node = member.name;
      const isBlocked = hasStages && isSilenced(silences, { node, schedule });
      if (isUp(member) && !isBlocked) continue;
      this.#absent.set(node, isBlocked ? "silenced" : "down");
      // The absence of a member on which the step has nothing to do costs it nothing.
      const mayHaveWork = concerned.has(node) || (hasStages && !results.has(node));
      if (mayHaveWork && this.#isWaiting(node)) this.#outdated.add(node);
    }
  }

  /** Notes that members have had a dry run during the deployment. */
  notePlanned(nodes: readonly string[]): void {
    for (const node of nodes) {
      this.#outdated.delete(node);
      this.#late.add(node);
    }
  }

  /** Notes that a member has not answered, or has left the target. If it returns, it gets another turn. */
  noteLost(node: string): void {
    this.#outdated.add(node);
    this.#served.delete(node);
  }

  /** Notes that members have had their turn. */
  noteServed(nodes: readonly string[]): void {
    for (const node of nodes) this.#served.add(node);
  }

  /** Leaves a member out for the rest of the deployment. */
  dismiss(node: string): void {
    this.#dismissed.add(node);
  }

  /** Gives each member a further turn. */
  startOver(): void {
    this.#served.clear();
  }

  #isWaiting(node: string): boolean {
    return this.#targeted.has(node) && !this.#served.has(node) && !this.#dismissed.has(node);
  }

  /** The members on which the step has something to do, according to its plan. */
  #listConcerned(): Set<string> {
    const { isNew, preview: { targeted, steps } } = this.#step;
    return new Set(isNew ? targeted : steps.filter(isChange).map(({ node }) => node));
  }

  #listUnable(): Set<string> {
    const { unreached, silenced } = this.#step.preview;
    return new Set([...unreached, ...silenced, ...this.#outdated]);
  }
}
