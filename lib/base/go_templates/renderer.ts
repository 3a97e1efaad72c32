/**
 * Runs a parsed template.
 * @module
 */
import { quote } from "../quote.ts";
import type { SourceText } from "../data_formats/source.ts";
import { CheckFileError, GossipcheckError } from "../errors.ts";
import { TEMPLATE_MAX_STEPS, TEMPLATE_OUTPUT_MAX_LENGTH } from "../limits.ts";
import type { OutputPart } from "./output.ts";
import type {
  ControlNode,
  Pipeline,
  TemplateExpression,
  TemplateNode,
  TemplateProgram,
} from "./program.ts";
import { MissingValue, refuse } from "./refuse.ts";
import {
  entriesOf,
  isList,
  isMap,
  isTrue,
  Struct,
  textOf,
  typeOf,
  UnknownValue,
  type Value,
} from "./values.ts";
import { WorkMeter } from "./work_meter.ts";

/** A variable, with the one that was declared before it. */
interface Variable {
  readonly name: string;
  value: Value;
  readonly before: Variable | undefined;
}

/** The messages for a name that is missing from `.Vars` or `.Env`. */
const MISSING: Readonly<Record<string, (name: string) => string>> = {
  Vars: (name) => `there is no variable ${quote(name)}; give it with -var ${name}=… or -vars FILE`,
  Env: (name) => `the environment of gcheck has no variable ${quote(name)}`,
};

/** The functions that a template can call. */
export interface CalledFunctions {
  /** Raises `UsageError` if an argument is not valid. */
  call(name: string, values: readonly Value[], at: number): Value;
  /** In strict mode, printing nil is an error, and `default` receives nil in place of a `MissingValue`. */
  readonly isStrict?: boolean;
  /** Decides a condition at an offset of the template. Default: as Go does. */
  isTrue?(value: Value, at: number): boolean;
}

/** Why a list of nodes ended early. */
type Signal = "break" | "continue" | undefined;

/** Runs one template once. */
export class Renderer {
  readonly #source: SourceText;
  readonly #program: TemplateProgram;
  readonly #functions: CalledFunctions;
  readonly #written: OutputPart[] = [];
  #length = 0;
  #steps = 0;
  readonly #work = new WorkMeter();
  #variables: Variable | undefined;

  /** `program` is the result of parsing `source`. */
  constructor(
    source: SourceText,
    { program, functions }: {
      readonly program: TemplateProgram;
      readonly functions: CalledFunctions;
    },
  ) {
    this.#source = source;
    this.#program = program;
    this.#functions = functions;
  }

  /** Renders the template with `data` as its dot. Raises `CheckFileError`. */
  render(data: Value): readonly OutputPart[] {
    this.#template(this.#program.nodes, data);
    return this.#written;
  }

