/**
 * Describes deployments for `gcheck deployments`, the web UI and notifications.
 * @module
 */
import { truncateUtf8 } from "../../base/utf8.ts";
import { toPublicCause } from "./cause.ts";
import { type ComparedFile, listVersionChanges } from "../schedules/file_difference.ts";
import { REPAIR_NEWS_MS } from "../../model/views/fleet_model.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
  DeploymentShortfall,
} from "../../model/views/records/deployment_records.ts";
import type { DeploymentEnd } from "../../model/views/schedule_model.ts";
import { isoTime } from "../../model/views/text/times.ts";
import type { CommitEnd } from "./commit_end.ts";
import { findById } from "./lineage.ts";
import type { DeploymentHost } from "./member/host.ts";
import {
  type Deployment,
  type DeploymentStep,
  isDeployed,
  isStopped,
  shortenId,
} from "./record.ts";
import { RECENT } from "./store.ts";
import { decodeStoredVersion } from "./versions.ts";
import {
  abridgeDeployment,
  hasDeploymentEnded,
  headlineFailure,
  labelDeployment,
  summarizeDeployment,
} from "../../model/views/deployment_story.ts";
import { awaitsFinalEntry, findOutcome, type OutcomeHost } from "./outcome.ts";
import { listNextStages, STAGE_NODES_SHOWN } from "./next_stages.ts";
import { withoutReasons } from "./recovery.ts";
import { ignoreHostError } from "../../base/errors.ts";
import { decodeList } from "../../model/artifact.ts";
import {
  type ChangedFolder,
  compareLists,
  listChangedFolders,
} from "../schedules/folder_difference.ts";

/** The schedules of a deployment share this many lines of diffs. */
const DIFF_LINES = 2_000;
const LINE_BYTES = 300;
/** How long a diff waits for the lists of files that only other members have. */
const LISTS_MS = 3_000;

type Host = OutcomeHost & Pick<DeploymentHost, "versions" | "clock" | "timers" | "artifacts">;

/** Who reads the history. */
export interface HistoryReader {
  /** Whether the reader may not see the output of a service. */
  readonly isPublic: boolean;
}

/** The last deployments, or the one with this id and its details. Raises `UsageError`. */
export async function listHistory(
  host: Host,
  id: string | undefined,
  { isPublic }: HistoryReader,
): Promise<DeploymentRecord[]> {
  const all = host.store.all().map((each) =>
    isPublic && each.cause ? { ...each, cause: toPublicCause(each, each.cause) } : each
  );
  if (id === undefined) return all.slice(0, RECENT).map((each) => describe(each, host));
  const deployment = findById(all, id);
  const summary = describe(deployment, host);
  const steps = listActive(deployment);
  const schedules = await Promise.all(summary.schedules.map(async (each, index) => {
    const diff = await readDiff(steps[index]!, host, Math.floor(DIFF_LINES / steps.length));
    const { stages: all = [], targeted } = steps[index]!;
    const stages = all.map((it) => ({ ...it, nodes: it.nodes.slice(0, STAGE_NODES_SHOWN) }));
    const isRunning = summary.outcome === "running" && each.state === "staged" &&
      index === steps.findLastIndex((step) => step.stages);
    const next = isRunning && { next_stages: listNextStages(steps[index]!) };
    return { ...each, targeted, stages, ...next, ...diff && { diff } };
  }));
  return [{ ...summary, log: deployment.log, schedules }];
}

/** The deployments that have ended lately, and had reached a member or have failed on one. */
export function listEnds(host: Host): DeploymentEnd[] {
  return host.store.all().flatMap((deployment) => {
    // The time of the decision identifies the message.
    const { endedAtMs: atMs = 0, steps, cause, errorLine, rollbackEnd, commitEnd } = deployment;
    if (host.clock.wallMs() - atMs > REPAIR_NEWS_MS) return [];
    // Its client is still making the final plan.
    if (deployment.state === "committed" && host.store.isLive(deployment.id)) return [];
    const reached = steps.flatMap(({ stages }) => stages?.[0]?.nodes ?? []);
    // A rollback that only removes a schedule has no stage, and can still fail.
    const node = reached[0] ?? commitEnd?.failures[0]?.nodes[0];
    const open = {
      ...deployment,
      cause: cause && toPublicCause(deployment, cause),
      rollbackEnd: rollbackEnd && withoutReasons(rollbackEnd),
      commitEnd: commitEnd && withoutReasons(commitEnd),
    };
    const record = describe(open, host);
    const hasStopped = isStopped(deployment) && record.outcome === "abandoned";
    if (node === undefined || !(hasDeploymentEnded(record) || hasStopped)) return [];
    const isRoutine = labelDeployment(record).tone === "pass";
    const brief = abridgeDeployment(record);
    const [reason, headline] = [summarizeDeployment(record), headlineFailure(record)];
    return { atMs, node, reason, headline, brief, isRoutine, errorLine };
  });
}

