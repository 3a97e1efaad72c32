/**
 * Reads check files and those that they include. A file is parsed once, and used once for each set of
 * parameters.
 * @module
 */
import { CheckFileError, type Problem, UsageError } from "../../../base/errors.ts";
import { CHECK_FILES_MAX, CHECKS_MAX, CHECKS_MAX_LENGTH } from "../../../base/limits.ts";
import { nearWord } from "../../../base/near_word.ts";
import { shownPath } from "../../../base/paths.ts";
import { quote } from "../../../base/quote.ts";
import type { FormatName } from "../../../base/data_formats/format_names.ts";
import type { CheckSource, IncludeEntry, Warn } from "../check_source.ts";
import { Expansion } from "../variables/expansion.ts";
import type { Scope, ScopeVariables } from "../../variables/names.ts";
import { type ValueReader, VariableLayers } from "../variables/parameters.ts";
import { SECTION_KEY } from "../../variables/sections.ts";
import { findSectionMistakes, listLoneNames, type LoneName } from "../variables/near_misses.ts";
import { formatOfPath, formatOfText, parseSource } from "../../../base/data_formats/formats.ts";
import {
  describeAsCheck,
  type FileParts,
  type Include,
  readInclude,
  splitFile,
} from "./includes.ts";
import { type Mistake, mistakesIn } from "./mistakes.ts";
import { type FileAccess, filesMatching } from "./paths.ts";
import { type SourceNode, SourceText } from "../../../base/data_formats/source.ts";
import type { Translator } from "./translator.ts";
import { findVariableNames } from "../variables/used_values.ts";

/** The extensions of programs. Such a file is still accepted if its content is data. */
const PROGRAM_FILE = /\.([cm]?[jt]s|py|rb|sh|go|pl|lua)$/i;
const NOT_DATA = "is a program, which gcheck does not run; expected checks in YAML, JSON or TOML";

/** One use of a file. */
export interface FileUse {
  readonly path: string;
  readonly source: CheckSource;
  /** Whether the file has parameters or defaults. */
  readonly isRole: boolean;
  /** Must be called with each variable that the checks of the file refer to. */
  onVariable(name: string): void;
}

export interface IncludeReaderOptions {
  readonly format?: FormatName;
  readonly goss?: Translator;
  readonly access: FileAccess;
  readonly variables: ScopeVariables;
  readonly warn: Warn;
  readonly refuse: (problem: Problem) => void;
  /** Called with the syntax tree of each file, except for Goss files. */
  readonly onParsed: (root: SourceNode) => void;
}

/** A parsed file. A Goss file has no `parts`. */
interface ParsedFile {
  readonly positions: SourceText;
  readonly bytes: number;
  readonly parts?: FileParts;
  /** The variables that the file refers to. */
  readonly names: ReadonlySet<string>;
}

/** What a file inherits from the chain of files that include it. */
interface Caller {
  readonly layers: VariableLayers;
  /** The paths of the including files. */
  readonly chain: readonly string[];
  /** The includes in the chain that have parameters, the innermost last. */
  readonly calls: readonly Call[];
  /** Set inside an include whose `for` is empty. Only the names of the checks are then collected. */
  readonly isUnused?: boolean;
  /** The includes in the chain that have a name, conditions or dependencies, the innermost last. */
  readonly within?: readonly IncludeEntry[];
}

/** An entry of `include` that has a `with`. */
interface Call {
  readonly parameters: SourceNode;
  readonly file: string;
  readonly positions: SourceText;
  /** The variables that the included files refer to. */
  readonly named: Set<string>;
}

/** A file that is being loaded. */
interface OpenFile extends Caller {
  readonly path: string;
  readonly positions: SourceText;
}

/** Maximum number of uses of files. It allows one use for each file plus one for each check. */
const USES_MAX = CHECK_FILES_MAX + CHECKS_MAX;

