/**
 * The words for the state of a deployment. `deploy`, `deployments`, notifications and the web UI all use them.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { truncateUtf8, utf8Length } from "../../base/utf8.ts";
import type {
  DeploymentEnding,
  DeploymentRecord,
  DeploymentRemarkRecord,
  DeploymentScheduleRecord,
  DeploymentShortfall,
  DeploymentStageRecord,
} from "./records/deployment_records.ts";
import { plural } from "./text/counts.ts";

/** How long a failed deployment is news, unless a later one has changed its schedules. */
const NEWS_MS = 24 * 3_600_000;
/** Maximum length of an abridged summary. The notification log stores no longer reason. */
const BRIEF_BYTES = 120;
/** Maximum length of the name of a file in a headline. */
const FILE_NAME_BYTES = 40;

/** A state in a few words. */
export interface DeploymentLabel {
  readonly label: string;
  readonly tone: "busy" | "pass" | "warning" | "fail" | "skipped";
}

type State = DeploymentRecord["outcome"] | DeploymentEnding | DeploymentScheduleRecord["state"];

const LABELS: Readonly<Record<State, DeploymentLabel>> = {
  running: { label: "running", tone: "busy" },
  abandoned: { label: "abandoned", tone: "warning" },
  continued: { label: "continued", tone: "skipped" },
  deployed: { label: "deployed", tone: "pass" },
  aborted: { label: "aborted", tone: "fail" },
  rolling_back: { label: "rolling back", tone: "busy" },
  recovered: { label: "rolled back, recovered", tone: "warning" },
  changes_stay: { label: "rolled back, changes stay", tone: "warning" },
  not_recovered: { label: "rolled back, not recovered", tone: "fail" },
  replaced: { label: "replaced", tone: "skipped" },
  interrupted: { label: "interrupted", tone: "skipped" },
  waiting: { label: "waiting", tone: "skipped" },
  skipped: { label: "skipped", tone: "skipped" },
  staged: { label: "staged", tone: "busy" },
  rolled_back: { label: "rolled back", tone: "warning" },
};

const SHORTFALLS: Readonly<Record<DeploymentShortfall, DeploymentLabel>> = {
  failed: { label: "failed (its changes are deployed)", tone: "fail" },
  incomplete: { label: "deployed (incomplete)", tone: "warning" },
  changes_stay: { label: "deployed (some changes stay)", tone: "warning" },
};

const FAILED_UNCHANGED: DeploymentLabel = { label: "failed (no schedule changed)", tone: "fail" };

/** For an aborted `gcheck rollback`, "rolled back" would read as a success. */
const FAILED_ROLLBACKS: Readonly<Partial<Record<State, string>>> = {
  rolling_back: "rollback failed, being undone",
  recovered: "rollback failed",
  changes_stay: "rollback failed, partly applied",
  not_recovered: "rollback failed, not recovered",
};

/** The state of a deployment. */
export function labelDeployment(
  record:
    & Pick<DeploymentRecord, "outcome" | "ending" | "shortfall" | "rollback" | "cause">
    & Partial<Pick<DeploymentRecord, "schedules">>,
): DeploymentLabel {
  const { outcome, ending, shortfall, rollback, schedules } = record;
  if (outcome === "deployed" && shortfall) {
    const isUnchanged = schedules?.every(({ change }) => change === "unchanged");
    return shortfall === "failed" && isUnchanged ? FAILED_UNCHANGED : SHORTFALLS[shortfall];
  }
  const state = ending ?? outcome;
  if (state === "abandoned" && record.cause !== undefined) {
    return { label: "stopped", tone: "fail" };
  }
  const label = rollback ? FAILED_ROLLBACKS[state] : undefined;
  return label ? { label, tone: "fail" } : LABELS[state];
}

/** What an aborted `gcheck rollback` means for a schedule. */
export function describeFailedRollback(schedule: string): string {
  return `schedule ${schedule} still has the version that the rollback was to replace`;
}

/** The state of one of its schedules. */
export function labelDeployedSchedule(
  record: DeploymentRecord,
  { state }: DeploymentScheduleRecord,
): DeploymentLabel {
  if (record.rollback && state === "rolled_back") return { label: "rollback failed", tone: "fail" };
  const isLeft = state === "staged" && record.outcome !== "running" && record.outcome !== "aborted";
  const isReturning = state === "rolled_back" && record.ending === "rolling_back";
  return isLeft || isReturning ? labelDeployment(record) : LABELS[state];
}

