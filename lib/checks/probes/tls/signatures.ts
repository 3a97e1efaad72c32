/**
 * Public keys and signature algorithms of certificates.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { DerReader, type DerValue, TAG, unsigned } from "./der.ts";
import type { Hash, PublicKey, SignatureAlgorithm } from "./signature_libraries.ts";

export type { Hash, PublicKey, SignatureAlgorithm };

/** A signature, with what it signs. */
export interface SignedData {
  readonly signed: Uint8Array;
  readonly signatureAlgorithm: SignatureAlgorithm | undefined;
  readonly signature: Uint8Array;
}

/** The limits of OpenSSL; they bound the time of a verification. */
const RSA_MAX_BITS = 16_384;
const RSA_MAX_EXPONENT = 2n ** 64n;

/** Object identifiers (RFC 4055, RFC 5480, RFC 5758, RFC 8410). */
const RSA = "2a864886f70d010101";
const RSA_PSS = "2a864886f70d01010a";
const ELLIPTIC = "2a8648ce3d0201";
const ED25519 = "2b6570";
const ED448 = "2b6571";
const P256 = "2a8648ce3d030107";
const P384 = "2b81040022";
const P521 = "2b81040023";
const HASHES: Readonly<Record<string, Hash>> = {
  "608648016503040201": "sha256",
  "608648016503040202": "sha384",
  "608648016503040203": "sha512",
};
const ALGORITHMS: Readonly<Record<string, SignatureAlgorithm>> = {
  "2a864886f70d010104": { type: "weak" },
  "2a864886f70d010105": { type: "weak" },
  "2a864886f70d01010b": { type: "pkcs1", hash: "sha256" },
  "2a864886f70d01010c": { type: "pkcs1", hash: "sha384" },
  "2a864886f70d01010d": { type: "pkcs1", hash: "sha512" },
  "2a8648ce3d0401": { type: "weak" },
  "2a8648ce3d040302": { type: "ecdsa", hash: "sha256" },
  "2a8648ce3d040303": { type: "ecdsa", hash: "sha384" },
  "2a8648ce3d040304": { type: "ecdsa", hash: "sha512" },
  [ED25519]: { type: "eddsa" },
  [ED448]: { type: "eddsa" },
};

/** Decodes a SubjectPublicKeyInfo. Raises `WireError`. */
export function readPublicKey({ content, encoded: spki }: DerValue): PublicKey {
  const fields = new DerReader(content);
  const algorithm = fields.inner();
  const oid = algorithm.oid();
  const point = fields.bytesOfBits();
  if (oid === RSA || oid === RSA_PSS) {
    const numbers = new DerReader(point).inner();
    const n = unsigned(numbers.next(TAG.integer));
    const e = unsigned(numbers.next(TAG.integer));
    const bits = n.toString(2).length;
    if (bits <= RSA_MAX_BITS && e < RSA_MAX_EXPONENT) return { type: "rsa", bits, n, e };
  }
  if (oid === ED25519) return { type: "ed25519", point };
  if (oid === ED448) return { type: "ed448", point };
  const curve = oid === ELLIPTIC ? algorithm.optional(TAG.oid)?.toHex() : undefined;
  if (curve === P256) return { type: "p256", spki };
  if (curve === P384) return { type: "p384", spki };
  return curve === P521 ? { type: "p521", point } : { type: "unknown" };
}

/** Decodes an AlgorithmIdentifier; `undefined` if the algorithm is not known. Raises `WireError`. */
export function readSignatureAlgorithm(fields: DerReader): SignatureAlgorithm | undefined {
  const oid = fields.oid();
  if (oid !== RSA_PSS) return ALGORITHMS[oid];
  // Hash function (default: SHA-1), mask function and length of the salt (RFC 4055, section 3.1).
  const parameters = fields.inner();
  const [named, , salt] = [0xa0, 0xa1, 0xa2].map((tag) => parameters.optional(tag));
  if (named === undefined) return { type: "weak" };
  const hash = HASHES[new DerReader(named).inner().oid()];
  const saltBytes = salt ? Number(unsigned(new DerReader(salt).next(TAG.integer))) : 20;
  return hash && { type: "pss", hash, saltBytes };
}

/**
 * Whether the owner of a key made a signature; never for a weak one. Rejects with `HostError` if the
 * type of the key or the algorithm is not known.
 */
export async function isSignedBy(key: PublicKey, message: SignedData): Promise<boolean> {
  const { signed, signatureAlgorithm: algorithm, signature } = message;
  if (key.type === "unknown" || algorithm === undefined) {
    throw new HostError(
      "cannot verify a signature of an unsupported algorithm; supported are RSA, ECDSA on " +
        "P-256, P-384 and P-521, and EdDSA, with SHA-256, SHA-384 or SHA-512",
    );
  }
  const { verifyWithLibrary } = await import("./signature_libraries.ts");
  try {
    return await verifyWithLibrary(key, algorithm, signature, signed);
  } catch {
    // The key or the signature is malformed.
    return false;
  }
}
