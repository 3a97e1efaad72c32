/**
 * Describes deployments for `gcheck deployments`, the web UI and notifications.
 * @module
 */
import { truncateUtf8 } from "../base/utf8.ts";
import { listVersionChanges } from "../schedules/file_difference.ts";
import { REPAIR_NEWS_MS } from "../status/fleet_model.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
} from "../status/records/deployment_records.ts";
import type { DeploymentEnd } from "../status/schedule_model.ts";
import { isoTime } from "../status/text/times.ts";
import { findById } from "./lineage.ts";
import type { DeploymentHost } from "./member/host.ts";
import { type Deployment, type DeploymentStep, isDeployed, shortenId } from "./record.ts";
import { RECENT } from "./store.ts";
import { decodeStoredVersion } from "./versions.ts";

/** The schedules of a deployment share this many lines of diffs. */
const DIFF_LINES = 2_000;
const LINE_BYTES = 300;

type Host = Pick<DeploymentHost, "store" | "versions" | "clock">;

/** The last deployments, or the one with this id and its details. Raises `UsageError`. */
export function listHistory(host: Host, id: string | undefined): DeploymentRecord[] {
  const all = host.store.all();
  if (id === undefined) return all.slice(0, RECENT).map((each) => describe(each, host));
  const deployment = findById(all, id);
  const [summary, steps] = [describe(deployment, host), listActive(deployment)];
  const schedules = summary.schedules.map((each, index) => {
    const diff = readDiff(steps[index]!, host, Math.floor(DIFF_LINES / steps.length));
    return { ...each, stages: steps[index]!.stages ?? [], ...diff && { diff } };
  });
  return [{ ...summary, schedules }];
}

/** The deployments that have ended lately, and had reached a member. */
export function listEnds({ store, clock }: Host): DeploymentEnd[] {
  return store.all().flatMap((deployment) => {
    const { id, source, author: { user, comment }, endedAtMs: atMs = 0, state, cause, steps } =
      deployment;
    if (clock.wallMs() - atMs > REPAIR_NEWS_MS) return [];
    const [node] = steps.flatMap(({ stages }) => stages?.[0]?.nodes ?? []);
    const reason = `${source}${user ? ` by ${user}` : ""} ` +
      (state === "committed" ? "is deployed" : `is being rolled back: ${cause}`) +
      ` (${[shortenId(id), comment].filter(Boolean).join(", ")})`;
    return node === undefined ? [] : { atMs, node, reason };
  });
}

function describe(deployment: Deployment, { store }: Host): DeploymentRecord {
  const { id, author: { atMs, user, token, comment }, source, commit, cause, endedAtMs } =
    deployment;
  const outcomes = {
    running: store.isLive(id) ? "running" : "abandoned",
    committed: "deployed",
    aborted: "aborted",
    continued: "continued",
  } as const;
  return {
    id: shortenId(id),
    started_at: isoTime(atMs),
    ended_at: endedAtMs === undefined ? undefined : isoTime(endedAtMs),
    ...{ user, token, source, commit, comment, outcome: outcomes[deployment.state], cause },
    schedules: listActive(deployment).map((step) => describeStep(deployment, step)),
  };
}

function listActive({ steps }: Deployment): DeploymentStep[] {
  return steps.filter(({ isChanged, stages }) => isChanged || stages !== undefined);
}

function describeStep(
  deployment: Deployment,
  { schedule, from, to, isChanged, stages }: DeploymentStep,
): DeploymentScheduleRecord {
  const change = !isChanged ? "unchanged" : !to ? "removed" : from ? "replaced" : "added";
  if (isDeployed(deployment, schedule)) return { schedule, change, state: "deployed" };
  if (!stages) {
    return { schedule, change, state: deployment.state === "running" ? "waiting" : "skipped" };
  }
  return { schedule, change, state: deployment.state === "aborted" ? "rolled_back" : "staged" };
}

function readDiff(
  { oldKey, newKey }: DeploymentStep,
  { versions }: Host,
  maxLines: number,
): string[] | undefined {
  const [before, after] = [oldKey, newKey].map((key = "") =>
    decodeStoredVersion(versions.get(key))
  );
  if (after === undefined || oldKey !== undefined && before === undefined) return undefined;
  const lines = listVersionChanges(before, after);
  const more = lines.splice(maxLines).length;
  return [
    ...lines.map((line) => truncateUtf8(line, LINE_BYTES).text),
    ...more > 0 ? [` ${more} more lines`] : [],
  ];
}
