/** The syntax tree of a template. @module */
import type { Value } from "./values.ts";

/** An expression. `at` is its offset in the template. */
export type TemplateExpression =
  | { readonly type: "value"; readonly value: Value; readonly at: number }
  | { readonly type: "dot"; readonly at: number }
  | { readonly type: "variable"; readonly name: string; readonly at: number }
  | {
    readonly type: "field";
    readonly of: TemplateExpression;
    readonly name: string;
    /** Present if it is a method that gets arguments. */
    readonly arguments?: readonly TemplateExpression[];
    readonly at: number;
  }
  | {
    readonly type: "call";
    readonly name: string;
    /** A piped value is the last argument. */
    readonly arguments: readonly TemplateExpression[];
    readonly at: number;
  };

/** An expression, and the variables that it sets. */
export interface Pipeline {
  /** The names include their `$`. Only `range` can have two. */
  readonly variables: readonly string[];
  /** Whether it declares them (`:=`). */
  readonly isNew: boolean;
  readonly value: TemplateExpression;
}

/** An action that is closed by `{{end}}`. */
export interface ControlNode {
  readonly type: "if" | "with" | "range";
  readonly pipeline: Pipeline;
  readonly body: readonly TemplateNode[];
  /** What follows `else`. */
  readonly otherwise: readonly TemplateNode[];
  readonly at: number;
}

/** A text or an action. */
export type TemplateNode =
  | { readonly type: "text"; readonly text: string; readonly at: number }
  | { readonly type: "show"; readonly pipeline: Pipeline; readonly at: number }
  | ControlNode
  | { readonly type: "break" | "continue"; readonly at: number }
  | {
    readonly type: "template";
    readonly name: string;
    readonly argument: TemplateExpression | undefined;
    readonly at: number;
  };

/** A parsed template. */
export interface TemplateProgram {
  readonly nodes: readonly TemplateNode[];
  /** The templates that `define` and `block` name. */
  readonly templates: ReadonlyMap<string, readonly TemplateNode[]>;
}
