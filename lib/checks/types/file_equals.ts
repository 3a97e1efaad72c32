/**
 * Check type `file_equals`: compares a file with one that travels in the check.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../check_type.ts";
import { contentOf } from "../content/file_content.ts";
import { BOOLEAN, PATH } from "../kinds.ts";
import { outcomeOf } from "../observed.ts";
import { INPUT, readInputBytes } from "../probes/command_input.ts";
import { VALIDATE_COMMAND } from "../validation.ts";
import { type ContentName, digestOfPiece } from "../../model/content.ts";
import { readBlocks } from "../content/file_blocks.ts";
import { requireContents } from "../content_access.ts";
import { ACCOUNT, LOCAL_PATH, matching } from "../file_kinds.ts";

const LINE_FEED = 0x0a;

/** The definition of `file_equals`. */
export const FILE_EQUALS: CheckType = defineCheckType({
  name: "file_equals",
  summary: "Passes if the path is a regular file with exactly the given content, mode and owner. " +
    "Results name the first line that differs, and show no content.",
  fields: {
    path: required(PATH, "Absolute path on the node; a symbolic link there fails."),
    source: optional(
      LOCAL_PATH,
      "A local file, by its path from the check file. `gcheck` sends it unchanged as `content`; " +
        "members spread a large one, of up to 1 GiB.",
    ),
    template: optional(
      LOCAL_PATH,
      "In place of `source`: a local file that each member fills in, with names, loops and conditions.",
    ),
    content: optional(INPUT, "The content itself, in place of `source`; it may have variables."),
    mode: optional(
      matching("mode", /^[0-7]{3,4}$/, 'octal digits in quotes, such as "0644"'),
      'Permissions in octal digits, such as "0644"; `repair` needs them.',
    ),
    owner: optional(ACCOUNT, "Name or id of the user that owns it."),
    group: optional(ACCOUNT, "Name or id of the group that owns it."),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, a failure writes the file as `gcheck copy` does, and then runs the " +
        "`action`, if there is one. If that exits with another status than 0, the earlier file " +
        "is put back. Until it has succeeded, the check does not pass.",
    }),
    validate: optional(
      VALIDATE_COMMAND,
      "With `repair`: a shell command that gets the new content at the path in " +
        "$GOSSIPCHECK_FILE, before it is in place. If it fails, nothing changes.",
    ),
    secret: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, neither `apply -diff` nor the words of `validate` show the content.",
    }),
  },
  atLeastOneOf: ["source", "content", "template"],
  example: { path: "/etc/motd", content: "Managed host\n", mode: "0644", owner: "root" },
  async probe({ path, content, mode, owner, group }, context) {
    if (content === undefined) throw new HostError("gcheck has not read the source of this check");
    const file = await context.host.fileStatus(path, { ...context, follow: false });
    if (file?.type !== "file") {
      const what = file === undefined ? "does not exist" : `is a ${file.type}, expected a file`;
      return { status: "fail", reason: `${path} ${what}` };
    }
    const account = async (kind: "user" | "group", id: number, expected = String(id)) => {
      if (expected === String(id)) return undefined;
      const { accounts } = context.host;
      if ((await accounts[kind](expected, context))?.id === id) return undefined;
      const name = (await accounts[kind](id, context))?.name ?? String(id);
      return `${kind === "user" ? "owner" : kind} is ${quote(name)}, expected ${quote(expected)}`;
    };
    const line = "list" in content
      ? undefined
      : await firstDifference(path, await readInputBytes(content, context), context);
    const differs = "list" in content &&
      (file.sizeBytes !== content.size || !await hasContent(path, content, context));
    return outcomeOf(path, [
      differs ? "content differs" : undefined,
      line === undefined ? undefined : `content differs from line ${line} on`,
      mode === undefined || parseInt(mode, 8) === file.mode
        ? undefined
        : `mode is "${file.mode.toString(8).padStart(4, "0")}", expected "${mode}"`,
      await account("user", file.userId, owner),
      await account("group", file.groupId, group),
    ]);
  },
});

/** The number of the first line in which a file differs; `undefined` if it has exactly these bytes. */
async function firstDifference(
  path: string,
  expected: Uint8Array,
  context: ProbeContext,
): Promise<number | undefined> {
  const file = await context.host.openFile(path, context);
  if (file === undefined) throw new HostError(`${path} was deleted while it was examined`);
  let [offset, line] = [0, 1];
  for await (const piece of contentOf(file, context)) {
    for (let index = 0; index < piece.length; index++) {
      if (piece[index] !== expected[offset++]) return line;
      if (piece[index] === LINE_FEED) line++;
    }
  }
  return offset === expected.length ? undefined : line;
}

/** Whether a file has the bytes of a large content. */
async function hasContent(
  path: string,
  content: ContentName,
  context: ProbeContext,
): Promise<boolean> {
  const { digests } = await requireContents(context).describeFile(content, context.signal);
  let count = 0;
  for await (const block of readBlocks(context.host, path, context)) {
    if (digestOfPiece(block) !== digests[count++]) return false;
  }
  return count === digests.length;
}
