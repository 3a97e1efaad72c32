/**
 * Chooses the versions to which `gcheck rollback` returns.
 *
 * What a schedule runs now decides. The deployments only tell in which order its versions came, and whether the
 * last change has been rolled back already: `deploy || rollback` must not roll back the release before it.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { listDamage } from "./failed_tries.ts";
import { type Ancestor, findAncestorIndex, findStep, listAncestors } from "./lineage.ts";
import { type Deployment, type DeploymentStep, isDeployed, shortenId } from "./record.ts";

/** What a schedule runs now. */
export interface RunningVersions {
  readonly schedule: string;
  /** The key of its current version. Absent if it is removed, or has only a stage. */
  readonly key?: string | undefined;
  /** Present if some members have another version, from a command that has not ended. */
  readonly stage?: { readonly deployment?: string | undefined } | undefined;
}

/** The rollback of one schedule. */
export interface RollbackGoal {
  readonly schedule: string;
  /** The version to restore. */
  readonly version: Ancestor;
  /** The versions that it rolls back, the current one last. Empty if the current version stays. */
  readonly later: readonly Ancestor[];
  /** Whether the version is one that an earlier rollback has rolled back. */
  readonly isForward?: boolean;
}

/** What a rollback does. */
export interface RollbackChoice {
  readonly goals: readonly RollbackGoal[];
  /** The schedules of the same deployment that stay, because they have no earlier version. */
  readonly stranded: readonly string[];
}

/** The last change of a schedule, with either its rollback or the reason why there is none. */
interface LastChange {
  readonly schedule: string;
  readonly deployment: Deployment | undefined;
  readonly goal?: RollbackGoal;
  readonly obstacle?: "rolled back" | "secret" | "first stage" | "first version";
  /** The deployment to name for an operator who wants to go further back. */
  readonly earlier?: Deployment | undefined;
}

/** One version back for one schedule. `all` has the newest first. Raises `UsageError`. */
export function chooseForSchedule(
  all: readonly Deployment[],
  running: RunningVersions,
): RollbackChoice {
  return combine([findLastChange(all, running)]);
}

/**
 * One version back for each schedule of the newest deployment that no rollback has rolled back. A schedule whose own
 * rollback has missed a member keeps its version, which that member must have too. Raises `UsageError`.
 */
export function chooseForCluster(
  all: readonly Deployment[],
  running: readonly RunningVersions[],
): RollbackChoice {
  const names = new Set(all.flatMap(({ steps }) => steps.map(({ schedule }) => schedule)));
  const changes = Array.from(
    names,
    (schedule) => findLastChange(all, findRunning(running, schedule)),
  );
  for (const deployment of all) {
    const own = changes.filter((change) => change.deployment === deployment);
    const inOrder = deployment.steps.flatMap((step) =>
      own.filter(({ schedule }) => schedule === step.schedule)
    );
    if (inOrder.length > 0) {
      const { goals, stranded } = combine(inOrder);
      // A rollback that is continued has the same schedules as its first try.
      const related = deployment.isRollback
        ? changes.filter(({ schedule }) => findStep(deployment, schedule))
        : own;
      const unreached = related.filter(hasMissedMember).map(({ schedule }) => {
        const now = findRunning(running, schedule);
        return now.key === undefined ? [] : makeGoal(schedule, listLine(all, now), now.key);
      });
      return { goals: [...goals, ...unreached.flat()], stranded };
    }
    // Only schedules outside its file use the secret.
    const isOfSecret = deployment.secrets.length > 0 &&
      !deployment.steps.some(({ isChanged }) => isChanged);
    const obstacle = deployment.state === "committed" ? "secret" : "rolled back";
    if (isOfSecret) throw refuseAfter(deployment, { obstacle });
  }
  throw refuse('no deployment has changed a schedule: see "gcheck schedule rollback"');
}

/** The versions that a deployment has left deployed; with `name`, only of that schedule. Raises `UsageError`. */
export function chooseDeployment(
  all: readonly Deployment[],
  running: readonly RunningVersions[],
  { deployment, name }: { readonly deployment: Deployment; readonly name: string | undefined },
): RollbackChoice {
  const steps = deployment.steps.filter((it) => it.newKey && it.schedule === (name ?? it.schedule));
  const failed = steps.find(({ schedule }) => !isDeployed(deployment, schedule));
  if (steps.length === 0 || failed) {
    const absent = failed?.schedule ?? name ?? "any schedule";
    throw refuse(
      `deployment ${shortenId(deployment.id)} has not deployed ${absent}: ` +
        'choose another in "gcheck deployments"',
    );
  }
  const goals = steps.map(({ schedule, newKey }) =>
    makeGoal(schedule, listLine(all, findRunning(running, schedule)), newKey!)
  );
  return { goals, stranded: [] };
}

/** The rollback that has restored this version of a schedule, if it has yet to reach or fix some member. */
export function findUnfinishedRollback(
  all: readonly Deployment[],
  { schedule, key }: RunningVersions,
): Deployment | undefined {
  const last = all.find((each) => isChangeOf(each, schedule));
  if (!last?.isRollback || findStep(last, schedule)!.newKey !== key) return undefined;
  const { result = "deployed" } = last.commitEnd ?? {};
  return result === "deployed" ? undefined : last;
}

/** A refusal of `rollback`. */
export function refuse(message: string): UsageError {
  return new UsageError(`${message}; nothing was sent`);
}

