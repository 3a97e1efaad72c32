/**
 * The wrong results of releases that were corrected since. Any other difference fails the tests.
 * @module
 */

/** A result of a release that this version does not give, on purpose. */
export interface Correction {
  /** The release that gave it. */
  readonly version: string;
  /** Matches the command or check file, as a failing test names it. */
  readonly subject: RegExp;
  /** Matches the statements (`statements.ts`) that need not hold any more. */
  readonly statement: RegExp;
  /** Why the result was wrong. */
  readonly reason: string;
}

/** All corrections. */
export const CORRECTIONS: readonly Correction[] = [
  {
    version: "07511d8",
    subject: /^results ID, not at the origin$/,
    statement: /\.summary\.\w+ = /,
    reason: "A node that is not the origin counted its own part as the whole batch.",
  },
  {
    version: "0.1.0",
    subject: /^results ID, not at the origin$/,
    statement: /\.(exit|exit_status|partial|summary\.\w+) = /,
    reason: "The results were incomplete, although the origin was alive and had all of them.",
  },
  {
    version: "07511d8",
    subject: /^check of a node that left$/,
    statement: /^\.(exit = 2|output = null)$/,
    reason: "A member that left is unreached, as the help of -nodes said; it is no wrong usage.",
  },
  {
    version: "07511d8",
    subject: /^(relative_path|wildcard)\.json$/,
    statement: /./,
    reason:
      "Such a path named another file than was meant, so the check failed and its action ran.",
  },
  {
    version: "07511d8",
    subject: /^audit log$/,
    statement: /^\.batch_taken/,
    reason: "No wrong result, but 0.1.0 named the event batch_accepted, and a line has one name.",
  },
];
