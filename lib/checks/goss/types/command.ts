/** Goss's `command`. @module */
import type { GossType } from "../native.ts";
import { AttributeError } from "../resource.ts";

/** How long Goss waits for a command. */
const TIMEOUT_MS = 10_000;

/** The translation of `command`. */
export const COMMAND: GossType = {
  name: "command",
  translate(resource) {
    const status = resource.value("exit-status");
    if (status === undefined && !resource.flag("skip")) {
      throw new AttributeError("exit-status", "is missing; Goss fails each command without it");
    }
    const [stdout, stderr] = [resource.lines("stdout"), resource.lines("stderr")];
    // Patterns of lines do not see the end of the last one.
    const isWhole = [stdout, stderr].some((each) => each && !Array.isArray(each.value));
    return {
      type: "command",
      fields: {
        command: resource.name("exec"),
        status,
        stdout,
        stderr,
        ...(isWhole && { trim: false }),
        timeout: resource.duration("timeout", { defaultMs: TIMEOUT_MS }),
      },
    };
  },
};
