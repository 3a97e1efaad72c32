/**
 * The descriptions of exit codes that several commands share.
 * @module
 */

/** What each exit code of a command means, as sentences for its help and its page. */
export type ExitCodes = Readonly<Partial<Record<0 | 1 | 2 | 3 | 4, string>>>;

/** Exit code 2. */
export const INVALID_USAGE = "The command line is invalid.";

/** Exit code 4. */
export const NO_DAEMON =
  "The daemon is unreachable or too old, or your token does not allow the command.";

/** The exit codes of a command that sends a batch or shows its results. */
export const BATCH_EXIT_CODES = {
  0: "The batch succeeded on all members.",
  1: "The batch failed on a member, a member refused it, or it was stopped or " +
    "cancelled before all members had run it.",
  2: "The command line or a file is invalid, or no member matches your " +
    "selection. Nothing was sent.",
  3: "A member appears to be down, or did not report its result in time. The " +
    "code is 3 even if another member has failed.",
  4: NO_DAEMON,
} as const;

/** The exit codes of a command whose change is stored on all members, such as a silence. */
export const CHANGE_EXIT_CODES = {
  0: "All members have received the change.",
  1: "A member refused the change, or already has a newer change.",
  2: "The command line is invalid, or names something that does not exist. " +
    "Nothing was sent.",
  3: "A member is down, or its gossipcheck version is too old for the change.",
  4: NO_DAEMON,
} as const;
