/** Variables of check files: what the client fills in, and what each node does. */
import { assertEquals, assertRejects, fail } from "@std/assert";
import { decodeBody, encodeBody } from "../../../model/body.ts";
import type { Check, FieldValue } from "../../../model/check.ts";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { loadChecks, type LoadOptions } from "../files/load.ts";
import { formatProblem } from "../problems.ts";
import { fillChecks, type NodeValues } from "../../variables/node.ts";

/** Loads a check file in YAML; `others` are further files. */
function load(
  text: string,
  { others = {}, ...options }: Partial<LoadOptions> & { others?: Record<string, string> } = {},
): Promise<Check[]> {
  const files: Readonly<Record<string, string>> = { "a.yaml": text, ...others };
  return loadChecks(
    { paths: ["a.yaml"], ...options },
    {
      read: (path) => Promise.resolve(new TextEncoder().encode(files[path])),
      list: () => Promise.resolve(undefined),
    },
  );
}

/** The problems of a file, each without its place. */
async function problems(text: string, options?: Partial<LoadOptions>): Promise<string[]> {
  const error = await assertRejects(() => load(text, options), CheckFileError);
  return error.problems.map((each) => formatProblem({ ...each, line: 0, column: 0 }).slice(18));
}

/** The fields of the only check of a file. */
async function fieldsOf(text: string, variables: Record<string, FieldValue> = {}) {
  const [check] = await load(`a: ${text}`, { variables });
  return check?.fields;
}

Deno.test("variables come from the command line before files, and keep their types", async () => {
  const text = `
a:
  type: port
  port: "{{vars.web.port}}"
  host: "{{vars.host}}.{{vars.domain | default 'example.com'}}"
  timeout: "{{vars.seconds}}s"
  skip: "{{vars.skip}}"
  action: echo {{vars.message}}
`;
  const [check] = await load(text, {
    variableFiles: ["one.toml", "two.json"],
    variables: { host: "web", skip: "true", message: "it's $HOME" },
    others: {
      "one.toml": 'host = "x"\nseconds = 5\n[web]\nport = 1\n',
      "two.json": '{"web": {"port": 80}}',
    },
  });
  assertEquals(check, {
    name: "a",
    type: "port",
    fields: { port: 80, host: "web.example.com" },
    action: "echo 'it'\\''s $HOME'",
    actionTimeoutMs: 300_000,
    recheckMs: 10_000,
    timeoutMs: 5_000,
    skip: true,
  });
});

Deno.test("a text becomes a number only where its field takes no text", async () => {
  const variables = { x: "1.20" };
  assertEquals(await fieldsOf('{type: package, name: n, version: "{{vars.x}}"}', variables), {
    name: "n",
    version: "1.20",
  });
  assertEquals(await fieldsOf('{type: port, port: "{{vars.x}}"}', { x: "22" }), { port: 22 });
  assertEquals(await problems('a: {type: port, port: "{{vars.x}}"}', { variables }), [
    'check "a", field "port": must be a number, not a string',
  ]);
});

Deno.test("a file without expressions stays as it is, and braces have an escape", async () => {
  const fields = (command: string) => fieldsOf(JSON.stringify({ type: "command", command }));
  assertEquals(await fields("echo }} { $x"), { command: "echo }} { $x" });
  assertEquals(await fields(`docker ps --format '{{"{{"}}.Names}}'`), {
    command: "docker ps --format '{{.Names}}'",
  });
  assertEquals(await fields("{{'{{.Names}}'}}"), { command: "{{.Names}}" });
});

Deno.test("braces of other programs stay in commands and searched texts, and nowhere else", async () => {
  const warn = () => fail("a warning");
  const texts = ["{{.Id}}", "{{range .A}}{{json .}}{{end}}", "${{ a b }}", '{{"a": 1}}', "{{{"];
  for (const text of texts) {
    const [command, words, search] = await load(
      JSON.stringify({
        command: { type: "command", command: text, stdout: [text], action: text },
        words: { type: "command", command: ["echo", text] },
        search: { type: "file_exists", path: "/x", content: [text] },
      }),
      { warn },
    );
    assertEquals([command?.action, command?.templates], [text, undefined]);
    assertEquals(command?.fields, { command: text, stdout: [text] });
    assertEquals(words?.fields, { command: ["echo", text] });
    assertEquals(search?.fields, { path: "/x", content: [text] });
  }
  assertEquals(await fieldsOf('{type: file_contains, path: /x, check: "{{ .A }}"}'), {
    path: "/x",
    check: "{{ .A }}",
  });
  assertEquals(await problems('a: {type: file_exists, path: "/{{.Names}}"}'), [
    'check "a", field "path": has "{{.Names}}"; expected a name such as {{vars.x}} or ' +
    '{{tags.x | default "y"}}, or for two braces {{"{{"}}',
  ]);
});

