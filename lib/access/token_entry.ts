/**
 * A named token as an entry of a replicated map. The key is its name; a revocation removes the key.
 * @module
 */
import { WireError } from "../base/errors.ts";
import { NAME_MAX_BYTES } from "../base/limits.ts";
import {
  bytes,
  checked,
  count,
  decodeMessage,
  encodeMessage,
  type Fields,
  oneOf,
  row,
  text,
} from "../base/msgpack_codec.ts";
import { type Role, ROLES } from "./caller.ts";
import { TOKEN_KEY_BYTES, type TokenVerifier } from "./named_token.ts";

/** The collection of named tokens. */
export const TOKENS = "tokens";
/** Maximum number of names, those of revoked tokens included. */
export const TOKEN_NAMES_MAX = 1_000;
const VALUE_MAX_BYTES = 1_024;

/** What is not secret of a token. */
export interface TokenGrant {
  readonly role: Role;
  /** By the clock of its creator, in Unix milliseconds. */
  readonly createdAtMs: number;
  /** The user who created it, as `gcheck` states it. */
  readonly author: string;
}

/** The value of an entry. */
export interface StoredToken extends TokenGrant, TokenVerifier {}

/** A token in the list of tokens. */
export interface TokenInfo extends TokenGrant {
  readonly name: string;
  /** Why this daemon does not accept it; absent if it does. */
  readonly refusal?: string;
}

/** The codecs of a `TokenGrant`. */
export const GRANT_FIELDS: Fields<TokenGrant> = {
  role: oneOf(ROLES),
  // The latest time that a `Date` can hold.
  createdAtMs: count(8.64e15),
  author: text({ max: NAME_MAX_BYTES }),
};

const KEY = checked(bytes({ max: TOKEN_KEY_BYTES }), (key, at) => {
  if (key.length === TOKEN_KEY_BYTES) return key;
  throw new WireError("malformed", `${at} must be ${TOKEN_KEY_BYTES} bytes long`);
});

const STORED = row<StoredToken>({ ...GRANT_FIELDS, storedKey: KEY, serverKey: KEY });

/** Encodes the value of an entry. */
export function encodeStoredToken(token: StoredToken): Uint8Array {
  return encodeMessage(STORED, token);
}

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeStoredToken(value: Uint8Array): StoredToken {
  return decodeMessage(value, { codec: STORED, what: "the token", maxBytes: VALUE_MAX_BYTES });
}
