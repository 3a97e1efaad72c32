/**
 * Decides what belongs to a fleet file, and so may be removed by `-prune`.
 *
 * A file owns what has the same origin as a schedule that it still lists, also if it has since got a name, or has
 * moved with its name. A file with a `name` also owns all that was deployed under that name from its path. If a file
 * cannot tell its own from that of another fleet file, it is refused.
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
import { describeOrigin, type FileOrigin, hasSamePath, isOfFleet } from "./origins.ts";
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
  const findOrigin = (name: string) => schedules.find((each) => each.name === name)!.origin;
  const { own = [], doubtful = [], single = [], taken = [] } = Object.groupBy(
    unlisted,
    (stored) => {
      const origin = findOrigin(stored.name);
      const isShared = shared.some((it) => isSameOrigin(it.origin, origin));
      if (file.fleet !== undefined) {
        if (origin?.fleet === file.fleet) {
          // The name may have been copied into another file.
          return isShared || origin.path === file.path ? "own" : "doubtful";
        }
        if (!isShared || !isOfFleet(origin)) return "other";
        return hasSamePath(origin, file) ? "own" : "taken";
      }
      // `apply` of an earlier release has recorded no origins.
      if (origin === undefined) return shared.some((it) => !it.origin) ? "own" : "single";
      if (origin.kind === "role") return "single";
      const isOwn = hasSamePath(origin, file) &&
        (isShared || plans.some((plan) => isRenamed(stored, plan)));
      return isOwn ? "own" : "doubtful";
    },
  );
  if (context.settings.prunes && doubtful[0] !== undefined) {
    const { name } = doubtful[0];
    throw refusePruning("schedule", name, describeDoubt(findOrigin(name)!, file), file);
  }
  for (const { name } of context.settings.prunes ? taken : []) {
    warn(
      context,
      `-prune keeps schedule ${name}, which came from ${describeOrigin(findOrigin(name)!)}: ` +
        adviseRemoval("schedule", name),
    );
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
export function refusePruning(
  kind: "schedule" | "secret",
  name: string,
  from: string,
  file: FileOrigin,
): UsageError {
  const naming = file.fleet === undefined ? 'a name, such as "name: staging"' : "another name";
  return new UsageError(
    `-prune would remove ${kind} ${name}, which came from ${from}: give this file ${naming}, ` +
      `so that -prune takes only its own; ${adviseRemoval(kind, name)}; nothing was sent`,
  );
}

function adviseRemoval(kind: "schedule" | "secret", name: string): string {
  return `only if that file is no longer in use, run "gcheck ${kind} remove ${name}"`;
}

function isSameOrigin(one: ScheduleOrigin | undefined, other: ScheduleOrigin | undefined): boolean {
  return (one?.kind === "role") === (other?.kind === "role") &&
    (["path", "fleet", "lineage"] as const).every((key) => one?.[key] === other?.[key]);
}

function describeDoubt(origin: ScheduleOrigin, file: FileOrigin): string {
  if (hasSamePath(origin, file)) return `a ${file.path} that shares no schedule with this one`;
  return `another file, ${describeOrigin(origin)}`;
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
