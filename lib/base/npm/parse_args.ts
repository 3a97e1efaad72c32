/** `@std/cli/parse-args` from the npm package `deno-std` (MIT). @module */
export { parseArgs } from "npm:deno-std@1.6.0/cli/parse-args.js";
