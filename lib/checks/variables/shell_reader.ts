/**
 * Follows a shell command far enough to know what the shell is in the middle of: quotes, a
 * here-document, arithmetic. Where shells differ it gives up, and says after what.
 * @module
 */

/** The body of a here-document. */
export interface HereDocument {
  readonly type: "document";
  readonly delimiter: string;
  /** Whether its delimiter was quoted, so that nothing in it is expanded. */
  readonly isLiteral: boolean;
  /** Whether its operator was `<<-`. */
  readonly stripsTabs: boolean;
}

/** What the shell is in the middle of. A `command` may be one in `$()`. */
export type ShellPlace =
  | { readonly type: "command" | "arithmetic"; parentheses: number }
  | { readonly type: "double" | "single" }
  | { readonly type: "comment" | "backquote" }
  | HereDocument
  | { readonly type: "unknown"; readonly after: string };

/** Escapes, and what begins with a dollar sign; a whole `${…}` only if nothing is nested in it. */
const EXPANSIONS = /\\[^]|[\\$]$|\$\$|\$\w+|\$\{[^{}'"`\\$\n]*\}|\$\(\(|\$[({[]|`/.source;
const DOCUMENT_START = /<<(-?)[ \t]*(\w[\w.-]*|\\\w[\w.-]*|'[\w .-]+'|"[\w .-]+")(?=[\s;&|<>])/;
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

/** Reads a command piece by piece. */
export class ShellReader {
  readonly #places: ShellPlace[] = [{ type: "command", parentheses: 0 }];
  /** Here-documents whose bodies begin with the next line. */
  readonly #pending: HereDocument[] = [];
  /** The character before the next piece. */
  #last = "";
  /** The token at the very end of what was read. */
  #lastToken = "";

  /** Where the next piece stands. */
  get place(): ShellPlace {
    return this.#places.at(-1)!;
  }

  /** Whether the next piece is in a here-document, also in a `$()` there. */
  get isInDocument(): boolean {
    return this.#places[1]?.type === "document";
  }

  /** What gives the first character of the next piece another meaning. */
  get special(): string | undefined {
    return ["\\", "$", "<<"].find((token) => token === this.#lastToken);
  }

  /** Whether a letter would continue the name of a variable, as after `$file`. */
  get endsWithVariable(): boolean {
    return /^\$[A-Za-z_]/.test(this.#lastToken);
  }

  /** Reads a piece of the command as it is. */
  read(piece: string): void {
    const text = this.#last + piece;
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
    this.#take(found);
    return end;
  }

  #take([token, minus, word]: RegExpExecArray): void {
    const { place } = this;
    const closes = { single: "'", double: '"', backquote: "`", comment: "" };
    if (place.type in closes && token === closes[place.type as keyof typeof closes]) {
      this.#places.pop();
    } else if (word !== undefined) {
      const delimiter = word.replace(/['"\\]/g, "");
      const [isLiteral, stripsTabs] = [word !== delimiter, minus === "-"];
      if (this.#places.length > 1) this.#giveUp("<< in $()");
      else this.#pending.push({ type: "document", delimiter, isLiteral, stripsTabs });
    } else if ("parentheses" in place && /^(?:\(|\)\)?)$/.test(token)) {
      this.#takeParentheses(token, place);
    } else if (place.type === "arithmetic" && /^['"]$/.test(token)) {
      this.#giveUp("quotes in $((");
    } else this.#open(token);
  }

  #takeParentheses(token: string, place: { type: string; parentheses: number }): void {
    if (token === "(") place.parentheses++;
    else if (place.parentheses >= token.length) place.parentheses -= token.length;
    else if (place.type === "command") {
      if (this.#places.length > 1) this.#places.pop();
    } else if (token === "))" && place.parentheses === 0) this.#places.pop();
    else this.#giveUp("$((");
  }

  #open(token: string): void {
    const opened = { "'": "single", '"': "double", "`": "backquote", "#": "comment" } as const;
    if (token in opened) this.#places.push({ type: opened[token as keyof typeof opened] });
    else if (token === "$(") this.#places.push({ type: "command", parentheses: 0 });
    else if (token === "$((") this.#places.push({ type: "arithmetic", parentheses: 0 });
    else if (["${", "$[", "$'", "((", "<<"].includes(token)) this.#giveUp(token);
    else if (this.#places.length === 1) {
      if (token === "\n") this.#beginDocument();
    } else if (token === "case") {
      // Its patterns end with a parenthesis that none opens.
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
