/**
 * The client's hold on one deployment: it writes the record, renews the lease, and asks the members.
 * @module
 */
import { withNextStage } from "../../operations/deployments/next_stages.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { encodeMessage, tryDecode } from "../../base/msgpack_codec.ts";
import {
  DEPLOYMENT,
  type Deployment,
  DEPLOYMENT_LEASE_MS,
  DEPLOYMENTS,
  type DeploymentStep,
} from "../../operations/deployments/record.ts";
import type {
  DeploymentView,
  MemberAnswer,
  ReportQuery,
} from "../../operations/deployments/report.ts";
import { pollUntil } from "../poll.ts";
import type { Signer } from "../signed_submission.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { deriveContext } from "../commands/derived_context.ts";
import { writerOf } from "../commands/entries.ts";
import { printProgress, showProgress, type WaitingLine } from "./deploy_output.ts";
import { AbsenceTimer } from "../../operations/deployments/absences.ts";
import { verifyRecord } from "./verified_record.ts";

const RENEW_MS = DEPLOYMENT_LEASE_MS / 5;
/** The pause before a daemon is asked again. */
const RETRY_MS = 1_000;
/** How long a client that ends waits for the release of its lease. */
const RELEASE_MS = 2_000;

/** Someone else has changed or paused a schedule, so its deployment neither continues nor rolls it back. */
export class Overtaken extends Error {
  readonly schedule: string;
  readonly isPaused: boolean;

  constructor(schedule: string, { isPaused = false } = {}) {
    super(
      isPaused
        ? `schedule ${schedule} was paused meanwhile: resume it, and repeat the command`
        : `schedule ${schedule} was changed meanwhile: see "gcheck history ${schedule}"`,
    );
    this.schedule = schedule;
    this.isPaused = isPaused;
  }
}

/** A member or another operator has ended the deployment. */
export class EndedElsewhere extends Error {
  constructor({ cause = "another deploy has taken it over" }: Deployment) {
    super(`the deployment was ended meanwhile: ${cause}`);
  }
}

/** Another client or a member has written the record of a deployment at the same moment. */
export class WrittenElsewhere extends UsageError {}

/** The deployments that have a client or a stage, and the newest one, which comes first. */
export async function readOpenDeployments(
  context: CommandContext,
  { all = false } = {},
): Promise<DeploymentView[]> {
  const replies = await apiOf(context).replies({ type: "open_deployments", all });
  return replies.flatMap((reply) => reply.type === "deployment" ? [reply.view] : []);
}

/** Stores the record of a deployment. Resolves when the members that are up have it. */
export async function writeDeployment(
  context: CommandContext,
  deployment: Deployment,
  signer: Signer | undefined,
): Promise<void> {
  const [key, value] = [deployment.id, encodeMessage(DEPLOYMENT, deployment)];
  const current = await apiOf(context).entry(DEPLOYMENTS, key);
  const stored = current.entry?.value && tryDecode(DEPLOYMENT, current.entry.value);
  const advances = deployment.state === "running" || deployment.state === "committed";
  if (stored && advances && ![deployment.state, "running"].includes(stored.state)) {
    throw new EndedElsewhere(stored);
  }
  try {
    await writerOf(context, signer).write(current, { collection: DEPLOYMENTS, key, value });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const { entry } = await apiOf(context).entry(DEPLOYMENTS, key);
    throw entry?.hash === current.entry?.hash ? error : new WrittenElsewhere(error.message);
  }
}

/** Repeats a request that only reads for `-timeout`: the change may restart the daemon that is asked. */
export async function untilAnswered<T>(context: CommandContext, ask: () => Promise<T>): Promise<T> {
  const answer = await pollUntil<T | UnreachableError>(context, {
    read: () =>
      ask().catch((error) => {
        if (error instanceof UnreachableError && error.reason !== "unauthorised") return error;
        throw error;
      }),
    isDone: (answer) => !(answer instanceof UnreachableError),
    timeoutMs: context.settings.timeoutMs,
    intervalMs: RETRY_MS,
  });
  if (answer instanceof UnreachableError) throw answer;
  return answer;
}

