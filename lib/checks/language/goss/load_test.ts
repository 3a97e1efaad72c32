import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import type { Check } from "../../../model/check.ts";
import { yamlOf } from "../files/extend.ts";
import { loadChecks, loadWritten } from "../files/load.ts";
import type { Translator } from "../files/translator.ts";
import type { FileAccess } from "../files/paths.ts";
import { formatProblem } from "../problems.ts";
import { CheckFileError, UsageError } from "../../../base/errors.ts";
import { loadGossFile } from "./load.ts";
import { isGossFile } from "./recognize.ts";

/**
 * Loads the first file of a disk in memory, and asserts that its checks are the same after they were
 * converted to a check file.
 */
async function load(disk: Readonly<Record<string, string>>, more = {}): Promise<Check[]> {
  const paths = Object.keys(disk).slice(0, 1);
  const goss: Translator = {
    recognizes: isGossFile,
    load: (file, { access }) =>
      loadGossFile(file, { access, vars: { user: "eve" }, env: {}, ...more }),
  };
  const access: FileAccess = {
    read: (path) => {
      const text = disk[path];
      if (text === undefined) return Promise.reject(new UsageError(`${path} does not exist`));
      return Promise.resolve(new TextEncoder().encode(text));
    },
    list: (path) => {
      const inside = Object.keys(disk).filter((each) => each.startsWith(`${path}/`));
      const names = inside.map((each) => each.slice(path.length + 1).split("/")[0] ?? "");
      return Promise.resolve(names.length > 0 ? [...new Set(names)] : undefined);
    },
  };
  const checks = await loadChecks({ paths, goss }, access);
  const converted = await yamlOf(await loadWritten({ paths, goss }, access));
  const read = () => Promise.resolve(new TextEncoder().encode(converted));
  // Check files have no field for these two.
  const plain = (all: Check[]) =>
    JSON.stringify(all, (key, value) => /^(meta|passesOtherwise)$/.test(key) ? undefined : value);
  assertEquals(plain(await loadChecks({ paths: ["-"] }, { ...access, read })), plain(checks));
  return checks;
}

/** The type and the fields of each check, by name. */
async function translated(text: string): Promise<Record<string, unknown>> {
  const checks = await load({ "goss.yaml": text });
  return Object.fromEntries(checks.map(({ name, type, fields }) => [name, { type, ...fields }]));
}

async function problems(disk: Readonly<Record<string, string>>): Promise<string[]> {
  const error = await assertRejects(() => load(disk), CheckFileError);
  return error.problems.map((each) => [each.file, formatProblem(each)].filter(Boolean).join(" "));
}

/** Resources of every type. */
const RESOURCES = `
file:
  /etc/app[1].conf:
    exists: true
    mode: 644
    contents: ["listen 80", "!debug"]
  /tmp/x: {exists: false, contents: []}
  ~anna/.ssh/: {exists: true, mode: 0700}
  /maybe: {exists: {or: [true, false]}, owner: root}
package:
  web: {name: nginx, installed: true, versions: "1.2"}
service:
  ssh: {running: true, enabled: true}
  telnet: {running: false}
  ftp: {enabled: false, running: {or: [true, false]}}
port:
  tcp:22: {listening: true, ip: [0.0.0.0]}
  53: {listening: false}
user: {deploy: {exists: true, groups: [docker]}}
command:
  greet: {exec: echo hi, exit-status: 0, stdout: "hi\\n", timeout: 500}
kernel-param: {net.ipv4.tcp_rmem: {value: "1\\t2\\t3"}}
mount: {/tmp: {exists: true, opts: [noexec], vfs-opts: [size=1g]}}
process: {nginx: {running: true}}
matching:
  list: {content: [1, 2], matches: [1]}
  lines: {content: 40, as-reader: true, matches: ["4", "!5"]}
interface: {eth0: {exists: true, addrs: ["10.0.0.1/8"], mtu: 1500}}
addr: {"udp://10.0.0.1:53": {reachable: true}, "tcp://db-1:5432": {reachable: true, timeout: 1000}, "[::1]:22": {reachable: false}}
dns:
  localhost: {resolvable: true, addrs: [127.0.0.1]}
  MX:a.test: {resolvable: true, addrs: [10 b.test.], server: "10.0.0.1:5353"}
  CAA:a.test: {resolveable: true, addrs: [0 issue ca.test], server: ns.test}
http:
  https://a.test/:
    status: 200
    headers: ["Content-Type: text/html"]
    request-headers: ["Accept: text/html"]
    no-follow-redirects: true
    allow-insecure: true
    body: []
`;

