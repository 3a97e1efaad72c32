/**
 * Loads a Goss file and the files that it includes, and translates them to checks.
 *
 * Invariants:
 * - As in Goss, a file is refused if it has an error in its template or its YAML, an unknown attribute, a
 *   duplicate resource, or a `gossfile` that matches no file.
 * - A resource that cannot be checked becomes a check of the type `invalid`, so the other resources still
 *   run. With `isStrict`, it is an error of the file instead.
 * - Errors have their positions in the Goss file as it was written, before its template was rendered.
 * @module
 */
import type { Check, Meta } from "../../../model/check.ts";
import { formatOfPath, formatOfText, parseSource } from "../../../base/data_formats/formats.ts";
import type { ReadFile } from "../files/translator.ts";
import { type FileAccess, filesMatching } from "../files/paths.ts";
import { type SourceNode, SourceText, valueOf } from "../../../base/data_formats/source.ts";
import type { CheckSource, Warn } from "../check_source.ts";
import { CheckFileError, type Problem } from "../../../base/errors.ts";
import {
  CHECK_FILES_MAX,
  CHECK_PROBLEMS_MAX,
  CHECKS_MAX,
  CHECKS_MAX_LENGTH,
  REASON_MAX_BYTES,
} from "../../../base/limits.ts";
import { shownPath } from "../../../base/paths.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { type PlacedProblem, readDocument } from "./document.ts";
import { type NativeCheck, type NativeFields, propertyOf } from "./native.ts";
import { AttributeError, type Resource } from "./resource.ts";
import type { TemplateData } from "../../../base/go_templates/template.ts";
import { checkNameOf, commonFields, metaOf, translate, validate } from "./translate.ts";
import type { GossYaml } from "./yaml.ts";

export interface GossOptions extends TemplateData {
  /** Reads included files. */
  readonly access: FileAccess;
  /** The base directory for relative paths in resources; absent if the checks run on other machines. */
  readonly directory?: string;
  /** Called for parts that are ignored, and for resources that cannot be checked. */
  readonly warn?: Warn;
  /** Whether a resource that cannot be checked is an error of the file. */
  readonly isStrict?: boolean;
}

/**
 * Translates a Goss file to equivalent checks, with their positions in that file. Rejects with
 * `CheckFileError`.
 */
export async function loadGossFile(file: ReadFile, options: GossOptions): Promise<CheckSource[]> {
  const loader = new GossLoader(options);
  await loader.load(file, []);
  return loader.sources();
}

/** A resource and the file that it is in. */
interface Found {
  readonly resource: Resource;
  readonly file: ReadFile;
}

/** A resource with the name of its check. */
interface Named extends Found {
  readonly name: string;
}

class GossLoader {
  readonly #options: GossOptions;
  /** By type and key. */
  readonly #found = new Map<string, Found>();
  readonly #problems: Problem[] = [];
  /** By the name of the check. */
  readonly #metas = new Map<string, Meta>();
  /** The warnings so far, as JSON. A file may be included twice, but should warn only once. */
  readonly #warned = new Set<string>();
  #files = 0;
  /** Characters of the files so far, with their templates and aliases expanded. */
  #length = 0;

  constructor(options: GossOptions) {
    this.#options = options;
  }

