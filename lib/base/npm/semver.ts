/** `@std/semver` from the npm package `deno-std` (MIT). @module */
export { compare, tryParse } from "npm:deno-std@1.6.0/semver/mod.js";
