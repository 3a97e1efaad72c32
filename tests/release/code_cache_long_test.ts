/** The code caches of the executable. They work only with the Deno that has built it. */
import { assertEquals } from "@std/assert";
import { pathToFileURL } from "node:url";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { LAZY_LIBRARIES } from "../../lib/base/deno/startup/bundled_script.ts";
import { engineFlags } from "../../scripts/build/engine_flags.ts";
import { mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";

const BUNDLE = `${PROJECT}dist/bundle/`;
const COMPILER = Deno.env.get("DENO_COMPILE");
const isBuilt = COMPILER !== undefined && exists(`${BUNDLE}main.cache`);
const because = isBuilt ? "" : " (skipped: needs an executable that DENO_COMPILE has built)";

Deno.test(`all scripts use their code caches${because}`, { ignore: !isBuilt }, async () => {
  const folder = pathToFileURL(BUNDLE).href;
  const program = `
    const { runBundledScript } = await import("${folder}bundled_script.js");
    console.log(runBundledScript(new URL("${folder}" + Deno.args[0])).usesCache);`;
  for (const script of ["main", "cli", "small_cli", ...LAZY_LIBRARIES]) {
    const args = ["eval", ...engineFlags(), program, script];
    assertEquals(await mustRun({ program: COMPILER, args, directory: PROJECT }), "true\n", script);
  }
});
