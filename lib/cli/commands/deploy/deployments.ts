/**
 * The command `deployments`: lists the last deployments, or shows one.
 * @module
 */
import { EXIT_CODE } from "../../../base/errors.ts";
import { andMore } from "../../../base/lists.ts";
import { printable } from "../../../base/printable.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
} from "../../../model/views/records/deployment_records.ts";
import { paint, type Style, table, type TextOptions } from "../../../model/views/text/table.ts";
import { ageText, lengthText, timeText } from "../../../model/views/text/times.ts";
import { describeVariableChange } from "../../../model/views/variable_changes.ts";
import { printOutput } from "../../output.ts";
import type { ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import {
  groupStagedMembers,
  labelDeployedSchedule,
  labelDeployment,
  listAftermath,
  nameDeployer,
  nameNotedMembers,
} from "../../../model/views/deployment_story.ts";

const COLUMNS = [
  { head: "ID", fixed: true },
  { head: "TIME", fixed: true },
  "BY",
  "SOURCE",
  { head: "OUTCOME", fixed: true },
  { head: "COMMENT; CAUSE", weight: 2 },
];
const STYLES: Readonly<Record<string, Style>> = {
  "pass": "green",
  "fail": "red",
  "warning": "yellow",
  "+": "green",
  "-": "red",
};

/** Returns the exit code. */
export async function deployments(context: ContextOf<"deployments">): Promise<number> {
  const { argument: id } = context.settings;
  const lines = await apiOf(context).deployments(id);
  const nowMs = context.clock.wallMs();
  printOutput(
    context,
    id === undefined
      ? {
        text: (options) => listText(lines, { ...options, nowMs }),
        document: { deployments: lines },
        lines,
      }
      : { text: (options) => detailText(lines[0]!, options), document: lines[0] },
  );
  return EXIT_CODE.ok;
}

function listText(
  all: readonly DeploymentRecord[],
  options: TextOptions & { readonly nowMs: number },
): string {
  if (all.length === 0) return 'there is no deployment yet: "gcheck deploy FILE" makes one\n';
  const rows = all.map((each) => {
    const { id, started_at: start, comment, cause, error_line: errorLine } = each;
    const { ending, ...state } = describeState(each, options);
    const startMs = Date.parse(start);
    const time = options.terminal ? `${ageText(options.nowMs - startMs)} ago` : timeText(startMs);
    const first = [id, time, nameAuthor(each), nameSource(each)];
    const changes = new Set(each.schedules.flatMap(describeVariables));
    const last = [comment, ...changes, errorLine, cause, ending].filter(Boolean).join("; ");
    return [...first.map((text) => ({ text: printable(text) })), state, { text: printable(last) }];
  });
  return table(COLUMNS, { ...options, rows });
}

function detailText(record: DeploymentRecord, options: TextOptions): string {
  const { color } = options;
  const state = describeState(record, options);
  const { id, log = [], comment, cause, started_at: start, ended_at: end } = record;
  const [started, ended] = [start, end].map((time) => time && timeText(Date.parse(time)));
  const fields = {
    source: nameSource(record),
    by: nameAuthor(record),
    comment,
    started,
    ended,
    duration: end && lengthText(Date.parse(end) - Date.parse(start)),
    ending: state.ending,
    cause,
    error: record.error_line,
  };
  const line = (text: string, style: Style = "plain") =>
    `${paint(printable(text), { style, color })}\n`;
  return [
    line(`deployment ${id}: ${state.text}`, state.style),
    ...Object.entries(fields).map(([name, value]) => value ? line(`  ${name}: ${value}`) : ""),
    ...log.map((text) => line(`  | ${text}`)),
    ...listAftermath(record).map((text) => line(`  ${text}`)),
    ...record.schedules.flatMap((each) => [
      line(
        `schedule ${each.schedule} (${each.change}): ${labelDeployedSchedule(record, each).label}`,
        "bold",
      ),
      ...describeVariables(each).map((text) => line(`  variable ${text}`)),
      ...describeStages(record, each, options).map((text) => line(`  ${text}`)),
      ...each.diff?.map((text) => line(`    ${text}`, STYLES[text[0] ?? ""])) ?? [],
    ]),
  ].join("");
}

function describeVariables({ variables = [] }: DeploymentScheduleRecord): string[] {
  return variables.map(describeVariableChange);
}

/** On a terminal, each stage also has the states of its members. */
function describeStages(
  record: DeploymentRecord,
  step: DeploymentScheduleRecord,
  { terminal }: TextOptions,
): string[] {
  return (step.stages ?? []).map((stage, index) => {
    const head = `stage ${index + 1}`;
    if (!terminal) return `${head}: ${nameNotedMembers(stage)}`;
    const groups = groupStagedMembers(record, step, index)
      .map(({ nodes, label }) => `${nodes.join(", ")} (${label})`);
    return `${head}: ${[...groups, ...andMore(stage.count - stage.nodes.length)].join(", ")}`;
  });
}

/** In a pipe, the state is the `outcome` of the JSON, and a label that says more becomes the `ending`. */
function describeState(
  record: DeploymentRecord,
  { terminal }: TextOptions,
): { text: string; style: Style; ending?: string } {
  const { label, tone } = labelDeployment(record);
  const text = terminal ? label : record.outcome;
  return { text, style: STYLES[tone] ?? "plain", ...text !== label && { ending: label } };
}

function nameAuthor(record: DeploymentRecord): string {
  const deployer = nameDeployer(record);
  return record.token ? `${deployer} (token ${record.token})` : deployer;
}

function nameSource({ source, commit }: DeploymentRecord): string {
  return commit ? `${source} @ ${commit}` : source;
}
