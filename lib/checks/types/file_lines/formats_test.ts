import { assert, assertEquals, assertMatch } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { editFile, testEdits } from "../../../../tests/support/file_edits.ts";
import { FORMAT_NAMES } from "./formats/registry.ts";

const set = (line: string, more = {}) => ({
  line,
  replaces: `^[#\\s]*${line.match(/\w+/)}\\b`,
  ...more,
});
const table = (name: string, format: string | undefined, rows) =>
  testEdits(
    name,
    "file_lines",
    rows.map(([before, lines, after]) => [before, { lines, ...format && { format } }, after]),
  );

table("with the format plain, each line stands alone", "plain", [
  ["k = C:\\\n  rest\n", set("k = 2"), "k = 2\n  rest\n"],
  [
    "[s]\nk = 1\n  b = 1\n[t]\nk = 1\n",
    set("k = 2", { section: "s" }),
    "[s]\nk = 2\n  b = 1\n[t]\nk = 1\n",
  ],
  ["#k 0\nk 1\nk 3", set("k 2"), "#k 0\nk 2\n"],
  ["Match x\nk 1\n", set("k 2", { before: "^Match" }), "k 2\nMatch x\nk 1\n"],
  ["\xef\xbb\xbfk 1\r\n\xe9", [set("k 2"), "b"], "\xef\xbb\xbfk 2\r\n\xe9\r\nb\r\n"],
  ["k 1\n", { line: "#k 1", replaces: "^k" }, "#k 1\n"],
]);

table("with the format ini, an edit takes a whole value of one section", "ini", [
  ["[s]\nk = a \\\n# why\nB=1\nc = 1\n", set("k = 2"), "[s]\nk = 2\n# why\nc = 1\n"],
  ["[s]\nk = a\n  10.0.0.1\nc = 1\n", { absent: "^k" }, "[s]\nc = 1\n"],
  ['k = """\n[x]\nb = 1\n"""\nb = 1\n', set("b = 2"), 'k = """\n[x]\nb = 1\n"""\nb = 2\n'],
  [
    "[s]\n   k = 1\n   b = 1\n",
    [set("k = 2"), set("c = 3", { section: "s" })],
    "[s]\n   k = 2\n   b = 1\n   c = 3\n",
  ],
  ["[s]\n#  k = 1\n   b = 1\n", set("k = 2"), "[s]\n   k = 2\n   b = 1\n"],
  ["[s]\na = 1\n[t]\nb = 1\n[u]\n", { absent: "^.t.$" }, "[s]\na = 1\n[u]\n"],
  ["[s]\n", set("k = 2", { section: "t" }), "[s]\n\n[t]\nk = 2\n"],
  ["[s]\n", set("k = 2", { section: "" }), "k = 2\n[s]\n"],
  ["[s]\nk = a\nb = 1\n", [set("k = b \\"), "  --x"], "[s]\nk = b \\\n  --x\nb = 1\n"],
  ["[p]\nk = 1\n[p]\n", set("k = 2", { section: "p", each: true }), "[p]\nk = 2\n[p]\nk = 2\n"],
  ["[s]\nk = 1\n[t]\nk = 1\n", set("k = 2"), /line 2 and line 4, which are in different blocks/],
  ['k = "a\nb = 1\n[s]\nc = 5"\n', set("k = 2"), /only some INI dialects .* line 2/],
  ["k = C:\\\nb = 1\n", set("k = 2"), /only some INI dialects .* line 2/],
  ["[s]\n  k = 1\n", { section: "s", line: "k = 2", replaces: "^k" }, /misses line 2/],
  ["[s]\n  k = 1\n", { absent: "^k" }, /misses line 2/],
  ["[s]\n[t]\n", set("k = 2"), /name one in "section"/],
  ["[s]\nk = 1\n  b = 1\n", set("k = 2"), /"format" to indented if/],
  ["k = a \\\n  b\nc = 1\n", { absent: " b" }, /move line 3/],
]);

const MASTER =
  "smtp inet smtpd\n  -o a=1\n465 inet smtpd\n  -o a=1\n# why\n  -o b=1\npickup unix\n";
const option = (more = {}) => ({ line: "  -o a=2", replaces: "-o a=", ...more });

