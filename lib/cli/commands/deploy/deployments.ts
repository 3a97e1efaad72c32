/**
 * The command `deployments`: lists the last deployments, or shows one.
 * @module
 */
import { EXIT_STATUS } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import type {
  DeploymentRecord,
  DeploymentScheduleRecord,
} from "../../../status/records/deployment_records.ts";
import { paint, type Style, table, type TextOptions } from "../../../status/text/table.ts";
import { timeText } from "../../../status/text/times.ts";
import { printOutput } from "../../output.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

const COLUMNS = [{ head: "ID", fixed: true }, { head: "TIME", fixed: true }, "BY", "SOURCE", {
  head: "OUTCOME",
  fixed: true,
}, { head: "COMMENT; CAUSE", weight: 2 }];
const STYLES: Readonly<Record<string, Style>> = {
  "deployed": "green",
  "aborted": "red",
  "abandoned": "yellow",
  "+": "green",
  "-": "red",
};

/** Returns the exit code. */
export async function deployments(context: CommandContext): Promise<number> {
  const { argument: id } = context.settings;
  const lines = await apiOf(context).deployments(id);
  printOutput(
    context,
    id === undefined
      ? { text: (options) => listText(lines, options), document: { deployments: lines }, lines }
      : { text: (options) => detailText(lines[0]!, options), document: lines[0] },
  );
  return EXIT_STATUS.ok;
}

function listText(all: readonly DeploymentRecord[], options: TextOptions): string {
  if (all.length === 0) return 'there is no deployment yet: "gcheck deploy FILE" makes one\n';
  const rows = all.map((each) => [
    ...[each.id, timeText(Date.parse(each.started_at)), nameAuthor(each), nameSource(each)].map((
      text,
    ) => ({ text: printable(text) })),
    { text: each.outcome, style: STYLES[each.outcome] ?? "plain" },
    { text: printable([each.comment, each.cause].filter(Boolean).join("; ")) },
  ]);
  return table(COLUMNS, { ...options, rows });
}

function detailText(record: DeploymentRecord, { color }: TextOptions): string {
  const { id, outcome, comment, cause, started_at: start, ended_at: end } = record;
  const [started, ended] = [start, end].map((time) => time && timeText(Date.parse(time)));
  const fields = {
    source: nameSource(record),
    by: nameAuthor(record),
    comment,
    started,
    ended,
    cause,
  };
  const line = (text: string, style: Style = "plain") =>
    `${paint(printable(text), { style, color })}\n`;
  return [
    line(`deployment ${id}: ${outcome}`, STYLES[outcome]),
    ...Object.entries(fields).map(([name, value]) => value ? line(`  ${name}: ${value}`) : ""),
    ...record.schedules.flatMap((each) => [
      line(`schedule ${each.schedule} (${each.change}): ${each.state.replace("_", " ")}`, "bold"),
      ...describeStages(each).map((text) => line(`  ${text}`)),
      ...each.diff?.map((text) => line(`    ${text}`, STYLES[text[0] ?? ""])) ?? [],
    ]),
  ].join("");
}

function describeStages({ stages = [] }: DeploymentScheduleRecord): string[] {
  return stages.map(({ count, nodes }, index) =>
    `stage ${index + 1}: ${nodes.join(", ")}${
      count > nodes.length ? ` and ${count - nodes.length} more` : ""
    }`
  );
}

function nameAuthor({ user = "", token }: DeploymentRecord): string {
  return token ? `${user} (token ${token})` : user;
}

function nameSource({ source, commit }: DeploymentRecord): string {
  return commit ? `${source} @ ${commit}` : source;
}
