/**
 * Reads a file of public keys: that of the flag `-trusted-keys` of `gcheck`, or that of `keys trust`.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import { decodeText } from "../../base/text_encoding.ts";
import {
  type AllowedSigner,
  describeSshOption,
  parseAllowedSigners,
} from "../../operations/security/allowed_signers.ts";
import type { CommandContext } from "../commands/context.ts";

const MAX_BYTES = 1024 * 1024;

/** Without `onSkipped`, a line with a key of another type is an error. */
type ReadOptions = Pick<Parameters<typeof parseAllowedSigners>[1], "onSkipped">;

/** As `readKeysFile`, but the error names the flag. */
export function readTrustedKeysFile(
  path: string,
  readInput: CommandContext["readInput"],
  options: ReadOptions = {},
): Promise<AllowedSigner[]> {
  return inFlag("-trusted-keys", () => readKeysFile(path, readInput, options));
}

/** Returns the keys in the file. Rejects with `UsageError`. */
export async function readKeysFile(
  path: string,
  readInput: CommandContext["readInput"],
  options: ReadOptions = {},
): Promise<AllowedSigner[]> {
  const { text } = decodeText((await readInput(path, MAX_BYTES)).bytes);
  if (text.includes("PRIVATE KEY-----")) {
    throw new UsageError(`${path} is a private key; expected its .pub file`);
  }
  const signers = parseAllowedSigners(text, { source: path, ...options });
  const problem = describeSshOption(signers, path);
  if (problem !== undefined) throw new UsageError(problem);
  return signers;
}
