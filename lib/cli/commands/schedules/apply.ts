/**
 * The command `apply`: updates the schedules and secrets of the cluster to match a fleet file.
 * @module
 */
import { CheckFileError, EXIT_STATUS, UsageError } from "../../../base/errors.ts";
import { type ValueSource, withSource } from "../../../base/flag_errors.ts";
import { shownPath } from "../../../base/paths.ts";
import { SourceText } from "../../../base/data_formats/source.ts";
import { SharedVariables } from "../../../checks/language/variables/near_misses.ts";
import { matchesPattern } from "../../../model/node_patterns.ts";
import { SCHEDULES_MAX } from "../../../operations/schedules/definition.ts";
import type { ApplyRecord } from "../../../model/views/records/schedule_records.ts";
import { parseFleetFile, parseFleetName, parseFleetSecrets } from "../../fleet_file.ts";
import { fileDifferences, listCoveringChecks, sharedPathWarnings } from "../../managed_files.ts";
import { printOutput } from "../../output.ts";
import {
  changeRecord,
  changeStatus,
  changeText,
  printLine,
  type ScheduleChange,
} from "../../schedule_output.ts";
import { type Signer, signerOf } from "../../signed_submission.ts";
import { askOrWarn, warn } from "../../safety_checks.ts";
import { invalidChecks, printWarning } from "../check_file.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { checkScheduleGuard } from "../guard.ts";
import {
  checkSameTags,
  checkTarget,
  draftOf,
  printNextRuns,
  reviewChecks,
} from "./schedule_add.ts";
import {
  type ClusterFacts,
  compareHidden,
  type Draft,
  type Plan,
  planChange,
  readCluster,
  readIfPossible,
  readStored,
  type Stored,
  withSignature,
  writePlan,
} from "./schedule_plan.ts";
import { carryOut, stagedMembers } from "./schedule_rollout.ts";
import { deriveContext } from "../derived_context.ts";
import { Interrupted } from "../interrupted.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import { sendAhead } from "../send_ahead.ts";
import { uploadArtifacts } from "../upload.ts";
import {
  type FleetSecret,
  type FleetSecrets,
  planFleetSecrets,
  readFleetSecrets,
} from "../secrets/fleet_secrets.ts";
import { awaitCopies } from "./artifact_copies.ts";
import { withFirstResults } from "./first_results.ts";
import { folderDifferences } from "./folder_differences.ts";
import {
  type FileOrigin,
  findRecordedOrigin,
  listMistakes,
  locateArgument,
  recordOrigins,
} from "./origins.ts";
import type { GivenVariables } from "../../../checks/language/files/load.ts";
import { hasFileContent } from "../../../operations/schedules/file_difference.ts";
import { makeConfirmation } from "../entries.ts";
import type { Deployment } from "../../../operations/deployments/record.ts";

/** A schedule of a fleet file, with its checks. */
export interface Wanted {
  /** A context whose settings come from the keys of this schedule. */
  readonly context: ContextWith<"rollout">;
  /** For messages. */
  readonly place: ValueSource;
  readonly draft: Draft;
  readonly variables?: GivenVariables | undefined;
  /** As in `DeploymentStep`. */
  readonly restoredKey?: string | undefined;
}

/** The change of one schedule; `members` get it in stages. */
export interface FleetStep {
  readonly name: string;
  readonly plan: Plan;
  readonly members: string[];
  /**
   * For a new schedule of a fleet file with a name: records its origin. To be called just before its first write,
   * so that `-prune` finds the schedule even if the command is then interrupted.
   */
  readonly recordOrigin?: (() => Promise<void>) | undefined;
}

/** A fleet file with its checks and the values of its secrets. */
export interface FleetFile {
  readonly wanted: readonly Wanted[];
  /** Absent if it lacks the key `secrets`. */
  readonly secrets?: readonly FleetSecret[] | undefined;
  /** False if `-prune` must not remove the schedules that are missing from it, as for a role. */
  readonly listsAllSchedules: boolean;
  readonly origin?: FileOrigin;
  /** The schedules that `-only` has left out. */
  readonly omitted?: readonly Wanted[] | undefined;
  /** If the schedules are stored versions, and come from no file: the command that has chosen them. */
  readonly rollback?: string;
  /** The incomplete rollbacks whose goal that command pursues. */
  readonly repeats?: readonly Deployment[];
}

