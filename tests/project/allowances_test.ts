/**
 * The table of allowances in tests/sim/README.md has exactly those of the models, and each limit that it quotes is
 * a row of docs/reference/limits.md.
 */
import { assertEquals, assertGreater } from "@std/assert";
import { join } from "@std/path";
import { PROJECT } from "../support/programs.ts";

const FOLDERS = ["tests/sim", "tests/drill/judge"];

const read = (path) => Deno.readTextFileSync(join(PROJECT, path));
const listQuoted = (text) => Array.from(text.matchAll(/"([^"]+)"/g), ([, words]) => words);

function* listSources(folder) {
  for (const { name, isDirectory } of Deno.readDirSync(join(PROJECT, folder))) {
    if (isDirectory) yield* listSources(`${folder}/${name}`);
    else if (name.endsWith(".ts")) yield `${folder}/${name}`;
  }
}

/** The cells of each row of each table, without the targets of links. */
function listRows(markdown) {
  return markdown.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1").split("\n")
    .filter((line) => line.startsWith("| "))
    .map((line) => line.split("|").slice(1, -1).map((cell) => cell.trim()));
}

/** The keys of a list of allowances, or the names in the comments of another file. */
async function listAllowances(path) {
  if (path.endsWith("/allowances.ts")) {
    return Object.keys((await import(`../../${path}`)).ALLOWANCES);
  }
  return Array.from(read(path).matchAll(/\bAllowance "([^"]+)"/g), ([, name]) => name);
}

const section = read("tests/sim/README.md").split(/^## /m).find((it) =>
  it.startsWith("Allowances")
);
const rows = listRows(section).slice(2);

Deno.test("the table of allowances has exactly those of the models", async () => {
  const paths = FOLDERS.flatMap((folder) => [...listSources(folder)]);
  const inCode = (await Promise.all(paths.map(listAllowances))).flat();
  const inTable = rows.flatMap(([, names]) => names.split(", "));
  assertGreater(inCode.length, 0);
  assertEquals([...new Set(inTable)].sort(), [...new Set(inCode)].sort());
});

Deno.test("each allowance quotes a row of limits.md, or says why it is no limit", () => {
  const limits = listRows(read("docs/reference/limits.md")).map(([limit]) => limit);
  const wrong = rows.filter(([, , cell]) => {
    if (cell.startsWith("No limit: ")) return false;
    const quotes = listQuoted(cell);
    return quotes.length === 0 || !quotes.every((it) => limits.some((row) => row.includes(it)));
  });
  assertEquals(wrong, [], "quote the present words of the row in tests/sim/README.md");
});
