/**
 * Gets the content of an adopted file, and stores it as a source, as a secret, or as a template whose
 * password lines are secrets.
 * @module
 */
import { concat } from "@std/bytes";
import { dirname, join } from "@std/path";
import { bytesText } from "../../../base/byte_size.ts";
import { HostError } from "../../../base/errors.ts";
import { TEMPLATE_FILE_MAX_BYTES } from "../../../base/limits.ts";
import { quoteWord } from "../../../base/quote.ts";
import { BINARY_SECRET_MAX_BYTES, SECRET_MAX_BYTES } from "../../../base/secret_text.ts";
import { encodeUtf8, utf8Length } from "../../../base/utf8.ts";
import type { FieldValues } from "../../../checks/check_type.ts";
import { isPrivateMode } from "../../../model/confidential_files.ts";
import type { Spool } from "../../../base/platform/downloads.ts";
import type { SavedCopy } from "./adoption.ts";
import { type AskedMember, fetchParts } from "./member.ts";
import type { NewSecrets } from "./new_secrets.ts";
import { judgeSecrecy, type Secrecy } from "./secrecy.ts";

/** This much of a file is held in memory, and searched for passwords. */
const HEAD_BYTES = 4 * 1024 * 1024;
/** Each such line of a template is a secret that the user must set. */
const SECRET_LINES_MAX = 20;
/** Characters that a secret in text form or a template would not preserve. */
const NOT_TEXT = /[\0\r\ufeff\ufffd]/;

/** Under their own names, these files would make git ignore or convert the copies beside them. */
const GIT_FILE = /\/\.git(?:ignore|attributes)$/;

/** A regular file on the member. */
interface RemoteFile {
  readonly path: string;
  readonly mode: string;
  /** The decision of a flag. */
  readonly chosen: Secrecy | undefined;
}

/** The fields of a check that give a content, the file that they name, and the words for the user. */
export interface AdoptedContent {
  readonly fields: FieldValues;
  readonly copy?: SavedCopy;
  readonly note: string;
}

/** Fetches a file. Raises `HostError` if that fails, or if it is confidential and fits in no secrets. */
export async function adoptContent(
  member: AskedMember,
  file: RemoteFile,
  secrets: NewSecrets,
): Promise<AdoptedContent> {
  const { path, mode, chosen } = file;
  const folder = dirname(member.context.settings.files![0]!);
  const { head, spool } = await fetchContent(member, path, folder);
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(head);
  const { isSecret, reason, lines } = chosen && text.trim() !== ""
    ? chosen
    : judgeSecrecy(text, file);
  const source = join("files", GIT_FILE.test(path) ? `${path}.adopted` : path);
  const copyMode = isPrivateMode(mode) ? 0o600 : 0o644;
  if (!isSecret) {
    const copy = { path: join(folder, source), parts: spool ?? [head], mode: copyMode };
    const limit = spool && !chosen ? ` (judged by its first ${bytesText(HEAD_BYTES)})` : "";
    const note = `saved in ${join(folder, "files")}/; not a secret, because ${reason}${limit}`;
    return { fields: { source }, copy, note };
  }
  // `secret set` drops the last line break of a text, and keeps bytes as they are.
  const isBinary = NOT_TEXT.test(text) || text.endsWith("\n\n");
  const maxBytes = isBinary ? BINARY_SECRET_MAX_BYTES : SECRET_MAX_BYTES;
  if (head.length <= maxBytes) {
    const name = await secrets.add(path, head, { isBinary });
    const content = `{{secrets.${name}}}${!isBinary && text.endsWith("\n") ? "\n" : ""}`;
    return {
      fields: { content, secret: true },
      note: `became the secret ${name}, because ${reason}`,
    };
  }
  const bytes = lines &&
    await makeTemplate(text, lines, (line) => secrets.add(path, encodeUtf8(line)));
  if (bytes === undefined) {
    throw new HostError(
      `cannot add file ${path}: ${reason}, but such a secret has at most ${bytesText(maxBytes)}: ` +
        `give -plain ${
          quoteWord(path)
        }, and move its confidential parts from the copy into secrets`,
    );
  }
  const template = `${source}.tmpl`;
  const copy = { path: join(folder, template), parts: [bytes], mode: copyMode };
  const note =
    `saved as the template ${copy.path}, because it is too large for a secret and ${reason}; ` +
    `these lines became secrets: ${lines!.join(", ")}`;
  return { fields: { template, secret: true }, copy, note };
}

/** Replaces the numbered lines with secrets. Undefined if the result would exceed a limit. */
async function makeTemplate(
  text: string,
  numbers: readonly number[],
  addSecret: (line: string) => Promise<string>,
): Promise<Uint8Array | undefined> {
  const isTooLarge = text.length > TEMPLATE_FILE_MAX_BYTES || numbers.length > SECRET_LINES_MAX;
  if (isTooLarge || NOT_TEXT.test(text)) return undefined;
  const lines = text.split("\n");
  const written = lines.map((line) => line.replaceAll("{{", '{{"{{"}}'));
  for (const number of numbers) {
    const line = lines[number - 1]!;
    if (utf8Length(line) > SECRET_MAX_BYTES) return undefined;
    written[number - 1] = `{{secrets.${await addSecret(line)}}}`;
  }
  const bytes = encodeUtf8(written.join("\n"));
  return bytes.length > TEMPLATE_FILE_MAX_BYTES ? undefined : bytes;
}

/** Returns the start of a file. If that is not all of it, `spool` has the whole file. */
async function fetchContent(
  member: AskedMember,
  path: string,
  folder: string,
): Promise<{ head: Uint8Array; spool: Spool | undefined }> {
  const { openSpool } = await member.context.openNewFiles!();
  const parts: Uint8Array[] = [];
  let bytes = 0;
  let spool: Spool | undefined;
  await fetchParts(member, path, (part) => {
    if (spool === undefined && bytes >= HEAD_BYTES) {
      spool = openSpool(folder);
      for (const each of parts) spool.write(each);
    }
    if (spool === undefined) parts.push(part.slice());
    else spool.write(part);
    bytes += part.length;
  });
  return { head: concat(parts), spool };
}
