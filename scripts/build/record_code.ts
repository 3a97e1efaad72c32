/**
 * Runs the bundled program whose script the variable `GOSSIPCHECK_RECORD` names, without `.js`, and
 * writes its code cache to the file `NAME.recorded`. It holds all that has run until the exit.
 * The daemon, which runs before all other programs, also writes the caches of the lazy libraries.
 * @module
 */
import { pathToFileURL } from "node:url";
import { LAZY_LIBRARIES, runBundledScript } from "../../lib/base/deno/startup/bundled_script.ts";

const path = Deno.env.get("GOSSIPCHECK_RECORD") ?? "";
const { exports, createCache } = runBundledScript(pathToFileURL(path));
for (const library of exports.runDaemon === undefined ? [] : LAZY_LIBRARIES) {
  const url = new URL(library, pathToFileURL(path));
  Deno.writeFileSync(new URL(`${url}.cache`), runBundledScript(url).createCache());
}
// The program gives up the permission to write files.
const file = Deno.openSync(`${path}.recorded`, { write: true, create: true, truncate: true });

function record(): void {
  const cache = createCache();
  for (let written = 0; written < cache.length;) written += file.writeSync(cache.subarray(written));
}

const exit = Deno.exit;
Deno.exit = (status) => {
  record();
  return exit(status);
};
await (exports.runDaemon ?? exports.runGcheck)?.(Deno.args);
