/**
 * Check type `file_lines`: manages some lines of a file, and leaves the others alone.
 * @module
 */
import { andMore, listSome } from "../../../base/lists.ts";
import { Buffer } from "node:buffer";
import { HostError } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { quote } from "../../../base/quote.ts";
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
import { edit, type LineChange, type MatchedText, splitLines } from "./edit.ts";
import { listExpressions, listWritten, RULES, warnOfRules } from "./rules.ts";
import { NAMED_MAX } from "../../../base/limits.ts";

const FILE_MAX_MIB = 4;
/** The maximum number of differences that a dry run shows. */
const SHOWN_MAX = 200;

/** A file as `file_lines` sees it. */
export interface SeenLines extends MatchedText {
  readonly file: FileStatus | undefined;
  /** For a symbolic link: its final target. */
  readonly linkEnd?: string | undefined;
  readonly other: OtherAccounts;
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
  findWarnings: ({ path, lines = [], repair, create, mode, secret }) => [
    ...warnOfRules(lines).map((message) => ({ field: "lines", message })),
    ...create === true && repair === true && mode === undefined &&
        (secret === true || /\{\{-? *secrets\./.test(JSON.stringify(lines)))
      ? [{
        field: "create",
        message: 'makes a file with a secret that every user can read; add mode: "0600"',
      }]
      : [],
    ...path === "/etc/fstab" && repair === true
      ? [{
        field: "path",
        message:
          "is /etc/fstab, where a wrong line stops the boot; use the type mount, which tests the entry",
      }]
      : [],
  ],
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
    const bytes = Buffer.from(content).toString("latin1");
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
      other: isFile ? await compareAccounts(file, wanted, context) : {},
    };
  },
  judge({ lines: rules, secret, ...wanted }, seen) {
    const [{ path }, { file }] = [wanted, seen];
    if (file?.type !== "file") return { status: "fail", reason: describeObstacle(path, seen) };
    const { changes, obstacle, hasSparedLines } = edit(rules, seen);
    const all = obstacle === undefined ? describeChanges(changes, secret) : [obstacle];
    const named = all.slice(0, NAMED_MAX);
    const more = all.length > NAMED_MAX ? `${all.length - NAMED_MAX} more differ` : undefined;
    const attributes = describeAttributes(wanted, file, seen.other);
    const outcome = withBroadMatch(
      outcomeOf(path, [...named, more, ...attributes]),
      describeOtherKeys(changes),
    );
    const passedBefore = obstacle === undefined && !hasSparedLines && !attributes.some(Boolean) &&
      changes.every(({ isSurplus }) => isSurplus);
    const isAsBefore = passedBefore === (outcome.status === "pass");
    return isAsBefore ? outcome : { ...outcome, correctedIn: "0.8.0" };
  },
  plan({ lines: rules, create, validate, secret, ...wanted }, seen) {
    const [{ path, mode, owner, group }, { file }] = [wanted, seen];
    const refusal = describeObstacle(path, seen);
    if (file && file.type !== "file") throw new RepairRefusal(refusal);
    const { changes, bytes, obstacle } = edit(rules, seen);
    if (obstacle !== undefined) {
      throw new RepairRefusal(`${obstacle}; correct ${path} by hand, or the check`);
    }
    const isOther = !file || describeAttributes(wanted, file, seen.other).some(Boolean);
    if (changes.length === 0 && !isOther) return { operations: [] };
    const count = `${changes.length} ${changes.length === 1 ? "line" : "lines"}`;
    const words = changes.length === 0 && file
      ? wording("set", `mode and owner of ${path}`)
      : !file && create
      ? wording("create", `${path} with ${count}`)
      : wording("edit", `${count} of ${path}`);
    const lacks = [{ kind: "path", name: path, refusal: `${refusal}; add create: true` }] as const;
    return {
      operations: [{
        kind: "write",
        words: words.words,
        report: words.done,
        path,
        content: { base64: Buffer.from(bytes, "latin1").toString("base64") },
        edited: file ? sha256Of(Buffer.from(seen.bytes, "latin1")) : "",
        set: { mode: mode === undefined ? undefined : parseInt(mode, 8), owner, group },
        ...validate !== undefined && { validate, isSecret: secret },
        ...!file && !create && { lacks },
      }],
      ...!secret && changes.length > 0 && { difference: showChanges(changes) },
    };
  },
  repair: {
    detach: "unasked",
    undoes: true,
    ownFields: ["validate", "create"],
    // Every token can see this line in results. The digest follows `stdin:` because results hide it there.
    lines: ({ lines, ...fields }) => [
      `${defaultLine("file_lines", fields)} stdin:${sha256Of(JSON.stringify(lines))}`,
    ],
    subject: ({ path }) => String(path),
    manages: (fields) => managedAt(fields, { extent: "lines" }),
    owes: (fields) => ({ ...OWES_AFTER_CHANGE(fields), isPartial: true }),
  },
});

function describeObstacle(path: string, { file, linkEnd = file?.linkTarget }: SeenLines): string {
  if (file === undefined) return `${path} does not exist`;
  return file.type === "symlink"
    ? `${path} is a symbolic link to ${linkEnd}: name that file`
    : `${path} is a ${file.type}, expected a file`;
}

/** Describes each difference. A block counts as one difference. */
function describeChanges(changes: readonly LineChange[], isSecret: boolean): string[] {
  const byBlock = Map.groupBy(changes, (change) => change.block ?? change);
  return [...byBlock.values()].map((same) => {
    const { old, line, block } = same[0]!;
    if (block !== undefined) {
      const isNew = same.some((each) => each.line === block);
      const isOld = same.some((each) => each.old?.text.trim() === block);
      const state = isNew
        ? isOld ? "is misplaced" : "is missing"
        : isOld
        ? "is unwanted"
        : "differs";
      return `${isSecret ? "a secret block" : `the block ${quote(block)}`} ${state}`;
    }
    if (line === undefined) return `line ${old!.number} is unwanted`;
    const shown = isSecret ? "a secret line" : quote(line.replace(/(?<=\S)([\s=:]).+/, "$1…"));
    return old ? `line ${old.number} is not ${shown}` : `${shown} is missing`;
  });
}

/** Gives only line numbers, since results show no text of the file. */
function describeOtherKeys(changes: readonly LineChange[]): string | undefined {
  const places = changes.filter(({ broadItem }) => broadItem !== undefined)
    .map(({ old, broadItem }) => `line ${old!.number} (item ${broadItem})`);
  if (places.length === 0) return undefined;
  return `"replaces" matches a different key in ${listSome(places, NAMED_MAX)}; ` +
    "if that setting must stay, match the whole key, as in '^#?KEY[\\s=]'";
}

function showChanges(changes: readonly LineChange[]): string {
  const lines = changes.slice(0, SHOWN_MAX).flatMap(({ old, line }) => [
    ...old ? [`@@ line ${old.number} @@`, `-${old.text}`] : ["@@ new @@"],
    ...line === undefined ? [] : [`+${line}`],
  ]);
  const more = andMore(changes.length - SHOWN_MAX);
  return [...lines, ...more].map((line) => `${printable(line)}\n`).join("");
}
