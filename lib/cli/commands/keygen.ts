/**
 * The command `keygen`: generates a cluster key, or a key that signs batches.
 * @module
 */
import { Buffer } from "node:buffer";
import { fingerprintOf } from "../../model/encryption_key.ts";
import { EXIT_CODE } from "../../base/errors.ts";
import { formatAllowedSigner } from "../../operations/security/allowed_signers.ts";
import { generateSigningKey, parseSigningKey } from "../../operations/security/signing.ts";
import { printable } from "../../base/printable.ts";
import type { KeyRecord } from "../../model/views/records/json_types.ts";
import { type Output, printOutput } from "../output.ts";
import { DEFAULT_SIGNER_NAME } from "../definitions/access.ts";
import type { ContextOf } from "./context.ts";

/** AES-256. */
const CLUSTER_KEY_BYTES = 32;

/** Generates a key. Returns the exit code; raises `UsageError` if its file cannot be created. */
export function keygen(context: ContextOf<"keygen">): Promise<number> {
  const { settings: { signKeyFile, outFile, name = DEFAULT_SIGNER_NAME }, printError, random } =
    context;
  const file = outFile === "-" ? undefined : outFile;
  const made = signKeyFile === undefined
    ? clusterKey(random.bytes(CLUSTER_KEY_BYTES))
    : signingKey(name);
  if (file !== undefined) context.createSecret(file, made.text);
  printOutput(context, keyOutput(made, file));
  // On stderr, so that stdout contains only the private key and can be redirected to a key file.
  if (made.trusted !== undefined && file === undefined) printError(`${made.trusted}\n`);
  return Promise.resolve(EXIT_CODE.ok);
}

/** A generated key. */
export interface GeneratedKey {
  /** The content of a key file: a secret. */
  readonly text: string;
  /** The fingerprint of a cluster key. */
  readonly fingerprint?: string;
  /** For a signing key, its line for a file of `-trusted-keys`. */
  readonly trusted?: string;
}

/** The output of `keygen`. It contains the secret only if that was not written to a `file`. */
export function keyOutput({ text, fingerprint, trusted }: GeneratedKey, file?: string): Output {
  const document: KeyRecord = {
    ...(file === undefined ? { key: text.trimEnd() } : { file }),
    fingerprint,
    trusted_key: trusted,
  };
  if (file === undefined) return { text: () => text, document };
  return { text: () => `${printable(trusted ?? `${file}: key ${fingerprint}`)}\n`, document };
}

function clusterKey(key: Uint8Array): GeneratedKey {
  return { text: `${Buffer.from(key).toString("base64")}\n`, fingerprint: fingerprintOf(key) };
}

function signingKey(name: string): GeneratedKey {
  const text = generateSigningKey();
  const { publicKey } = parseSigningKey(text, { source: "the new key" });
  return { text, trusted: formatAllowedSigner({ name, publicKey }) };
}
