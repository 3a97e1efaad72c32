/** The check types `json`, `yaml`, `toml` and `matching`. */
import { assertEquals } from "@std/assert";
import { assertOutcomes, assertRefused } from "../../../../tests/support/samples/check_cases.ts";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";

Deno.test("bad values of their fields are refused", () => {
  const noMatcher = 'a matcher needs exactly one name, such as {"not": 5}; this has 0 of them';
  for (const name of ["json", "yaml", "toml"]) {
    assertRefused([
      [
        name,
        "path",
        "etc/x",
        "is a relative path, and nodes have different working directories; " +
        "expected an absolute path, which starts with /",
      ],
      [name, "values", {}, "must not be empty"],
      [name, "values", ["a"], "must be an object, not an array"],
      [name, "values", { a: {} }, noMatcher],
      [
        name,
        "values",
        { server: { port: 1 } },
        'there is no matcher "port"; for a nested key, write its whole path, such as server.port',
      ],
      [name, "values", { "": 1 }, "must not be empty"],
      [
        name,
        "values",
        { ["a".repeat(1_001)]: 1 },
        "a path has 1001 characters; expected 1 to 1000",
      ],
      [name, "absent", true, "must be a string, not a boolean"],
      [name, "absent", [], "must not be an empty list"],
    ]);
  }
  assertRefused([
    [
      "matching",
      "content",
      null,
      "must be a string, a number, true, false, a list or an object, not null",
    ],
    ["matching", "matches", {}, noMatcher],
  ]);
});

const JSON_TEXT = `\ufeff{"server": {"port": 8080, "tls": null}, "a.b": "x",
  "users": [{"name": "ann", "id": 1}, {"name": "eve", "id": 2}]}`;
const YAML_TEXT = `# comment
base: &base {port: 8080}
server: {<<: *base, tls: null, mode: 0644, since: 2024-01-31}
a.b: x
users:
- {name: ann, id: 1}
- name: eve
  id: 2
`;
const TOML_TEXT = `"a.b" = "x"
[server]
port = 8_080
since = 2024-01-31T00:00:00Z
[[users]]
name = "ann"
id = 1
[[users]]
name = "eve"
id = 2
`;

Deno.test("values are found by the same paths in every format", async () => {
  const host = new FakeHost();
  host.files.set("/json", JSON_TEXT).set("/yaml", YAML_TEXT).set("/toml", TOML_TEXT);
  for (const name of ["json", "yaml", "toml"]) {
    const path = `/${name}`;
    await assertOutcomes(name, {
      host,
      cases: [
        [{ path, values: { "server.port": 8080, "a\\.b": "x", "users.#": { ge: 2 } } }, "pass"],
        [{ path, values: { 'users.#(name=="eve").id': 2, "users.#.name": ["eve"] } }, "pass"],
        [
          { path, values: { "server.port": { lt: 1024 } }, absent: ["users.2", "tls"] },
          `${path}: server.port is 8080, expected a number less than 1024`,
        ],
        [
          { path, values: { "server.host": { not: "x" } } },
          `${path}: server.host is missing, expected anything but "x"`,
        ],
        [{ path, absent: "server.port" }, `${path}: server.port is 8080, expected no value`],
        [
          { path, values: { "a\\.b": "y", "server.port": 1 }, secret: true },
          `${path}: a\\.b is not as expected; server.port is not as expected`,
        ],
        [
          { path, values: { "a\\.b": { gt: 1 } }, secret: true },
          `error: ${path}: a\\.b cannot be compared`,
        ],
        [{ path: "/nope", absent: "a" }, "/nope does not exist"],
      ],
    });
  }
  await assertOutcomes("yaml", {
    host,
    cases: [[
      { path: "/yaml", values: { "server.mode": "0644", "server.since": "2024-01-31" } },
      "pass",
    ]],
  });
  assertEquals(host.openFiles, 0);
});

Deno.test("a file that cannot be read as its format is an error, with the place", async () => {
  const host = new FakeHost();
  host.readBytes = 1_000_000;
  const bomb = Array.from(
    { length: 9 },
    (_, level) => `a${level + 1}: &a${level + 1} [${Array(10).fill(`*a${level}`).join(", ")}]`,
  );
  host.files.set("/json", '{\n"a": }').set("/yaml", "a: 1\n b: 2").set("/toml", "a = 1\nb = x")
    .set("/empty", "").set("/large", " ".repeat(2 ** 20 + 1)).set("/passwd", "root:x:0:0\nx:y")
    .set("/bomb", ["a0: &a0 [x]", ...bomb].join("\n"));
  const absent = "x";
  await assertOutcomes("json", {
    host,
    cases: [
      [{ path: "/json", absent }, "error: /json:2:6: the file is not JSON: expected a value"],
      [{ path: "/empty", absent }, "error: /empty: the file is empty; expected JSON"],
      [{ path: "/large", absent }, "error: /large is larger than 1048576 bytes"],
    ],
  });
  await assertOutcomes("yaml", {
    host,
    cases: [
      [
        { path: "/yaml", absent },
        "error: /yaml:2:3: the file is not YAML: bad indentation of a mapping entry",
      ],
      [{ path: "/empty", absent }, "pass"],
      [{ path: "/large", absent }, "error: /large is larger than 262144 bytes"],
      [
        { path: "/passwd", absent },
        "error: /passwd contains only one string; expected names with values, or a list",
      ],
      [
        { path: "/bomb", absent },
        "error: /bomb: the file has 2345679012 values with its aliases expanded; maximum 100000",
      ],
    ],
  });
  await assertOutcomes("toml", {
    host,
    cases: [
      [{ path: "/toml", absent }, "error: /toml:2:5: the file is not TOML: unexpected character"],
      [{ path: "/empty", absent }, "pass"],
    ],
  });
});

Deno.test("matching compares what the check file says", () =>
  assertOutcomes("matching", {
    cases: [
      [{ content: 3, matches: { gt: 2 } }, "pass"],
      [{ content: { a: [1] }, matches: { "have-key": "a" } }, "pass"],
      [
        { content: ["a", "b"], matches: { "consist-of": ["b"] } },
        'the check: content is ["a","b"], expected a list of just "b"',
      ],
      [{ content: "many", matches: { gt: 2 } }, 'error: cannot compare "many" with a number'],
    ],
  }));

Deno.test("the error of a YAML file quotes no value that looks like an alias", async () => {
  const host = new FakeHost();
  host.files.set("/yaml", "password: *hunter2\n");
  const reason = "error: /yaml:1:11: the file has no anchor before this alias";
  await assertOutcomes("yaml", { host, cases: [[{ path: "/yaml", absent: ["a"] }, reason]] });
});
