import { assert, assertEquals, assertMatch, assertRejects, assertThrows } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import { plan, probeOn } from "../../../../tests/support/plan_tables.ts";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { UsageError } from "../../../base/errors.ts";
import { checkType } from "../../registry.ts";

/** The file after the repair of `file_lines`, with one character for each byte; undefined if it passes. */
async function editLines(bytes: string, lines: unknown[]): Promise<string | undefined> {
  const [host, type, fields] = [new FakeHost(), checkType("file_lines")!, { path: "/a", lines }];
  host.files.set("/a", Uint8Array.from(bytes, (each) => each.charCodeAt(0)));
  let seen;
  const { signal } = new AbortController();
  const { status } = await type.probe(fields, {
    host,
    signal,
    keepSeen: (each) => {
      seen = each;
    },
  });
  const [write] = type.repair!.plan(fields, seen).operations;
  assertEquals(status === "pass", write === undefined);
  return write && atob(write.content.base64);
}

Deno.test("the plans of file_lines", async () => {
  const a = { line: "a 2", replaces: "^#?a " };
  const rows = [
    ["#a 0\nb\na 1\n", [a], "a 2\nb\n"],
    ["b\n", [a], "b\na 2\n"],
    ["b", [a], "b\na 2\n"],
    ["", ["a"], "a\n"],
    ["b\nMatch x\nMatch y\n", [{ ...a, before: "^Match" }], "b\na 2\nMatch x\nMatch y\n"],
    ["b\n", [{ ...a, before: "^Match" }], "b\na 2\n"],
    ["Match x\na 1\n", [{ ...a, before: "^Match" }], "a 2\nMatch x\na 1\n"],
    ["a 0\na 1\nMatch x\na 1\n", [{ ...a, before: "^Match" }], "a 2\nMatch x\na 1\n"],
    ["a\nMatch x\na\n", [{ absent: "^a$", before: "^Match" }], "Match x\na\n"],
    ["Match x\na\n", [{ line: "a", before: "^Match" }], "a\nMatch x\na\n"],
    ["b\r\na 1\r\n", [a, "c"], "b\r\na 2\r\nc\r\n"],
    ["\xef\xbb\xbfa 1\n\xe9\xff", [a], "\xef\xbb\xbfa 2\n\xe9\xff"],
    ["x\n", [{ line: "$& \\1 é", replaces: "(?:x)" }], "$& \\1 \xc3\xa9\n"],
    ["a\nb\na\n", [{ absent: "^a$" }], "b\n"],
    ["#x\ny\n", [{ line: "y", replaces: "^#x" }], "y\n"],
    ["a\nb\na", ["a", { absent: "c" }], undefined],
    ["a.b\n", ["a*b"], "a.b\na*b\n"],
  ];
  for (const [before, lines, after] of rows) assertEquals(await editLines(before, lines), after);
});

Deno.test("after file_lines has edited any file, it has the lines and passes", async () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const pieces = ["a 1", "#a", "b", "c", " ", "\n", "\n", "\r\n", "\xe9"];
    const before = Array.from({ length: random.below(12) }, () => random.pick(pieces)).join("");
    const rules = [
      { line: "a 2", replaces: "^#a", before: "c" },
      { line: "b", replaces: "b" },
      { absent: "^c" },
    ]
      .filter((_, index) => index === seed % 3 || random.chance(0.5));
    const after = await editLines(before, rules) ?? before;
    assertEquals(await editLines(after, rules), undefined, `${seed}`);
    assert(rules.every(({ line }) => !line || after.split(/\r?\n/).includes(line)), `${seed}`);
  }
});

Deno.test("file_lines refuses items that cannot hold", () => {
  const { kind } = checkType("file_lines")!.fields.lines;
  const wrong = [
    ["a\nb"],
    [{ line: 5 }],
    [{ line: "a", regexp: "a" }],
    [{ line: "a", absent: "a" }],
    [{ replaces: "a" }],
    [{ absent: "/^a/" }],
    [{ absent: "#*" }],
    [{ line: "a", replaces: "(" }],
    [{ block: "a" }],
    [{ block: "a", marker: "\n# {mark}" }],
    [{ block: "a", marker: "# ours" }],
    [{ block: "a", marker: "# {mark}", replaces: "a" }],
    [{ block: "# END", marker: "# {mark}" }],
    [{ block: "a", marker: "# {mark}" }, { block: "b", marker: "# {mark}" }],
    [{ line: "a", section: "[main]" }],
    [{ line: "a 1", section: "main" }, { absent: "^a" }],
    ["Port 22", { absent: "^Port" }],
    [{ line: "Port 22", replaces: "^Port" }, "PortForward no"],
  ];
  for (const lines of wrong) {
    assertThrows(() => kind.read(lines), UsageError, undefined, JSON.stringify(lines));
  }
});