/** The named members of one stage of a schedule, grouped by their state. */
export function groupStagedMembers(
  record: DeploymentRecord,
  step: DeploymentScheduleRecord,
  stageIndex: number,
): (DeploymentLabel & { readonly nodes: readonly string[] })[] {
  const stages = step.stages!;
  const isNamed = (remarks: readonly DeploymentRemarkRecord[] = [], node: string) =>
    remarks.some(({ schedule, nodes }) => schedule === step.schedule && nodes.includes(node));
  const labelMember = (node: string): DeploymentLabel => {
    const whole = labelDeployedSchedule(record, step);
    if (isNamed(record.not_recovered, node)) return { label: "not recovered", tone: "fail" };
    if (isNamed(record.failures, node)) return { label: "failed", tone: "fail" };
    if (isNamed(record.left_out, node)) return { label: "left out", tone: "warning" };
    // The record does not say in which schedule a member has failed. It was the last one to begin.
    if (isLastStep(record, step) && record.failed_nodes?.includes(node)) {
      const label = step.state === "rolled_back" ? `failed, ${whole.label}` : "failed";
      return { label: record.rollback ? "failed" : label, tone: "fail" };
    }
    if (step.state !== "staged") return whole;
    const isCurrent = stages[stageIndex] === findRunningStage(record, step);
    return { label: isCurrent ? "in progress" : "changed", tone: isCurrent ? "busy" : "pass" };
  };
  const groups = Map.groupBy(stages[stageIndex]!.nodes, (node) => labelMember(node).label);
  return Array.from(groups.values(), (nodes) => ({ ...labelMember(nodes[0]!), nodes }));
}

/** The stage of a schedule that is in progress, if one is. */
export function findRunningStage(
  record: DeploymentRecord,
  step: DeploymentScheduleRecord,
): DeploymentStageRecord | undefined {
  const isRunning = record.outcome === "running" && step.state === "staged";
  return isRunning && isLastStep(record, step) ? step.stages?.at(-1) : undefined;
}

/** Whether a schedule is the last one whose stages have begun. */
function isLastStep({ schedules }: DeploymentRecord, step: DeploymentScheduleRecord): boolean {
  return schedules.findLast((each) => each.stages?.length) === step;
}

/** How far the stages of a schedule have come: `1 of 6 members changed, 2 in progress`. Undefined if it has none. */
export function describeReach(
  record: DeploymentRecord,
  step: DeploymentScheduleRecord,
): string | undefined {
  const { stages = [], targeted } = step;
  const count = stages.reduce((sum, stage) => sum + stage.count, 0);
  if (count === 0) return undefined;
  const running = findRunningStage(record, step)?.count ?? 0;
  const changed = targeted === undefined
    ? plural(count - running, "member")
    : `${count - running} of ${plural(Math.max(count, targeted), "member")}`;
  return running > 0 ? `${changed} changed, ${running} in progress` : `${changed} changed`;
}

/** Whether a deployment will stay as it is, and has left nothing to finish. */
export function hasDeploymentEnded(
  { outcome, ending }: Pick<DeploymentRecord, "outcome" | "ending">,
): boolean {
  return !["running", "abandoned", "rolling_back"].includes(ending ?? outcome);
}

/** What a deployment has left on the members, one line for each finding. */
export function listAftermath(record: DeploymentRecord): string[] {
  const { outcome, ending, not_recovered = [], not_rolled_back = [], schedules } = record;
  if (outcome === "abandoned" && ending === undefined) {
    if (record.cause !== undefined) {
      return [
        "the members that it has fixed keep its version: remove the cause, and repeat the command",
      ];
    }
    return ["its client is gone, and not all members get its changes: repeat the command"];
  }
  const kept = schedules.filter(isInPlace);
  const names = outcome === "aborted" ? kept.map(({ schedule }) => schedule) : [];
  const { rollback, failures = [], left_out = [] } = record;
  const isFailedRollback = rollback && outcome === "aborted";
  const unchanged = isFailedRollback ? schedules.filter((each) => !kept.includes(each)) : [];
  return [
    ...unchanged.map(({ schedule }) => describeFailedRollback(schedule)),
    ...failures.map((each) => `failed on ${describeRemark(each)}`),
    ...left_out.map((each) => `left out ${describeRemark(each)}`),
    ...not_recovered.map((each) => `not recovered on ${describeRemark(each)}`),
    ...not_rolled_back.map((each) => `not rolled back on ${describeRemark(each)}`),
    ...names.length > 0 ? [`these schedules stay deployed: ${names.join(", ")}`] : [],
  ];
}