table("with the format indented, an edit takes the indented lines too", "indented", [
  ["k =\n  a=1\n\n\tb\nc =\n", set("k = 2"), "k = 2\n\nc =\n"],
  ["k = 2\n  more\n", set("k = 2"), "k = 2\n"],
  ["k = 1\n  old\nc =\n", [set("k ="), "  a,", "  b"], "k =\n  a,\n  b\nc =\n"],
  ["c = a,\n#k = 1\n  b\n", set("k = 2"), "c = a,\n#k = 1\n  b\nk = 2\n"],
  ["c = a,\n  b\n", set("k = 2", { before: "b" }), "k = 2\nc = a,\n  b\n"],
  ["[s]\nk = 1\n  b = 1\n", set("k = 2", { section: "s" }), "[s]\nk = 2\n"],
  [MASTER, { absent: "^465" }, "smtp inet smtpd\n  -o a=1\n# why\npickup unix\n"],
  [MASTER, option({ section: "smtp inet" }), MASTER.replace("a=1", "a=2")],
  [MASTER, option({ each: true }), MASTER.replaceAll("a=1", "a=2")],
  [
    MASTER,
    [set("587 inet"), { section: "587", line: "-o a=1" }],
    `${MASTER}587 inet\n    -o a=1\n`,
  ],
  ["backend a\n  server b\n", set("backend c"), /would empty the block/],
  ["25 inet n - n - - a\n  -o b\n", set("25 inet n - n - - c"), "25 inet n - n - - c\n"],
  [MASTER, option(), /different blocks/],
  [MASTER, "  -o c=1", /would continue the value in line 7/],
  [
    MASTER,
    { line: "#465", replaces: "^465" },
    "smtp inet smtpd\n  -o a=1\n#465\n# why\npickup unix\n",
  ],
  [MASTER, { line: "x", replaces: "b=1" }, /continues a value/],
  [MASTER, ["pickup unix", "  -o c=1"], /give item 1 "replaces"/],
  [MASTER, option({ section: "587" }), /matches no block/],
]);

const NGINX = `http {
  types a # {
    '};' \${b}
    c;
  server {
    listen 80;
    root /a;
  }
  server {
    listen 443 ssl;
    location / {
      root /b;
    }
  }
}
`;
const VRRP =
  "instance a {\n  ! it's {\n  priority 1\n  ips {\n    10.0.0.1\n  }\n}\ninstance b\n{\n  priority 1\n}\n";
const LOGS = "/log/*.a\n/log/b\n{\n  rotate 1\n  postrotate\n    echo 'x } ;\n  endscript\n}\n";

table("with the format braces, an edit takes a whole directive or block", "braces", [
  [NGINX, set("types z;"), NGINX.replace(/types.*?c;/s, "types z;")],
  [NGINX, [set("types x"), "  y", "  z;"], NGINX.replace(/types.*?c;/s, "types x\n    y\n    z;")],
  [NGINX, { absent: "location" }, NGINX.replace(/ +location.*?}\n/s, "")],
  [NGINX, set("location /x {"), NGINX.replace("/ {", "/x {")],
  [NGINX, set("root /c;", { each: true }), NGINX.replace(/\/[ab];/g, "/c;")],
  [
    NGINX,
    set("root /c;", { section: "server[listen 443] > location /" }),
    NGINX.replace("/b", "/c"),
  ],
  [NGINX, set("root /c;", { section: "http" }), NGINX.replace(/}\n$/, "  root /c;\n}\n")],
  [NGINX, set("root /c;"), /different blocks/],
  [NGINX, set("root /c;", { section: "server" }), NGINX.replace("/a", "/c")],
  [NGINX, set("gzip on;"), /name one in "section"/],
  [NGINX, set("gzip on;", { section: "server" }), /matches line 5 and line 9/],
  [NGINX, set("root /c", { section: "location" }), /without its semicolon/],
  [NGINX, set("gzip on", { section: "location" }), /without its semicolon/],
  [NGINX, set("listen 81;", { section: "server[listen 80]" }), /not match after the edit/],
  [NGINX, { absent: " c;" }, /without its semicolon/],
  [NGINX, { absent: "^}" }, /never closed/],
  [VRRP, set("priority 2", { section: "instance a" }), VRRP.replace("y 1", "y 2")],
  [VRRP, { line: "10.0.0.2", section: "ips" }, VRRP.replace(".1\n", ".1\n    10.0.0.2\n")],
  [VRRP, { absent: "^instance b" }, VRRP.replace(/instance b.*/s, "")],
  [VRRP, { line: "instance c", replaces: "^instance b" }, VRRP.replace("e b", "e c")],
  [LOGS, set("rotate 2", { section: "/log/b" }), LOGS.replace("1", "2")],
  [LOGS, { absent: "postrotate" }, LOGS.replace(/ +post.*script\n/s, "")],
  [LOGS, { absent: "^/log/b" }, LOGS.replace("/log/b\n", "")],
  [LOGS, { absent: "^/log/.*a$" }, /"format" to plain/],
  [
    "o {\n/*\nk 1;\n*/\n  b { x; };\n};\n",
    set("k 2;", { section: "o" }),
    "o {\n/*\nk 1;\n*/\n  b { x; };\n  k 2;\n};\n",
  ],
  [
    "o {\n}\n",
    { section: "o", marker: "# {mark}", block: "a {\n}" },
    "o {\n# BEGIN\na {\n}\n# END\n}\n",
  ],
  ["flush ruleset\ntable t {\n  a;\n}\n", { absent: "^flush" }, "table t {\n  a;\n}\n"],
  ["table t {\n  a;\n}\n", { section: "table", line: "b" }, "table t {\n  a;\n  b\n}\n"],
  ["a 1; b 1;\n", set("a 2;"), /several directives/],
  ["o { a 1; }\n", { line: "a 2;", replaces: "a 1" }, /several directives/],
  ["o { a 1; }\n", { absent: "a 1", section: "o" }, /several directives/],
  ["a 1;\n}\n", set("a 2;"), /not in the format braces: line 2/],
  ["o {\n  b;\n}\n", [{ line: "a;", section: "o" }, { absent: "^ +a" }], /contradicts/],
]);

