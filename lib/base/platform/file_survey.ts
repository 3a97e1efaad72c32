/**
 * What a witness and a `FileSurvey` must agree on.
 * @module
 */
import { createHash } from "node:crypto";

/** A larger file has no digest. */
export const DIGESTED_MAX_BYTES: number = 64 * 1024;

/** The digest of a file's content: its SHA-256 in hexadecimal. */
export function digestFileContent(content: Uint8Array): string {
  return createHash("sha256").update(content).digest("hex");
}

/** The device in the `identity` of a file. */
export function findDevice(file: { readonly identity?: string } | undefined): string | undefined {
  return file?.identity?.split(":")[0];
}
