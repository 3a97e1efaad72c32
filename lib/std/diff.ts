/** `diff` (BSD-3-Clause): the differences between two texts. Only the browser loads it. @module */
export { structuredPatch } from "npm:diff@10.0.1";
