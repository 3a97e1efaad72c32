/**
 * The Goss files that Goss itself comes with: its examples, its tests, and those in its documents.
 * They are read where Go has put them.
 * @module
 */
import { join, relative } from "@std/path";
import type { FieldValue } from "../../../lib/model/check.ts";
import { parseSource } from "../../../lib/base/data_formats/formats.ts";
import { SourceText, valueOf } from "../../../lib/base/data_formats/source.ts";
import { isGossFile } from "../../../lib/checks/language/goss/recognize.ts";
import { renderTemplate, type TemplateData } from "../../../lib/base/go_templates/template.ts";
import type { GossResource } from "./goss_resources.ts";
import { mustRun } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";

/** A Goss file of Goss. */
export interface CorpusFile {
  /** Its path in Goss, with the line for one in a document. */
  readonly name: string;
  readonly path: string;
}

/** The folder of the module, which `tests/interop/go/goss` requires. */
export async function gossFolder(): Promise<string> {
  const directory = join(PROJECT, "tests/interop/go/goss");
  // Its program may have been built with another module cache.
  await mustRun({ program: "go", args: ["mod", "download"], directory }, { timeoutMs: 300_000 });
  const args = ["list", "-m", "-f", "{{.Dir}}", "github.com/goss-org/goss"];
  return (await mustRun({ program: "go", args, directory })).trim();
}

/** All Goss files under `root`; those in documents are copied to `copies`. */
export async function gossCorpus(root: string, copies: string): Promise<readonly CorpusFile[]> {
  const files: CorpusFile[] = [];
  for await (const path of filesUnder(root)) {
    const name = relative(root, path);
    const text = await Deno.readTextFile(path);
    if (!path.endsWith(".md")) {
      if (isGossFile(text)) files.push({ name, path });
      continue;
    }
    for (const { line, block } of blocksOf(text).filter((each) => isGossFile(each.block))) {
      const copy = join(copies, `${name.replaceAll("/", "-")}-${line}.yaml`);
      await Deno.writeTextFile(copy, block);
      files.push({ name: `${name}:${line}`, path: copy });
    }
  }
  return files;
}

async function* filesUnder(folder: string): AsyncGenerator<string> {
  for await (const { name, isDirectory } of Deno.readDir(folder)) {
    const path = join(folder, name);
    if (isDirectory) yield* filesUnder(path);
    else if (/\.(ya?ml|json|md)$/.test(name)) yield path;
  }
}

/** The examples in YAML of a document, and the lines where they begin. */
function blocksOf(text: string): { readonly line: number; readonly block: string }[] {
  const fenced = text.matchAll(/^( *)```ya?ml.*\n([^]*?)^ *```/gm);
  return Array.from(fenced, ({ index, 1: indent = "", 2: inner = "" }) => ({
    line: text.slice(0, index).split("\n").length + 1,
    block: inner.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  }));
}

/** The value of a text in YAML. Rejects with `CheckFileError`. */
export async function yamlValue(text: string): Promise<FieldValue> {
  return valueOf(await parseSource(new SourceText(text), "yaml"));
}

/**
 * The resources of a Goss file, without those of the files that it includes. Rejects with
 * `CheckFileError`.
 */
export async function resourcesIn(text: string, data: TemplateData): Promise<GossResource[]> {
  const file = await yamlValue(renderTemplate(text, data));
  const sections = Object.entries(file ?? {}).filter(([type]) => type !== "gossfile");
  return sections.flatMap(([type, section]) =>
    Object.entries(section ?? {}).map(([key, attributes]) => ({
      type,
      key,
      attributes: attributes as GossResource["attributes"],
    }))
  );
}
