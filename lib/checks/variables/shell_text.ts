/**
 * Quotes values for their context in a shell command, so that the shell reads each value literally
 * (POSIX.1-2024, Shell Command Language, sections 2.2, 2.3 and 2.7). A value that needs no quotes gets none,
 * because `-allow-actions` compares the final text.
 *
 * With the value `a $b`, `echo {{x}}` becomes `echo 'a $b'`, and `echo "{{x}}"` becomes `echo "a \$b"`.
 * `ShellReader` follows the command's own text to know the context, and `quoteValue` quotes for it. A value that
 * cannot be quoted safely is refused. A `later` segment is a value that only the member knows; it stays empty here.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote, quoteWord } from "../../base/quote.ts";
import type { TextSegment } from "./segments.ts";

/** Words that have a meaning at the start of a command. */
const RESERVED = /^(?:case|do|done|elif|else|esac|fi|for|function|if|in|select|then|until|while)$/;
const COMMAND_START = /(?:^|[;&|(\n]|\b(?:then|else|do|if|elif|while|until)[ \t])[ \t]*$/;
/** Characters before a value that are looked at. */
const BEFORE_LENGTH = 100;
/** The operator of a here-document, and its delimiter with any quotes. */
const HERE_DOCUMENT = /<<-?[ \t]*((?:[^\s;&|<>()'"]|'[^'\n]*'|"[^"\n]*")+)/g;

/** The text of each segment of a shell command, with the values quoted. Raises `UsageError`. */
export function quoteForShell(segments: readonly TextSegment[]): string[] {
  const reader = new ShellReader();
  const texts: string[] = [];
  let before = "";
  for (const [index, segment] of segments.entries()) {
    let { text } = segment;
    if (segment.type === "text") reader.read(text);
    else {
      if (reader.danglingToken !== undefined) {
        throw new UsageError(
          `has ${segment.label} after ${reader.danglingToken}, which changes its meaning; put a word between them`,
        );
      }
      if (segment.type === "value") {
        text = quoteValue(segment, { reader, before, after: segments[index + 1]?.text ?? "" });
        const mayExtendVariable = reader.endsWithVariable && /^(?:\w|$)/.test(text);
        if (mayExtendVariable) {
          // `$file` becomes `${file}`.
          texts[index - 1] = texts[index - 1]!.replace(/\$(\w+)$/, "$${$1}");
        }
      }
      reader.skipValue(text);
    }
    texts.push(text);
    // A value that is not known yet counts as an ordinary word.
    before = (before + (segment.type === "later" ? "x" : text)).slice(-BEFORE_LENGTH);
  }
  mustNotEndHereDocument(segments, texts);
  return texts;
}

/** The texts around a value. */
interface Around {
  readonly before: string;
  readonly after: string;
}

/** Quotes one value for the place at which the reader stands. Raises `UsageError`. */
function quoteValue(
  { text, label }: { readonly text: string; readonly label: string },
  { reader, ...around }: Around & { readonly reader: ShellReader },
): string {
  const { place } = reader;
  const word = quoteWord(text);
  const isPlain = word === text;
  const refusal = (why: string) =>
    new UsageError(`has ${label}, whose value is ${quote(text)}, ${why}`);
  if (reader.isInDocument && place.type !== "document" && text.includes("\n")) {
    // Bash looks for continued lines and for the delimiter before it looks at quotes.
    throw refusal("whose lines cannot be quoted in $() in a here-document");
  }
  switch (place.type) {
    case "command":
      return isPlain && joinsSyntax(text, around) ? `'${text}'` : word;
    case "double":
      return text.replace(/[\\$"`]/g, "\\$&");
    case "single":
      return text.replaceAll("'", "'\\''");
    case "document":
      if (place.stripsTabs && /^\t/m.test(text)) throw refusal("whose tabs <<- would remove");
      return place.isLiteral ? text : text.replace(/[\\$`]/g, "\\$&");
    case "arithmetic":
      if (isPlain) return /\w[%+/-]/.test(text) ? `(${text})` : text;
      throw refusal("which cannot be quoted after $((; expected a number");
    default: {
      if (isPlain && !isDescriptor(text, around)) return text;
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
  // Bash expands {a,b} and {1..3} even as /bin/sh. A plain value after the dots is an intended bound.
  return /,|\.\./.test(text) && /\{[^\s{}]*$/.test(before);
}

/** Whether the digits would name the file descriptor of a redirection, as in `echo 2>file`. */
function isDescriptor(text: string, { before, after }: Around): boolean {
  // After exec, a descriptor is what is meant.
  if (/(?:^|[\s;&|(])exec[ \t]+$/.test(before)) return false;
  return /^\d+$/.test(text) && /(?:^|[\s;&|()<>`])\d*$/.test(before) && /^\d*[<>]/.test(after);
}

/**
 * Raises `UsageError` if a value would end a here-document early, so that the following lines run as
 * commands. It examines every `<<`, even where `ShellReader` has given up.
 */
function mustNotEndHereDocument(segments: readonly TextSegment[], texts: readonly string[]): void {
  const ownText = segments.map(({ type, text }) => type === "text" ? text : "\0").join("");
  const delimiters = new Set(
    ownText.matchAll(HERE_DOCUMENT).map(([, word]) => word!.replace(/['"\\]/g, "")),
  );
  if (delimiters.size === 0) return;
  let line = "";
  // The first value in the line. A line without a value is the author's own, and may end the document.
  let label: string | undefined;
  const endLine = () => {
    const problem = label && findLineProblem(line.replace(/^\t+/, ""), delimiters);
    if (problem === undefined) return;
    throw new UsageError(
      `has ${label}, whose value makes the line ${quote(line)}, ${problem}; ` +
        "choose another word after <<",
    );
  };
  for (const [index, segment] of segments.entries()) {
    const valueLabel = segment.type === "value" ? segment.label : undefined;
    const [first = "", ...lines] = (segment.type === "later" ? "\0" : texts[index]!).split("\n");
    line += first;
    label ??= valueLabel;
    for (const next of lines) {
      endLine();
      [line, label] = [next, valueLabel];
    }
  }
  endLine();
}

function findLineProblem(line: string, delimiters: ReadonlySet<string>): string | undefined {
  if (delimiters.has(line)) return "which would end the here-document";
  // Dash 0.5.12 drops a byte above 127 that follows the start of the delimiter.
  const [, start] = /^([ -~]+)\P{ASCII}/u.exec(line) ?? [];
  const isDamaged = start !== undefined &&
    delimiters.values().some((each) => each.startsWith(start));
  return isDamaged ? "which dash misreads in this here-document" : undefined;
}

/** The body of a here-document. */
interface HereDocument {
  readonly type: "document";
  readonly delimiter: string;
  /** Whether its delimiter was quoted, so that nothing in it is expanded. */
  readonly isLiteral: boolean;
  /** Whether its operator was `<<-`. */
  readonly stripsTabs: boolean;
}

/** The syntactic context of the shell. A `command` may be nested in `$()`. */
type ShellContext =
  | { readonly type: "command" | "arithmetic"; parentheses: number }
  | { readonly type: "double" | "single" }
  | { readonly type: "comment" | "backquote" }
  | HereDocument
  | { readonly type: "unknown"; readonly after: string };

/** Escapes, and what begins with a dollar sign; a whole `${…}` only if nothing is nested in it. */
const EXPANSIONS = /\\[^]|[\\$]$|\$\$|\$\w+|\$\{[^{}'"`\\$\n]*\}|\$\(\(|\$[({[]|`/.source;
/** `<<EOF`, `<<-'EOF'` and the like. The groups are the minus and the delimiter. */
const DOCUMENT_START = /<<(-?)[ \t]*(\w[\w.-]*|\\\w[\w.-]*|'[\w .-]+'|"[\w .-]+")(?=[\s;&|<>])/;
/** Quotes, parentheses, line ends, any other `<<`, and `#` or `case` at the start of a word. */
const IN_COMMAND = /\$'|\(\(|<<<?|(?<![^\s;&|()])(?:#|case(?=\s))|['"()\n]/.source;

/** What has a meaning in each place. */
const TOKENS = {
  command: new RegExp(`${EXPANSIONS}|${DOCUMENT_START.source}|${IN_COMMAND}`, "g"),
  double: new RegExp(`${EXPANSIONS}|"`, "g"),
  document: new RegExp(`${EXPANSIONS}|\n`, "g"),
  arithmetic: new RegExp(`${EXPANSIONS}|\\)\\)?|['"(]`, "g"),
  backquote: /\\[^]|[\\$]$|\$\$|\$\w+|`/g,
  unknown: /\\[^]|[\\$]$|\$\$|\$\w+/g,
  single: /'/g,
  comment: /(?=\n)/g,
  literal: /\n/g,
} as const;

/**
 * Parses a shell command just enough to know the current context, such as quotes, a here-document or
 * arithmetic. If shells would disagree, it gives up, and records the construct that caused that.
 */
class ShellReader {
  readonly #places: ShellContext[] = [{ type: "command", parentheses: 0 }];
  /** Here-documents whose bodies begin with the next line. */
  readonly #pending: HereDocument[] = [];
  /** The character before the next segment. */
  #last = "";
  /** The token at the very end of what was read. */
  #lastToken = "";

  /** Where the next segment stands. */
  get place(): ShellContext {
    return this.#places.at(-1)!;
  }

  /** Whether the next segment is in a here-document, also in a `$()` there. */
  get isInDocument(): boolean {
    return this.#places[1]?.type === "document";
  }

  /** The preceding token, if it would change the meaning of the next segment's first character. */
  get danglingToken(): string | undefined {
    return ["\\", "$", "<<"].find((token) => token === this.#lastToken);
  }

  /** Whether a letter would continue the name of a variable, as after `$file`. */
  get endsWithVariable(): boolean {
    return /^\$[A-Za-z_]/.test(this.#lastToken);
  }

  /** Reads a segment of the command as it is. */
  read(segment: string): void {
    const text = this.#last + segment;
    this.#lastToken = "";
    for (let at = this.#last.length; at < text.length;) at = this.#step(text, at);
    this.#last = text.slice(-1);
  }

  /** Passes over a value that is quoted for its place. */
  skipValue(text: string): void {
    this.#last = this.place.type === "document" && text.endsWith("\n") ? "\n" : "x";
    this.#lastToken = "";
  }

  /** Reads up to the end of the next token, and returns that offset. */
  #step(text: string, at: number): number {
    const { place } = this;
    if (place.type === "document" && text[at - 1] === "\n") {
      const end = text.indexOf("\n", at);
      const line = text.slice(at, Math.max(at, end));
      if ((place.stripsTabs ? line.replace(/^\t+/, "") : line) === place.delimiter) {
        this.#places.pop();
        this.#beginDocument();
        return end + 1;
      }
    }
    const tokens = TOKENS[place.type === "document" && place.isLiteral ? "literal" : place.type];
    tokens.lastIndex = at;
    const found = tokens.exec(text);
    if (found === null) return text.length;
    const end = found.index + found[0].length;
    if (end === text.length) this.#lastToken = found[0];
    this.#applyToken(found);
    return end;
  }

  /** Applies a token: it closes the current context, announces a here-document, or may open a context. */
  #applyToken([token, minus, word]: RegExpExecArray): void {
    const { place } = this;
    const closes = { single: "'", double: '"', backquote: "`", comment: "" };
    if (place.type in closes && token === closes[place.type as keyof typeof closes]) {
      this.#places.pop();
    } else if (word !== undefined) {
      const delimiter = word.replace(/['"\\]/g, "");
      const isLiteral = word !== delimiter;
      const stripsTabs = minus === "-";
      if (this.#places.length > 1) this.#giveUp("<< in $()");
      else this.#pending.push({ type: "document", delimiter, isLiteral, stripsTabs });
    } else if ("parentheses" in place && /^(?:\(|\)\)?)$/.test(token)) {
      this.#countParentheses(token, place);
    } else if (place.type === "arithmetic" && /^['"]$/.test(token)) {
      this.#giveUp("quotes in $((");
    } else this.#openContext(token);
  }

  /** Counts nested parentheses. An unmatched one closes `$(` or `$((`. */
  #countParentheses(token: string, place: { type: string; parentheses: number }): void {
    if (token === "(") place.parentheses++;
    else if (place.parentheses >= token.length) place.parentheses -= token.length;
    else if (place.type === "command") {
      if (this.#places.length > 1) this.#places.pop();
    } else if (token === "))" && place.parentheses === 0) this.#places.pop();
    else this.#giveUp("$((");
  }

  /** Enters the context that a token begins, if any, or gives up if that is not certain. */
  #openContext(token: string): void {
    const opened = { "'": "single", '"': "double", "`": "backquote", "#": "comment" } as const;
    if (token in opened) this.#places.push({ type: opened[token as keyof typeof opened] });
    else if (token === "$(") this.#places.push({ type: "command", parentheses: 0 });
    else if (token === "$((") this.#places.push({ type: "arithmetic", parentheses: 0 });
    else if (["${", "$[", "$'", "((", "<<"].includes(token)) this.#giveUp(token);
    else if (this.#places.length === 1) {
      if (token === "\n") this.#beginDocument();
    } else if (token === "case") {
      // The patterns of a case end with an unmatched parenthesis.
      this.#giveUp("case in $()");
    } else if (token === "\\\n" && this.place.type === "document") {
      // Shells differ in whether the joined lines can be the delimiter.
      this.#giveUp("a continued line in a here-document");
    } else if (
      token === "\n" && this.place.type === "command" &&
      (this.#pending.length > 0 || this.isInDocument)
    ) {
      this.#giveUp("lines in $() in a here-document");
    }
  }

  #beginDocument(): void {
    const next = this.#pending.shift();
    if (next !== undefined) this.#places.push(next);
  }

  #giveUp(after: string): void {
    this.#places.push({ type: "unknown", after });
  }
}
