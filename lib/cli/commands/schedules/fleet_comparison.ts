/**
 * Compares a fleet file with the cluster, and plans the change of each schedule. Nothing is written.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { withSource } from "../../../base/flag_errors.ts";
import { matchesPattern } from "../../../model/node_patterns.ts";
import { SCHEDULES_MAX } from "../../../operations/schedules/definition.ts";
import { listCoveringChecks } from "../../managed_files.ts";
import { type Signer, signerOf } from "../../signed_submission.ts";
import { listPresent } from "./known_mistakes.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { type Review, reviewChange } from "./review.ts";
import {
  type ClusterFacts,
  compareHidden,
  type Plan,
  planChange,
  readIfPossible,
  readStored,
  type Stored,
  verifySchedule,
  withSignature,
} from "./schedule_plan.ts";
import { sortForeignSchedules } from "./schedules_to_sign.ts";
import { deriveContext } from "../derived_context.ts";
import { sendAhead } from "../send_ahead.ts";
import { type FleetSecrets, planFleetSecrets } from "../secrets/fleet_secrets.ts";
import { recordOrigins } from "./origins.ts";
import type { FleetFile } from "./fleet_reader.ts";
import type { Wanted } from "./schedule_reader.ts";
import { findOwnUnlisted } from "./pruning.ts";

/** The change of one schedule. */
export interface FleetStep {
  readonly name: string;
  readonly plan: Plan;
  /**
   * For a new schedule of a fleet file: records its origin. To be called just before its first write,
   * so that `-prune` finds the schedule even if the command is then interrupted.
   */
  readonly recordOrigin?: (() => Promise<void>) | undefined;
}

/** How a cluster is to change for a fleet file. */
export interface FleetChange extends Review {
  /** In the order in which they are sent. */
  readonly steps: readonly FleetStep[];
  readonly secrets: FleetSecrets | undefined;
  readonly signer: Signer | undefined;
  /** The schedules that are not in the file, and that stay because `-prune` was not given. */
  readonly unlisted: readonly string[];
  /** The unchanged schedules outside the limit of the key. A deployment has no steps for them. */
  readonly untouched: readonly string[];
}

/** Compares a file with the cluster. Raises `UsageError`. */
export async function compareFleet(
  context: ContextWith<"dryRun" | "prunes">,
  file: FleetFile,
  cluster: ClusterFacts,
  { isDeployed = false } = {},
): Promise<FleetChange> {
  const { wanted, secrets: values, listsAllSchedules, origin } = file;
  const names = wanted.map(({ draft }) => draft.name);
  const plans = await planSchedules(context, wanted, cluster);
  const signer = await signerOf(context);
  const unlisted: Stored[] = [];
  for (const { name } of cluster.schedules) {
    if (!names.includes(name)) unlisted.push(await readIfPossible(context, name, cluster));
  }
  const own = listsAllSchedules
    ? findOwnUnlisted(context, origin!, { plans, unlisted, schedules: cluster.schedules })
    : [];
  const isPruned = ({ name }: { readonly name: string }) =>
    context.settings.prunes && own.includes(name);
  const removals = unlisted.filter(isPruned).map((stored) => planRemoval(context, stored));
  // A deployment stores the versions that it removes.
  for (const { plan } of isDeployed ? removals : []) await verifySchedule(context, plan);
  const staying = unlisted.filter((each) => !isPruned(each));
  const remaining = [
    ...plans.map(({ name, next }) => ({ name, ...next.present! })),
    ...listPresent(staying),
  ];
  const secrets = values &&
    await planFleetSecrets(context, values, {
      ...cluster,
      signer,
      remaining,
      origin: origin!,
      stages: isDeployed,
    });
  const bound = plans.map((plan) => secrets?.bind(plan) ?? plan);
  const { toSign, outside } = await sortForeignSchedules(context, bound, { cluster, signer });
  const writes = bound.map((plan): FleetStep => ({
    name: plan.name,
    plan: toSign.has(plan) ? withSignature(plan, signer) : plan,
  }));
  const steps = withinLimit(writes, removals, cluster).map((step): FleetStep => {
    const before = { name: step.name, target: step.plan.versions.present?.target };
    const otherChecks = listCoveringChecks(before, remaining, cluster.members);
    const plan = { ...step.plan, otherChecks, remaining };
    const needsOrigin = origin && !origin.isRole && plan.change.change === "added";
    if (!needsOrigin || context.settings.dryRun) return { ...step, plan };
    const recordOrigin = () => recordOrigins(context, file, { plans: [plan], cluster, signer });
    return { ...step, plan, recordOrigin };
  });
  const removed = unlisted.filter(isPruned);
  const review = await reviewChange(context, { file, plans, staying, removed, cluster });
  const others = own.filter((name) => !isPruned({ name }));
  return { steps, secrets, signer, unlisted: others, untouched: outside, ...review };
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
  return { name, plan: { ...stored, context, change, next: {} } };
}

/** Compares a schedule of the file with the cluster. Raises `UsageError`. */
export async function planWanted(
  { context, place, draft }: Wanted,
  cluster: ClusterFacts,
): Promise<Plan> {
  const facts = { ...cluster, ...await readStored(context, draft.name, cluster) };
  return await withSource(place, () => {
    refuseClusterNames(context, cluster);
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
