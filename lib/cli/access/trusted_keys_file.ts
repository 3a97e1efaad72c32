/**
 * Reads the file that the flag `-trusted-keys` of `gcheck` names.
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

/** Returns the keys in the file. Rejects with a `UsageError` that names the flag. */
export function readTrustedKeysFile(
  path: string,
  readInput: CommandContext["readInput"],
): Promise<AllowedSigner[]> {
  return inFlag("-trusted-keys", async () => {
    const { text } = decodeText((await readInput(path, MAX_BYTES)).bytes);
    if (text.includes("PRIVATE KEY-----")) {
      throw new UsageError(`${path} is a private key; expected its .pub file`);
    }
    const signers = parseAllowedSigners(text, { source: path });
    const problem = describeSshOption(signers, path);
    if (problem !== undefined) throw new UsageError(problem);
    return signers;
  });
}
