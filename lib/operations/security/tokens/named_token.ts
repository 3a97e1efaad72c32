/**
 * Named tokens: their text, `gct_NAME_SECRET`, and their keys. The keys are derived as in SCRAM (RFC 5802
 * section 3) with SHA-256. The secret is random, so it needs no salt. Nodes store only a verifier, which is
 * not enough to impersonate the token's owner.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import type { Random } from "../../../base/platform/runtime.ts";

/** Length of the secret and of each key. */
export const TOKEN_KEY_BYTES = 32;
/** Continues "is not accepted" for a token whose entry lacks a trusted signature. */
export const UNSIGNED_TOKEN = "because the daemon requires signatures, and no trusted key has " +
  'signed the token: on a member, run "gcheck token list" for the remedy';
/** What `isTokenName` accepts, for messages. */
export const TOKEN_NAME_RULE =
  "up to 64 letters, digits, dots, hyphens and underscores, the first a letter or a digit";

/** A token as its holder has it. */
export interface NamedToken {
  readonly name: string;
  readonly secret: Uint8Array;
}

/** What a node stores of a token. */
export interface TokenVerifier {
  /** Verifies the proof of a client. */
  readonly storedKey: Uint8Array;
  /** Authenticates the daemon, and the frames of a connection. */
  readonly serverKey: Uint8Array;
}

/** Whether a token may have this name. */
export function isTokenName(name: string): boolean {
  return /^[a-z0-9][\w.-]{0,63}$/i.test(name);
}

/** A token with a new secret. */
export function newNamedToken(name: string, random: Pick<Random, "bytes">): NamedToken {
  return { name, secret: random.bytes(TOKEN_KEY_BYTES) };
}

/** The text of a token, which is also a valid bearer token of HTTP. */
export function formatNamedToken({ name, secret }: NamedToken): string {
  return `gct_${name}_${Buffer.from(secret).toString("hex")}`;
}

/** Parses a token; undefined if the string is not a named token. */
export function parseNamedToken(text: string): NamedToken | undefined {
  const [, name = "", digits = ""] = /^gct_(.{1,64})_([0-9a-f]{64})$/.exec(text) ?? [];
  if (!isTokenName(name)) return undefined;
  return { name, secret: new Uint8Array(Buffer.from(digits, "hex")) };
}

/** The verifier of a token. */
export function verifierOf({ secret }: NamedToken): TokenVerifier {
  return { storedKey: sha256(hmac(secret, "Client Key")), serverKey: hmac(secret, "Server Key") };
}

/** The proof that a client has the token, valid only for a challenge that is new for each connection. */
export function tokenProof({ secret }: NamedToken, challenge: Uint8Array): Uint8Array {
  const clientKey = hmac(secret, "Client Key");
  return xor(clientKey, hmac(sha256(clientKey), challenge));
}

/** Verifies a result of `tokenProof`, in constant time. */
export function isTokenProof(
  proof: Uint8Array | undefined,
  { storedKey }: TokenVerifier,
  challenge: Uint8Array,
): boolean {
  return proof?.length === TOKEN_KEY_BYTES &&
    timingSafeEqual(sha256(xor(proof, hmac(storedKey, challenge))), storedKey);
}

function hmac(key: Uint8Array, data: string | Uint8Array): Uint8Array {
  return new Uint8Array(createHmac("sha256", key).update(data).digest());
}

function sha256(data: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(data).digest());
}

function xor(a: Uint8Array, b: Uint8Array): Uint8Array {
  return a.map((byte, index) => byte ^ b[index]!);
}
