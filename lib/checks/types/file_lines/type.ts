/**
 * Check type `file_lines`: manages some lines of a file, and leaves the others alone.
 *
 * The probe reads the file. `edit` then applies the items of `lines`, here called _rules_, to that text in
 * memory. `judge` fails the check if this changes any line, and `plan` writes the edited text. If the rules
 * cannot be applied safely, as to a block without an end, `edit` returns an _obstacle_ and nothing is written.
 * @module
 */
import { Buffer } from "node:buffer";
import { HostError } from "../../../base/errors.ts";
import { decodeLatin1 } from "../../../base/latin1.ts";
import type { FileStatus } from "../../../runtime/host.ts";
import { type CheckType, optional, required, withDefault } from "../../check_type.ts";
import { matchLines } from "../../probes/text/line_matches.ts";
import { ACCOUNT, FILE_MODE } from "../../fields/file_kinds.ts";
import { BOOLEAN, PATH } from "../../fields/kinds.ts";
import { outcomeOf } from "../../matching/observed.ts";
import { withBroadMatch } from "../../outcomes.ts";
import { sha256Of } from "../../probes/command_input.ts";
import { smallFile } from "../../probes/small_file.ts";
import { defineRepairedType } from "../../repairs/define.ts";
import { RepairRefusal } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";
import { defaultLine, managedAt, OWES_AFTER_CHANGE } from "../../repairs/wanted.ts";
import {
  compareAccounts,
  describeAttributes,
  findLinkEnd,
  type OtherAccounts,
} from "../../repairs/whole_file.ts";
import { VALIDATE_COMMAND } from "../../repairs/validation.ts";
import { describeChanges, describeOtherKeys, showChanges } from "./differences.ts";
import { edit, type EditedText, type MatchedText, splitLines } from "./edit.ts";
import { listExpressions, listWritten, RULES, warnOfRules } from "./rules.ts";
import { NAMED_MAX } from "../../../base/limits.ts";

