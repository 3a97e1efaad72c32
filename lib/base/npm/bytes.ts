/** `@std/bytes` from the npm package `deno-std` (MIT). @module */
export { concat, equals, indexOfNeedle } from "npm:deno-std@1.6.0/bytes/mod.js";
