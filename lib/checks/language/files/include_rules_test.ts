import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { formatProblem } from "../problems.ts";
import { loadChecks, loadWritten } from "./load.ts";
import { writtenCondition } from "./written.ts";

const exists = (path, more = "") => `{ type: file_exists, path: "/${path}", ${more} }`;
const PART = `shared: ${exists("s")}\n"{{vars.name}}": ${exists("{{vars.name}}")}`;
const part = (name, more = "") => `{ file: part.yaml, with: { name: "${name}" }, ${more} }`;

function load(text, files = {}, { loader = loadChecks, paths = ["c.yaml"] } = {}) {
  const variables =
    "{ on: true, off: false, word: 'false', none: [], ports: { http: 80, tls: 443 } }";
  const disk = { "c.yaml": text, "part.yaml": PART, "v.yaml": variables, ...files };
  const access = {
    read: (path) => Promise.resolve(encodeUtf8(disk[path])),
    list: () => Promise.resolve(undefined),
  };
  return loader({ paths, variableFiles: ["v.yaml"] }, access);
}

/** By check: when it runs. */
async function describe(...args) {
  return Object.fromEntries((await load(...args)).map((check) => {
    const condition = check.onlyIf && writtenCondition(check.onlyIf);
    return [
      check.name,
      [
        check.skip && "never",
        condition && `if ${condition.path ?? condition}`,
        check.dependsOn && `needs ${check.dependsOn.join(" + ")}`,
        check.after && `after ${check.after.join(" + ")}`,
        check.ignoresSkips && "ignores skips",
        check.templates && `fills ${check.templates}`,
      ].filter(Boolean).join("; "),
    ];
  }));
}

async function problemsOf(...args) {
  const { problems } = await assertRejects(() => load(...args), CheckFileError);
  return problems.map(formatProblem).join("\n");
}

Deno.test("only_if takes booleans and lists, and needs all of them", async () => {
  for (
    const [condition, expected] of [
      ['"{{vars.on}}"', { a: "" }],
      ['"{{vars.off}}"', { a: "never" }],
      ['"{{vars.word}}"', { a: "never" }],
      ['"not {{vars.off}}"', { a: "" }],
      ['"{{vars.none}}"', { a: "" }],
      ['[x=1 or x=2, "{{vars.on}}", "{{vars.unset | omit}}", y=1]', { a: "if x=1 or x=2, y=1" }],
      [`[x=1, ${exists("c")}, false]`, { a: "never" }],
      [`[true, ${exists("{{tags.c}}")}]`, { a: "if /{{tags.c}}; fills only_if.path" }],
      [`[x=1, ${exists("{{tags.c}}")}, ${exists("d")}]`, {
        "a: condition 1": "if x=1",
        "a: condition 2": "if /{{tags.c}}; needs a: condition 1; fills only_if.path",
        a: "if /d; needs a: condition 2",
      }],
    ]
  ) assertEquals(await describe(`a: ${exists("a", `only_if: ${condition}`)}`), expected, condition);
});

Deno.test("for takes an object, in a check and in an include", async () => {
  const text = `include: [${part("i-{{item.key}}", 'for: "{{vars.ports}}"')}]
"{{item.key}}": { for: "{{vars.ports}}", type: port, port: "{{item.value}}" }`;
  assertEquals((await load(text)).map(({ name, fields }) => `${name} ${fields.port ?? ""}`), [
    ...["shared ", "i-http ", "i-tls ", "http 80", "tls 443"],
  ]);
});

Deno.test("the rules of an include apply to its checks, also in nested files", async () => {
  const text = `include: [{ file: outer.yaml, only_if: x=1, depends_on: "fir*" }]
first: ${exists("f")}\nother: ${exists("o")}`;
  const outer = `include: [${part("a", "only_if: y=1, after: other")}]
own: ${exists("o", "only_if: z=1")}`;
  assertEquals(await describe(text, { "outer.yaml": outer }), {
    shared: "if x=1, y=1; needs first; after other",
    a: "if x=1, y=1; needs first; after other",
    own: "if x=1, z=1; needs first",
    first: "",
    other: "",
  });
});