/** How a cluster is to change for a fleet file. */
export interface FleetChange {
  /** In the order in which they are sent. */
  readonly steps: readonly FleetStep[];
  readonly secrets: FleetSecrets | undefined;
  readonly signer: Signer | undefined;
  /** The schedules that are not in the file, and that stay because `-prune` was not given. */
  readonly unlisted: readonly string[];
}

/** Reads the fleet file of the argument. Errors are handled as in `readFleet`. */
export async function readFleetFile(
  context: CommandContext,
  source: SourceText,
): Promise<FleetFile | undefined> {
  const { argument = "" } = context.settings;
  const wanted = await readFleet(context, argument, source);
  if (wanted === undefined) return undefined;
  const fleet = await parseFleetName(shownPath(argument), source);
  const listed = await parseFleetSecrets(shownPath(argument), source, (it) => warn(context, it));
  const secrets = listed && await readFleetSecrets(context, listed.secrets, fleet);
  const origin = { ...await locateArgument(context), fleet };
  return { wanted, secrets, origin, listsAllSchedules: !listed?.areAlone };
}

/** Reads the checks of one schedule. Errors are handled as in `draftOf`. */
export async function readSchedule(
  context: CommandContext,
  { name, place }: { readonly name: string; readonly place: ValueSource },
): Promise<Wanted | undefined> {
  let variables: GivenVariables | undefined;
  const onVariables = (given: GivenVariables) => {
    variables = given;
  };
  const loadChecks: CommandContext["loadChecks"] = (options) =>
    context.loadChecks({ ...options, onVariables });
  const draft = await draftOf(deriveContext(context, { loadChecks }), name);
  return draft && { context, place, draft, variables };
}

/** Compares a file with the cluster. If it `isDeployed`, `deploy` chooses the stages. Raises `UsageError`. */
export async function compareFleet(
  context: ContextWith<"dryRun" | "prunes">,
  { wanted, secrets: values, listsAllSchedules, origin }: FleetFile,
  cluster: ClusterFacts,
  { isDeployed = false } = {},
): Promise<FleetChange> {
  const fleet = origin?.fleet;
  const isOwn = ({ name }: { readonly name: string }) =>
    listsAllSchedules &&
    (fleet === undefined || findRecordedOrigin(cluster, name)?.fleet === fleet);
  const isPruned = (schedule: { readonly name: string }) =>
    context.settings.prunes && isOwn(schedule);
  const names = wanted.map(({ draft }) => draft.name);
  const kept = cluster.schedules.filter((each) => !isPruned(each));
  const schedules = [...wanted.map(({ draft }) => draft), ...kept];
  for (const { place, draft } of wanted) {
    withSource(place, () => checkScheduleGuard(draft, schedules, cluster.members));
  }
  const plans = await planSchedules(context, wanted, cluster);
  const signer = await signerOf(context);
  const unlisted: Stored[] = [];
  for (const { name } of cluster.schedules) {
    if (!names.includes(name)) unlisted.push(await readIfPossible(context, name, cluster));
  }
  const removals = unlisted.filter(isPruned).map((stored) => planRemoval(context, stored));
  const staying = unlisted.filter((each) => !isPruned(each));
  const remaining = [
    ...plans.map(({ name, next }) => ({ name, ...next.present! })),
    ...staying.flatMap(({ name, versions: { present } }) => present ? { name, ...present } : []),
  ];
  const secrets = values &&
    await planFleetSecrets(context, values, {
      ...cluster,
      signer,
      remaining,
      fleet,
      stages: isDeployed,
    });
  const writes = plans.map((plan) => secrets?.bind(plan) ?? plan).map((plan): FleetStep => {
    // Do not sign a trusted schedule again: several operators may apply one file, each with another trusted
    // key.
    const isTrusted = cluster.schedules.some(({ name, signer }) => name === plan.name && signer);
    const members = isDeployed ? [] : stagedMembers(plan, cluster);
    return { name: plan.name, plan: isTrusted ? plan : withSignature(plan, signer), members };
  });
  const steps = withinLimit(writes, removals, cluster).map((step): FleetStep => {
    const before = { name: step.name, target: step.plan.versions.present?.target };
    const otherChecks = listCoveringChecks(before, remaining, cluster.members);
    const plan = { ...step.plan, otherChecks, remaining };
    const needsOrigin = fleet !== undefined && plan.change.change === "added";
    if (!needsOrigin || context.settings.dryRun) return { ...step, plan };
    const recordOrigin = () =>
      recordOrigins(context, { origin, wanted }, { plans: [plan], cluster, signer });
    return { ...step, plan, recordOrigin };
  });
  for (const warning of sharedPathWarnings(remaining, cluster.members)) warn(context, warning);
  const others = staying.filter(isOwn).map(({ name }) => name);
  return { steps, secrets, signer, unlisted: others };
}

