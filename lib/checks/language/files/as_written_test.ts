/** What is written in a check file is what is meant, and limits hold before the work. */
import { assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { CheckFileError, HostError } from "../../../base/errors.ts";
import { compileJsonPath } from "../../probes/text/json_path.ts";
import { compileMatcher } from "../../matching/matchers/registry.ts";
import { findInDocuments, parseData } from "../../probes/text/data.ts";
import { loadChecks, type LoadOptions, loadWritten } from "./load.ts";

type Disk = Readonly<Record<string, string>>;

const accessOf = (disk: Disk) => ({
  read: (path: string) => Promise.resolve(new TextEncoder().encode(disk[path])),
  list: () => Promise.resolve(undefined),
});

/** Loads the first file, with the others as variables. */
async function load(disk: Disk, options: Partial<LoadOptions> = {}) {
  const [path = "", ...variableFiles] = Object.keys(disk);
  const warnings: string[] = [];
  const checks = await loadChecks({
    paths: [path],
    variableFiles,
    warn: ({ message }) => warnings.push(message),
    ...options,
  }, accessOf(disk));
  return { checks, fields: checks[0]?.fields, warnings };
}

async function refusal(disk: Disk, options?: Partial<LoadOptions>): Promise<string> {
  const { problems } = await assertRejects(() => load(disk, options), CheckFileError);
  return problems.map(({ line, message }) => `${line ?? "-"}: ${message}`).join("\n");
}

Deno.test("a number or date of a variable keeps its text in every format", async () => {
  const text = 'a: {type: command, command: "echo {{vars.a}} {{vars.b.c}} {{vars.d}}"}';
  const files = {
    "v.yaml": "a: 3.10\nb: {c: 12345678901234567890}\nd: 1234e56",
    "v.json": '{"a": 3.10, "b": {"c": 12345678901234567890}, "d": 1234e56}',
    "v.toml": "a = 3.10\nb.c = 12345678901234567890\nd = 1234e56",
  };
  for (const [name, variables] of Object.entries(files)) {
    const { fields } = await load({ "c.yaml": text, [name]: variables });
    assertEquals(fields, { command: "echo 3.10 12345678901234567890 1234e56" }, name);
  }
  const dates = "a = 2024-03-05\nb.c = 07:30:00\nd = 2024-03-05T07:30:00+01:00";
  assertEquals((await load({ "c.yaml": text, "v.toml": dates })).fields, {
    command: "echo 2024-03-05 07:30:00 2024-03-05T07:30:00+01:00",
  });
});

Deno.test("so does an item, a default and a converted file", async () => {
  const text =
    `"{{item}}": {for: LIST, type: file_exists, path: "/{{item}}/{{vars.x | default 1.0}}"}`;
  for (const list of ["[3.10]", '"{{vars.list}}"', '["{{vars.one}}"]']) {
    const disk = { "c.yaml": text.replace("LIST", list), "v.yaml": "list: [3.10]\none: 3.10" };
    const { checks: [check] } = await load(disk);
    assertEquals([check?.name, check?.fields], ["3.10", { path: "/3.10/1.0" }], list);
  }
  const disk = { "c.yaml": text.replace("LIST", "[3.10, 4]") };
  const [converted] = await loadWritten({ paths: ["c.yaml"] }, accessOf(disk));
  assertEquals(converted?.fields.for, ["3.10", 4]);
});

Deno.test("a variable alone is a number where one is valid, and else its text", async () => {
  const fields = async (check: string) =>
    (await load({ "c.yaml": `a: {${check}}`, "v.yaml": "x: 1.10\nport: 0x50" })).fields;
  assertEquals(await fields('type: package, name: n, version: "{{vars.x}}"'), {
    name: "n",
    version: "1.10",
  });
  assertEquals(await fields('type: port, port: "{{vars.port}}"'), { port: 80 });
  assertEquals(await fields('type: matching, content: 2, matches: {gt: "{{vars.x}}"}'), {
    content: 2,
    matches: { gt: 1.1 },
  });
});

Deno.test("a number in a field that may be meant as a text gets a warning", async () => {
  const warnings = async (matches: string) =>
    (await load({
      "c.yaml": `a: {type: matching, content: x, matches: ${matches}}`,
      "v.yaml": "x: 3.10",
    })).warnings;
  const version =
    'the number 3.10, which equals 3.1; write "3.10" in quotes to compare it as a string';
  assertEquals(await warnings("{not: 3.10}"), [`has ${version}`]);
  assertEquals(await warnings('"{{vars.x}}"'), [`has {{vars.x}}, ${version}`]);
  assertEquals(await warnings('{and: [{lt: 0.50}, {gt: "{{vars.x}}"}, 1.0, "3.10"]}'), []);
  const bound = await load({
    "c.yaml": "a: {type: matching, content: x, matches: {ge: 9007199254740993}}",
  });
  assertEquals([bound.fields.matches, bound.warnings], [{ ge: "9007199254740993" }, []]);
});

Deno.test("a mode in octal keeps its digits", async () => {
  const { fields } = await load({
    "c.toml": '[a]\ntype = "file_exists"\npath = "/x"\nmode = 0o640',
  });
  assertEquals(fields?.mode, "0640");
});

Deno.test("integers beyond 2^53 are compared exactly", async () => {
  const [odd, even] = ["9007199254740993", "9007199254740992"];
  const { fields } = await load({
    "c.json": `{"a": {"type": "matching", "content": 1, "matches": ${odd}}}`,
  });
  const matches = compileMatcher(fields?.matches ?? null).matches;
  assertEquals([odd, `${odd}\n`, even].map(matches), [true, true, false]);
  assertEquals([odd, even, 5].map(compileMatcher({ ge: odd }).matches), [true, false, false]);
  const json = `[{"id": ${even}, "n": 1}, {"id": ${odd}, "n": 2}, {"id": 7, "n": 3}]`;
  const paths = { "1.id": odd, [`#(id==${odd}).n`]: 2, [`#(id<${odd})#.n`]: { equal: [1, 3] } };
  assertEquals(compileMatcher({ gjson: paths }).matches(json), true);
  const files = { json: `{"id": ${odd}}`, yaml: `id: ${odd}`, toml: `id = ${odd}` };
  for (const [format, text] of Object.entries(files)) {
    assertEquals(await parseData(text, format as keyof typeof files), [{ id: odd }]);
  }
});

Deno.test("what YAML would drop is refused or named, with the remedy", async () => {
  const file = (lines: string) => ({ "c.yaml": `a:\n  type: command\n  ${lines}\n` });
  assertEquals(
    await refusal(file("command: ! grep -q x /y")),
    '3: has a "!" that YAML drops as a tag; put "! grep -q x /y" in quotes',
  );
  const quoted = await load({ ...file('command: x\n  stdout: [! "a"]'), "v.yaml": "a: ! 'b'" });
  const tag = 'has a "!" that YAML drops as a tag; remove it, or move it into the quotes';
  assertEquals(quoted.warnings, [`the file ${tag}`, tag]);
  assertMatch(
    await refusal({ ...file("command: x"), "v.yaml": "\ntest: ! true" }),
    /^2: the file has a "!" that/,
  );
  assertEquals((await load(file('command: grep " #x" /y'))).warnings, [
    'ends before "#x\\" /y", which YAML drops as a comment; if that is part of the value, put the whole value in quotes',
  ]);
  assertEquals((await load(file("command: echo 'a' # it's fine"))).warnings, []);
  for (const value of [">10%", ">=1", "*.log", "!debug", "echo a: b", "@reboot"]) {
    const found = await refusal(file(`command: ${value}`));
    assertEquals(found.split("; ").at(-1), `if "${value}" is a string, put it in quotes`);
  }
});

Deno.test("a key that is twice at any depth is refused, unless nothing is lost", async () => {
  const json = (fields: string) => ({
    "c.json": `{"a": {"type": "matching", "content": 1,\n${fields}}}`,
  });
  assertEquals(
    await refusal(json('"matches": {"not": {"gt": 1, "gt": 2}}')),
    '2: has the key "gt" twice; remove one, or list both matchers under "and"',
  );
  assertEquals((await load(json('"matches": {"gt": 1, "gt": 1}'))).fields?.matches, { gt: 1 });
  assertEquals(
    await refusal(json('"matches": 1, "for": [1], "for": [2]')),
    "2: appears twice; remove one",
  );
  assertEquals(
    await refusal({ ...json('"matches": 1'), "v.yaml": "web:\n  port: 1\n  port: 2" }),
    '3: the file has the key "port" twice; remove one',
  );
});

Deno.test("empty documents and a file of variables with only comments are ignored", async () => {
  const disk = {
    "c.yaml": "---\n---\na: {type: port, port: 1}\n---\n# end\n",
    "v.yaml": "# none\n",
  };
  assertEquals((await load(disk)).fields, { port: 1 });
});

Deno.test("a file of data in YAML may have tags, any keys and several documents", async () => {
  const text = "%TAG !e! tag:example.com,2000:\n--- !e!a\nkind: A\npw: !vault |\n  x\nn: 1\n" +
    "k: !!binary aGk=\n? [1, 2]\n: !Ref [b]\n---\n---\nkind: B\nn: 1\nport: 80\n---\n";
  const documents = await parseData(text, "yaml");
  assertEquals(documents[0], { kind: "A", pw: "x\n", n: 1, k: "aGk=", "[1,2]": ["b"] });
  const at = (path: string) => findInDocuments(documents, { path, find: compileJsonPath(path) });
  const paths = ["port", "n", "none", "1.kind", "#", '#(kind=="B").port'];
  assertEquals(paths.map(at), [80, 1, undefined, "B", 2, 80]);
  assertThrows(() => at("kind"), HostError, "different values at kind; name one, as in 0.kind");
});

Deno.test("too many or too long checks are refused with their true size", async () => {
  const lines = (count: number, line: (index: number) => string) =>
    Array.from({ length: count }, (_, index) => line(index)).join("\n");
  const variables = JSON.stringify({ list: Array(10_000).fill(1), text: "x".repeat(100_000) });
  const loops = lines(
    100,
    (at) => `"c${at}{{item}}": {for: "{{vars.list}}", type: load, load1: 0}`,
  );
  assertEquals(
    await refusal({ "c.yaml": loops, "v.json": variables }),
    "1: the file has 1000000 checks; maximum 5000",
  );
  const texts = "{{vars.text}}".repeat(10_000);
  const tooLong = {
    [`a: {type: command, command: "${texts}"}`]: /^1: the checks are about 10001\d{5} characters/,
    [`a: {for: "${texts}", type: load}`]: /^1: makes the files 1000130000 characters long/,
    [`include: "${texts}"`]: /^1: makes the files 1000130000 characters long/,
    [`a: &a ${"x".repeat(60_000)}\n${lines(4_000, (at) => `c${at}: *a`)}`]:
      /^-: the file is 2400\d{5} characters long with its aliases expanded; maximum 33554432$/,
  };
  for (const [text, expected] of Object.entries(tooLong)) {
    assertMatch(await refusal({ "c.yaml": text, "v.json": variables }), expected);
  }
  assertMatch(await refusal({ "c.toml": `${"a.".repeat(60)}a = [[[[[[1]]]]]]` }), /nested over 64/);
});

Deno.test("checks that do not fit in a batch are refused only if they are for one", async () => {
  const file = (count: number, fields: string) => ({
    "c.yaml": `"c{{item}}": {for: [${[
      ...Array(count).keys(),
    ]}], type: matching, matches: 1, ${fields}}`,
  });
  const long = file(50, `content: ${"x".repeat(50_000)}`);
  assertEquals((await load(long)).checks.length, 50);
  assertMatch(
    await refusal(long, { forBatch: true }),
    /^-: the checks are 250\d{4} bytes long; maximum 2097152; split them into several batches or schedules$/,
  );
  assertMatch(
    await refusal(file(260, `content: [${Array(990).fill(1)}]`), { forBatch: true }),
    /^-: the checks have 2\d{5} values; maximum 250000; /,
  );
});

Deno.test("a syntax error names a cause that is hard to see", async () => {
  const causes = [
    ["c.yaml", "a:\n  type:\u00a0load\n  load1: 1", "a no-break space (U+00A0)"],
    ["c.json", "```json\n{}\n```", "the ``` of Markdown around it"],
    ["c.yaml", "The role:\n\n```yaml\na: 1\n```", "the ``` of Markdown around it"],
    ["c.json", "{“a”: 1}", "typographic quotes"],
    ["c.toml", "[a]\rtype = 1\r", "CR alone as a line end"],
  ] as const;
  for (const [path, text, cause] of causes) {
    assertEquals((await refusal({ [path]: text })).split("; it has ")[1], cause);
  }
});
