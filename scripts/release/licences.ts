/**
 * The licences of what the executable contains: Deno's runtime, and the npm packages that
 * `lib/std/` names, with their dependencies.
 * @module
 */
import { join } from "@std/path";
import { BuildError, outputOf } from "../build/steps.ts";

/** A package as `deno info --json` describes it. */
interface NpmPackage {
  readonly name: string;
  readonly version: string;
  readonly dependencies: readonly string[];
  readonly registryUrl: string;
}

/** The MIT licence of Deno, which is also that of its standard library. */
function denoLicence(): string {
  return Deno.readTextFileSync("LICENSE")
    .replace(/^Copyright .*/m, "Copyright 2018-2026 the Deno authors");
}

/** The packages that `lib/std/` names and those that they need, without packages of types. */
async function usedPackages(): Promise<NpmPackage[]> {
  const { npmPackages }: { npmPackages: Record<string, NpmPackage> } = JSON.parse(
    await outputOf(Deno.execPath(), ["info", "--quiet", "--json", "gossipcheck.ts"]),
  );
  const sources = Array.from(Deno.readDirSync("lib/std"))
    .map(({ name }) => Deno.readTextFileSync(join("lib/std", name))).join("\n");
  // An id can have a suffix for its peer dependencies.
  const used = new Set(
    Object.entries(npmPackages)
      .filter(([, { name, version }]) => sources.includes(`"npm:${name}@${version}`))
      .map(([id]) => id).filter((id) => !id.startsWith("@types/")),
  );
  for (const id of used) for (const other of npmPackages[id]!.dependencies) used.add(other);
  return [...used].sort().map((id) => npmPackages[id]!);
}

/** The licence and notice files of a package in Deno's cache. Raises `BuildError` if it has none. */
function licenceOf({ name, version, registryUrl }: NpmPackage, cache: string): string {
  // This package republishes Deno's standard library without the file.
  if (name === "deno-std") return denoLicence();
  const { host, pathname } = new URL(registryUrl);
  const folder = join(cache, host.replace(":", "_"), pathname, name, version);
  const files = Array.from(Deno.readDirSync(folder))
    .filter(({ name, isFile }) => isFile && /^(licen[cs]e|copying|notice)/i.test(name))
    .map(({ name }) => join(folder, name)).sort();
  if (files.length === 0) {
    throw new BuildError(`the package ${name}@${version} has no licence file`);
  }
  return files.map((path) => Deno.readTextFileSync(path)).join("\n");
}

/** One text with all licences. Raises `BuildError`. */
export async function thirdPartyLicences(): Promise<string> {
  const { npmCache } = JSON.parse(await outputOf(Deno.execPath(), ["info", "--quiet", "--json"]));
  const section = (title: string, text: string) =>
    `${title}\n${"=".repeat(title.length)}\n\n${text.trim()}\n`;
  const runtime = `${denoLicence()}\nThe runtime contains V8 and libraries in Rust and C. ` +
    `Their licences are with\nits source: https://github.com/denoland/deno/tree/v${Deno.version.deno}`;
  return [
    section(`Deno ${Deno.version.deno}`, runtime),
    ...(await usedPackages())
      .map((each) => section(`${each.name} ${each.version}`, licenceOf(each, npmCache))),
  ].join("\n\n");
}
