/**
 * Fills in the variables in a value of a check file. The client fills in those that it knows, and each node
 * fills in the rest.
 *
 * Invariants:
 * - A variable's value is never expanded again: braces in it are escaped before the text is sent to the
 *   nodes.
 * - In a shell command, a value is quoted, or refused if that is impossible. In a URL, it is percent-encoded
 *   where its position requires that (`url_text.ts`). In a request body, it stays unchanged, and is refused
 *   if it would break the body (`body_text.ts`).
 * - A secret is always literal in a pattern, a regular expression or a path.
 * - The client does not fill in secrets. It passes on only their names.
 * @module
 */
import type { FieldValue } from "../../model/check.ts";
import { UsageError } from "../../base/errors.ts";
import type { MemberValues } from "../../model/member_values.ts";
import type { Written } from "../../base/data_formats/source.ts";
import { valueProblem } from "../fields/fields.ts";
import { describe } from "../../base/data_formats/json_values.ts";
import type { Kind, Syntax } from "../fields/kinds.ts";
import { BOUND_NAMES, numberIn, trailingZeroWarning } from "../../base/data_formats/numbers.ts";
import { checkedBody } from "./body_text.ts";
import { findEmptyName } from "./path_text.ts";
import type { Quote, TextSegment } from "./segments.ts";
import { listReferences, readReference } from "./secret_reference.ts";
import { MATCHER_SYNTAX, withSecretsAsText } from "./secret_text.ts";
import { quoteForShell } from "./shell_text.ts";
import {
  ENCODINGS,
  type Expression,
  mistypedVariable,
  parseTemplate,
  type Part,
  shown,
  type Term,
  writeTemplate,
  written,
} from "./template.ts";
import { quoteForUrl } from "./url_text.ts";

/** The value of a name. */
interface Known {
  readonly value: FieldValue;
  /** The value with numbers such as `3.10` as texts. */
  readonly written?: FieldValue;
  readonly isSecret?: boolean;
}

/** What a name stands for. */
export type Meaning =
  | { readonly type: "value" } & Known
  /** It has no value here; the reason follows the name. */
  | { readonly type: "none"; readonly reason: string }
  /**
   * The name is resolved on each node. `name` is an alias to use instead, and `values` are its values by
   * target.
   */
  | { readonly type: "later"; readonly name?: string; readonly values?: Written<MemberValues> };

/**
 * Resolves a name. `values` are the values by target that follow the name in the text. Raises `UsageError` if
 * there is no such name.
 */
export type Names = (name: string, values?: MemberValues) => Meaning;

/** A value that was filled in. */
export interface Filled {
  readonly value: FieldValue;
  /**
   * The first name that is resolved on each node, such as `{{tags.role}}`. If this is set, the strings in
   * `value` are templates; otherwise they are literal.
   */
  readonly later?: string;
  /** Set if the whole value is left out by `omit`; `value` is then null. */
  readonly isOmitted?: boolean;
  /** As `findEmptyName` returns it. Only a path has a use for it. */
  readonly emptyName?: string | undefined;
}

/** How to fill in a value. */
export interface FillOptions {
  /** Absent if double braces have no meaning. */
  readonly names: Names | undefined;
  /**
   * The kind of the field. A string is converted to a number or a boolean, or back, if the kind requires it.
   */
  readonly kind?: Kind<unknown> | undefined;
  /** The Content-Type of the request, if the value is its body. */
  readonly contentType?: string | undefined;
  /** Set for the value of a variable, in which references to secrets are kept as references. */
  readonly keepsReferences?: boolean;
  /** Gets each warning, as a message that follows the name of the field, and the name that was perhaps meant. */
  readonly warn?: (message: string, meant?: string) => void;
}

/**
 * How a string that consists of one expression is filled in.
 *
 * - `value`: the value is used unchanged.
 * - `typed`: a string that spells a number or a boolean is converted to it.
 * - `text`: a number or a boolean is converted to a string.
 * - `template`: the result is a template for the nodes.
 * - `text template`: as `template`, but a number or a boolean is converted to a string.
 */
type Mode = "value" | "typed" | "text" | "template" | "text template";

