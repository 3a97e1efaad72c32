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
  [SSHD, { absent: "^Match" }, STRAY],
  [SSHD, { absent: "^Match" }, STRAY, "plain"],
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

Deno.test("another reading of slashes changes no host until the schedule is sent again", async () => {
  const run = (text, lines, release) =>
    editFile("file_lines", { format: "braces", lines }, text, { release });
  const rows = [
    // It took the rest of the value for another directive, and passed.
    [location("return 301 //a.test;"), { line: "add_header A", replaces: "add_header" }, "warning"],
    // It missed the brace, and refused the file.
    [location("location //b {\n  }"), REMOVAL, "fail"],
    [location("location //b {\n  }", ""), REMOVAL, "pass"],
  ];
  for (const [text, lines, status] of rows) {
    const { outcome } = await run(text, lines, "0.10.0");
    assertEquals([outcome.status, outcome.codes[0].type], [status, "awaits_resend"], text);
    assertEquals((await run(text, lines, "0.11.0")).outcome.codes, undefined, text);
  }
  assertMatch((await run(rows[1][0], REMOVAL, "0.10.0")).refusal, /sent again/);
  const same = await run(location("a b; // c"), REMOVAL, "0.10.0");
  assertEquals(same.after, location("a b; // c", ""));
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
