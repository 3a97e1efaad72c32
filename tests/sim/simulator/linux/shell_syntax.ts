/**
 * Parses the part of the POSIX shell language that the product's scripts use. It has no here-documents,
 * backquotes, arithmetic or background jobs, and throws if it meets one.
 * @module
 */

/** A part of a word: text, a parameter such as `${a##b}`, or a command substitution. */
export type WordPart =
  & { readonly isQuoted: boolean }
  & (
    | { readonly text: string }
    | { readonly name: string; readonly operator?: string; readonly operand?: Word }
    | { readonly script: ShellCommand }
  );

/** One word, before its expansion. */
export type Word = readonly WordPart[];

/** A redirection, such as `2>&1`. */
export interface Redirection {
  readonly descriptor: number;
  readonly operator: string;
  readonly target: Word;
}

/** A node of the syntax tree. */
export type ShellCommand =
  | { kind: "simple"; assignments: [string, Word][]; words: Word[] }
  | { kind: "list" | "pipeline"; commands: ShellCommand[] }
  | { kind: "&&" | "||"; left: ShellCommand; right: ShellCommand }
  | { kind: "not" | "subshell"; body: ShellCommand }
  | { kind: "redirected"; body: ShellCommand; redirections: Redirection[] }
  | { kind: "if"; test: ShellCommand; body: ShellCommand; otherwise?: ShellCommand }
  | { kind: "while" | "until"; test: ShellCommand; body: ShellCommand }
  | { kind: "for"; name: string; words?: Word[]; body: ShellCommand }
  | { kind: "case"; word: Word; branches: { patterns: Word[]; body: ShellCommand }[] }
  | { kind: "function"; name: string; body: ShellCommand };

