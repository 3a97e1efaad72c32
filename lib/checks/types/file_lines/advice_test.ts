/** Each row provokes a message, and then does what that message says. */
import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { editFile, testAdvice } from "../../../../tests/support/file_edits.ts";
import { warnOfRules } from "./rules.ts";

const k = (more = {}) => ({ line: "k = 2", replaces: "^\\s*k", ...more });
const marked = (more = {}) => ({ block: "a", marker: "# {mark} a", ...more });
const TWO_SECTIONS = "[s]\nk = 1\n[t]\nk = 1\n";
const SERVERS = "server {\n  listen 80;\n}\nserver {\n  listen 81;\n}\n";
const gzip = (more = {}) => ({ line: "gzip on;", ...more });

testAdvice(
  "the advice on an invalid item of file_lines works",
  "file_lines",
  {},
  [
    ["", [{ line: "a", each: true }], /add that, or remove "each"/, ["a"], [k({ each: true })]],
    ["", [{ block: "a" }], /marker: "# \{mark\} backup"/, [marked({ marker: "# {mark} backup" })]],
    ["a\n", [{ absent: "/^a/" }], /leave out the slashes/, [{ absent: "^a" }]],
    ["a\n", [{ absent: "a*" }], /make it narrower/, [{ absent: "a+" }]],
    ["", ["a\nb"], /as a "block"/, [marked({ block: "a\nb" })]],
    ["", [marked({ block: "a\0" })], /remove it/, [marked()]],
    ["", [k({ section: "[s]" })], /without brackets/, [k({ section: "s" })]],
    ["", [marked({ marker: "# a" })], /expected \{mark\} in it/, [marked()]],
    ["", [k(), "key"], /expression narrower/, [k({ replaces: "^k =" }), "key"]],
    ["", [marked(), marked()], /its own/, [marked(), marked({ marker: "# {mark} b" })]],
  ].map((
    [text, lines, message, ...fixes],
  ) => [text, { lines }, message, ...fixes.map((lines) => ({ lines }))]),
);

