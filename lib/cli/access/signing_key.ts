/**
 * The key of `-sign`: from a file of `gcheck keygen` or of OpenSSH, or in ssh-agent.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { inFlag } from "../../base/flag_errors.ts";
import { decodeLines } from "../../base/text_encoding.ts";
import { batchSignatureOf, signBatch } from "../../operations/security/batch_signature.ts";
import { parseSigningKey } from "../../operations/security/signing.ts";
import { isSshPublicKey, parseSshKey } from "../../operations/security/ssh_keys.ts";
import type { SigningAgent } from "./signing_agent.ts";

const PUBLIC_FILE_MAX_BYTES = 64 * 1024;

/** The key of `-sign`. */
export interface OperatorKey {
  readonly publicKey: Uint8Array;
  /** The `signature` of a batch or an entry with this content. Rejects with `UsageError` and `Interrupted`. */
  sign(content: Uint8Array): Promise<Uint8Array>;
}

/** Where the key of `-sign` comes from. */
export interface KeySources {
  /** Reads a file that only its owner can read, or stdin for `-`. */
  readonly readSecret: (path: string) => Promise<string>;
  /** Reads any file. */
  readonly readInput: (path: string, maxBytes: number) => Promise<{ readonly bytes: Uint8Array }>;
  /** ssh-agent, or why there is none; absent without `-sign`. */
  readonly agent?: SigningAgent | UsageError;
}

/** Reads the key. Rejects with `UsageError`. */
export async function readOperatorKey(source: string, sources: KeySources): Promise<OperatorKey> {
  const text = await readKeyText(source, sources);
  const key = parseSshKey(text, { source }) ?? parseSigningKey(text, { source });
  const { publicKey } = key;
  if (key.sign !== undefined) {
    return {
      publicKey,
      sign: (content) => Promise.resolve(signBatch(content, key)),
    };
  }
  const { agent = new UsageError("there is none") } = sources;
  if (agent instanceof UsageError) {
    const what = isSshPublicKey(text) ? "is a public key" : "has a passphrase";
    throw new UsageError(`${source} ${what}, so ssh-agent must sign, but ${agent.message}`);
  }
  return {
    publicKey,
    sign: (content) =>
      inFlag(
        "-sign",
        async () =>
          batchSignatureOf({
            publicKey,
            signature: await agent.sign(publicKey, content),
          }),
      ),
  };
}

/** Reads a key file. Unlike a private key, a public key may be readable by other users. */
async function readKeyText(path: string, { readInput, readSecret }: KeySources): Promise<string> {
  if (path.endsWith(".pub")) {
    const text = decodeLines((await readInput(path, PUBLIC_FILE_MAX_BYTES)).bytes);
    if (isSshPublicKey(text)) return text;
  }
  return await readSecret(path);
}
