/**
 * Reads and writes a text file of which a check manages only a part. `file_lines` and `json` share this.
 * @module
 */
import { Buffer } from "node:buffer";
import { HostError } from "../../base/errors.ts";
import { decodeLatin1 } from "../../base/latin1.ts";
import type { FileStatus } from "../../base/platform/host.ts";
import { findMarkedEncoding } from "../../base/text_encoding.ts";
import type { Probed } from "../../model/check.ts";
import { optional, type ProbeContext, withDefault } from "../check_type.ts";
import { ACCOUNT, FILE_MODE } from "../fields/file_kinds.ts";
import { BOOLEAN } from "../fields/kinds.ts";
import { sha256Of } from "../probes/command_input.ts";
import { smallFile } from "../probes/small_file.ts";
import { type Operation, RepairRefusal, type RepairTraits } from "./repair.ts";
import { wording } from "./steps.ts";
import { VALIDATE_COMMAND } from "./validation.ts";
import { OWES_AFTER_CHANGE } from "./wanted.ts";
import {
  compareAccounts,
  describeAttributes,
  findLinkEnd,
  type ManagedFile,
  noteWrite,
  type OtherAccounts,
} from "./whole_file.ts";

/** The fields whose values are written into the file. */
const WRITTEN_FIELDS = ["lines", "values"];
/** The mode of a new file with a secret, if its check has none. */
const SECRET_FILE_MODE = 0o600;

/** The fields that say how the file is written. */
export const EDIT_FIELDS = {
  create: withDefault(BOOLEAN, {
    default: false,
    summary: "With `repair`: whether a missing file is created.",
  }),
  mode: optional(
    FILE_MODE,
    "Permissions in octal. Default: the file keeps its permissions, and a new file gets " +
      '"0644", or "0600" if the check has a secret.',
  ),
  owner: optional(ACCOUNT, "Name or id of the user that owns the file."),
  group: optional(ACCOUNT, "Name or id of the group that owns the file."),
  validate: optional(
    VALIDATE_COMMAND,
    "With `repair`: a shell command that tests the edited file before it is installed. " +
      "The path of the edited file is in $GOSSIPCHECK_FILE. If the command fails, nothing " +
      "is changed.",
  ),
} as const;

/** The traits of a repair that edits a file. */
export const EDIT_TRAITS: Pick<RepairTraits, "detach" | "undoes" | "subject" | "owes"> = {
  // The action may restart the daemon, so it is detached even if the check has no `detach: true`.
  detach: "unasked",
  // If the action fails, the old file is restored.
  undoes: true,
  subject: ({ path }) => String(path),
  // The check fails until its action has succeeded. Other checks may manage other lines of the same file,
  // so `isPartial` tracks that pending action for each check, and not for the whole file.
  owes: (fields) => ({ ...OWES_AFTER_CHANGE(fields), isPartial: true }),
};

/** A file before its edit. */
export interface EditableFile {
  readonly file: FileStatus | undefined;
  /** For a symbolic link: its final target. */
  readonly linkEnd?: string | undefined;
  /** The raw bytes as a Latin-1 string; empty unless it is a regular file. */
  readonly bytes: string;
  /** The file's owner and group, if they differ from the check's. */
  readonly otherAccounts: OtherAccounts;
  /** Whether the check writes a secret into it. */
  readonly hasSecret: boolean;
  /** Whether it is missing, and is to be created with a secret and without a given mode. */
  readonly isNewSecret: boolean;
}