/** Fills in all texts of a value. Raises `UsageError` with a message that follows a field's name. */
export function fillIn(value: FieldValue, options: FillOptions): Filled {
  const { names, kind, contentType = "", warn } = options;
  if (names === undefined || !hasBraces(value)) return { value };
  const isShell = kind?.isShell === true && typeof value === "string";
  const keepsBraces = kind?.isShell === true || kind?.isSearched === true;
  const filler = new Filler(names, {
    keepsBraces,
    keepsReferences: options.keepsReferences === true,
    isNumeric: kind?.isNumeric === true,
    syntax: kind?.syntax,
    urlKey: kind?.urlKey,
    quote: isShell
      ? quoteForShell
      : kind?.isBody
      ? (segments) => checkedBody(segments, contentType)
      : kind?.name === "URL"
      ? quoteForUrl
      : undefined,
  });
  let filled = filler.fill(value, "value");
  if (filled === undefined) return { value: null, isOmitted: true };
  const { later } = filler;
  if (later !== undefined) filled = fillTemplate(filler, value, kind);
  else if (!isShell && kind !== undefined && valueProblem(kind, filled) !== undefined) {
    const modes = Iterator.from<Mode>(["typed", "text"]);
    filled = modes.map((mode) => filler.fill(value, mode)!)
      .find((other) => valueProblem(kind, other) === undefined) ?? filled;
  }
  if (filler.warning !== undefined) warn?.(filler.warning.message, filler.warning.meant);
  const { emptyName } = filler;
  return { value: filled, later, ...emptyName !== undefined && { emptyName } };
}

/**
 * Fills in a value that the nodes must finish. A node cannot tell which numbers came from variables, so they are
 * converted here if the field takes only strings. Raises `UsageError` if such a field still has a number.
 */
function fillTemplate(
  filler: Filler,
  value: FieldValue,
  kind: Kind<unknown> | undefined,
): FieldValue {
  const template = filler.fill(value, "template")!;
  const needsStrings = kind !== undefined && valueProblem(kind, template) !== undefined &&
    valueProblem(kind, textsOf(template)) === undefined;
  if (!needsStrings) return template;
  const converted = filler.fill(value, "text template")!;
  const problem = valueProblem(kind, converted);
  if (problem !== undefined) throw new UsageError(problem);
  return converted;
}

/** Whether any text in a value has double braces. */
export function hasBraces(value: FieldValue): boolean {
  if (typeof value === "string") return value.includes("{{");
  return value !== null && typeof value === "object" && Object.values(value).some(hasBraces);
}

/**
 * An expression after evaluation: a value, an expression that a node must finish, or nothing if it is
 * omitted.
 */
type Reduced = Known | Expression | undefined;

/** The context of a string within its field. */
interface TextContext {
  /** Its name in its object. */
  readonly key: string;
  readonly syntax: Syntax | undefined;
}

class Filler {
  readonly #names: Names;
  readonly #quote: Quote | undefined;
  readonly #urlKey: string | undefined;
  readonly #keepsBraces: boolean;
  readonly #keepsReferences: boolean;
  readonly #isNumeric: boolean;
  readonly #syntax: Syntax | undefined;
  /** The first expression that only each node knows. */
  later: string | undefined;
  /** As in `Filled`. */
  emptyName: string | undefined;
  /** The first warning of the latest `fill`. */
  warning: { readonly message: string; readonly meant?: string } | undefined;

  constructor(
    names: Names,
    options: {
      readonly keepsBraces: boolean;
      readonly keepsReferences: boolean;
      readonly isNumeric: boolean;
      readonly syntax: Syntax | undefined;
      readonly quote: Quote | undefined;
      readonly urlKey: string | undefined;
    },
  ) {
    this.#names = names;
    this.#quote = options.quote;
    this.#urlKey = options.urlKey;
    this.#keepsBraces = options.keepsBraces;
    this.#keepsReferences = options.keepsReferences;
    this.#isNumeric = options.isNumeric;
    this.#syntax = options.syntax;
  }

  /** Undefined if the value is left out. */
  fill(value: FieldValue, mode: Mode): FieldValue | undefined {
    this.warning = undefined;
    // Only the elements of a list are patterns. A single string is compared as a whole.
    const isWhole = this.#syntax === "line patterns" && !Array.isArray(value);
    return this.#value(value, mode, { key: "", syntax: isWhole ? undefined : this.#syntax });
  }