function findLastChange(all: readonly Deployment[], running: RunningVersions): LastChange {
  const { schedule, key, stage } = running;
  const line = listLine(all, running);
  const staging = all.find(({ id }) => id === stage?.deployment);
  const last = all.find((each) => isChangeOf(each, schedule));
  if (stage !== undefined && !staging?.rolledBack.includes(schedule)) {
    const change = { schedule, deployment: staging ?? last };
    if (key === undefined) return { ...change, obstacle: "first stage" };
    // An interrupted rollback is continued. Any other stage is withdrawn.
    const step = staging?.isRollback ? findStep(staging, schedule) : undefined;
    return { ...change, goal: makeGoal(schedule, line, step?.restoredKey ?? step?.newKey ?? key) };
  }
  if (key !== undefined && findUnfinishedRollback(all, running)) {
    return { schedule, deployment: last, goal: makeGoal(schedule, line, key) };
  }
  // A version that was restored with a later target may equal the one before it.
  const previous = line.findLast((each) => each.key !== key);
  const step = last && findStep(last, schedule);
  if (last && step && step.oldKey === key) {
    const change = { schedule, deployment: last, earlier: previous?.deployment };
    if (last.isRollback && last.state === "running") {
      return { ...change, goal: makeGoal(schedule, line, step.restoredKey ?? step.newKey!) };
    }
    if (!isDeployed(last, schedule)) return { ...change, obstacle: "rolled back" };
    if (!changesVersion(step)) return { ...change, obstacle: "secret" };
  }
  // After a rollback, the deployment of the restored version is the next one to roll back.
  const fallback = last?.isRollback && previous === undefined ? undefined : last;
  const deployment = line.at(-1)?.deployment ?? fallback;
  if (previous === undefined) return { schedule, deployment, obstacle: "first version" };
  const later = line.slice(line.lastIndexOf(previous) + 1);
  return { schedule, deployment, goal: { schedule, version: previous, later } };
}

/** Whether a failed change was rolled back without one of its members, which may still have it. */
function hasMissedMember({ schedule, deployment, obstacle }: LastChange): boolean {
  // Without a check, a remark says that the member was down.
  return obstacle === "rolled back" &&
    listDamage(deployment).some((it) => it.schedule === schedule && it.check === undefined);
}

/** Whether a deployment has tried to change a schedule or its secrets. A failed rollback may be tried again. */
function isChangeOf(deployment: Deployment, schedule: string): boolean {
  const step = findStep(deployment, schedule);
  if (step === undefined || deployment.state === "continued" || deployment.hasGivenWay) {
    return false;
  }
  if (deployment.isRollback && deployment.rolledBack.includes(schedule)) return false;
  return changesVersion(step) || step.from !== step.to || step.secrets.length > 0;
}

/** The key covers the checks, settings and target, but no secret. */
function changesVersion({ oldKey, newKey }: DeploymentStep): boolean {
  return oldKey !== newKey;
}

function findRunning(running: readonly RunningVersions[], schedule: string): RunningVersions {
  return running.find((each) => each.schedule === schedule) ?? { schedule };
}

function listLine(all: readonly Deployment[], { schedule, key }: RunningVersions): Ancestor[] {
  return key === undefined ? [] : listAncestors(all, schedule, key);
}

function makeGoal(schedule: string, line: readonly Ancestor[], key: string): RollbackGoal {
  const index = findAncestorIndex(line, key);
  if (index < 0) return { schedule, version: { key }, later: line.slice(-1), isForward: true };
  return { schedule, version: line[index]!, later: line.slice(index + 1) };
}

/** Rolls back what can be rolled back of one deployment. Raises `UsageError` if that is nothing. */
function combine(changes: readonly LastChange[]): RollbackChoice {
  const goals = changes.flatMap(({ goal }) => goal ?? []);
  const select = (wanted: LastChange["obstacle"]) =>
    changes.filter(({ obstacle }) => obstacle === wanted).map(({ schedule }) => schedule);
  const stranded = select("first version");
  const [unfinished] = select("first stage");
  if (unfinished !== undefined) {
    throw refuse(
      `schedule ${unfinished} is new, and its deployment is unfinished: ` +
        `"gcheck schedule rollback ${unfinished}" rolls that back`,
    );
  }
  if (goals.length > 0) return { goals, stranded };
  const blocked = changes.find(({ obstacle }) => obstacle !== "first version");
  if (blocked === undefined) {
    throw refuse(
      `no earlier version is stored of ${stranded.join(", ")}: deploy the old files, or use ` +
        '"gcheck schedule rollback" or "gcheck schedule remove"',
    );
  }
  const earlier = changes.length === 1 ? blocked.earlier : undefined;
  throw refuseAfter(blocked.deployment!, { ...blocked, earlier });
}

/** The refusal for a deployment that has left no version to roll back. */
function refuseAfter(
  { id, state, secrets }: Deployment,
  { obstacle, earlier }: Pick<LastChange, "obstacle" | "earlier">,
): UsageError {
  const head = `the last deployment, ${shortenId(id)},`;
  const advice = `to go further back, give -to ${earlier ? shortenId(earlier.id) : "ID"}`;
  if (obstacle === "secret") {
    const command = `gcheck secret rollback ${secrets.length === 1 ? secrets[0]!.name : "NAME"}`;
    return refuse(`${head} has changed only a secret: "${command}" takes that back; ${advice}`);
  }
  const fate = state === "aborted"
    ? "has been rolled back already"
    : "was interrupted, and has left nothing to roll back";
  return refuse(`${head} ${fate}: ${advice}`);
}
