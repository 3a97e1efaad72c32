/**
 * How a command meets the deployments of other clients: it waits for one that is running, and ends or takes
 * over one whose client is gone.
 * @module
 */
import { waive } from "../safety_checks.ts";
import type { WrittenEntry } from "../../daemon/api/entry_changes.ts";
import { UsageError } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import {
  type Deployment,
  findStepIndex,
  isStopped,
  promotesSecret,
  shortenId,
} from "../../operations/deployments/record.ts";
import type { DeploymentView } from "../../operations/deployments/report.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Signer } from "../signed_submission.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { failureText } from "./deploy_output.ts";
import { closeDeployment } from "./closing.ts";
import { abortDeployment, readStaged } from "./ending.ts";
import { DeploymentSession, readOpenDeployments, untilAnswered } from "./session.ts";
import type { Recovery } from "../../operations/deployments/recovery.ts";
import { findVersion } from "../../model/secret_versions.ts";
import type { SecretChange } from "../commands/secrets/secret_plan.ts";
import { DeploymentJudge } from "./judge.ts";
import { REPEAT_MS } from "./member_poll.ts";
import { verifyRecord } from "./verified_record.ts";
import {
  findUnrecovered,
  inspectAfterClose,
  recordRecovery,
  withUnrecovered,
} from "./verified_rollback.ts";

const POLL_MS = 1_000;

/** What the end of an unfinished deployment has done, by schedule. */
export interface EndedDeployment {
  readonly recoveries: ReadonlyMap<string, Recovery>;
  readonly written: ReadonlyMap<string, WrittenEntry>;
  /** Whether its commit was completed. A `withdrawn` schedule must then be rolled back like any other. */
  readonly isCompleted: boolean;
}

/** The running deployment of one of these schedules, other than `own`. */
export function findRunning(
  views: readonly DeploymentView[],
  names: readonly string[],
  own?: string,
): Deployment | undefined {
  return views.find(({ deployment: { id, steps }, isLive }) =>
    isLive && id !== own && steps.some(({ schedule }) => names.includes(schedule))
  )?.deployment;
}

/**
 * Waits until no other client deploys one of these schedules. That client's own waits are bounded, and its
 * lease lapses if it dies. Resolves with whether there was one, and with the deployments that are open then.
 */
export async function awaitOtherClients(
  context: CommandContext,
  names: readonly string[],
): Promise<{ hasWaited: boolean; open: readonly DeploymentView[] }> {
  let named: string | undefined;
  let repeatAtMs = 0;
  while (true) {
    const open = await untilAnswered(context, () => readOpenDeployments(context));
    const other = findRunning(open, names);
    if (other === undefined) return { hasWaited: named !== undefined, open };
    const { id, source, author: { user = "another operator", token, comment } } = other;
    const who = `${user}${token ? ` with token ${token}` : ""}${comment ? ` (${comment})` : ""}`;
    if (id !== named || context.clock.nowMs() >= repeatAtMs) {
      repeatAtMs = context.clock.nowMs() + REPEAT_MS;
      context.printError(`${printable(`waiting for the deploy of ${source} by ${who}`)}\n`);
    }
    named = id;
    await pause(POLL_MS * (1 + context.random.next()), context.timers, context.interrupted);
  }
}

/**
 * Ends a deployment that still has stages. It rolls back the `withdrawn` schedules, and all that an abort of
 * them takes along. The schedules that had passed before them become the current versions. Raises
 * `UsageError` if members need what it would roll back, unless `-force` is given.
 */
export async function endUnfinished(
  context: ContextWith<"forces">,
  shown: Deployment,
  { withdrawn, signer }: {
    readonly withdrawn: readonly string[];
    readonly signer: Signer | undefined;
  },
): Promise<EndedDeployment> {
  const deployment = await verifyRecord(context, shown);
  const hasFix = isStopped(deployment) && !deployment.hasReturned;
  const loss = `the old version of ${withdrawn.join(", ")} fails on the members that deployment ` +
    `${shortenId(deployment.id)} has fixed`;
  if (withdrawn.length > 0 && hasFix && !waive(context, loss)) {
    throw new UsageError(`${loss}: deploy a corrected version, or give -force; nothing was sent`);
  }
  await using session = new DeploymentSession(context, signer, deployment);
  session.announce(
    `ending the unfinished deployment ${shortenId(deployment.id)}${
      deployment.cause ? `, which was aborted: ${deployment.cause}` : ""
    }`,
  );
  const from = Math.min(...withdrawn.map((name) => findStepIndex(deployment, name)));
  const cause = `${context.user() ?? "an operator"} has rolled it back`;
  const isCompleted = deployment.state === "committed";
  const reported = isCompleted
    ? new Map<string, Recovery>()
    : await abortDeployment(session, { from, cause });
  // A retry must know the damage, but a corrected version must not wait for a recovery.
  const isAsked = withdrawn.length > 0;
  const isVerified = isAsked || session.deployment.rollbackEnd === undefined;
  const running = { session, judge: new DeploymentJudge(session) };
  const changed = (await readStaged(session)).flatMap((it) => it.versions.stage?.nodes ?? []);
  const reach = { step: deployment.turn, changed, wait: isAsked ? "watch" : "none" } as const;
  const unrecovered = isVerified ? await findUnrecovered(running, reported, reach) : [];
  const recoveries = withUnrecovered(reported, unrecovered);
  if (isVerified) await recordRecovery(session, recoveries);
  const written = await closeDeployment(session);
  if (isAsked) await inspectAfterClose(running, unrecovered);
  const print = context.settings.output === "text" ? context.print : context.printError;
  for (const { failures, lasting } of recoveries.values()) {
    print(
      failureText("not recovered", failures, context) +
        failureText("not rolled back", lasting, context),
    );
  }
  return { recoveries, written, isCompleted };
}

/** Whether a deployment has ended and has made its schedules current, but one of these secrets is still staged. */
export function hasLeftSecret(
  { deployment, isLive, entries }: DeploymentView,
  secrets: readonly SecretChange[],
): boolean {
  const hasEnded = !isLive && !entries.some(({ hasStage }) => hasStage) &&
    ["committed", "aborted"].includes(deployment.state);
  return hasEnded &&
    secrets.some(({ secret: { name, stagedVersion } }) =>
      stagedVersion !== undefined && findVersion(deployment.secrets, name) === stagedVersion &&
      promotesSecret(deployment, name)
    );
}
