/** Finds the keys of JSON in the source, since it has no codecs. @module */
import { assert } from "@std/assert";
import { findAll, type SourceModule } from "./sources.ts";

/** The types that are written as JSON. The types that they refer to are found from these. */
const ROOT_TYPES = {
  stored: [
    "AppliedProject",
    "Deferred",
    "FileTemplate",
    "HeldSecret",
    "KeptEntry",
    "LogState",
    "NodeIdentity",
    "PackedTemplate",
    "UnitRun",
  ],
  hashed: ["Check", "LineFilter", "RunAuditEntry"],
  forHelpers: ["ComparingAnswer", "ComparingOrder", "OrderRequest", "SmallFile", "WriterMessage"],
};

/** A type at the top level of a formatted module: its first line, and all that are indented or close it. */
const DECLARATION = /^(export )?(?:interface|type) (\w+)(.*(?:\n+[ }>\])].*)*)/gm;
const KEY_OR_TAG = /(\w+(?=\??:)|"[^"]*")/g;

interface Declaration {
  readonly url: string;
  readonly name: string;
  readonly body: string;
  readonly isExported: boolean;
}

function listDeclarations({ url, text }: SourceModule): Declaration[] {
  return Array.from(
    text.matchAll(DECLARATION),
    ([, exported, name, body]) => ({ url, name, body, isExported: exported !== undefined }),
  );
}

function listTypeKeys(sources: readonly SourceModule[]): string[] {
  const byName = Map.groupBy(sources.flatMap(listDeclarations), ({ name }) => name);
  const reached = new Set<Declaration>();
  for (const name of Object.values(ROOT_TYPES).flat()) {
    const found = byName.get(name) ?? [];
    assert(found.length === 1, `${found.length} types are named ${name}; update ROOT_TYPES`);
    reached.add(found[0]);
  }

  // The loop also visits the types that it adds.
  for (const { url, body } of reached) {
    for (const name of findAll(body, /\b([A-Z]\w+)/g)) {
      const candidates = byName.get(name) ?? [];
      const local = candidates.find((each) => each.url === url);
      const used = local ?? candidates.find((each) => each.isExported);
      if (used !== undefined) reached.add(used);
    }
  }
  return Array.from(reached, ({ body }) => findAll(body, KEY_OR_TAG))
    .filter((keys) => keys.length > 0)
    .map((keys) => `type: ${keys.join(" ")}`);
}

/** The keys of the object literals inside calls of `JSON.stringify`. */
function listLiteralKeys({ text }: SourceModule): string[] {
  // Parsing every module would take seconds.
  if (!/JSON\.stringify\([^;`]*\{/.test(text)) return [];
  const lines: string[] = [];
  let callEnd = 0;
  const visitor: Deno.lint.LintVisitor = {
    CallExpression({ callee, range }) {
      const isStringify = callee.object?.name === "JSON" && callee.property.name === "stringify";
      if (isStringify) callEnd = Math.max(callEnd, range[1]);
    },
    ObjectExpression({ properties, range }) {
      if (range[0] >= callEnd) return;
      const named = properties.filter((each) => each.type === "Property" && !each.computed);
      const keys = named.map(({ key }) => key.name ?? key.value);
      if (keys.length > 0) lines.push(`literal: ${keys.join(" ")}`);
    },
  };
  Deno.lint.runPlugin({ name: "keys", rules: { find: { create: () => visitor } } }, "a.ts", text);
  return lines;
}

/** A line for each type and each object literal that is written as JSON. */
export function listJsonKeys(sources: readonly SourceModule[]): string[] {
  return [...listTypeKeys(sources), ...sources.flatMap(listLiteralKeys)];
}
