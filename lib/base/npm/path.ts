/** `@std/path` from the npm package `deno-std` (MIT). @module */
export {
  basename,
  dirname,
  fromFileUrl,
  globToRegExp,
  isAbsolute,
  join,
  relative,
  resolve,
} from "npm:deno-std@1.6.0/path/mod.js";