/** Plans to apply the file that the argument names. */
export async function planApply(context: ContextOf<"apply">): Promise<PlannedChange> {
  const { argument = "", dryRun, showsFiles } = context.settings;
  const file = await readFleetFile(context, await readSource(context, argument));
  if (file === undefined) return planNothing(invalidChecks(context));
  const { wanted } = file;
  const names = wanted.map(({ draft }) => draft.name);
  const cluster = await readCluster(context, { names, all: true });
  const { steps, secrets, signer, unlisted } = await compareFleet(context, file, cluster);
  if (showsFiles && steps.some(({ plan }) => plan.next.present && plan.current.hidden)) {
    throw new UsageError("flag -diff needs an admin token: leave it out");
  }
  await askOrWarn(context, listMistakes(file, steps.map(({ plan }) => plan), cluster));
  const staged = steps.filter(({ members }) => members.length > 0);
  return {
    needs: dryRun ? undefined : "admin",
    isUnchanged: steps.every(isUnchanged) && secrets?.isUnchanged !== false,
    stageDelayMs: Math.max(
      0,
      ...staged.map(({ plan }) => plan.context.settings.rollout?.delayMs ?? 0),
    ),
    async send() {
      // Upload even for an unchanged schedule, since the members may have lost its artifacts.
      if (!dryRun) await uploadArtifacts(context, wanted.flatMap(({ draft }) => draft.checks));
      await secrets?.set(steps.map(({ plan }) => plan));
      const changes = await sendSteps(context, steps, signer);
      // A schedule that was rolled back may still use the secrets, so prune them only after a success.
      if (!changes.some(({ failures }) => failures)) await secrets?.prune();
      // Without a name, `apply` only keeps the origins of deployed schedules current.
      const plans = steps.map(({ plan }) => plan).filter(({ name }, at) =>
        !dryRun && changes[at] && !changes[at].failures &&
        (file.origin?.fleet ?? findRecordedOrigin(cluster, name))
      );
      await recordOrigins(context, file, { plans, cluster, signer });
      await printNextRuns(context, changes);
      // Wait only after all are sent, since the checks of one schedule may need the repairs of a later one.
      await Promise.all(changes.map((change, index) => awaitCopies(steps[index]!.plan, change)));
      for (const [index, change] of changes.entries()) {
        changes[index] = await withFirstResults(steps[index]!.plan, change);
      }
      const status = printResult(context, { steps, changes, unlisted, secrets });
      suggestDeploy(context, steps);
      return status;
    },
  };
}

/** On a terminal, says that no result was awaited if a schedule went to all its members at once. */
function suggestDeploy(context: ContextOf<"apply">, steps: readonly FleetStep[]): void {
  const { dryRun, awaitsResults } = context.settings;
  const isUntried = ({ plan: { change, next: { present } }, members }: FleetStep) =>
    change.change !== "unchanged" && members.length === 0 && present?.timing.type === "every" &&
    !present.job;
  if (!context.terminal || dryRun || awaitsResults || !steps.some(isUntried)) return;
  printLine(context, 'apply has not waited for results: "gcheck deploy" does, and rolls back');
}

async function planSchedules(
  context: CommandContext,
  wanted: readonly Wanted[],
  cluster: ClusterFacts,
): Promise<Plan[]> {
  const plans: Plan[] = [];
  const { client: comparing } = sendAhead(
    context,
    (api) => wanted.map(({ draft }) => compareHidden(api, draft, cluster.entries.get(draft.name))),
  );
  for (const each of wanted) {
    const own = deriveContext(each.context, { client: comparing });
    plans.push(await planWanted({ ...each, context: own }, cluster));
    await reviewChecks(own, each.draft, cluster.members, `schedule ${each.draft.name}: `);
  }
  return plans;
}

function planRemoval(context: CommandContext, stored: Stored): FleetStep {
  const { name, current } = stored;
  const change = {
    schedule: name,
    version: current.entry!.counter + 1,
    change: "removed",
  } as const;
  return { name, plan: { ...stored, context, change, next: {} }, members: [] };
}

function isUnchanged({ plan }: FleetStep): boolean {
  return plan.change.change === "unchanged";
}

