/**
 * Parses one check file in JSON, without variables or includes.
 * @module
 */
import { parseJson } from "../../../lib/base/data_formats/json.ts";
import { SourceText } from "../../../lib/base/data_formats/source.ts";
import { readCheckSources } from "../../../lib/checks/language/parse.ts";
import { NO_VARIABLES } from "../../../lib/checks/variables/names.ts";
import type { Check } from "../../../lib/model/check.ts";

/** The checks of the file, in order. Raises `CheckFileError`. */
export function parseCheckFile(content: Uint8Array): Check[] {
  const text = SourceText.decode(content);
  return readCheckSources([{ root: parseJson(text), positions: text, variables: NO_VARIABLES }]);
}
