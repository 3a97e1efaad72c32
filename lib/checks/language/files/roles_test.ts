import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { CheckFileError } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { hiddenCheck } from "../../fields/private_fields.ts";
import { unpackTemplate } from "../../templates/packed.ts";
import { listSecretNames } from "../../secrets/named.ts";
import { renderFile } from "../../templates/render.ts";
import { formatProblem } from "../problems.ts";
import { fillChecks } from "../../variables/node.ts";
import { loadChecks, loadWritten } from "./load.ts";
import { writtenCheck } from "./written.ts";

const SITE = `
defaults: { port: 80, root: "/srv/{{vars.name}}" }
nginx: { type: package, name: nginx }
"site {{vars.name}}":
  { type: file_equals, path: "{{vars.root}}", content: ":{{vars.port}}", owner: "{{vars.owner | omit}}" }
`;

/** Loads `c.yaml` with the variables of `v.yaml`; `site.yaml` is a role. */
function load(files, options = {}, loader = loadChecks) {
  const disk = { "site.yaml": SITE, "v.yaml": "{}", ...files };
  const access = {
    read: (path) => Promise.resolve(encodeUtf8(disk[path])),
    list: () => Promise.resolve(undefined),
  };
  return loader({ paths: ["c.yaml"], variableFiles: ["v.yaml"], ...options }, access);
}

async function problemsOf(files) {
  const { problems } = await assertRejects(() => load(files), CheckFileError);
  return problems.map((each) => `${each.file ?? ""} ${formatProblem(each)}`).join("\n");
}

/** The checks as a member with this name and these tags runs them. */
function onMember(checks, name, tags = {}) {
  const node = new Map([["name", name]]);
  return fillChecks(checks, { node, tags: new Map(Object.entries(tags)), facts: new Map() });
}

const include = (...entries) =>
  `include: [${entries.map((each) => `{ file: site.yaml, ${each} }`)}]`;

Deno.test("a role is used for each include and item, and a check that all share once", async () => {
  const files = {
    "c.yaml": include(
      "with: { name: shop, port: 8080, owner: www }",
      'for: "{{vars.blogs}}", with: { name: "{{item.name}}", port: "{{item.port | omit}}" }',
    ),
    "v.yaml": "blogs: [{ name: 1.10 }, { name: b, port: 81 }]",
  };
  assertEquals((await load(files)).map(({ name, fields }) => [name, fields]), [
    ["nginx", { name: "nginx" }],
    ["site shop", { path: "/srv/shop", content: ":8080", owner: "www" }],
    ["site 1.10", { path: "/srv/1.10", content: ":80" }],
    ["site b", { path: "/srv/b", content: ":81" }],
  ]);
  assertEquals((await load(files, {}, loadWritten))[3].fields.path, "/srv/b");
});

Deno.test("parameters win over variables, and these over defaults, also by target", async () => {
  const role = `
defaults: { target b=1: { x: own-b }, x: own, target a=1: { x: own-a } }
include: inner.yaml`;
  const inner = 'it: { type: package, name: "{{vars.x}}" }';
  const rows = [
    ["{}", "{}", ["own", "own-a", "own-a"]],
    ["{}", "x: user", ["user", "user", "user"]],
    ["{}", "target a=1: { x: a }\ntarget b=1: { x: b }", ["own", "a", "b"]],
    ["{ x: given }", "x: user\nmember n: { x: n }", ["given", "given", "given"]],
    ['{ x: "{{vars.y}}!" }', "y: y\ntarget b=1: { y: b }", ["y!", "y!", "b!"]],
    ['{ x: "{{vars.y | omit}}" }', "target b=1: { y: b }", ["own", "own-a", "b"]],
    ['{ x: "{{vars.y}}" }', "target b=1: { y: b }", ["error", "error", "b"]],
    ['{ x: "{{node.name}}" }', "x: user", ["n", "n", "n"]],
  ];
  for (const [given, values, expected] of rows) {
    const checks = await load({
      "c.yaml": include(`with: ${given}`),
      "site.yaml": role,
      "inner.yaml": inner,
      "v.yaml": values,
    });
    const names = [{}, { a: "1" }, { a: "1", b: "1" }].map((tags) => {
      const [{ fields, problem }] = onMember(checks, "n", tags);
      return problem ? "error" : fields.name;
    });
    assertEquals(names, expected, `${given} ${values}`);
  }
});

