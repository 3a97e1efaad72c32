import { assertEquals, assertStringIncludes } from "@std/assert";
import { displayWidth } from "./display_width.ts";
import { table } from "./table.ts";

function rendered(names: readonly string[], color = false): string {
  const rows = names.map((text) => [{ text, style: "red" as const }, { text: "" }, { text: "up" }]);
  return table(["node", "empty in every row", "state"], { rows, color });
}

Deno.test("columns are aligned by terminal width", () => {
  const cases: [string, string][] = [
    ["web-1", "web-1     "],
    ["日本語", "日本語    "], // wide: 2 columns each
    ["한국", "한국      "],
    ["ｗｅｂ", "ｗｅｂ    "], // full-width forms
    ["ｶﾅ", "ｶﾅ        "], // half-width forms
    ["👍👍", "👍👍      "], // emoji
    ["👍🏽", "👍🏽        "], // with a skin tone
    ["🇩🇪", "🇩🇪        "], // a flag of two letters
    ["e\u0301te\u0301", "e\u0301te\u0301       "], // combining accents take no column
    ["größe", "größe     "],
  ];
  const lines = cases.map(([, cell]) => `${cell}  up\n`);
  assertEquals(
    rendered([...cases.map(([name]) => name), "ten-column"]),
    [
      "node        state\n",
      ...lines,
      "ten-column  up\n",
    ].join(""),
  );
});

Deno.test("colors do not count as width", () => {
  assertEquals(
    rendered(["日本", "web-1"], true),
    "\x1b[1mnode\x1b[0m   \x1b[1mstate\x1b[0m\n" +
      "\x1b[31m日本\x1b[0m   up\n" +
      "\x1b[31mweb-1\x1b[0m  up\n",
  );
});

Deno.test("a cell wider than 60 columns moves only its own row", () => {
  for (const long of ["x".repeat(61), "日".repeat(31)]) {
    assertEquals(
      rendered([long, "a"]),
      `node${" ".repeat(58)}state\n${long}  up\na${" ".repeat(61)}up\n`,
    );
  }
});

Deno.test("a table fits every width of a terminal, and says once that it was cut", () => {
  const columns = [{ head: "ID", fixed: true }, "NAME", { head: "EXTRA", optional: true }, "TEXT"];
  const rows = ["x", "日本語 ".repeat(20), "👍🏽".repeat(50)].map((text) =>
    ["0123456789", text, "an optional text", `${text} end`].map((text) => ({ text }))
  );
  for (let width = 10; width < 130; width++) {
    const lines = table(columns, { rows, color: false, columns: width }).trimEnd().split("\n");
    assertEquals(lines.length, 5);
    assertStringIncludes(lines.pop()!, "-v shows all");
    assertEquals(lines.filter((line) => displayWidth(line) > width), []);
    if (width >= 22) assertStringIncludes(lines[1]!, "0123456789");
    assertEquals(lines[0]!.includes("EXTRA"), width >= 52);
  }
  const whole = table(columns, { rows, color: false, columns: 40, verbose: true });
  assertEquals(whole.match(/ end\n/g)?.length, 3);
});

Deno.test("a cell that does not fit shows its text for that case", () => {
  const rows = [[{ text: "web-1.example, web-2.example", ifCut: "2 nodes: web-1.example" }]];
  const rowAt = (columns: number) =>
    table(["NODE"], { rows, color: false, columns }).split("\n")[1];
  assertEquals([rowAt(28), rowAt(15)], ["web-1.example, web-2.example", "2 nodes: web-1…"]);
});

Deno.test("long names can be told apart when they are cut", () => {
  const names = [
    ...["shop", "blog", "blog2"].map((site) => `web/file /etc/nginx/sites-enabled/${site}.conf`),
    ...["a", "b"].flatMap((disk) =>
      ["bytes", "inodes"].map((kind) => `web/file system /srv/${disk} has enough free ${kind}`)
    ),
    "db/日本語の名前がとても長いチェック1",
    "db/日本語の名前がとても長いチェック2",
    "short",
  ];
  for (const columns of [16, 20, 30]) {
    const rows = names.map((text) => [{ text }]);
    const text = table([{ head: "CHECK", names: true }], { rows, color: false, columns });
    const lines = text.split("\n").slice(1, 1 + names.length);
    assertEquals(new Set(lines).size, names.length, text);
    assertEquals(lines.filter((line) => displayWidth(line) > columns), []);
    assertStringIncludes(text, "-v shows all");
    if (columns === 30) assertEquals(lines[0], "web/file /etc/nginx…shop.conf");
  }
});
