/**
 * Check type `file_equals`: compares a file with the content that is sent with the check.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { quoteWord } from "../../base/quote.ts";
import { readArtifactName } from "../../model/artifact.ts";
import {
  type CheckType,
  type FieldValues,
  optional,
  required,
  withDefault,
} from "../check_type.ts";
import { chooseCopyDigest } from "../repairs/copy_script.ts";
import { ACCOUNT, FILE_MODE, LOCAL_PATH } from "../fields/file_kinds.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import { BOOLEAN, FILE_PATH, PATH } from "../fields/kinds.ts";
import { outcomeOf } from "../matching/observed.ts";
import { INPUT, sha256Of } from "../probes/command_input.ts";
import { defineRepairedType } from "../repairs/define.ts";
import { managedAt } from "../repairs/wanted.ts";
import { describeAttributes, planFile, probeFile, type SeenFile } from "../repairs/whole_file.ts";
import { SOURCE } from "../fields/url_source.ts";
import { VALIDATE_COMMAND } from "../repairs/validation.ts";

const PACKED = /\.(?:t?gz|t?xz|t?zst|t?bz2|zip|tar|[jw]ar)$/i;

/** The definition of `file_equals`. */
export const FILE_EQUALS: CheckType = defineRepairedType({
  name: "file_equals",
  summary: "Passes if the path is a regular file with exactly the given content, mode and " +
    "owner. Results give the number of the first line that differs, but do not show any " +
    "content.",
  fields: {
    path: required(
      FILE_PATH,
      "Absolute path on the host. The check fails if it is a symbolic link.",
    ),
    source: optional(
      SOURCE,
      "The desired content: either a local file, relative to the check file, or a " +
        "[download](downloads.md), given by `url`, `sha256` and optionally `extract`. " +
        "`gcheck` sends the file unchanged. It may be up to 1 GiB in size; the members pass " +
        "a large file on to each other.",
    ),
    template: optional(
      LOCAL_PATH,
      "Instead of `source`: a local [template](templates.md) that each member renders, " +
        "with variables, loops and conditions.",
    ),
    content: optional(
      INPUT,
      "Instead of `source`: the content itself, which may contain variables.",
    ),
    mode: optional(
      FILE_MODE,
      'Permissions in octal, such as "0644". Required with `repair`.',
    ),
    owner: optional(ACCOUNT, "Name or id of the user that owns the file."),
    group: optional(ACCOUNT, "Name or id of the group that owns the file."),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the repair writes the file in the same way as `gcheck copy`, and then " +
        "runs the `action`, if any. If the action exits with a non-zero code, the previous " +
        "file is restored. The check keeps failing until the action has succeeded.",
    }),
    validate: optional(
      VALIDATE_COMMAND,
      "With `repair`: a shell command that tests the new file before it is installed. The " +
        "path of the new file is in $GOSSIPCHECK_FILE. If the command fails, nothing is " +
        "changed.",
    ),
    replace_link: withDefault(BOOLEAN, {
      default: false,
      summary:
        "With `repair`: if true and the path is a symbolic link, as /etc/resolv.conf often " +
        "is, the link is replaced with the file. The link's target is not changed.",
    }),
    secret: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the content is hidden in diffs and in the output of `validate`, and the " +
        "member keeps no backup, except for the original of a file that no schedule had managed.",
    }),
  },
  runs: { program: "none" },
  readsFiles: () => false,
  inputs: () => ["files", "accounts"],
  atLeastOneOf: ["source", "content", "template"],
  example: { path: "/etc/motd", content: "Managed host\n", mode: "0644", owner: "root" },
  source: "file",
  findWarnings({ path, source = null }) {
    const url = isObject(source) && !("extract" in source) ? URL.parse(`${source.url}`) : null;
    const isPacked = url && PACKED.test(url.pathname) && !PACKED.test(`${path}`);
    const message = 'has no "extract", so the file gets the whole archive; add one, such as "*"';
    return isPacked ? [{ field: "source", message }] : [];
  },
  privateFields: () => ["content"],
  async probe({ content, ...wanted }, context) {
    if (content === undefined) throw new HostError("gcheck has not read the source of this check");
    const present = wanted.repair ? (context.seen as SeenFile | undefined)?.present : undefined;
    return await probeFile({ ...wanted, present }, content, context);
  },
  judge(wanted, { file, difference, other }) {
    const { path } = wanted;
    if (file?.type !== "file") {
      const what = file === undefined ? "does not exist" : `is a ${file.type}, expected a file`;
      return { status: "fail", reason: `${path} ${what}` };
    }
    return outcomeOf(path, [
      difference && `content differs${difference.line ? ` from line ${difference.line} on` : ""}`,
      ...describeAttributes(wanted, file, other),
    ]);
  },
  plan: (wanted, seen) => ({ operations: planFile(wanted, seen) }),
  repair: {
    countsAsCommand: true,
    detach: "unasked",
    // Roll back if the action fails: a file that the service rejects would keep it from starting after the
    // next reboot.
    undoes: true,
    ownFields: ["validate", "replace_link"],
    problems: (_, given) =>
      given.has("mode") ? [] : [{ field: "repair", message: 'needs a mode, such as mode: "0644"' }],
    lines: nameAsCopy,
    subject: ({ path }) => String(path),
    manages: (fields) => managedAt(fields, { extent: "file" }),
    owes: ({ content = "" }) => ({ wanted: JSON.stringify(content), done: "was written" }),
  },
});

/** The line for the policy and the audit log, in which the repair appears as `gcheck copy` from stdin. */
function nameAsCopy(fields: FieldValues): string[] | undefined {
  const content = fields.content === undefined ? undefined : INPUT.read(fields.content);
  if (content === undefined || "sha256" in content) return undefined;
  const isLarge = readArtifactName(fields.content) !== undefined;
  const digest = chooseCopyDigest({ isLarge, validates: "validate" in fields });
  const flags = ["mode", "owner", "group", "validate"].filter((name) => name in fields)
    .map((name) => `-${name}=${fields[name]}`);
  const secret = "validate" in fields && fields.secret ? ["-secret"] : [];
  if (fields.replace_link === true) flags.push("-replace-link");
  const words = [...flags, ...secret, "-", PATH.read(fields.path!)].map(quoteWord).join(" ");
  return [`script:${digest} stdin:${sha256Of(content)} copy ${words}`];
}
