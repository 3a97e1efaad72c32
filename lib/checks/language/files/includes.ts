/**
 * Reads the two keys of a check file that are not checks: `include` and `defaults`.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { ALWAYS_PASSES } from "./include_rules.ts";
import { propertyNamed, type SourceNode } from "../../../base/data_formats/source.ts";

/** One entry of `include`. */
export interface Include {
  /** A path, which may have wildcards. */
  readonly file: SourceNode;
  /** The object of `with`. */
  readonly parameters?: SourceNode | undefined;
  /** The value of `for`. */
  readonly loop?: SourceNode | undefined;
  /** The value of `name`. */
  readonly name?: SourceNode | undefined;
  /** The properties `only_if`, `depends_on` and `after`. */
  readonly rules?: readonly SourceNode[];
}

/** The parts of a check file. */
export interface FileParts {
  /** The entries of `include`, for `readInclude`. */
  readonly includes: readonly SourceNode[];
  readonly defaults: readonly SourceNode[];
  /** The rest of the file; undefined if it has only `include` and `defaults`. */
  readonly checks: SourceNode | undefined;
}

const RULE_KEYS = ["only_if", "depends_on", "after"];
const KEYS = ["file", "with", "for", "name", ...RULE_KEYS];

/**
 * Splits a parsed file into its parts. A key `include` or `defaults` counts as a check if it has a `type`.
 */
export function splitFile(root: SourceNode): FileParts {
  const [includes, defaults, children]: [SourceNode[], SourceNode[], SourceNode[]] = [[], [], []];
  for (const property of root.type === "object" ? root.children ?? [] : []) {
    const [key, value] = property.children ?? [];
    const has = (name: string) => value?.type === "object" && !!propertyNamed(name, value);
    if (value === undefined || has("type")) children.push(property);
    else if (key?.value === "defaults" && /^(?:object|null)$/.test(value.type)) {
      defaults.push(value);
    } else if (key?.value !== "include" || (value.type === "object" && !has("file"))) {
      children.push(property);
    } else includes.push(...value.type === "array" ? value.children ?? [] : [value]);
  }
  const isWhole = children.length === ((root.type === "object" && root.children?.length) || 0);
  const checks = isWhole ? root : children.length > 0 ? { ...root, children } : undefined;
  return { includes, defaults, checks };
}

/** Reads an entry of `include`. Raises `UsageError`. */
export function readInclude(entry: SourceNode): Include {
  if (entry.type !== "object") return { file: entry };
  const keys = (entry.children ?? []).map(({ children: [key] = [] }) => String(key?.value));
  const unknown = keys.find((key) => !KEYS.includes(key));
  if (unknown !== undefined) {
    const expected = "file, for, name, only_if, depends_on, after, and the parameters under with";
    throw new UsageError(`has ${quote(unknown)}; expected ${expected}`);
  }
  const [file, parameters, loop, name] = KEYS.map((key) => propertyNamed(key, entry));
  if (file === undefined) throw new UsageError('has no "file"; expected the path of a check file');
  if (parameters !== undefined && parameters.type !== "object") {
    throw new UsageError(
      'has a "with" that is not an object; expected parameters such as "port: 80"',
    );
  }
  if (loop !== undefined && parameters === undefined && !String(file.value).includes("{{")) {
    throw new UsageError('has "for" without "with"; pass the item on, as in name: "{{item}}"');
  }
  if (name !== undefined && name.type !== "string") {
    throw new UsageError('has a "name" that is not a string; expected a name such as "database"');
  }
  const rules = entry.children!.filter((_, index) => RULE_KEYS.includes(keys[index]!));
  return { file, parameters, loop, name, rules };
}

/**
 * Represents an include as a check file with a single check that always passes. The check has the name and
 * the rules of the include, so these are substituted and validated in the same way as for any check.
 */
export function describeAsCheck({ file, name, rules = [] }: Include): SourceNode {
  const { offset } = file;
  const text = (value: string): SourceNode => ({ type: "string", value, offset });
  const property = (key: SourceNode, value: SourceNode): SourceNode => (
    { type: "property", offset, children: [key, value] }
  );
  const fields = Object.keys(ALWAYS_PASSES.fields)
    .map((field) => property(text(field), { type: "boolean", value: true, offset }));
  const children = [property(text("type"), text(ALWAYS_PASSES.type)), ...fields, ...rules];
  const key = name ?? text(`include ${file.value}`);
  return {
    type: "object",
    offset,
    children: [property(key, { type: "object", offset, children })],
  };
}
