/**
 * The generated parts of docs/reference/check-types.md, from the definitions of the check types and
 * matchers.
 * @module
 */
import type { CheckType } from "../../lib/checks/check_type.ts";
import { COMMON_FIELDS } from "../../lib/checks/language/fields.ts";
import { writeYaml } from "../../lib/checks/language/files/yaml.ts";
import { MATCHERS } from "../../lib/checks/matching/matchers/registry.ts";
import { CHECK_TYPES } from "../../lib/checks/registry.ts";
import { table } from "./references.ts";

/** A row for each check type, with the first sentence of its summary. */
export function checkIndex(): string {
  return table(
    ["type", "outcome"],
    CHECK_TYPES.map((
      { name, summary },
    ) => [`[\`${name}\`](#${name})`, summary.split(/(?<=\.) /)[0]!]),
  );
}

/** The fields that every check may have. */
export function commonFields(): string {
  return fieldTable(COMMON_FIELDS);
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

/** A section for each check type. */
export function checkReference(): string {
  return CHECK_TYPES.map(checkSection).join("\n\n");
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

function checkSection(type: CheckType): string {
  const { name, atLeastOneOf, addition } = type;
  const example = writeYaml({ [`my_${name}`]: { type: name, ...type.example } });
  const notes = [
    atLeastOneOf && `At least one of \`${atLeastOneOf.join("`, `")}\` is required.`,
    type.needsProcesses && "It needs [programs of the host](#programs-of-the-host).",
    addition && `\`gcheck add ${addition.word ?? name} …\` writes one.`,
  ];
  return [
    `### ${name}`,
    type.summary,
    "```yaml\n" + example + "```",
    fieldTable(type.fields),
    notes.filter(Boolean).join(" "),
  ].filter(Boolean).join("\n\n");
}

function fieldTable(fields: CheckType["fields"]): string {
  return table(
    ["field", "type", "required, or default", "meaning"],
    Object.entries(fields).map(([name, field]) => [
      `\`${name}\``,
      field.kind.name,
      field.required ? "yes" : String(field.default ?? "no"),
      field.summary,
    ]),
  );
}
