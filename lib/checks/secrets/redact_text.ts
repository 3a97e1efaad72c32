/**
 * The rules of redaction: what is hidden in which kind of text. A check applies them before it truncates a text
 * (`Revealed`), and its run applies them again with the values of all its checks (`lib/checks/runner/redaction.ts`).
 * @module
 */
import { hiddenUrls } from "../../model/passwords.ts";
import { type Circumstances, redact, type Redacted } from "./redactor.ts";

/** The confidential values of a check or of a run. Each list is built only if a text needs it. */
export interface KnownValues {
  secrets(): readonly Redacted[];
  /** The lines of files with `secret: true`. */
  lines(): readonly Redacted[];
  /** The values of `{{env.NAME}}`, and those that checks have in plain text. */
  passwords(): readonly Redacted[];
}

/**
 * - `requested`: output that the user has asked for, and commands in the audit log.
 * - `content`: the text of a file, or output that a probe has yet to evaluate.
 * - `message`: reasons, and the output of actions, services and `validate`.
 */
export type TextKind = "requested" | "content" | "message";

const HIDDEN_VALUES: Readonly<Record<TextKind, readonly (keyof KnownValues)[]>> = {
  requested: ["secrets"],
  content: ["secrets", "lines"],
  message: ["secrets", "lines", "passwords"],
};

/** The values that are hidden in a kind of text. */
export function selectValues(kind: TextKind, known: KnownValues): Redacted[] {
  return [...new Set(HIDDEN_VALUES[kind].flatMap((list) => known[list]()))];
}

/** Replaces the known values in a text. A `message` also loses the password and the query values of any URL. */
export function redactText(
  text: string,
  kind: TextKind,
  known: KnownValues,
  circumstances?: Circumstances,
): string {
  if (text === "") return text;
  const redacted = redact(text, selectValues(kind, known), circumstances);
  return kind === "message" ? hiddenUrls(redacted) : redacted;
}
