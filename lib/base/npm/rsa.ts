/**
 * `micro-rsa-dsa-dh` (MIT), with the hash functions that it takes: verifies RSA signatures. Deno's own
 * verification refuses keys of over 4,096 bits, and `node:crypto` lacks PSS in Deno 2.6.
 * @module
 */
export { sha256, sha384, sha512 } from "npm:@noble/hashes@2.5.1/sha2.js";
export {
  mgf1,
  PKCS1_SHA256,
  PKCS1_SHA384,
  PKCS1_SHA512,
  PSS,
} from "npm:micro-rsa-dsa-dh@0.4.1/rsa.js";