Deno.test("a template gets the parameters of its include, also one that names a secret", async () => {
  const files = {
    "site.yaml": '"{{vars.n}}": { type: file_equals, path: "/{{vars.n}}", template: t }',
    t: '{{vars.n}} {{vars.key | json}} {{"vars.key"}}',
    "c.yaml": include('with: { n: a, key: "{{secrets.a}}" }'),
  };
  const [{ fields }] = await load(files, { warn: ({ message }) => assertEquals(message, "") });
  const { text, variables } = unpackTemplate(fields.content);
  assertEquals(
    [text, variables[0].values],
    ['{{vars.n}} {{secrets.a | json}} {{"vars.key"}}', { n: "a" }],
  );
  const twice = include("with: { n: a, key: 1 }", "with: { n: a, key: 2 }");
  assertMatch(await problemsOf({ ...files, "c.yaml": twice }), /differs between two includes/);
});

Deno.test("an unused parameter gets one warning; include and defaults can name checks", async () => {
  const warnings = [];
  await load(
    { "c.yaml": `\n${include('for: [a, b], with: { name: "{{item}}", prot: 1 }')}` },
    { warn: (each) => warnings.push(formatProblem(each)) },
  );
  assertMatch(warnings.join("\n"), /^line 2, .*"prot", which its file does not use.*"port"$/);
  const named = "defaults: { type: package, name: a }\ninclude: { type: package, name: b }";
  assertEquals((await load({ "c.yaml": named })).map(({ name }) => name), ["defaults", "include"]);
});

Deno.test("a mistake in the use of a role has its place", async () => {
  const mistakes = [
    [include("with: {}"), /site.yaml line 4.*vars.name.*\(included by c.yaml, line 1\)/],
    [include("with: { name: a }", "with: { name: a, port: 1 }"), /differs between two includes/],
    [include("vars: { name: a }"), /has "vars"; expected file/],
    [include("for: [a]"), /"for" without "with"/],
    [
      include('with: { name: "a{{tags.b}}" }'),
      /"with": "name" has \{\{tags.b\}\}, which is resolved/,
    ],
    [include('with: { name: "{{vars.a}}{{vars.b}}" }'), /different targets/],
    [include('with: { name: "{{vars.a}}" }'), /in its name, which must be the same/],
    [include('for: "{{vars.a}}", with: {}'), /values by target/],
    ["include: { file: c.yaml, with: { a: 1 } }", /includes itself/],
    ["include: c.yaml", /includes itself, and has no checks/],
    ["defaults: { type: primary }", /with a type, defaults is a check/],
    ['a: { type: package, name: "a{{vars.c | omit}}" }', /omit leaves out a whole value/],
    ['a: { type: package, name: a, repair: "{{vars.a}}" }', /the same on all members/],
    ['a: { type: port, port: "{{vars.a}}" }', /"port": for "target a=1" must be/],
  ];
  const values = "a: 1\nb: 1\ntarget a=1: { a: x }\ntarget b=1: { b: 2 }";
  for (const [text, expected] of mistakes) {
    assertMatch(await problemsOf({ "c.yaml": text, "v.yaml": values }), expected);
  }
});

Deno.test("a pattern may match only the checks of an empty loop", async () => {
  const fileOf = (pattern) => ({
    "c.yaml": `${include('for: [], with: { name: "{{item}}" }')}
"user {{item}} exists": { for: [], type: user, name: "{{item}}" }
runs: { type: service, name: a, depends_on: "${pattern}" }`,
  });
  for (const pattern of ["site *", "user *", "* exists", "s?te a*", "ngin?"]) {
    assertEquals((await load(fileOf(pattern))).map(({ dependsOn }) => dependsOn), [undefined]);
  }
  for (const pattern of ["sites *", "user * is", "user?"]) {
    assertMatch(await problemsOf(fileOf(pattern)), /matches no other check/);
  }
});