Deno.test("a check as the condition of an include runs once, after what the include waits for", async () => {
  const text = `include: [${part("a", `only_if: ${exists("c")}, depends_on: first`)}]
first: ${exists("f")}`;
  const gate = "include part.yaml: condition 1";
  assertEquals(await describe(text), {
    [gate]: "if /c; after first",
    shared: `needs first + ${gate}`,
    a: `needs first + ${gate}`,
    first: "",
  });
});

Deno.test("a check that includes share runs if any of them does, after what they wait for", async () => {
  const shared = async (one, other) =>
    (await describe(`include: [${part("a", one)}, ${part("b", other)}]\nfirst: ${exists("f")}`))
      .shared;
  assertEquals(
    await shared("only_if: [x=1, y=1]", "only_if: [x=1, y=2]"),
    "if x=1, (y=1) or (y=2)",
  );
  assertEquals(await shared("only_if: x=1", "only_if: false"), "if x=1");
  assertEquals(await shared("only_if: false", "only_if: false"), "never");
  assertEquals(await shared("only_if: x=1", ""), "");
  assertEquals(await shared("depends_on: first", "depends_on: first"), "needs first");
  assertEquals(await shared("name: one, depends_on: first", "depends_on: one"), "after first");
});

Deno.test("an include with a name is a check that depends on all of its checks", async () => {
  const last = `last: ${exists("l", "depends_on: all")}`;
  const all = async (include, files) =>
    (await describe(`include: [${include}]\n${last}`, files)).all;
  assertEquals(await all(part("{{item}}", "name: all, for: [a, b]")), "needs shared + a + b");
  assertEquals(await all(part("{{item}}", "name: all, for: []")), "");
  assertEquals(
    await all("{ file: x.yaml, name: all }", { "x.yaml": `a: ${exists("a", "only_if: x=1")}` }),
    "needs a; ignores skips",
  );
  const conditional = `include: [${part("a", "name: all, only_if: x=1")}]\n${last}`;
  assertMatch((await describe(conditional)).all, /^if x=1; /);
  await assertRejects(() => load(conditional, {}, { loader: loadWritten }), UsageError, "keep the");
});

Deno.test("a condition applies whether its file comes before or after the one that includes it", async () => {
  const files = { "x.yaml": `a: ${exists("a")}` };
  for (const paths of [["c.yaml", "x.yaml"], ["x.yaml", "c.yaml"]]) {
    const text = "include: { file: x.yaml, only_if: x=1 }";
    assertEquals(await describe(text, files, { paths }), { a: "if x=1" });
  }
});

Deno.test("a service's change can have lists of conditions", async () => {
  const file = (name, more) =>
    `${name}: { type: file_equals, path: /${name}, content: x, mode: "0644", repair: true, ${more} }`;
  const text = `${file("a", "")}\n${file("b", `depends_on: a, only_if: [x=1, ${exists("c")}]`)}
runs: { type: service, name: x, repair: true, reload_after: [a, b] }`;
  assertEquals((await describe(text))["b: condition 1"], "if x=1");
});

Deno.test("errors in the rules of an include have their place", async () => {
  for (
    const [includes, expected] of [
      [
        part("a", "depends_on: frist"),
        /^line 1, .*"depends_on": names "frist".* nearest is "first"/,
      ],
      [part("a", "only_if: [x=1, 5]"), /^line 1, .*"only_if": must be a target, a check, true or/],
      [part("a", "only_if: [{ type: port }]"), /"only_if": is not valid: field "port" is missing/],
      [part("a", "name: first"), /check "first": appears twice/],
      [part("a", "name: one, depends_on: last"), /forms a dependency cycle/],
      [
        `${part("a", `only_if: ${exists("c")}`)}, ${part("b", `only_if: ${exists("d")}`)}`,
        /check "shared": comes from several includes that have different checks in only_if/,
      ],
    ]
  ) {
    const text = `include: [${includes}]\nfirst: ${exists("f")}\nlast: ${exists("l", "after: a")}`;
    assertMatch(await problemsOf(text), expected);
  }
});
