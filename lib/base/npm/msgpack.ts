/**
 * The encoder of `@std/msgpack` from the npm package `deno-std` (MIT). Its decoder is not exported: it
 * recurses and has no length limits. `lib/base/npm/msgpack_decode.ts` decodes what a socket received.
 * @module
 */
export { encode, type ValueMap, type ValueType } from "npm:deno-std@1.6.0/msgpack/encode.js";
