/**
 * The table of the tools that review the writes to their folders.
 * @module
 */
import { followingAction, loadsUnits } from "../traits.ts";
import { isUnitPath } from "../unit_reload.ts";
import { AptReview } from "./apt.ts";
import type { ReviewingTool } from "./review.ts";
import { SystemdReview } from "./systemd.ts";

const APT_PATH = /^\/etc\/apt(?:\/?$|\/(?:sources\.list|apt\.conf|preferences)(?:$|\.d(?:\/|$)))/;

/** The tools. */
export const REVIEWING_TOOLS: readonly ReviewingTool[] = [
  {
    name: "systemd",
    reads: (path, check) => isUnitPath(path) && (loadsUnits(check) || !!followingAction(check)),
    begin: () => new SystemdReview(),
  },
  { name: "apt", reads: (path) => APT_PATH.test(path), begin: () => new AptReview() },
];
