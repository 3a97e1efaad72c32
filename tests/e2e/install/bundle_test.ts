/** The bundle that the end-to-end tests run, made by `deno task bundle`. */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { join, resolve } from "@std/path";
import { pathToFileURL } from "node:url";
import {
  clientScript,
  LAZY_LIBRARIES,
  runBundledScript,
  WRAPPER,
} from "../../../lib/deno/startup/bundled_script.ts";
import { engineFlags } from "../../../scripts/build/engine_flags.ts";
import { commandWords } from "../../../scripts/build/short_script.ts";
import { mustRun } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const bundle = Deno.env.get("GOSSIPCHECK_BUNDLE") ?? "";

Deno.test({
  name: "all scripts use their code caches, and none loads a lazy library at its start",
  ignore: bundle === "",
  async fn() {
    const folder = pathToFileURL(join(resolve(PROJECT, bundle), "/")).href;
    const program = `
      const { runBundledScript } = await import("${folder}bundled_script.js");
      const script = runBundledScript(new URL("${folder}" + Deno.args[0]));
      console.log(script.usesCache, script.libraries.size);`;
    for (const script of ["main", "cli", "short", ...LAZY_LIBRARIES]) {
      const args = ["eval", ...engineFlags(), program, script];
      const printed = await mustRun({ program: Deno.execPath(), args, directory: PROJECT });
      assertEquals(printed, "true 0\n", script);
    }
  },
});

/** What `gcheck run` may load at its start: its script and the code cache of that. */
const RUN_BUDGET_BYTES = 1_050_000;

Deno.test({
  name: "gcheck run loads no more than its budget",
  ignore: bundle === "",
  fn() {
    const path = resolve(PROJECT, bundle, clientScript(["run", "uptime"], commandWords()));
    const bytes = Deno.statSync(`${path}.js`).size + Deno.statSync(`${path}.cache`).size;
    assert(bytes <= RUN_BUDGET_BYTES, `${bytes} bytes: import what few commands need dynamically`);
  },
});

Deno.test({
  name: "the scripts of the programs are Latin-1, which V8 holds in half the memory",
  ignore: bundle === "",
  fn() {
    for (const script of ["main", "cli", "short"]) {
      const text = Deno.readTextFileSync(resolve(PROJECT, bundle, `${script}.js`));
      // The bundler escapes such characters in strings, but not in regular expressions.
      assertEquals(/.{0,40}[\u0100-\uffff]/.exec(text)?.[0], undefined, script);
    }
  },
});

Deno.test("only a line that cannot name another command gets the short script", () => {
  const scriptOf = (line: string) => clientScript(line.split(" "), commandWords());
  for (const line of ["run systemctl status", "-o json members", "help", "-version"]) {
    assertEquals(scriptOf(line), "short", line);
  }
  for (const line of ["check", "-file run check", "-quiet status", "__complete run"]) {
    assertEquals(scriptOf(line), "cli", line);
  }
});

Deno.test("a bundled script is strict, as its modules were", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "script");
    Deno.writeTextFileSync(`${path}.js`, `${WRAPPER.head}Object.freeze({}).a = 1;${WRAPPER.tail}`);
    assertThrows(() => runBundledScript(pathToFileURL(path)), TypeError, "not extensible");
  }));
