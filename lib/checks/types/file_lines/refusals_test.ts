import { assertEquals, assertMatch } from "@std/assert";
import { editFile, testEdits } from "../../../../tests/support/file_edits.ts";

const table = (name: string, rows) =>
  testEdits(
    name,
    "file_lines",
    rows.map((
      [before, lines, after, format],
    ) => [before, { lines, ...format && { format } }, after]),
  );

const replace = (line: string, replaces = "^a (?P<rest>.*)") => ({ line, replaces });

table("a reference to a group of replaces is not written", [
  ["a 1\n", replace("b \\1"), /item 1 would write \\1 literally/],
  ["a 1\n", replace("b \\10"), /write \\1 literally/, "plain"],
  ["  a 1\n", replace("b ${rest}", "a (?<rest>.*)"), /write \$\{rest\} literally/, "ini"],
  ["", replace("b \\g<rest>"), /write \\g<rest> literally/],
  ["a 1\n", replace("%sudo ALL=(ALL:ALL) \\1"), /literally/],
  ["a 1\n", replace("b $1 ${1} ${other} \\2"), "b $1 ${1} ${other} \\2\n"],
  ["a 1\n", replace("b \\\\10.0.0.1 \\134"), "b \\\\10.0.0.1 \\134\n"],
  ["a 1\n", replace("b \\1", "^a [(]?\\(?(?i:.)"), "b \\1\n"],
  ["a 1\n", replace("replace-path /api/(.*) /\\1"), "replace-path /api/(.*) /\\1\n"],
  ["a /x/\\1\n", replace("a /y/\\1"), "a /y/\\1\n"],
]);

const HAPROXY = "backend a\n  server a1\n\nbackend b\n  server b1\n";
const FLAT = HAPROXY.replaceAll("  ", "");
const SSHD = "Port 22\nMatch User backup\nPasswordAuthentication yes\n";
const STRAY = /without the header in line \d, line \d would join the section above/;

table("a header is not removed without its lines", [
  [HAPROXY, { absent: "^backend b" }, STRAY],
  [FLAT, { absent: "^backend b" }, STRAY, "indented"],
  [HAPROXY, { line: "#backend b", replaces: "^backend b" }, STRAY],
  ["[a]\nk = 1\n[b]\nk = 2\n", { absent: "^.b" }, STRAY],
  ["iface a inet dhcp\niface b inet static\n  mtu 9000\n", { absent: "^iface b" }, STRAY],
  [HAPROXY, { absent: "b$|b1" }, "backend a\n  server a1\n\n"],
  [HAPROXY, { line: "backend c", replaces: "^backend b" }, HAPROXY.replace("d b", "d c")],
  [
    FLAT,
    [{ absent: "^backend b" }, { line: "backend c", before: "b1" }],
    FLAT.replace("d b", "d c"),
  ],
  [HAPROXY, { absent: "^backend b" }, HAPROXY.replace("backend b\n", ""), "plain"],
  ["[a]\nk = 1\n[b]\n# k = 2\n", { absent: "^.b" }, "[a]\nk = 1\n# k = 2\n"],
  ["listen a\nlisten b\nport 1\n", { absent: " b" }, "listen a\nport 1\n"],
  ["Host a\nPort 1\n", { absent: "^Host" }, "Port 1\n"],
  [
    "iface a inet dhcp\niface b inet dhcp\ndns x\n",
    { absent: " b " },
    "iface a inet dhcp\ndns x\n",
  ],
]);

Deno.test("with the format plain, removing only a header warns", async () => {
  const fields = { format: "plain", lines: { absent: "^backend b" } };
  assertMatch((await editFile("file_lines", fields, HAPROXY)).outcome.codes[0].text, STRAY);
});

const LOGS = "/a.log\n/b.log\n{\n\tweekly\n}\n";
const LIST = 'a = [\n  "b",\n  "c"\n];\nd = 1;\n';
const NO_MATCH = { absent: "^Match" };
const inFile = (path: string, lines, format?) => ({ path, lines, ...format && { format } });

testEdits("OpenSSH's headers are known by the path of the file", "file_lines", [
  [SSHD, inFile("/etc/ssh/sshd_config", NO_MATCH), STRAY],
  [SSHD, inFile("/usr/local/etc/sshd_config", NO_MATCH, "plain"), STRAY],
  [SSHD, inFile("/etc/ssh/sshd_config.d/a.conf", NO_MATCH, "plain"), STRAY],
  ["Host a\nUser a\nHost b\nUser b\n", inFile("/root/.ssh/config", { absent: "t b" }), STRAY],
  ["Host *\nUser a\n", inFile("/etc/ssh/ssh_config", { absent: "^Host" }), "User a\n"],
  // A guess hides no certain refusal.
  [`${SSHD}${HAPROXY}`, inFile("/a", { absent: "^Match|^backend b" }), STRAY],
]);

