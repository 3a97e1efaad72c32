/**
 * Compares the files in two versions of a schedule, without asking a member.
 * @module
 */
import { decodeText, diffLines } from "../../base/text_difference.ts";
import { INPUT } from "../../checks/probes/command_input.ts";
import { COMMON_FIELDS } from "../../checks/fields/fields.ts";
import { checkType } from "../../checks/registry.ts";
import { findRepair } from "../../checks/repairs/traits.ts";
import { namesSecret } from "../../checks/secrets/named.ts";
import { isPackedTemplate, unpackTemplate } from "../../checks/templates/packed.ts";
import type { Check } from "../../model/check.ts";
import { listArtifacts } from "../../model/artifact.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import { looksConfidential } from "../../model/confidential_files.ts";
import { listDefaultFlags } from "./default_flags.ts";
import type { Definition } from "./definition.ts";
import { type DefinitionChange, diffDefinitions, writtenValue } from "./difference.ts";

/** A diff with more changed lines than this is slow to compute, and too long to read. */
const CHANGED_LINES_MAX = 5_000;

/** One changed file. Without `lines`, the heading says why there are none. */
export interface ComparedFile {
  readonly head: string;
  readonly lines?: readonly string[];
}

/** Whether a check has the content of one file. */
export function hasFileContent({ type, fields }: Check): boolean {
  return checkType(type)?.source === "file" && "path" in fields;
}

/** The changed lines of each file of `file_equals`. `isHidden` withholds those of further checks. */
export function compareFiles(
  before: readonly Check[],
  after: readonly Check[],
  isHidden: (check: Check) => boolean = () => false,
): ComparedFile[] {
  const olds = new Map(before.map((check) => [`${check.type} ${check.name}`, check]));
  return after.filter(hasFileContent).flatMap((check) => {
    const old = olds.get(`${check.type} ${check.name}`);
    if (JSON.stringify(old?.fields.content) === JSON.stringify(check.fields.content)) return [];
    const both = [check, ...old ? [old] : []];
    const head = `file ${withoutMemberValues(String(check.fields.path))} of check ${check.name}:`;
    if (both.some(({ fields }) => fields.secret)) return { head: `${head} it is secret` };
    if (listArtifacts(both).length > 0) return { head: `${head} it is large` };
    if (both.some(isHidden)) return { head: `${head} it is confidential` };
    const from = old === undefined ? "" : readFileText(old);
    const to = readFileText(check);
    if (from === undefined || to === undefined) return { head: `${head} it is not text` };
    const lines = diffLines(from, to, CHANGED_LINES_MAX);
    const isLong = lines.filter((line) => /^[+-]/.test(line)).length > CHANGED_LINES_MAX;
    return isLong ? { head: `${head} over ${CHANGED_LINES_MAX} lines differ` } : { head, lines };
  });
}

/**
 * All changes of a schedule as the lines of one diff, the files first, for a reader who may not have its files. `folders` has the
 * changed paths of those folders whose lists are known, by check.
 */
export function listVersionChanges(
  schedule: string,
  before: Definition | undefined,
  after: Definition,
  folders: ReadonlyMap<string, ComparedFile> = new Map(),
): string[] {
  const files = new Set<string | undefined>(
    [...after.checks.filter(hasFileContent).map((it) => it.name), ...folders.keys()],
  );
  const fields = diffDefinitions(before, after)
    .filter(({ check, name }) => name !== "content" || !files.has(check));
  const written = fields.filter((change) => isWritten(change, schedule, before, after));
  const byCheck = Map.groupBy(written, ({ check }) => check);
  const compared = compareFiles(before?.checks ?? [], after.checks, isConfidential);
  return [
    ...[...compared, ...folders.values()].flatMap(({ head, lines = [] }) => [` ${head}`, ...lines]),
    ...Array.from(byCheck).flatMap(([check, changes]) => {
      const lines = changes.map((it) => withArtifacts(it, before, after)).flatMap(describeField);
      const head = check === undefined ? " settings:" : ` check ${check}:`;
      return lines.length === 0 ? [] : [head, ...lines];
    }),
  ];
}

/** False for a default value that only comes or goes with its schedule, its check or another value. */
function isWritten(
  { check, name, before, after }: DefinitionChange,
  schedule: string,
  oldVersion: Definition | undefined,
  newVersion: Definition,
): boolean {
  if (before !== undefined && after !== undefined) return true;
  const version = after === undefined ? oldVersion! : newVersion;
  if (check === undefined) return !listDefaultFlags(schedule, version).has(name);
  if (name !== "action_timeout" && name !== "recheck") return true;
  const owner = version.checks.find((each) => each.name === check)!;
  const byDefault = findRepair(owner)?.defaults?.[name] ?? COMMON_FIELDS[name].default;
  return (before ?? after) !== byDefault;
}

/** Identifies a folder or a package in place of its hidden content. */
function withArtifacts(
  change: DefinitionChange,
  before: Definition | undefined,
  after: Definition,
): DefinitionChange {
  if (change.name !== "content") return change;
  const describe = (definition: Definition | undefined) => {
    const check = definition?.checks.find(({ name }) => name === change.check);
    if (check === undefined || check.fields.secret) return undefined;
    const [artifact] = listArtifacts([check]);
    return artifact && `artifact ${artifact.list.slice(0, 8)}, ${artifact.size} bytes`;
  };
  return {
    ...change,
    before: describe(before) ?? change.before,
    after: describe(after) ?? change.after,
  };
}

function describeField({ name, ...values }: DefinitionChange): string[] {
  const field = `  ${name}`;
  const before = writtenValue(name, values.before);
  const after = writtenValue(name, values.after);
  if (before !== undefined && before === after) return [` ${field}: changed, but confidential`];
  return [
    ...before === undefined ? [] : [`-${field}: ${before}`],
    ...after === undefined ? [] : [`+${field}: ${after}`],
  ];
}

function isConfidential(check: Check): boolean {
  return namesSecret([check]) ||
    looksConfidential(readFileText(check) ?? "", check.fields.mode?.toString());
}

/** The text that a check with `hasFileContent` writes, or its template. Undefined for binary and large files. */
export function readFileText({ fields: { content = "" } }: Check): string | undefined {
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