/** Reads the files of one batch. */
export class IncludeReader {
  readonly #options: IncludeReaderOptions;
  readonly #expansion = new Expansion();
  readonly #top: VariableLayers;
  /** Undefined for a file with errors. */
  readonly #files = new Map<string, ParsedFile | undefined>();
  /** Maps the path of a file to the sets of variables with which it has been used. */
  readonly #used = new Map<string, Set<VariableLayers | "unused">>();
  readonly #calls: Call[] = [];
  /** Maps the path of each file that the user named to the uses that loading it has added. */
  readonly #brought = new Map<string, readonly FileUse[]>();
  #count = 0;

  /** In the order of their checks. */
  uses: FileUse[] = [];
  /** The variables that any of the files refers to. */
  readonly named: Set<string> = new Set();
  /** For each file that the user named: the user's variables with its `defaults`. */
  readonly scopes: ScopeVariables[] = [];
  /** For each file, the variables of its `defaults` that are set only in sections. */
  readonly loneNames: Map<string, readonly LoneName[]> = new Map();
  /** Bytes of the files that were read. */
  bytes = 0;
  /** The first file that includes itself, directly or through other files. Such an include adds nothing. */
  selfIncluding: string | undefined;

  constructor(options: IncludeReaderOptions) {
    this.#options = options;
    this.#top = new VariableLayers(options.variables);
  }

  /** The files that were read, in order. */
  get paths(): string[] {
    return [...this.#files.keys()];
  }

  /**
   * Loads a file that the user named, unless another file has already included it. Rejects with `UsageError`.
   */
  async load(path: string): Promise<void> {
    if (this.#files.has(path)) return;
    const before = new Set(this.uses);
    await this.#load(path, { layers: this.#top, chain: [], calls: [] });
    this.#brought.set(path, this.uses.filter((use) => !before.has(use)));
  }

  /**
   * Warns about each parameter that no file refers to. A misspelled parameter would silently leave the
   * default in effect.
   */
  warnOfUnusedParameters(): void {
    for (const { parameters, file, positions, named } of this.#calls) {
      if (named.has(ANY_NAME)) continue;
      for (const { offset, children: [key] = [] } of parameters.children ?? []) {
        const name = String(key?.value);
        if (named.has(name) || SECTION_KEY.test(name)) continue;
        const nearest = nearWord(name, [...named]);
        const remedy = nearest === undefined ? "remove it" : `the nearest is ${quote(nearest)}`;
        const message = `has the parameter ${quote(name)}, which its file does not use; ${remedy}`;
        this.#options.warn({ file, ...positions.position(offset), field: "include", message });
      }
    }
  }

  async #load(path: string, caller: Caller): Promise<void> {
    const file = shownPath(path);
    const parsed = await this.#parse(path);
    if (parsed === undefined) return;
    const onVariable = (name: string) => {
      for (const { named } of [this, ...caller.calls]) named.add(name);
    };
    parsed.names.forEach(onVariable);
    // If the user named this file too, drop that unconditional use. Otherwise the order of the files in a
    // directory would decide whether the conditions of the include apply.
    const unconditional = new Set(caller.within && this.#brought.get(path));
    if (unconditional.size > 0) this.uses = this.uses.filter((use) => !unconditional.has(use));
    const used = this.#used.get(path) ?? new Set();
    const key = caller.isUnused ? "unused" : caller.layers;
    if (caller.chain.includes(path)) this.selfIncluding ??= file;
    if (used.has(key) || caller.chain.includes(path) || !this.#admit(file, parsed)) return;
    this.#used.set(path, used.add(key));
    const { positions, parts } = parsed;
    if (parts === undefined) {
      if (!caller.isUnused) await this.#translate({ ...caller, path, positions }, onVariable);
      return;
    }
    const open = this.#withDefaults({ ...caller, path, positions }, parts.defaults);
    if (caller.chain.length === 0) this.scopes.push(open.layers.variables);
    for (const entry of parts.includes) await this.#include(entry, open);
    if (parts.checks === undefined) return;
    const { layers: { variables }, isUnused, calls, within } = open;
    const call = calls.at(-1);
    const source: CheckSource = {
      root: parts.checks,
      positions,
      file,
      variables,
      isUnused,
      within,
      includedAt: call && `${call.file}, line ${call.positions.line(call.parameters.offset)}`,
      // The template of a check with an empty `for` is never read, so it may refer to any parameter.
      onEmptyLoop: ({ children = [] }) => {
        const hasTemplate = children.some(({ children: [key] = [] }) => key?.value === "template");
        if (hasTemplate) calls.forEach(({ named }) => named.add(ANY_NAME));
      },
    };
    this.uses.push({ path, source, isRole: open.layers !== this.#top, onVariable });
  }

  /** Counts a use of a file; false if that exceeds a limit. */
  #admit(file: string, { bytes }: ParsedFile): boolean {
    if (this.#isFull) return false;
    this.bytes += bytes;
    if (++this.#count > USES_MAX) {
      this.#options.refuse({ file, message: `files are included over ${USES_MAX} times` });
    } else if (this.bytes > CHECKS_MAX_LENGTH) {
      const message = `with this file, the check files are ${this.bytes} bytes long; maximum`;
      this.#options.refuse({ file, message: `${message} ${CHECKS_MAX_LENGTH}` });
    }
    return !this.#isFull;
  }

  get #isFull(): boolean {
    return this.#count > USES_MAX || this.bytes > CHECKS_MAX_LENGTH;
  }

  async #parse(path: string): Promise<ParsedFile | undefined> {
    if (this.#files.has(path) || this.#isFull) return this.#files.get(path);
    const { access, goss, format: named, refuse } = this.#options;
    this.#files.set(path, undefined);
    if (this.#files.size > CHECK_FILES_MAX) {
      if (this.#files.size === CHECK_FILES_MAX + 1) {
        refuse({ file: path, message: `there are over ${CHECK_FILES_MAX} check files` });
      }
      return undefined;
    }
    const content = await access.read(path);
    await this.#inFile(path, async () => {
      const positions = SourceText.decode(content);
      const read = { positions, bytes: content.length };
      const isGoss = named ? named === "goss" : goss?.recognizes(positions.text);
      if (goss && isGoss) {
        return void this.#files.set(path, { ...read, names: new Set() });
      }
      const found = named ?? formatOfPath(path) ?? formatOfText(positions.text);
      const root = await parseSource(positions, found === "goss" ? "yaml" : found).catch(
        (error) => {
          const isProgram = error instanceof CheckFileError && !named && PROGRAM_FILE.test(path);
          throw isProgram ? positions.refusal(NOT_DATA) : error;
        },
      );
      this.#options.onParsed(root);
      const names = new Set(findVariableNames(positions.text));
      this.#files.set(path, { ...read, names, parts: splitFile(root) });
    });
    return this.#files.get(path);
  }

  /** Runs `work`, and reports the problems of a `CheckFileError` as problems of this file. */
  async #inFile(path: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof CheckFileError)) throw error;
      for (const each of error.problems) this.#options.refuse({ file: shownPath(path), ...each });
    }
  }

