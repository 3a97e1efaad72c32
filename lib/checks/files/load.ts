/**
 * Loads check files: several ones, those of a directory, and those that they include, as one.
 * @module
 */
import { CheckFileError, type Problem, UsageError } from "../../base/errors.ts";
import {
  BATCH_BODY_MAX_BYTES,
  CHECK_FILE_MAX_BYTES,
  CHECK_FILES_MAX,
  CHECK_PROBLEMS_MAX,
  CHECKS_MAX_LENGTH,
  MESSAGE_MAX_VALUES,
} from "../../base/limits.ts";
import { shownPath } from "../../base/paths.ts";
import { encodeBody, readBody } from "../../model/body.ts";
import { CHECK, type Check } from "../../model/check.ts";
import type { FormatName } from "../../model/format_names.ts";
import type { FieldValues } from "../check_type.ts";
import { type CheckSource, readCheckSources, type Warn } from "../parse.ts";
import { Expansion } from "../variables/expansion.ts";
import { escapedTexts } from "../variables/fill.ts";
import { loadVariables, type VariableSources } from "../variables/load.ts";
import type { Scope, Variables } from "../variables/names.ts";
import type { WrittenCheck } from "./extend.ts";
import { fieldValueOf } from "./field_value.ts";
import { formatOfPath, formatOfText, parseSource } from "./formats.ts";
import { type FileAccess, filesAt, filesMatching } from "./paths.ts";
import { passwordWarnings } from "../../model/passwords.ts";
import { hasSource, withSources } from "./sources.ts";
import { findUnfilledName, namesTemplate, unfilledWarning, withTemplates } from "./templates.ts";
import { asWritten, type SourceNode, SourceText, type Written } from "./source.ts";

/** Reads the files of another program as checks. */
export interface Translator {
  /** Whether a text is in the format of that program. */
  recognizes(text: string): boolean;
  /** The checks of a file, and of those that it includes. Rejects as `loadChecks` does. */
  load(file: ReadFile, context: TranslatorContext): Promise<readonly CheckSource[]>;
}

/** What the files of another program refer to. */
export interface TranslatorContext {
  /** Reads the files that they include. */
  readonly access: FileAccess;
  readonly variables: Variables;
  /** A warning without a `file` is about the file that is translated. */
  readonly warn: Warn;
}

/** A file whose text was read. */
export interface ReadFile {
  /** `-` is stdin. */
  readonly path: string;
  readonly source: SourceText;
}

/** What to load. */
export interface LoadOptions extends VariableSources {
  /** Files and directories; `-` is stdin. */
  readonly paths: readonly string[];
  /** The format of all files; absent if their names or contents tell. */
  readonly format?: FormatName;
  /** Of the format `goss`. */
  readonly goss?: Translator;
  /** Whether the checks are refused if they do not fit in a batch. */
  readonly forBatch?: boolean;
  /** A larger `source` is spread as a content. Default: the size of the largest check file. */
  readonly inlineBytes?: number;
}

/**
 * Loads the checks of files, in order; those of an included file come where it is included, once.
 * Rejects with `CheckFileError` with the errors of all files, and with `UsageError` for a file that
 * cannot be read.
 */
export async function loadChecks(options: LoadOptions, access: FileAccess): Promise<Check[]> {
  return await (await loaded(options, access)).checks();
}

/**
 * The same checks as one file has them, with the fields that were written: those of another program
 * translated, and names such as `{{vars.x}}` as they are. Rejects as `loadChecks` does.
 */
export async function loadWritten(
  options: LoadOptions,
  access: FileAccess,
): Promise<WrittenCheck[]> {
  const loader = await loaded(options, access);
  await loader.checks();
  return loader.written();
}

async function loaded(options: LoadOptions, access: FileAccess): Promise<Loader> {
  const loader = new Loader(options, { access, variables: await loadVariables(options, access) });
  for (const path of options.paths) {
    const files = await filesAt(path, access);
    if (files.length === 0) {
      loader.refuse({ file: path, message: "the directory has no check file" });
    }
    for (const file of files) await loader.load(file);
  }
  return loader;
}

class Loader {
  readonly #options: LoadOptions;
  readonly #access: FileAccess;
  readonly #variables: Written<Variables>;
  readonly #expansion = new Expansion();
  readonly #seen = new Set<string>();
  /** The variables that any file names. */
  readonly #named = new Set<string>();
  readonly #sources: CheckSource[] = [];
  /** The checks that name a local file, each with the path of its check file and its item. */
  readonly #withSource = new Map<Check, Pick<Scope, "item"> & { readonly path: string }>();
  readonly #problems: Problem[] = [];
  /** Bytes of the files that were read. */
  #bytes = 0;

  constructor(
    options: LoadOptions,
    { access, variables }: { readonly access: FileAccess; readonly variables: Written<Variables> },
  ) {
    this.#options = options;
    this.#access = access;
    this.#variables = variables;
  }

