/**
 * Types of what the project uses of `xpath`: its own need the DOM types of a browser.
 * @module
 */

/** The value of an expression: a node set, a text, a number or a boolean. */
export interface XPathValue<Node> {
  stringValue(): string;
  /** Only of a node set: its nodes in document order. */
  toArray?(): Node[];
  /** Only of a number. */
  readonly num?: number;
}

/** A function that expressions can call. */
export type XPathFunction<Node> = (
  context: { readonly contextNode: Node },
  ...values: XPathValue<Node>[]
) => string | boolean;

/** Parses an expression. Throws an `Error` if it is not valid, and so does `evaluate`. */
export function parse(expression: string): {
  evaluate<Node>(options: {
    readonly node: Node;
    /** The namespace of a prefix. */
    namespaces(prefix: string): string;
    /** Functions beside those of XPath 1.0, or in their place. */
    functions(name: string): XPathFunction<Node> | undefined;
  }): XPathValue<Node>;
};
