/**
 * Reads the resources of one Goss file.
 * @module
 */
import { quote } from "../../../base/quote.ts";
import type { FieldValue } from "../../../model/check.ts";
import { mistakesIn } from "../files/mistakes.ts";
import { type SourceNode, type SourceText, valueOf } from "../../../base/data_formats/source.ts";
import type { Problem } from "../../../base/errors.ts";
import { nearWord } from "../../../base/near_word.ts";
import { SECTIONS } from "./recognize.ts";
import { type GossAttribute, Resource } from "./resource.ts";

/** Attributes in which a number with a leading zero stays a string: `0644`, or an id such as `000366`. */
const KEEP_ZEROS = ["mode", "meta"];

/** An error and its offset in the file. */
export interface PlacedProblem extends Pick<Problem, "check" | "field" | "message"> {
  readonly offset: number;
}

/** The result of reading one Goss file. */
export interface GossDocument {
  /** All resources, including the `gossfile` entries. */
  readonly resources: readonly Resource[];
  /** Errors for which Goss also refuses the file. */
  readonly problems: readonly PlacedProblem[];
  /** Parts that Goss ignores, or reads differently from what the author meant. */
  readonly warnings: readonly PlacedProblem[];
}

/**
 * Reads the resources of a parsed file.
 *
 * @param directory what relative paths start from; absent if the checks run on other machines
 */
export function readDocument(
  root: SourceNode,
  { text }: Pick<SourceText, "text">,
  directory?: string,
): GossDocument {
  const warnings: PlacedProblem[] = [];
  const resources: Resource[] = [];
  const problems: PlacedProblem[] = [];
  const refuse = (offset: number, message: string) => problems.push({ offset, message });
  if (root.type !== "object" && root.type !== "null") {
    refuse(root.offset, "the file has no sections such as file: or package:");
  }
  for (const { name: type, value: section, offset } of propertiesOf(root, refuse)) {
    if (!SECTIONS.includes(type)) {
      const expected = nearWord(type, SECTIONS) ?? `one of ${SECTIONS.join(", ")}`;
      const message = `${
        quote(type)
      } is not a section of a Goss file and is ignored; expected ${expected}`;
      warnings.push({ offset, message });
      continue;
    }
    if (section.type !== "object" && section.type !== "null") {
      refuse(offset, `the section ${type} has no resources; expected names, each with attributes`);
    }
    for (const { name: id, value, offset: at } of propertiesOf(section, refuse)) {
      if (value.type !== "object") {
        refuse(at, `the ${type} ${quote(id)} has no attributes; expected at least {}`);
        continue;
      }
      const attributes = new Map<string, GossAttribute>();
      for (const { name, value: attribute } of propertiesOf(value, refuse)) {
        for (const { offset, message } of mistakesIn(attribute)) {
          warnings.push({ offset, check: `${type} ${id}`, field: name, message });
        }
        const { offset, written = attribute.value } = attribute;
        const read = KEEP_ZEROS.includes(name) ? valueOf(attribute) : gossValueOf(attribute, text);
        attributes.set(name, { value: read, offset, written: String(written) });
      }
      resources.push(new Resource({ type, id, offset: at, attributes, directory }));
    }
  }
  return { resources, problems, warnings };
}

interface Property {
  readonly name: string;
  readonly value: SourceNode;
  readonly offset: number;
}

/** Returns the properties of an object. If a key is repeated, the last value wins, as in Goss. */
function propertiesOf(
  { type, children = [] }: SourceNode,
  refuse: (offset: number, message: string) => void,
): readonly Property[] {
  if (type !== "object") return [];
  const found = new Map<string, Property>();
  for (const { children: parts, offset } of children) {
    const name = String(parts?.[0]?.value);
    const value = parts?.[1];
    if (value === undefined) continue;
    if (found.has(name)) refuse(offset, `${quote(name)} appears twice; merge the two`);
    found.set(name, { name, value, offset });
  }
  return [...found.values()];
}

/** A value as Goss reads it: a number that begins with 0 is octal. */
function gossValueOf(node: SourceNode, text: string): FieldValue {
  const { type, value, offset, children = [] } = node;
  if (type === "null") return null;
  if (type === "array") return children.map((each) => gossValueOf(each, text));
  if (type === "object") {
    const entries = children.map(({ children: [key, inner] = [] }) => [
      String(key?.value),
      inner === undefined ? null : gossValueOf(inner, text),
    ]);
    return Object.fromEntries(entries);
  }
  const isOctal = typeof value === "string" && /^0[0-7]+$/.test(value) &&
    text.startsWith(value, offset);
  return isOctal ? parseInt(value, 8) : value as FieldValue;
}