testAdvice("the advice on a refused edit without a format works", "file_lines", {}, [
  ["[S]\n", { lines: k({ section: "s" }) }, /as in the file/, { lines: k({ section: "S" }) }],
  ["k = a \\\n  b\n", { lines: k() }, /half of a value.*set "format"/, { format: "ini" }],
  [
    "[s]\nk = 1\n  b = 1\n",
    { lines: k({ section: "s" }) },
    /could be a setting.*set "format"/,
    { format: "plain" },
    { format: "indented" },
  ],
  [
    "[s]\nk = 1\n[b] // c\nk = 1\n",
    { lines: k({ section: "s" }) },
    /another section; set "format"/,
    { format: "ini" },
  ],
  ['t = """\nk = 1\n"""\nk = 3\n', { lines: k() }, /inside a string; set "format"/, {
    format: "ini",
  }],
  [
    "[s]\nk = 1\n[s]\nk = 3\n",
    { lines: k({ section: "s" }) },
    /repeated.*set "format" to ini and "each: true"/,
    { format: "ini", lines: k({ section: "s", each: true }) },
  ],
  ["[s]\nx = C:\\\n", { lines: k({ section: "s" }) }, /could continue.*set "format"/, {
    format: "plain",
  }],
  ["[s]\nb = 1\n  9\n", { lines: k({ section: "s", before: "9" }) }, /would split.*set "format"/, {
    format: "ini",
  }],
  [
    "[s]\nk = a\nu = 1\n",
    { lines: [k({ section: "s" }), { section: "s", line: "  --x" }] },
    /would continue.*set "format"/,
    { format: "ini" },
  ],
  [
    "deb http://a\n",
    { lines: { line: "deb https://\\1", replaces: "^deb http://(.*)" } },
    /write the whole line, or begin each group with \(\?:/,
    { lines: { line: "deb https://a", replaces: "^deb http://(.*)" } },
    { lines: { line: "deb https://\\1", replaces: "^deb http://(?:.*)" } },
  ],
  [
    TWO_SECTIONS,
    { lines: { absent: "^.t.$" } },
    /"format" to ini .*, or list its lines/,
    { format: "ini" },
    { lines: [{ absent: "^.t.$" }, "k = 1"] },
  ],
  [
    "backend a\n  mode tcp\nbackend b\n  mode http\n",
    { lines: { absent: "^backend b" } },
    /"format" to indented/,
    { format: "indented" },
  ],
  ["backend a\nbackend b\nmode http\n", { lines: { absent: "^backend b" } }, /too with "absent"/, {
    lines: { absent: "^backend b|^mode http" },
  }],
]);

testAdvice("the advice on a refused edit of an INI file works", "file_lines", { format: "ini" }, [
  [
    TWO_SECTIONS,
    { lines: k() },
    /select one with "section", or set "each: true"/,
    { lines: k({ section: "s" }) },
    { lines: k({ each: true }) },
  ],
  [
    "[s]\n[t]\n",
    { lines: k() },
    /name one in "section", or write section: ""/,
    { lines: k({ section: "s" }) },
    { lines: k({ section: "" }) },
  ],
  ["[s]\n[s]\n", { lines: { section: "s", line: "k = 2" } }, /"each: true" and "replaces"/, {
    lines: k({ section: "s", each: true }),
  }],
  ["[s]\n  k = 1\n", { lines: k({ replaces: "^k" }) }, /begin its expression with \^\\s\*/, {
    lines: k(),
  }],
  [
    "k = 1\n  b = 1\n",
    { lines: k() },
    /to indented if .* or to plain/,
    { format: "indented" },
    { format: "plain" },
  ],
  ["k = C:\\\nb = 1\n", { lines: k() }, /set "format" to plain/, { format: "plain" }],
]);

const MASTER = "smtp inet\n  -o a=1\n";

testAdvice("the advice on a refused edit of an indented file works", "file_lines", {
  format: "indented",
}, [
  [
    MASTER,
    { lines: { line: "-o a=2", replaces: "a=" } },
    /indent "line" .* or make "replaces" narrower/,
    { lines: { line: "  -o a=2", replaces: "a=" } },
    { lines: { line: "-o a=2", replaces: "^-o a=" } },
  ],
  [MASTER, { lines: ["smtp inet", "  -o b=1"] }, /give item 1 "replaces"/, {
    lines: [{ line: "smtp inet", replaces: "^smtp" }, "  -o b=1"],
  }],
  [
    MASTER,
    { lines: "  -o b=1" },
    /remove its indentation, or name that value in "section"/,
    { lines: "-o b=1" },
    { lines: { section: "smtp", line: "  -o b=1" } },
  ],
  [MASTER, { lines: { section: "587", line: "-o b=1" } }, /add that block first/, {
    lines: ["587 inet", { section: "587", line: "-o b=1" }],
  }],
  [
    MASTER,
    { lines: { line: "25 inet", replaces: "^smtp" } },
    /list its new lines after that item, or set "format" to plain/,
    { lines: [{ line: "25 inet", replaces: "^smtp" }, "  -o b=1"] },
    { format: "plain" },
  ],
]);

testAdvice("the advice on a refused edit of a file with braces works", "file_lines", {
  format: "braces",
}, [
  [
    SERVERS,
    { lines: gzip({ section: "server" }) },
    /make it narrower, or set "each: true" and "replaces"/,
    { lines: gzip({ section: "server[listen 80]" }) },
    { lines: gzip({ section: "server", replaces: "gzip", each: true }) },
  ],
  [
    SERVERS,
    { lines: marked({ block: "a;", section: "server" }) },
    /make it narrower, or place the block with "before" alone/,
    { lines: marked({ block: "a;", section: "server[listen 80]" }) },
    { lines: marked({ block: "a;", before: "listen 81" }) },
  ],
  [SERVERS, { lines: gzip() }, /write section: ""/, { lines: gzip({ section: "" }) }],
  [
    "s {\n  a 1;\n  b 1;\n}\n",
    { lines: { section: "s[a 1]", line: "a 2;", replaces: "a " } },
    /select the block by what stays/,
    { lines: { section: "s[b 1]", line: "a 2;", replaces: "a " } },
  ],
  ["a 1; b 1;\n", { lines: { line: "a 2;", replaces: "^a" } }, /set "format" to plain/, {
    format: "plain",
  }],
  ["/a\n/b\n{\n}\n", { lines: { absent: "^/a" } }, /set "format" to plain/, { format: "plain" }],
  [
    `${"a {\n".repeat(101)}${"}\n".repeat(101)}`,
    { lines: gzip() },
    /line 101 is nested over 100 levels deep.*to plain/,
    { format: "plain" },
  ],
]);

Deno.test("the advice on a doubtful edit works", async () => {
  const rows = [
    [
      TWO_SECTIONS,
      k(),
      /"section", "before" or "each: true"/,
      { section: "s" },
      { each: true },
      { before: "^.t" },
    ],
    ["[s]\n[t]\n", k(), /"section" or "before"/, { section: "s" }, { before: "^.t" }],
    ["k = 1\nk_max = 1\n", k(), /match the whole key/, { replaces: "^#?k[\\s=]" }],
  ];
  for (const [text, item, advice, ...fixes] of rows) {
    assertMatch(
      (await editFile("file_lines", { lines: item }, text)).outcome.codes[0].text,
      advice,
    );
    for (const fix of fixes) {
      const fields = { format: "ini", lines: { ...item, ...fix } };
      const { outcome, after } = await editFile("file_lines", fields, text);
      assertEquals(outcome.codes, undefined, JSON.stringify(fix));
      assertNotEquals(after, text);
    }
  }
});

Deno.test("the advice on a suspicious item works", () => {
  const rows = [
    [[{ line: "a $1", replaces: "^a (.*)" }], /write the whole line/, [{
      line: "a b",
      replaces: "^a (.*)",
    }]],
    [[{ line: "a ${x}", replaces: "^a (?P<x>.*)" }], /write the whole line/, [{
      line: "a b",
      replaces: "^a (?P<x>.*)",
    }]],
    [[{ absent: "ALL=(ALL)" }], /between \\Q and \\E/, [{ absent: "\\QALL=(ALL)\\E" }]],
    [[{ absent: "a=$PATH" }], /between \\Q and \\E/, [{ absent: "\\Qa=$PATH\\E" }]],
    [[{ absent: "^a\\s\\+b" }], /write \+ for the operator/, [
      { absent: "^a\\s+b" },
      { absent: "^a\\s[+]b" },
    ]],
    [[{ section: "s", line: "k = 2" }], /replaces: "\^#\?KEY \*="/, [
      k({ section: "s", replaces: "^#?k *=" }),
    ]],
    [[k({ before: "^match " })], /begin it with "\(\?i\)"/, [k({ before: "(?i)^match " })]],
    [[k({ before: "BOF" })], /matches the first line/, [k({ before: "." })]],
    [["}", "}"], /as a "block"/, [marked({ block: "}\n}" })]],
  ];
  for (const [items, advice, fixed] of rows) {
    assert(warnOfRules(items).some((warning) => advice.test(warning.message)), String(advice));
    assertEquals(warnOfRules(fixed), []);
  }
});
