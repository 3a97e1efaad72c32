import { assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { CheckFileError, HostError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { loadChecks } from "../files/load.ts";
import { formatProblem } from "../parse.ts";
import { unpackTemplate } from "./packed.ts";
import { renderFile } from "./render.ts";

const CHECK = "conf: { type: file_equals, path: /etc/a, template: a.conf }";
const member = (name, tags = {}) => ({
  name,
  address: `${name}.test`,
  tags: new Map(Object.entries(tags)),
});
const MEMBERS = [member("web-2", { role: "web" }), member("web-1", { role: "web" }), member("db")];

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
    renderFile({ template, values: { node: new Map([["name", name]]), tags }, members }).join("");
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
    "has {{ node.name }}, which is written as it stands; to fill it in, use template",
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
