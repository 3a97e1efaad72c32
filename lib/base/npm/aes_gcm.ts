/**
 * AES-GCM of `@noble/ciphers` (MIT; version 1.0 was audited in 2024), for keys of 192 bits, which
 * Deno's `node:crypto` does not support in this mode.
 * @module
 */
export { gcm } from "npm:@noble/ciphers@2.5.0/aes.js";
