/**
 * The fields of `directory_equals`, and the folder that they ask for on a host.
 * @module
 */
import { HostError, UsageError } from "../base/errors.ts";
import { findExclusionProblem } from "../base/path_patterns.ts";
import { quote } from "../base/quote.ts";
import { type ContentName, joinEntryPath, readContentName } from "../model/content.ts";
import {
  optional,
  type ProbeContext,
  type ReadFields,
  required,
  withDefault,
} from "./check_type.ts";
import type { FolderRequest } from "./content_access.ts";
import { BOOLEAN, type Kind, listOf, PATH, TEXT } from "./kinds.ts";
import { ACCOUNT, LOCAL_PATH } from "./file_kinds.ts";

const CONTENT: Kind<ContentName> = {
  name: "object",
  schema: {
    type: "object",
    properties: { list: { type: "string" }, size: { type: "integer" } },
    required: ["list", "size"],
    additionalProperties: false,
  },
  read(value) {
    const content = readContentName(value);
    if (content !== undefined) return content;
    throw new UsageError('is written by gcheck; give "source" in its place');
  },
};

/** The fields of `directory_equals`. */
export const DIRECTORY_FIELDS = {
  path: required(PATH, "Absolute path on the node; a symbolic link there fails."),
  source: optional(
    LOCAL_PATH,
    "A local folder of up to 1 GiB, by its path from the check file.",
  ),
  content: optional(CONTENT, "The checksum and the size that `gcheck` sends in place of `source`."),
  exclude: optional(
    listOf(TEXT),
    "Patterns of paths inside the folder that are neither sent, compared nor removed, such as " +
      "`*.log` or `/uploads`.",
  ),
  delete: withDefault(BOOLEAN, {
    default: false,
    summary: "If true, what the source lacks is a difference, and a repair removes it. " +
      "Mount points stay.",
  }),
  owner: optional(
    ACCOUNT,
    "Name or id of the user that owns the folder and the entries of the source.",
  ),
  group: optional(ACCOUNT, "Name or id of the group that owns them."),
  repair: withDefault(BOOLEAN, {
    default: false,
    summary: "If true, a failure makes the folder equal as `gcheck copy` does, and then runs the " +
      "`action` once, if there is one. Until that has succeeded, the check does not pass.",
  }),
};

/** The folder that a check wants, or why the host cannot have it. Rejects with `HostError`. */
export async function readFolderRequest(
  fields: ReadFields<typeof DIRECTORY_FIELDS>,
  context: ProbeContext,
): Promise<FolderRequest | string> {
  const { host, isConfined = false } = context;
  const { content, exclude = [], delete: deletes } = fields;
  if (content === undefined) throw new HostError("gcheck has not read the source of this check");
  // Reasons quote `fields.path` whole: a part of a secret in it would not be redacted.
  const path = fields.path.replace(/(?<=.)(?:\/\.?)+$/, "");
  const status = await host.fileStatus(path, { ...context, follow: false });
  if (status?.type === "symlink") {
    return `${fields.path} is a symbolic link to ${status.linkTarget}: name that directory`;
  }
  if (status && status.type !== "directory") {
    return `${fields.path} is a ${status.type}, expected a directory`;
  }
  const slash = path.lastIndexOf("/");
  const existing = status ? path : path.slice(0, slash) || "/";
  const real = await host.realPath(existing, context);
  if (real === undefined) return `the directory that holds ${fields.path} does not exist`;
  if (real === "/" && status) {
    throw new HostError(`${fields.path} is the root directory: name a folder in it`);
  }
  const findId = async (kind: "user" | "group", name: string | undefined) =>
    name === undefined || /^\d+$/.test(name)
      ? name && Number(name)
      : (await host.accounts[kind](name, context))?.id ?? `no such ${kind}: ${quote(name)}`;
  const [userId, groupId] = [
    await findId("user", fields.owner),
    await findId("group", fields.group),
  ];
  if (typeof userId === "string") return userId;
  if (typeof groupId === "string") return groupId;
  const whole = status ? real : joinEntryPath(real, path.slice(slash + 1));
  // Only the node knows where the links in the path lead.
  const problem = findExclusionProblem(exclude, [whole]);
  if (problem !== undefined) throw new HostError(`exclude ${problem}`);
  return { content, path: whole, exclude, deletes, owner: { userId, groupId }, isConfined };
}
