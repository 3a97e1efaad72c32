/** The bundle that the end-to-end tests run, made by `deno task bundle`. */
import { assertEquals, assertThrows } from "@std/assert";
import { join, resolve } from "@std/path";
import { pathToFileURL } from "node:url";
import {
  LAZY_LIBRARIES,
  runBundledScript,
  WRAPPER,
} from "../../../lib/base/deno/startup/bundled_script.ts";
import { engineFlags } from "../../../scripts/build/engine_flags.ts";
import { mustRun } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const bundle = Deno.env.get("GOSSIPCHECK_BUNDLE") ?? "";

Deno.test({
  name: "no script loads a lazy library at its start",
  ignore: bundle === "",
  async fn() {
    const folder = pathToFileURL(join(resolve(PROJECT, bundle), "/")).href;
    const program = `
      const { runBundledScript } = await import("${folder}bundled_script.js");
      const script = runBundledScript(new URL("${folder}" + Deno.args[0]));
      console.log(script.libraries.size);`;
    for (const script of ["main", "cli", "small_cli", ...LAZY_LIBRARIES]) {
      const args = ["eval", ...engineFlags(), program, script];
      const printed = await mustRun({ program: Deno.execPath(), args, directory: PROJECT });
      assertEquals(printed, "0\n", script);
    }
  },
});

Deno.test({
  name: "no script allocates a table of a million entries when it loads",
  ignore: bundle === "",
  fn() {
    for (const script of ["main", "cli", "server", "worker", "folder_worker", "writer"]) {
      const text = Deno.readTextFileSync(resolve(PROJECT, bundle, `${script}.js`));
      assertEquals(/.{0,40}new \w+(?:16|32|64)Array\(\d{7,}\)/.exec(text)?.[0], undefined, script);
    }
  },
});

Deno.test({
  name: "the scripts of the programs are Latin-1, which V8 holds in half the memory",
  ignore: bundle === "",
  fn() {
    for (const script of ["main", "cli", "small_cli"]) {
      const text = Deno.readTextFileSync(resolve(PROJECT, bundle, `${script}.js`));
      // The bundler escapes such characters in strings, but not in regular expressions.
      assertEquals(/.{0,40}[\u0100-\uffff]/.exec(text)?.[0], undefined, script);
    }
  },
});

Deno.test("a bundled script is strict, as its modules were", () =>
  inTemporaryFolder((folder) => {
    const path = join(folder, "script");
    Deno.writeTextFileSync(`${path}.js`, `${WRAPPER.head}Object.freeze({}).a = 1;${WRAPPER.tail}`);
    assertThrows(() => runBundledScript(pathToFileURL(path)), TypeError, "not extensible");
  }));
