/**
 * Reads a file of public keys: that of the flag `-trusted-keys` of `gcheck`, or that of `keys trust`.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import { printable } from "../../base/printable.ts";
import { decodeUserFile } from "../../base/text_encoding.ts";
import {
  type AllowedSigner,
  describeSshOption,
  parseAllowedSigners,
} from "../../operations/security/allowed_signers.ts";
import type { CommandContext } from "../commands/context.ts";

const MAX_BYTES = 1024 * 1024;

/** Without `onSkipped`, a line with a key of another type is an error. */
type ReadOptions = Pick<Parameters<typeof parseAllowedSigners>[1], "onSkipped">;

/** Returns the keys in the file of `-trusted-keys`. Rejects with a `UsageError` that names the flag. */
export function readTrustedKeysFile(
  path: string,
  readInput: CommandContext["readInput"],
  options: ReadOptions = {},
): Promise<AllowedSigner[]> {
  return inFlag(
    "-trusted-keys",
    async () => parseKeys(await readText(path, readInput), path, options),
  );
}

/**
 * Returns each key in the file of `keys trust` once. Rejects with `UsageError`, also for mistakes that would remove a
 * key that is in the file, or keep one whose line is deleted.
 */
export async function readKeysFile(
  path: string,
  readInput: CommandContext["readInput"],
): Promise<AllowedSigner[]> {
  const text = await readText(path, readInput);
  requireOneKeyPerLine(text, path);
  const byKey = new Map<string, AllowedSigner>();
  for (const signer of parseKeys(text, path)) {
    const key = signer.publicKey.toHex();
    const { name } = byKey.get(key) ?? signer;
    if (name !== signer.name) {
      const names = printable(`${name} and ${signer.name}`);
      throw new UsageError(`${path} has one key under the names ${names}: remove one line`);
    }
    byKey.set(key, signer);
  }
  return [...byKey.values()];
}

/** A key that is appended to a file without a final newline would count as a comment, as would a late limit. */
function requireOneKeyPerLine(text: string, path: string): void {
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const count = line.match(/ssh-ed25519\s+AAAA/g)?.length ?? 0;
    if (/^\s*[^#\s].*\sAAAA\S+\s.*\btarget=/.test(line)) {
      throw new UsageError(
        `${path} line ${index + 1} has target= after the key: put it after the name`,
      );
    }
    if (count < 2 || line.trimStart().startsWith("#")) continue;
    throw new UsageError(`${path} line ${index + 1} has ${count} keys: put each on its own line`);
  }
}

async function readText(path: string, readInput: CommandContext["readInput"]): Promise<string> {
  return decodeUserFile((await readInput(path, MAX_BYTES)).bytes, path);
}

function parseKeys(text: string, path: string, options: ReadOptions = {}): AllowedSigner[] {
  if (text.includes("PRIVATE KEY-----")) {
    throw new UsageError(`${path} is a private key; expected its .pub file`);
  }
  const signers = parseAllowedSigners(text, { source: path, ...options });
  const problem = describeSshOption(signers, path);
  if (problem !== undefined) throw new UsageError(problem);
  return signers;
}
