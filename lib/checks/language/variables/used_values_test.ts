import { assertEquals } from "@std/assert";
import { loadChecks } from "../files/load.ts";

const file = (path, fields) => ({ type: "file_equals", path, ...fields });

/** The shown value of each variable that `role.json` uses. */
async function listShown(files, variables) {
  const read = (path) => {
    const content = files[path.split("/").at(-1)];
    const text = typeof content === "string" ? content : JSON.stringify(content);
    return Promise.resolve(new TextEncoder().encode(text));
  };
  const given = [];
  await loadChecks(
    {
      paths: ["role.json"],
      inlineVariables: [JSON.stringify(variables)],
      onVariables: (each) => given.push(each),
    },
    { read, list: () => Promise.resolve(undefined) },
  );
  return Object.fromEntries(given[0].listValues().map(({ name, shown }) => [name, shown]));
}

Deno.test("no value is shown that reaches a check with secret, in any way", async () => {
  const names = ["tag", "direct", "templated", "looped", "passed", "derived"];
  const shown = await listShown({
    "role.json": {
      defaults: { inner: "x{{vars.derived}}" },
      include: { file: "key.json", with: { key: "{{vars.passed}}" } },
      plain: file("/plain", { content: "{{vars.tag}} {{vars.direct}}" }),
      direct: file("/direct", { content: "{{vars.direct}} {{vars.inner}}", secret: true }),
      template: file("/template", { template: "text", secret: true }),
      "{{item}}": file("/loop", { for: "{{vars.looped}}", content: "{{item}}", secret: true }),
    },
    "key.json": { key: file("/key", { content: "{{vars.key}}", secret: true }) },
    text: "{{vars.templated}}",
  }, Object.fromEntries(names.map((name) => [name, "a"])));
  assertEquals(names.filter((name) => !(name in shown)), []);
  assertEquals(Object.keys(shown).filter((name) => shown[name] !== undefined), ["tag"]);
});

Deno.test("no value is shown that looks like a password, is long, or differs by member", async () => {
  const hidden = {
    api_token: "a",
    url: "pg://u:pw@db/",
    long: "a".repeat(201),
    port: 1,
    map: { a: 1 },
  };
  const content = "{{vars.api_token}} {{vars.url}} {{vars.long}} {{vars.port}} {{vars.map.a}}";
  const shown = await listShown(
    { "role.json": { conf: file("/conf", { content }) } },
    { ...hidden, unused: 1, "member web-1": { port: 2 } },
  );
  assertEquals(shown, Object.fromEntries(Object.keys(hidden).map((name) => [name, undefined])));
});
