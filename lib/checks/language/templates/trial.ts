/**
 * Runs a template on the client to find its errors early. Values that differ between members are treated as
 * unknown.
 * @module
 */
import { CheckFileError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { warnOfOperator } from "../files/ansible_habits.ts";
import {
  SpelledNumber,
  textOf,
  UnknownValue,
  type Value,
} from "../../../base/go_templates/values.ts";
import { valueAt } from "../../variables/names.ts";
import {
  COLLECTION_ADVICE,
  findCollectionKind,
  isWrittenAsJson,
  UnknownCollection,
} from "../../templates/collections.ts";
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
    /** As in `Warning`. */
    readonly isCertain?: boolean;
    /** Set if only a run with the members can find this. */
    readonly needsMembers?: boolean;
  }[];
}

/** Whether a string looks like "off" to a reader, although a condition treats it as true. */
export function looksFalse(value: unknown): value is string {
  return typeof value === "string" && /^(?:no|off|0)$/i.test(value);
}

/** The tags and facts of a member. */
export type TrialMember = {
  readonly [source in "tags" | "facts"]?: Readonly<Record<string, string>>;
};

/**
 * Runs all branches of a template, for these members if they are known. Raises `CheckFileError` with the position
 * of the first error.
 */
export function runTrial(template: FileTemplate, members: readonly TrialMember[] = []): Trial {
  const { variables } = template;
  const sections = variables.filter(({ target }) => Object.keys(target).length > 0);
  const differing = new Set(sections.flatMap(({ values }) => Object.keys(values)));
  const warnings = new Map<number, Trial["warnings"][number]>();
  const warn = (warning: Trial["warnings"][number]) => {
    if (!warnings.get(warning.offset)?.isCertain) warnings.set(warning.offset, warning);
  };
  const possibleValues = (value: Value): readonly unknown[] => {
    if (!(value instanceof UnknownValue)) return [value];
    const [, source, rest = ""] = /^(vars|tags|facts)\.(.*)/.exec(value.name ?? "") ?? [];
    if (source === "vars") return variables.map(({ values }) => valueAt(values, rest));
    return source
      ? [...new Set(members.map((each) => each[source as "tags" | "facts"]?.[rest]))]
      : [];
  };
  const run = (world: TemplateWorld) => {
    const written = new Map<number, Value>();
    const { parts, names } = runTemplate(template.text, {
      ...world,
      onCollection: (value, at) => written.set(at, value),
    });
    const output = parts.filter((part) => typeof part === "string").join("");
    for (const [offset, value] of written) {
      const kind = findCollectionKind(value)!;
      const message = `writes a ${kind} as ${NOTATIONS[kind]}; ${COLLECTION_ADVICE}`;
      // The text may only be hashed or searched, and `[80]` is right in JSON and YAML.
      const isCertain = value instanceof UnknownValue ||
        (!isWrittenAsJson(value) && output.includes(textOf(value)));
      warn({ offset, message, isCertain });
    }
    return names;
  };
  const identify = (value: Value) => value instanceof UnknownValue ? value.name : value;
  const usedValues = new Set<Value>();
  const conditions = new Map<number, Value>();
  const names = run({
    ...trialWorld(template, differing),
    onUse: (value) => usedValues.add(identify(value)),
    onCondition(value, at) {
      if (possibleValues(value).some(looksFalse)) conditions.set(at, value);
    },
    onOrder(values, offset) {
      const isString = (value: Value) =>
        isOfMember(value) || possibleValues(value).some((each) => typeof each === "string");
      const isText = (value: Value) =>
        isString(value) || (value instanceof SpelledNumber && !value.isSize);
      if (!values.every(isText) || !values.some(isString)) return;
      const [left = [], right = []] = values.map((value) =>
        possibleValues(value).map(String).filter((each) => VERSION.test(each))
      );
      const [wrong] = left.flatMap((a) =>
        right.filter((b) => isMisordered(a, b)).map((b) => [a, b])
      );
      const [version] = [...left, ...right];
      if (version === undefined) return;
      const [less, more] = wrong?.sort() ?? ["10", "9"];
      const message =
        `compares ${quote(version)} as a string, so that ${quote(less!)} is less than ${
          quote(more!)
        }; ` +
        'write a number without quotes, semverCompare, or matches "os_version>=9.2"';
      const isCertain = wrong !== undefined;
      warn({ offset, message, isCertain, needsMembers: isCertain && values.some(isOfMember) });
    },
    onTarget(where, offset) {
      const message = warnOfOperator(where);
      if (message !== undefined) warn({ offset, message, isCertain: true });
    },
  });
  for (const [offset, value] of conditions) {
    const text = possibleValues(value).find(looksFalse)!;
    const name = value instanceof UnknownValue ? ` of ${value.name}` : "";
    const remedy = "write false, or compare it with eq";
    const message = `treats the string ${quote(text)}${name} as true in a condition; ${remedy}`;
    const needsMembers = isOfMember(value);
    // If the value is also written or compared, the condition may ask whether it is set. So it may for `shard=0`.
    const isCertain = !usedValues.has(identify(value)) && !(needsMembers && text === "0");
    warn({ offset, message, isCertain, needsMembers });
  }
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
      run({ ...world, encodesCollections: true });
    } catch (error) {
      // The members of this section may not take the branch with the error.
      if (!(error instanceof CheckFileError)) throw error;
    }
  }
  return { names, warnings: [...warnings.values()].sort((a, b) => a.offset - b.offset) };
}

/** Whether a value is a tag, or a fact that is a string. */
function isOfMember(value: Value): boolean {
  return value instanceof UnknownValue && /^(?:tags\.|facts\.(?!memory$))/.test(value.name ?? "");
}

/** Whether two versions have another order as strings than by their numbers. */
function isMisordered(a: string, b: string): boolean {
  const order = a.localeCompare(b, "en", { numeric: true });
  return order !== 0 && order < 0 !== a < b;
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
