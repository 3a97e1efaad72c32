/**
 * The generated parts of docs/reference/check-types.md and of the pages in docs/reference/types/, from
 * the definitions of the check types and matchers.
 * @module
 */
import type { CheckType } from "../../lib/checks/check_type.ts";
import { COMMON_FIELDS } from "../../lib/checks/fields/fields.ts";
import { MATCHERS } from "../../lib/checks/matching/matchers/registry.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { table } from "./references.ts";

/** The types that have a page: all but the placeholder that only the reader of Goss files writes. */
export const DOCUMENTED_TYPES: readonly CheckType[] = CHECK_TYPES
  .filter(({ name }) => name !== "invalid");

/** A row for each check type, with the first sentence of its summary. */
export function checkIndex(): string {
  return table(
    ["type", "what it checks", "built-in repair"],
    DOCUMENTED_TYPES.map(({ name, summary, fields }) => [
      `[\`${name}\`](types/${name}.md)`,
      summary.split(/(?<=\.) /)[0]!,
      "repair" in fields ? "yes" : "no",
    ]),
  );
}

/** The fields that every check may have. */
export function commonFields(): string {
  return listFields(COMMON_FIELDS);
}

/** A row for each matcher. */
export function matcherReference(): string {
  return table(
    ["matcher", "matches", "example"],
    MATCHERS.map(({ name, summary, example }) => [
      `\`${name}\``,
      summary,
      `\`{ ${name}: ${JSON.stringify(example)} }\``,
    ]),
  );
}

/** The real tools with which the tests compare each check type. */
export function comparedTools(): string {
  return table(
    ["type", "compared with"],
    CHECK_TYPES.flatMap(({ name, comparedWith }) =>
      comparedWith ? [[`\`${name}\``, comparedWith.tools.join(", ")]] : []
    ),
  );
}

/** The systems with which each check type was not tried. */
export function untriedSystems(): string {
  return table(
    ["type", "not tried"],
    CHECK_TYPES.flatMap(({ name, comparedWith }) =>
      comparedWith?.notTried ? [[`\`${name}\``, comparedWith.notTried.join("; ")]] : []
    ),
  );
}

/** The generated parts of the page of each check type, by the names in their marks. */
export function typePageParts(): Record<string, () => string> {
  return Object.fromEntries(DOCUMENTED_TYPES.flatMap((type) => [
    [`summary of ${type.name}`, () => type.summary],
    [`fields of ${type.name}`, () => describeFields(type)],
  ]));
}

function describeFields({ name, fields, atLeastOneOf, addition, runs }: CheckType) {
  const subject = runs.program === "own" && runs.onlyFor
    ? `The field \`${runs.onlyFor}\``
    : "The check";
  const notes = [
    atLeastOneOf && `At least one of \`${atLeastOneOf.join("`, `")}\` is required.`,
    "The check also takes the [fields of every check](../check-types.md#fields-of-every-check).",
    "The types in parentheses are explained under [Field types](../check-types.md#field-types), " +
    "and the difference between fail and error under [Outcomes](../../guide/roles.md#outcomes).",
    Object.values(fields).some(({ kind }) => kind.name.includes("matcher")) &&
    "A [matcher](../check-types.md#matchers) is either the expected value itself, or a " +
      "condition such as `{ not: 0 }`.",
    runs.program !== "none" &&
    `${subject} needs [programs that are installed on the host](../check-types.md#programs-of-the-host).`,
    addition &&
    `[\`gcheck add ${addition.word ?? name} …\`](../commands/add.md) writes such a check from ` +
      "the current state of the host.",
  ];
  const withoutRepair = [
    "## Repair",
    "This type has no built-in repair. To fix a failure automatically, give the check an " +
    "[`action`](../../guide/roles.md#actions).",
  ];
  return [
    "## Fields",
    // The links in the definitions are relative to docs/reference.
    listFields(fields).replaceAll(/\]\((?=[\w./-]+\.md)/g, "](../"),
    notes.filter(Boolean).join(" "),
    ..."repair" in fields ? [] : withoutRepair,
  ].join("\n\n");
}

/** A list, because a table with this much text cannot be read on a narrow screen. */
function listFields(fields: CheckType["fields"]): string {
  return Object.entries(fields).map(([name, field]) => {
    const byDefault = field.default === undefined ? "" : `; default \`${field.default}\``;
    const need = field.required ? "; required" : byDefault;
    return `- **\`${name}\`** (${field.kind.name}${need}): ${field.summary}`;
  }).join("\n");
}
