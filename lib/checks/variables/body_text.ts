/**
 * Refuses a value that would break the body of a request: the server would reject it, and a healthy
 * service would fail its check.
 * @module
 */
import { type Piece, UnfitValue } from "./pieces.ts";
import { ENCODINGS } from "./template.ts";

const FORM = /^application\/x-www-form-urlencoded\b/i;

/** The pieces of a body, unchanged. Raises `UnfitValue` if a value breaks its JSON or its form. */
export function checkedBody(pieces: readonly Piece[], contentType: string): string[] {
  const texts = pieces.map(({ text }) => text);
  const values = pieces.filter((piece) => piece.type === "value");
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
  const filledWith = (value?: Piece) =>
    pieces.map((piece) => piece.type === "text" || piece === value ? piece.text : "1").join("");
  if (!isJson(filledWith())) return texts;
  const isWhole = pieces.some(({ type }) => type === "later") || isJson(texts.join(""));
  let inString = false;
  for (const piece of pieces) {
    if (piece.type === "text") {
      const quotes = piece.text.replace(/\\.|[^"]/gs, "").length;
      if (quotes % 2 === 1) inString = !inString;
    }
    if (piece.type !== "value") continue;
    // A secret with "\n" leaves the JSON valid, but the server gets another password.
    const isChanged = piece.encoding !== "json" && ENCODINGS.json(piece.text) !== piece.text;
    const isUnfit = inString
      ? isChanged && (piece.isSecret || !isWhole)
      : !isWhole && !isJson(filledWith(piece));
    if (isUnfit) refuse(piece, "JSON", `"${encoded(piece.label, "json")}" with these quotes`);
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
