/**
 * Compares a JSON file with the values of a check and edits it, as one computation.
 * @module
 */
import { isObject } from "../../../base/data_formats/json_values.ts";
import { parseExactJson } from "../../../base/data_formats/numbers.ts";
import type { FieldValue } from "../../../model/check.ts";
import type { Computation } from "../../../base/platform/host.ts";
import type { Node } from "../../../base/npm/jsonc.ts";
import { MATCHER } from "../../fields/kinds.ts";
import { elementMatches } from "../../matching/matcher.ts";
import { type DataCheck, describeValue, parseDocuments } from "../../probes/text/data_values.ts";
import { compileJsonPath, splitPlainPath } from "../../probes/text/json_path.ts";
import { JsonText, type Stringify } from "./json_text.ts";

const INDEX = /^(?:0|[1-9]\d*)$/;
const LITERALS: Readonly<Record<string, RegExp>> = {
  number: /^-?(?:0|[1-9]\d*)(?:\.\d*[1-9])?$/,
  boolean: /^(?:true|false)$/,
};

/** The result of an edit. */
export interface EditedJson {
  readonly text: string;
  /** One clause for each value that is wrong in the present file. */
  readonly differences: readonly string[];
  /** Why the file must not be written. It has no value of the file. */
  readonly obstacle?: string;
}

class JsonObstacle extends Error {}

/** Edits a JSON text. The paths and values must be plain. With `isAscii`, other new characters are escaped. */
export const EDIT_JSON: Computation<DataCheck & { readonly isAscii: boolean }, EditedJson> = {
  name: "edit_json",
  async prepare(check) {
    const [document] = await parseDocuments(check);
    const { parseTree } = await import("../../../base/npm/jsonc.ts");
    const stringify: Stringify = (value, unit) => {
      const json = JSON.stringify(value, undefined, unit);
      return check.isAscii ? json.replace(/[\x80-\uffff]/g, escapeCharacter) : json;
    };
    return () => {
      const wrong = check.wanted
        .map((each) => ({ ...each, actual: compileJsonPath(each.path)(document!) }))
        .filter(({ actual, notation }) => !isAsWanted(actual, notation));
      const differences = wrong.map((each) => describeValue(each.actual, each, check.secret));
      let { text } = check;
      for (const { path, actual, notation } of wrong) {
        try {
          for (const step of listSteps(actual, notation)) {
            text = editValue(new JsonText(text, stringify), locate(parseTree(text)!, path), step);
          }
          if (!isAsWanted(compileJsonPath(path)(parseExactJson(text)), notation)) {
            throw new JsonObstacle("the new value would not match; write it as { equal: VALUE }");
          }
        } catch (error) {
          if (!(error instanceof JsonObstacle)) throw error;
          return {
            text: check.text,
            differences,
            obstacle: `cannot edit ${path}: ${error.message}`,
          };
        }
      }
      return { text, differences };
    };
  },
};

/** Compares as a check without a repair does, but a list never stands for a single value, or the reverse. */
function isAsWanted(actual: FieldValue | undefined, notation: FieldValue | undefined): boolean {
  if (actual === undefined || notation === undefined) return actual === notation;
  if (!isObject(notation) && Array.isArray(actual) !== Array.isArray(notation)) return false;
  return elementMatches(MATCHER.read(notation), actual);
}

/** A list that exists gets its missing elements one at a time. All else takes one step. */
function listSteps(
  actual: FieldValue | undefined,
  notation: FieldValue | undefined,
): (FieldValue | undefined)[] {
  if (!Array.isArray(actual) || !Array.isArray(notation)) return [notation];
  return notation.map((element) => [element]).filter((one) => !isAsWanted(actual, one));
}

/** The deepest node that a path reaches, and the keys that are missing below it. */
interface Location {
  readonly node: Node;
  readonly missing: readonly string[];
}

function locate(root: Node, path: string): Location {
  const keys = splitPlainPath(path)!;
  let node = root;
  for (const [at, key] of keys.entries()) {
    const child = findChild(node, key);
    if (child === undefined) return { node, missing: keys.slice(at) };
    node = child;
  }
  return { node, missing: [] };
}

function findChild({ type, children = [] }: Node, key: string): Node | undefined {
  if (type === "array") return INDEX.test(key) ? children[Number(key)] : undefined;
  const [property, twin] = children.filter((each) => each.children![0]!.value === key);
  // Programs disagree on which of the two counts.
  if (twin !== undefined) {
    throw new JsonObstacle("the file has a key of that path twice; remove one");
  }
  return property?.children?.[1];
}

function editValue(
  text: JsonText,
  { node, missing }: Location,
  notation: FieldValue | undefined,
): string {
  if (notation === undefined) {
    if (node.parent?.type === "property") return text.remove(node.parent);
    throw new JsonObstacle(
      "the next element would take its place; set the whole list with { equal: LIST }",
    );
  }
  const value = isObject(notation) ? notation.equal! : notation;
  if (missing.length > 0) return addValue(text, { node, missing }, value);
  if (isObject(notation) || node.type === "null") return text.replace(node, value);
  if (!Array.isArray(notation)) return text.replace(node, withTypeOf(node, notation));
  if (node.type === "array") {
    return text.append(node, withTypeOf(node.children!.at(-1), notation[0]));
  }
  throw new JsonObstacle("its present value is not a list; to replace it, write { equal: LIST }");
}

/**
 * Writes a number or boolean as the file does: in quotes, or without. The check accepts both, and facts, tags
 * and `-var` are always strings.
 */
function withTypeOf(old: Node | undefined, value: FieldValue): FieldValue {
  if (old?.type === "string") {
    return typeof value === "number" && LITERALS.number!.test(old.value) ? String(value) : value;
  }
  const isLiteral = typeof value === "string" && old && LITERALS[old.type]?.test(value);
  // Raw JSON keeps all digits of an integer beyond 2^53.
  return isLiteral ? (JSON as JSON & { rawJSON(text: string): FieldValue }).rawJSON(value) : value;
}

function addValue(text: JsonText, { node, missing }: Location, value: FieldValue): string {
  if (node.type === "array") {
    throw new JsonObstacle("its list has no such element; set the whole list with { equal: LIST }");
  }
  if (node.type !== "object" && node.type !== "null") {
    throw new JsonObstacle(`a part of that path is a ${node.type}, expected an object`);
  }
  const created = node.type === "null" ? missing : missing.slice(1);
  if (created.some((key) => INDEX.test(key))) {
    throw new JsonObstacle(
      "its parent is missing, and could be a list or an object; set it with { equal: VALUE }",
    );
  }
  const nested = created.reduceRight<FieldValue>((inner, key) => ({ [key]: inner }), value);
  return node.type === "null" ? text.replace(node, nested) : text.append(node, nested, missing[0]);
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
