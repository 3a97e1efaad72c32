/**
 * Parses one check file in JSON, without variables or includes.
 * @module
 */
import { parseJson } from "../../../lib/checks/language/files/json.ts";
import { SourceText } from "../../../lib/checks/language/files/source.ts";
import { readCheckSources } from "../../../lib/checks/language/parse.ts";
import { NO_VARIABLES } from "../../../lib/checks/language/variables/names.ts";
import type { Check } from "../../../lib/model/check.ts";

/** The checks of the file, in order. Raises `CheckFileError`. */
export function parseCheckFile(content: Uint8Array): Check[] {
  const text = SourceText.decode(content);
  return readCheckSources([{ root: parseJson(text), positions: text, variables: NO_VARIABLES }]);
}
