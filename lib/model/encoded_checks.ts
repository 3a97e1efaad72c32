/**
 * Encodes a list of checks once, and decodes equal bytes to the same list. An unchanged schedule is therefore
 * recognized without comparing its checks, and its versions share all that `memoize` derives from them.
 * @module
 */
import { createHash } from "node:crypto";
import { BoundedMap } from "../base/bounded_map.ts";
import { memoize } from "../base/memoize.ts";
import { malformed } from "../base/msgpack_codec.ts";
import { decodeBody, encodeBody } from "./body.ts";
import type { Check } from "./check.ts";

const ENCODED = new WeakMap<readonly Check[], Uint8Array>();
/** By the SHA-256 of the bytes. It has room for several versions of each schedule, and keeps none alive. */
const DECODED = new BoundedMap<string, WeakRef<readonly Check[]>>({ max: 512 });

/** The checks as the body of a batch. The bytes are shared, so the caller must not change or free them. */
export function encodeChecks(checks: readonly Check[]): Uint8Array {
  const bytes = ENCODED.get(checks) ?? encodeBody({ type: "checks", checks });
  ENCODED.set(checks, bytes);
  return bytes;
}

/** Decodes the result of `encodeChecks`. Raises `WireError`, which names `at`. */
export function decodeChecks(bytes: Uint8Array, at: string): readonly Check[] {
  const digest = hash(bytes);
  const known = DECODED.get(digest)?.deref();
  if (known !== undefined) return known;
  const body = decodeBody(bytes);
  if (body.type !== "checks") throw malformed(at, "checks");
  DECODED.setAndEvict(digest, new WeakRef(body.checks));
  return body.checks;
}

/** The checks as a member would decode them. Raises `WireError` if it would refuse them. */
export const roundTripChecks: (checks: readonly Check[]) => readonly Check[] = memoize((checks) => {
  const bytes = encodeChecks(checks);
  const decoded = decodeChecks(bytes, "a batch's body");
  ENCODED.set(decoded, bytes);
  return decoded;
});

/** The SHA-256 of the encoded checks. It does not keep the bytes, which a daemon has no other use for. */
export function hashChecks(checks: readonly Check[]): string {
  return hash(ENCODED.get(checks) ?? encodeBody({ type: "checks", checks }));
}

function hash(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
