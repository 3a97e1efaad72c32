/**
 * Finds the services of a Compose project, and the files that they mount, in the text of its files. The client has no
 * Compose to ask, so this misses the values with variables, and the included files.
 * @module
 */
import { resolve } from "@std/path";
import type { FieldValue } from "../../../base/data_formats/field_value.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { SourceText, valueOf } from "../../../base/data_formats/source.ts";
import { parseYamlData } from "../../../base/data_formats/yaml.ts";
import { CheckFileError } from "../../../base/errors.ts";

/** The paths that a Compose file mounts, also as a config or a secret. `folder` is the project's. */
export function listMounts(text: string, folder: string): string[] {
  return parse(text).flatMap((file) => {
    const volumes = listValues(pick(file, "services")).flatMap((it) =>
      listValues(pick(it, "volumes"))
    );
    const granted = ["configs", "secrets"].flatMap((kind) => listValues(pick(file, kind)));
    return [
      ...volumes.map((it) =>
        typeof it === "string"
          ? /^([./][^:]*):/.exec(it)?.[1]
          : pick(it, "type") === "bind" && pick(it, "source")
      ),
      ...granted.map((it) => pick(it, "file")),
    ].flatMap((path) => typeof path === "string" ? resolve("/", folder, path) : []);
  });
}

/** The services in the texts of a project's files, by name. A key of a later file replaces that of an earlier one. */
export function listServices(texts: readonly string[]): [string, Record<string, FieldValue>][] {
  const merged = new Map<string, Record<string, FieldValue>>();
  for (const services of texts.flatMap(parse).map((file) => pick(file, "services"))) {
    for (const [name, service] of isObject(services) ? Object.entries(services) : []) {
      if (isObject(service)) merged.set(name, { ...merged.get(name), ...service });
    }
  }
  return [...merged];
}

/** A template is read with all its branches. */
function parse(text: string): FieldValue[] {
  const plain = text.replace(/\{[%#].*?[%#]\}/g, "").replace(/\{\{.*?\}\}/g, "_");
  try {
    return parseYamlData(new SourceText(plain)).map(valueOf);
  } catch (error) {
    if (error instanceof CheckFileError) return [];
    throw error;
  }
}

function pick(value: FieldValue, key: string): FieldValue {
  return isObject(value) ? value[key] ?? null : null;
}

function listValues(value: FieldValue): FieldValue[] {
  return typeof value === "object" && value !== null ? Object.values(value) : [];
}
