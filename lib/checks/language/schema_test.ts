/** The JSON Schema of check files accepts what the programs accept, as an editor reads it. */
import { assert, assertEquals } from "@std/assert";
import { Ajv2020 } from "../../base/npm/ajv.ts";
import type { FieldValues } from "../check_type.ts";
import { parseSource } from "../../base/data_formats/formats.ts";
import { SourceText, valueOf } from "../../base/data_formats/source.ts";
import { CHECK_TYPES } from "../registry.ts";
import { checkFileSchema } from "./schema.ts";

const EXAMPLES = new URL("../../../examples/", import.meta.url);

/** Validates the content of a check file; what is wrong with it, or nothing. */
const problemOf = (() => {
  const ajv = new Ajv2020({ allowUnionTypes: true, strictTypes: false, strictRequired: false });
  const validate = ajv.compile(checkFileSchema());
  return (file: unknown) => validate(file) ? undefined : ajv.errorsText(validate.errors);
})();

Deno.test("the schema accepts every example, each of which names it", async () => {
  for (const { name } of Deno.readDirSync(EXAMPLES)) {
    if (!name.endsWith(".yaml")) continue;
    const text = Deno.readTextFileSync(new URL(name, EXAMPLES));
    assert(text.startsWith("# yaml-language-server: $schema=../docs/checks.schema.json\n"), name);
    const root = await parseSource(new SourceText(text), "yaml");
    assertEquals(problemOf(valueOf(root)), undefined, name);
  }
});

Deno.test("the schema accepts the example of every type, and refuses bad fields", () => {
  for (const { name: type, fields, example } of CHECK_TYPES) {
    const isGood = (changes: FieldValues) =>
      problemOf({ a: { type, ...example, ...changes } }) === undefined;
    assert(isGood({ title: "t", timeout: "5s", severity: "warning" }), type);
    assert(!isGood({ unknown: "x" }), `${type}.unknown`);
    assert(!isGood({ timeout: 5 }), `${type}.timeout`);
    for (const [field, { required }] of Object.entries(fields)) {
      assert(!isGood({ [field]: null }), `${type}.${field}`);
      assert(isGood({ [field]: "{{vars.x}}" }), `${type}.${field} as a template`);
      const { [field]: _, ...others } = example;
      if (required) assert(problemOf({ a: { type, ...others } }) !== undefined, `no ${field}`);
    }
  }
});

Deno.test("the schema knows what else stands in a file", () => {
  const check = { type: "file_exists", path: "/x" };
  assertEquals(
    problemOf({ include: ["a/*.yaml"], "a {{item}}": { ...check, for: [1] } }),
    undefined,
  );
  assertEquals(problemOf({ include: "a.yaml", $schema: "s" }), undefined);
  assert(problemOf({ include: 5 }) !== undefined);
  assert(problemOf({ a: { ...check, type: "file_exist" } }) !== undefined);
  assert(problemOf({ a: { ...check, skip: "yes" } }) !== undefined);
});
