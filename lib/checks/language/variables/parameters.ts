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
import { listNames, mergeVariables, readSections, SECTION_KEY } from "../../variables/sections.ts";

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
    const parameters = (given.children ?? []).reduce(
      (all, property) => overlay(all, readProperty(property, scope, reader)),
      this.#parameters,
    );
    return new VariableLayers(this.#user, { defaults: this.#defaults, parameters });
  }

  /** Adds the `defaults` of a file. A default can refer to earlier defaults. */
  withDefaults(node: SourceNode, reader: ValueReader): VariableLayers {
    const { children = [] } = node;
    const given = overlay(this.#user, this.#parameters);
    const { literal = [], filled = [], section = [] } = Object.groupBy(children, (property) => {
      if (SECTION_KEY.test(nameOf(property))) return "section";
      return needsFilling(property) ? "filled" : "literal";
    });
    // Each variable gets its top-level value first and then its section values, wherever the sections are in
    // the file.
    const own = filled.map((each) => [nameOf(each), each] as const);
    const sections = section.flatMap(splitSection);
    const names = new Set(own.map(([name]) => name));
    const parts = [
      ...sections.filter(([name]) => !names.has(name)),
      ...own.flatMap((part) => [part, ...sections.filter(([name]) => name === part[0])]),
    ];
    const literals = asWritten({ ...node, children: literal }) as Written<Variables>;
    let defaults = node.type === "object" ? overlay(this.#defaults, literals) : this.#defaults;
    for (const [name, property] of parts) {
      if (Object.hasOwn(given.value, name)) continue;
      const variables = needsFilling(property) ? overlay(defaults, given) : NO_VARIABLES;
      defaults = overlay(defaults, readProperty(property, { variables }, reader));
    }
    const layers = new VariableLayers(this.#user, { defaults, parameters: this.#parameters });
    layers.#variables = overlay(defaults, given);
    return layers;
  }
}

function nameOf({ children: [key] = [] }: SourceNode): string {
  return String(key?.value);
}

function needsFilling({ children: [, value] = [] }: SourceNode): boolean {
  return value !== undefined && hasBraces(valueOf(value));
}

/** Splits a section into one section for each variable, paired with the name of the variable. */
function splitSection(section: SourceNode): (readonly [string, SourceNode])[] {
  const [key, body] = section.children ?? [];
  if (key === undefined || body?.type !== "object") return [];
  return (body.children ?? [])
    .map((each) => [nameOf(each), { ...section, children: [key, { ...body, children: [each] }] }]);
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
  const byTarget = [...expansion.fillByTarget(node, scope)];
  const form = (pick: (value: Written<FieldValue>) => FieldValue): Variables =>
    Object.fromEntries(byTarget.flatMap(([key, value]) => {
      if (key !== DEFAULT_KEY) return [[key, { [name]: value === undefined ? null : pick(value) }]];
      return value === undefined ? [] : [[name, pick(value)]];
    }));
  return { value: form(({ value }) => value), written: form(({ written }) => written) };
}

/** Merges two sets of variables. `upper` wins, and its sections apply after all sections of `lower`. */
function overlay(lower: ScopeVariables, upper: ScopeVariables): ScopeVariables {
  if (lower === NO_VARIABLES) return upper;
  if (upper === NO_VARIABLES) return lower;
  const merged = (below: Variables, above: Variables) => {
    const isShared = (key: string) => Object.hasOwn(above, key) && SECTION_KEY.test(key);
    if (!Object.keys(below).some(isShared)) return mergeVariables([below, above]);
    const entries = Object.entries(below).map(([given, value]) => {
      // If both sets have the same section, append spaces to one key. The two then stay separate and keep
      // their order.
      let key = given;
      if (isShared(key)) {
        while (Object.hasOwn(above, key) || Object.hasOwn(below, key)) key += " ";
      }
      return [key, value];
    });
    return mergeVariables([Object.fromEntries(entries), above]);
  };
  const replaced = listNames(upper.value);
  const kept = [...lower.aliases ?? []].filter(([name]) => !replaced.has(name));
  return {
    value: merged(lower.value, upper.value),
    written: merged(lower.written, upper.written),
    aliases: new Map([...kept, ...upper.aliases ?? []]),
  };
}
