import { assertEquals } from "@std/assert";
import { loadChecks } from "../files/load.ts";

/** The check with the fields, if `n` is set by a line of TOML. */
async function load(fields, line) {
  const disk = { "a.yaml": `a: {${fields}}`, "v.toml": line };
  const [check] = await loadChecks({ paths: ["a.yaml"], variableFiles: ["v.toml"] }, {
    read: (path) => Promise.resolve(new TextEncoder().encode(disk[path])),
    list: () => Promise.resolve(undefined),
  });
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
