import { assertEquals, assertStringIncludes } from "@std/assert";
import { yamlOf } from "../files/extend.ts";
import { loadChecks, loadWritten } from "../files/load.ts";

/** The check with the fields, if `n` is set by a line of TOML. */
async function load(fields, line) {
  const name = fields.includes("for:") ? "'a{{item}}'" : "a";
  const disk = { "a.yaml": `${name}: {${fields}}`, "v.toml": line };
  const [check] = await loadChecks(
    { paths: ["a.yaml"], variableFiles: ["v.toml"] },
    {
      read: (path) => Promise.resolve(new TextEncoder().encode(disk[path])),
      list: () => Promise.resolve(undefined),
    },
  );
  return check;
}

Deno.test("in sizes and durations a number counts by its value, in texts by its spelling", async () => {
  const file = "type: file_exists, path: '/{{vars.n}}', timeout: '{{vars.n}}ms'";
  for (const spelling of ["1e3", "0x3e8", "0o1750", "+1000", "1000.0"]) {
    const { fields, timeoutMs } = await load(`${file}, size: '<{{vars.n}}K'`, `n = ${spelling}`);
    assertEquals([fields, timeoutMs], [{ path: `/${spelling}`, size: "<1000K" }, 1_000]);
  }
  const { fields } = await load("type: load, load1: '<{{tags.load | default vars.n}}'", "n = 1e1");
  assertEquals(fields.load1, "<{{tags.load | default 10}}");
});

const BIG = "9223372036854775807";
const json = (value) => `type: json, path: /a, repair: true, values: {id: ${value}}`;

Deno.test("a long integer from a variable keeps its type for the repair of json", async () => {
  const rows = [
    [json("'{{vars.n}}'"), `n = ${BIG}`, "number"],
    [json("'{{vars.n}}'"), `n = "${BIG}"`, "string"],
    [json("{equal: '{{vars.n}}'}"), `n = {a = [${BIG}]}`, "number"],
    [json(`'${BIG}'`), `n = ${BIG}`, "string"],
    [`${json("'{{item}}'")}, for: [${BIG}]`, "", "number"],
  ];
  for (const [fields, line, type] of rows) {
    assertEquals((await load(fields, line)).longIntegers, { [BIG]: type }, fields + line);
  }
  assertEquals((await load(json("1"), `n = ${BIG}`)).longIntegers, undefined);
});

Deno.test("convert keeps a long integer with or without its quotes", async () => {
  for (const value of [BIG, `"${BIG}"`]) {
    const role = `a: {${json("'{{vars.n}}'")}}`;
    for (
      const text of [`a: {${json(value)}}`, `include: [{file: role.yaml, with: {n: ${value}}}]`]
    ) {
      const written = await loadWritten(
        { paths: ["a.yaml"] },
        {
          read: (path) =>
            Promise.resolve(new TextEncoder().encode(path === "a.yaml" ? text : role)),
          list: () => Promise.resolve(undefined),
        },
      );
      assertStringIncludes(await yamlOf(written), `id: ${value}\n`);
    }
  }
});