/** One deployment, for as long as this client holds its lease. The methods raise as `repliesTo` does. */
export class DeploymentSession implements AsyncDisposable {
  #deployment: Deployment;
  #cancelRenewal = () => {};
  #waitingLine: WaitingLine | undefined;

  readonly context: ContextWith<"isConfirmed">;
  readonly signer: Signer | undefined;
  readonly absences: AbsenceTimer = new AbsenceTimer();
  /** When the last line of progress was printed. */
  explainedAtMs: number;

  /** Begins to renew the lease. A new deployment must then be stored with `write`. */
  constructor(context: CommandContext, signer: Signer | undefined, deployment: Deployment) {
    this.context = context;
    this.signer = signer;
    this.explainedAtMs = context.clock.nowMs();
    this.#deployment = deployment;
    this.#planRenewal();
  }

  /** The record as it was last read or written. */
  get deployment(): Deployment {
    return this.#deployment;
  }

  /** Prints a line of progress, if the format is text. */
  announce(line: string): void {
    if (this.context.settings.output !== "text") return;
    this.explainedAtMs = this.context.clock.nowMs();
    const print = () => printProgress(this.context, line);
    if (this.#waitingLine) this.#waitingLine.above(print);
    else print();
  }

  /** As `showProgress`. `announce` prints above that line. */
  showWait(describe: () => string): WaitingLine {
    this.#waitingLine = showProgress(this.context, describe);
    return this.#waitingLine;
  }

  /** Changes and stores the record. */
  async write(change: Partial<Deployment> = {}): Promise<void> {
    const { endedAtMs = change.state && Math.floor(this.context.clock.wallMs()) } =
      this.#deployment;
    const deployment = { ...this.#deployment, endedAtMs, ...change };
    await writeDeployment(this.context, deployment, this.signer);
    this.#deployment = deployment;
  }

  /** Adds a stage to the record, and with it further facts of its step. */
  async noteStage(
    index: number,
    nodes: readonly string[],
    more: Partial<DeploymentStep>,
  ): Promise<void> {
    const { steps: known, state } = this.#deployment;
    const steps = known.with(index, { ...known[index]!, ...more });
    if (state !== "aborted") await this.write({ steps: withNextStage(steps, index, nodes) });
  }

  /** Tells the members without a baseline which failures must not keep them drained. */
  async noteOldFailures(index: number, oldFailures: readonly string[]): Promise<void> {
    const { steps } = this.#deployment;
    await this.write({ steps: steps.with(index, { ...steps[index]!, oldFailures }) });
  }

  /** Reads the deployment as it is now. */
  async read(): Promise<DeploymentView> {
    return (await this.ask([], { isChanged: false })).view;
  }

  /** Asks members for their reports. */
  async ask(
    nodes: readonly string[],
    asked: Omit<ReportQuery, "id">,
  ): Promise<{ view: DeploymentView; answers: MemberAnswer[] }> {
    const query = { ...asked, id: this.#deployment.id };
    const replies = await untilAnswered(
      this.context,
      () => apiOf(this.context).replies({ type: "deployment_reports", nodes, query }),
    );
    const reply = replies.find((reply) => reply.type === "deployment")!;
    this.#deployment = await verifyRecord(this.context, reply.view.deployment, this.#deployment);
    const view = { ...reply.view, deployment: this.#deployment };
    const answers = replies.flatMap((it) => it.type === "deployment_report" ? [it.answer] : []);
    return { view, answers };
  }

  /** Releases the lease, also after Control-C. If that fails, the lease lapses. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelRenewal();
    const settings = { ...this.context.settings, timeoutMs: RELEASE_MS };
    const interrupted = new AbortController().signal;
    await this.#renew(deriveContext(this.context, { settings, interrupted }), true);
  }

  #planRenewal(): void {
    this.#cancelRenewal = this.context.timers.after(RENEW_MS, () => {
      this.#planRenewal();
      void this.#renew(this.context, false);
    });
  }

  /** The other requests of the command report a daemon that does not answer. */
  async #renew(context: CommandContext, isReleased: boolean): Promise<void> {
    const { id } = this.#deployment;
    await apiOf(context).ask({ type: "renew_deployment", id, isReleased }).catch(() => {});
  }
}
