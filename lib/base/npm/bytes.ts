/** `@std/bytes` from the npm package `deno-std` (MIT). @module */
// @ts-types="./bytes.d.ts"
export { concat, equals, indexOfNeedle } from "npm:deno-std@1.4.0/bytes/mod.js";