/** Sends the steps in order, up to the first that fails. `Interrupted` names what was changed. */
async function sendSteps(
  context: ContextOf<"apply">,
  steps: readonly FleetStep[],
  signer: Signer | undefined,
): Promise<ScheduleChange[]> {
  const confirmed = await confirmUnchanged(context, steps, signer);
  const changes: ScheduleChange[] = [];
  for (const step of steps) {
    const { name, plan, members } = step;
    await printHeading(context, step);
    await step.recordOrigin?.();
    const change = confirmed.get(name) ??
      await carryOut(plan, { members, signer }).catch((error) => {
        if (!(error instanceof Interrupted)) throw error;
        const pending = error.message ||
          `${name} may have been changed; repeat the command to continue`;
        throw new Interrupted(`interrupted; ${describeChanged(changes)}; ${pending}`);
      });
    changes.push(change);
    const shown = context.terminal && context.settings.showsFiles
      ? withoutContents(change, plan)
      : change;
    if (context.settings.output === "text") context.print(changeText(shown, context));
    if (change.failures) break;
  }
  return changes;
}

/** A change without the placeholder lines for file contents, whose diffs `-diff` has already shown. */
function withoutContents(change: ScheduleChange, { next }: FleetStep["plan"]): ScheduleChange {
  const isFile = (check: string | undefined) =>
    next.present?.checks.some((each) => each.name === check && hasFileContent(each));
  const differences = change.differences?.filter(({ check, name }) =>
    name !== "content" || !isFile(check)
  );
  return { ...change, ...differences && { differences } };
}

/** Such as `added: base, web; removed: old`. */
function describeChanged(changes: readonly ScheduleChange[]): string {
  const made = changes.filter(({ change }) => change !== "unchanged");
  return Array.from(
    Map.groupBy(made, ({ change }) => change.replace("_", " ")),
    ([done, same]) => `${done}: ${same.map(({ schedule }) => schedule).join(", ")}`,
  ).join("; ") || "no change is complete";
}

/**
 * Confirms all unchanged entries at once. That only finds out which members have them, so order is
 * irrelevant.
 */
async function confirmUnchanged(
  context: ContextOf<"apply">,
  steps: readonly FleetStep[],
  signer: Signer | undefined,
): Promise<Map<string, ScheduleChange>> {
  const unchanged = context.settings.dryRun ? [] : steps.filter(isUnchanged);
  const { client } = sendAhead(
    context,
    (api) => unchanged.map(({ plan }) => api.ask(makeConfirmation(plan.current.entry!))),
  );
  const confirmed = new Map<string, ScheduleChange>();
  for (const { name, plan } of unchanged) {
    const early = { ...plan, context: deriveContext(plan.context, { client }) };
    confirmed.set(name, await writePlan(early, signer));
  }
  return confirmed;
}

/** Prints the heading for a schedule's differences and, with `-diff`, the diffs of its files. */
async function printHeading(context: ContextOf<"apply">, { name, plan }: FleetStep): Promise<void> {
  const { dryRun, showsFiles } = context.settings;
  const { change: planned, differences = [] } = plan.change;
  if (differences.length > 0 && (dryRun || planned !== "added")) {
    printLine(context, `schedule ${name}`);
  }
  if (showsFiles && differences.length > 0) {
    const before = plan.versions.present?.checks;
    const after = plan.next.present?.checks;
    context.print(fileDifferences(before, after, context.color));
    context.print(await folderDifferences(context, before, after));
  }
}

/** Prints the record, and the schedules that were left alone. Returns the exit code. */
function printResult(
  context: ContextOf<"apply">,
  { steps, changes, unlisted, secrets }: {
    readonly steps: readonly FleetStep[];
    readonly changes: readonly ScheduleChange[];
    readonly unlisted: readonly string[];
    readonly secrets: FleetSecrets | undefined;
  },
): number {
  const { strict } = context.settings;
  const record: ApplyRecord = {
    schedules: changes.map(changeRecord),
    skipped: steps.slice(changes.length).filter((step) => !isUnchanged(step))
      .map(({ name }) => name),
    unlisted,
    ...(secrets && { secrets: secrets.records }),
  };
  printOutput(context, { text: () => notesOf(record), document: record });
  const hasDrift = changes.some(({ change }) => change !== "unchanged") ||
    secrets?.isUnchanged === false;
  const statuses = [
    ...secrets?.statuses ?? [],
    ...changes.map(changeStatus),
    strict && hasDrift && EXIT_STATUS.failed,
    strict && steps.some(({ plan }) => plan.isUnsure) && EXIT_STATUS.unanswered,
  ];
  return [EXIT_STATUS.failed, EXIT_STATUS.unanswered].find((each) => statuses.includes(each)) ??
    EXIT_STATUS.ok;
}