  async #translate(open: OpenFile, onVariable: FileUse["onVariable"]): Promise<void> {
    const { path, positions, within, layers: { variables: { value: variables } } } = open;
    const { access, goss } = this.#options;
    const warn: Warn = (warning) => this.#options.warn({ file: shownPath(path), ...warning });
    // A Goss template can compute the name of a variable, so all variables count as used.
    Object.keys(variables).forEach(onVariable);
    await this.#inFile(path, async () => {
      const sources = await goss!.load({ path, source: positions }, { access, variables, warn });
      for (const source of sources) {
        this.uses.push({ path, source: { ...source, within }, isRole: !!within, onVariable });
      }
    });
  }

  #withDefaults(open: OpenFile, [defaults, second]: readonly SourceNode[]): OpenFile {
    if (defaults === undefined || open.isUnused) return open;
    const reader = this.#valueReader(open, "defaults");
    if (second !== undefined) reader.refuse(second.offset, "appears twice; remove one");
    this.#report([...mistakesIn(defaults), ...findSectionMistakes(defaults)], open, "defaults");
    const { path, positions } = open;
    const placeOf = (offset: number) => ({ file: shownPath(path), ...positions.position(offset) });
    this.loneNames.set(path, listLoneNames(defaults, placeOf));
    return { ...open, layers: open.layers.withDefaults(defaults, reader) };
  }

  /** Loads the files of one `include` entry. An error is reported at the position of the entry. */
  async #include(entry: SourceNode, open: OpenFile): Promise<void> {
    try {
      const include = readInclude(entry);
      if (entry.type === "object") this.#report(mistakesIn(entry), open, "include");
      const items = open.isUnused ? [] : this.#listItems(include, open);
      const calls = [...open.calls, ...this.#openCall(include, open, items.length > 0)];
      const inner = { ...open, calls, chain: [...open.chain, open.path] };
      for (const item of items) if (!this.#isFull) await this.#includeItem(include, item, inner);
      if (items.length > 0) return;
      if (!String(include.file.value).includes("{{")) {
        await this.#includeItem({ file: include.file }, undefined, { ...inner, isUnused: true });
      }
      if (include.name === undefined) return;
      // Register the name even though the list is empty, so that checks can depend on the include.
      const isUnused = open.isUnused || /\bitem\b[^{}]*\}\}/.test(String(include.name.value));
      const named = { file: include.file, name: include.name };
      this.#addEntry(named, { isNamed: true }, { ...open, isUnused });
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#valueReader(open, "include").refuse(entry.offset, error.message);
    }
  }

  /** Returns the items of `for`. Without a `for`, returns a single undefined item. */
  #listItems({ loop }: Include, { layers: { variables } }: OpenFile): Scope["item"][] {
    if (loop === undefined) return [undefined];
    const { value, written } = this.#expansion.items(loop, { variables });
    return value.map((each, index) => ({ value: each, written: written[index] ?? each }));
  }

  #openCall({ parameters }: Include, { path, positions }: OpenFile, isUsed: boolean): Call[] {
    if (parameters === undefined || !isUsed) return [];
    const call = { parameters, file: shownPath(path), positions, named: new Set<string>() };
    this.#calls.push(call);
    return [call];
  }

  async #includeItem(include: Include, item: Scope["item"], open: OpenFile): Promise<void> {
    const { variables } = open.layers;
    const { value } = this.#expansion.fill(include.file, { variables, item });
    if (typeof value !== "string" || value === "") {
      throw new UsageError("must be a path, or a list of paths");
    }
    const files = await filesMatching(value, { from: open.path, access: this.#options.access });
    if (files.length === 0) throw new UsageError(`no file matches ${value}`);
    const { parameters } = include;
    if (parameters !== undefined && files.some((path) => open.chain.includes(path))) {
      throw new UsageError(`${value} includes itself with parameters; remove one include`);
    }
    const isNamed = include.name !== undefined;
    const entry = isNamed || include.rules?.length ? { isNamed, item } : undefined;
    const within = entry ? [...open.within ?? [], entry] : open.within;
    const layers = parameters !== undefined
      ? open.layers.withParameters(parameters, item, this.#valueReader(open, "with"))
      : entry
      ? open.layers.copy()
      : open.layers;
    for (const path of files) await this.#load(path, { ...open, layers, within });
    if (entry) this.#addEntry(include, entry, open);
  }

  /** Adds the name and the rules of an include to `uses`, in the form of a check. */
  #addEntry(include: Include, entry: IncludeEntry, open: OpenFile): void {
    const { path, positions, layers: { variables }, isUnused, calls } = open;
    const within = [...open.within ?? [], entry];
    const root = describeAsCheck(include);
    const source = { root, positions, file: shownPath(path), variables, isUnused, within, entry };
    const onVariable = (name: string) => {
      for (const { named } of [this, ...calls]) named.add(name);
    };
    this.uses.push({ path, source, isRole: true, onVariable });
  }

  #valueReader(open: OpenFile, field: string): ValueReader {
    return {
      expansion: this.#expansion,
      refuse: (offset, message) => this.#report([{ offset, message }], open, field),
    };
  }

  #report(mistakes: readonly Mistake[], { path, positions }: OpenFile, field: string): void {
    const { warn, refuse } = this.#options;
    for (const { offset, isWarning, ...rest } of mistakes) {
      const problem = { file: shownPath(path), ...positions.position(offset), field, ...rest };
      (isWarning ? warn : refuse)(problem);
    }
  }
}

/** Added to `Call.named` if the variables that are referred to cannot all be determined. */
const ANY_NAME = "*";