Deno.test("an edit that only looks harmful is made", async () => {
  const collectd = 'Hostname "a"\n<Plugin ping>\n\tHost "b"\n\tHost "old"\n</Plugin>\n';
  // The path, the text, the removed line, whether that warns, and the format.
  const rows = [
    ["/etc/collectd.conf", collectd, '\tHost "old"', true],
    ["/etc/collectd.conf", collectd, '\tHost "old"', true, "plain"],
    ["/a", SSHD, "Match User backup", true],
    ["/a", "To: a\n[:wrap|a]\n[? %q |a|b]\ntext\n", "[? %q |a|b]", true],
    ["/a", "files {\n\tusers = ${dir}/users\n}\n", "\tusers = ${dir}/users", false],
    ["/a", "a {\nb = [1];\n}\n", "b = [1];", false],
    ["/a", "p {\ncolor: red;\n          margin: 0;\n}\n", "color: red;", true],
    ["/a", "[S]\nRun=a \\\n# why\n  b\n", "# why", true],
    ["/a.sql", '-- a = "\\\n--  b"\nSELECT 1;\n', '--  b"', false],
    ["/a", LOGS, "/b.log", false, "braces"],
    ["/a", LIST, '  "b",', false, "braces"],
    ["/a", '.include(a; b; c) "d"\n', '.include(a; b; c) "d"', false, "braces"],
  ];
  for (const [path, text, line, warns, format] of rows) {
    const fields = inFile(path, { absent: `^\\Q${line}\\E$` }, format);
    const { outcome, after } = await editFile("file_lines", fields, text);
    assertEquals(after, text.replace(`${line}\n`, ""));
    assertEquals(outcome.codes?.[0].type, warns ? "broad_match" : undefined, text);
  }
});

table("a list loses neither its end nor, by its first path, its block", [
  [LOGS, { absent: "a.log" }, /line 2 belongs to line 1/, "braces"],
  [LOGS, { absent: "^\\{" }, /closes no block/, "braces"],
  [LIST, { absent: "^]" }, /would move/, "braces"],
  [LIST, { absent: "^a" }, "d = 1;\n", "braces"],
]);

Deno.test("an item of a list that is there passes", async () => {
  const { outcome } = await editFile("file_lines", inFile("/a", '  "b",', "braces"), LIST);
  assertEquals(outcome, { status: "pass" });
});

table("a closing bracket stays a part of the value that has opened it", [
  ["a = f({\n}\n", { absent: "^a" }, /half of a value in line 2/],
  ["a = ${b} \\\n}\n", { absent: "^a" }, /half of a value in line 2/],
  ["a = ${b}\n    }\n", { absent: "^a" }, /half of a value in line 2/],
  ['a = "{}\n}"\n', { absent: "^a" }, /half of a value in line 2/],
]);

Deno.test("a new option of OpenSSH is not written into a block that its item does not mean", async () => {
  const path = "/etc/ssh/sshd_config";
  const line = "UseDNS no";
  const rows = [
    [SSHD, line, true],
    [SSHD, { line, before: "^Nothing" }, true],
    [SSHD, { block: line, marker: "# {mark}" }, true],
    [`${SSHD}#UseDNS yes\n`, { line, replaces: "^#?UseDNS" }, true],
    [SSHD.toLowerCase(), line, true],
    [SSHD, { line, before: "^Match " }, false],
    [SSHD, { line, before: "^Password" }, false],
    [SSHD, `  ${line}`, false],
    [SSHD, ["Match User other", line], false],
    [SSHD, { line: "PasswordAuthentication no", replaces: "^Password" }, false],
    [`${SSHD}  UseDNS yes\n`, { line, replaces: "UseDNS" }, true],
    [`${SSHD}  UseDNS yes\n`, { line, replaces: "UseDNS", each: true }, false],
    [`${SSHD}Match all\n`, line, false],
  ];
  const inBlock = /only to the block that begins in line 2/;
  for (const [text, lines, isRefused] of rows) {
    const { outcome, after } = await editFile("file_lines", inFile(path, lines, "plain"), text);
    assertEquals([inBlock.test(outcome.reason), after === text], [isRefused, isRefused], text);
  }
  // The check that writes the header may mean its block, and options of `Host` are often not indented.
  for (const [text, lines] of [[SSHD, [SSHD.split("\n")[1], line]], ["Port 22\nHost a\n", line]]) {
    const { outcome } = await editFile("file_lines", inFile(path, lines, "plain"), text);
    assertMatch(outcome.codes[0].text, inBlock);
  }
  const other = await editFile("file_lines", inFile("/a", line, "plain"), SSHD);
  assertEquals(other.outcome.codes, undefined);
});

