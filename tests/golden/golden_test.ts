/**
 * What each output format makes of each case, compared with `tests/data/golden/CASE.STATUS.FORMAT`.
 * The layouts of a terminal are in `CASE.COLUMNS.screen`.
 * `deno test -A --no-check tests/golden -- --update` rewrites the files: read the difference.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { TextOptions } from "../../lib/model/views/text/table.ts";
import { REPORT_FORMATS } from "../../lib/model/views/formats/registry.ts";
import { OUTPUT_CASES, type OutputCase } from "../support/samples/output_cases.ts";
import { SCREEN_CASES } from "../support/samples/screen_cases.ts";

const FOLDER = new URL("../data/golden/", import.meta.url);
const UPDATE = Deno.args.includes("--update");

/** The cases that are kept also in the formats that exist only for reports. */
const OF_ALL_FORMATS = ["all_passed", "every_outcome", "hostile", "missing", "outputs"];

/**
 * The file names of a case, by format; those of a terminal, with colours and with long cells cut,
 * are the text format's alone, and so are those of `-v`.
 */
function outputs(name: string, { print, exitCode }: OutputCase): Map<string, string> {
  const files = new Map<string, string>();
  for (const format of REPORT_FORMATS) {
    if (!format.isGeneral && !OF_ALL_FORMATS.includes(name)) continue;
    const show = (options: TextOptions) => print(format, options);
    const shown = {
      "": show({ color: false }),
      "-color": show({ color: true, terminal: true, columns: 80 }),
      "-v": show({ color: false, verbose: true }),
    };
    for (const [suffix, text] of Object.entries(shown)) {
      if (suffix !== "" && text === shown[""]) continue;
      files.set(`${name}.${exitCode}.${format.name}${suffix}`, text);
    }
  }
  return files;
}

/** The 5,000 nodes are there for what people see; their JSON is megabytes of the same. */
function isKept(file: string): boolean {
  return !/^fleet\..*\.jsonl?$/.test(file);
}

const EXPECTED = new Map(
  Object.entries(OUTPUT_CASES).flatMap(([name, one]) => [...outputs(name, one)])
    .filter(([file]) => isKept(file)),
);
for (const [name, show] of Object.entries(SCREEN_CASES)) {
  for (const columns of [80, 140]) {
    EXPECTED.set(`${name}.${columns}.screen`, show({ color: false, terminal: true, columns }));
  }
}

Deno.test("every golden file belongs to a case and a format, and every format has one of each", () => {
  if (UPDATE) {
    for (const { name } of Deno.readDirSync(FOLDER)) Deno.removeSync(new URL(name, FOLDER));
    for (const [file, text] of EXPECTED) Deno.writeTextFileSync(new URL(file, FOLDER), text);
  }
  const found = Array.from(Deno.readDirSync(FOLDER), ({ name }) => name).sort();
  assertEquals(found, [...EXPECTED.keys()].sort());
});

for (const [file, actual] of EXPECTED) {
  Deno.test(`golden ${file}`, () => {
    assertEquals(actual, Deno.readTextFileSync(new URL(file, FOLDER)));
  });
}

Deno.test("what comes from nodes reaches no terminal raw, in any format", () => {
  for (const [file, text] of EXPECTED) {
    if (file.endsWith("-color")) continue;
    const shown = file.endsWith(".csv") ? text.replaceAll("\r\n", "\n") : text;
    // deno-lint-ignore no-control-regex -- control characters are what it looks for
    assertEquals(/[\x00-\x09\x0b-\x1f\x7f-\x9f\u202a-\u202e]/.exec(shown), null, file);
  }
});

Deno.test("JSON parses, and lines are one object each", () => {
  for (const [file, text] of EXPECTED) {
    if (file.endsWith(".json")) assertEquals(typeof JSON.parse(text), "object", file);
    if (!file.endsWith(".jsonl")) continue;
    for (const line of text.split("\n").slice(0, -1)) {
      assertEquals(typeof JSON.parse(line), "object", file);
    }
    assert(text === "" || text.endsWith("\n"), file);
  }
});

Deno.test("a screen has no wider line than its terminal, and one outage beside an audit fits", () => {
  for (const [file, text] of EXPECTED) {
    const columns = Number(/\.(\d+)\.screen$/.exec(file)?.[1] ?? Infinity);
    assertEquals(text.split("\n").filter(({ length }) => length > columns), [], file);
  }
  const lines = EXPECTED.get("status_burning.80.screen")!.split("\n");
  assert(lines.length <= 24, `${lines.length} lines`);
});

Deno.test("5,000 nodes fit a screen or two", () => {
  const lines = EXPECTED.get("fleet.3.text")?.split("\n") ?? [];
  assert(lines.length > 10 && lines.length < 50, `${lines.length} lines`);
});
