/**
 * Reads the files of the web UI. A bundle and the executable contain them compressed. A daemon that runs from
 * the sources has Deno bundle the script of the web UI during startup.
 * @module
 */
import { gzipSync } from "node:zlib";
import { PAGE_TYPES, type PageFiles } from "../../platform/page.ts";
import { readBundledFile } from "./bundled_files.ts";

/**
 * Reads the files of the web UI. When run from the sources, it starts its process before it returns, so the
 * permissions may be revoked while the promise is pending. Rejects with `Error`.
 */
export function readPage(): Promise<PageFiles> {
  // `scripts/build/bundle.ts` sets it.
  const folder = (globalThis as { gossipcheckPage?: string }).gossipcheckPage;
  if (folder === undefined && Deno.build.standalone) {
    return Promise.reject(
      new Error('this executable has no web UI: build it with "deno task compile"'),
    );
  }
  if (folder === undefined) return buildPage();
  return eachFile((name) => Promise.try(readBundledFile, new URL(`${name}.gz`, folder)));
}

/** Builds the files from the sources in `lib/daemon/http/page`. Rejects with `Error`. */
export function buildPage(): Promise<PageFiles> {
  const folder = new URL("../../../daemon/http/page/", import.meta.url);
  return eachFile(async (name) => {
    const bytes = name === "page.js"
      ? await bundleScript(folder)
      : await Deno.readFile(new URL(`assets/${name}`, folder));
    return new Uint8Array(gzipSync(bytes, { level: 9 }));
  });
}

async function eachFile(
  read: (name: string) => Promise<Uint8Array<ArrayBuffer>>,
): Promise<PageFiles> {
  const names = Object.keys(PAGE_TYPES);
  return new Map(await Promise.all(names.map(async (name) => [name, await read(name)] as const)));
}

async function bundleScript(folder: URL): Promise<Uint8Array<ArrayBuffer>> {
  const command = [Deno.execPath(), "bundle", "--quiet", "--minify", "--platform=browser"];
  // The daemon's permission set lets it start a shell, and not Deno.
  const { success, stdout, stderr } = await new Deno.Command("/bin/sh", {
    args: ["-c", 'exec "$@"', "sh", ...command, "main.tsx"],
    cwd: folder,
    env: { NO_COLOR: "1" },
    stdin: "null",
  }).output();
  if (success) return stdout;
  const reason = new TextDecoder().decode(stderr).trim().replaceAll(/\s+/g, " ");
  throw new Error(`deno bundle cannot build the web UI: ${reason}`);
}
