/** The scripts that the build makes do what their sources say. */
import { assertEquals, assertNotMatch } from "@std/assert";
import { join } from "@std/path";
import { buildScripts } from "../../../scripts/build/bundler.ts";
import { mustRun } from "../../support/process.ts";

const SOURCE = `
const open = (name: string) => ({
  use: () => console.log("use " + name),
  [Symbol.dispose]: () => console.log("dispose " + name),
});
function readOnce() {
  using file = open("file");
  file.use();
}
async function awaitOnce() {
  await using lock = open("lock");
  return lock.use();
}
readOnce();
awaitOnce();
`;

/** Builds `source.ts` of these files, and returns the text of its script and what that prints. */
async function buildAndRun(files: Record<string, string>) {
  await using cleanup = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(folder, name), text);
  }
  await buildScripts({ modules: [join(folder, "source.ts")], format: "cjs" }, folder);
  const script = join(folder, "source.js");
  const output = await mustRun({ program: Deno.execPath(), args: ["run", script] });
  return { text: await Deno.readTextFile(script), lines: output.trim().split("\n") };
}

Deno.test("a using in a built script disposes, also if only the next statement uses it", async () => {
  const { lines } = await buildAndRun({ "source.ts": SOURCE });
  assertEquals(lines, ["use file", "dispose file", "use lock", "dispose lock"]);
});

Deno.test("a built script has no path of the machine that has built it", async () => {
  const { text, lines } = await buildAndRun({
    "source.ts": 'import("./lazy.ts");',
    "lazy.ts": 'console.log("loaded"); export {};',
  });
  assertEquals(lines, ["loaded"]);
  assertNotMatch(text, /lazy\.ts/);
});