function describe(deployment: Deployment, host: Host): DeploymentRecord {
  const { id, author: { atMs, user, token, comment }, source, commit, cause, rollbackEnd } =
    deployment;
  const { isRollback } = deployment;
  // While its client makes the final plan, a rollback counts as incomplete.
  const commitEnd = host.store.isLive(id) ? undefined : deployment.commitEnd;
  const state = findOutcome(deployment, host);
  const hasEnded = hasDeploymentEnded(state);
  const endedAtMs = rollbackEnd?.atMs ?? deployment.endedAtMs;
  return {
    id: shortenId(id),
    started_at: isoTime(atMs),
    ended_at: hasEnded && endedAtMs !== undefined ? isoTime(endedAtMs) : undefined,
    ...{
      user,
      token,
      signer: host.store.findSigner(deployment),
      source,
      commit,
      comment,
      ...state,
      cause,
    },
    failed_nodes: deployment.failing,
    error_line: deployment.errorLine,
    not_recovered: rollbackEnd?.failures,
    not_rolled_back: (rollbackEnd ?? commitEnd)?.lasting,
    ...isRollback && { rollback: true },
    ...commitEnd &&
      {
        shortfall: nameShortfall(commitEnd),
        failures: commitEnd.failures,
        left_out: commitEnd.leftOut,
      },
    schedules: listActive(deployment).map((step) => ({
      schedule: step.schedule,
      change: nameChange(step),
      state: findStepState(deployment, step, { host, hasEnded }),
      ...step.variables && { variables: step.variables },
    })),
  };
}

function nameShortfall({ result }: CommitEnd): DeploymentShortfall {
  if (result === "deployed") return "changes_stay";
  return result === "incomplete" ? "incomplete" : "failed";
}

function listActive({ steps }: Deployment): DeploymentStep[] {
  return steps.filter(({ isChanged, stages }) => isChanged || stages !== undefined);
}

function nameChange({ isChanged, from, to }: DeploymentStep): DeploymentScheduleRecord["change"] {
  if (!isChanged) return "unchanged";
  if (to === undefined) return "removed";
  return from === undefined ? "added" : "replaced";
}

function findStepState(
  deployment: Deployment,
  step: DeploymentStep,
  { host, hasEnded }: { readonly host: Host; readonly hasEnded: boolean },
): DeploymentScheduleRecord["state"] {
  const isWithdrawn = deployment.rolledBack.includes(step.schedule);
  if (isWithdrawn) return step.stages ? "rolled_back" : "skipped";
  if (isDeployed(deployment, step.schedule) && !awaitsFinalEntry(deployment, step, host)) {
    return "deployed";
  }
  if (step.stages) return "staged";
  return hasEnded ? "skipped" : "waiting";
}

async function readDiff(
  { schedule, oldKey, newKey }: DeploymentStep,
  host: Host,
  maxLines: number,
): Promise<string[] | undefined> {
  const [before, after] = [oldKey, newKey].map((key = "") =>
    decodeStoredVersion(host.versions.get(key))
  );
  if (after === undefined || (oldKey !== undefined && before === undefined)) return undefined;
  const folders = await compareFolders(
    listChangedFolders(before?.checks ?? [], after.checks),
    host,
  );
  const lines = listVersionChanges(schedule, before, after, folders);
  const more = lines.splice(maxLines).length;
  return [
    ...lines.map((line) => truncateUtf8(line, LINE_BYTES).text),
    ...more > 0 ? [` ${more} more lines`] : [],
  ];
}

/** By check: the changed paths of each folder, unless it is secret or has left the caches. */
async function compareFolders(
  folders: readonly ChangedFolder[],
  { artifacts, timers }: Host,
): Promise<Map<string, ComparedFile>> {
  const compared = new Map<string, ComparedFile>();
  if (artifacts === undefined) return compared;
  const late = new AbortController();
  const cancel = timers.after(LISTS_MS, () => late.abort());
  const read = async (list: string | undefined) =>
    list === undefined ? [] : [...decodeList(await artifacts.list({ list }, late.signal))];
  for (const { check, head, from, to } of folders.filter(({ isSecret }) => !isSecret)) {
    if (late.signal.aborted) break;
    const lists = await ignoreHostError(Promise.all([read(from), read(to)]));
    if (lists !== undefined) compared.set(check, { head, lines: compareLists(...lists) });
  }
  cancel();
  return compared;
}
