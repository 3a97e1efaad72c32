/**
 * Records the file that each schedule came from, and finds the likely mistakes that this reveals.
 * @module
 */
import { equals } from "@std/bytes";
import { UsageError } from "../../../base/errors.ts";
import { encodeMessage } from "../../../base/msgpack_codec.ts";
import type { GivenVariables } from "../../../checks/language/files/load.ts";
import { ORIGINS } from "../../../operations/deployments/origins.ts";
import { ORIGIN, type ScheduleOrigin } from "../../../model/views/schedule_model.ts";
import { warn } from "../../safety_checks.ts";
import type { Signer } from "../../signed_submission.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { writerOf } from "../entries.ts";
import type { ClusterFacts, Draft, Plan } from "./schedule_plan.ts";

/** Where a deployed file is. */
export interface FileOrigin {
  /** Relative to the top of its git checkout, so that it is the same for all operators. Otherwise absolute. */
  readonly path: string;
  readonly commit?: string | undefined;
  /** The `name` of a fleet file. */
  readonly fleet?: string | undefined;
  /** A role that is deployed alone does not take its schedule out of a fleet file. */
  readonly isRole?: boolean;
  /** Set if the schedule of a role has its name from the file. */
  readonly isNamedByFile?: boolean;
}

interface SentFile {
  readonly origin?: FileOrigin;
  readonly wanted: readonly {
    readonly draft: Draft;
    readonly variables?: GivenVariables | undefined;
  }[];
  readonly omitted?: readonly string[] | undefined;
}

type Cluster = Pick<ClusterFacts, "schedules" | "members">;

/** The origin of a file; by default, of the one that the argument names. */
export async function locateFile(
  context: CommandContext,
  path: string = context.settings.argument ?? "",
): Promise<FileOrigin> {
  return await context.locateFile?.(path) ?? { path };
}

/** The origin that the cluster has recorded for a schedule. */
export function findRecordedOrigin(
  { schedules }: Cluster,
  name: string,
): ScheduleOrigin | undefined {
  return schedules.find((each) => each.name === name)?.origin;
}

/** Whether a schedule is known to come from a fleet file. */
export function isOfFleet(origin: ScheduleOrigin | undefined): origin is ScheduleOrigin {
  return origin?.kind === "fleet" || origin?.fleet !== undefined;
}

/** Whether a schedule came from a fleet file without a name, at the path of this one. */
export function hasSamePath(origin: ScheduleOrigin | undefined, { path }: FileOrigin): boolean {
  return origin?.path === path && origin.fleet === undefined && origin.kind !== "role";
}

/** Whether a schedule came from this file: by the name if both have one, and else by the path. */
export function isSameFile(origin: ScheduleOrigin, file: FileOrigin): boolean {
  return origin.fleet && file.fleet ? origin.fleet === file.fleet : origin.path === file.path;
}

/** Such as `fleet.yaml (staging)`. */
export function describeOrigin({ path, fleet }: ScheduleOrigin): string {
  return `${path}${fleet ? ` (${fleet})` : ""}`;
}

/** Tells the fleet files of two repositories apart, which have the same path and no name. */
function findLineage(
  { origin, wanted, omitted = [] }: SentFile,
  { schedules }: Cluster,
): string | undefined {
  if (origin!.isRole || origin!.fleet !== undefined) return undefined;
  const names = [...wanted.map(({ draft }) => draft.name), ...omitted];
  const recorded = schedules.filter((it) => hasSamePath(it.origin, origin!));
  const shared = recorded.find(({ name }) => names.includes(name));
  return shared ? shared.origin!.lineage : recorded.length > 0 ? names[0] : undefined;
}

/** Warns of each schedule that the file takes from another one. That is only a guess: it may be a copy of this one. */
export function describeOtherOrigins(
  { origin: own }: SentFile,
  plans: readonly Plan[],
  cluster: Cluster,
): string[] {
  return plans.flatMap(({ name, change: { change } }) => {
    const last = findRecordedOrigin(cluster, name);
    if (own === undefined || last === undefined) return [];
    if (change === "removed" || isSameFile(last, own)) return [];
    const source = describeOrigin(last);
    if (change !== "unchanged") {
      return `this replaces schedule ${name}, which came from another file: ${source}`;
    }
    if (own.isRole || !isOfFleet(last)) return [];
    return `this takes schedule ${name} over from ${source}, whose -prune then no longer removes ` +
      "it: to give it back, deploy that file";
  });
}

/** Records the origin of the schedules that were sent, where it has changed. */
export async function recordOrigins(
  context: CommandContext,
  file: SentFile,
  { plans, cluster, signer }: {
    plans: readonly Plan[];
    cluster: Cluster;
    signer: Signer | undefined;
  },
): Promise<void> {
  const { origin, wanted } = file;
  if (origin === undefined) return;
  const lineage = findLineage(file, cluster);
  const changes = plans.filter(({ next }) => next.present).flatMap(
    ({ name: key, current: { entry } }) => {
      const sent = wanted.find(({ draft }) => draft.name === key);
      const { names = [], used } = sent?.variables ?? {};
      const variables = names.filter((name) => used?.has(name)).sort();
      const overridden = sent?.draft.overrides?.map(({ name }) => name) ?? [];
      const last = findRecordedOrigin(cluster, key);
      const hasEnded = (name: string) =>
        last?.overridden?.includes(name) && !overridden.includes(name);
      const kind = origin.isRole ? "role" : "fleet";
      const value = encodeMessage(ORIGIN, {
        ...origin.isRole && isOfFleet(last)
          ? { ...last, variables: last.variables.filter((name) => !hasEnded(name)) }
          : { ...origin, kind, lineage, variables, removals: entry?.removals ?? 0 },
        overridden: overridden.length > 0 ? overridden : undefined,
      });
      return last !== undefined && equals(value, encodeMessage(ORIGIN, last)) ? [] : { key, value };
    },
  );
  // The first one goes alone, so that a key that is refused is tried only once.
  for (const some of [changes.slice(0, 1), changes.slice(1)]) {
    const problems = await Promise.all(some.map((change) => writeOrigin(context, change, signer)));
    const problem = problems.find((each) => each !== undefined);
    if (problem !== undefined) return warn(context, problem);
  }
}

/** Resolves with the problem, if the origin is refused. */
async function writeOrigin(
  context: CommandContext,
  { key, value }: { readonly key: string; readonly value: Uint8Array },
  signer: Signer | undefined,
): Promise<string | undefined> {
  try {
    const current = await apiOf(context).entry(ORIGINS, key);
    if (current.entry?.value && equals(value, current.entry.value)) return undefined;
    await writerOf(context, signer).write(current, { collection: ORIGINS, key, value });
    return undefined;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return `cannot record the file that schedule ${key} came from: ${error.message}`;
  }
}
