/**
 * Collects the reports that `next` needs after each stage, and acts on its warnings.
 * @module
 */
import {
  type DeployDecision,
  type DeployFailure,
  findLastSharer,
  next,
  NO_TRANSITION,
  type Participant,
  type Situation,
} from "../../../deployments/next.ts";
import type { DeploymentView } from "../../../deployments/report.ts";
import type { Definition } from "../../../schedules/definition.ts";
import { warn } from "../../safety_checks.ts";
import { Interrupted } from "../interrupted.ts";
import { assignPart, awaitEach, pollMembers } from "./member_poll.ts";
import { listNames } from "./plan_output.ts";
import { type DeploymentSession, EndedElsewhere, Overtaken } from "./session.ts";

/** The deployment has failed, and must be rolled back from the step `from` on. */
export class DeploymentFailed extends Error {
  readonly failures: readonly DeployFailure[];
  readonly from: number;

  constructor({ failures, from }: Pick<DeploymentFailed, "failures" | "from">) {
    super("the deployment has failed");
    this.failures = failures;
    this.from = from;
  }
}

/** A stage to judge. */
export interface JudgedStage extends Pick<Situation, "step" | "ends"> {
  readonly nodes: readonly string[];
  readonly definition?: Definition;
}

type Passed = Extract<DeployDecision, { readonly untried: unknown }> & {
  readonly members: Participant[];
};

/** The judge of one deployment. Its methods reject with `DeploymentFailed`, `Overtaken` and `EndedElsewhere`. */
export class DeploymentJudge {
  readonly #session: DeploymentSession;
  readonly #warned = new Set<string>();
  #transition = NO_TRANSITION;
  #round: number;
  /** Whether the last inspection has covered only the schedule of its stage. */
  #isPartial = false;

  /** The members that the deployment has changed so far. */
  readonly changed: Set<string> = new Set();
  /** By schedule: the hash that its entry must keep. */
  readonly entries: Map<string, string> = new Map();
  /** As in `Situation`. */
  readonly thresholds: Map<string, number> = new Map();

  constructor(session: DeploymentSession) {
    this.#session = session;
    this.#round = Math.floor(session.context.clock.wallMs());
  }

  /** Whether a failure is still excused, and must be judged before the commit. */
  get isInTransition(): boolean {
    return this.#transition.since.size > 0 || this.#isPartial;
  }

  /** The first step that has not passed when `step` begins. A step whose failures are still excused has not. */
  findTurn(step: number): number {
    const { since, until } = this.#transition;
    const excused = this.#session.deployment.steps.flatMap((it) => since.get(it.schedule) ?? []);
    return until < step ? step : Math.min(step, ...excused);
  }

  /** Has members take their baselines. Resolves with those that cannot be changed, each with the reason. */
  async prepare(
    nodes: readonly string[],
    { withObservers = false } = {},
  ): Promise<Map<string, string>> {
    const round = ++this.#round;
    const parts = new Map([
      ...withObservers ? this.#observers : [],
      ...assignPart(nodes, "changed"),
    ]);
    const members = await awaitEach(
      this.#session,
      { parts, query: { round, prepares: true } },
      ({ report }) => report!.round === round ? undefined : "it takes the baseline",
    );
    return new Map(members.flatMap(({ node, lost, report: { storeError } = {} }) => {
      if (storeError !== undefined) return [[node, `it cannot write its state: ${storeError}`]];
      return lost === undefined ? [] : [[node, "it does not answer"]];
    }));
  }

  /** Waits until the members of a stage have run an entry, and have finished their repairs. */
  awaitRepairs(stage: JudgedStage, awaited: NonNullable<Situation["awaited"]>): Promise<Passed> {
    return this.#decide(stage, { awaited }, assignPart(stage.nodes, "stage"));
  }

  /** Compares the changed members and the observers with their baselines. */
  async inspect(stage: JudgedStage): Promise<void> {
    // Until all have the new secret, the other schedules may fail. Running them would only prolong that.
    this.#isPartial = (stage.ends === "stage" || stage.ends === "step") &&
      findLastSharer(this.#session.deployment, stage.step) > stage.step;
    if (this.#isPartial) {
      const { transition: { until } } = await this.#decide(
        stage,
        { round: ++this.#round },
        assignPart(stage.nodes, "stage"),
      );
      this.#transition = { ...this.#transition, until };
      return;
    }
    const parts = [
      this.#observers,
      assignPart(this.changed, "changed"),
      assignPart(stage.nodes, "stage"),
    ];
    const all = new Map(parts.flatMap((each) => [...each]));
    const { transition, outside, doubtful } = await this.#decide(
      stage,
      { round: ++this.#round },
      all,
    );
    this.#transition = transition;
    if (stage.ends === "abandoned") return;
    this.#warn(doubtful, "it may have another cause");
    const { context } = this.#session;
    const hasNews = this.#warn(
      outside,
      "that schedule is not being deployed; -judge-all makes it count",
    );
    if (!hasNews || !context.interactive || context.settings.isConfirmed) return;
    if (await context.confirm!("Continue? Otherwise the change is rolled back.")) return;
    if (context.interrupted.aborted) throw new Interrupted();
    throw new DeploymentFailed({ failures: outside, from: stage.step });
  }

  /** Raises an error unless the deployment is still this client's to continue. */
  requireOwn({ deployment, entries }: DeploymentView): void {
    if (["aborted", "continued"].includes(deployment.state)) throw new EndedElsewhere(deployment);
    for (const [index, { schedule, hash, isPaused }] of entries.entries()) {
      if (!this.entries.has(schedule)) continue;
      if (hash !== this.entries.get(schedule)) throw new Overtaken(schedule);
      if (isPaused && index >= deployment.turn) throw new Overtaken(schedule, { isPaused });
    }
  }

  get #observers(): Map<string, Participant["part"]> {
    return assignPart(this.#session.deployment.observers.flatMap(({ nodes }) => nodes), "observer");
  }

  async #decide(
    { step, ends, definition }: JudgedStage,
    wanted: Pick<Situation, "awaited" | "round">,
    parts: ReadonlyMap<string, Participant["part"]>,
  ): Promise<Passed> {
    const { schedule } =
      (wanted.awaited || this.#isPartial) && this.#session.deployment.steps[step] || {};
    const order = { parts, definition, query: { schedule, round: wanted.round } };
    const known = { step, ends, thresholds: this.thresholds, transition: this.#transition };
    const decision = await pollMembers(this.#session, order, (members, view) => {
      if (ends !== "abandoned") this.requireOwn(view);
      return { ...next(view.deployment, { ...known, ...wanted, members }), members };
    });
    if (decision.type === "abort") throw new DeploymentFailed(decision);
    return decision;
  }

  /** Warns once of each check. Returns whether there was a new one. */
  #warn(failures: readonly DeployFailure[], remark: string): boolean {
    const { context } = this.#session;
    const byCheck = Map.groupBy(failures, ({ schedule, check }) => `${schedule}/${check}`);
    const news = [...byCheck].filter(([name]) => !this.#warned.has(name + remark));
    for (const [name, same] of news) {
      this.#warned.add(name + remark);
      const nodes = listNames(same.map(({ node }) => node), context);
      warn(context, `${name} has begun to fail on ${nodes}: ${same[0]!.reason}; ${remark}`);
    }
    return news.length > 0;
  }
}
