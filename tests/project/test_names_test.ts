/** Tests are not type-checked, so a name that a rare test has lost would show only in the full run. */
import { assertEquals } from "@std/assert";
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