  refuse(problem: Problem): void {
    this.#problems.push(problem);
  }

  /** Loads a file and what it includes. */
  async load(path: string): Promise<void> {
    if (this.#seen.has(path) || this.#bytes > CHECKS_MAX_LENGTH) return;
    this.#seen.add(path);
    if (this.#seen.size > CHECK_FILES_MAX) {
      if (this.#seen.size === CHECK_FILES_MAX + 1) {
        this.refuse({ file: path, message: `there are over ${CHECK_FILES_MAX} check files` });
      }
      return;
    }
    const file = shownPath(path);
    try {
      const content = await this.#access.read(path);
      this.#bytes += content.length;
      if (this.#bytes > CHECKS_MAX_LENGTH) {
        const message = `with it the check files are ${this.#bytes} bytes long; maximum`;
        return this.refuse({ file, message: `${message} ${CHECKS_MAX_LENGTH}` });
      }
      const positions = SourceText.decode(content);
      const { goss, format: named } = this.#options;
      if (goss && (named === "goss" || !named && goss.recognizes(positions.text))) {
        const warn: Warn = (warning) => this.#options.warn?.({ file, ...warning });
        const context = { access: this.#access, variables: this.#variables.value, warn };
        this.#sources.push(...await goss.load({ path, source: positions }, context));
        // Its templates can put the name of a variable together.
        for (const name of Object.keys(this.#variables.value)) this.#named.add(name);
        return;
      }
      const found = named ?? formatOfPath(path) ?? formatOfText(positions.text);
      const format = found === "goss" ? "yaml" : found;
      const root = await parseSource(positions, format);
      for (const [, name = ""] of positions.text.matchAll(/\bvars\.([\w-]+)/g)) {
        this.#named.add(name);
      }
      const onCheck = (check: Check, item: Scope["item"]) =>
        (hasSource(check) || namesTemplate(check)) && this.#withSource.set(check, { path, item });
      await this.#add({ root, positions, file, variables: this.#variables, onCheck }, path);
    } catch (error) {
      if (!(error instanceof CheckFileError)) throw error;
      for (const problem of error.problems) this.refuse({ file, ...problem });
    }
  }

  /** Loads what a file includes, and then keeps its own checks. */
  async #add(source: CheckSource, path: string): Promise<void> {
    const { root } = source;
    const children = root.type === "object" ? root.children ?? [] : [];
    const included = children.filter(isInclude);
    for (const { children: [, value] = [] } of included) {
      for (const pattern of value?.type === "array" ? value.children ?? [] : [value]) {
        if (pattern !== undefined) await this.#includeAt(pattern, { source, path });
      }
    }
    const own = children.filter((each) => !isInclude(each));
    if (included.length === 0) this.#sources.push(source);
    else if (own.length > 0) this.#sources.push({ ...source, root: { ...root, children: own } });
  }

  /** Loads what an include names, or refuses it with its place. */
  async #includeAt(
    pattern: SourceNode,
    { source, path }: { readonly source: CheckSource; readonly path: string },
  ): Promise<void> {
    try {
      await this.#include(pattern, path);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const { file, positions } = source;
      const where = { ...(file !== undefined && { file }), ...positions.position(pattern.offset) };
      this.refuse({ ...where, field: "include", message: error.message });
    }
  }

  async #include(pattern: SourceNode, path: string): Promise<void> {
    const { value } = this.#expansion.fill(pattern, { variables: this.#variables });
    if (typeof value !== "string" || value === "") {
      throw new UsageError("must be a path, or a list of paths");
    }
    const files = await filesMatching(value, { from: path, access: this.#access });
    if (files.length === 0) throw new UsageError(`no file matches ${value}`);
    for (const each of files) await this.load(each);
  }

  /** The checks of all files. Rejects with `CheckFileError`. */
  async checks(): Promise<Check[]> {
    const checks = this.#read();
    const { inlineBytes = CHECK_FILE_MAX_BYTES } = this.#options;
    // Many checks may have one template.
    const warned = new Set<string>();
    const warn = (warning: Problem) => {
      const key = JSON.stringify(warning);
      if (!warned.has(key) && warned.add(key)) this.#options.warn?.(warning);
    };
    for (const [index, check] of checks.entries()) {
      const { path, item } = this.#withSource.get(check) ?? {};
      if (path === undefined || this.#bytes > CHECKS_MAX_LENGTH) continue;
      const read = async (source: string) => {
        const content = await this.#access.read(source);
        this.#bytes += content.length;
        if (this.#bytes <= CHECKS_MAX_LENGTH) return content;
        throw new UsageError(
          `makes the checks over ${CHECKS_MAX_LENGTH} bytes long; use gcheck copy`,
        );
      };
      const place = { file: shownPath(path), check: check.name, field: "template" };
      try {
        const scope = { variables: this.#variables, item };
        const onVariable = (name: string) => this.#named.add(name);
        const templated = await withTemplates(check, { from: path, scope, read, onVariable, warn });
        place.field = "source";
        checks[index] = await withSources(templated, path, { ...this.#access, read, inlineBytes });
        const name = "source" in check.fields && findUnfilledName(checks[index].fields.content);
        if (name) this.#options.warn?.({ ...place, message: unfilledWarning(name, "template") });
      } catch (error) {
        if (!(error instanceof UsageError || error instanceof CheckFileError)) throw error;
        const isInTemplate = error instanceof CheckFileError && place.field === "template";
        const problems = isInTemplate ? error.problems : [{ ...place, message: error.message }];
        for (const problem of problems) this.refuse({ check: check.name, ...problem });
      }
    }
    this.#mustUseVariables();
    if (this.#problems.length === 0) {
      const { forBatch, warn } = this.#options;
      for (const warning of forBatch ? passwordWarnings(checks) : []) warn?.(warning);
      const message = forBatch ? batchProblem(checks) : undefined;
      if (message === undefined) return checks;
      this.refuse({ message });
    }
    const order = new Map([...this.#seen].map((path, index) => [shownPath(path), index]));
    const isAlone = order.size === 1 &&
      this.#problems.every(({ file }) => file === undefined || order.has(file));
    const placeOf = ({ file = "" }: Problem) => order.get(file) ?? -1;
    const problems = this.#problems
      .toSorted((a, b) => placeOf(a) - placeOf(b) || (a.line ?? 0) - (b.line ?? 0))
      .slice(0, CHECK_PROBLEMS_MAX)
      .map(({ file, ...problem }) =>
        isAlone || file === undefined ? problem : { file, ...problem }
      );
    throw new CheckFileError("the check files have errors", { problems });
  }

  /** The checks as they were written; they have no errors. */
  written(): WrittenCheck[] {
    return this.#sources.flatMap(({ root, variables }) =>
      (root.children ?? []).flatMap(({ children: [key, body] = [] }) => {
        // The name of the JSON Schema is no check.
        if (key === undefined || body?.type !== "object") return [];
        const check = { name: String(key.value), fields: writtenFields(body) };
        // Double braces have no meaning in the file of another program.
        return [variables === undefined ? escapedTexts(check) as typeof check : check];
      })
    );
  }

  /** A misspelt variable would leave the default of another one in force. */
  #mustUseVariables(): void {
    const unused = Object.keys(this.#options.variables ?? {}).find((name) =>
      !this.#named.has(name)
    );
    if (unused === undefined || this.#problems.length > 0) return;
    throw new UsageError(
      `no check file uses vars.${unused}: leave out -var ${unused}, or correct it`,
    );
  }

  #read(): Check[] {
    if (this.#sources.length === 0) {
      if (this.#problems.length === 0) this.refuse({ message: "the files have no checks" });
      return [];
    }
    try {
      return readCheckSources(this.#sources, this.#options.warn);
    } catch (error) {
      if (!(error instanceof CheckFileError)) throw error;
      this.#problems.push(...error.problems);
      return [];
    }
  }
}

/** The fields of a check; the items of `for` keep their digits, which may go into texts. */
function writtenFields({ children = [] }: SourceNode): FieldValues {
  const entries = children.flatMap(({ children: [key, node] = [] }) => {
    const field = String(key?.value);
    if (node === undefined) return [];
    const value = field === "for" ? asWritten(node).written : fieldValueOf(node, { field });
    return [[field, value]];
  });
  return Object.fromEntries(entries);
}

/** Whether a property of the file names other files, and is not a check with that name. */
function isInclude({ children: [key, value] = [] }: SourceNode): boolean {
  return key?.value === "include" && value?.type !== "object";
}

/** Values of a body beside its checks: its row, its type and their list. */
const BODY_VALUES = 3;

/** Why a daemon would refuse a batch of these checks; `undefined` if it would accept it. */
function batchProblem(checks: readonly Check[]): string | undefined {
  const body = encodeBody({ type: "checks", checks });
  const remedy = "split them into several batches";
  if (body.length > BATCH_BODY_MAX_BYTES) {
    return `the checks are ${body.length} bytes long; maximum ${BATCH_BODY_MAX_BYTES}; ${remedy}`;
  }
  const read = readBody(body);
  if (read.type !== "unreadable") return undefined;
  const values = checks.reduce((sum, check) => sum + countOf(CHECK.encode(check)), BODY_VALUES);
  return values > MESSAGE_MAX_VALUES
    ? `the checks have ${values} values; maximum ${MESSAGE_MAX_VALUES}; ${remedy}`
    : `the checks cannot be sent: ${read.reason}`;
}

/** In MessagePack the keys of a map are values too. */
function countOf(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  const keys = Array.isArray(value) ? 0 : Object.keys(value).length;
  return Object.values(value).reduce((sum: number, each) => sum + countOf(each), 1 + keys);
}
