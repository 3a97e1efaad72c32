/**
 * Runs a program from its bundle: one script, with V8's code cache beside it. The cache holds the
 * bytecode of functions that the program ran when the bundle was made, so it neither parses nor
 * compiles them again: `gcheck check` takes a third less processor time with it, and so does the start
 * of a daemon. V8 ignores a cache that another version of it made, or other flags.
 * @module
 */
import process from "node:process";
import vm from "node:vm";
import { readEmbeddedFiles } from "./embedded_files.ts";

/**
 * The timers that the sources have. Deno 2.6 takes a script for code of Node and would give it the
 * timers of Node, which are slower and return other values.
 */
const TIMERS = { setTimeout, clearTimeout, setInterval, clearInterval };

/** How the file of a script begins and ends, around the module in CommonJS format; modules are strict. */
export const WRAPPER: { readonly head: string; readonly tail: string } = {
  head: `(function(exports,module,require,${Object.keys(TIMERS)}){"use strict";`,
  tail: "\n})",
};

/** A script that has run. */
export interface BundledScript {
  /** What its module exports. */
  readonly exports: Readonly<Record<string, (args: readonly string[]) => Promise<never>>>;
  /** Whether there was a code cache that V8 accepted. */
  readonly usesCache: boolean;
  /** Returns the code cache: the bytecode of all functions that have run until now. */
  createCache(): Uint8Array;
}

/**
 * Runs a script in CommonJS format, whose imports are all modules of Node. The code cache is in the file `NAME.cache`
 * beside `NAME.js`, if there is one.
 *
 * @param url the folder's URL with the script's name, without `.js`
 */
export function runBundledScript(url: URL): BundledScript {
  const [source = Deno.readFileSync(new URL(`${url}.js`)), cachedData = readCache(url)] =
    readEmbedded(url);
  const script = new vm.Script(new TextDecoder().decode(source), {
    filename: `${url}.js`,
    columnOffset: -WRAPPER.head.length,
    importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    ...(cachedData && { cachedData }),
  });
  // Frees their memory at once.
  for (const bytes of [source, cachedData]) bytes?.buffer.transfer(0);
  const module = { exports: {} };
  script.runInThisContext()(
    module.exports,
    module,
    process.getBuiltinModule,
    ...Object.values(TIMERS),
  );
  return {
    exports: module.exports,
    usesCache: script.cachedDataRejected === false,
    createCache: () => script.createCachedData(),
  };
}

/** The script and its cache, if this is an executable that has them embedded. */
function readEmbedded(url: URL): Uint8Array<ArrayBuffer>[] {
  if (!Deno.build.standalone) return [];
  const name = url.pathname.split("/").pop();
  return readEmbeddedFiles(Deno.execPath(), [`${name}.js`, `${name}.cache`]);
}

function readCache(url: URL): Uint8Array<ArrayBuffer> | undefined {
  try {
    return Deno.readFileSync(new URL(`${url}.cache`));
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}
