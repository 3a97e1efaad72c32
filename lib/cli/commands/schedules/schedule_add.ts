/**
 * The command `schedule add`: adds a schedule or replaces it, and shows the difference. With `-batch-size`, it is
 * `deploy -yes`.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import type { SettingsWith } from "../../client_flags.ts";
import { changeStatus, printChange } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import { askToContinue, refuseMistakes } from "../../safety_checks.ts";
import { invalidChecks } from "../check_file.ts";
import type { ContextWith } from "../context.ts";
import { deriveContext } from "../derived_context.ts";
import { checkUnsetNames, printKept, readSchedule } from "./schedule_reader.ts";
import { keepOmitted } from "./kept_settings.ts";
import { findRecordedOrigin, locateFile, recordOrigins } from "./origins.ts";
import { reviewChange } from "./review.ts";
import { listTested, readRunning } from "./tested_schedules.ts";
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

type KeptField = "isJob" | "cron" | "timeZone" | "alertAfter";

/** Adds the schedule `name`. Returns the exit code. */
export async function addSchedule(
  given: ContextWith<"files" | "resetsOmitted" | "dryRun" | "rollout" | KeptField>,
  name: string,
): Promise<number> {
  const staging = given.settings.rollout && await import("../deploy/deploy.ts");
  const signer = await signerOf(given);
  const [cluster, running] = await Promise.all([
    readCluster(given, { names: [name], all: true }),
    readRunning(given),
  ]);
  const facts = { ...cluster, ...await readStored(given, name, cluster) };
  const { present, stage } = findVersionsInEffect(facts, facts);
  const existing = given.settings.resetsOmitted ? undefined : present ?? stage?.definition;
  const settings = existing ? keepStored(given.settings, existing) : given.settings;
  const context = deriveContext(given, { settings });
  const read = await readSchedule(context, { name, place: name, cluster });
  if (read === undefined) return invalidChecks(given);
  checkUnsetNames(context, [read]);
  const { draft } = read;
  const mayConflict = draft.checks.some(({ action }) => action !== undefined);
  const source = settings.files![0]!;
  const origin = { ...await locateFile(context, source), isRole: true };
  const file = { origin, wanted: [read], listsAllSchedules: false };
  if (staging) return await (await staging.planInStages(context, file, source)).send();
  const plan = withSignature(await planChange(context, draft, facts), signer);
  const staying: Stored[] = [];
  for (const each of mayConflict ? cluster.schedules : []) {
    if (each.name !== name) staying.push(await readIfPossible(context, each.name, cluster));
  }
  const review = await reviewChange(context, { file, plans: [plan], staying, cluster });
  refuseMistakes(context, [...review.mistakes, ...listTested(context, running, [plan])]);
  if (review.isDoubtful) await askToContinue(context);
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

/** As `keepOmitted`, and also keeps `-job` and `-time-zone`. Raises `UsageError`. */
function keepStored<Settings extends SettingsWith<KeptField>>(
  given: Settings,
  stored: Definition,
): Settings {
  const { job: isJob, timing } = stored;
  if (isJob && given.isJob === undefined && given.alertAfter !== undefined) {
    throw new UsageError(
      "flag -alert-after cannot be used for a job, whose failures alert at once: leave it out, or " +
        "give -job=false",
    );
  }
  const timeZone = timing.type === "cron" && given.cron !== undefined ? timing.zone : undefined;
  return keepOmitted(given, stored, { isJob, timeZone } as Partial<Settings>);
}
