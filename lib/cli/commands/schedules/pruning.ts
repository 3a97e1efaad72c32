/**
 * Decides what belongs to a fleet file, and so may be removed by `-prune`.
 *
 * A file with a `name` owns what was deployed under that name. A file without one owns what has the same origin as
 * a schedule that it still lists. If it cannot tell its own from that of another fleet file, it is refused.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { join } from "@std/path";
import { targetText } from "../../../model/views/text/batch_status.ts";
import type { ScheduleInfo, ScheduleOrigin } from "../../../model/views/schedule_model.ts";
import { diffChecks } from "../../../operations/schedules/difference.ts";
import { listDefinitions } from "../../../operations/schedules/versions.ts";
import { listLeftBehind } from "../../left_behind.ts";
import { warn } from "../../safety_checks.ts";
import type { ContextWith } from "../context.ts";
import { type FileOrigin, hasSamePath } from "./origins.ts";
import type { Plan, Stored } from "./schedule_plan.ts";

/**
 * The names of the `unlisted` schedules that the file with these `plans` has deployed. With `-prune`, raises
 * `UsageError` for one that may be its own, and may be that of another fleet file.
 */
export function findOwnUnlisted(
  context: ContextWith<"prunes">,
  file: FileOrigin,
  { plans, unlisted, schedules }: {
    readonly plans: readonly Plan[];
    readonly unlisted: readonly Stored[];
    readonly schedules: readonly ScheduleInfo[];
  },
): string[] {
  const shared = schedules.filter(({ name }) => plans.some((it) => it.name === name));
  const { own = [], doubtful = [], single = [] } = Object.groupBy(unlisted, (stored) => {
    const { origin } = schedules.find(({ name }) => name === stored.name)!;
    if (file.fleet !== undefined) return origin?.fleet === file.fleet ? "own" : "other";
    // `apply` of an earlier release has recorded no origins.
    if (origin === undefined) return shared.some((it) => !it.origin) ? "own" : "single";
    if (origin.kind === "role") return "single";
    const isOwn = hasSamePath(origin, file) && (
      shared.some((it) => hasSamePath(it.origin, file) && it.origin!.lineage === origin.lineage) ||
      plans.some((plan) => isRenamed(stored, plan))
    );
    return isOwn ? "own" : "doubtful";
  });
  if (context.settings.prunes && doubtful[0] !== undefined) {
    const { name, origin } = schedules.find(({ name }) => name === doubtful[0]!.name)!;
    throw refusePruning("schedule", name, describeDoubt(origin!, file));
  }
  for (const { name } of context.settings.prunes ? single : []) {
    warn(
      context,
      `-prune keeps schedule ${name}, which this file has not deployed: ` +
        `"gcheck schedule remove ${name}" removes it`,
    );
  }
  return own.map(({ name }) => name);
}

/** The refusal of `-prune` for a schedule or secret that came from the file `from`. */
export function refusePruning(kind: "schedule" | "secret", name: string, from: string): UsageError {
  return new UsageError(
    `-prune would remove ${kind} ${name}, which came from ${from}: give this file a name, such as ` +
      `"name: staging", so that -prune takes only its own; if nobody needs the ${kind}, run ` +
      `"gcheck ${kind} remove ${name}"; nothing was sent`,
  );
}

function describeDoubt(origin: ScheduleOrigin, file: FileOrigin): string {
  if (hasSamePath(origin, file)) return `a ${file.path} that shares no schedule with this one`;
  return `another file, ${origin.path}${origin.fleet ? ` (${origin.fleet})` : ""}`;
}

/** Whether a secret's file is this path. An earlier release has recorded the path as it was typed. */
export function isSameFleetFile(recorded: string, { path }: FileOrigin): boolean {
  const [one, other] = [recorded, path].map((it) => join("/", it));
  return one!.endsWith(other!) || other!.endsWith(one!);
}

/** Whether a new schedule has the target of an old one, and its checks or all that it manages. */
function isRenamed(stored: Stored, { versions, next }: Plan): boolean {
  const old = listDefinitions(stored.versions).at(-1);
  if (old === undefined || next.present === undefined || versions.present) return false;
  const { target, checks } = next.present;
  if (targetText(old.target) !== targetText(target)) return false;
  return listLeftBehind(old.checks, []).length > 0
    ? listLeftBehind(old.checks, checks).length === 0
    : diffChecks(old.checks, checks).length === 0;
}