const HAPROXY = "frontend www\n  bind :443\n  header a;\n";
const SERVICE = "465 inet n - n - - smtpd\n  -o a=1\n";

table("without a format, only clear harm is refused", undefined, [
  [HAPROXY, set("  header b"), HAPROXY.replace("a;", "b")],
  [HAPROXY, { absent: "header" }, "frontend www\n  bind :443\n"],
  [
    "/a {\n postrotate\n  kill 1;\n endscript\n}\n",
    set("  kill 2"),
    "/a {\n postrotate\n  kill 2\n endscript\n}\n",
  ],
  ["while x\ndo\n  kill 1;\ndone\n", set("  kill 2"), "while x\ndo\n  kill 2\ndone\n"],
  ["k:\n  b: 1\n", set("k: &a # why"), "k: &a # why\n  b: 1\n"],
  ["types a\n  b;\n", set("  b"), /half of a value in line 1; set "format"/],
  ["k =\n  a.test=127.0.0.2\n", set("k = 2"), /half of a value in line 2; set "format"/],
  [SERVICE, { absent: "^465" }, /half of a value in line 2; set "format"/],
  [SERVICE, set("465 inet n - y - - smtpd"), SERVICE.replace("- n", "- y")],
  ["k =\n  b = 1\n", set("k = 2"), "k = 2\n  b = 1\n"],
  [VRRP, set("  priority 2", { each: true }), VRRP.replaceAll("y 1", "y 2")],
]);

Deno.test("without a format, a doubtful edit warns and names that field", async () => {
  const rows = [
    [VRRP, set("  priority 2"), /removes line 10, which seems to be in another block/],
    ["[s]\nk = 1\n[t]\nk = 1\n", set("k = 2"), /removes line 4/],
    ["#k 1\nMatch x\nk 1\n", set("k 2"), /removes line 3/],
    ["a 1\nMatch x\n  b 1\n", set("k 2"), /added to the block that begins in line 2/],
    [NGINX, set("gzip on;"), /outside of all braces/],
    [NGINX, set("gzip on;", { section: "http" }), /adds a header/],
    [MASTER, "  -o c=1", /added below line 7/],
    ["backend a\n  server b\n", { absent: "^backend" }, /separates line 2 from line 1/],
    ["k = 1\n  b=1\n", set("k = 2"), /separates line 2 from line 1/],
    ["c = a,\n#k = 1\n  b\n", set("k = 2"), /separates line 3 from line 1/],
    ["k = 2\n  more\n", [set("k = 2"), "b"], /line 2 seems to continue/],
    ["#k 0\nk 1\nk 3\n", set("k 2")],
    ["[s]\n# k = 0\n  k = 1\n", set("k = 2")],
    ["[s]\na = 1\n", set("k = 2")],
    [HAPROXY, set("frontend shop")],
    [VRRP, set("  priority 2", { each: true })],
  ];
  for (const [text, lines, warning] of rows) {
    const { outcome, after } = await editFile("file_lines", { lines }, text);
    assert(after !== text, text);
    if (warning === undefined) assertEquals(outcome.codes, undefined, text);
    else {
      assertMatch(
        outcome.codes?.[0].text ?? text,
        new RegExp(`${warning.source}.*set "format"`),
      );
    }
  }
});

Deno.test("a line below the head of a section is edited, whether or not a semicolon follows", async () => {
  for (const text of [HAPROXY, HAPROXY.replace(";", "")]) {
    const { after } = await editFile("file_lines", { lines: set("  header b") }, text);
    assertMatch(after, /header b/);
  }
});

Deno.test("in each format, any file is refused or passes after one repair", async () => {
  const pieces = [
    "[s]",
    "s {",
    "}",
    "s {\n  k 1;\n}",
    "k = 1",
    "k 1;",
    "  k 3",
    "  b;",
    "c \\",
    "#k",
    "",
    '"',
    "/*",
    "*/",
    "{",
    "} s {",
  ];
  for (let seed = 0; seed < 1_000; seed++) {
    const random = new SeededRandom(seed);
    const before = Array.from({ length: random.below(7) }, () => random.pick(pieces)).join("\n");
    const scope = () => random.pick([{}, { section: "s" }, { section: "" }, { before: "^c" }]);
    const other = random.pick([
      { absent: "b;" },
      { absent: "^s" },
      { marker: "# {mark}", block: "x;" },
    ]);
    const lines = [set("k 2;", { each: random.chance(0.3), ...scope() }), { ...other, ...scope() }];
    const fields = { lines, format: random.pick(FORMAT_NAMES) };
    const { after, refusal } = await editFile("file_lines", fields, before);
    if (refusal !== undefined) continue;
    const { outcome } = await editFile("file_lines", fields, after);
    assertEquals(outcome, { status: "pass" }, JSON.stringify({ before, after, fields }));
  }
});
