/**
 * Removes what results quote of files, for every role but `admin` and for notifications. It goes by
 * the form of the text, because stored results and those of older members have no mark for it.
 * @module
 */
import { HIDDEN } from "./passwords.ts";

/** The text that `content` of `file_exists` has read, as JSON that may be cut off. */
const QUOTED_CONTENT = /(?<=[:;] content is )"(?:[^"\\]|\\.)*?(?:"|\\?\u2026(?=, expected)|\\?$)/gs;
/** What a matcher says of a content that it cannot read. */
const MATCHER_ERROR = /(?<=: content cannot be compared: ).*/s;
/** The words of `validate` in a result without `validateOutput`, from before that field. */
const VALIDATE_WORDS = /(?<=not written: validate exited with \d+: ).*/s;
/**
 * Why a template has failed, which may quote any of its values. Only the messages about a missing name and
 * about the list of members are known to have none.
 */
const TEMPLATE_ERROR =
  /(?<=\btemplate [^\n]{1,255}, line \d+: )(?!has \{\{[\w.]|no member is in the target |this (?:member has not caught up|node has -trusted-keys)|only a daemon knows).*/s;
/** The target in such a message, which a template may have made of a value. */
const EMPTY_TARGET =
  /(?<=, line \d+: no member is in the target ).*?(?=; if the list may be empty|$)/s;
/** The digest of an input or of a managed file, against which a short content could be guessed. */
const DIGEST = /(?<=\b(?:stdin|script|folder):)[0-9a-f]{16,64}/g;
/** How the difference of `copy -dry-run` begins. */
const DIFFERENCE = /^--- old\n\+\+\+ new$/m;

/** A reason, or a command in a result, without the content of a file, its digest and its values. */
export function withoutContent(reason: string): string {
  if (!/content |stdin:|script:|folder:|validate |template /.test(reason)) return reason;
  return reason.replace(QUOTED_CONTENT, HIDDEN).replace(MATCHER_ERROR, HIDDEN)
    .replace(VALIDATE_WORDS, HIDDEN).replace(TEMPLATE_ERROR, HIDDEN)
    .replace(EMPTY_TARGET, HIDDEN).replace(DIGEST, HIDDEN);
}

/** An output up to the difference of a file, or the words of `validate`; the same text without them. */
export function withoutDifference(output: string): string {
  const start = output.search(DIFFERENCE);
  const open = start === -1 ? output : `${output.slice(0, start)}difference: ${HIDDEN}`;
  return open.includes("validate ") ? open.replace(VALIDATE_WORDS, HIDDEN) : open;
}
