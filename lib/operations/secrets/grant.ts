/**
 * The grant of `gcheck secret send`: an operator's signed list of the members that may get some versions of
 * secrets from other members.
 *
 * A member passes a value on only if:
 * G1. It trusts the key of the grant, and that key could have set the entry.
 * G2. The grant is at most `GRANT_MS` old by its own clock.
 * G3. The grant names the hash of its newest entry. So a grant is worthless after a change, and in another cluster.
 * G4. The grant names the recipient for that entry, with the address that the recipient has now.
 * G5. The recipient is in the target of the entry.
 *
 * A grant that is replayed in time can only give the same value to the same member again.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { NAME_MAX_BYTES, SIGNED_CLOCK_TOLERANCE_MS } from "../../base/limits.ts";
import {
  bytes,
  type Codec,
  count,
  type Decoded,
  encodeMessage,
  list,
  oneOf,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { type Entry, ENTRY_NAME, HASH_BYTES } from "../../gossip/replication/entry.ts";
import { AUTHOR } from "../../model/sender.ts";
import { SECRET_NAMES_MAX } from "./entry.ts";

/** How long a grant is valid. */
export const GRANT_MS: number = 10 * 60_000;
/** Maximum size of an encoded grant. */
export const GRANT_MAX_BYTES: number = 256 * 1024;
/** Maximum members of a grant. */
export const GRANT_MEMBERS_MAX = 1_000;

/** A domain separator, so that the signature of a grant is not valid for anything else. */
const CONTEXT = "gossipcheck secret grant 1";

/** Which members may get which versions. */
export type SecretGrant = Omit<Decoded<typeof GRANT>, "context">;
/** The signed content. */
export const GRANT = row({
  context: oneOf([CONTEXT]),
  /** Its time is the start of the validity. */
  author: AUTHOR,
  members: list(
    row({ name: text({ min: 1, max: NAME_MAX_BYTES }), address: text({ max: 300 }) }),
    GRANT_MEMBERS_MAX,
  ),
  versions: list(
    row({
      collection: ENTRY_NAME,
      key: ENTRY_NAME,
      hash: text({ max: 2 * HASH_BYTES }),
      /** The recipients, by their positions in `members`. */
      to: list(count(GRANT_MEMBERS_MAX), GRANT_MEMBERS_MAX),
    }),
    SECRET_NAMES_MAX,
  ),
});

/** An encoded `SecretGrant`, and its signature, which is empty if it is not signed. */
export type SignedGrant = Pick<Entry, "content" | "signature">;

/** A grant in a request and in a call. */
export const SIGNED_GRANT: Codec<SignedGrant> = row<SignedGrant>({
  content: bytes({ max: GRANT_MAX_BYTES }),
  signature: bytes({ max: 256 }),
});

/** Encodes a grant: these bytes are signed. */
export function encodeGrant(grant: SecretGrant): Uint8Array {
  return encodeMessage(GRANT, { context: CONTEXT, ...grant });
}

/** Decodes a grant; undefined if it is malformed. */
export function readGrant({ content }: SignedGrant): SecretGrant | undefined {
  return tryDecode(GRANT, content);
}

/** The members that a grant names for exactly this version of an entry. */
export function listGrantees(
  { members, versions }: SecretGrant,
  entry: Entry,
): SecretGrant["members"] {
  const version = versions.find(({ collection, key, hash }) =>
    collection === entry.collection && key === entry.key && hash === entry.hash
  );
  return [...new Set(version?.to)].flatMap((index) => members[index] ?? []);
}

/** Rule G2: why a grant is not valid at this Unix time. */
export function explainUntimely(
  { author: { atMs } }: SecretGrant,
  wallMs: number,
): string | undefined {
  const remedy = "repeat the command, or correct the clock that is wrong";
  if (atMs - wallMs > SIGNED_CLOCK_TOLERANCE_MS) {
    return `by its clock the request was signed in the future: ${remedy}`;
  }
  if (wallMs - atMs < GRANT_MS) return undefined;
  return `by its clock the request was signed over ${formatDuration(GRANT_MS)} ago: ${remedy}`;
}
