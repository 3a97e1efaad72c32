/**
 * Matchers of DNS names and IP addresses, which have several spellings: `Web.Test.` is `web.test`, and
 * `2001:DB8:0::A` is `2001:db8::a`. Both sides of a comparison are brought into one form.
 * @module
 */
import { ipFromBytes, ipToBytes, isIp, toAsciiName } from "../../base/address.ts";
import type { FieldValue } from "../../model/check.ts";
import { type Kind, MATCHER } from "../fields/kinds.ts";
import type { Matcher } from "./matcher.ts";

/** How the operand is normalized for the matchers that do not compare the whole string. */
const PARTS: Readonly<Record<string, (text: string) => string>> = {
  "have-prefix": (text) => text.toLowerCase(),
  "contain-substring": (text) => text.toLowerCase(),
  "match-regexp": (text) => `(?i)${text}`,
  "have-patterns": (text) =>
    /^!?\/.*\/$/s.test(text) ? text.replace("/", "/(?i)") : text.toLowerCase(),
};

/**
 * A name in lower-case ASCII without a dot at its end, or an IP address in canonical text, perhaps with the
 * length of a prefix. Each word of a text is converted: `10 MX.Test.` becomes `10 mx.test`.
 */
export function canonicalName(text: string): string {
  return text.replaceAll(
    /[^\s/]+/g,
    (word) =>
      isIp(word)
        ? ipFromBytes(ipToBytes(word))
        : (toAsciiName(word) ?? word).toLowerCase().replace(/(?<=.)\.$/, ""),
  );
}

/** Wraps a kind of matcher so that its operands are normalized with `canonicalName`. */
export function ofNames(kind: Kind<Matcher>): Kind<Matcher> {
  return {
    ...kind,
    read(value) {
      // Validate the original first, so that an error quotes the value as the user wrote it.
      kind.read(value);
      return kind.read(rewritten(value, canonicalName));
    },
  };
}

/** Like `MATCHER`, for values in the form of `canonicalName`. */
export const NAMES_MATCHER: Kind<Matcher> = ofNames(MATCHER);

function rewritten(notation: FieldValue, rewrite: (text: string) => string): FieldValue {
  if (typeof notation === "string") return rewrite(notation);
  if (typeof notation !== "object" || notation === null) return notation;
  if (Array.isArray(notation)) return notation.map((each) => rewritten(each, rewrite));
  return Object.fromEntries(
    Object.entries(notation).map(([name, value]) => [
      name,
      rewritten(value, Object.hasOwn(PARTS, name) ? PARTS[name]! : rewrite),
    ]),
  );
}
