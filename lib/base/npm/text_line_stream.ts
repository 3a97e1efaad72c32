/** `@std/streams/text-line-stream` from the npm package `deno-std` (MIT). @module */
export { TextLineStream } from "npm:deno-std@1.6.0/streams/text-line-stream.js";
