/**
 * The variables of one file. From highest to lowest precedence, they come from the parameters of its include,
 * from the user, and from its defaults. A file passes all three layers on to the files that it includes.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import { DEFAULT_KEY } from "../../../model/member_values.ts";
import {
  asWritten,
  type SourceNode,
  valueOf,
  type Written,
} from "../../../base/data_formats/source.ts";
import type { Expansion } from "./expansion.ts";
import { hasBraces } from "../../variables/fill.ts";
import {
  NO_VARIABLES,
  type Scope,
  type ScopeVariables,
  type Variables,
} from "../../variables/names.ts";
import { listNames, readSections, SECTION_KEY, stackVariables } from "../../variables/sections.ts";

/** Reports an error at an offset. The caller puts the word `with` or `defaults` before the message. */
export type Refuse = (offset: number, message: string) => void;

/** The context for reading the values of `with` and `defaults`. */
export interface ValueReader {
  readonly expansion: Expansion;
  readonly refuse: Refuse;
}

/** The three sources of the variables of a file. */
export class VariableLayers {
  readonly #defaults: ScopeVariables;
  readonly #user: ScopeVariables;
  readonly #parameters: ScopeVariables;
  #variables: ScopeVariables | undefined;

  constructor(
    user: ScopeVariables,
    { defaults = NO_VARIABLES, parameters = NO_VARIABLES }: {
      readonly defaults?: ScopeVariables;
      readonly parameters?: ScopeVariables;
    } = {},
  ) {
    this.#defaults = defaults;
    this.#user = user;
    this.#parameters = parameters;
  }

  /** The merged values for `{{vars.NAME}}`. */
  get variables(): ScopeVariables {
    this.#variables ??= overlay(overlay(this.#defaults, this.#user), this.#parameters);
    return this.#variables;
  }

