/**
 * The keys of a check file that are no checks: `include` and `defaults`.
 * @module
 */
import { UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import { propertyNamed, type SourceNode } from "./source.ts";

/** One entry of `include`. */
export interface Include {
  /** A path, which may have wildcards. */
  readonly file: SourceNode;
  /** The object of `with`. */
  readonly parameters?: SourceNode | undefined;
  /** The value of `for`. */
  readonly loop?: SourceNode | undefined;
}

/** The parts of a check file. */
export interface FileParts {
  /** The entries of `include`, for `readInclude`. */
  readonly includes: readonly SourceNode[];
  readonly defaults: readonly SourceNode[];
  /** The file without these; undefined if it has nothing else. */
  readonly checks: SourceNode | undefined;
}

const KEYS = ["file", "with", "for"];

/** Splits a parsed file. A check may have the name `include` or `defaults`: it has a `type`. */
export function splitFile(root: SourceNode): FileParts {
  const [includes, defaults, children]: [SourceNode[], SourceNode[], SourceNode[]] = [[], [], []];
  for (const property of root.type === "object" ? root.children ?? [] : []) {
    const [key, value] = property.children ?? [];
    const has = (name: string) => value?.type === "object" && !!propertyNamed(name, value);
    if (value === undefined || has("type")) children.push(property);
    else if (key?.value === "defaults" && /^(?:object|null)$/.test(value.type)) {
      defaults.push(value);
    } else if (key?.value !== "include" || value.type === "object" && !has("file")) {
      children.push(property);
    } else includes.push(...value.type === "array" ? value.children ?? [] : [value]);
  }
  const isWhole = children.length === (root.type === "object" && root.children?.length || 0);
  const checks = isWhole ? root : children.length > 0 ? { ...root, children } : undefined;
  return { includes, defaults, checks };
}

/** Reads an entry of `include`. Raises `UsageError`. */
export function readInclude(entry: SourceNode): Include {
  if (entry.type !== "object") return { file: entry };
  const keys = (entry.children ?? []).map(({ children: [key] = [] }) => String(key?.value));
  const unknown = keys.find((key) => !KEYS.includes(key));
  if (unknown !== undefined) {
    throw new UsageError(
      `has ${quote(unknown)}; expected file, for, and the parameters under with`,
    );
  }
  const [file, parameters, loop] = KEYS.map((key) => propertyNamed(key, entry));
  if (file === undefined) throw new UsageError('has no "file"; expected the path of a check file');
  if (parameters !== undefined && parameters.type !== "object") {
    throw new UsageError('has a "with" that is no object; expected parameters such as "port: 80"');
  }
  if (loop !== undefined && parameters === undefined && !String(file.value).includes("{{")) {
    throw new UsageError('has "for" without "with"; pass the item on, as in name: "{{item}}"');
  }
  return { file, parameters, loop };
}