Deno.test("in a template for nodes such braces are quoted text, which 0.1.0 reads too", async () => {
  const text = `a: {type: file_exists, path: /x, action: "ps '{{.Id}}' {{tags.app}}"}`;
  assertEquals((await load(text))[0]?.action, `ps '{{"{{"}}.Id}}' {{tags.app}}`);
  assertEquals((await filled(text))[0]?.action, "ps '{{.Id}}' shop");
});

Deno.test("braces that look like a mistyped variable get one warning", async () => {
  const meant = { "var.x": "vars.x", " port ": "vars.port", ".Vars.x": "vars.x", itme: "item" };
  for (const [typed, name] of Object.entries(meant)) {
    const warnings: string[] = [];
    const text = `"a{{item}}": {for: [1, 2], type: command, command: "echo {{${typed}}}"}`;
    const [check] = await load(text, { warn: (each) => warnings.push(formatProblem(each)) });
    assertEquals(check?.fields, { command: `echo {{${typed}}}` });
    assertEquals(warnings, [
      `line 1, column 52: check "a1", field "command": has "{{${typed}}}", which is no variable ` +
      `and stays as written; write {{${name}}} for a variable, or {{"{{"}} for the two braces`,
    ]);
  }
});

Deno.test("for makes a check of each item of a list", async () => {
  const text = `
"{{item}} answers": {for: "{{vars.ports}}", type: port, port: "{{item}}"}
"{{item.name}} is there":
  for: [{name: a, path: /a}, {name: b, path: /b}]
  type: file_exists
  path: "{{item.path}}"
  depends_on: "80 answers"
`;
  const checks = await load(text, { variables: { ports: "80, 443" } });
  assertEquals(checks.map(({ name, fields, dependsOn }) => [name, fields, dependsOn]), [
    ["80 answers", { port: 80 }, undefined],
    ["443 answers", { port: 443 }, undefined],
    ["a is there", { path: "/a" }, ["80 answers"]],
    ["b is there", { path: "/b" }, ["80 answers"]],
  ]);
});

Deno.test("what the client knows to be wrong is refused with its field", async () => {
  const file = (fields: string, name = "a") => `${name}: {type: file_exists, path: /x, ${fields}}`;
  const cases: readonly (readonly [string, string])[] = [
    [
      file("path: '{{vars.x}}'").replace("path: /x, ", ""),
      'check "a", field "path": has {{vars.x}}, which is not set; set it by -var or -vars, or ' +
      'write a default, {{vars.x | default "x"}}',
    ],
    [
      file("title: 'echo {{tag.x}}'"),
      'check "a", field "title": has the unknown name "tag.x"; the nearest is tags; expected one ' +
      "that begins with vars, item, node, tags, facts, env, secrets",
    ],
    [
      file("action: 'echo {{node.id}}'"),
      'check "a", field "action": has the unknown name "node.id"; expected one of ' +
      "node.name, node.address",
    ],
    [
      file("title: 'on {{node.name}}'"),
      'check "a", field "title": has {{node.name}}, which is resolved on each member; expected vars or ' +
      "item: such a reference is allowed only in the action and in the fields of the check's type",
    ],
    [
      file("skip: false", "'{{tags.x}}'"),
      'check "{{tags.x}}": has {{tags.x}} in its name, which must be the same on every node',
    ],
    [
      file("for: [1, 2]"),
      'check "a": has a "for" and one name for several items; put {{item}} into its name',
    ],
    [file("for: 5"), 'check "a", field "for": must be a list or an object, not a number'],
    [file("for: []"), "the file has no checks; expected at least one"],
    [
      file("action: 'echo {{item}}'"),
      'check "a", field "action": has {{item}}, but its check has no "for"',
    ],
  ];
  for (const [text, expected] of cases) assertEquals(await problems(text), [expected]);
});

Deno.test("a variable that no file uses is refused, and so are bad files of variables", async () => {
  const text = 'a: {type: file_exists, path: "{{vars.path | default vars.other}}"}';
  assertEquals((await load(text, { variables: { path: "/x", other: "/y" } })).length, 1);
  await assertRejects(
    () => load(text, { variables: { path: "/x", pth: "/y" } }),
    UsageError,
    "no check file uses vars.pth: leave out -var pth, or correct it",
  );
  const others = { "v.yaml": "[1]", "w.yaml": "a: 1\na: 2" };
  for (
    const [file, expected] of [["v.yaml", "is not an object"], ["w.yaml", "has a twice"]] as const
  ) {
    const error = await assertRejects(
      () => load(text, { variableFiles: [file], others }),
      CheckFileError,
    );
    const [problem] = error.problems;
    assertEquals([problem?.file, problem?.message.includes(expected)], [file, true]);
  }
});