Deno.test("an item with a section changes only that section", async () => {
  const port = (section: string, value = 2) => ({ section, line: `p=${value}`, replaces: "^p=" });
  const rows = [
    ["p=0\n[a]\np=1\n[b]\np=1\n", [port("a")], "p=0\n[a]\np=2\n[b]\np=1\n"],
    ["[a]\nx\n\n# of b\n[b]\np=2\n", [port("a")], "[a]\nx\np=2\n\n# of b\n[b]\np=2\n"],
    ["[a]\n[b]\n [ a ] ; again\np=3\n", [port("a")], "[a]\n[b]\n [ a ] ; again\np=2\n"],
    ["[b]\r\np=1", [port("a")], "[b]\r\np=1\r\n\r\n[a]\r\np=2\r\n"],
    ["[a b.c]\nq=[1] ;;\np=1\n", [port("a b.c")], "[a b.c]\nq=[1] ;;\np=2\n"],
    ["[a]\np=1\n", [port("")], "p=2\n[a]\np=1\n"],
    ["", [port("a"), port("b", 3)], "[a]\np=2\n\n[b]\np=3\n"],
    ["[a]\np=1\n[b]\np=1\n", [{ section: "b", absent: "^p=" }], "[a]\np=1\n[b]\n"],
    ["[a]\np=1\n", [{ section: "b", absent: "^p=" }], undefined],
  ];
  for (const [before, lines, after] of rows) assertEquals(await editLines(before, lines), after);
});

const block = (text: string, more = {}) => ({ block: text, marker: "# {mark} x", ...more });
const marked = (text: string) => `# BEGIN x\n${text}# END x\n`;

Deno.test("a block has exactly its lines between its markers", async () => {
  const line = { line: "a 2", replaces: "^a ", before: "^Match" };
  const rows = [
    ["a", [block("}\n\n}\n")], `a\n${marked("}\n\n}\n")}`],
    [`${marked("b\nc\nd\n")}a\n`, [block("c")], `${marked("c\n")}a\n`],
    [`${marked("b\n")}a\n${marked("b\n")}`, [block("b")], `${marked("b\n")}a\n`],
    [`a\n${marked("b\n")}c\n`, [block("")], "a\nc\n"],
    [marked("b\n"), [block("b\n")], undefined],
    ["# BEGIN x2\n# END x2\n", [block("b")], `# BEGIN x2\n# END x2\n${marked("b\n")}`],
    ["a\r\n", [block("  b")], "a\r\n# BEGIN x\r\n  b\r\n# END x\r\n"],
    [`Match\n${marked("b\n")}`, [block("b", { before: "^Match" })], `${marked("b\n")}Match\n`],
    ["[s]\n[t]\n", [block("b", { section: "s" })], `[s]\n${marked("b\n")}[t]\n`],
    ["", [block("Match\na 1"), line], `a 2\n${marked("Match\na 1\n")}`],
    [marked("Match\n"), [line], `a 2\n${marked("Match\n")}`],
  ];
  for (const [before, lines, after] of rows) assertEquals(await editLines(before, lines), after);
});

Deno.test("a file with a lone marker fails, and is not written", async () => {
  const fields = { path: "/a", lines: [block("b")] };
  for (const text of ["# BEGIN x\nrest\n", "# END x\n", `# BEGIN x\nrest\n${marked("b\n")}`]) {
    const host = new FakeHost();
    host.files.set("/a", text);
    const { outcome, seen } = await probeOn(host, "file_lines", fields);
    assertMatch(outcome.reason, /line 1 (has no end marker|ends no block)/);
    assertMatch(plan("file_lines", fields, seen), /correct .a by hand/);
  }
});

