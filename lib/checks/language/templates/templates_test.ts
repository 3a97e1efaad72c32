import { assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { CheckFileError, HostError } from "../../../base/errors.ts";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { withoutFileContent } from "../../../model/reason_patterns.ts";
import { hidePrivateSpan } from "../../../model/private_span.ts";
import { loadChecks } from "../files/load.ts";
import { formatProblem } from "../problems.ts";
import { unpackTemplate } from "../../templates/packed.ts";
import { renderFile } from "../../templates/render.ts";

const CHECK = "conf: { type: file_equals, path: /etc/a, template: a.conf }";
const member = (name, tags = {}) => ({
  name,
  address: `${name}.test`,
  tags: new Map(Object.entries(tags)),
});
const MEMBERS = [member("web-2", { role: "web" }), member("web-1", { role: "web" }), member("db")];
const FACTS = new Map([["memory", "24G"], ["cores", "16"]]);

function load(files, options = {}) {
  const access = {
    read: (path) => Promise.resolve(encodeUtf8(files[path])),
    list: () => Promise.resolve(undefined),
  };
  const variableFiles = "v.yaml" in files ? ["v.yaml"] : [];
  return loadChecks({ paths: ["c.yaml"], variableFiles, ...options }, access);
}

async function filler(text, variables = "{}") {
  const [check] = await load({ "c.yaml": CHECK, "a.conf": text, "v.yaml": variables });
  const template = unpackTemplate(check.fields.content);
  return ({ name, tags } = MEMBERS[1], members = MEMBERS) =>
    renderFile({
      template,
      values: { node: new Map([["name", name]]), tags, facts: FACTS },
      members,
    }).join("");
}

async function problemOf(files) {
  const { problems } = await assertRejects(() => load(files), CheckFileError);
  return `${problems[0].file ?? ""} ${formatProblem(problems[0])}`;
}

Deno.test("a template has the names and the default of check files, loops and conditions", async () => {
  const fill = await filler(
    '{{node.name}} {{tags.zone | default "a"}}{{range vars.ports}} {{.}}{{end}} {{vars.php}}' +
      '{{if matches "role=web"}} web{{end}} {{vars.braces}}',
    'ports: [80, 443]\nphp: 8.10\nbraces: "{{node.name}}"',
  );
  assertEquals(fill(), "web-1 a 80 443 8.10 web {{node.name}}");
});

Deno.test("the values of a member win over those of a target, and these over defaults", async () => {
  const fill = await filler(
    "{{vars.size}}",
    "member web-2: { size: 3 }\ntarget role=web: { size: 2 }\nsize: 1",
  );
  assertEquals(MEMBERS.map((each) => fill(each)), ["3", "2", "1"]);
});

Deno.test("a template takes along only the variables that it names", async () => {
  const files = { "c.yaml": CHECK, "a.conf": "{{vars.a}}", "v.yaml": "a: 1\nb: 2" };
  const [{ fields }] = await load(files);
  assertEquals(unpackTemplate(fields.content).variables, [{ target: {}, values: { a: 1 } }]);
});

Deno.test("members are listed by name; an empty list and a control character are errors", async () => {
  const fill = await filler('{{range members "role=web"}}{{.name}}={{.address}} {{end}}');
  assertEquals(fill(), "web-1=web-1.test web-2=web-2.test ");
  assertThrows(() => fill(MEMBERS[2], [MEMBERS[2]]), HostError, "line 1: no member is in");
  const odd = member("web-3", { role: "web", note: "a\nb" });
  assertThrows(() => fill(odd, [odd]), HostError, "control character");
  assertEquals((await filler('{{range membersOrNone "role=x"}}x{{end}}'))(), "");
});

Deno.test("a mistake in a template is found when it is read, with its line", async () => {
  const mistakes = {
    "a\n{{vars.none}}": /a.conf line 2.*vars.none.*not set/,
    "a\n\n{{if tags.x}}": /a.conf line 3/,
    "{{if tags.x}}\n{{else}}{{nothing}}{{end}}": /a.conf line 2.*nothing/,
    "{{range members}}\n{{.adress}}{{end}}": /a.conf line 2.*adress/,
    "{{now}}": /a.conf line 1.*now/,
    "{{secrets.key | upper}}": /a.conf line 1.*gets a secret/,
    '{{repeat 2000000 "a"}}': /a.conf line 1/,
  };
  for (const [text, expected] of Object.entries(mistakes)) {
    assertMatch(await problemOf({ "c.yaml": CHECK, "a.conf": text }), expected);
  }
});

Deno.test("a source with a known name in braces gets a warning", async () => {
  const warnings = [];
  const warn = ({ message }) => warnings.push(message);
  for (const text of ["{{ .Values.x }}", "a {{ node.name }}"]) {
    await load({ "c.yaml": CHECK.replace("template", "source"), "a.conf": text }, { warn });
  }
  assertEquals(warnings, [
    "has {{ node.name }}, which is copied to the file unchanged; to substitute it, use template; " +
    'to keep it as text, use template, and write its "{{" as {{"{{"}}',
  ]);
});

Deno.test("depends_on takes patterns, and an exact name wins", async () => {
  const fileOf = (pattern) => ({
    "c.yaml": JSON.stringify(Object.fromEntries(
      ["package a", "package b", "what?", "whats", "package last"].map((name) => [
        name,
        { type: "file_exists", path: "/", ...(name === "package last" && { depends_on: pattern }) },
      ]),
    )),
  });
  assertEquals((await load(fileOf("package *"))).at(-1).dependsOn, ["package a", "package b"]);
  assertEquals((await load(fileOf("what?"))).at(-1).dependsOn, ["what?"]);
  assertMatch(await problemOf(fileOf("user *")), /the pattern "user \*", which matches no other/);
});

/** What web-1 makes of a template whose values the trial run does not know. */
async function fillLate(text, values = "{}") {
  return (await filler(text, `target role=web: ${values}`))();
}

Deno.test("memory counts as bytes, and 0.50 as a number; both keep their spelling", async () => {
  const values = "{ r: 0.50, php: 8.10, zero: 0.0, mode: 0644, all: [8.10], n: '80' }";
  const expected = {
    "{{facts.memory}} {{div facts.memory 1073741824}}": "24G 24",
    "{{mulf facts.memory 0.25 | int}} {{toJson facts.memory}}": '6442450944 "24G"',
    '{{trimSuffix "G" facts.memory}} {{eq facts.memory "24G"}}': "24 true",
    '{{gt facts.memory "8G"}} {{gt facts.cores 4}} {{eq vars.n 80}}': "true true true",
    "{{vars.r}} {{lt vars.r 0.9}} {{lt vars.r 1}} {{mulf vars.r 3}}": "0.50 true true 1.5",
    "{{toJson (list vars.r vars.mode vars.all)}}": '[0.50,"0644",[8.10]]',
    '{{eq vars.php "8.10"}} {{eq vars.php "8.1"}} {{replace "." "" vars.php}}': "true false 810",
    '{{has "8.10" vars.all}} {{len vars.php}} {{without vars.all "8.10"}}': "true 4 []",
    '{{printf "%s" vars.r}} {{printf "%.1f" vars.r}} {{if vars.zero}}x{{end}}': "0.50 0.5 ",
    '{{max 1 (mulf 3 0.75)}} {{int "1.5"}} {{atoi "08"}} {{round "1.26" 1}}': "2 1 8 1.3",
  };
  for (const [text, result] of Object.entries(expected)) {
    assertEquals(await fillLate(text, values), result, text);
  }
});

Deno.test("a function never takes 0 for a value, and only admin reads which one it got", async () => {
  const calls = [
    ...["int", "int64", "float64", "atoi", "toDecimal", "add1", "add1f", "ceil", "floor"],
    ...["add", "sub", "mul", "div", "mod", "max", "min"].map((name) => `${name} 2`),
    ...["addf", "subf", "mulf", "divf", "maxf", "minf"].map((name) => `${name} 2`),
    ...["slice (list 1)", 'printf "%d"', "mustFromJson", "b64dec", "fail", "semver"],
  ].map((call) => `{{${call} vars.v}}`);
  const others = ["{{mul vars.part 8}}", "{{add vars.id 1}}", "{{add vars.list 1}}"];
  for (const text of [...calls, ...others, '{{members (print "a=" vars.v)}}']) {
    const values = "{ v: 4Gplum!, part: 0.25, id: '08', list: [] }";
    const { message, facts } = await assertRejects(
      () => fillLate(text, values),
      HostError,
      "",
      text,
    );
    assertMatch(withoutFileContent(message), /^template a.conf, line 1: [a-z ]*\(hidden\)[^!]*$/);
    assertEquals(
      hidePrivateSpan({ reason: message, ...facts }).reason,
      withoutFileContent(message),
    );
  }
  const { message, facts } = await assertRejects(() => fillLate("{{tags.zone}}"), HostError);
  assertEquals([withoutFileContent(message), facts], [message, {}]);
});

Deno.test("the text false switches nothing on", async () => {
  const text = "{{if vars.a}}1{{end}}{{with vars.b}}2{{end}}{{if not vars.a}}3{{end}}" +
    "{{if or vars.a vars.b}}4{{end}}{{if and true vars.a}}5{{end}}{{if any vars.a}}6{{end}}";
  assertEquals(await fillLate(`${text} {{vars.a}}`, "{ a: 'false', b: 'False' }"), "3 false");
});

Deno.test("a mistake in a template or a file of values gets its place and the right form", async () => {
  const mistakes = [
    ["a\n{% if tls %}", "{}", /^a.conf line 2.*Jinja.*\{\{if vars.x\}\}/],
    ["{%- for a in b -%}", "{}", /^a.conf line 1.*\{\{range/],
    ["\n{{if not vars.a}}{{end}}", "a: off", /^a.conf line 2.*"off" as true/],
    ["{{if vars.a}}{{end}}", "member x: { a: '0' }", /"0" of vars.a as true/],
    ['{{if matches "role==web"}}{{end}}', "{}", /^a.conf line 1.*write =,/],
    ["", "a: 1\nmembers n0: { a: 2 }", /^v.yaml line 2.*write "member n0"/],
    ["", "Target role=web: { a: 2 }", /write "target role=web"/],
    ["", "role=web: { a: 2 }", /write "target role=web"/],
    ["", "target role==web: { a: 2 }", /write =,/],
    ["", "member n0: [a: 2]", /expected variables by name/],
    ["", "member n0:\na: 2", /indent/],
    ["", "member n0 n1: { a: 2 }", /write "member n0,n1"/],
    ["", "target a=b: { member n0: { a: 2 } }", /section in a section/],
    ["", "a:\n  - x{{ secrets.db }}", /^v.yaml line 2.*\{\{secrets.db\}\} in a value/],
    ['${#a} %{x} {{"{%"}} if %}', "members: { a: 1 }\nmember a, b: { c: no }", /^$/],
  ];
  for (const [text, values, expected] of mistakes) {
    const warnings = [];
    const warn = (each) => warnings.push(`${each.file} ${formatProblem(each)}`);
    await load({ "c.yaml": CHECK, "a.conf": text, "v.yaml": values }, { warn });
    assertMatch(warnings.join("\n"), expected);
  }
  assertMatch(await problemOf({ "c.yaml": CHECK, "a.conf": "{{ port }}" }), /written vars.port/);
});

const COLLECTIONS = "list: [a, b]\nmap: { a: b }\nnested: [[a]]\nnone: []\nport: [80]\ntext: a\n" +
  "mixed: a\ntarget role=web: { mixed: [a], sites: [{ name: a, ports: [1, 2] }] }";

Deno.test("a list or a map in Go's notation gets a warning, and no other use of it does", async () => {
  const rows = {
    list: [
      "{{vars.list}}",
      "{{vars.list | quote}}",
      '{{printf "a=%s" vars.list}}',
      '{{join "," vars.nested}}',
      '{{vars.missing | default (list "a")}}',
      "{{vars.none | json}} ",
      "{{vars.port | json}}",
      "{{vars.mixed}}",
      "{{vars.mixed | json}}",
      "{{range vars.sites}}{{.name}} {{.ports}}{{end}}",
      '{{members "role=web"}}',
      '{{splitList "," tags.zones}}',
    ],
    map: [
      "{{vars.map}}",
      '{{join "," vars.map}}',
      '{{join "," members}}',
      "{{range members}}{{.}}{{end}}",
      "{{range members}}{{.tags}}{{end}}",
    ],
    "": [
      '{{toJson vars.list}} {{toPrettyJson vars.map}} {{join "," vars.list}} {{len vars.list}}',
      "{{vars.list | toString | sha256sum}} {{$all := vars.list}}{{range $all}}{{. | json}}{{end}}",
      '{{if kindIs "slice" vars.mixed}}{{join "," vars.mixed}}{{else}}{{vars.mixed}}{{end}}',
      '{{range vars.sites}}{{.name}} {{join " " .ports}}{{end}}',
      '{{range members}}{{.tags.zone}} {{index .tags "a"}}{{range .tags}}{{.}}{{end}}{{end}}',
      '{{splitList "," tags.zones | join " "}} {{splitList "," tags.zones | first}}',
    ],
  };
  for (const [kind, texts] of Object.entries(rows)) {
    for (const text of texts) {
      const warnings = [];
      const warn = ({ message }) =>
        warnings.push(/writes a (\w+).*toJson, join/.exec(message)?.[1]);
      await load({ "c.yaml": CHECK, "a.conf": text, "v.yaml": COLLECTIONS }, { warn });
      assertEquals(warnings.join(""), kind, text);
    }
  }
});

Deno.test("json, url and envfile refuse a list or a map", async () => {
  for (const filter of ["json", "url", "envfile"]) {
    for (const kind of ["list", "map"]) {
      const text = `{{vars.${kind} | ${filter}}}`;
      assertMatch(
        await problemOf({ "c.yaml": CHECK, "a.conf": text, "v.yaml": COLLECTIONS }),
        new RegExp(`${filter} needs a string, not a ${kind}; write toJson, join`),
      );
    }
  }
  const fill = await filler("{{vars.mixed | json}}", COLLECTIONS);
  assertEquals(fill(MEMBERS[2]), "a");
  assertThrows(() => fill(), HostError, "json needs a string, not a list");
});
