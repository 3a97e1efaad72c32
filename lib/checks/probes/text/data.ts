/**
 * Reads the files of other programs, for the check types `json`, `yaml` and `toml`.
 * @module
 */
import type { FieldValue } from "../../../model/check.ts";
import { HostError } from "../../../base/errors.ts";
import type { JsonPath } from "./json_path.ts";
import { parseSource } from "../../../base/data_formats/formats.ts";
import { SourceText, valueOf } from "../../../base/data_formats/source.ts";

/**
 * Parses the documents of a file; only YAML can have more than one. Unknown YAML tags are ignored. Dates, and
 * integers beyond 2^53, become strings. Rejects with `CheckFileError`.
 */
export async function parseData(
  text: string,
  format: "json" | "yaml" | "toml",
): Promise<readonly FieldValue[]> {
  const source = new SourceText(text);
  if (format !== "yaml") return [valueOf(await parseSource(source, format, { isData: true }))];
  const { parseYamlData } = await import("../../../base/data_formats/yaml.ts");
  return parseYamlData(source).map(valueOf);
}

/**
 * Finds the value at a path; `undefined` if there is none. With several documents, a path that begins with a
 * number, `#` or `@` treats them as a list. Any other path is looked up in each document, and raises
 * `HostError` if the values differ.
 */
export function findInDocuments(
  documents: readonly FieldValue[],
  { path, find }: { readonly path: string; readonly find: JsonPath },
): FieldValue | undefined {
  if (documents.length > 1 && /^(?:[#@]|\d+(?:[.|]|$))/.test(path)) return find(documents);
  const [first, ...others] = documents.map(find).filter((value) => value !== undefined);
  if (others.every((other) => JSON.stringify(other) === JSON.stringify(first))) return first;
  throw new HostError(
    `the documents of the file have different values at ${path}; name one, as in 0.${path}`,
  );
}
