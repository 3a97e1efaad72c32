/**
 * What `apply` prints about managed files: warnings about two checks that manage one path, and the diffs
 * for `-diff`.
 * @module
 */
import { printable } from "../base/printable.ts";
import { quote } from "../base/quote.ts";
import { decodeText, diffLines } from "../base/text_difference.ts";
import { isPackedTemplate, unpackTemplate } from "../checks/templates/packed.ts";
import { keptInPrunedFolder, keptTwice, madeAndRemoved } from "../language/files/kept_twice.ts";
import { checkType } from "../checks/registry.ts";
import { INPUT } from "../checks/probes/command_input.ts";
import type { Check } from "../model/check.ts";
import { withoutMemberValues } from "../model/member_values.ts";
import type { Target } from "../model/target.ts";
import { isTargeted } from "../status/member_selection.ts";
import type { MemberInfo } from "../status/read_model.ts";
import { differenceBlock } from "../status/text/differences.ts";
import { listContents } from "../model/content.ts";

/** A diff with more changed lines than this is slow to compute, and too long to read. */
const CHANGED_LINES_MAX = 5_000;

/** A schedule as it will be after the change. */
interface NamedSchedule {
  readonly name: string;
  readonly target: Target;
  readonly checks: readonly Check[];
}

/** The checks of the other schedules that run on all members of a schedule's `target`. */
export function listCoveringChecks(
  { name, target }: { readonly name: string; readonly target: Target | undefined },
  schedules: readonly NamedSchedule[],
  members: readonly MemberInfo[],
): Check[] {
  const own = members.filter((member) => target !== undefined && isTargeted(member, target));
  return schedules
    .filter((other) =>
      other.name !== name && own.every((member) => isTargeted(member, other.target))
    )
    .flatMap(({ checks }) => checks);
}

/** A warning for each path that two schedules manage on the same member. */
export function sharedPathWarnings(
  schedules: readonly NamedSchedule[],
  members: readonly MemberInfo[],
): string[] {
  const all = schedules.flatMap((schedule) =>
    schedule.checks.map((check) => ({ schedule, check }))
  );
  const overlap = ({ target: one }: NamedSchedule, { target: other }: NamedSchedule) =>
    JSON.stringify(one) === JSON.stringify(other) ||
    members.some((member) => isTargeted(member, one) && isTargeted(member, other));
  const shown = (path: string) => quote(withoutMemberValues(path));
  const nameOf = ({ schedule, check }: typeof all[number]) => `${schedule.name}/${check.name}`;
  // Two checks of one schedule are skipped here: the check file loader warns of those, and a folder check
  // does not delete the files of another check in its schedule.
  const meet = (a: typeof all[number], b: typeof all[number]) =>
    a.schedule !== b.schedule && overlap(a.schedule, b.schedule);
  return [
    ...keptTwice(all, meet).map(({ path, first, second }) =>
      `the checks ${nameOf(first)} and ${nameOf(second)} both manage ${shown(path)} on the same ` +
      "members, and may overwrite each other's changes: remove one"
    ),
    ...madeAndRemoved(all, meet).map(({ subject, first, second }) =>
      `the check ${nameOf(first)} creates ${printable(subject)} and ${
        nameOf(second)
      } removes it on the ` +
      "same members, so each may revert the other's change: remove one"
    ),
    ...keptInPrunedFolder(all, meet).map(({ path, first, second }) =>
      `the check ${nameOf(second)} manages ${shown(path)} in the folder of ${
        nameOf(first)
      }, which ` +
      "deletes the files that are not in its source: exclude that path there, or put both into one schedule"
    ),
  ];
}

/** Whether a check has the content of one file. */
export function hasFileContent({ type, fields }: Check): boolean {
  return checkType(type)?.source === "file" && "path" in fields;
}

/** The changed lines of each file of `file_equals`, from one version of a schedule to the next. */
export function fileDifferences(
  before: readonly Check[] = [],
  after: readonly Check[] = [],
  color = false,
): string {
  return after.filter(hasFileContent).map((check) => {
    const old = before.find(({ name, type }) => name === check.name && type === check.type);
    if (JSON.stringify(old?.fields.content) === JSON.stringify(check.fields.content)) return "";
    const path = withoutMemberValues(String(check.fields.path));
    const head = printable(`file ${path} of check ${check.name}:`);
    if (check.fields.secret || old?.fields.secret) return `${head} it is secret\n`;
    if (listContents([check, ...old ? [old] : []]).length > 0) {
      return `${head} it is large\n`;
    }
    const [from, to] = [old === undefined ? "" : textOf(old), textOf(check)];
    if (from === undefined || to === undefined) return `${head} it is not text\n`;
    const lines = diffLines(from, to, CHANGED_LINES_MAX);
    if (lines.filter((line) => /^[+-]/.test(line)).length > CHANGED_LINES_MAX) {
      return `${head} over ${CHANGED_LINES_MAX} lines differ\n`;
    }
    return differenceBlock(head, lines, color);
  }).join("");
}

function textOf({ fields: { content = "" } }: Check): string | undefined {
  if (typeof content === "string") return content;
  if (isPackedTemplate(content)) {
    const { text, variables } = unpackTemplate(content);
    const values = variables.flatMap(({ values }) => Object.entries(values));
    // A changed variable also changes the rendered file, so the variables are part of the diff.
    return text +
      values.map(([name, value]) => `vars.${name} = ${JSON.stringify(value)}\n`).join("");
  }
  const bytes = INPUT.read(content);
  return bytes instanceof Uint8Array ? decodeText(bytes) : undefined;
}
