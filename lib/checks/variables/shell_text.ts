/**
 * Quotes values for the place in a shell command where a template has them, so that the shell reads
 * each as the text that it is: POSIX.1-2024, Shell Command Language, sections 2.2, 2.3 and 2.7. A value
 * that needs no quotes gets none, because `-allow-actions` compares the final text.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quoteWord } from "../command_line.ts";
import { quote } from "../quote.ts";
import type { Piece } from "./pieces.ts";
import { ShellReader } from "./shell_reader.ts";

/** Words that have a meaning at the start of a command. */
const RESERVED = /^(?:case|do|done|elif|else|esac|fi|for|function|if|in|select|then|until|while)$/;
const COMMAND_START = /(?:^|[;&|(\n]|\b(?:then|else|do|if|elif|while|until)[ \t])[ \t]*$/;
/** Characters before a value that are looked at. */
const BEFORE_LENGTH = 100;
/** The operator of a here-document, and its delimiter with any quotes. */
const HERE_DOCUMENT = /<<-?[ \t]*((?:[^\s;&|<>()'"]|'[^'\n]*'|"[^"\n]*")+)/g;

/** The pieces of a shell command, with its values quoted. A `Quote`. */
export function quoteForShell(pieces: readonly Piece[]): string[] {
  const reader = new ShellReader();
  const texts: string[] = [];
  let before = "";
  for (const [index, piece] of pieces.entries()) {
    let { text } = piece;
    if (piece.type === "text") reader.read(text);
    else {
      if (reader.special !== undefined) {
        throw new UsageError(
          `has ${piece.label} after ${reader.special}, which changes its meaning; write a word before`,
        );
      }
      if (piece.type === "value") {
        text = quoted(piece, { reader, before, after: pieces[index + 1]?.text ?? "" });
        if (reader.endsWithVariable && /^(?:\w|$)/.test(text)) {
          texts[index - 1] = texts[index - 1]!.replace(/\$(\w+)$/, "$${$1}");
        }
      }
      reader.skipValue(text);
    }
    texts.push(text);
    before = (before + (piece.type === "later" ? "x" : text)).slice(-BEFORE_LENGTH);
  }
  mustNotEndHereDocument(pieces, texts);
  return texts;
}

/** The texts around a value. */
interface Around {
  readonly before: string;
  readonly after: string;
}

function quoted(
  { text, label }: { readonly text: string; readonly label: string },
  { reader, ...around }: Around & { readonly reader: ShellReader },
): string {
  const { place } = reader;
  const word = quoteWord(text);
  const refusal = (why: string) =>
    new UsageError(`has ${label}, whose value is ${quote(text)}, ${why}`);
  if (reader.isInDocument && place.type !== "document" && text.includes("\n")) {
    // Bash looks for continued lines and for the delimiter before it looks at quotes.
    throw refusal("whose lines cannot be quoted in $() in a here-document");
  }
  switch (place.type) {
    case "command":
      return word === text && joinsSyntax(text, around) ? `'${text}'` : word;
    case "double":
      return text.replace(/[\\$"`]/g, "\\$&");
    case "single":
      return text.replaceAll("'", "'\\''");
    case "document":
      if (place.stripsTabs && /^\t/m.test(text)) throw refusal("whose tabs <<- would remove");
      return place.isLiteral ? text : text.replace(/[\\$`]/g, "\\$&");
    case "arithmetic":
      if (word === text) return /\w[%+/-]/.test(text) ? `(${text})` : text;
      throw refusal("which cannot be quoted after $((; expected a number");
    default: {
      if (word === text && !isDescriptor(text, around)) return text;
      const start = { comment: "#", backquote: "`" };
      throw refusal(
        `which cannot be quoted after ${
          place.type === "unknown" ? place.after : start[place.type]
        }; ` +
          "use it before, or set a variable of the shell to it there",
      );
    }
  }
}

/** Whether a word that needs no quotes by itself would become syntax with the texts around it. */
function joinsSyntax(text: string, around: Around): boolean {
  const { before, after } = around;
  if (isDescriptor(text, around)) return true;
  if (RESERVED.test(text) && COMMAND_START.test(before) && /^(?:[\s;&|<>()]|$)/.test(after)) {
    return true;
  }
  // Bash expands {a,b} and {1..3} also as /bin/sh. After the dots a value is meant as the bound.
  return /,|\.\./.test(text) && /\{[^\s{}]*$/.test(before);
}

/** Whether the digits would name the file descriptor of a redirection, as in `echo 2>file`. */
function isDescriptor(text: string, { before, after }: Around): boolean {
  // After exec, a descriptor is what is meant.
  if (/(?:^|[\s;&|(])exec[ \t]+$/.test(before)) return false;
  return /^\d+$/.test(text) && /(?:^|[\s;&|()<>`])\d*$/.test(before) && /^\d*[<>]/.test(after);
}

/**
 * Raises `UsageError` if a value makes a line the end of a here-document, whose further lines would
 * then run. It looks at every `<<`, also where the reader has lost track.
 */
function mustNotEndHereDocument(pieces: readonly Piece[], texts: readonly string[]): void {
  const own = pieces.map(({ type, text }) => type === "text" ? text : "\0").join("");
  const delimiters = new Set(
    own.matchAll(HERE_DOCUMENT).map(([, word]) => word!.replace(/['"\\]/g, "")),
  );
  if (delimiters.size === 0) return;
  let line = "";
  let label: string | undefined;
  const endLine = () => {
    const problem = label && lineProblem(line.replace(/^\t+/, ""), delimiters);
    if (problem === undefined) return;
    throw new UsageError(
      `has ${label}, whose value makes the line ${quote(line)}, ${problem}; ` +
        "choose another word after <<",
    );
  };
  for (const [index, piece] of pieces.entries()) {
    const own = piece.type === "value" ? piece.label : undefined;
    const [first = "", ...lines] = (piece.type === "later" ? "\0" : texts[index]!).split("\n");
    line += first;
    label ??= own;
    for (const next of lines) {
      endLine();
      [line, label] = [next, own];
    }
  }
  endLine();
}

function lineProblem(line: string, delimiters: ReadonlySet<string>): string | undefined {
  if (delimiters.has(line)) return "which would end the here-document";
  // Dash 0.5.12 drops a byte above 127 that follows the start of the delimiter.
  const [, start] = /^([ -~]+)\P{ASCII}/u.exec(line) ?? [];
  const isDamaged = start !== undefined &&
    delimiters.values().some((each) => each.startsWith(start));
  return isDamaged ? "which dash misreads in this here-document" : undefined;
}
