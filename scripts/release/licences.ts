/**
 * The licences of what the executable contains: Deno's runtime, and the npm packages whose code is in
 * the bundle, as its source maps show.
 * @module
 */
import { join, resolve } from "@std/path";
import { BUNDLE } from "../build/compile.ts";
import { BuildError, outputOf } from "../build/steps.ts";

/** The larger parts of the runtime that are not Deno's own, each with its owner and its licence. */
const RUNTIME_PARTS = [
  "V8, by the V8 project authors: BSD-3-Clause",
  "ICU and ICU4X, by Unicode, Inc.: Unicode-3.0",
  "AWS-LC, by Amazon.com, Inc. and others: ISC and (Apache-2.0 or ISC) and OpenSSL",
  "ring, by Brian Smith and others: Apache-2.0 and ISC",
  "rustls, by its authors: Apache-2.0 or ISC or MIT",
  "Tokio and hyper, by their authors: MIT",
  "SQLite: public domain",
];

/** The MIT licence of Deno, which is also that of its standard library. */
function denoLicence(): string {
  return Deno.readTextFileSync("LICENSE")
    .replace(/^Copyright .*/m, "Copyright 2018-2026 the Deno authors");
}

function runtimeNotice(): string {
  return [
    denoLicence(),
    "The runtime contains these works, under the licences with these SPDX names:\n",
    ...RUNTIME_PARTS.map((part) => `- ${part}`),
    "\nCargo.lock in its source lists all its libraries:",
    `https://github.com/denoland/deno/tree/v${Deno.version.deno}`,
  ].join("\n");
}

/** The folders in Deno's cache of the packages that the source maps in a folder name. */
function packagesInMaps(folder: string): string[] {
  const maps = Array.from(Deno.readDirSync(folder)).filter(({ name }) => name.endsWith(".map"));
  return maps.flatMap(({ name }): string[] =>
    JSON.parse(Deno.readTextFileSync(join(folder, name))).sources
  ).flatMap((source) => /^\.\..*\/npm\/.*?\/\d+\.\d+\.\d+[^/]*(?=\/)/.exec(source) ?? [])
    .map((path) => resolve(Deno.realPathSync(folder), path));
}

/** The name of a package, and its licence and notice files. Raises `BuildError` if it has none. */
function licenceOf(folder: string): [title: string, text: string] {
  const { name, version } = JSON.parse(Deno.readTextFileSync(join(folder, "package.json")));
  const title = `${name} ${version}`;
  // This package republishes Deno's standard library without the file.
  if (name === "deno-std") return [title, denoLicence()];
  // This one has its notices at the top of its code.
  if (name === "xz-decompress") {
    const code = Deno.readTextFileSync(join(folder, "dist/package/xz-decompress.js"));
    const terms = denoLicence().replace(/^[^]*?(?=Permission)/, "");
    return [title, `${code.slice(0, code.indexOf("*/") + 2)}\n\n${terms}`];
  }
  const files = Array.from(Deno.readDirSync(folder))
    .filter(({ name, isFile }) => isFile && /^(licen[cs]e|copying|notice)/i.test(name))
    .map(({ name }) => join(folder, name)).sort();
  if (files.length === 0) throw new BuildError(`the package ${title} has no licence file`);
  return [title, files.map((path) => Deno.readTextFileSync(path)).join("\n")];
}

/** One text with all licences of the compiled bundle; `work` is a temporary folder. Raises `BuildError`. */
export async function thirdPartyLicences(work: string): Promise<string> {
  // The page is shipped without a source map.
  const page = join(work, "page");
  await outputOf(Deno.execPath(), [
    ...["bundle", "--quiet", "--platform=browser", "--sourcemap=linked"],
    ...[`--outdir=${page}`, "lib/daemon/http/page/main.tsx"],
  ]);
  const packages = [...new Set([BUNDLE, page].flatMap(packagesInMaps))].sort();
  if (packages.length === 0) throw new BuildError(`the source maps in ${BUNDLE} name no package`);
  return [[`Deno ${Deno.version.deno}`, runtimeNotice()] as const, ...packages.map(licenceOf)]
    .map(([title, text]) => `${title}\n${"=".repeat(title.length)}\n\n${text.trim()}\n`)
    .join("\n\n");
}
