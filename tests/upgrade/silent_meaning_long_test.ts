/** Template functions and defaults mean what they meant in the last release. */
import { assertEquals, assertGreater } from "@std/assert";
import { fromFileUrl, join } from "@std/path";
import { mustRun } from "../support/process.ts";
import { CURRENT, type Programs, testLastRelease } from "./programs.ts";
import { listDifferences } from "./silent/exceptions.ts";

/** Values of each kind, as a template writes them. */
const VALUES = [
  ...['""', '"a b"', '"false"', '"8.0"', '"1.10.0"', '"/a/b.c"', '"^a"', '"%d"', "0", "2", "-1.5"],
  ...["true", "vars.list", "vars.map", "vars.spelled", "facts.memory"],
];
const FEW = ['"a b"', '"b"', "1", "vars.list", "vars.map"];
const VARIABLES = {
  target: {},
  values: { list: [3, "b", "b", ""], map: { b: 1, a: { b: "c" } }, spelled: "0.50" },
  numbers: { spelled: true },
};

/** Where the last release has its functions. */
const FUNCTIONS = "lib/base/go_templates/functions.ts";
const RENDER = fromFileUrl(new URL("silent/render_templates.ts", import.meta.url));

/** What each template gives: its text, or that it is refused. */
async function render({ directory }: Programs, texts: readonly string[]) {
  const args = ["run", "--quiet", "--allow-all", "--config=deno.json", RENDER];
  const input = JSON.stringify({ texts, variables: VARIABLES });
  const printed = await mustRun({ program: Deno.execPath(), args, directory }, { input });
  return new Map<string, string>(JSON.parse(printed));
}

testLastRelease("each function of templates gives what it gave in %s", async (release) => {
  const { PURE_FUNCTIONS } = await import(join(release.directory, FUNCTIONS));
  const names = [...Object.keys(PURE_FUNCTIONS), "and", "or", "default", "json", "url", "matches"];
  const pairs = (values) => values.flatMap((a) => values.map((b) => `${a} ${b}`));
  const calls = [
    "",
    ...VALUES,
    ...pairs(VALUES),
    ...pairs(FEW).flatMap((two) => FEW.map((c) => `${two} ${c}`)),
  ];
  const before = await render(release, [
    ...names.flatMap((name) => calls.map((words) => `{{${name} ${words} | toJson}}`)),
    ...["if", "with", "range"].flatMap((word) =>
      VALUES.map((value) => `{{${word} ${value}}}{{.}}{{else}}no{{end}}`)
    ),
    ...VALUES.map((value) => `{{${value}}}`),
  ]);
  // What was refused may work now.
  const worked = new Map([...before].filter(([, result]) => result !== "an error"));
  assertGreater(worked.size, 5_000);
  assertEquals(listDifferences(worked, await render(CURRENT, [...worked.keys()])), []);
});

/** The default of each field, setting and key of a fleet file, by its place in the schemas. */
function listDefaults({ directory }: Programs): Map<string, string> {
  const defaults = new Map<string, string>();
  const visit = (schema, place: string) => {
    if (schema === null || typeof schema !== "object") return;
    for (const [name, field] of Object.entries(schema.properties ?? {})) {
      defaults.set(`default of ${place}.${name}`, JSON.stringify(field.default ?? null));
    }
    for (const [key, inner] of Object.entries(schema)) visit(inner, `${place}.${key}`);
  };
  for (const name of ["checks", "config", "fleet"]) {
    const schema = JSON.parse(Deno.readTextFileSync(join(directory, `docs/${name}.schema.json`)));
    const { $defs = {}, properties } = schema;
    // The definitions of check types have only fields, and how those are written may change.
    if (name === "checks") {
      for (const type of $defs.check.properties.type.enum) {
        const fields = Object.entries($defs[type].properties).map((
          [key, each],
        ) => [key, { default: each.default }]);
        visit({ properties: Object.fromEntries(fields) }, type);
      }
    } else visit({ properties, $defs }, name);
  }
  return defaults;
}

testLastRelease("each field and setting of %s has its default", (release) => {
  const before = listDefaults(release);
  assertGreater([...before.values()].filter((value) => value !== "null").length, 100);
  assertEquals(listDifferences(before, listDefaults(CURRENT)), []);
});