Deno.test("a value by target keeps its type, is quoted, and is never filled in again", async () => {
  const checks = await load({
    "c.yaml": `
a: { type: user, name: a, groups: "{{vars.groups}}", uid: "{{vars.id | omit}}", action: "echo {{vars.word}}" }
b: { type: command, command: [ls, "{{tags.flag | omit}}", "{{vars.none | omit}}"] }`,
    "v.yaml": `
groups: [a]
word: x
member n2: { word: "a) \\"{{secrets.b}}" }
target env=test: { groups: [b, c], id: 7, word: y }`,
  });
  const seen = (...member) =>
    onMember(checks, ...member).flatMap(({ fields, action = [] }) => [fields, action].flat());
  assertEquals(seen("n1"), [{ name: "a", groups: ["a"] }, "echo x", { command: ["ls"] }]);
  assertEquals(seen("n2", { env: "test", flag: "-l" }), [
    { name: "a", groups: ["b", "c"], uid: 7 },
    `echo 'a) "{{secrets.b}}'`,
    { command: ["ls", "-l"] },
  ]);
  const exported = Object.fromEntries(checks.map(writtenCheck).map((it) => [it.name, it.fields]));
  assertEquals(await load({ "c.yaml": JSON.stringify(exported) }), checks);
});

Deno.test("a password in a value by target is hidden", async () => {
  const checks = await load({
    "c.yaml": `
a: { type: command, command: "db --password {{vars.word}} {{secrets.b}}", action: "db --token {{vars.word}}" }
b: { type: command, command: [db, --password, "{{vars.word}}"] }
c: { type: http, url: "{{vars.url}}", request_headers: "{{vars.headers}}" }
d: { type: package, name: "{{vars.open}}" }`,
    "v.yaml": `
target a=1: { word: plum, url: "http://a:plum@b/", headers: { Authorization: plum }, open: pear }`,
  });
  assertEquals(JSON.stringify(checks.map(hiddenCheck)).match(/plum|pear/g), ["pear"]);
});

Deno.test("a secret in a list reaches the checks of a role, also from a file of values", async () => {
  const role = `
"login {{item.name}}":
  { for: "{{vars.logins}}", type: file_equals, path: "/{{item.name}}", content: "pw={{item.pw}}" }
lines: { type: file_lines, path: /all, lines: "{{vars.lines}}" }`;
  const given = 'with: { logins: [{ name: a, pw: "{{secrets.a}}" }], lines: [x, "{{secrets.b}}"] }';
  for (
    const [parameters, values] of [
      [given, "{}"],
      ["", "logins: [{ name: a, pw: { $secret: a } }]\nlines: [x, { $secret: b }]"],
    ]
  ) {
    const checks = await load({
      "site.yaml": role,
      "c.yaml": include(parameters),
      "v.yaml": values,
    });
    assertEquals(checks.map(({ fields, templates }) => [fields[templates[0]]]), [
      ["pw={{secrets.a}}"],
      [["x", "{{secrets.b}}"]],
    ]);
  }
  for (
    const [parameters, problem] of [
      ['with: { name: ["a{{secrets.a}}"] }', /a secret only as a whole value/],
      [`with: { name: ['{{secrets.a | default "x"}}'] }`, /has no default/],
      ['for: "{{secrets.a}}", with: { name: a }', /is resolved on each member/],
      ["with: { name: { $secret: a, b: c } }", /malformed "\$secret"/],
    ]
  ) assertMatch(await problemsOf({ "c.yaml": include(parameters) }), problem);
});

Deno.test("a template loops over logins with secrets, and writes none of them as a list", async () => {
  const files = (text) => ({
    "c.yaml": "users: { type: file_equals, path: /users, template: t }",
    "v.yaml": "logins: [{ name: a, pw: { $secret: a } }]",
    "t": text,
  });
  const checks = await load(files("{{range vars.logins}}{{.name}}={{.pw}}{{end}}"));
  const template = unpackTemplate(checks[0].fields.content);
  assertEquals(renderFile({ template, values: {}, members: [] }), [
    "a=",
    { terms: [{ name: "secrets.a" }] },
  ]);
  assertEquals(listSecretNames(checks), ["a"]);
  assertMatch(await problemsOf(files("{{vars.logins | json}}")), /an object with a secret/);
});

Deno.test("a section of defaults keeps all its values beside the same section of others", async () => {
  const checks = await load({
    "v.yaml": "x: 0\ntarget role=web: { x: 1 }",
    "c.yaml": 'include: [{ file: r.yaml, with: { c: "{{vars.x}}" } }]',
    "r.yaml": `
defaults: { a: 80, b: 80, target role=web: { a: 443, b: 443 } }
k: { type: command, command: "echo {{vars.a}} {{vars.b}} {{vars.c}}" }`,
  });
  assertEquals(onMember(checks, "web-1", { role: "web" })[0].fields.command, "echo 443 443 1");
});
