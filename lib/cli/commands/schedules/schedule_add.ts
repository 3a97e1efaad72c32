/**
 * The command `schedule add`: adds a schedule or replaces it, and shows the difference. With `-batch-size`, it is
 * `deploy -yes`.
 * @module
 */
import { changeStatus, printChange } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { askToContinue, refuseMistakes } from "../../safety_checks.ts";
import { invalidChecks } from "../check_file.ts";
import type { ContextWith } from "../context.ts";
import { checkScheduleGuard } from "../guard.ts";
import { deriveContext } from "../derived_context.ts";
import { checkUnsetNames, printKept, readSchedule } from "./schedule_reader.ts";
import { keepOmitted } from "./kept_settings.ts";
import { listOmissions, listPresent, reviewSharedPaths } from "./known_mistakes.ts";
import { findRecordedOrigin, locateFile, recordOrigins } from "./origins.ts";
import { checkSameTags, checkTarget, reviewChecks } from "./schedule_draft.ts";
import {
  findVersionsInEffect,
  planChange,
  readCluster,
  readIfPossible,
  readStored,
  type Stored,
  withSignature,
  writePlan,
} from "./schedule_plan.ts";
import { uploadArtifacts } from "../upload.ts";
import { awaitCopies } from "./artifact_copies.ts";
import { withFirstResults } from "./first_results.ts";
import { printNextRuns } from "./next_runs.ts";

/** Adds the schedule `name`. Returns the exit code. */
export async function addSchedule(
  given: ContextWith<"files" | "resetsOmitted" | "dryRun" | "rollout">,
  name: string,
): Promise<number> {
  const signer = await signerOf(given);
  const cluster = await readCluster(given, { names: [name], all: true });
  const facts = { ...cluster, ...await readStored(given, name, cluster) };
  const { present, stage } = findVersionsInEffect(facts, facts);
  const existing = given.settings.resetsOmitted ? undefined : present ?? stage?.definition;
  const settings = existing ? keepOmitted(given.settings, existing) : given.settings;
  const context = deriveContext(given, { settings });
  const read = await readSchedule(context, { name, place: name, cluster });
  if (read === undefined) return invalidChecks(given);
  checkUnsetNames(context, [read]);
  const { draft } = read;
  const mayConflict = draft.checks.some(({ action }) => action !== undefined);
  const source = settings.files![0]!;
  const origin = { ...await locateFile(context, source), isRole: true };
  const file = { origin, wanted: [read], listsAllSchedules: false };
  if (settings.rollout !== undefined) {
    const { planInStages } = await import("../deploy/deploy.ts");
    return await (await planInStages(context, file, source)).send();
  }
  if (checkTarget(context, facts.members)) await askToContinue(context);
  checkSameTags(context, draft, facts.members);
  const inChecks = await reviewChecks(context, draft, facts.members);
  checkScheduleGuard(draft, facts.schedules, facts.members);
  const plan = withSignature(await planChange(context, draft, facts), signer);
  const others: Stored[] = [];
  for (const each of mayConflict ? cluster.schedules : []) {
    if (each.name !== name) others.push(await readIfPossible(context, each.name, cluster));
  }
  refuseMistakes(context, [
    ...listOmissions(file, [plan], cluster),
    ...reviewSharedPaths(context, {
      stored: [facts, ...others],
      after: [draft, ...listPresent(others)],
      members: cluster.members,
    }),
    ...inChecks,
  ]);
  printKept(context, read);
  await uploadArtifacts(context, draft.checks);
  const change = await writePlan(plan, signer);
  // The origin has the names of the variables, which the next version must not omit.
  const needsOrigin = read.variables?.names.length || findRecordedOrigin(cluster, name);
  if (needsOrigin && !settings.dryRun) {
    await recordOrigins(context, file, { plans: [plan], cluster, signer });
  }
  // Text is printed before the waits. JSON is printed after them, so that it includes their results.
  if (context.settings.output === "text") printChange(context, change);
  await printNextRuns(context, [change]);
  await awaitCopies(plan, change);
  const awaited = await withFirstResults(plan, change);
  return context.settings.output === "text" ? changeStatus(awaited) : printChange(context, awaited);
}