const FILE = { type: "file_exists", follow: false };

/** The checks that they become. */
const CHECKS = {
  "file /etc/app[1].conf": {
    ...FILE,
    path: "/etc/app\\[1\\].conf",
    mode: "0644",
    content: ["listen 80", "!debug"],
  },
  "file /tmp/x": { ...FILE, path: "/tmp/x", absent: true },
  "file ~anna/.ssh/": { ...FILE, home: "~anna", path: "/.ssh", mode: "0700" },
  "file /maybe": { ...FILE, path: "/maybe", owner: "root" },
  "package web": { type: "package", name: "nginx", versions: { and: ["1.2"] } },
  "service ssh": {
    type: "service",
    name: "ssh",
    running: true,
    enabled: true,
    enabled_as: "systemctl",
  },
  "service telnet": { type: "service", name: "telnet", running: false, optional: true },
  "service ftp": {
    type: "service",
    name: "ftp",
    enabled: false,
    enabled_as: "systemctl",
    optional: true,
  },
  "port tcp:22": { type: "listening", port: 22, protocol: "tcp4", address: ["0.0.0.0"] },
  "port 53": { type: "listening", port: 53, protocol: "tcp4", absent: true },
  "user deploy": { type: "user", name: "deploy", groups: ["docker"] },
  "command greet": {
    type: "command",
    command: "echo hi",
    status: 0,
    stdout: "hi\n",
    trim: false,
  },
  "kernel-param net.ipv4.tcp_rmem": {
    type: "kernel_param",
    name: "net.ipv4.tcp_rmem",
    value: "1 2 3",
  },
  "mount /tmp": {
    type: "mount",
    path: "/tmp",
    vfs_options: ["noexec"],
    fs_options: ["size=1g"],
  },
  "process nginx": { type: "process_running", comm: "nginx" },
  "matching list": { type: "matching", content: [1, 2], matches: [1] },
  "matching lines": {
    type: "matching",
    content: "40",
    matches: { "have-patterns": ["4", "!5"] },
  },
  "interface eth0": { type: "interface", name: "eth0", addresses: ["10.0.0.1/8"], mtu: 1500 },
  "addr tcp://db-1:5432": { type: "port", host: "db-1", port: 5432, within: "1s" },
  "addr udp://10.0.0.1:53": {
    type: "dns",
    name: "10.0.0.1",
    record: "address",
    within: "500ms",
  },
  "addr [::1]:22": { type: "port", host: "::1", port: 22, within: "500ms", open: false },
  "dns localhost": {
    type: "dns",
    name: "localhost",
    record: "address",
    within: "500ms",
    answers: ["127.0.0.1"],
  },
  "dns MX:a.test": {
    type: "dns",
    name: "a.test",
    record: "MX",
    server: "10.0.0.1",
    port: 5353,
    within: "500ms",
    answers: ["10 b.test"],
  },
  "dns CAA:a.test": {
    type: "dns",
    name: "a.test",
    record: "CAA",
    server: "ns.test",
    within: "500ms",
    answers: ['0 issue "ca.test"'],
  },
  "http https://a.test/": {
    type: "http",
    url: "https://a.test/",
    status: 200,
    redirects: false,
    verify: false,
    header_lines: ["Content-Type: text/html"],
    request_headers: { Accept: "text/html" },
    within: "5s",
  },
};

Deno.test("resources become checks of the same meaning", async () => {
  assertEquals(await translated(RESOURCES), CHECKS);
});

Deno.test("title, meta, skip and timeout are those of the check", async () => {
  const text = `{"command": {"true\\ntrue": {"exit-status": 0, "title": "both\\n", "skip": true,
    "meta": {"team": "web", "level": 3}}}}`;
  const [check] = await load({ "goss.json": text });
  assertEquals(check, {
    name: "command true true",
    type: "command",
    fields: { command: "true\ntrue", status: 0 },
    title: "both",
    description: "team: web\nlevel: 3",
    skip: true,
    timeoutMs: 10_000,
    meta: { team: "web", level: 3 },
    actionTimeoutMs: check?.actionTimeoutMs ?? 0,
  });
  const [mount] = await load({ "goss.yaml": "mount: {/: {exists: true, timeout: 0}}" });
  assertEquals(mount?.timeoutMs, 1_000);
});

