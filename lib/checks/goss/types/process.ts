/** Goss's `process`. @module */
import { existing, type GossType } from "../native.ts";

/** The translation of `process`. */
export const PROCESS: GossType = {
  name: "process",
  translate: (resource) =>
    existing("process_running", {
      truths: resource.neededTruths("running"),
      identity: { comm: resource.name("comm") },
    }),
};