  #template(nodes: readonly TemplateNode[], data: Value): void {
    const variables = this.#variables;
    this.#variables = { name: "$", value: data, before: undefined };
    this.#run(nodes, data);
    this.#variables = variables;
  }

  #run(nodes: readonly TemplateNode[], dot: Value): Signal {
    for (const node of nodes) {
      this.#step(node.at);
      const signal = this.#node(node, dot);
      if (signal !== undefined) return signal;
    }
    return undefined;
  }

  #step(at: number): void {
    if (++this.#steps <= TEMPLATE_MAX_STEPS) return;
    refuse(this.#source, { at, message: `the template takes over ${TEMPLATE_MAX_STEPS} steps` });
  }

  #node(node: TemplateNode, dot: Value): Signal {
    switch (node.type) {
      case "text":
        this.#write({ ...node, isCopy: true });
        return undefined;
      case "show": {
        const value = this.#pipeline(node.pipeline, dot);
        if (node.pipeline.variables.length > 0) return undefined;
        if (value === undefined && this.#functions.isStrict) {
          refuse(this.#source, { at: node.at, message: "this has no value; write a default" });
        }
        const text = value === undefined ? "<no value>" : this.#guard(node.at, () => textOf(value));
        this.#write({ text, at: node.at, isCopy: false, value });
        return undefined;
      }
      case "template": {
        const nodes = this.#program.templates.get(node.name);
        if (nodes === undefined) {
          const message = `the template ${quote(node.name)} is not defined`;
          refuse(this.#source, { at: node.at, message });
        }
        this.#template(nodes, node.argument && this.#evaluate(node.argument, dot));
        return undefined;
      }
      case "break":
      case "continue":
        return node.type;
      default:
        return this.#control(node, dot);
    }
  }

  #control(node: ControlNode, dot: Value): Signal {
    const variables = this.#variables;
    const value = this.#pipeline(node.pipeline, dot);
    let signal: Signal;
    const holds = node.type !== "range" && this.#isTrue(value, node.at);
    if (value instanceof UnknownValue) {
      if (node.type === "range") this.#range(node, [[new UnknownValue(), value.item]]);
      else this.#run(node.body, node.type === "with" ? value : dot);
      this.#run(node.otherwise, dot);
    } else if (node.type === "range") {
      const items = this.#items(value, node);
      if (items.length === 0) signal = this.#run(node.otherwise, dot);
      else this.#range(node, items);
    } else {
      const inner = node.type === "with" ? value : dot;
      signal = holds ? this.#run(node.body, inner) : this.#run(node.otherwise, dot);
    }
    this.#variables = variables;
    return signal;
  }

  #isTrue(value: Value, at: number): boolean {
    return this.#functions.isTrue?.(value, at) ?? isTrue(value);
  }

  #range(
    { at, body, pipeline }: ControlNode,
    items: readonly (readonly [Value, Value])[],
  ): void {
    const [first, second] = pipeline.variables;
    const variables = this.#variables;
    for (const [key, item] of items) {
      this.#step(at);
      if (first !== undefined) this.#variable(first).value = second === undefined ? item : key;
      if (second !== undefined) this.#variable(second).value = item;
      const signal = this.#run(body, item);
      this.#variables = variables;
      if (signal === "break") return;
    }
  }

  /** The keys and items that `range` visits. */
  #items(value: Value, { at, pipeline }: { readonly at: number; readonly pipeline: Pipeline }) {
    if (value === undefined) return [];
    if (isMap(value)) return entriesOf(value);
    if (isList(value)) return value.map((item, index) => [BigInt(index), item] as const);
    if (typeof value !== "bigint" || pipeline.variables.length > 1) {
      const message = `range needs a list or a map, not ${typeOf(value)}`;
      refuse(this.#source, { at, message });
    }
    if (value > TEMPLATE_MAX_STEPS) {
      refuse(this.#source, {
        at,
        message: `range counts to ${value}; maximum ${TEMPLATE_MAX_STEPS}`,
      });
    }
    const length = Math.max(0, Number(value));
    return Array.from({ length }, (_, index) => [undefined, BigInt(index)] as const);
  }

  #write(written: OutputPart): void {
    this.#length += written.text.length;
    this.#written.push(written);
    if (this.#length <= TEMPLATE_OUTPUT_MAX_LENGTH) return;
    const message = `the template produces over ${TEMPLATE_OUTPUT_MAX_LENGTH} characters`;
    refuse(this.#source, { at: written.at, message });
  }

  #pipeline({ variables, isNew, value }: Pipeline, dot: Value): Value {
    const result = this.#evaluate(value, dot);
    for (const name of variables) {
      if (isNew) this.#variables = { name, value: result, before: this.#variables };
      else this.#variable(name).value = result;
    }
    return result;
  }

  /** Finds the innermost variable of a name. The parser has verified that it is declared. */
  #variable(name: string): Variable {
    let variable = this.#variables;
    while (variable?.name !== name) variable = variable?.before;
    return variable;
  }

  #evaluate(expression: TemplateExpression, dot: Value): Value {
    this.#step(expression.at);
    switch (expression.type) {
      case "value":
        return expression.value;
      case "dot":
        return dot;
      case "variable":
        return this.#variable(expression.name).value;
      case "field":
        return this.#field(expression, dot);
      case "call":
        return this.#call(expression, dot);
    }
  }

  #field(field: TemplateExpression & { readonly type: "field" }, dot: Value): Value {
    const { name, at, of: parent, arguments: given = [] } = field;
    const of = this.#evaluate(parent, dot);
    if (of instanceof Struct) {
      const values = given.map((each) => this.#evaluate(each, dot));
      return this.#guard(at, () => of.call(name, values));
    }
    if (given.length > 0) {
      refuse(this.#source, { at, message: `${quote(name)} has arguments, but is not a function` });
    }
    if (isMap(of) && of.has(name)) return of.get(name);
    const source = parent.type === "field" ? parent.name : "";
    const message = isMap(of) || of === undefined
      ? MISSING[source]?.(name) ?? `there is no value ${quote(name)}`
      : `${typeOf(of)} has no field ${quote(name)}`;
    refuse(this.#source, { at, message, ...(isMap(of) && { cause: new MissingValue(message) }) });
  }

  #call(
    { name, arguments: given, at }: TemplateExpression & { readonly type: "call" },
    dot: Value,
  ): Value {
    if ((name === "and" || name === "or") && given.length > 0) {
      let value: Value;
      for (const each of given) {
        value = this.#evaluate(each, dot);
        if (this.#isTrue(value, at) === (name === "or")) return value;
      }
      return value;
    }
    const values = name === "default" && this.#functions.isStrict && given.length === 2
      ? this.#argumentsOfDefault(given[0]!, given[1]!, dot)
      : given.map((each) => this.#evaluate(each, dot));
    return this.#guard(
      at,
      () => this.#work.count(name, values, this.#functions.call(name, values, at)),
    );
  }

  /** Evaluates the two arguments of `default`. Either may be missing, but not both. */
  #argumentsOfDefault(other: TemplateExpression, first: TemplateExpression, dot: Value): Value[] {
    const value = this.#unlessMissing(first, dot);
    const isNeeded = value === undefined;
    return [isNeeded ? this.#evaluate(other, dot) : this.#unlessMissing(other, dot), value];
  }

  #unlessMissing(expression: TemplateExpression, dot: Value): Value {
    try {
      return this.#evaluate(expression, dot);
    } catch (error) {
      if (error instanceof CheckFileError && error.cause instanceof MissingValue) return undefined;
      throw error;
    }
  }

  /** Runs a function, and adds the position in the template to its error. */
  #guard<T>(at: number, run: () => T): T {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof GossipcheckError) || error instanceof CheckFileError) throw error;
      refuse(this.#source, { at, message: error.message, cause: error });
    }
  }
}