  /**
   * Loads a file, and then the files that it includes. An included resource replaces an earlier one of the
   * same name.
   */
  async load({ path, source: template }: ReadFile, includedBy: readonly string[]): Promise<void> {
    const rendered = template.text.includes("{{")
      ? (await import("../../../base/go_templates/template.ts")).renderSource(
        template,
        this.#options,
      )
      : template;
    // A template may leave nothing, and an included file may be empty.
    if (!/^(?!---\s*$)[ \t]*[^\s#]/m.test(rendered.text)) return;
    const { root, source, warnings: dropped } = await parse(rendered, path);
    const file = { path, source };
    // The parser limits only the size of a single file, so the total is counted here.
    if (includedBy.length > 0) {
      this.#length += Math.max(source.text.length, JSON.stringify(valueOf(root)).length);
    }
    const { resources, problems, warnings } = readDocument(root, source, this.#options.directory);
    for (const problem of problems) this.#problems.push(located(file, problem));
    for (const warning of [...warnings, ...dropped]) this.#warn(file, warning);
    const included: Resource[] = [];
    for (const resource of resources) {
      if (resource.type === "gossfile") included.push(resource);
      else this.#add({ resource, file });
    }
    for (const resource of included.toSorted(byKey)) {
      try {
        await this.#include(resource, [...includedBy, path]);
      } catch (error) {
        const name = `gossfile ${resource.id.value}`;
        this.#problems.push(located(file, problemOf(error, { name, resource, file })));
      }
    }
  }

  #add({ resource, file }: Found): void {
    const key = `${resource.type} ${resource.id.value}`;
    const earlier = this.#found.get(key)?.file;
    // A file that is included twice replaces its resources with themselves.
    if (earlier !== undefined && earlier.path !== file.path) {
      const message = `replaces the resource of that name in ${
        shownPath(earlier.path)
      }, which is not checked; merge the two, or rename one`;
      this.#warn(file, { check: key, message, offset: resource.id.offset });
    }
    this.#found.set(key, { resource, file });
  }

  /** Rejects with `AttributeError`. `includedBy` ends with the file of the resource. */
  async #include(resource: Resource, includedBy: readonly string[]): Promise<void> {
    const { value: pattern } = resource.name("file");
    const { skip } = commonFields(resource);
    const unknown = resource.unknownAttribute();
    if (unknown !== undefined) throw unknown;
    if (skip) return;
    const { access } = this.#options;
    const from = includedBy.at(-1) ?? "-";
    const paths = await filesMatching(pattern, { from, access });
    if (paths.length === 0) throw new AttributeError("file", "matches no file");
    for (const path of paths) {
      if (includedBy.includes(path)) {
        throw new AttributeError("file", `forms a cycle: ${path} includes this file`);
      }
      if (++this.#files > CHECK_FILES_MAX) {
        throw new AttributeError("file", `includes more than ${CHECK_FILES_MAX} files`);
      }
      if (this.#length > CHECKS_MAX_LENGTH) {
        const message = `includes files that expand to over ${CHECKS_MAX_LENGTH} characters`;
        throw new AttributeError("file", message);
      }
      const content = await access.read(path);
      try {
        await this.load({ path, source: SourceText.decode(content) }, includedBy);
      } catch (error) {
        if (!(error instanceof CheckFileError)) throw error;
        this.#problems.push(...error.problems.map((problem) => ({ file: path, ...problem })));
      }
    }
  }

  /** The checks of all files. Raises `CheckFileError`. */
  sources(): CheckSource[] {
    if (this.#found.size > CHECKS_MAX) {
      const message = `the file has ${this.#found.size} resources; maximum ${CHECKS_MAX}`;
      throw new CheckFileError("the Goss file has errors", { problems: [{ message }] });
    }
    const names = new Set<string>();
    const checks = new Map<ReadFile, SourceNode[]>();
    for (const { resource, file } of this.#found.values()) {
      const name = checkNameOf(resource, names);
      const check = this.#checkOf({ name, resource, file });
      if (!checks.has(file)) checks.set(file, []);
      checks.get(file)!.push(propertyOf(name, { check, offset: resource.id.offset }));
    }
    // Remove duplicates: a file that is included twice reports its errors twice.
    const problems = new Map(this.#problems.map((problem) => [JSON.stringify(problem), problem]));
    if (problems.size > 0) {
      throw new CheckFileError("the Goss file has errors", { problems: [...problems.values()] });
    }
    return [...checks].map(([{ path, source }, children]) => ({
      root: { type: "object", offset: 0, children },
      positions: source,
      file: shownPath(path),
      amend: (check) => amended(check, this.#metas.get(check.name)),
    }));
  }

  #checkOf(named: Named): NativeCheck {
    const { name, resource, file } = named;
    try {
      const meta = metaOf(resource);
      if (meta !== undefined) this.#metas.set(name, meta);
    } catch (error) {
      const problem = problemOf(error, named);
      this.#warn(file, {
        ...problem,
        message: `${problem.message}; it is left out of the results`,
      });
    }
    let common: NativeFields = {};
    try {
      common = commonFields(resource);
      const check = translate(resource);
      const unknown = resource.unknownAttribute();
      if (unknown !== undefined) this.#problems.push(located(file, problemOf(unknown, named)));
      validate(check);
      return { type: check.type, fields: { ...common, ...check.fields } };
    } catch (error) {
      const problem = problemOf(error, named);
      const { offset, field, message } = problem;
      if (!common.skip && this.#options.isStrict) this.#problems.push(located(file, problem));
      else if (!common.skip) {
        this.#warn(file, { ...problem, message: `${message}; its outcome is error` });
      }
      const reason = `${shownPath(file.path)}, line ${
        file.source.line(offset)
      }: ${field} ${message}`;
      const fields = { ...common, reason: truncateUtf8(reason, REASON_MAX_BYTES).text };
      return { type: "invalid", fields };
    }
  }

  #warn(file: ReadFile, placed: PlacedProblem): void {
    if (this.#warned.size === CHECK_PROBLEMS_MAX) return;
    const warning = located(file, placed);
    const key = JSON.stringify(warning);
    if (this.#warned.has(key)) return;
    this.#warned.add(key);
    this.#options.warn?.(warning);
  }
}

async function parse(source: SourceText, path: string): Promise<GossYaml> {
  const isJson = (formatOfPath(path) ?? formatOfText(source.text)) === "json";
  if (isJson) return { root: await parseSource(source, "json"), source, warnings: [] };
  return (await import("./yaml.ts")).parseGossYaml(source);
}

/** Adds the properties that check files have no field for. */
function amended(check: Check, meta: Meta | undefined): Check {
  const { onlyIf } = check;
  return {
    ...check,
    ...(meta && { meta }),
    // The condition is that the resource exists. If it does not exist, Goss passes the check instead of
    // skipping it.
    ...(onlyIf?.type === "check" && { onlyIf: { ...onlyIf, passesOtherwise: true } }),
  };
}

/** Converts an `AttributeError` to a problem. Rethrows any other error. */
function problemOf(error: unknown, { name: check, resource }: Named): PlacedProblem {
  if (!(error instanceof AttributeError)) throw error;
  const { attribute: field, message, offset = resource.offsetOf(field) } = error;
  return { check, field, message, offset };
}

function located({ path, source }: ReadFile, { offset, ...problem }: PlacedProblem): Problem {
  return { ...problem, ...source.position(offset), file: shownPath(path) };
}

function byKey({ id: one }: Resource, { id: other }: Resource): number {
  return one.value < other.value ? -1 : one.value > other.value ? 1 : 0;
}
