/**
 * A secret's entry in a replicated map, which every member stores. The key is the name of the secret.
 *
 * The entry contains the target and a _commitment_ to the value, but not the value. The commitment is an HMAC
 * whose key, the salt, is sent and stored only together with the value. So a member can verify a value
 * against the signed entry, while a member without the value cannot test guesses.
 *
 * Besides the current value, an entry may commit to the previous value and to a staged one. A member
 * identifies its values by these commitments, so an entry can stage, promote or restore a value without
 * sending the other values again.
 * @module
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { PATH_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  bytes,
  type Codec,
  count,
  type Decoded,
  encodeMessage,
  oneOf,
  optional,
  row,
  text,
  trailing,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { isBinarySecret, SECRET_MAX_BYTES } from "../../base/secret_text.ts";
import { type Entry, ENTRY_NAME } from "../../gossip/replication/entry.ts";
import { NAMED_VERSIONS } from "../../model/secret_versions.ts";
import { TARGET } from "../../model/target.ts";
import { memoize } from "../../base/memoize.ts";

/** The collection of secrets. */
export const SECRETS = "secrets";
/** The collection of the receivers of `gcheck notify set`, whose entries are like those of secrets. */
export const RECEIVERS = "receivers";
/** Maximum number of secrets. */
export const SECRETS_MAX = 256;
/** Maximum number of names, including the names of removed secrets. */
export const SECRET_NAMES_MAX = 1_000;
/** Length of a salt, and of a commitment. */
export const SALT_BYTES = 32;
/** What `isSecretName` accepts, for messages. */
export const SECRET_NAME_RULE = "up to 64 letters, digits, _, . and -, without . or - at the start";

/** A domain separator, so that the signature of a comparison is not valid for anything else. */
const COMPARISON_CONTEXT = "gossipcheck secret comparison 1";

/** A secret's value with the key of its commitment. */
export interface SaltedValue {
  readonly salt: Uint8Array;
  readonly value: string;
}

/** Asks a member whether its value of a secret has this commitment with this salt. */
export interface SecretComparison {
  readonly name: string;
  readonly salt: Uint8Array;
  readonly commitment: Uint8Array;
  /** Whether it asks about the staged value. */
  readonly isOfStaged?: boolean | undefined;
}

/** An encoded `SecretComparison`, and its signature, which is empty if it is not signed. */
export type SignedComparison = Pick<Entry, "content" | "signature">;

const DIGEST = bytes({ min: SALT_BYTES, max: SALT_BYTES });

/** The value of an entry. */
export type SecretDefinition = Decoded<typeof DEFINITION>;
const DEFINITION = row({
  target: TARGET,
  /** As `commitTo` makes it. */
  commitment: DIGEST,
  /** The argument of the `gcheck apply` that has set it; absent after `gcheck secret set`. */
  fleetFile: optional(text({ max: PATH_MAX_BYTES })),
  /** The version of the current value, if it differs from the counter of the entry. */
  version: optional(count()),
  /** The commitment to the value that `secret rollback` restores. */
  previous: optional(DIGEST),
  /**
   * The commitment to a staged value. A schedule uses that value only if it names this entry's counter as the
   * version of the secret.
   */
  staged: optional(DIGEST),
  /** The other secrets and the schedules that one command has sent with the current value. */
  withSecrets: optional(NAMED_VERSIONS),
  withSchedules: optional(NAMED_VERSIONS),
});

const COMPARISON = row<SecretComparison & { readonly context: typeof COMPARISON_CONTEXT }>({
  context: oneOf([COMPARISON_CONTEXT]),
  name: ENTRY_NAME,
  salt: DIGEST,
  commitment: DIGEST,
  isOfStaged: trailing(boolean),
});

/** A value in a request and in a call. Its errors do not quote it. */
export const SALTED_VALUE: Codec<SaltedValue> = row<SaltedValue>({
  salt: DIGEST,
  value: text({ min: 1, max: SECRET_MAX_BYTES }),
});

/** A comparison in a request and in a call. */
export const SIGNED_COMPARISON: Codec<SignedComparison> = row<SignedComparison>({
  content: bytes({ max: 1_024 }),
  signature: bytes({ max: 256 }),
});

/**
 * Whether a string is a valid name for a secret. The name is used for its file, and in `{{secrets.NAME}}`.
 */
export function isSecretName(name: string): boolean {
  return /^\w[\w.-]{0,63}$/.test(name);
}

/** Tells the two collections apart. */
export interface SecretKind {
  readonly isReceiver?: boolean | undefined;
}

/** `SECRETS` or `RECEIVERS`. */
export function findCollection({ isReceiver }: SecretKind): string {
  return isReceiver ? RECEIVERS : SECRETS;
}

/** The name of a value in logs: `db` for a secret, and `receiver/ops` for a receiver. */
export function labelSecret(collection: string, name: string): string {
  return collection === RECEIVERS ? `receiver/${name}` : name;
}

/** The commitment to a value: HMAC-SHA-256 with the salt as its key. */
export function commitTo({ salt, value }: SaltedValue): Uint8Array {
  // The suffix is a part of the signed commitments.
  const suffix = isBinarySecret(value) ? "\0binary" : "";
  return new Uint8Array(createHmac("sha256", salt).update(value + suffix).digest());
}

/** Whether a value matches a commitment. */
export function matchesCommitment(
  salted: SaltedValue,
  commitment: Uint8Array | undefined,
): boolean {
  return commitment !== undefined && timingSafeEqual(commitTo(salted), commitment);
}

/** Encodes the value of an entry. */
export function encodeSecretDefinition(definition: SecretDefinition): Uint8Array {
  return encodeMessage(DEFINITION, definition);
}

/** The definition in an entry; undefined for no entry, a removal, or a malformed value. */
export function readSecretDefinition(entry: Entry | undefined): SecretDefinition | undefined {
  return entry?.value && decodeOnce(entry.value);
}

const decodeOnce = memoize((value: Uint8Array) => tryDecode(DEFINITION, value));

/** The version of the current value of an entry. */
export function valueVersion(entry: Entry): number {
  return readSecretDefinition(entry)?.version ?? entry.counter;
}

/** Encodes a comparison: these bytes are signed. */
export function encodeComparison(comparison: SecretComparison): Uint8Array {
  return encodeMessage(COMPARISON, { context: COMPARISON_CONTEXT, ...comparison });
}

/** Decodes a comparison; undefined if it is malformed. */
export function readComparison({ content }: SignedComparison): SecretComparison | undefined {
  return tryDecode(COMPARISON, content);
}
