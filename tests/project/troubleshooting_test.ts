/**
 * Each message that docs/reference/troubleshooting.md quotes is one that the programs or scripts can
 * print.
 */
import { assertEquals, assertGreater } from "@std/assert";
import { fromFileUrl, join } from "@std/path";

const ROOT = fromFileUrl(new URL("../../", import.meta.url));

function* sources(folder: string): Generator<string> {
  for (const { name, isDirectory } of Deno.readDirSync(join(ROOT, folder))) {
    if (isDirectory) yield* sources(`${folder}/${name}`);
    else if (/(?<!_test|_bench)\.(ts|sh)$/.test(name)) yield `${folder}/${name}`;
  }
}

/** A source without the lines of its comments, and with each sum of strings as one string. */
function textOf(path: string): string {
  return Deno.readTextFileSync(join(ROOT, path)).replace(/^\s*(\/\/|\/?\*|# ).*$/gm, "")
    .replace(/["'`] \+\s*["'`]/g, "");
}

Deno.test("each message of the troubleshooting page is in the source", () => {
  const paths = [
    "main.ts",
    "cli.ts",
    ...["lib", "scripts", "packaging"].flatMap((f) => [...sources(f)]),
  ];
  const source = paths.map(textOf).join("\n");
  const page = Deno.readTextFileSync(join(ROOT, "docs/reference/troubleshooting.md"));
  const firstCells = page.match(/^\| (?!message |---).*? \|/gm) ?? [];
  assertGreater(firstCells.length, 0);
  assertEquals(firstCells.filter((cell) => !cell.includes("`")), []);
  const parts = firstCells.flatMap((cell) => cell.split("`").filter((_, index) => index % 2 === 1))
    .flatMap((message) => message.split("…")).map((part) => part.trim());
  assertEquals(parts.filter((part) => !source.includes(part)), []);
});
