/**
 * Explains two mistakes that leave a check file valid YAML, but with another structure: no space after
 * a colon, and fields that are not indented.
 * @module
 */
import { invisibleIn } from "../../../base/data_formats/pasted.ts";
import type { SourceNode } from "../../../base/data_formats/source.ts";

/** A field name that is joined to its value, as in `type:package`. */
const JOINED_FIELD = /^([a-z][a-z_]*):[^ \t\n]/;

/** The advice for a field that is joined to its value. It does not quote the value, which may be secret. */
export function adviseOnColon(field: string, { value }: SourceNode): string {
  const invisible = invisibleIn(String(value).charAt(field.length + 1));
  if (invisible !== undefined) {
    return `"${field}:" is followed by ${invisible}; write a plain space`;
  }
  return `put a space after the colon, as in "${field}: …"`;
}

/** The field that a string such as `type:package` was meant to set; undefined for any other node. */
export function findJoinedField({ type, value }: SourceNode): string | undefined {
  return type === "string" ? JOINED_FIELD.exec(String(value))?.[1] : undefined;
}

/**
 * Finds the name of a check whose fields are not indented. YAML gives that name no value, and puts
 * `type` beside it at the top level.
 */
export function findUnindentedCheck({ children = [] }: SourceNode): SourceNode | undefined {
  let emptyName: SourceNode | undefined;
  for (const { children: [key, value] = [] } of children) {
    if (key?.value === "type" && value?.type === "string") return emptyName;
    if (value?.type === "null") emptyName = key;
  }
  return undefined;
}
