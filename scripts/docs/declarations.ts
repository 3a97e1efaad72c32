/**
 * Reads the interfaces of a source file with their comments, for the references in `docs/`: what a
 * reference says of a field is what its type says.
 * @module
 */

/** One property of an interface. */
export interface DeclaredProperty {
  readonly name: string;
  /** Its type in TypeScript. */
  readonly type: string;
  readonly isOptional: boolean;
  /** Its comment as one line; empty if it has none. */
  readonly comment: string;
}

/** One interface. */
export interface Declaration {
  readonly name: string;
  /** Its comment as one line. */
  readonly comment: string;
  /** The type that it extends. */
  readonly base?: string;
  readonly properties: readonly DeclaredProperty[];
}

const INTERFACE =
  /\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\nexport interface (\w+)(?: extends (.+))? \{\n([\s\S]*?)^\}/gm;
const PROPERTY =
  /(?: {2}\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n)? {2}readonly (\w+)(\?)?:[\s|]+([\s\S]*?);\n(?= {2}(?:\/\*\*|readonly)|$)/g;

/** The interfaces that a source file exports, formatted as `deno fmt` does, in their order. */
export function declarationsOf(source: string): Declaration[] {
  return Array.from(source.matchAll(INTERFACE), ([, comment, name = "", base, body = ""]) => ({
    name,
    comment: lineOf(comment),
    ...(base !== undefined && { base }),
    properties: propertiesOf(body),
  }));
}

function propertiesOf(body: string): DeclaredProperty[] {
  return Array.from(body.matchAll(PROPERTY), ([, comment, name = "", mark, type = ""]) => ({
    name,
    type: type.replace(/\s+/g, " "),
    isOptional: mark !== undefined,
    comment: lineOf(comment),
  }));
}

const CONSTANT =
  /\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n(?:export )?const ([A-Z_]+)(?:: number)? = ([\s\S]+?);\n/g;

/** A constant with its comment as one line. */
export interface DeclaredConstant {
  readonly name: string;
  readonly comment: string;
  /** Its expression in TypeScript. */
  readonly value: string;
}

/** The constants of a source file that have a comment. */
export function constantsOf(source: string): DeclaredConstant[] {
  return Array.from(source.matchAll(CONSTANT), ([, comment, name = "", value = ""]) => ({
    name,
    value,
    comment: lineOf(comment),
  }));
}

function lineOf(comment = ""): string {
  return comment.replace(/^\s*\* ?/gm, "").replace(/\s+/g, " ").trim();
}
