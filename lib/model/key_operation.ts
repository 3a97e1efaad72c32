/**
 * Changes of the cluster's encryption keys while it runs: the operation in a batch's body, and the keys that
 * a node's report lists.
 * @module
 */
import { isFingerprint, KEY_SIZES } from "./key_format.ts";
import { bytes, checked, type Codec, malformed, taggedRow, text } from "../base/msgpack_codec.ts";

/**
 * What every node is to do with its keyring:
 * - `install`: add a key of 16, 24 or 32 bytes for decryption.
 * - `use`: encrypt with an installed key.
 * - `remove`: delete a key that is not used for encryption.
 * - `list`: report the installed keys.
 */
export type KeyOperation =
  | { readonly type: "install"; readonly key: Uint8Array }
  | { readonly type: "use"; readonly fingerprint: string }
  | { readonly type: "remove"; readonly fingerprint: string }
  | { readonly type: "list" };

/** The keys of one node, by fingerprint. */
export interface KeyListing {
  /** The key that it encrypts with. */
  readonly primary: string;
  /** All keys that it decrypts with, the primary one included. */
  readonly held: readonly string[];
}

/** Maximum keys in a listing. A keyring file may contain more keys than operations would install. */
export const KEYS_LISTED_MAX = 1_000;

const FINGERPRINT_MAX_BYTES = 64;
const KEY_MAX_BYTES = Math.max(...KEY_SIZES);

/** A key's fingerprint as it travels. */
export const FINGERPRINT: Codec<string> = checked(
  text({ max: FINGERPRINT_MAX_BYTES }),
  (name, at) => {
    if (!isFingerprint(name)) throw malformed(at, "a fingerprint of 16 hex digits");
    return name;
  },
);

/** A key operation as it travels in a batch's body. */
export const KEY_OPERATION: Codec<KeyOperation> = taggedRow<KeyOperation, "type">("type", {
  install: {
    key: checked(bytes({ max: KEY_MAX_BYTES }), (key, at) => {
      if (!KEY_SIZES.includes(key.length)) {
        throw malformed(at, `a key of ${KEY_SIZES.join(", ")} bytes`);
      }
      return new Uint8Array(key);
    }),
  },
  use: { fingerprint: FINGERPRINT },
  remove: { fingerprint: FINGERPRINT },
  list: {},
});