table("an edit leaves a file that its check can read", [
  [`${"x".repeat(4 * 2 ** 20 - 2)}\n`, "a", /larger than 4 MiB/, "plain"],
  [
    `${"a {\n".repeat(99)}b {\n${"}\n".repeat(100)}`,
    { section: "b", marker: "# {mark}", block: "c {\n}" },
    /after the edit, a new line is nested over 100 levels/,
    "braces",
  ],
]);

table("a file is not edited as one line because its line ends are carriage returns", [
  ["a\rb\r", { absent: "^a" }, /convert them to line feeds/],
  ["a\nb\n", { absent: "^a" }, "b\n"],
]);

const location = (last: string, header = "  add_header A\n    b;\n") =>
  `location / {\n${header}  ${last}\n}\n`;
const REMOVAL = { absent: "add_header" };

table(
  "with braces, slashes in a value begin no comment",
  [
    "return 301 //a.test/b;",
    "return 301 //$host; # why",
    "return 301\n    //a.test/b;",
    "rewrite ^ //a.test\n    permanent;",
    "proxy_redirect // /;",
    "location //b {\n  }",
    "include /*.conf;",
    "a b; // it's {",
    "// a {",
    "zone a // type slave;\n  {\n  };",
    "a b /* { */;",
  ].map((last) => [location(last), REMOVAL, location(last, ""), "braces"]),
);

Deno.test("slashes in a value begin no comment", async () => {
  const run = (text, lines) => editFile("file_lines", { format: "braces", lines }, text);
  const rows = [
    [location("return 301 //a.test;"), { line: "add_header A", replaces: "add_header" }, "fail"],
    [location("location //b {\n  }"), REMOVAL, "fail"],
    [location("location //b {\n  }", ""), REMOVAL, "pass"],
  ];
  for (const [text, lines, status] of rows) {
    const { outcome } = await run(text, lines);
    assertEquals([outcome.status, outcome.codes], [status, undefined], text);
  }
  assertEquals((await run(location("a b; // c"), REMOVAL)).after, location("a b; // c", ""));
});

const set = (key: string, more = {}) => ({
  line: `${key} = 2`,
  replaces: `^[#\\s]*${key} `,
  ...more,
});
const inS = { section: "s" };

for (const format of [undefined, "ini"]) {
  table(
    `an item sees the changes of the items before it, with ${format ?? "no"} format`,
    [
      [
        "[s]\na = 1\n#b = 1\n[t]\n",
        [set("b", inS), set("c", inS)],
        "[s]\na = 1\nb = 2\nc = 2\n[t]\n",
      ],
      ["[s]\n# why\na = 1\n", [{ absent: "^a" }, set("c", inS)], "[s]\nc = 2\n# why\n"],
      ["[s]\n", [{ line: "# why", ...inS }, set("c", inS)], "[s]\nc = 2\n# why\n"],
      ["[s]\n", [set("a", inS), set("b", { ...inS, before: "^a" })], "[s]\nb = 2\na = 2\n"],
      ["[s]\n", [set("a", { section: "t" }), set("b", inS)], "[s]\nb = 2\n\n[t]\na = 2\n"],
    ].map((row) => [...row, format]),
  );
}

table("an item sees the blocks that the items before it change", [
  ["a x\n  b\n", ["c x", { section: "a", line: "  d" }], "a x\n  b\n  d\nc x\n", "indented"],
  [
    "a x\n  b\n",
    [{ section: "a", line: "\tc" }, { section: "a", line: "d" }],
    "a x\n  b\n\tc\n\td\n",
    "indented",
  ],
  ["a:\n  #b\n  c\n", [{ absent: "^a" }, { line: "b", replaces: "#b" }], "b\n", "indented"],
  [
    "a {\n}\n",
    [{ line: "b {", replaces: "^a" }, { section: "b", line: "c;" }],
    "b {\n    c;\n}\n",
    "braces",
  ],
]);
