/**
 * The JSON Schema of configuration files, for editors.
 * @module
 */
import type { Flag, FlagTable } from "../../base/flags/flag_table.ts";
import { DAEMON_SETTINGS } from "./settings_table.ts";
import { takesList } from "../../base/flags/sources.ts";

const SCALAR = { type: ["string", "number", "boolean", "null"] };

/** The schema, in draft 7. */
export function configSchema(): Record<string, unknown> {
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Configuration of gossipcheckd",
    type: ["object", "null"],
    properties: { $schema: { type: "string" }, ...schemaOfTable(DAEMON_SETTINGS) },
    additionalProperties: false,
  };
}

/** The schemas of the settings that are allowed in a file, by name. */
export function schemaOfTable(table: FlagTable): Record<string, object> {
  return Object.fromEntries(
    Object.entries(table).filter(([, { only }]) => !only)
      .map(([name, flag]) => [name, { description: flag.meaning, ...valuesOf(flag) }]),
  );
}

function valuesOf(flag: Flag): object {
  if (!("value" in flag)) return { type: "boolean" };
  const { choices, inFile } = flag.value;
  if (choices !== undefined) return { enum: choices };
  if (inFile === "json") return {};
  if (!takesList(flag)) return SCALAR;
  const map = inFile === "map" ? [{ type: "object", additionalProperties: SCALAR }] : [];
  return { anyOf: [SCALAR, { type: "array", items: SCALAR }, ...map] };
}
