/**
 * Parses templates of Go's `text/template`.
 * @module
 */
import { quote } from "../quote.ts";
import type { SourceText } from "../data_formats/source.ts";
import type { Pipeline, TemplateExpression, TemplateNode, TemplateProgram } from "./program.ts";
import { refuse } from "./refuse.ts";
import { type Token, tokensOf } from "./tokens.ts";
import { integerOf, type Value } from "./values.ts";

/** Words that a template cannot call. */
const KEYWORDS = new Set(
  ["if", "else", "end", "range", "with", "break", "continue", "define", "template", "block"],
);

/** What the parser needs to know about functions. */
export interface KnownFunctions {
  /** Whether there is a function of this name. */
  has(name: string): boolean;
  /** A sticky expression that matches function names with dots, such as `tags.role`, which Go would split. */
  readonly dottedNames?: RegExp;
  /** What to write in place of an unknown function. */
  adviseOn?(name: string): string;
}

/** Parses a template. Raises `CheckFileError` for the first error. */
export function parseGoTemplate(source: SourceText, functions: KnownFunctions): TemplateProgram {
  return new Parser(source, functions).program();
}

class Parser {
  readonly #source: SourceText;
  readonly #functions: KnownFunctions;
  readonly #tokens: readonly Token[];
  readonly #templates = new Map<string, readonly TemplateNode[]>();
  #index = 0;
  /** The variables in scope. */
  #variables = ["$"];
  #ranges = 0;

  constructor(source: SourceText, functions: KnownFunctions) {
    this.#source = source;
    this.#functions = functions;
    this.#tokens = tokensOf(source, functions.dottedNames);
  }

  program(): TemplateProgram {
    const nodes: TemplateNode[] = [];
    while (this.#index < this.#tokens.length) {
      const token = this.#next();
      if (isWord(token, "define")) this.#define(token);
      else nodes.push(this.#node(token));
    }
    return { nodes, templates: this.#templates };
  }

  #refuse(token: Token, message: string): never {
    refuse(this.#source, { at: token.offset, message });
  }

  #peek(ahead = 0): Token {
    const end = { type: "end", text: "", offset: this.#source.text.length, isApart: true } as const;
    return this.#tokens[this.#index + ahead] ?? end;
  }

  #next(): Token {
    const token = this.#peek();
    this.#index++;
    return token;
  }

  #isMark(text: string, ahead = 0): boolean {
    const token = this.#peek(ahead);
    return token.type === "mark" && token.text === text;
  }

