/**
 * Makes the record of a new deployment from its plan.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import { checkType } from "../../checks/registry.ts";
import { mayUseSecret } from "../../checks/secrets/named.ts";
import {
  type Deployment,
  type DeploymentStep,
  type Observers,
} from "../../operations/deployments/record.ts";
import { digestVersion } from "../../operations/schedules/version_digest.ts";
import { splitStage } from "../../operations/schedules/versions.ts";
import { findStep } from "../../operations/deployments/lineage.ts";
import type { NamedVersion } from "../../model/secret_versions.ts";
import { newBatchId } from "../../model/id.ts";
import { runsAtOnce } from "../../operations/schedules/timing.ts";
import { isUp } from "../../model/views/read_model.ts";
import { isAtMostWarning } from "../../model/check.ts";
import { findingsOf } from "../../model/views/outcomes.ts";
import { isStagedVersion } from "../../model/views/schedule_model.ts";
import type { CommandContext, ContextWith } from "../commands/context.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { fingerprint } from "../../operations/security/allowed_signers.ts";
import { authorOf } from "../commands/entries.ts";
import type { Plan } from "../commands/schedules/schedule_plan.ts";
import { selectMembers } from "../commands/secrets/secret_plan.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { isSilenced } from "./steps.ts";
import { findKey } from "./stored_versions.ts";
import { findRecordedOrigin } from "../commands/schedules/origins.ts";
import { isTooOld } from "../../base/features.ts";
import {
  inheritFailures,
  repeats,
  type StepDigests,
} from "../../operations/deployments/failed_tries.ts";
import { hashCheck } from "../../operations/schedules/repair_log.ts";

/** The most unchanged members that run the checks of one schedule for the judge. */
export const OBSERVERS_MAX = 3;
/** A step names this many of its changed checks. */
const CHANGED_CHECKS_MAX = 50;
/** And this many of its changed variables. */
const CHANGED_VARIABLES_MAX = 10;

/** Raises `UsageError` if a value of `-ignore` names nothing, since it would then exempt nothing. */
export function checkIgnored(
  { settings }: ContextWith<"ignored">,
  { edits, facts }: FileComparison,
): void {
  const schedules = [...edits.flatMap(({ draft }) => draft ?? []), ...facts.schedules];
  const unknown = settings.ignored?.find((value) =>
    !schedules.some(({ name, checks }) =>
      value === name || checks.some((check) => value === `${name}/${check.name}`)
    )
  );
  if (unknown === undefined) return;
  throw new UsageError(
    `flag -ignore: ${
      JSON.stringify(unknown)
    } is neither a schedule nor SCHEDULE/CHECK of the file or ` +
      'the cluster: see "gcheck schedule list"; nothing was sent',
  );
}

/**
 * The unchanged checks that fail now, of the jobs and cron schedules that get stages, as `SCHEDULE/CHECK`. Members
 * take no baseline of such a schedule, so they would blame the deployment.
 */
export async function listOldFailures(
  context: CommandContext,
  { edits }: FileComparison,
): Promise<string[]> {
  const plans = edits.filter(({ hasStages }) => hasStages).map(({ plan }) => plan)
    .filter(({ versions: { present } }) => present && !runsAtOnce(present));
  if (plans.length === 0) return [];
  const { members, schedules } = await apiOf(context).status();
  return plans.flatMap(({ name, change }) => {
    const info = schedules.find((each) => each.name === name);
    const failing = members.flatMap(({ runs }) => runs)
      .filter(({ schedule, version }) => schedule === name && !isStagedVersion(version))
      .flatMap((run) => findingsOf(run, info).findings)
      .filter(({ outcome }) => !isAtMostWarning(outcome));
    const changed = new Set(change.differences?.map(({ check }) => check));
    const unchanged = new Set(failing.map(({ check }) => check)).difference(changed);
    return Array.from(unchanged, (check) => `${name}/${check}`);
  });
}

/** The record for a plan that will change the members `changing`. `history` has all deployments, the newest first. */
export function makeDeployment(
  context: ContextWith<"ignored" | "judgesAll">,
  compared: FileComparison,
  { previews, changing, history: all, oldFailures }: {
    readonly previews: readonly SchedulePreview[];
    readonly changing: ReadonlySet<string>;
    readonly history: readonly Deployment[];
    /** As `listOldFailures` returns them. */
    readonly oldFailures: readonly string[];
  },
): Deployment {
  const { random, settings: { argument = "", ignored = [], judgesAll } } = context;
  const author = authorOf(context);
  const plans = previews.map(({ plan }) => plan);
  const continued = all
    .filter(({ id }) => plans.some(({ versions }) => versions.stage?.deployment === id));
  const deployment: Deployment = {
    id: newBatchId({ wallMs: author.atMs, random }),
    number: (all[0]?.number ?? 0) + 1,
    author: { ...author, token: compared.caller.token },
    key: compared.signer && fingerprint(compared.signer.key.publicKey),
    source: compared.file.rollback ?? argument,
    commit: compared.file.origin?.commit,
    isRollback: compared.file.rollback !== undefined,
    steps: previews.map((preview) => makeStep(preview, compared, continued)),
    secrets: compared.secrets?.toStage ?? [],
    observers: [],
    ignored: [...ignored, ...oldFailures],
    siblings: listSiblings(compared),
    judgesAll: judgesAll ?? compared.file.rollback === undefined,
    hasPlainCause: true,
    continues: continued.flatMap(({ id, continues }) => [...continues, id]),
    turn: 0,
    state: "running",
    rolledBack: [],
  };
  const settledSecrets = listSettledSecrets(deployment, plans, compared);
  const open = inheritFailures(all, { ...deployment, settledSecrets });
  const damaged = new Set(open.flatMap(({ nodes }) => nodes));
  const observers = chooseObservers(compared, { changing, damaged });
  const mayReturn = continued.every((earlier) =>
    repeats(deployment, earlier)
      ? earlier.mayReturn
      : hasSettledSecrets(earlier, { ...deployment, settledSecrets }, plans)
  );
  return {
    ...deployment,
    open,
    observers,
    ...continued.length > 0 && { mayReturn, settledSecrets },
  };
}

