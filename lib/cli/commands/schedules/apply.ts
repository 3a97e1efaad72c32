/**
 * The command `apply`: updates the schedules and secrets of the cluster to match a fleet file. With
 * `-batch-size`, it is `deploy -yes`.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import type { ApplyRecord } from "../../../model/views/records/schedule_records.ts";
import { fileDifferences } from "../../managed_files.ts";
import { printOutput } from "../../output.ts";
import {
  changeRecord,
  changeStatus,
  changeText,
  printLine,
  type ScheduleChange,
} from "../../schedule_output.ts";
import type { Signer } from "../../signed_submission.ts";
import { askOrWarn, refuseMistakes } from "../../safety_checks.ts";
import { invalidChecks } from "../check_file.ts";
import type { ContextOf } from "../context.ts";
import { printNextRuns } from "./next_runs.ts";
import { type Plan, readCluster, writePlan } from "./schedule_plan.ts";
import { askForKeys, findExcess } from "./schedules_to_sign.ts";
import { listTested, readRunning } from "./tested_schedules.ts";
import { deriveContext } from "../derived_context.ts";
import { Interrupted } from "../interrupted.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import { sendAhead } from "../send_ahead.ts";
import { uploadArtifacts } from "../upload.ts";
import type { FleetSecrets } from "../secrets/fleet_secrets.ts";
import { awaitCopies } from "./artifact_copies.ts";
import { withFirstResults } from "./first_results.ts";
import { compareFleet, type FleetStep } from "./fleet_comparison.ts";
import { type FleetListing, listFleet, readFleetFile, readSource } from "./fleet_reader.ts";
import { printKept } from "./schedule_reader.ts";
import { folderDifferences } from "./folder_differences.ts";
import { describeOtherOrigins, recordOrigins } from "./origins.ts";
import { hasFileContent } from "../../../operations/schedules/file_difference.ts";
import { makeConfirmation } from "../entries.ts";

/** Plans to apply the file that the argument names. */
export async function planApply(context: ContextOf<"apply">): Promise<PlannedChange> {
  const { argument = "", dryRun, showsFiles } = context.settings;
  const listing = await listFleet(context, argument, await readSource(context, argument));
  if (context.settings.watchMs !== undefined && !hasBatchSize(context, listing)) {
    throw new UsageError(
      "flag -stage-delay needs -batch-size, or that key in the file: give both, or leave it out",
    );
  }
  const staging = isStaged(context, listing) && await import("../deploy/deploy.ts");
  const names = listing.selected.map(({ name }) => name);
  const [cluster, running] = await Promise.all([
    readCluster(context, { names, all: true }),
    readRunning(context),
  ]);
  const file = await readFleetFile(context, listing, cluster);
  if (file === undefined) return planNothing(invalidChecks(context));
  const { wanted } = file;
  if (staging) return await staging.planInStages(context, file, argument);
  const { steps, secrets, signer, unlisted, untouched, mistakes } = await compareFleet(
    context,
    file,
    cluster,
  );
  if (showsFiles && steps.some(({ plan }) => plan.next.present && plan.current.hidden)) {
    throw new UsageError("flag -diff needs an admin token: leave it out");
  }
  const tested = listTested(context, running, steps.map(({ plan }) => plan));
  refuseMistakes(context, [...mistakes, ...tested]);
  const own = steps.map(({ plan }) => plan).filter(({ name }) => !untouched.includes(name));
  await refuseExcess(context, own, signer);
  await askOrWarn(context, describeOtherOrigins(file, own, cluster));
  return {
    needs: dryRun ? undefined : "admin",
    isUnchanged: steps.every(isUnchanged) && secrets?.isUnchanged !== false,
    async send() {
      // Upload even for an unchanged schedule, since the members may have lost its artifacts.
      if (!dryRun) await uploadArtifacts(context, wanted.flatMap(({ draft }) => draft.checks));
      for (const each of wanted) printKept(context, each);
      await secrets?.set(steps.map(({ plan }) => plan));
      const changes = await sendSteps(context, steps, signer);
      await secrets?.prune();
      await recordOrigins(context, file, { plans: dryRun ? [] : own, cluster, signer });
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

/** Raises `UsageError` if a limited key may not sign all changes. The daemon would refuse only halfway through. */
async function refuseExcess(
  context: ContextOf<"apply">,
  plans: readonly Plan[],
  signer: Signer | undefined,
): Promise<void> {
  const changed = plans.filter(({ change }) => change.change !== "unchanged");
  const survey = signer && changed.length > 0 && await askForKeys(context);
  const excess = survey && findExcess(survey, signer, changed);
  if (excess) throw new UsageError(`${excess.problem}: ${excess.remedy}; nothing was sent`);
}

/** Whether the command deploys, because `-batch-size` is given as a flag or as a key of the file. */
export function isStaged(context: ContextOf<"apply">, listing: FleetListing): boolean {
  return !context.settings.dryRun && hasBatchSize(context, listing);
}

function hasBatchSize({ settings }: ContextOf<"apply">, { selected }: FleetListing): boolean {
  return selected.some((it) => settings.rollout ?? it.settings.rollout);
}

/** On a terminal, says that no result was awaited if a schedule went to all its members at once. */
function suggestDeploy(context: ContextOf<"apply">, steps: readonly FleetStep[]): void {
  const { dryRun, awaitsResults } = context.settings;
  const isUntried = ({ plan: { change, next: { present } } }: FleetStep) =>
    change.change !== "unchanged" && present?.timing.type === "every" &&
    !present.job;
  if (!context.terminal || dryRun || awaitsResults || !steps.some(isUntried)) return;
  printLine(context, 'apply has not waited for results: "gcheck deploy" does, and rolls back');
}

function isUnchanged({ plan }: FleetStep): boolean {
  return plan.change.change === "unchanged";
}

/** Sends the steps in order. `Interrupted` names what was changed. */
async function sendSteps(
  context: ContextOf<"apply">,
  steps: readonly FleetStep[],
  signer: Signer | undefined,
): Promise<ScheduleChange[]> {
  const confirmed = await confirmUnchanged(context, steps, signer);
  const changes: ScheduleChange[] = [];
  for (const step of steps) {
    const { name, plan } = step;
    await printHeading(context, step);
    const write = async () => {
      await step.recordOrigin?.();
      return confirmed.get(name) ?? await writePlan(plan, signer);
    };
    const change = await write().catch((error) => {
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
    skipped: [],
    unlisted,
    ...(secrets && { secrets: secrets.records }),
  };
  printOutput(context, { text: () => notesOf(record), document: record });
  const hasDrift = changes.some(({ change }) => change !== "unchanged") ||
    secrets?.isUnchanged === false;
  const statuses = [
    ...secrets?.statuses ?? [],
    ...changes.map(changeStatus),
    strict && hasDrift && EXIT_CODE.failed,
    strict && steps.some(({ plan }) => plan.isUnsure) && EXIT_CODE.unanswered,
  ];
  return [EXIT_CODE.failed, EXIT_CODE.unanswered].find((each) => statuses.includes(each)) ??
    EXIT_CODE.ok;
}

function notesOf({ unlisted }: ApplyRecord): string {
  if (unlisted.length === 0) return "";
  return `not in the file, and kept without -prune: ${unlisted.join(", ")}\n`;
}