Deno.test("what Goss refuses is refused with its line", async () => {
  const text = "file:\n  /b: {exists: true, ownr: root}\n  /d:\nport: {}\nport: {}\n";
  assertEquals(await problems({ "goss.yaml": text }), [
    'line 2, column 28: check "file /b", field "ownr": is not an attribute of a file; expected owner',
    'line 3, column 3: the file "/d" has no attributes; expected at least {}',
    'line 5, column 1: "port" appears twice; merge the two',
  ]);
});

/** The checks of a file, and the warnings about it. */
async function loadWithWarnings(text: string) {
  const warnings = new Set<string>();
  const warn = (warning) => warnings.add(formatProblem(warning));
  return { checks: await load({ "goss.yaml": text }, { warn }), warnings: [...warnings] };
}

Deno.test("a broken resource is an error with its line, and the others stay", async () => {
  const { checks, warnings } = await loadWithWarnings(`file:
  /a: {exists: true, mode: rw, title: A}
  /c: {mode: "0644"}
  /e: {exists: 0, skip: true}
  /f: {exists: true,
    contents: [42]}
  relative: {exists: true}
  /good: {exists: true}
command: {x: {exit-status: 0, retry_count: 100}}
`);
  const shown = checks.map(({ type, fields }) => `${type} ${fields.reason ?? ""}`.slice(0, 60));
  assertEquals(shown, [
    'invalid goss.yaml, line 2: mode is "rw", which no file has; ',
    "invalid goss.yaml, line 3: exists is missing; Goss fails eac",
    "invalid goss.yaml, line 4: exists matches neither true nor f",
    "invalid goss.yaml, line 6: content have-patterns: a pattern ",
    "invalid goss.yaml, line 7: path is a relative path, and node",
    "file_exists ",
    "invalid goss.yaml, line 9: retry_count is 100; expected a wh",
  ]);
  assertEquals([checks[0]?.title, checks[2]?.skip, warnings.length], ["A", true, 5]);
});

Deno.test("what Goss ignores is ignored, with a warning", async () => {
  const { checks, warnings } = await loadWithWarnings(`---
filez: &root {exists: true}
user: {root: *root}
command:
  a:
    exit-status: 0
    exec: ! true
---
user: {other: *root}
`);
  assertEquals(checks.map(({ name }) => name), ["user root", "command a"]);
  assertEquals(warnings, [
    'line 2, column 1: "filez" is not a section of a Goss file and is ignored; expected file',
    'line 7, column 13: check "command a", field "exec": has a "!" that YAML drops as a tag; put ' +
    '"! true" in quotes',
    "line 8, column 1: Goss reads only the first YAML document of a file; the others are ignored",
  ]);
  const tagged = await loadWithWarnings(
    "file:\n  /a:\n    exists: true\n    contents:\n    - !bad\n",
  );
  assertEquals(
    [tagged.checks[0]?.fields.content, ...tagged.warnings],
    [
      [""],
      'line 5, column 7: YAML drops "!bad" as a tag; if it is part of a string, put the string in quotes',
    ],
  );
  assertEquals((await loadWithWarnings("user: {a: {exists: true}}\n---\n# end\n")).warnings, []);
});

Deno.test("lines of a value in quotes or brackets may start left of their key", async () => {
  const text = 'command:\n  a:\n    stdout: [\n"x\ny\n"]\n    exit-status: 0\n';
  const { stdout } = (await translated(text))["command a"];
  assertEquals(stdout, ["x y "]);
  assertEquals(await problems({ "goss.yaml": `${text}  b:\n` }), [
    'line 8, column 3: the command "b" has no attributes; expected at least {}',
  ]);
});

Deno.test("retry_count and retry_delay are the retry of the check", async () => {
  const retries = ["2", "1, retry_delay: 250", "1, retry_delay: 1m30s", '1, retry_delay: "5"', "0"];
  const lines = retries.map((each, at) => `  c${at}: {exit-status: 0, retry_count: ${each}}\n`);
  const checks = await load({ "goss.yaml": `command:\n${lines.join("")}` });
  assertEquals(checks.map(({ retry }) => retry && [retry.attempts, retry.delayMs]), [
    [3, 1_000],
    [2, 250],
    [2, 90_000],
    [2, 5],
    undefined,
  ]);
});

Deno.test("a long title is cut, and a relative path starts from the local directory", async () => {
  const text = `file: {../a: {exists: true, title: ${"é".repeat(200)}}}`;
  const [check] = await load({ "goss.yaml": text }, { directory: "/srv/app" });
  assertEquals([check?.title, check?.fields.path], [`${"é".repeat(126)}…`, "/srv/a"]);
});

