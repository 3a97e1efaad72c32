/**
 * Parses files in JSON, and in JSON with comments (`.jsonc`).
 * @module
 */
import { CHECK_FILE_MAX_DEPTH } from "../limits.ts";
import {
  createScanner,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
  TOKEN,
} from "../npm/jsonc.ts";
import { numberNode, type SourceNode, type SourceText } from "./source.ts";

const NO_COMMENTS = "comments are not allowed in JSON";

/** Messages for the parser's error codes. */
const SYNTAX_MESSAGES: Readonly<Record<string, string>> = {
  PropertyNameExpected:
    "expected a name in double quotes; a comma after the last property is not allowed",
  ValueExpected: "expected a value",
  ColonExpected: "expected a colon after the name",
  CommaExpected: "expected a comma, or the end of the object or array",
  CloseBraceExpected: "expected a comma or a closing brace",
  CloseBracketExpected: "expected a comma or a closing bracket",
  EndOfFileExpected: "expected nothing after the object",
  InvalidCommentToken: NO_COMMENTS,
  UnexpectedEndOfComment: NO_COMMENTS,
  UnexpectedEndOfString: "a string is not closed on its line",
  UnexpectedEndOfNumber: "a number is incomplete",
  InvalidNumberFormat: "a number is not in JSON syntax",
  InvalidUnicode: "\\u must be followed by four hexadecimal digits",
  InvalidEscapeCharacter: "a backslash does not start a JSON escape",
  InvalidCharacter:
    "a string contains a control character; write it as an escape such as \\n or \\t",
  InvalidSymbol: "expected a value or punctuation; a string must be in double quotes",
};

/** Parses JSON. Raises `CheckFileError` with the position of the first error. */
export function parseJson(
  source: SourceText,
  { isData = false }: { readonly isData?: boolean } = {},
): SourceNode {
  const advice = isData
    ? "remove them, or use the type file_lines"
    : "name the file .jsonc to allow them";
  return parse(source, { comments: false, advice });
}

/** Parses JSON with comments and with commas after the last item. Raises `CheckFileError`. */
export function parseJsonc(source: SourceText): SourceNode {
  return parse(source, { comments: true });
}

/** `advice` follows the message about a comment. */
function parse(
  source: SourceText,
  { comments, advice }: { readonly comments: boolean; readonly advice?: string },
): SourceNode {
  const { text } = source;
  const tooDeep = firstTooDeep(text);
  if (tooDeep !== undefined) throw source.tooDeep(tooDeep);
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, {
    disallowComments: !comments,
    allowTrailingComma: comments,
  });
  const first = errors[0];
  if (first === undefined && root !== undefined) {
    keepNumberTexts(root, text);
    return root;
  }
  // Only the first error is reported, since most later errors are caused by it.
  if (text.trim() === "") {
    throw source.refusal("is empty; expected JSON");
  }
  const offset = first?.offset ?? 0;
  const problem = SYNTAX_MESSAGES[first === undefined ? "" : printParseErrorCode(first.error)];
  const what = problem === NO_COMMENTS ? `${problem}; ${advice}` : problem;
  const atEnd = offset >= text.trimEnd().length ? ", but the file ends" : "";
  throw source.syntaxError(`is not JSON: ${what ?? "expected a value"}${atEnd}`, offset);
}

function keepNumberTexts(node: Node, text: string): void {
  const { type, value, offset, length, children } = node;
  if (type === "number") {
    Object.assign(node, numberNode(value, text.slice(offset, offset + length)));
  }
  children?.forEach((child) => keepNumberTexts(child, text));
}

/**
 * The offset of the first bracket past the maximum depth. `parseTree` recurses, so this check comes
 * before it: a deeply nested file would overflow the stack.
 */
function firstTooDeep(text: string): number | undefined {
  const scanner = createScanner(text, true);
  let depth = 0;
  while (true) {
    switch (scanner.scan()) {
      case TOKEN.openBrace:
      case TOKEN.openBracket:
        if (++depth > CHECK_FILE_MAX_DEPTH) return scanner.getTokenOffset();
        break;
      case TOKEN.closeBrace:
      case TOKEN.closeBracket:
        depth--;
        break;
      case TOKEN.end:
        return undefined;
    }
  }
}