const NODE: NodeValues = {
  node: new Map([["name", "web-1"], ["address", "10.0.0.1"]]),
  tags: new Map([["app", "shop"], ["port", "8080"], ["odd", "$(id)"]]),
  facts: new Map([["os", "debian"]]),
  env: new Map(),
};

/** The checks as a node runs them that got them from a client. */
async function filled(text: string, node: NodeValues = NODE): Promise<readonly Check[]> {
  const body = decodeBody(encodeBody({ type: "checks", checks: await load(text) }));
  return body.type === "checks" ? fillChecks(body.checks, node) : [];
}

Deno.test("a node fills in what only it knows", async () => {
  const [port, file] = await filled(`
port:
  type: port
  host: "{{node.address}}"
  port: "{{tags.port}}"
file:
  type: file_exists
  path: /srv/{{tags.app}}/{{facts.os}}/{{env.STAGE | default tags.stage | default "test"}}
  action: 'mkdir "/srv/{{tags.odd}}" {{"{{"}} {{node.name}}'
  only_if: {type: command, command: "id {{tags.odd}}"}
`);
  assertEquals(port?.fields, { host: "10.0.0.1", port: 8080 });
  assertEquals(file?.fields, { path: "/srv/shop/debian/test" });
  assertEquals(file?.action, 'mkdir "/srv/\\$(id)" {{ web-1');
  assertEquals(file?.onlyIf, {
    type: "check",
    check: { type: "command", fields: { command: "id '$(id)'" } },
  });
  assertEquals([port, file].map((check) => [check?.templates, check?.problem]), [
    [undefined, undefined],
    [undefined, undefined],
  ]);
});

Deno.test("a name without a value on a node, or with a bad one, is a problem there", async () => {
  const problemsOf = async (fields: string, node?: NodeValues) =>
    (await filled(`a: {${fields}}`, node)).map(({ problem }) => problem);
  assertEquals(await problemsOf('type: file_exists, path: "/{{tags.zone}}"'), [
    "field path has {{tags.zone}}, but this node has no tag zone; give it one with -tags of its " +
    'daemon; or write a default, {{tags.zone | default "x"}}',
  ]);
  assertEquals(await problemsOf('type: port, port: "{{tags.app}}"'), [
    "field port must be a number, not a string",
  ]);
  assertEquals(await problemsOf('type: file_exists, path: /x, action: "{{facts.os}}"', {}), [
    "field action has {{facts.os}}, which only the daemon of a node knows; or write a default, " +
    '{{facts.os | default "x"}}',
  ]);
});

Deno.test("what a batch can make of the values of a node is bounded", () => {
  const env = new Map([["X", "x".repeat(100_000)]]);
  const problemOf = (path: string) => {
    const check = { name: "a", type: "file_exists", fields: { path }, actionTimeoutMs: 1 };
    return fillChecks([{ ...check, templates: ["path"] }], { env })[0]?.problem;
  };
  assertEquals(
    problemOf("{{env.X}}".repeat(100)),
    'field path has "env.X": the values in this batch are over 4194304 characters long',
  );
  assertEquals(
    problemOf("{{1}}".repeat(20_001)),
    "field path is one of over 20000 expressions in this batch",
  );
});

Deno.test("a number beside a value of the member becomes a string if its field needs one", async () => {
  const checks = await load(
    `a:
  type: command
  command: [echo, "{{node.name}}", "{{vars.port}}", "{{vars.version}}"]
  environment: { NAME: "{{node.name}}", DEBUG: "{{vars.debug}}" }`,
    {
      variableFiles: ["v.yaml"],
      others: { "v.yaml": "{ port: 80, version: 3.10, debug: false }" },
    },
  );
  const [check] = fillChecks(checks, { node: new Map([["name", "web-1"]]) });
  assertEquals(check?.fields.command, ["echo", "web-1", "80", "3.10"]);
  assertEquals(check?.fields.environment, { NAME: "web-1", DEBUG: "false" });
  assertEquals(
    await problems('a: { type: command, command: [echo, "{{node.name}}", 80] }'),
    await problems("a: { type: command, command: [echo, web-1, 80] }"),
  );
});
