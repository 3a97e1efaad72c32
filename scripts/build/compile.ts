/**
 * `deno task compile`: bundles the programs and compiles them to one executable, `dist/gossipcheck`,
 * with hard links by the names of both programs, which decide what it is. The source maps stay in
 * `dist/bundle/`: `deno task trace` reads a stack trace with them.
 * @module
 */
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { bundlePrograms, SCRIPT_FILES } from "./bundle.ts";
import { engineFlags } from "./engine_flags.ts";
import { print, printError } from "../print.ts";

const BUNDLE = "dist/bundle";
const EXECUTABLE = "dist/gossipcheck";
const PROGRAMS = ["dist/gossipcheckd", "dist/gcheck"];

interface Finished {
  readonly ok: boolean;
  readonly output: string;
}

async function run(program: string, args: readonly string[]): Promise<Finished> {
  const { success, stdout, stderr } = await new Deno.Command(program, {
    args: [...args],
    env: { NO_COLOR: "1" },
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { ok: success, output: decoder.decode(stdout) + decoder.decode(stderr) };
}

/**
 * Explains a failed compilation in one line if the cause is known, else with the output of the
 * compiler.
 */
function explain(output: string): string {
  const needed = `the runtime denort of exactly Deno ${Deno.version.deno}`;
  if (
    /error sending request|Download .*denort[^\n]*\n[^\n]*error|Failed to download/.test(output)
  ) {
    return `${EXECUTABLE}: ${needed} cannot be downloaded from here; set DENORT_BIN to a copy of it`;
  }
  if (/Could not find denort/.test(output)) {
    return `${EXECUTABLE}: the file in DENORT_BIN does not exist; set it to ${needed}`;
  }
  return `${EXECUTABLE}: deno compile failed:\n${output}`;
}

async function checksum(path: string): Promise<string> {
  return createHash("sha256").update(await Deno.readFile(path)).digest("hex");
}

/** Compiles the modules of the bundle, and includes its scripts and their code caches. */
function denoCompile(): Promise<Finished> {
  return run(Deno.execPath(), [
    ...["compile", "--quiet", "--permission-set=gossipcheck", "--no-prompt"],
    // That cache would be a file in the temporary folder, which any user of the machine can write.
    "--no-code-cache",
    ...engineFlags(),
    ...SCRIPT_FILES.map((name) => `--include=${BUNDLE}/${name}.gz`),
    `--include=${BUNDLE}/worker.js`,
    ...[`--output=${EXECUTABLE}`, `${BUNDLE}/gossipcheck.js`],
  ]);
}

/** Builds the executable. Returns what is wrong, if anything is. */
async function compile(): Promise<string | undefined> {
  for (const path of [BUNDLE, EXECUTABLE, ...PROGRAMS]) {
    await Deno.remove(path, { recursive: true }).catch(() => {});
  }
  await bundlePrograms(BUNDLE);
  // Each process holds all files of the executable in its own memory.
  for (const path of SCRIPT_FILES.map((name) => `${BUNDLE}/${name}`)) {
    await Deno.writeFile(`${path}.gz`, gzipSync(await Deno.readFile(path), { level: 9 }));
  }
  const compiled = await denoCompile();
  if (!compiled.ok) return explain(compiled.output);
  for (const path of PROGRAMS) {
    await Deno.link(EXECUTABLE, path);
    // With a denort of another version the compiler creates a file that does not start.
    if ((await run(`./${path}`, ["-help"])).ok) continue;
    return `${path}: it does not start; DENORT_BIN must name denort of exactly Deno ${Deno.version.deno}`;
  }
  await Deno.writeTextFile("dist/SHA256SUMS", `${await checksum(EXECUTABLE)}  gossipcheck\n`);
  return undefined;
}

if (import.meta.main) {
  const problem = await compile();
  if (problem === undefined) {
    print([EXECUTABLE, ...PROGRAMS, "dist/SHA256SUMS"].join("\n"));
  } else {
    printError(`compile: ${problem}`);
    Deno.exit(1);
  }
}
