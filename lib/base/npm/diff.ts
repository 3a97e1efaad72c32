/** `diff` (BSD-3-Clause): the differences between two texts. @module */
// Not from the index: the bundler of Deno 2.6 would keep all of the library in the web UI.
export { structuredPatch } from "npm:diff@10.0.1/lib/patch/create.js";
