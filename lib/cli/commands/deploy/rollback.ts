/**
 * The command `rollback`: chooses stored versions, and deploys them as if they came from a file.
 * @module
 */
import { truncateUtf8 } from "../../../base/utf8.ts";
import { findById } from "../../../operations/deployments/lineage.ts";
import { type Deployment, shortenId } from "../../../operations/deployments/record.ts";
import {
  chooseDeployment,
  chooseForCluster,
  chooseForSchedule,
  findUnfinishedRollback,
  refuse,
  type RollbackChoice,
  type RunningVersions,
} from "../../../operations/deployments/rollback_choice.ts";
import { unknownSchedule } from "../../../monitoring/collectors/selection.ts";
import { listPresent } from "../schedules/known_mistakes.ts";
import { sharedPathWarnings } from "../../managed_files.ts";
import { refuseMistakes, warn } from "../../safety_checks.ts";
import type { ContextOf } from "../context.ts";
import type { PlannedChange } from "../planned_change.ts";
import type { Wanted } from "../schedules/schedule_reader.ts";
import {
  type ClusterFacts,
  findVersionsInEffect,
  readIfPossible,
  type Stored,
} from "../schedules/schedule_plan.ts";
import { planCompared } from "./deploy.ts";
import { printProgress } from "../../deploy/deploy_output.ts";
import { compareInput } from "../../deploy/file_comparison.ts";
import { awaitOtherClients, findRunning } from "../../deploy/other_deployments.ts";
import { planPreview } from "./plan.ts";
import { restoreSchedule } from "../../deploy/restored_schedule.ts";
import { readState } from "../../deploy/role_file.ts";
import { readOpenDeployments } from "../../deploy/session.ts";
import { explainSlowRequests } from "../../deploy/slow_requests.ts";
import { findKey } from "../../deploy/stored_versions.ts";
import { orderGoals } from "../../../operations/deployments/rollback_order.ts";

const SOURCE_BYTES = 200;

/** Plans the command. Raises each usage error before anything is sent. */
export async function planRollback(given: ContextOf<"rollback">): Promise<PlannedChange> {
  const context = explainSlowRequests(given);
  const { argument: name, rollsBackTo, dryRun } = context.settings;
  if (name === undefined && rollsBackTo === undefined && !context.interactive && !dryRun) {
    throw refuse("without a terminal, rollback needs a SCHEDULE or -to ID");
  }
  const { all, named } = await readHistory(context);
  const state = await readState(context, []);
  const { cluster } = state;
  if (name !== undefined && !cluster.schedules.some((it) => it.name === name)) {
    throw unknownSchedule(name, cluster.schedules);
  }
  const stored = await Promise.all(
    cluster.schedules.map(async (each) => {
      const read = await readIfPossible(context, each.name, cluster);
      return { ...read, versions: findVersionsInEffect(read, cluster) };
    }),
  );
  const { goals, stranded } = choose(all, stored, { name, named });
  if (stranded.length > 0) {
    const names = stranded.join(", ");
    warn(context, `no earlier version is stored of ${names}, so that part is not rolled back`);
  }
  const restored = named ??
    all.find((each) => goals.some(({ version }) => version.deployment === each));
  const rollback = describeRollback(name, restored);
  if (restored) printProgress(context, rollback);
  const unfinished = goals.flatMap(({ schedule, version: { key } }) =>
    findUnfinishedRollback(all, { schedule, key }) ?? []
  );
  const repeats = [...new Set(unfinished)];
  for (const { id } of repeats) {
    printProgress(
      context,
      `continuing the incomplete rollback ${shortenId(id)}; to go further back, give -to ID`,
    );
  }
  const wanted: Wanted[] = [];
  for (const goal of orderGoals(all, goals)) {
    wanted.push(await restoreSchedule(context, goal, { cluster, all }));
  }
  if (!dryRun) requireNoNewConflict(context, wanted, stored, cluster);
  const file = { wanted, listsAllSchedules: false, rollback, repeats };
  const compared = await compareInput(context, { ...state, file });
  return dryRun ? planPreview(context, compared) : planCompared(context, compared);
}

/**
 * Reads all deployments, after it has waited for those of colleagues. `named` is the one of `-to`, or a colleague's
 * rollback that has just succeeded: two operators who react to one outage must not go back two versions.
 */
async function readHistory(
  context: ContextOf<"rollback">,
): Promise<{ all: Deployment[]; named: Deployment | undefined }> {
  const { argument: name, rollsBackTo: id, dryRun } = context.settings;
  const awaited = new Set<string>();
  while (true) {
    const views = await readOpenDeployments(context, { all: true });
    const all = views.map(({ deployment }) => deployment);
    const named = id === undefined
      ? all.find((it) => awaited.has(it.id) && it.isRollback && it.state === "committed")
      : findById(all, id);
    const steps = named?.steps ?? all.flatMap((it) => it.steps);
    const names = name === undefined ? steps.map(({ schedule }) => schedule) : [name];
    const running = findRunning(views, names);
    if (running === undefined || dryRun) return { all, named };
    awaited.add(running.id);
    await awaitOtherClients(context, names);
  }
}

function choose(
  all: readonly Deployment[],
  stored: readonly Stored[],
  { name, named }: { readonly name: string | undefined; readonly named: Deployment | undefined },
): RollbackChoice {
  const running = stored.filter((each) => each.name === (name ?? each.name)).map(readRunning);
  if (named !== undefined) return chooseDeployment(all, running, { deployment: named, name });
  return name === undefined ? chooseForCluster(all, running) : chooseForSchedule(all, running[0]!);
}

function readRunning(stored: Stored): RunningVersions {
  const { present, stage } = stored.versions;
  return { schedule: stored.name, key: present && findKey(stored, present), stage };
}

/** Such as `rollback app to 4f9k2xq (release 1.4)`. */
function describeRollback(name: string | undefined, restored: Deployment | undefined): string {
  const words = ["rollback"];
  if (name !== undefined) words.push(name);
  if (restored !== undefined) {
    words.push(`to ${shortenId(restored.id)} (${restored.author.comment ?? restored.source})`);
  }
  return truncateUtf8(words.join(" "), SOURCE_BYTES).text;
}

/** A file that has moved to another schedule since would otherwise alternate between both versions. */
function requireNoNewConflict(
  context: ContextOf<"rollback">,
  wanted: readonly Wanted[],
  stored: readonly Stored[],
  { members }: ClusterFacts,
): void {
  const before = listPresent(stored);
  const after = before.map((each) =>
    wanted.find(({ draft }) => draft.name === each.name)?.draft ?? each
  );
  const known = new Set(sharedPathWarnings(before, members).map(({ message }) => message));
  const conflicts = sharedPathWarnings(after, members).filter(({ message }) => !known.has(message));
  refuseMistakes(context, conflicts.map(({ message }) => `after this rollback, ${message}`));
}
