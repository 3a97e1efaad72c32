import { assertEquals, assertRejects } from "@std/assert";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { formatProblem } from "../problems.ts";
import { loadChecks, type LoadOptions, loadWritten } from "./load.ts";

/** The files of a disk in memory, by path. */
type Disk = Readonly<Record<string, string>>;

function load(disk: Disk, options: Partial<LoadOptions> = {}) {
  return loadChecks(
    { paths: Object.keys(disk).slice(0, 1), ...options },
    {
      read: (path) => {
        const text = disk[path];
        if (text === undefined) return Promise.reject(new UsageError(`${path} does not exist`));
        return Promise.resolve(new TextEncoder().encode(text));
      },
      list: (path) => {
        const inside = path === "." ? "" : `${path}/`;
        const names = Object.keys(disk).filter((each) => each.startsWith(inside))
          .map((each) => each.slice(inside.length).split("/")[0] ?? "");
        return Promise.resolve(
          names.length > 0 && !(path in disk) ? [...new Set(names)] : undefined,
        );
      },
    },
  );
}

async function problems(disk: Disk, options?: Partial<LoadOptions>): Promise<string[]> {
  const error = await assertRejects(() => load(disk, options), CheckFileError);
  return error.problems.map((each) => [each.file, formatProblem(each)].filter(Boolean).join(" "));
}

const JSON_FILE = `{
  "hosts": {"type": "file_exists", "path": "/etc/hosts", "action": "true", "detach": true},
  "shell": {"type": "process_running", "check": "sh", "scope": "host"}
}`;

Deno.test("JSON, JSON with comments, YAML and TOML say the same", async () => {
  const expected = await load({ "a.json": JSON_FILE });
  assertEquals(expected.map(({ name }) => name), ["hosts", "shell"]);
  const jsonc = JSON_FILE.replace('"shell"', '// a comment\n "shell"').replace("}\n}", "},\n}");
  const yaml = `# a comment
hosts: &hosts
  type: file_exists
  path: /etc/hosts
  action: "true"
  detach: true
shell: {type: process_running, check: sh, scope: host}
`;
  const toml = `hosts = {type = "file_exists", path = "/etc/hosts", action = "true", detach = true}
[shell] # a comment
type = "process_running"
check = 'sh'
scope = "host"
`;
  for (const disk of [{ "a.jsonc": jsonc }, { "a.yaml": yaml }, { "a.toml": toml }]) {
    assertEquals(await load(disk), expected, Object.keys(disk)[0]);
  }
  // Without an extension the content tells, unless -format does.
  for (const text of [JSON_FILE, yaml, toml]) assertEquals(await load({ "-": text }), expected);
  assertEquals(await load({ "a.json": jsonc }, { format: "jsonc" }), expected);
});

Deno.test("an error has its line and column in every format", async () => {
  const misspelt = 'check "web", field "pth": is unknown for type file_exists';
  const cases: readonly (readonly [string, string, string])[] = [
    [
      "a.jsonc",
      '{ // web\n "web": {"type": "file_exists", "path": "/", "pth": 1}}',
      "line 2, column 53",
    ],
    ["a.yaml", "web:\n  type: file_exists\n  path: /\n  pth: 1\n", "line 4, column 8"],
    ["a.toml", '[web]\ntype = "file_exists"\npath = "/"\npth = 1\n', "line 4, column 7"],
  ];
  for (const [path, text, where] of cases) {
    const [problem = ""] = await problems({ [path]: text });
    assertEquals(problem.split("; ")[0], `${where}: ${misspelt}`);
  }
});

Deno.test("what a parser refuses is named in one line with its place", async () => {
  const cases: readonly (readonly [string, string, string])[] = [
    [
      "a.json",
      "{} // x",
      "line 1, column 4: the file is not JSON: comments are not allowed in JSON; name the file .jsonc to allow them",
    ],
    [
      "a.yaml",
      "",
      'line 1, column 1: the file is empty; expected checks by their names, or "schedules" in a fleet file',
    ],
    ["a.yaml", "a:\n  - b\n c: d\n", "line 3, column 2: the file is not YAML: "],
    ["a.yaml", "a: *b\n", "line 1, column 4: the file has no anchor &b before this alias"],
    [
      "a.yaml",
      "a: !!js/function x\n",
      "line 1, column 4: the file has the tag !!js/function, which",
    ],
    [
      "a.yaml",
      "a: 1\n---\nb: 2\n",
      "line 3, column 1: the file has several YAML documents; expected one",
    ],
    [
      "a.yaml",
      "a: {type: file_exists, path: /}\na: 1\n",
      'line 2, column 1: check "a": appears twice, first on line 1; rename one',
    ],
    [
      "a.yaml",
      "[".repeat(100_000),
      "line 1, column 66: the file is nested over 64 levels deep",
    ],
    ["a.toml", "", "line 1, column 1: the file has no checks; expected at least one"],
    ["a.toml", "a = 0644\n", "line 1, column "],
    ["a.toml", "[a]\nb = 1\nb = 2\n", "line 3, column "],
  ];
  for (const [path, text, expected] of cases) {
    const [problem = ""] = await problems({ [path]: text });
    assertEquals(problem.slice(0, expected.length), expected);
  }
});