Deno.test("one repair is enough for any mixture of sections and blocks", async () => {
  const pieces = ["[s]\n", "[t]\n", "a 1\n", "c\n", "\n", "# note\n", marked("old\n")];
  for (let seed = 0; seed < 300; seed++) {
    const random = new SeededRandom(seed);
    const before = Array.from({ length: random.below(8) }, () => random.pick(pieces)).join("");
    const scope = () => random.pick([{}, { section: "s" }, { section: "" }, { before: "^c" }]);
    const rules = [{ line: "a 2", replaces: "^a ", ...scope() }, block("a 3\nb", scope())];
    if (random.chance(0.5)) rules.reverse();
    const after = await editLines(before, rules) ?? before;
    assertEquals(await editLines(after, rules), undefined, `${seed}`);
    assert(after.includes(marked("a 3\nb\n")) && after.includes("a 2\n"), `${seed}`);
  }
});

Deno.test("a section is not ended by a value in brackets, or added in another letter case", async () => {
  const absent = [{ section: "s", absent: "^k" }];
  for (const value of ["[::1]", "[1, 2]", "[fe80::1]", '["a"]']) {
    assertEquals(await editLines(`[s]\na =\n  ${value}\nk\n`, absent), `[s]\na =\n  ${value}\n`);
  }
  assertEquals(await editLines("[s]\n  [t]\nk\n", absent), undefined);
  await assertRejects(() => editLines("[S]\nk\n", absent), Error, "line 1 has another letter case");
});

const SET_KEY = { section: "s", line: "k = 2", replaces: "^[# ]*k *=" };

Deno.test("a value is replaced with its continuation lines, and other settings stay", async () => {
  const rows = [
    ["k = 1\n  10.0.0.1\n# note\n\n    more\nb = 1\n", "k = 2\n# note\n\nb = 1\n"],
    ["k = a \\\n  B=1 \\\n-c\nb = 1\n", "k = 2\nb = 1\n"],
    ["k = [\n  1,\n]\nb = 1\n", "k = 2\nb = 1\n"],
    ["b = x \\\n  k=1\n", "b = x \\\n  k=1\nk = 2\n"],
    ["  a = 1\nk = 1\n  b = 1\n  flag\n", "  a = 1\nk = 2\n  b = 1\n  flag\n"],
    ["#k = 0\n[s]\nk = 1\n", "#k = 0\n[s]\nk = 2\n"],
    ["k = 2\n[s]\nk = 2\n", undefined],
    ["k = 2\n  b = 1\n", undefined],
  ];
  for (const [before, after] of rows) {
    assertEquals(await editLines(`[s]\n${before}`, [SET_KEY]), after && `[s]\n${after}`);
  }
  const both = [SET_KEY, { section: "s", line: "  3" }];
  assertEquals(await editLines("[s]\nk = 2\n  3\n", both), undefined);
});

Deno.test("an ambiguous edit of a section is refused", async () => {
  const rows = [
    ["k = 1\n[s]\nk = 3\n", "repeated in line 3"],
    ["id = 1\n[s]\nid = 2\n", "repeated in line 3"],
    ["k = 1\n  b = 1\n", "line 3 could be a setting"],
    ["k = 1\n  skip-dns\n", "line 3 could be a setting"],
    ["b =\n  k = 1\n", "line 3 could be a setting"],
    ["k = C:\\\nb = 1\n", "line 3 could be a setting"],
    ["k = 1\n[b] // c\nk = 1\n", "line 3 could begin another section"],
    ["[b] // c\n", "line 2 could begin another section"],
    ["x = 1 \\\n", "could continue the value in line 2"],
    ["b = 1\n  9\n", "split the value that begins in line 2", { before: "9" }],
  ];
  for (const [text, reason, more] of rows) {
    await assertRejects(() => editLines(`[s]\n${text}`, [{ ...SET_KEY, ...more }]), Error, reason);
  }
});

Deno.test("a surplus line of a value fails, and the same key in another section does not", async () => {
  for (
    const [text, status] of [
      ["k = 2\n  3", "fail"],
      ["k = 2\n[s]\nk = 2", "pass"],
      ["k = 2", "pass"],
    ]
  ) {
    const host = new FakeHost();
    host.files.set("/a", `[s]\n${text}`);
    const { outcome } = await probeOn(host, "file_lines", { path: "/a", lines: [SET_KEY] });
    assertEquals(outcome.status, status, text);
  }
});

