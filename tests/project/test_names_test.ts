/** Tests are not type-checked, so a name that a rare test has lost would show only in the full run. */
import { assertEquals, assertGreater } from "@std/assert";
import { dirname, join } from "@std/path";
import { filesBelow } from "../../scripts/docs/pages.ts";
import { runCommand } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

/** The globals of the functions that tests evaluate in a browser. */
const IN_BROWSER = ["CanvasRenderingContext2D", "labels", "scrollY"];

Deno.test("no test uses a name that is not defined", async () => {
  const flags = "--no-config --rules-tags= --rules-include=no-undef --json --ignore=tests/data";
  const args = ["lint", ...flags.split(" "), "tests"];
  const { stdout } = await runCommand({ program: Deno.execPath(), args, directory: PROJECT });
  const names = JSON.parse(stdout).diagnostics.filter(({ code }) => code === "no-undef")
    .map(({ message }) => message.split(" ")[0]).filter((name) => !(name in globalThis));
  assertEquals([...new Set(names)].sort(), IN_BROWSER, `see where with: deno ${args.join(" ")}`);
});

const read = (path: string) => Deno.readTextFileSync(join(PROJECT, path));

/** The items between braces that exist at run time, each as its name and its optional alias. */
function listValues(items: string): string[][] {
  return items.split(",").map((item) => item.trim())
    .filter((item) => item !== "" && !item.startsWith("type ")).map((item) => item.split(" as "));
}

/** The names of the values that a module exports. */
function listExports(path: string): string[] {
  const find = (pattern: RegExp) => [...read(path).matchAll(pattern)].map(([, found]) => found);
  return [
    ...find(/^export (?:async |abstract )?(?:function\*?|const|let|class) (\w+)/gm),
    ...find(/^export (?:const )?[{[]([^}\]]*)/gm).flatMap(listValues).map((item) => item.at(-1)),
    ...find(/^export \* from "(\.[^"]+)"/gm).flatMap((it) => listExports(join(dirname(path), it))),
  ];
}

Deno.test("each module that a test imports exists, and exports the imported names", () => {
  const tests = ["lib", "scripts", "tests"].flatMap((folder) => filesBelow(PROJECT, folder))
    .filter((path) => /^tests\/(?!data\/).*\.ts$|_(test|bench)\.ts$/.test(path));
  const imports = tests.flatMap((test) =>
    [...read(test).matchAll(/^import \{([^}]*)\} from "(\.[^"]+)"/gm)].map(([, items, path]) => (
      { test, path: join(dirname(test), path), names: listValues(items).map(([name]) => name) }
    ))
  );
  assertGreater(imports.length, 1_000);
  const missing = [...Map.groupBy(imports, ({ path }) => path)].flatMap(([path, uses]) => {
    const exported = listExports(path);
    return uses.flatMap(({ test, names }) =>
      names.filter((name) => !exported.includes(name)).map((name) => `${test}: ${name} of ${path}`)
    );
  });
  assertEquals(missing, []);
});