Deno.test("aliases and merge keys of YAML are expanded, a bomb is refused", async () => {
  const text = `
base: &base {type: file_exists, path: /etc, recheck: 0s, action: "true"}
other:
  path: /srv
  <<: *base
`;
  const [base, other] = await load({ "a.yaml": text });
  assertEquals({ ...other }, { ...base, name: "other", fields: { path: "/srv" } });
  const levels = Array.from(
    { length: 9 },
    (_, level) => `a${level + 1}: &a${level + 1} [${Array(10).fill(`*a${level}`).join(", ")}]`,
  );
  const bomb = ["a0: &a0 x", ...levels].join("\n");
  const [problem] = await problems({ "a.yaml": bomb });
  assertEquals(
    problem,
    "the file has 1234567901 values with its aliases expanded; maximum 100000",
  );
});

Deno.test("a mode of a file keeps its leading zero in YAML", async () => {
  const [problem] = await problems({ "a.yaml": "a: {type: 0644}" });
  assertEquals(
    problem?.split("; ")[0],
    'line 1, column 11: check "a", field "type": is unknown: "0644"',
  );
});

const check = (path: string) => `{type: file_exists, path: ${path}}`;

Deno.test("directories and includes are loaded as one file, each once", async () => {
  const disk = {
    "site/main.yaml": `include: [../base/*.yaml, extra.toml]\nmain: ${check("/m")}`,
    "site/extra.toml": 'include = "main.yaml"\n[extra]\ntype = "file_exists"\npath = "/e"\n',
    "site/notes.txt": "not a check file",
    "base/b.yaml": `b: ${check("/b")}`,
    "base/a.yaml": `a: ${check("/a")}`,
    "base/.hidden.yaml": "x",
  };
  const names = async (...paths: string[]) => (await load(disk, { paths })).map(({ name }) => name);
  assertEquals(await names("site/main.yaml"), ["a", "b", "extra", "main"]);
  assertEquals(await names("base"), ["a", "b"]);
  assertEquals(await names("base/b.yaml", "site"), ["b", "a", "main", "extra"]);
});

Deno.test("of several files every error is listed with its file", async () => {
  const disk = {
    "a.yaml": `include: [b.yaml, none/*.yaml, 5]\nweb: ${check("/")}`,
    "b.yaml": `\nweb: ${check("etc")}`,
    "c.yaml": "]",
  };
  const found = await problems(disk, { paths: ["a.yaml", "c.yaml"] });
  assertEquals(found.map((each) => each.slice(0, 76)), [
    'a.yaml line 1, column 19: field "include": no file matches none/*.yaml',
    'a.yaml line 1, column 32: field "include": must be a path, or a list of path',
    'a.yaml line 2, column 1: check "web": appears twice, first on line 2 of b.ya',
    'b.yaml line 2, column 32: check "web", field "path": is a relative path, and',
    "c.yaml line 1, column 1: the file is not YAML: end of the stream or a docume",
  ]);
  await assertRejects(() => load(disk, { paths: ["d.yaml"] }), UsageError, "d.yaml does not exist");
  assertEquals(await problems({ "a.yaml": "include: a.yaml" }), [
    "the file includes itself, and has no checks; include a file that has checks",
  ]);
});

Deno.test("a check depends on those of other files, and an error names its own file", async () => {
  const depending = (name: string) => check("/").replace("}", `, depends_on: ${name}}`);
  const disk = (name: string) => ({
    "a.yaml": `web: ${depending(name)}`,
    "b.yaml": `data: ${check("/")}`,
  });
  const [web] = await load(disk("data"), { paths: ["a.yaml", "b.yaml"] });
  assertEquals(web?.dependsOn, ["data"]);
  const [problem] = await problems(disk("date"), { paths: ["a.yaml", "b.yaml"] });
  assertEquals(
    problem?.replace(/column \d+/, "column N"),
    'a.yaml line 1, column N: check "web", field "depends_on": names "date", but no check has that name; the nearest is "data"',
  );
});

Deno.test("the name of the JSON Schema is not among the written checks", async () => {
  const text = JSON_FILE.replace("{", '{"$schema": "checks.schema.json",');
  const written = await loadWritten(
    { paths: ["a.json"] },
    {
      read: () => Promise.resolve(new TextEncoder().encode(text)),
      list: () => Promise.resolve(undefined),
    },
  );
  assertEquals(written.map(({ name }) => name), ["hosts", "shell"]);
});