  #value(value: FieldValue, mode: Mode, place: TextContext): FieldValue | undefined {
    if (typeof value === "string") return this.#text(value, mode, place);
    if (value === null || typeof value !== "object") return value;
    if (Array.isArray(value)) {
      return value.map((each: FieldValue) => this.#value(each, mode, { ...place, key: "" })).filter(
        (each) => each !== undefined,
      );
    }
    const syntaxOf = (key: string) =>
      place.syntax === "header" ? "header" : MATCHER_SYNTAX.get(key);
    return Object.fromEntries(
      Object.entries(value).flatMap(([key, each]) => {
        const filled = this.#value(each, mode, { key, syntax: syntaxOf(key) });
        return filled === undefined ? [] : [[key, filled]];
      }),
    );
  }

  #text(text: string, mode: Mode, place: TextContext): FieldValue | undefined {
    const parts = parseTemplate(text, { keepsBraces: this.#keepsBraces });
    for (const part of parts) if (typeof part === "string") this.warning ??= mistypedVariable(part);
    const [first] = parts;
    const isWhole = parts.length === 1 && typeof first === "object" && !first.encoding;
    const omitting = parts.find((part) => typeof part === "object" && part.omits) as Expression;
    if (omitting && !isWhole) {
      throw new UsageError(
        `has ${
          shown(omitting)
        } in a longer string, but omit leaves out a whole value; write default ""`,
      );
    }
    if (omitting && this.#reduce(omitting) === undefined) return undefined;
    if (isWhole && this.#quote !== quoteForShell) return this.#whole(first, mode, place);
    const reduced = joined(parts).map((part) => this.#segment(part));
    const segments = reduced.map(({ segment }) => segment);
    this.emptyName ??= findEmptyName(segments);
    const quote = place.key === this.#urlKey ? quoteForUrl : this.#quote;
    const texts = quote?.(segments, (message) => {
      this.warning ??= { message };
    });
    if (!mode.endsWith("template")) {
      return texts?.join("") ?? withSecretsAsText(segments, place.syntax);
    }
    return writeTemplate(
      reduced.map(({ segment, later }, at) => later ?? texts?.[at] ?? segment.text),
    );
  }

  /** A part of a text; `later` is what a node fills in there. */
  #segment(part: Part): { readonly segment: TextSegment; readonly later?: Expression } {
    if (typeof part === "string") return { segment: { type: "text", text: part } };
    const reduced = this.#reduce(part)!;
    if ("terms" in reduced) {
      return { segment: { type: "later", text: "", label: shown(part) }, later: reduced };
    }
    const isVariable = part.terms.some((term) =>
      "name" in term && /^(?:vars|item)\b/.test(term.name)
    );
    const mayBeEmpty = part.terms.some((term) => "value" in term && term.value === "");
    return { segment: { ...valueSegment(part, reduced), isVariable, mayBeEmpty } };
  }

  /** Fills in a string that consists of one expression. The value keeps its type. */
  #whole(expression: Expression, mode: Mode, { key, syntax }: TextContext): FieldValue {
    const reduced = this.#reduce(expression)!;
    if ("terms" in reduced) return written(reduced);
    if (reduced.isSecret && syntax !== undefined) {
      return withSecretsAsText([valueSegment(expression, reduced)], syntax);
    }
    const { value, written: text = value } = reduced;
    const [secret] = this.#keepsReferences ? [] : listReferences(value);
    if (secret !== undefined) {
      this.later ??= shown({ terms: [{ name: secret }] });
      return withSecretNames(mode === "text template" ? textsOf(text) : value);
    }
    if (mode === "text") return textsOf(text);
    if (mode === "text template" && typeof value !== "string") return escapedTexts(textsOf(text));
    if (typeof value === "number" && !BOUND_NAMES.includes(key)) {
      const warning = trailingZeroWarning(String(text));
      if (warning !== undefined) {
        this.warning ??= { message: `has ${shown(expression)}, ${warning}` };
      }
    }
    if (mode.endsWith("template")) {
      // Write a string as an expression, so that the node can still convert it to a number.
      return typeof value === "string" ? written({ terms: [{ value }] }) : escapedTexts(value);
    }
    if (mode !== "typed" || typeof value !== "string") return value;
    return numberIn(value) ?? (/^(?:true|false)$/.test(value) ? value === "true" : value);
  }

  #meaningOf(term: Term): Meaning {
    const meaning: Meaning = "name" in term
      ? this.#names(term.name, term.values)
      : { type: "value", ...term };
    if (meaning.type === "later" && listReferences(meaning.values?.value ?? null).length > 0) {
      throw new UsageError(
        `has ${shown({ terms: [term] })}, which has a secret among its values by target; ` +
          "name one secret, or use the variable in a template file",
      );
    }
    const secret = meaning.type === "value" && !this.#keepsReferences &&
      readReference(meaning.value);
    if (secret) return { type: "later", name: secret };
    const isByValue = this.#isNumeric && meaning.type === "value";
    return isByValue ? { type: "value", value: meaning.value } : meaning;
  }

  #reduce(expression: Expression): Reduced {
    const left: Term[] = [];
    let reason: string | undefined;
    for (const term of expression.terms) {
      const meaning = this.#meaningOf(term);
      if (meaning.type === "none") reason ??= `has ${shown({ terms: [term] })}, ${meaning.reason}`;
      else if (meaning.type === "later") {
        const { name = (term as { name: string }).name, values } = meaning;
        left.push({ name, values: this.#isNumeric ? values?.value : values?.written });
      } else if (left.length === 0) {
        const isLast = term === expression.terms.at(-1) && !expression.omits;
        if (
          !isLast && "name" in term && term.name.startsWith("secrets.") && this.#keepsReferences
        ) {
          throw new UsageError(
            `has ${
              shown(expression)
            }, but a secret in a variable has no default; write that in the check`,
          );
        }
        return meaning;
      } else {
        left.push({ value: scalar(expression, meaning.written ?? meaning.value) });
        break;
      }
    }
    const [first, ...further] = left;
    if (first === undefined && expression.omits) return undefined;
    if (first === undefined || !("name" in first)) throw new UsageError(reason ?? "is empty");
    this.later ??= shown({ terms: [first] });
    return { ...expression, terms: [first, ...further] };
  }
}

function valueSegment(
  expression: Expression,
  { value, written = value, isSecret }: Known,
): TextSegment & { readonly type: "value" } {
  const { encoding } = expression;
  const plain = String(scalar(expression, written));
  const text = encoding === undefined ? plain : ENCODINGS[encoding](plain);
  return { type: "value", text, label: shown(expression), isSecret, encoding };
}

/** The value with each number and boolean as its text. */
function textsOf(value: FieldValue): FieldValue {
  return mapLeaves(value, (leaf) => String(leaf));
}

/** Escapes the braces in a value, so that a node does not expand anything that came from a variable. */
export function escapedTexts(value: FieldValue): FieldValue {
  return mapLeaves(
    value,
    (leaf) => typeof leaf === "string" && leaf.includes("{{") ? writeTemplate([leaf]) : leaf,
  );
}

/** As `escapedTexts`, with the name of a secret in place of each reference. */
function withSecretNames(value: FieldValue): FieldValue {
  const name = readReference(value);
  if (name !== undefined) return written({ terms: [{ name }] });
  if (value === null || typeof value !== "object") return escapedTexts(value);
  if (Array.isArray(value)) return value.map(withSecretNames);
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, withSecretNames(each)]),
  );
}

