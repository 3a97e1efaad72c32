/** Finds the keys of all codecs, including those that are not exported. @module */
import { assert } from "@std/assert";
import { fromFileUrl } from "@std/path";
import type { SourceModule } from "./sources.ts";

const CONFIG = new URL("../../../deno.json", import.meta.url);
const CODECS = import.meta.resolve("../../../lib/base/msgpack_codec.ts");
const PRINTING_CODECS = import.meta.resolve("./printing_codecs.ts");

/** An import map that gives all other modules `printing_codecs.ts` in place of the real codecs. */
function makeImportMap(): string {
  const imports = { [CODECS]: PRINTING_CODECS };
  const config = JSON.parse(Deno.readTextFileSync(CONFIG));
  for (const [name, path] of Object.entries<string>(config.imports)) {
    imports[name] = new URL(path, CONFIG).href;
  }
  const scopes = { [PRINTING_CODECS]: { [CODECS]: CODECS } };
  return `data:application/json,${encodeURIComponent(JSON.stringify({ imports, scopes }))}`;
}

/** Loads the modules that use codecs in a new process. Returns a line for each codec that they build. */
export async function listCodecKeys(sources: readonly SourceModule[]): Promise<string[]> {
  const users = sources.filter(({ text }) => text.includes('/msgpack_codec.ts"'));
  const program = users.map(({ url }) => `import ${JSON.stringify(url)};`).join("\n");
  const flags = ["--config", fromFileUrl(CONFIG), "--import-map", makeImportMap()];
  const command = new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", ...flags, program],
  });
  const { success, stdout, stderr } = await command.output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout).trimEnd().split("\n");
}