Deno.test("a file includes others, whose resources replace its own", async () => {
  const disk = {
    "a/goss.yaml": `gossfile:
  more/*.yaml: {}
  gone.yaml: {skip: true}
  users: {file: ./users.json}
user: {root: {exists: false}, {{.Vars.user}}: {exists: false}}
`,
    "a/more/1.yaml": "user: {root: {exists: true}}",
    "a/more/2.yaml": "gossfile: {../users.json: {}}",
    "a/users.json": '{"user": {"anna": {"exists": true}}}',
  };
  const checks = await load(disk);
  assertEquals(checks.map(({ name, fields }) => [name, fields]), [
    ["user root", { name: "root" }],
    ["user eve", { name: "eve", absent: true }],
    ["user anna", { name: "anna" }],
  ]);
  assertEquals(
    await problems({ ...disk, "a/more/2.yaml": "gossfile: {../goss.yaml: {}}" }),
    [
      'a/more/2.yaml line 1, column 12: check "gossfile ../goss.yaml", field "file": forms a ' +
      "cycle: a/goss.yaml includes this file",
    ],
  );
  assertEquals(await problems({ ...disk, "a/users.json": "{" }), [
    "a/users.json line 1, column 2: the file is not JSON: expected a comma or a closing brace, " +
    "but the file ends",
  ]);
});

Deno.test("the limits on all files together are checked before their resources are read", async () => {
  const many = "user:\n{{range until 5001}}  u{{.}}: {}\n{{end}}";
  assertEquals(await problems({ "-": many }), ["the file has 5001 resources; maximum 5000"]);
  const large = "a: &a {{repeat 100000 `x`}}\nb: [{{repeat 200 `*a, `}}]";
  const disk = {
    "a/goss.yaml": "gossfile: {b/*: {}}",
    "a/b/1": large,
    "a/b/2": large,
    "a/b/3": "",
  };
  const [problem] = await problems(disk);
  assertStringIncludes(problem, "includes files that expand to over 33554432 characters");
});

Deno.test("a Goss file is told from a check file", () => {
  const cases: readonly (readonly [string, boolean])[] = [
    ["file:\n  /a:\n    exists: true\n", true],
    ["---\n# x\n{{range .Vars.x}}\npackage: {}\n{{end}}\n", true],
    ["service:\n  type:\n    running: true\n", true],
    ['{"file": {"/a": {"exists": true}}}', true],
    ["service:\n  type: service\n  name: ssh\n", false],
    ["service: {type: service, name: ssh}\n", false],
    ["file:\n  path: /a\n  type: file_exists\nother:\n  type: load\n", false],
    ['{"file": {"type": "file_exists", "path": "/a"}}', false],
    ["", false],
    ["user:\n  type: &t user\ngroup:\n  type: *t\n", false],
    ["user: &u {retry: {attempts: 2}, type: user}\n", false],
    ["user: {type: {exists: true}}\n", true],
    ["defaults: &d\n  owner: root\nversion: 2\nfile:\n  /a: {<<: *d}\n", true],
    ["gossfile:\n  a.yaml: {}\n{{- /*\ninclude: nothing\n*/ -}}\n", true],
    ['{"note": "x", "user": {"root": {"exists": true}}}', true],
    ["matching: {a: {content: {type: x}, matches: {have-key: type}}}\n", true],
    ["my check: {name: ssh, type: service}\nfile:\n  path: /a\n", false],
    ["user:\n  name: a\nmy check:\n    type: load\n", false],
    ['[a]\ntype = "command"\ncommand = """\nuser:\n"""\n', false],
    ['// JSONC\n{\n  "user": {\n    "type": "user"\n  }\n}\n', false],
  ];
  for (const [text, expected] of cases) {
    for (const end of ["\n", "\r\n", "\r"]) {
      assertEquals(isGossFile(text.replaceAll("\n", end)), expected, text);
    }
  }
});

Deno.test("a resource that replaces one of another file warns", async () => {
  const warnings = new Set();
  await load({
    "goss.yaml": "gossfile: { a.yaml: {}, b.yaml: {}, c: { file: b.yaml } }",
    "a.yaml": 'file: { /x: { exists: true, mode: "0600" } }',
    "b.yaml": "file: { /x: { exists: true }, /y: { exists: true } }",
  }, {
    warn: ({ file, check, message }) => warnings.add(`${file} ${check} ${message.split(",")[0]}`),
  });
  assertEquals([...warnings], ["b.yaml file /x replaces the resource of that name in a.yaml"]);
});