Deno.test("an item that replaces a setting with another key is reported", async () => {
  const rows = [
    ["#max = 1\nmax_per_hour = 5", "max = 2", "^#?max", "line 2 (item 1)"],
    ["max_per_hour = 5", "max = 2", "^#?max", "line 1 (item 1)"],
    ["Port 22\nGatewayPorts no", "Port 22", "Port", "line 2 (item 1)"],
    ["log level = 1\nlog file = a", "log level = 2", "^log", "line 2 (item 1)"],
    ["Max-Size=1\nmax_size = 3\n#max_sizes = 1", "max_size = 2", "(?i)max"],
    ["env[TMP] = a\nenv[TMPDIR] = b", "env[TMP] = c", "^env.TMP", "line 2 (item 1)"],
    ["OldName yes", "NewName yes", "^OldName"],
    ["10.0.0.1 db\n10.0.0.2 db", "10.0.0.3 db", " db$"],
  ];
  for (const [text, line, replaces, place] of rows) {
    const host = new FakeHost();
    host.files.set("/a", text);
    const { outcome } = await probeOn(host, "file_lines", {
      path: "/a",
      lines: [{ line, replaces }],
    });
    assertEquals(outcome.codes?.[0].text.match(/line.*\)/)[0], place, text);
  }
});

Deno.test("no edit leaves half of a value", async () => {
  const values = [
    "k = a \\\n  rest",
    "k a \\\nrest",
    "k =\n  rest,\n  rest",
    'k = [\n"rest",\n] # rest',
    "k=(a\nrest)",
    'k="a\nrest"',
    'k = """\nrest = 1\nrest"""',
    "k:\n- rest",
    "k: |\n  rest",
  ];
  for (const value of values) {
    for (const item of [{ line: "k = 2", replaces: "^k" }, { absent: "^k" }]) {
      const before = `[s]\n${value}\nb = 1\n`;
      const whole = `[s]\n${item.line ? "k = 2\n" : ""}b = 1\n`;
      await assertRejects(() => editLines(before, [item]), Error, "half of a value in line 3");
      assertEquals(await editLines(before, [item, { absent: "rest" }]), whole);
      assertEquals(await editLines(before, [{ ...item, section: "s" }]).catch(() => whole), whole);
    }
  }
  const list = "k = a \\\n  b \\\n  c\nd = 1\n";
  await assertRejects(() => editLines(list, [{ absent: "c" }]), Error, "half of a value in line 2");
  assertEquals(await editLines(list, [{ absent: "b" }]), "k = a \\\n  c\nd = 1\n");
  assertEquals(
    await editLines(list, [{ line: "k = z \\", replaces: "^k" }]),
    list.replace("a", "z"),
  );
  for (const line of ["k = C:\\", 'k = "typo', "k = [typo"]) {
    assertEquals(await editLines(`${line}\nb = ["x"]\n`, [{ absent: "^k" }]), 'b = ["x"]\n');
  }
});

Deno.test("no edit leaves half of a directive that ends with a semicolon", async () => {
  const before = "http {\n  types a\n    b '{'\n    c; # why\n  gzip on;\n}\n";
  const whole = { line: "  types z;", replaces: "types" };
  for (const item of [whole, { absent: "types" }, { absent: "c;" }]) {
    await assertRejects(() => editLines(before, [item]), Error, "half of a value");
  }
  assertEquals(
    await editLines(before, [whole, { absent: "^    " }]),
    "http {\n  types z;\n  gzip on;\n}\n",
  );
  assertEquals(await editLines(before, [{ absent: " b " }]), before.replace("    b '{'\n", ""));
  assertEquals(await editLines(before, [{ absent: "gzip" }]), before.replace("  gzip on;\n", ""));
});

Deno.test("a value of several items takes in no other setting, and continues none", async () => {
  for (const start of ["k = b \\", "k = b"]) {
    const items = [{ line: start, replaces: "^k" }, { line: "  --x" }].map((item) => ({
      ...item,
      section: "s",
    }));
    await assertRejects(() => editLines("[s]\nk = a\nuser = app\n", items), Error, "value in");
    assertEquals(
      await editLines("[s]\nuser = app\nk = a\n", items),
      `[s]\nuser = app\n${start}\n  --x\n`,
    );
  }
  assertEquals(
    await editLines("k=a\nb=1\n", [{ line: "k=C:\\", replaces: "^k" }]),
    "k=C:\\\nb=1\n",
  );
});

Deno.test("a setting is no duplicate of a line in a string", async () => {
  const before = '[s]\nt = """\nport = 1\n"""\nport = 2\n';
  const item = { section: "s", line: "port = 3", replaces: "^port =" };
  await assertRejects(() => editLines(before, [item]), Error, "line 3, which is inside a string");
  assertEquals(
    await editLines(before, [{ ...item, replaces: "^port = 2" }]),
    before.replace("2", "3"),
  );
});
