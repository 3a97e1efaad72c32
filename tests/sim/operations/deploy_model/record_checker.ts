/**
 * A part of guarantee 6: `gcheck deployments` agrees with the hosts and with the commands at the end of a round.
 * @module
 */
import type { DeploymentRecord } from "../../../../lib/model/views/records/deployment_records.ts";
import type { Violation } from "./checker.ts";
import { mayDiffer } from "./end_checker.ts";
import { includes, NEW_NAME, type Source } from "./fleet.ts";
import { findApply } from "./queries.ts";
import { TALLY } from "./tally.ts";
import { type Command, describeState, type Trace } from "./trace.ts";

/** Judges the records of the deployments of a round. */
export function* checkRecords(trace: Trace): Generator<Violation> {
  for (const detail of listErrors(trace)) {
    yield { guarantee: 6, rule: "the record is wrong", detail };
  }
  for (const { line, remains } of trace.commands.filter((it) => it.remains)) {
    TALLY.note("6 an ending leaves nothing open");
    if (remains!.length === 0) continue;
    yield { guarantee: 6, rule: "an ending leaves something", detail: `${line}: ${remains}` };
  }
}

/** Whether a command has committed or rolled back a deployment, be it its own or that of another client. */
export function hasEndedDeployment({ line, record, end }: Command): boolean {
  if (![0, 1, 3].includes(end!.code!) || line.startsWith("apply") || record?.stopped) return false;
  return end!.code === 0 || line.startsWith("schedule rollback") || !!record?.deployment;
}

/** Whether a deployment has not ended. */
export function isUnfinished({ outcome, ending }: DeploymentRecord): boolean {
  return ["running", "abandoned", "rolling_back"].includes(ending ?? outcome);
}

function* listErrors(trace: Trace): Generator<string> {
  const { records, hasStages, commands, after, job } = trace;
  for (const { id, outcome } of records!.filter(isUnfinished)) {
    if (outcome !== "abandoned" || !hasStages) yield `${id} never ends`;
  }
  // After `apply`, the hosts have what no deployment has sent.
  if (records!.length === 0 || findApply(trace)) return;
  for (const state of after!.services.filter((it) => !mayDiffer(trace, after!, it))) {
    const source = findRecorded(trace, state.schedule);
    if (source && !includes(state.files, source[state.schedule])) yield describeState(state);
  }
  if (job !== (findRecorded(trace, "backup")?.backup.script ?? job)) yield `the job has ${job}`;
  const last = commands.at(-1)!;
  const record = records!.find(({ id }) => id === last.record?.deployment);
  if (record) yield* compareEndings(last, record);
}

/** The files of the newest deployment that says `deployed`, or else the old ones. Undefined if none has sent any. */
function findRecorded(
  { records, commands, old, cancelled, finished }: Trace,
  schedule: string,
): Source | undefined {
  const names = schedule === "keys" ? [NEW_NAME, schedule] : [schedule];
  const says = (state: string) => (record: DeploymentRecord) =>
    record.schedules.some((each) => names.includes(each.schedule) && each.state === state);
  const deployed = records!.find(says("deployed"));
  // A stage that is newer than the last rollback may have stayed.
  const isStaged = cancelled && says("staged")(records![0]!);
  if (!deployed) return records!.some(says("rolled_back")) && !isStaged ? old : undefined;
  // What one that has failed before its cancellation has kept is part of `old`.
  if (deployed.user === "eve") return finished?.includes(deployed.id) ? old : cancelled;
  // Only the first command can end without a result.
  const command = commands.find(({ record }) => record?.deployment === deployed.id) ?? commands[0];
  return command!.source;
}

function* compareEndings({ record: own }: Command, record: DeploymentRecord): Generator<string> {
  TALLY.note("6 the record agrees with the command");
  const { outcome, ending, shortfall } = record;
  const { result, schedules } = own!;
  if (result === "deployed" && outcome !== "deployed") yield `it says ${outcome} after exit code 0`;
  if (result !== "deployed" && outcome === "deployed" && !shortfall) {
    yield `it omits that it is ${result}`;
  }
  if (!schedules.some((it) => it.result === "rolled_back")) return;
  if (own!.stopped) {
    const isUnrecovered = schedules.some((it) => it.rollback_failures?.length);
    if (record.cause === undefined) yield "it omits that it has stopped";
    if (isUnrecovered !== !!record.not_recovered?.length) yield "it differs in what has recovered";
    return;
  }
  if (ending === undefined) yield "its rollback has no end";
  if (schedules.some((it) => it.rollback_failures?.length) !== (ending === "not_recovered")) {
    yield `it says ${ending}, unlike the command`;
  }
  if (ending === "recovered" && schedules.some((it) => it.not_rolled_back?.length)) {
    yield "it omits what stays";
  }
}
