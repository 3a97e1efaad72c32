/**
 * `@noble/curves` (MIT; audited): verifies signatures on the elliptic curves that `node:crypto` lacks
 * in Deno 2.6.
 * @module
 */
export { ed25519 } from "npm:@noble/curves@2.5.2/ed25519.js";
export { ed448 } from "npm:@noble/curves@2.5.2/ed448.js";
export { p521 } from "npm:@noble/curves@2.5.2/nist.js";