function mapLeaves(
  value: FieldValue,
  map: (leaf: string | number | boolean) => FieldValue,
): FieldValue {
  if (value === null) return null;
  if (typeof value !== "object") return map(value);
  if (Array.isArray(value)) return value.map((each: FieldValue) => mapLeaves(each, map));
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, mapLeaves(each, map)]),
  );
}

/**
 * Merges adjacent literal parts. An expression that is only a literal, such as `{{"{{"}}`, counts as literal.
 */
function joined(parts: readonly Part[]): readonly Part[] {
  const result: Part[] = [];
  for (const part of parts) {
    const text = typeof part === "string" ? part : literalOf(part);
    const last = result.at(-1);
    if (text === undefined) result.push(part);
    else if (typeof last === "string") result[result.length - 1] = last + text;
    else result.push(text);
  }
  return result;
}

function literalOf({ terms: [first, ...further], encoding }: Expression): string | undefined {
  return "value" in first && further.length === 0 && !encoding ? String(first.value) : undefined;
}

function scalar(expression: Expression, value: FieldValue): string | number | boolean {
  if (value !== null && typeof value !== "object") return value;
  if (readReference(value) !== undefined) {
    throw new UsageError(
      `has ${
        shown(expression)
      }, which is resolved on each member; a variable can have a secret only as ` +
        "a whole value, so pass it by itself, or as an item of a list or an object",
    );
  }
  throw new UsageError(
    `has ${shown(expression)}, which is ${describe(value)}; expected a string, number or boolean`,
  );
}
