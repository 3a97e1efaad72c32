/**
 * The _codes_ of an outcome: the information in its reason, as structured data.
 *
 * Each string in a code is a substring of the reason, and is sent as its position there. If a reason is
 * truncated, redacted or hidden so that it lacks such a string, the outcome has no codes. So a code can never
 * reveal anything that its reason does not.
 * @module
 */

/** What a clause says. Its names are those of the JSON output. */
export type CodeData =
  /** A property such as `running` or `enabled` has the wrong `value`. `note` is the exact state. */
  | {
    readonly type: "flag";
    readonly subject: string;
    readonly attribute: string;
    readonly value: boolean;
    readonly note?: string | undefined;
  }
  /** The number of updates of a `kind` (`pending`, `security` or `unneeded`), and the first names. */
  | {
    readonly type: "updates";
    readonly kind: string;
    readonly count: number;
    readonly names: string;
    readonly expected: string;
  }
  /** `names` are quoted. */
  | { readonly type: "not_installed"; readonly names: string; readonly count: number }
  /** A package that must be absent is installed. `name` is quoted. */
  | { readonly type: "installed"; readonly name: string; readonly versions?: string | undefined }
  /** A command has ended with an exit code other than 0, and `line` says why. `command` is quoted. */
  | {
    readonly type: "command_failed";
    readonly command: string;
    readonly status: number;
    readonly line: string;
  }
  /** What the repair of a folder writes and removes. `missing`: the folder does not exist. */
  | {
    readonly type: "folder";
    readonly path: string;
    readonly files: number;
    readonly removed: number;
    readonly missing: boolean;
  }
  /**
   * A log has too many matching lines. `news` is the line with the most recent new words, escaped as in JSON.
   */
  | { readonly type: "log_lines"; readonly news?: string | undefined }
  | { readonly type: "lines_lost" }
  /** An error that another run may not have: a timeout, or with `unsynced` a member that has not caught up yet. */
  | { readonly type: "transient"; readonly unsynced?: boolean | undefined }
  /** Nothing was run, because the member cannot write its audit log. */
  | { readonly type: "unaudited" }
  /** The check is held after an upgrade, until its schedule is deployed again. */
  | { readonly type: "awaits_resend" }
  /** A warning for `gcheck` that leaves the status unchanged, for example that a name matches another program too. */
  | { readonly type: "broad_match" }
  /** The check passed while its action ran, and the action was then killed for its timeout. */
  | { readonly type: "foreground" }
  /** The last response of an `http` check came from another host than that of its URL. `gcheck` warns of it. */
  | { readonly type: "other_host"; readonly host: string }
  /** An `http` check has failed for the status 500. A server that is still starting answers 503, or not at all. */
  | { readonly type: "server_error" }
  /** No value of a check with `same` has a majority. `groups` has the members of each, between `|`. */
  | {
    readonly type: "no_majority";
    readonly noun: string;
    readonly scope: string;
    readonly groups: string;
  };

/** What the clause `text` of a reason says. */
export type OutcomeCode = CodeData & { readonly text: string };

/** The part of a reason that only the role `admin` may read; see `private_span.ts`. */
export interface PrivateSpan {
  /** The text that precedes it. */
  readonly after: string;
  /** In UTF-16 code units. */
  readonly length: number;
}

/** An outcome, or its JSON record. */
export interface Coded {
  readonly reason?: string | undefined;
  readonly codes?: readonly OutcomeCode[] | undefined;
  readonly privateSpan?: PrivateSpan | undefined;
}

/** The codes that an outcome carries, if its reason still contains all of their strings. */
export function carriedCodes({ reason = "", codes }: Coded): readonly OutcomeCode[] | undefined {
  const isShown = (value: unknown) => typeof value !== "string" || reason.includes(value);
  return codes?.every(({ type: _, ...data }) => Object.values(data).every(isShown))
    ? codes
    : undefined;
}

/** The first code of a type that an outcome carries. */
export function findCode<T extends OutcomeCode["type"]>(
  outcome: Coded,
  type: T,
): OutcomeCode & { readonly type: T } | undefined {
  return carriedCodes(outcome)?.find((code): code is OutcomeCode & { type: T } =>
    code.type === type
  );
}

/**
 * Removes the codes that an outcome's reason no longer contains. Returns the same object if there are none.
 */
export function withoutStaleCodes<T extends Coded>(outcome: T): T {
  if (carriedCodes(outcome) === outcome.codes) return outcome;
  const { codes: _, ...rest } = outcome;
  return rest as T;
}

/** Copies the reason, the codes and the private span of an outcome, for one that is derived from it. */
export function reasonWithCodes(
  { reason = "", codes, privateSpan }: Coded,
): Coded & { readonly reason: string } {
  return { reason, ...codes && { codes }, ...privateSpan && { privateSpan } };
}