  #end(): void {
    const token = this.#next();
    if (token.type !== "end") this.#refuse(token, `unexpected ${quote(token.text)}; expected }}`);
  }

  #node(token: Token): TemplateNode {
    const at = token.offset;
    if (token.type === "text") return { type: "text", text: token.text, at };
    if (token.type === "word" && KEYWORDS.has(token.text)) return this.#action(token);
    this.#index--;
    return { type: "show", pipeline: this.#pipeline(token), at };
  }

  #action(token: Token): TemplateNode {
    const at = token.offset;
    switch (token.text) {
      case "if":
      case "with":
      case "range":
        return this.#control(token, token.text);
      case "break":
      case "continue":
        if (this.#ranges === 0) this.#refuse(token, `${token.text} is outside a range`);
        this.#end();
        return { type: token.text, at };
      case "template": {
        const name = this.#name(token);
        const argument = this.#peek().type === "end" ? undefined : this.#commands(token);
        this.#end();
        return { type: "template", name, argument, at };
      }
      case "block": {
        const name = this.#name(token);
        const argument = this.#commands(token);
        this.#definition(token, name);
        return { type: "template", name, argument, at };
      }
      default:
        this.#refuse(token, `unexpected {{${token.text}}}`);
    }
  }

  /** Parses `define`, which is allowed only at the top level. */
  #define(token: Token): void {
    this.#definition(token, this.#name(token));
  }

  #name(token: Token): string {
    const name = this.#next();
    if (name.type !== "string") this.#refuse(name, `${token.text} needs a name in quotes`);
    return unquote(name.text) ?? this.#refuse(name, "the string has an unknown escape");
  }

  #definition(token: Token, name: string): void {
    this.#end();
    const variables = this.#variables;
    const ranges = this.#ranges;
    this.#variables = ["$"];
    this.#ranges = 0;
    const { nodes, closing } = this.#body(token);
    if (closing.text === "else") this.#refuse(closing, `${token.text} has no else`);
    this.#end();
    this.#variables = variables;
    this.#ranges = ranges;
    this.#templates.set(name, nodes);
  }

  #control(token: Token, type: "if" | "with" | "range"): TemplateNode {
    const outer = this.#variables.length;
    const pipeline = this.#pipeline(token);
    if (type === "range") this.#ranges++;
    const { nodes: body, closing } = this.#body(token);
    if (type === "range") this.#ranges--;
    const otherwise = closing.text === "else" ? this.#otherwise(token) : [];
    if (closing.text === "end") this.#end();
    this.#variables.length = outer;
    return { type, pipeline, body, otherwise, at: token.offset };
  }

  /** Parses what follows the word `else`, to the end of the whole action. */
  #otherwise(token: Token): readonly TemplateNode[] {
    const next = this.#peek();
    if (token.text !== "range" && isWord(next, token.text)) return [this.#action(this.#next())];
    this.#end();
    const { nodes, closing } = this.#body(token);
    if (closing.text === "else") this.#refuse(closing, `${token.text} has a second else`);
    this.#end();
    return nodes;
  }

  /** Parses up to the word `end` or `else`. */
  #body(token: Token): { readonly nodes: readonly TemplateNode[]; readonly closing: Token } {
    const nodes: TemplateNode[] = [];
    while (this.#index < this.#tokens.length) {
      const next = this.#next();
      if (isWord(next, "end") || isWord(next, "else")) return { nodes, closing: next };
      nodes.push(this.#node(next));
    }
    this.#refuse(token, `{{${token.text}}} has no {{end}}`);
  }

  #pipeline(token: Token): Pipeline {
    const variables: string[] = [];
    const names = token.text === "range" && this.#isMark(",", 1) ? 2 : 1;
    const mark = this.#peek(2 * names - 1);
    const isSet = this.#peek().type === "variable" && mark.type === "mark" &&
      (mark.text === ":=" || mark.text === "=");
    const isNew = isSet && mark.text === ":=";
    for (let count = 0; isSet && count < names; count++) {
      const variable = this.#next();
      if (variable.type !== "variable") this.#refuse(variable, "expected a variable");
      if (!isNew) this.#known(variable);
      variables.push(variable.text);
      this.#next();
    }
    const value = this.#commands(token);
    this.#end();
    if (isNew) this.#variables.push(...variables);
    return { variables, isNew, value };
  }

  #known(variable: Token): string {
    if (this.#variables.includes(variable.text)) return variable.text;
    this.#refuse(variable, `the variable ${variable.text} is not declared`);
  }

  /** Parses commands with pipes between them. */
  #commands(token: Token): TemplateExpression {
    let value = this.#command(token);
    while (this.#isMark("|")) value = this.#command(this.#next(), value);
    return value;
  }

  #command(token: Token, piped?: TemplateExpression): TemplateExpression {
    const word = this.#peek();
    if (word.type === "end") this.#refuse(word, `a value is missing after ${quote(token.text)}`);
    const first = this.#operand();
    const given: TemplateExpression[] = [];
    while (this.#peek().type !== "end" && !this.#isMark("|") && !this.#isMark(")")) {
      if (!this.#peek().isApart) {
        const advice = this.#isMark("(") ? '; a function takes no parentheses: write join ","' : "";
        this.#refuse(this.#peek(), `a space is missing${advice}`);
      }
      given.push(this.#operand());
    }
    if (piped !== undefined) given.push(piped);
    if (first.type === "call" && word.type === "word") return { ...first, arguments: given };
    if (given.length === 0) return first;
    if (first.type === "field") return { ...first, arguments: given };
    this.#refuse(word, `${quote(word.text)} has arguments, but is not a function`);
  }

  #operand(): TemplateExpression {
    let value = this.#term(this.#next());
    while (this.#peek().type === "field" && !this.#peek().isApart) {
      const { text, offset: at } = this.#next();
      value = { type: "field", of: value, name: text.slice(1), at };
    }
    return value;
  }

  #term(token: Token): TemplateExpression {
    const { type, text, offset: at } = token;
    switch (type) {
      case "field":
        return { type: "field", of: { type: "dot", at }, name: text.slice(1), at };
      case "variable":
        return { type: "variable", name: this.#known(token), at };
      case "string": {
        const value = unquote(text) ?? this.#refuse(token, "the string has an unknown escape");
        return { type: "value", value, at };
      }
      case "number": {
        const value = numberOf(text) ?? this.#refuse(token, `${quote(text)} is not a valid number`);
        return { type: "value", value, at };
      }
      case "word":
        return this.#word(token);
    }
    if (text === ".") return { type: "dot", at };
    if (text !== "(") this.#refuse(token, `unexpected ${quote(text)}`);
    const value = this.#commands(token);
    if (this.#next().text !== ")") this.#refuse(token, "the parenthesis is not closed");
    return value;
  }

  #word(token: Token): TemplateExpression {
    const { text, offset: at } = token;
    if (text === "true" || text === "false") return { type: "value", value: text === "true", at };
    if (text === "nil") return { type: "value", value: undefined, at };
    if (KEYWORDS.has(text)) this.#refuse(token, `unexpected ${quote(text)}`);
    if (!this.#functions.has(text)) {
      const advice = this.#functions.adviseOn?.(text);
      this.#refuse(token, `unknown function ${quote(text)}${advice ? `; ${advice}` : ""}`);
    }
    return { type: "call", name: text, arguments: [], at };
  }
}

function isWord(token: Token, text: string): boolean {
  return token.type === "word" && token.text === text;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  '"': '"',
  "'": "'",
};

/** Unquotes a string literal. Returns `undefined` if it has an escape that is not valid in Go. */
function unquote(written: string): string | undefined {
  const inner = written.slice(1, -1);
  if (written.startsWith("`")) return inner.replaceAll("\r", "");
  let isValid = true;
  const text = inner.replaceAll(
    /\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-7]{3})|(.))/gsu,
    (_all, byte, short, long, octal, single) => {
      if (single !== undefined) {
        isValid &&= Object.hasOwn(ESCAPES, single);
        return ESCAPES[single] ?? "";
      }
      const code = octal === undefined ? parseInt(byte ?? short ?? long, 16) : parseInt(octal, 8);
      // A byte escape above 127 would be only a part of a character, so it is refused.
      isValid &&= code < (short ?? long ? 0x110000 : 0x80);
      return isValid ? String.fromCodePoint(code) : "";
    },
  );
  return isValid ? text : undefined;
}

/** The value of a number or of a character in single quotes; `undefined` if it is not valid. */
function numberOf(written: string): Value {
  if (written.startsWith("'")) {
    const [character, ...more] = unquote(written) ?? "";
    return character === undefined || more.length > 0
      ? undefined
      : BigInt(character.codePointAt(0)!);
  }
  if (/^[+-]?0[xb]/i.test(written) || !/[.e]/i.test(written)) return integerOf(written);
  return Number(written.replaceAll("_", ""));
}
