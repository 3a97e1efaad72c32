/**
 * Runs a template on the client to find its errors early. Values that differ between members are treated as
 * unknown.
 * @module
 */
import { CheckFileError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { warnOfOperator } from "../files/ansible_habits.ts";
import { SpelledNumber, UnknownValue, type Value } from "../../../base/go_templates/values.ts";
import { valueAt } from "../../variables/names.ts";
import { COLLECTION_ADVICE, UnknownCollection } from "../../templates/collections.ts";
import { runTemplate, type TemplateWorld } from "../../templates/language.ts";
import type { FileTemplate } from "../../templates/packed.ts";
import { clientValue, MEMBER_FIELDS } from "../../templates/render.ts";

const NOTATIONS = { list: "[a b]", map: "map[a:b]" };
const VERSION = /^v?\d+(?:\.\d+)*$/;

/** What a trial run has found. */
export interface Trial {
  /** The references and functions that the template uses. */
  readonly names: ReadonlySet<string>;
  /** At most one warning for each position. The caller puts "the template" before each message. */
  readonly warnings: readonly {
    readonly offset: number;
    readonly message: string;
    readonly isOfTag?: boolean;
  }[];
}

/** Whether a string looks like "off" to a reader, although a condition treats it as true. */
export function looksFalse(value: unknown): value is string {
  return typeof value === "string" && /^(?:no|off|0)$/i.test(value);
}

/**
 * Runs all branches of a template. `tags` contains the tags of the members, if they are known. Raises
 * `CheckFileError` with the position of the first error.
 */
export function runTrial(
  template: FileTemplate,
  tags: readonly Readonly<Record<string, string>>[] = [],
): Trial {
  const { variables } = template;
  const sections = variables.filter(({ target }) => Object.keys(target).length > 0);
  const differing = new Set(sections.flatMap(({ values }) => Object.keys(values)));
  const warnings = new Map<number, Trial["warnings"][number]>();
  const possibleValues = (value: Value): readonly unknown[] => {
    if (!(value instanceof UnknownValue)) return [value];
    const [, source, rest = ""] = /^(vars|tags)\.(.*)/.exec(value.name ?? "") ?? [];
    if (source === "vars") return variables.map(({ values }) => valueAt(values, rest));
    return source === "tags" ? tags.map((each) => each[rest]) : [];
  };
  const onCollection: TemplateWorld["onCollection"] = (kind, at) => {
    const message = `writes a ${kind} as ${NOTATIONS[kind]}; ${COLLECTION_ADVICE}`;
    warnings.set(at, { offset: at, message });
  };
  const { names } = runTemplate(template.text, {
    ...trialWorld(template, differing),
    onCollection,
    onCondition(value, at) {
      const text = possibleValues(value).find(looksFalse);
      if (text === undefined) return;
      const name = value instanceof UnknownValue ? ` of ${value.name}` : "";
      const remedy = "write false, or compare it with eq";
      const message = `treats the string ${quote(text)}${name} as true in a condition; ${remedy}`;
      warnings.set(at, { offset: at, message, isOfTag: name.startsWith(" of tags.") });
    },
    onOrder(values, at) {
      const isMemberText = (value: Value) =>
        value instanceof UnknownValue && /^(?:tags\.|facts\.(?!memory$))/.test(value.name ?? "");
      const isString = (value: Value) =>
        isMemberText(value) || possibleValues(value).some((each) => typeof each === "string");
      const isText = (value: Value) =>
        isString(value) || (value instanceof SpelledNumber && !value.isSize);
      if (!values.every(isText) || !values.some(isString)) return;
      const version = values.flatMap(possibleValues).map(String).find((each) => VERSION.test(each));
      if (version === undefined) return;
      const message = `compares ${quote(version)} as a string, so that "10" is less than "9"; ` +
        'write a number without quotes, semverCompare, or matches "os_version>=9.2"';
      warnings.set(at, { offset: at, message });
    },
    onTarget(where, at) {
      const warning = warnOfOperator(where);
      if (warning !== undefined) warnings.set(at, { offset: at, message: warning });
    },
  });
  // A list or a map that differs between members needs a run with the values of its section.
  const used = new Set([...names].map((name) => /^vars\.([^.]+)/.exec(name)?.[1]));
  const common = variables.filter((each) => !sections.includes(each));
  for (const section of variables) {
    const own = new Set(Object.keys(section.values));
    const collections = [...own.intersection(differing).intersection(used)]
      .filter((name) => typeof section.values[name] === "object");
    if (collections.length === 0) continue;
    const world = trialWorld(
      { ...template, variables: [...common, section] },
      differing.difference(own),
    );
    try {
      runTemplate(template.text, { ...world, encodesCollections: true, onCollection });
    } catch (error) {
      // The members of this section may not take the branch with the error.
      if (!(error instanceof CheckFileError)) throw error;
    }
  }
  return { names, warnings: [...warnings.values()] };
}

/** The values of a trial run. It knows the item, and all variables except the `unknown` ones. */
function trialWorld(template: FileTemplate, unknown: ReadonlySet<string>): TemplateWorld {
  const member = new Map(MEMBER_FIELDS.map((field) => [
    field,
    field === "tags" ? new UnknownCollection("map") : new UnknownValue(),
  ]));
  return {
    isTrial: true,
    value({ source, rest }) {
      const isKnown = source === "item" || (source === "vars" && !unknown.has(rest.split(".")[0]!));
      return isKnown
        ? clientValue({ source, rest }, template)
        : new UnknownValue({ name: `${source}.${rest}` });
    },
    matches: () => new UnknownValue(),
    members: () => new UnknownCollection("list", member),
  };
}
