/**
 * Reads the Ed25519 keys of OpenSSH: private keys (PROTOCOL.key of OpenSSH) and `.pub` files.
 * @module
 */
import { Buffer } from "node:buffer";
import { UsageError, WireError } from "../../base/errors.ts";
import { contentLines } from "../../base/text_encoding.ts";
import { PUBLIC_KEY_BYTES, type SigningKey, signingKeyOf } from "./signing.ts";
import { SSH_ED25519, SshReader } from "./ssh_wire.ts";

const BEGIN = "-----BEGIN OPENSSH PRIVATE KEY-----";
const MAGIC = "openssh-key-v1\0";
/** The start of a public key's line; `sk-` marks the keys of hardware tokens. */
const PUBLIC_LINE = /^(?:ssh|ecdsa|sk)-\S+ AAAA/;

/** A key of which only the public half can be read: ssh-agent must sign with it. */
export type PublicHalf = Pick<SigningKey, "publicKey"> & { readonly sign?: undefined };

/** Whether a text begins with a public key of SSH, as a `.pub` file does. */
export function isSshPublicKey(text: string): boolean {
  return PUBLIC_LINE.test(contentLines(text)[0] ?? "");
}

/**
 * Parses an OpenSSH key. From a public key, or from a private key with a passphrase, only the public half is
 * read. If there are several public keys, as in the output of `ssh-add -L`, the first Ed25519 key is used.
 * Returns undefined if the text is not an OpenSSH key. Raises a `UsageError` that names `source`, and never
 * quotes its content.
 */
export function parseSshKey(
  text: string,
  { source }: { readonly source: string },
): SigningKey | PublicHalf | undefined {
  const lines = contentLines(text);
  if (lines[0] !== BEGIN && !isSshPublicKey(text)) return undefined;
  let key: SigningKey | PublicHalf | undefined;
  try {
    key = lines[0] === BEGIN ? privateKeyOf(lines) : publicKeyOf(lines);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new UsageError(`${source} does not contain a complete OpenSSH key; copy the file again`);
  }
  if (key !== undefined) return key;
  throw new UsageError(
    `${source} is a key of another type than ${SSH_ED25519}; make one with "ssh-keygen -t ed25519"`,
  );
}

function publicKeyOf(lines: readonly string[]): PublicHalf | undefined {
  const encoded = lines.find((line) => line.startsWith(`${SSH_ED25519} `))?.split(" ")[1];
  return encoded === undefined ? undefined : publicHalfOf(Buffer.from(encoded, "base64"));
}

function privateKeyOf(lines: readonly string[]): SigningKey | PublicHalf | undefined {
  const encoded = lines.filter((line) => !line.startsWith("-----")).join("");
  const file = new SshReader(Buffer.from(encoded, "base64"));
  if (new TextDecoder().decode(file.take(MAGIC.length)) !== MAGIC) throw malformed();
  const cipher = file.text();
  file.bytes(); // Skip the key derivation function.
  file.bytes(); // Skip the options of that function.
  if (file.number() !== 1) throw malformed();
  const half = publicHalfOf(file.bytes());
  if (half === undefined || cipher !== "none") return half;
  const secret = new SshReader(file.bytes());
  secret.take(8); // Skip the check numbers.
  secret.bytes(); // Skip the key type.
  secret.bytes(); // Skip the public key.
  // The seed, followed by the public key.
  const key = signingKeyOf(new SshReader(secret.bytes()).take(PUBLIC_KEY_BYTES));
  if (Buffer.compare(key.publicKey, half.publicKey) !== 0) throw malformed();
  return key;
}

/** Undefined for a key of another type. */
function publicHalfOf(blob: Uint8Array): PublicHalf | undefined {
  const reader = new SshReader(blob);
  if (reader.text() !== SSH_ED25519) return undefined;
  const publicKey = new Uint8Array(reader.bytes());
  if (publicKey.length !== PUBLIC_KEY_BYTES) throw malformed();
  return { publicKey };
}

function malformed(): WireError {
  return new WireError("malformed", "an OpenSSH key is malformed");
}