  /** Copies the layers, so that the same file can be used again with the same variables. */
  copy(): VariableLayers {
    const layers = { defaults: this.#defaults, parameters: this.#parameters };
    return new VariableLayers(this.#user, layers);
  }

  /** The layers of a file that is included with this `with`, for one item of its `for`. */
  withParameters(given: SourceNode, item: Scope["item"], reader: ValueReader): VariableLayers {
    const scope = { variables: this.variables, item };
    let parameters = this.#parameters;
    for (const property of given.children ?? []) {
      parameters = overlay(parameters, readProperty(property, scope, reader));
    }
    return new VariableLayers(this.#user, { defaults: this.#defaults, parameters });
  }

  /** Adds the `defaults` of a file. A default can refer to earlier defaults. */
  withDefaults(node: SourceNode, reader: ValueReader): VariableLayers {
    const overrides = overlay(this.#user, this.#parameters);
    const { literals, steps } = orderDefaults(node);
    let defaults = overlay(this.#defaults, literals);
    for (const { name, property } of steps) {
      // A default that is overridden is not read, so it may refer to a variable that is not set.
      if (Object.hasOwn(overrides.value, name)) continue;
      const variables = needsFilling(property) ? overlay(defaults, overrides) : NO_VARIABLES;
      defaults = overlay(defaults, readProperty(property, { variables }, reader));
    }
    const layers = new VariableLayers(this.#user, { defaults, parameters: this.#parameters });
    layers.#variables = overlay(defaults, overrides);
    return layers;
  }
}

/** A property of `defaults` that sets one variable, for all members or in a section. */
interface DefaultStep {
  readonly name: string;
  readonly property: SourceNode;
}

/**
 * Splits `defaults` into the top-level values without references, which are set first, and the other values in
 * the order in which they are read. Each variable gets its top-level value first and then its section values,
 * wherever the sections are in the file.
 */
function orderDefaults(node: SourceNode): { literals: ScopeVariables; steps: DefaultStep[] } {
  const groups = Object.groupBy(node.children ?? [], (property) => {
    if (SECTION_KEY.test(nameOf(property))) return "sections";
    return needsFilling(property) ? "computed" : "literal";
  });
  const { literal = [], computed = [], sections = [] } = groups;
  const sectionSteps = sections.flatMap(splitSection);
  const computedNames = new Set(computed.map(nameOf));
  const steps = sectionSteps.filter(({ name }) => !computedNames.has(name));
  for (const property of computed) {
    const name = nameOf(property);
    steps.push({ name, property }, ...sectionSteps.filter((step) => step.name === name));
  }
  if (node.type !== "object") return { literals: NO_VARIABLES, steps };
  return { literals: asWritten({ ...node, children: literal }) as Written<Variables>, steps };
}

function nameOf({ children: [key] = [] }: SourceNode): string {
  return String(key?.value);
}

function needsFilling({ children: [, value] = [] }: SourceNode): boolean {
  return value !== undefined && hasBraces(valueOf(value));
}

/** Splits a section into one section for each variable. */
function splitSection(section: SourceNode): DefaultStep[] {
  const [key, body] = section.children ?? [];
  if (key === undefined || body?.type !== "object") return [];
  return (body.children ?? []).map((variable) => {
    const ownBody = { ...body, children: [variable] };
    return { name: nameOf(variable), property: { ...section, children: [key, ownBody] } };
  });
}

/**
 * Reads the variables that one property of `with` or `defaults` sets. Returns none after reporting an error.
 */
function readProperty(property: SourceNode, scope: Scope, reader: ValueReader): ScopeVariables {
  const name = nameOf(property);
  const node = property.children?.[1];
  if (node === undefined) return NO_VARIABLES;
  try {
    return SECTION_KEY.test(name)
      ? readSection(name, node, scope, reader.expansion)
      : readVariable(name, node, scope, reader.expansion);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    reader.refuse(node.offset, `${quote(name)} ${error.message}`);
    return NO_VARIABLES;
  }
}

function readSection(
  key: string,
  node: SourceNode,
  scope: Scope,
  expansion: Expansion,
): ScopeVariables {
  // A member section in `defaults` would override the user's target sections.
  if (key.startsWith("member")) throw new UsageError("belongs in a variable file; move it");
  const { value, written } = expansion.fill(node, scope);
  // Raises `UsageError` for an invalid target.
  readSections({ [key]: value });
  return { value: { [key]: value }, written: { [key]: written } };
}

function readVariable(
  name: string,
  node: SourceNode,
  scope: Scope,
  expansion: Expansion,
): ScopeVariables {
  const alias = expansion.findNodeName(node, scope);
  if (alias !== undefined) {
    return {
      value: { [name]: null },
      written: { [name]: null },
      aliases: new Map([[name, alias]]),
    };
  }
  const byTarget = expansion.fillByTarget(node, scope);
  return {
    value: toVariables(name, byTarget, "value"),
    written: toVariables(name, byTarget, "written"),
  };
}

/** Converts the values of one variable by target to a top-level value and sections. */
function toVariables(
  name: string,
  byTarget: ReadonlyMap<string, Written<FieldValue> | undefined>,
  spelling: "value" | "written",
): Variables {
  const entries: [string, FieldValue][] = [];
  for (const [key, filled] of byTarget) {
    // `omit` leaves a top-level value unset. A section needs null, to hide the top-level value.
    if (key !== DEFAULT_KEY) entries.push([key, { [name]: filled?.[spelling] ?? null }]);
    else if (filled !== undefined) entries.push([name, filled[spelling]]);
  }
  return Object.fromEntries(entries);
}

/** Merges two sets of variables. `upper` wins, and its sections apply after all sections of `lower`. */
function overlay(lower: ScopeVariables, upper: ScopeVariables): ScopeVariables {
  if (lower === NO_VARIABLES) return upper;
  if (upper === NO_VARIABLES) return lower;
  const replaced = listNames(upper.value);
  const keptAliases = [...lower.aliases ?? []].filter(([name]) => !replaced.has(name));
  return {
    value: stackVariables(lower.value, upper.value),
    written: stackVariables(lower.written, upper.written),
    aliases: new Map([...keptAliases, ...upper.aliases ?? []]),
  };
}
