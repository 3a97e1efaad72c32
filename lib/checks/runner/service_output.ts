/**
 * What a service or its `validate` command has written. No redaction recognizes every password in it, so only
 * the role `admin` may read it.
 * @module
 */
import { ERROR_LINE_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { journalLine } from "../../model/action_line.ts";
import { SERVICE_LOG_HEAD } from "../../model/excerpts.ts";
import { withoutColors } from "../../model/reason_patterns.ts";
import type { Audience } from "./confidential.ts";

/** The redacted parts of a `ServiceOutput` that may leave the member, in fields for `admin`. */
export interface SortedOutput {
  readonly text: string;
  /** As in `CheckResult`. */
  readonly errorLine?: string;
}

/** What `RunRedactor` knows about an output. */
export interface OutputRules {
  readonly audience: Audience;
  redact(text: string): string;
  /** Writes to the member's private log, and returns the line that says so. */
  keep(text: string): string;
}

/** Wraps such output, so that it cannot be assigned to a reason or appended to a message. */
export class ServiceOutput {
  /** `validate`, or the name of the unit. */
  readonly source: string;
  readonly #text: string;

  constructor(source: string, text: string) {
    this.source = source;
    this.#text = text.replace(SERVICE_LOG_HEAD, "");
  }

  /** Redacts the output, and selects what its audience gets. */
  sort({ audience, redact, keep }: OutputRules): SortedOutput {
    // A color code may be a part of a secret, or stand inside one.
    const text = redact(withoutColors(redact(this.#text)));
    if (text.trim() === "" || audience === "admin") return { text };
    if (audience === "member") return { text: `${keep(text)}\n` };
    const cause = journalLine(text);
    if (cause === "") return { text };
    const line = `${redact(this.source)} wrote: ${cause}`;
    return { text, errorLine: truncateUtf8(line, ERROR_LINE_MAX_BYTES).text };
  }
}