const END_OF_LIST = /(?:then|elif|else|fi|do|done|esac|\})(?![^\s;&|)<>])|\)|;;|$/y;
const OPENING = /(?:if|while|until|for|case|\{)(?=\s)|\(/y;
const END_OF_WORD = /[\s;&|()<>]/;

/** The syntax tree of a script. */
export function parseScript(text: string): ShellCommand {
  const parser = new ScriptParser(text);
  const script = parser.list();
  parser.expect(/$/y);
  return script;
}

class ScriptParser {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  list(): ShellCommand {
    const commands: ShellCommand[] = [];
    for (this.#skipLines(); !this.#sees(END_OF_LIST); this.#skipLines()) {
      let left = this.#pipeline();
      while (true) {
        const kind = this.#take(/&&|\|\|/y);
        if (!kind) break;
        left = { kind, left, right: this.#pipeline() };
      }
      commands.push(left);
      this.#take(/;(?!;)/y);
    }
    return { kind: "list", commands };
  }

  expect(pattern: RegExp): string {
    const token = this.#take(pattern);
    if (token !== undefined) return token;
    throw new SyntaxError(`expected ${pattern} at: ${this.#text.slice(this.#at, this.#at + 60)}`);
  }

  #pipeline(): ShellCommand {
    this.#skipLines();
    if (this.#take(/!(?=\s)/y)) return { kind: "not", body: this.#pipeline() };
    const commands = [this.#command()];
    while (this.#take(/\|(?!\|)/y)) commands.push(this.#command());
    return commands.length === 1 ? commands[0]! : { kind: "pipeline", commands };
  }

  #command(): ShellCommand {
    this.#skipLines();
    const name = this.#take(/\w+\(\)/y)?.slice(0, -2);
    if (name) return { kind: "function", name, body: this.#command() };
    const redirections: Redirection[] = [];
    const opening = this.#take(OPENING);
    const body = opening ? this.#compound(opening) : this.#simple(redirections);
    while (this.#redirection(redirections));
    return redirections.length === 0 ? body : { kind: "redirected", body, redirections };
  }

  #compound(opening: string): ShellCommand {
    if (opening === "(") return { kind: "subshell", body: this.#listUntil(/\)/y) };
    if (opening === "{") return this.#listUntil(/\}/y);
    if (opening === "if") {
      const test = this.#listUntil(/then/y);
      const body = this.list();
      const next = this.expect(/elif|else|fi/y);
      if (next === "fi") return { kind: "if", test, body };
      const otherwise = next === "elif" ? this.#compound("if") : this.#listUntil(/fi/y);
      return { kind: "if", test, body, otherwise };
    }
    if (opening === "case") return this.#case();
    if (opening !== "for") {
      return { kind: opening, test: this.#listUntil(/do/y), body: this.#listUntil(/done/y) };
    }
    const name = this.expect(/\w+/y);
    const words = this.#take(/in\b/y) ? this.#simple([]).words : undefined;
    this.expect(/;?\s*do/y);
    return { kind: "for", name, words, body: this.#listUntil(/done/y) };
  }

  #case(): ShellCommand {
    const word = this.#word();
    const branches = [];
    this.expect(/in/y);
    for (this.#skipLines(); !this.#take(/esac\b/y); this.#skipLines()) {
      const patterns = [this.#word()];
      while (this.expect(/[|)]/y) === "|") patterns.push(this.#word());
      branches.push({ patterns, body: this.list() });
      this.#take(/;;/y);
    }
    return { kind: "case", word, branches };
  }

  #simple(redirections: Redirection[]) {
    const command = { kind: "simple", assignments: [], words: [] };
    while (!this.#sees(/[\n;|)]|&&|$/y)) {
      if (this.#redirection(redirections)) continue;
      const name = command.words.length === 0 && this.#take(/[A-Za-z_]\w*=/y)?.slice(0, -1);
      if (name) command.assignments.push([name, this.#parts(END_OF_WORD, false)]);
      else command.words.push(this.#word());
    }
    return command;
  }

  #redirection(into: Redirection[]): boolean {
    const token = this.#take(/\d?(?:>>|[<>]&?)/y);
    if (token === undefined) return false;
    const operator = token.replace(/\d/, "");
    const descriptor = Number(/\d/.exec(token)?.[0] ?? (operator[0] === "<" ? 0 : 1));
    into.push({ descriptor, operator, target: this.#word() });
    return true;
  }

  #word(): Word {
    this.expect(/(?=[^\s;&|()<>])/y);
    return this.#parts(END_OF_WORD, false);
  }

  #parts(end: RegExp, isQuoted: boolean): WordPart[] {
    const parts: WordPart[] = [];
    while (this.#at < this.#text.length && !end.test(this.#text[this.#at]!)) {
      const char = this.#text[this.#at++]!;
      if (char === "'" && !isQuoted) {
        parts.push({ text: this.#read(/[^']*'/y)!.slice(0, -1), isQuoted: true });
      } else if (char === '"') {
        const inner = this.#parts(/"/, true);
        parts.push(...inner.length > 0 ? inner : [{ text: "", isQuoted: true }]);
        this.#at++;
      } else if (char === "\\") {
        const text = this.#read(isQuoted ? /[$`"\\\n]/y : /[^]/y) ?? char;
        if (text !== "\n") parts.push({ text, isQuoted: true });
      } else if (char === "`") throw new SyntaxError("backquotes are not simulated");
      else if (char === "$") parts.push(this.#expansion(isQuoted));
      else parts.push({ text: char + this.#read(/[\w,./=-]*/y), isQuoted });
    }
    return parts;
  }

  #expansion(isQuoted: boolean): WordPart {
    if (this.#read(/\(\(/y)) throw new SyntaxError("arithmetic is not simulated");
    if (this.#read(/\(/y)) return { script: this.#listUntil(/\)/y), isQuoted };
    const name = this.#read(/[A-Za-z_]\w*|[\d@*#?]/y);
    if (name) return { name, isQuoted };
    if (!this.#read(/\{/y)) return { text: "$", isQuoted };
    const part = {
      name: this.expect(/\w+|[@*]/y),
      operator: this.#read(/:?[-+]|##?|%%?/y),
      operand: this.#parts(/\}/, false),
    };
    this.#at++;
    return { ...part, isQuoted };
  }

  #listUntil(end: RegExp): ShellCommand {
    const list = this.list();
    this.expect(end);
    return list;
  }

  #skipLines(): void {
    this.#read(/(?:\s|#.*)*/y);
  }

  #sees(pattern: RegExp): boolean {
    const token = this.#take(pattern);
    this.#at -= token?.length ?? 0;
    return token !== undefined;
  }

  /** Reads a token after blanks and a comment. */
  #take(pattern: RegExp): string | undefined {
    this.#read(/(?:[ \t]|\\\n)*(?:#.*)?/y);
    return this.#read(pattern);
  }

  #read(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const token = pattern.exec(this.#text)?.[0];
    this.#at += token?.length ?? 0;
    return token;
  }
}