/**
 * Orders the steps. Removals come last, except where one is needed to stay within the maximum number of
 * schedules. Raises `UsageError` if that maximum would be exceeded.
 */
function withinLimit(
  writes: FleetStep[],
  removals: FleetStep[],
  { schedules }: ClusterFacts,
): FleetStep[] {
  const isNew = ({ name }: FleetStep) => !schedules.some((each) => each.name === name);
  const steps = [] as FleetStep[];
  const left = [...removals];
  let count = schedules.length;
  for (const step of writes) {
    for (count += Number(isNew(step)); isNew(step) && count > SCHEDULES_MAX; count--) {
      const removal = left.shift();
      if (removal !== undefined) steps.push(removal);
      else {
        const total = schedules.length + writes.filter(isNew).length;
        throw new UsageError(
          `the cluster would have ${total} schedules; maximum ${SCHEDULES_MAX}: give -prune to ` +
            "remove the schedules that are not in the file; nothing was sent",
        );
      }
    }
    steps.push(step);
  }
  return [...steps, ...left];
}

function notesOf({ skipped, unlisted }: ApplyRecord): string {
  const line = (head: string, names: readonly string[]) =>
    names.length === 0 ? "" : `${head}: ${names.join(", ")}\n`;
  return line("not changed after that failure", skipped) +
    line("not in the file, and kept without -prune", unlisted);
}

/**
 * Validates a fleet file and all its checks. Returns undefined after it has printed the errors of
 * check files. Raises `UsageError`.
 */
export async function readFleet(
  context: ContextWith<"rollout" | "watchMs">,
  path: string,
  source: SourceText,
): Promise<Wanted[] | undefined> {
  const listed = await parseFleetFile(shownPath(path), source, (text) => warn(context, text));
  const wanted: Wanted[] = [];
  const sharedVariables = new SharedVariables();
  for (const { name, place, settings } of listed) {
    const { rollout = settings.rollout, watchMs = settings.watchMs } = context.settings;
    const own = deriveContext(context, {
      settings: { ...context.settings, ...settings, rollout, watchMs },
      loadChecks: (options) => context.loadChecks({ ...options, sharedVariables }),
    });
    const read = await withSource(place, () => readSchedule(own, { name, place }));
    if (read !== undefined) wanted.push(read);
  }
  if (wanted.length < listed.length) return undefined;
  for (const each of sharedVariables.listWarnings()) printWarning(context, shownPath(path), each);
  return wanted;
}

/** Compares a schedule of the file with the cluster. Raises `UsageError`. */
export async function planWanted(
  { context, place, draft }: Wanted,
  cluster: ClusterFacts,
): Promise<Plan> {
  const facts = { ...cluster, ...await readStored(context, draft.name, cluster) };
  return await withSource(place, () => {
    refuseClusterNames(context, cluster);
    checkTarget(context, cluster.members, `schedule ${facts.name}: `);
    checkSameTags(context, draft, cluster.members, `schedule ${facts.name}: `);
    return planChange(context, draft, facts);
  });
}

/** Raises `UsageError` for `CLUSTER/NAME` in `nodes`, which would select nobody. */
function refuseClusterNames({ settings }: CommandContext, { members }: ClusterFacts): void {
  const qualified = settings.cluster &&
    settings.target.nodes?.find((name) =>
      name.includes("/") && !members.some((member) => matchesPattern(name, member.name))
    );
  if (!qualified) return;
  throw new UsageError(
    `nodes has ${JSON.stringify(qualified)}, but a fleet file names members without their ` +
      "cluster: write the name alone, or select the members by a tag",
  );
}

/** Reads the text of a fleet file. Raises `UsageError`. */
export async function readSource({ checkFile }: CommandContext, path: string): Promise<SourceText> {
  const content = await checkFile.read(path);
  if (content === undefined) {
    throw new UsageError(`cannot read ${JSON.stringify(path)}: no such file`);
  }
  try {
    return SourceText.decode(content);
  } catch (cause) {
    if (!(cause instanceof CheckFileError)) throw cause;
    throw new UsageError(`${path}: ${cause.problems[0]!.message}`, { cause });
  }
}
