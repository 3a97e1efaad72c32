/**
 * Percent-encodes values for their position in a URL (RFC 3986, section 2.1), so that the server receives
 * each value unchanged.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import type { TextSegment } from "./segments.ts";
import { percentEncoded } from "./template.ts";

/** The part of a URL that a value is in. `start`: its scheme, host and port. */
type Part = "start" | "user" | "path" | "name" | "value";

/** What is encoded in each part. A value may be several segments of a path. */
const ENCODED = {
  user: /[^\w.~-]/gu,
  path: /[^\w.~!$&'()*+,;=:@/-]/gu,
  name: /[^\w.~!$'()*,:@/[\]-]/gu,
  value: /[^\w.~!$'()*,:@/=-]/gu,
} as const;

/** The segments of a URL, with its values encoded. A `Quote`. */
export function quoteForUrl(
  segments: readonly TextSegment[],
  warn: (message: string) => void,
): string[] {
  let before = "";
  return segments.map((segment, index) => {
    let { text } = segment;
    if (segment.type === "value") {
      const next = segments[index + 1];
      const part = partAfter(before, next?.type === "text" ? next.text : "");
      const has = `has ${segment.label}, whose value`;
      if (part === "path" && /(?:^|\/)(?:\.|%2e){2}(?:\/|$)/i.test(text)) {
        throw new UsageError(`${has} ${quote(text)} would change the path before it`);
      }
      if (part !== "start" && segment.encoding !== "url") {
        const isLogin = part === "user" && before.endsWith("//") && next!.text.startsWith("@");
        // What a member fills in stays one value: its upgrade must not change a request.
        const values = isLogin && segment.isVariable ? splitLogin(text) : [text];
        const place = { part, isLast: next === undefined, isSplit: values.length > 1 };
        text = values.map((each) => encode(each, place, (what) => warn(`${has} ${what}`))).join(
          ":",
        );
      }
    }
    before = shortened(before + (segment.type === "later" ? "x" : text));
    return text;
  });
}

/** Splits `user:password` at its first colon. */
function splitLogin(text: string): string[] {
  const colon = text.indexOf(":");
  return colon === -1 ? [text] : [text.slice(0, colon), text.slice(colon + 1)];
}

/** Encodes one value, and warns if it can be read both as plain text and as a part of a URL. */
function encode(
  text: string,
  place: { part: keyof typeof ENCODED; isLast: boolean; isSplit: boolean },
  warn: (message: string) => void,
): string {
  const kept = keptAs(text, place);
  if (kept !== undefined) {
    warn(`looks like ${kept} and is sent as it is`);
    return text;
  }
  // The filter would also encode the colon of a login.
  const otherwise = place.isSplit
    ? 'or use two variables, each with "| url", if that is meant'
    : 'or add "| url" if that is meant';
  if (/%[\da-f]{2}/i.test(text)) {
    warn(
      `may be percent-encoded, but its "%" is sent as %25; give the decoded value, ${otherwise}`,
    );
  } else if (place.part === "value" && /&[\w.[\]-]+=/.test(text)) {
    warn(
      `may have more parameters, but its "&" is sent as %26; write them in the URL, ${otherwise}`,
    );
  }
  return percentEncoded(text, ENCODED[place.part]);
}

function partAfter(before: string, next: string): Part {
  if (/[?#]/.test(before)) return /[?&][^=&?]*$/.test(before) ? "name" : "value";
  if (/^(?:[a-z]+:\/\/)?[^/]*\//i.test(before) && !/^[a-z]+:\/\/?[^/]*$/i.test(before)) {
    return "path";
  }
  return before.includes("//") && /^[^/]*@/.test(next) ? "user" : "start";
}

/** Describes a value that already looks like a part of a URL, and so must not be encoded again. */
function keptAs(
  text: string,
  { part, isLast }: { part: Part; isLast: boolean },
): string | undefined {
  if (part === "name" && /^[\w.[\]-]+=[^#\s]*$/.test(text)) return "parameters of a query";
  if (part === "path" && isLast && /^[^?#\s]*\?[\w.-]+=[^#\s]*$/.test(text)) {
    return "a path with a query";
  }
  // An encoded letter or digit suggests a literal percent sign, since encoders leave those characters alone.
  const isEncoded = /^(?:[\w.~/+-]|%(?!3\d|[46][1-9a-f]|[57][\da])[\da-f]{2})+$/i.test(text);
  return isEncoded && text.includes("%") ? "percent-encoded text" : undefined;
}

/**
 * Shortens the start of a URL to what `partAfter` needs, so that filling in many values takes linear time.
 */
function shortened(url: string): string {
  if (url.length < 100) return url;
  const part = partAfter(url, "");
  return { start: url.slice(0, 99), user: "", path: "x/", name: "?", value: "?x=" }[part];
}