/** The new secrets that each member which is to use them has already, in a version of an unfinished deployment. */
function listSettledSecrets(
  { secrets, steps }: Deployment,
  plans: readonly Plan[],
  { facts }: FileComparison,
): string[] {
  const isSettled = ({ name, version }: NamedVersion, { versions: { stage }, next }: Plan) => {
    const holders = (stage ? splitStage(stage) : []).flatMap(({ definition, nodes }) =>
      definition.secrets?.some((it) => it.name === name && it.version === version) ? nodes : []
    );
    return selectMembers(facts.members, next.present!.target)
      .every((member) => member.state === "left" || holders.includes(member.name));
  };
  return secrets.filter((secret) =>
    plans.every((plan, at) => !steps[at]!.secrets.includes(secret.name) || isSettled(secret, plan))
  ).map(({ name }) => name);
}

/**
 * Whether an unfinished deployment has given its new secrets to all members that use them, and they stay staged.
 * Otherwise it has left no state to return to.
 */
function hasSettledSecrets(
  earlier: Deployment,
  { secrets, settledSecrets = [] }: Deployment,
  plans: readonly Plan[],
): boolean {
  const hasBegun = earlier.steps.some(({ schedule, secrets }) =>
    secrets.length > 0 && plans.some(({ name, versions }) => name === schedule && versions.stage)
  );
  const isSettled = ({ name, version }: NamedVersion) =>
    settledSecrets.includes(name) &&
    secrets.some((it) => it.name === name && it.version === version);
  return !hasBegun || earlier.secrets.every(isSettled);
}

/** What a plan does to the version of its schedule. */
export function describeChange({ name, versions: { present: old }, next }: Plan): StepDigests {
  return {
    schedule: name,
    from: old && digestVersion(old),
    to: next.present && digestVersion(next.present),
    isChanged: next.present !== old,
  };
}

function makeStep(
  { plan, isHalted }: SchedulePreview,
  { secrets, file, variables }: FileComparison,
  continued: readonly Deployment[],
): DeploymentStep {
  const { name, current, versions: { present: old }, next: { present } } = plan;
  const { rollout, watchMs, canaryWatchMs } = plan.context.settings;
  const staged = secrets?.toStage.map((it) => it.name) ?? [];
  const oldHashes = new Set(old?.checks.map(hashCheck));
  const changed = present?.checks.filter((check) => !oldHashes.has(hashCheck(check))) ?? [];
  // A halt that an unfinished deployment has caused ends with its version too.
  const earlier = continued.find(({ id }) => id === plan.versions.stage?.deployment);
  const isInherited = earlier !== undefined && !findStep(earlier, name)?.wasHalted;
  return {
    ...describeChange(plan),
    counter: current.entry?.counter ?? 0,
    oldKey: old && findKey(plan, old),
    newKey: present && findKey(plan, present),
    targeted: plan.change.runsOn?.length,
    secrets: staged.filter((it) => present && mayUseSecret(present, it)),
    batchSizes: rollout && [...rollout.firstSizes ?? [], rollout.size],
    stageDelayMs: watchMs && Math.ceil(watchMs),
    canaryWatchMs: canaryWatchMs && Math.ceil(canaryWatchMs),
    restoredKey: file.wanted.find(({ draft }) => draft.name === name)?.restoredKey,
    changedChecks: changed.slice(0, CHANGED_CHECKS_MAX).map((check) => check.name),
    variables: variables.get(name)?.changes?.slice(0, CHANGED_VARIABLES_MAX),
    ...isHalted && !isInherited && { wasHalted: true },
  };
}

function listSiblings(
  { file: { wanted, omitted, rollback }, untouched, facts }: FileComparison,
): string[] | undefined {
  if (rollback === undefined) {
    return untouched.length > 0 ? [...omitted ?? [], ...untouched] : omitted && [...omitted];
  }
  const paths = wanted.map(({ draft }) => findRecordedOrigin(facts, draft.name)?.path);
  return facts.schedules.filter(({ origin }) => origin && paths.includes(origin.path)).map((it) =>
    it.name
  );
}

function chooseObservers(
  { facts }: FileComparison,
  { changing, damaged }: Record<"changing" | "damaged", ReadonlySet<string>>,
): Observers[] {
  return facts.schedules.filter((each) =>
    runsAtOnce(each) && !each.paused && each.checks.some((it) => checkType(it.type)?.seesOtherHosts)
  ).map(({ name: schedule, target }) => {
    const up = selectMembers(facts.members, target).filter(isUp).filter((member) =>
      !isTooOld(member)
    ).map(({ name }) => name);
    const rank = (node: string) =>
      4 * Number(!damaged.has(node)) + 2 * Number(isSilenced(facts.silences, { node, schedule })) +
      Number(changing.has(node));
    const nodes = rendezvous(schedule, up).sort((a, b) => rank(a) - rank(b));
    return { schedule, nodes: nodes.slice(0, OBSERVERS_MAX) };
  });
}
