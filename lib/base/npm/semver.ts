/** `@std/semver` from the npm package `deno-std` (MIT). @module */
// @ts-types="./semver.d.ts"
export { compare, tryParse } from "npm:deno-std@1.4.0/semver/mod.js";
