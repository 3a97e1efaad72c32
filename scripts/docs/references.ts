/**
 * Markdown tables for the generated references, also of the fields of an interface.
 * @module
 */
import { fromFileUrl } from "@std/path";
import { type Declaration, declarationsOf, type DeclaredProperty } from "./declarations.ts";

/** Formats one row of a Markdown table. */
export function row(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

/** Formats a Markdown table. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  return [row(head), row(head.map(() => "---")), ...rows.map(row)].join("\n");
}

/** The text of a source file of the project. */
export function sourceOf(path: string): string {
  return Deno.readTextFileSync(fromFileUrl(new URL(`../../${path}`, import.meta.url)));
}

/** The interfaces of a source file of the project. */
export function interfacesIn(path: string): Declaration[] {
  return declarationsOf(sourceOf(path));
}

/** A table of the fields of an object. */
export function fieldTable(properties: readonly DeclaredProperty[]): string {
  return table(["field", "type", "meaning"], properties.map(fieldCells));
}

function fieldCells({ name, type, isOptional, comment }: DeclaredProperty): string[] {
  return [`\`${name}\``, wordsOf(type) + (isOptional ? ", or absent" : ""), comment];
}

const WORDS: Readonly<Record<string, string>> = {
  string: "text",
  boolean: "true or false",
  number: "number",
  true: "true",
  null: "null",
  Uint8Array: "bytes",
  BatchId: "batch id",
  NodeReference: "node",
};

/** A type in words. */
function wordsOf(type: string): string {
  const [, listed] = /^readonly (.+)\[\]$/.exec(type) ?? [];
  if (listed !== undefined) return `list of ${wordsOf(listed)}`;
  if (type.includes(" | ")) return type.split(" | ").map(wordsOf).join(" or ");
  return WORDS[type] ?? `\`${type.replaceAll('"', "")}\``;
}
