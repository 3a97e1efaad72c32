/**
 * Refuses a value that would break the body of a request: the server would reject it, and a healthy
 * service would fail its check.
 * @module
 */
import { type TextSegment, UnfitValue } from "./segments.ts";
import { ENCODINGS } from "./template.ts";

const FORM = /^application\/x-www-form-urlencoded\b/i;

/** The segments of a body, unchanged. Raises `UnfitValue` if a value breaks its JSON or its form. */
export function checkedBody(segments: readonly TextSegment[], contentType: string): string[] {
  const texts = segments.map(({ text }) => text);
  const values = segments.filter((segment) => segment.type === "value");
  const refuse = ({ label }: { readonly label: string }, what: string, remedy: string) => {
    throw new UnfitValue(`has ${label}, whose value would break the ${what}; write ${remedy}`);
  };
  const encoded = (label: string, name: string) => label.replace(/( \| \w+)?\}\}$/, ` | ${name}}}`);
  if (FORM.test(contentType)) {
    const unfit = values.find(({ text, isSecret, encoding }) =>
      isSecret && encoding !== "url" && /[&+%]/.test(text)
    );
    if (unfit !== undefined) refuse(unfit, "form", encoded(unfit.label, "url"));
  }
  // Test the JSON with `1` in place of the values, since a digit is valid both inside and outside a string.
  const filledWith = (value?: TextSegment) =>
    segments.map((segment) => segment.type === "text" || segment === value ? segment.text : "1")
      .join("");
  if (!isJson(filledWith())) return texts;
  const isWhole = segments.some(({ type }) => type === "later") || isJson(texts.join(""));
  let inString = false;
  for (const segment of segments) {
    if (segment.type === "text") {
      const quotes = segment.text.replace(/\\.|[^"]/gs, "").length;
      if (quotes % 2 === 1) inString = !inString;
    }
    if (segment.type !== "value") continue;
    // A secret with "\n" leaves the JSON valid, but the server gets another password.
    const isChanged = segment.encoding !== "json" && ENCODINGS.json(segment.text) !== segment.text;
    const isUnfit = inString
      ? isChanged && (segment.isSecret || !isWhole)
      : !isWhole && !isJson(filledWith(segment));
    if (isUnfit) refuse(segment, "JSON", `"${encoded(segment.label, "json")}" with these quotes`);
  }
  return texts;
}

/** Whether a text is an object or an array in JSON. */
function isJson(text: string): boolean {
  try {
    return typeof JSON.parse(text) === "object";
  } catch {
    return false;
  }
}
