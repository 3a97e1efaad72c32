/**
 * ChaCha20-Poly1305 of `@noble/ciphers` (MIT), which `node:crypto` lacks in Deno 2.6.
 * @module
 */
export { chacha20poly1305 } from "npm:@noble/ciphers@2.5.0/chacha.js";