/** Reads a file without following a link. Rejects with `HostError`. */
export async function readEditable(
  wanted: ManagedFile,
  maxMiB: number,
  context: ProbeContext,
): Promise<EditableFile> {
  const { path } = wanted;
  const file = await context.host.fileStatus(path, { ...context, follow: false });
  const isFile = file?.type === "file";
  const content = isFile ? await smallFile(path, context, maxMiB) : new Uint8Array();
  const encoding = findMarkedEncoding(content) ?? "UTF-8";
  if (encoding !== "UTF-8") {
    throw new HostError(
      `${path} is in ${encoding}; expected UTF-8: convert it with iconv, or use file_equals`,
    );
  }
  if (content.includes(0)) {
    throw new HostError(`${path} has NUL bytes, as binary data or UTF-16; expected a text file`);
  }
  // Latin-1 maps each byte to one character and back, so untouched lines keep their bytes in any encoding.
  const bytes = decodeLatin1(content);
  const hasSecret = wanted.secret ||
    WRITTEN_FIELDS.some((field) => context.hasSecret?.(field));
  return {
    file,
    hasSecret,
    isNewSecret: !file && wanted.mode === undefined && hasSecret && !context.createsReadable,
    linkEnd: await findLinkEnd(path, file, context),
    bytes,
    otherAccounts: isFile ? await compareAccounts(file, wanted, context) : {},
  };
}

/** Plans the write of `content`, in which `count` lines or values differ. Raises `RepairRefusal`. */
export function planEdit(
  wanted: ManagedFile & { readonly create: boolean },
  seen: EditableFile,
  { content, count, unit }: {
    readonly content: Uint8Array;
    readonly count: number;
    readonly unit: "line" | "value";
  },
): Operation[] {
  const { path, mode, owner, group, create, validate, secret } = wanted;
  const { file } = seen;
  if (file?.type === "symlink") {
    // In a dry run, an earlier repair may replace the link by a file, whose lines are not known yet.
    const lacks = [{ kind: "removal", name: path, refusal: describeNonFile(path, seen) }] as const;
    return [{
      kind: "write",
      ...wording("edit", path),
      path,
      content: { base64: "" },
      edited: "",
      lacks,
    }];
  }
  if (file && file.type !== "file") throw new RepairRefusal(describeNonFile(path, seen));
  const needsAttributes = !file ||
    describeAttributes(wanted, file, seen.otherAccounts).some(Boolean);
  if (count === 0 && !needsAttributes) return [];
  const amount = `${count} ${unit}${count === 1 ? "" : "s"}`;
  let summary = wording("edit", `${amount} of ${path}`);
  if (file && count === 0) summary = wording("set", `mode and owner of ${path}`);
  if (!file && create) {
    summary = wording("create", `${path} with ${amount}${seen.isNewSecret ? " and mode 600" : ""}`);
  }
  // Without `create`, a missing file is a prerequisite of the write, and not yet a refusal: in a dry run,
  // an earlier repair may create it.
  const refusal = `${path} does not exist; add create: true`;
  const lacks = [{ kind: "path", name: path, refusal }] as const;
  const notes = noteWrite({ ...wanted, secret: seen.hasSecret }, file);
  return [{
    kind: "write",
    words: summary.words + notes,
    report: summary.done + notes,
    path,
    content: { base64: content.toBase64() },
    // The digest of what the probe has read. The writer does not replace a file that has changed since.
    edited: file ? sha256Of(Buffer.from(seen.bytes, "latin1")) : "",
    set: { mode: mode === undefined ? undefined : parseInt(mode, 8), owner, group },
    ...seen.isNewSecret && { ifNew: { mode: SECRET_FILE_MODE } },
    ...validate !== undefined && { validate, isSecret: secret },
    ...!file && !create && { lacks },
  }];
}

/** As `noteWrite`, for a check that cannot be planned, because the member lacks its secret. */
export function noteUnknownMode({ fields }: Probed): string {
  const written = JSON.stringify(WRITTEN_FIELDS.map((field) => fields[field]));
  if (fields.repair !== true || "mode" in fields || !written.includes("{{secrets.")) return "";
  return " (an existing file keeps its mode, even if every user may read it: give a mode)";
}

/** Describes a path that is missing, or is not a regular file. */
export function describeNonFile(
  path: string,
  { file, linkEnd = file?.linkTarget }: EditableFile,
): string {
  if (file === undefined) return `${path} does not exist`;
  return file.type === "symlink"
    ? `${path} is a symbolic link to ${linkEnd}: name that file`
    : `${path} is a ${file.type}, expected a file`;
}