const FILE_MAX_MIB = 4;
/** Matches the start of `{{ secrets.NAME }}`. */
const SECRET_REFERENCE = /\{\{-? *secrets\./;

/** A file as `file_lines` sees it. */
export interface SeenLines extends MatchedText {
  readonly file: FileStatus | undefined;
  /** For a symbolic link: its final target. */
  readonly linkEnd?: string | undefined;
  /** The file's owner and group, if they differ from the check's. */
  readonly otherAccounts: OtherAccounts;
}

/** The definition of `file_lines`. */
export const FILE_LINES: CheckType = defineRepairedType({
  name: "file_lines",
  summary: `Passes if a text file of up to ${FILE_MAX_MIB} MiB contains the required lines and ` +
    "none of the forbidden ones. Results do not show whole lines: they give the number of " +
    "a wrong line, and the first word of a missing line. To see whole lines, do a dry run " +
    "with admin permissions.",
  fields: {
    path: required(PATH, "Absolute path on the host. The check fails if it is a symbolic link."),
    lines: required(
      RULES,
      "The lines to manage. Each item is a line of plain text, or an object with `line`, " +
        "`absent` or `block`. An object may also have `replaces`, `before`, `section` and " +
        "`marker`; see [Lines in a file](types/file_lines.md#lines-in-a-file).",
    ),
    create: withDefault(BOOLEAN, {
      default: false,
      summary: "With `repair`: whether a missing file is created.",
    }),
    mode: optional(
      FILE_MODE,
      "Permissions in octal. Default: the file keeps its permissions, and a new file gets " +
        '"0644".',
    ),
    owner: optional(ACCOUNT, "Name or id of the user that owns the file."),
    group: optional(ACCOUNT, "Name or id of the group that owns the file."),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary:
        "If true, the repair changes the lines in one write, and then runs the `action`, as " +
        "for `file_equals`. The rest of the file is not changed.",
    }),
    validate: optional(
      VALIDATE_COMMAND,
      "With `repair`: a shell command that tests the edited file before it is installed. " +
        "The path of the edited file is in $GOSSIPCHECK_FILE. If the command fails, nothing " +
        "is changed.",
    ),
    secret: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the lines are hidden in results, in dry runs and in the output of " +
        "`validate`.",
    }),
  },
  findWarnings({ path, lines = [], repair, create, mode, secret }) {
    const warnings = warnOfRules(lines).map((message) => ({ field: "lines", message }));
    if (repair !== true) return warnings;
    const hasSecret = secret === true || SECRET_REFERENCE.test(JSON.stringify(lines));
    if (create === true && mode === undefined && hasSecret) {
      warnings.push({
        field: "create",
        message: 'makes a file with a secret that every user can read; add mode: "0600"',
      });
    }
    if (path === "/etc/fstab") {
      warnings.push({
        field: "path",
        message:
          "is /etc/fstab, where a wrong line stops the boot; use the type mount, which tests the entry",
      });
    }
    return warnings;
  },
  readsFiles: () => false,
  inputs: () => ["files", "accounts"],
  example: {
    path: "/etc/ssh/sshd_config",
    lines: [{ line: "PermitRootLogin no", replaces: "^#?PermitRootLogin\\s" }],
  },
  privateFields: () => ["lines"],
  async probe({ path, lines: rules, ...wanted }, context): Promise<SeenLines> {
    const file = await context.host.fileStatus(path, { ...context, follow: false });
    const isFile = file?.type === "file";
    const content = isFile ? await smallFile(path, context, FILE_MAX_MIB) : new Uint8Array();
    if (content.includes(0)) {
      throw new HostError(`${path} has NUL bytes, as binary data or UTF-16; expected a text file`);
    }
    // Latin-1 maps each byte to one character and back, so untouched lines keep their bytes in any encoding.
    const bytes = decodeLatin1(content);
    // Matching is asynchronous, and `edit` is not. So match all lines that it can meet now, old and new.
    const texts = [
      ...splitLines(bytes).map(({ text }) => text),
      ...rules.flatMap(listWritten),
    ];
    const expressions = rules.flatMap(listExpressions);
    const matches = await matchLines(expressions, texts, context);
    return {
      file,
      linkEnd: await findLinkEnd(path, file, context),
      bytes,
      matches,
      otherAccounts: isFile ? await compareAccounts(file, wanted, context) : {},
    };
  },
  judge({ lines: rules, secret, ...wanted }, seen) {
    const { path } = wanted;
    const { file } = seen;
    if (file?.type !== "file") return { status: "fail", reason: describeNonFile(path, seen) };
    const editResult = edit(rules, seen);
    const { changes, obstacle } = editResult;
    const all = obstacle === undefined ? describeChanges(changes, secret) : [obstacle];
    const named = all.slice(0, NAMED_MAX);
    const more = all.length > NAMED_MAX ? `${all.length - NAMED_MAX} more differ` : undefined;
    const attributes = describeAttributes(wanted, file, seen.otherAccounts);
    const plainOutcome = outcomeOf(path, [...named, more, ...attributes]);
    // Warn if a `replaces` is too broad: it would overwrite another setting than the one that its line sets.
    const outcome = withBroadMatch(plainOutcome, describeOtherKeys(changes));

    // An upgrade alone must start no repair, so mark a verdict that older releases did not give
    // (`lib/checks/corrections.ts`).
    const passesNow = outcome.status === "pass";
    const passedInOldReleases = linesPassedInOldReleases(editResult) && !attributes.some(Boolean);
    if (passesNow === passedInOldReleases) return outcome;
    return { ...outcome, correctedIn: "0.8.0" };
  },
  plan({ lines: rules, create, validate, secret, ...wanted }, seen) {
    const { path, mode, owner, group } = wanted;
    const { file } = seen;
    if (file && file.type !== "file") throw new RepairRefusal(describeNonFile(path, seen));
    const { changes, bytes, obstacle } = edit(rules, seen);
    if (obstacle !== undefined) {
      throw new RepairRefusal(`${obstacle}; correct ${path} by hand, or the check`);
    }
    const needsAttributes = !file ||
      describeAttributes(wanted, file, seen.otherAccounts).some(Boolean);
    if (changes.length === 0 && !needsAttributes) return { operations: [] };
    const count = `${changes.length} ${changes.length === 1 ? "line" : "lines"}`;
    let summary = wording("edit", `${count} of ${path}`);
    if (file && changes.length === 0) summary = wording("set", `mode and owner of ${path}`);
    if (!file && create) summary = wording("create", `${path} with ${count}`);
    // Without `create`, a missing file is a prerequisite of the write, and not yet a refusal: in a dry run,
    // an earlier repair may create it.
    const refusal = `${path} does not exist; add create: true`;
    const lacks = [{ kind: "path", name: path, refusal }] as const;
    return {
      operations: [{
        kind: "write",
        words: summary.words,
        report: summary.done,
        path,
        content: { base64: Buffer.from(bytes, "latin1").toString("base64") },
        // The digest of what the probe has read. The writer does not replace a file that has changed since.
        edited: file ? sha256Of(Buffer.from(seen.bytes, "latin1")) : "",
        set: { mode: mode === undefined ? undefined : parseInt(mode, 8), owner, group },
        ...validate !== undefined && { validate, isSecret: secret },
        ...!file && !create && { lacks },
      }],
      ...!secret && changes.length > 0 && { difference: showChanges(changes) },
    };
  },
  repair: {
    // The action may restart the daemon, so it is detached even if the check has no `detach: true`.
    detach: "unasked",
    // If the action fails, the old file is restored.
    undoes: true,
    ownFields: ["validate", "create"],
    // Describes the repair as a command line, which every user can see in results. The managed lines may be
    // private, so it has only their digest. Even that would let a reader test guesses, so it gets the prefix
    // `stdin:`, after which results hide a digest (`lib/model/reason_patterns.ts`).
    lines: ({ lines: rules, ...fields }) => [
      `${defaultLine("file_lines", fields)} stdin:${sha256Of(JSON.stringify(rules))}`,
    ],
    subject: ({ path }) => String(path),
    manages: (fields) => managedAt(fields, { extent: "lines" }),
    // The check fails until its action has succeeded. Other checks may manage other lines of the same file,
    // so `isPartial` tracks that pending action for each check, and not for the whole file.
    owes: (fields) => ({ ...OWES_AFTER_CHANGE(fields), isPartial: true }),
  },
});

/** Whether releases before 0.8.0 accepted the lines of this file. They differ in two cases. */
function linesPassedInOldReleases({ changes, obstacle, hasSparedLines }: EditedText): boolean {
  if (obstacle !== undefined) return false;
  // They rejected a matching line that is now left alone, because it belongs to another value or section.
  if (hasSparedLines) return false;
  // They overlooked surplus continuation lines after the correct first line of a value.
  return changes.every(({ isSurplus }) => isSurplus);
}

/** Describes a path that is missing, or is not a regular file. */
function describeNonFile(path: string, { file, linkEnd = file?.linkTarget }: SeenLines): string {
  if (file === undefined) return `${path} does not exist`;
  return file.type === "symlink"
    ? `${path} is a symbolic link to ${linkEnd}: name that file`
    : `${path} is a ${file.type}, expected a file`;
}
