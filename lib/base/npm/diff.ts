/** `diff` (BSD-3-Clause): the differences between two texts. @module */
export { structuredPatch } from "npm:diff@10.0.1";
