/**
 * A named token as an entry of a replicated map. The key is its name; a revocation removes the key.
 * @module
 */
import { WireError } from "../../../base/errors.ts";
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import {
  bytes,
  checked,
  count,
  decodeMessage,
  encodeMessage,
  type Fields,
  mapped,
  oneOf,
  optional,
  row,
  text,
} from "../../../base/msgpack_codec.ts";
import { CONFINED_PATHS } from "../../../model/confined_paths.ts";
import { type Role, ROLES } from "./caller.ts";
import { TOKEN_KEY_BYTES, type TokenVerifier } from "./named_token.ts";

/** The collection of named tokens. */
export const TOKENS = "tokens";
/** Maximum number of names, those of revoked tokens included. */
export const TOKEN_NAMES_MAX = 1_000;
const VALUE_MAX_BYTES = 1_024;

/** The properties of a token that are not secret. */
export interface TokenGrant {
  readonly role: Role;
  /** By the clock of its creator, in Unix milliseconds. */
  readonly createdAtMs: number;
  /** The user who created it, as `gcheck` states it. */
  readonly author: string;
  /** By the clock of each daemon, in Unix milliseconds; absent if it does not expire. */
  readonly expiresAtMs?: number;
  /** As in `Caller`. */
  readonly paths?: readonly string[];
}

/** The value of an entry. */
export interface StoredToken extends TokenGrant, TokenVerifier {}

/** A token in the list of tokens. */
export interface TokenInfo extends TokenGrant {
  readonly name: string;
  /** Why this daemon does not accept it; absent if it does. */
  readonly refusal?: string;
}

/**
 * The wire format of a grant. Other roles and restrictions are in `later`.
 */
export interface SentGrant extends Pick<TokenGrant, "createdAtMs" | "author"> {
  readonly role: "view" | "check" | "admin";
  readonly later?: Pick<TokenGrant, "role" | "expiresAtMs" | "paths">;
}

/** The latest time that a `Date` can hold. */
const TIME = count(8.64e15);

/** The codecs of a `SentGrant`. */
export const GRANT_FIELDS: Fields<SentGrant> = {
  role: oneOf(["view", "check", "admin"]),
  createdAtMs: TIME,
  author: text({ max: NAME_MAX_BYTES }),
  later: optional(row<NonNullable<SentGrant["later"]>>({
    role: oneOf(ROLES),
    expiresAtMs: optional(TIME),
    paths: optional(CONFINED_PATHS),
  })),
};

/**
 * Converts the grant in a value to its wire format. `later` is omitted if the role is the whole grant.
 */
export function sentGrant<T extends TokenGrant>(
  { role, expiresAtMs, paths, ...rest }: T,
): Omit<T, "role" | "expiresAtMs" | "paths"> & Pick<SentGrant, "role" | "later"> {
  const known = role === "metrics" || role === "operator" ? "view" : role;
  const isPlain = (role === "view" || role === "admin") && expiresAtMs === undefined;
  return { ...rest, role: known, ...(!isPlain && { later: { role, expiresAtMs, paths } }) };
}

/** The reverse of `sentGrant`. */
export function receivedGrant<T extends SentGrant>(
  { later, role, ...rest }: T,
): Omit<T, "later" | "role"> & Pick<TokenGrant, "role" | "expiresAtMs" | "paths"> {
  return { ...rest, role, ...later };
}

const KEY = checked(bytes({ max: TOKEN_KEY_BYTES }), (key, at) => {
  if (key.length === TOKEN_KEY_BYTES) return key;
  throw new WireError("malformed", `${at} must be ${TOKEN_KEY_BYTES} bytes long`);
});

const { later, ...FIRST_FIELDS } = GRANT_FIELDS;

/**
 * The codec of a stored token. The real key of a restricted token is in `laterKey`, and `storedKey` has a
 * dummy that no proof matches. So a daemon that ignores the restrictions never accepts the token.
 */
const STORED = mapped<StoredToken, SentGrant & TokenVerifier & { readonly laterKey?: Uint8Array }>(
  row({ ...FIRST_FIELDS, storedKey: KEY, serverKey: KEY, later, laterKey: optional(KEY) }),
  {
    write(token) {
      const sent = sentGrant(token);
      if (sent.later === undefined) return sent;
      return { ...sent, storedKey: new Uint8Array(TOKEN_KEY_BYTES), laterKey: token.storedKey };
    },
    read: ({ laterKey, ...sent }) => ({
      ...receivedGrant(sent),
      storedKey: laterKey ?? sent.storedKey,
    }),
  },
);

/** Encodes the value of an entry. */
export function encodeStoredToken(token: StoredToken): Uint8Array {
  return encodeMessage(STORED, token);
}

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeStoredToken(value: Uint8Array): StoredToken {
  return decodeMessage(value, { codec: STORED, what: "the token", maxBytes: VALUE_MAX_BYTES });
}
