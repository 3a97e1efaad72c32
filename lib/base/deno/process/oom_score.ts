/**
 * Keeps the daemon's protection from the OOM killer away from the processes that it starts.
 * @module
 */

/** `OOMScoreAdjust` in the daemon's unit. */
const DAEMON_OOM_SCORE = -900;

/**
 * The start of a shell script that gives up the protection. Any other score was set by the administrator, and
 * stays. It starts no process, and does nothing without Linux procfs.
 */
export const RESET_OOM_SCORE: string = "{ read -r oom_score </proc/self/oom_score_adj && " +
  `[ "$oom_score" = ${DAEMON_OOM_SCORE} ] && echo 0 >/proc/self/oom_score_adj; } 2>/dev/null; ` +
  "unset oom_score; ";
