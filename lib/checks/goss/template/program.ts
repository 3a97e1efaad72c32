/** What the parser of templates makes of one. @module */
import type { Value } from "./values.ts";

/** What has a value. `at` is its offset in the template. */
export type Expression =
  | { readonly type: "value"; readonly value: Value; readonly at: number }
  | { readonly type: "dot"; readonly at: number }
  | { readonly type: "variable"; readonly name: string; readonly at: number }
  | {
    readonly type: "field";
    readonly of: Expression;
    readonly name: string;
    /** Present if it is a method that gets arguments. */
    readonly arguments?: readonly Expression[];
    readonly at: number;
  }
  | {
    readonly type: "call";
    readonly name: string;
    /** What comes through a pipe is the last one. */
    readonly arguments: readonly Expression[];
    readonly at: number;
  };

/** An expression, and the variables that it sets. */
export interface Pipeline {
  /** With their `$`; two are possible for `range` alone. */
  readonly variables: readonly string[];
  /** Whether it declares them (`:=`). */
  readonly isNew: boolean;
  readonly value: Expression;
}

/** An action with an end. */
export interface ControlNode {
  readonly type: "if" | "with" | "range";
  readonly pipeline: Pipeline;
  readonly body: readonly Node[];
  /** What follows `else`. */
  readonly otherwise: readonly Node[];
  readonly at: number;
}

/** A text or an action. */
export type Node =
  | { readonly type: "text"; readonly text: string; readonly at: number }
  | { readonly type: "show"; readonly pipeline: Pipeline; readonly at: number }
  | ControlNode
  | { readonly type: "break" | "continue"; readonly at: number }
  | {
    readonly type: "template";
    readonly name: string;
    readonly argument: Expression | undefined;
    readonly at: number;
  };

/** A parsed template. */
export interface Program {
  readonly nodes: readonly Node[];
  /** Those that `define` and `block` name. */
  readonly templates: ReadonlyMap<string, readonly Node[]>;
}
