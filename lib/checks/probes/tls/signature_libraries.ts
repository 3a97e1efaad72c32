/**
 * Passes a signature to the library that verifies its algorithm. Loaded when the first one is verified.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash, createPublicKey, verify } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { ed25519, ed448, p521 } from "../../../base/npm/curves.ts";
import {
  mgf1,
  PKCS1_SHA256,
  PKCS1_SHA384,
  PKCS1_SHA512,
  PSS,
  sha256,
  sha384,
  sha512,
} from "../../../base/npm/rsa.ts";

/** The public key of a certificate. */
export type PublicKey =
  | { readonly type: "rsa"; readonly bits: number; readonly n: bigint; readonly e: bigint }
  | { readonly type: "p256" | "p384"; readonly spki: Uint8Array }
  | { readonly type: "p521" | "ed25519" | "ed448"; readonly point: Uint8Array }
  | { readonly type: "unknown" };

/** The hash functions that are strong enough for a signature. */
export type Hash = "sha256" | "sha384" | "sha512";

/** How a signature was made; `weak` is with MD5 or SHA-1. */
export type SignatureAlgorithm =
  | { readonly type: "pkcs1" | "ecdsa"; readonly hash: Hash }
  | { readonly type: "pss"; readonly hash: Hash; readonly saltBytes: number }
  | { readonly type: "eddsa" | "weak" };

/** Whether a signature is valid. Rejects with the error of the library if it or the key is malformed. */
export async function verifyWithLibrary(
  key: PublicKey,
  algorithm: SignatureAlgorithm,
  signature: Uint8Array,
  signed: Uint8Array,
): Promise<boolean> {
  // Yield to the event loop: one verification can take tens of milliseconds, and a chain needs several.
  await setImmediate();
  if (key.type === "rsa" && algorithm.type === "pkcs1") {
    const schemes = { sha256: PKCS1_SHA256, sha384: PKCS1_SHA384, sha512: PKCS1_SHA512 };
    return schemes[algorithm.hash].verify(key, signed, signature);
  }
  if (key.type === "rsa" && algorithm.type === "pss") {
    const hash = { sha256, sha384, sha512 }[algorithm.hash];
    return PSS(hash, mgf1(hash), algorithm.saltBytes).verify(key, signed, signature);
  }
  if ((key.type === "p256" || key.type === "p384") && algorithm.type === "ecdsa") {
    const publicKey = createPublicKey({ key: Buffer.from(key.spki), format: "der", type: "spki" });
    return verify(algorithm.hash, signed, publicKey, signature);
  }
  if (key.type === "p521" && algorithm.type === "ecdsa") {
    const digest = createHash(algorithm.hash).update(signed).digest();
    return p521.verify(signature, digest, key.point, {
      prehash: false,
      lowS: false,
      format: "der",
    });
  }
  if ((key.type === "ed25519" || key.type === "ed448") && algorithm.type === "eddsa") {
    return (key.type === "ed448" ? ed448 : ed25519).verify(signature, signed, key.point);
  }
  return false;
}
