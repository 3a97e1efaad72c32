/**
 * Names members in the messages of a deploy.
 * @module
 */
import { describeNames } from "../../model/views/name_list.ts";
import type { TextOptions } from "../../model/views/text/table.ts";

/** The names of members, folded, and cut to the terminal unless `-v` is given. */
export function listNames(names: readonly string[], { columns, verbose }: TextOptions): string {
  const isCut = !verbose && columns !== undefined;
  return describeNames(names, { terminal: true, ...isCut && { maxColumns: columns - 20 } });
}
