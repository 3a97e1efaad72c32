/**
 * Attaches files to the executable, which `lib/base/deno/startup/attached_files.ts` reads.
 * @module
 */
import { createHash } from "node:crypto";
import { concat } from "@std/bytes";
import {
  type AttachmentIndex,
  findAttachmentEnd,
} from "../../lib/base/deno/startup/attached_files.ts";

/** The bytes to attach, and their index. */
export interface Attachment {
  readonly bytes: Uint8Array;
  readonly index: AttachmentIndex;
}

/** Joins the files with these names in a folder. */
export function makeAttachment(folder: string, names: readonly string[]): Attachment {
  const contents = names.map((name) => Deno.readFileSync(`${folder}/${name}`));
  const digest = createHash("sha256").update(concat(contents)).digest("hex");
  const bytes = concat([...contents, new TextEncoder().encode(digest)]);
  const files: Record<string, AttachmentIndex["files"][string]> = {};
  let fromEnd = bytes.length;
  for (const [at, { length }] of contents.entries()) {
    files[names[at]!] = { fromEnd, bytes: length };
    fromEnd -= length;
  }
  return { bytes, index: { digest, files } };
}

/** Inserts an attachment into an executable for Linux. */
export async function attach(path: string, { bytes }: Attachment): Promise<void> {
  const whole = await Deno.readFile(path);
  using file = await Deno.open(path);
  const end = findAttachmentEnd(file);
  await Deno.writeFile(path, concat([whole.subarray(0, end), bytes, whole.subarray(end)]));
}