/** The local user and the key that has signed: `deploy (key ci)`. Several people may share that user. */
export function nameDeployer({ user, signer }: Pick<DeploymentRecord, "user" | "signer">): string {
  if (signer === undefined) return user ?? "";
  return user === undefined ? `key ${signer}` : `${user} (key ${signer})`;
}

/** An ended deployment in one line. Its state comes first, since a receiver may cut the line. */
export function summarizeDeployment(record: DeploymentRecord): string {
  const { id, source, comment, cause, outcome, shortfall } = record;
  const deployer = nameDeployer(record);
  const subject = deployer ? `${source} by ${deployer}` : source;
  const names = comment ? `${id}, ${comment}` : id;
  const { label } = labelDeployment(record);
  const head = outcome === "deployed"
    ? `${subject} ${shortfall === "failed" ? "has" : "is"} ${label}`
    : `${subject} failed (${label}): ${cause}`;
  return `${[head, ...listAftermath(record)].join("; ")} (${names})`;
}

/** The first words of the notification of a failed deployment; undefined for any other. */
export function headlineFailure(record: DeploymentRecord): string | undefined {
  const { outcome, shortfall, rollback, source } = record;
  if (outcome === "deployed" && shortfall !== "failed") return undefined;
  if (rollback) return "Rollback failed";
  // A phone shows only the start of a message, so the folders of the file must not come first.
  return `Deploy of ${truncateUtf8(source.split("/").at(-1)!, FILE_NAME_BYTES).text} failed`;
}

/**
 * The part of a summary that every shortened form keeps:
 * `deployment 4f2k9qa: rolled back, changes stay; not rolled back: app/migrate and 2 more`.
 */
export function abridgeDeployment(record: DeploymentRecord): string {
  const { id, outcome, schedules, not_rolled_back = [] } = record;
  const head = `deployment ${id}: ${labelDeployment(record).label}`;
  const checks = not_rolled_back.map(({ schedule, check }) =>
    check === undefined ? schedule : `${schedule}/${check}`
  );
  const kept = outcome === "aborted" ? schedules.filter(isInPlace) : [];
  const names = [...new Set([...checks, ...kept.map(({ schedule }) => schedule)])];
  if (names.length === 0) return head;
  const render = (shown: readonly string[]) =>
    `${head}; not rolled back: ${listSome(shown, shown.length, { total: names.length })}`;
  for (let count = names.length; count > 0; count--) {
    const text = render(names.slice(0, count));
    if (utf8Length(text) <= BRIEF_BYTES) return text;
  }
  const roomBytes = BRIEF_BYTES - utf8Length(render(["…"]));
  return render([`${truncateUtf8(names[0]!, roomBytes).text}…`]);
}

/** The deployments that are unfinished, or have failed lately. `all` has the newest first. */
export function selectNoteworthy(
  all: readonly DeploymentRecord[],
  nowMs: number,
): DeploymentRecord[] {
  const changedLater = new Set<string>();
  return all.filter((record) => {
    const { outcome, schedules, started_at, ended_at = started_at } = record;
    const reached = schedules.filter(({ state }) => state !== "skipped").map((it) => it.schedule);
    const isLatest = reached.some((name) => !changedLater.has(name));
    for (const name of reached) changedLater.add(name);
    const isRecent = nowMs - Date.parse(ended_at) < NEWS_MS;
    const hasFailed = outcome === "aborted" || record.shortfall === "failed";
    return !hasDeploymentEnded(record) || (hasFailed && isLatest && isRecent);
  });
}

/** The members of a stage or a remark: `web-1, web-2 and 3 more`. */
export function nameNotedMembers({ count, nodes }: DeploymentStageRecord): string {
  return listSome(nodes, nodes.length, { total: count });
}

function isInPlace({ state }: DeploymentScheduleRecord): boolean {
  return state === "deployed" || state === "staged";
}

function describeRemark(remark: DeploymentRemarkRecord): string {
  const { schedule, check, reason } = remark;
  const subject = check === undefined ? `schedule ${schedule}` : `check ${schedule}/${check}`;
  return [nameNotedMembers(remark), subject, reason].filter(Boolean).join(": ");
}
