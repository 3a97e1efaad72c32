/**
 * Loads check files as one list of checks: the files and directories that the user named, and all the files
 * that they include. This is the entry point of the check language, which runs on the client.
 *
 * Invariants:
 * - One error in any file refuses all of them, so nothing is sent or run. So does a known mistake, with
 *   `refusesMistakes`. Other warnings never do.
 * - Every error names its file, and its line and column if it has a position.
 * - The size of what `for`, variables and aliases would produce is checked before it is built.
 * - Includes, `for`, `vars` and `item` are resolved here. Members receive plain checks, each with at most one
 *   condition, and resolve only the references that differ by member.
 * - The user's files are read only through `FileAccess`.
 * @module
 */
import {
  CheckFileError,
  HostError,
  type Problem,
  UsageError,
  type Warning,
  WireError,
} from "../../../base/errors.ts";
import {
  BATCH_BODY_MAX_BYTES,
  CHECK_FILE_MAX_BYTES,
  CHECK_PROBLEMS_MAX,
  CHECKS_MAX_LENGTH,
  MESSAGE_MAX_VALUES,
} from "../../../base/limits.ts";
import { shownPath } from "../../../base/paths.ts";
import { quote } from "../../../base/quote.ts";
import { encodeBody } from "../../../model/body.ts";
import { encodeChecks, roundTripChecks } from "../../../model/encoded_checks.ts";
import type { Check, LongIntegers } from "../../../model/check.ts";
import { CHECK } from "../../../model/check_codec.ts";
import type { FormatName } from "../../../base/data_formats/format_names.ts";
import type { FieldValues } from "../../check_type.ts";
import { DIFFERS_BY_INCLUDE, readCheckSources } from "../parse.ts";
import type { CheckSource } from "../check_source.ts";
import { adviseForce, formatProblem } from "../problems.ts";
import { escapedTexts } from "../../variables/fill.ts";
import { loadVariables, type VariableSources } from "../variables/load.ts";
import { mergeVariables } from "../../variables/sections.ts";
import { NO_VARIABLES, type Scope, type Variables } from "../../variables/names.ts";
import { type LoneName, type SharedVariables, warnOfLoneNames } from "../variables/near_misses.ts";
import type { WrittenCheck } from "./extend.ts";
import { fieldValueOf, listLongIntegers, withVariableIntegers } from "./field_value.ts";
import { warnOfIgnoredFiles } from "./ignored_files.ts";
import { findFileMistakes } from "./service_files.ts";
import { subscribeMounted } from "./subscriptions.ts";
import { type FileUse, IncludeReader } from "./include_reader.ts";
import { type FileAccess, filesAt } from "./paths.ts";
import { passwordWarnings } from "../../../model/passwords.ts";
import { hasSource, isInCredential, withoutSource, withSources } from "./sources.ts";
import { findBrokenScripts } from "./script_header.ts";
import { namesTemplate, withTemplates } from "./templates.ts";
import { findUnrenderedName } from "./unrendered_names.ts";
import { asWritten, type SourceNode, type Written } from "../../../base/data_formats/source.ts";
import type { Translator } from "./translator.ts";
import { writtenCheck } from "./written.ts";
import { privateKeyWarnings } from "../../../model/private_keys.ts";
import type { VariableValue } from "../../../model/variable_values.ts";
import { hasSecretFile } from "../../file_fields.ts";
import { listSecretNames, listUsedValues, readWrittenDefaults } from "../variables/used_values.ts";

/** What to load. */
export interface LoadOptions extends VariableSources {
  /** Files and directories; `-` is stdin. */
  readonly paths: readonly string[];
  /** The format of all files. If it is absent, the format is detected from each file's name or content. */
  readonly format?: FormatName;
  /** Translates files in the format `goss`. */
  readonly goss?: Translator;
  /** Whether the checks are refused if they do not fit in a batch. */
  readonly forBatch?: boolean;
  /**
   * A larger `source` is distributed as an artifact, instead of inside its check. Default: the maximum size
   * of a check file.
   */
  readonly inlineBytes?: number;
  /** Set if the checks will not run. A source at a URL is then not downloaded. */
  readonly isOffline?: boolean;
  /** Whether a warning with `isCertain` is an error. */
  readonly refusesMistakes?: boolean;
  /** If set, it gets those warnings instead, unless the files also have errors. */
  readonly onMistake?: (mistake: Problem) => void;
  /** If set, the caller warns of unused variables, once it has loaded all schedules of a fleet file. */
  readonly sharedVariables?: Pick<SharedVariables, "add">;
  /** The names of those `variables` and `overrides` that the files need not use. */
  readonly optionalVariables?: readonly string[];
  readonly onVariables?: (variables: GivenVariables) => void;
}

/** The names of the user's variables, and of those that the checks use. `used` grows until all is loaded. */
export interface GivenVariables {
  readonly names: readonly string[];
  readonly used: ReadonlySet<string>;
  /** Once all is loaded: the values of the used ones, and of the `defaults` of the files that the user named. */
  listValues(): VariableValue[];
  /** Once all is loaded: the value that the files have for a variable, as it is written, without the `overrides`. */
  findOwnValue(name: string): VariableValue | undefined;
  /** Once all is loaded: as `isInCredential`. */
  isCredential(name: string, value: string): boolean;
}

/**
 * Loads the checks of all files, in order. The checks of an included file appear once, at the position of the
 * include. Rejects with a `CheckFileError` that has the errors of all files, or with `UsageError` if a file
 * cannot be read.
 */
export async function loadChecks(options: LoadOptions, access: FileAccess): Promise<Check[]> {
  return await (await loaded(options, access)).checks();
}

/**
 * Loads the checks in a form that can be written to a single file. Goss files are translated, and references
 * such as `{{vars.x}}` are left unchanged. Rejects as `loadChecks` does.
 */
export async function loadWritten(
  options: LoadOptions,
  access: FileAccess,
): Promise<WrittenCheck[]> {
  const loader = await loaded({ ...options, isOffline: true }, access);
  await loader.checks();
  return loader.written();
}

async function loaded(asked: LoadOptions, access: FileAccess): Promise<Loader> {
  const mistakes: Problem[] = [];
  const warn = ({ isCertain, ...warning }: Warning) => {
    if (isCertain && (asked.refusesMistakes || asked.onMistake)) mistakes.push(warning);
    else asked.warn?.(warning);
  };
  const options = { ...asked, warn };
  const loneNames: (readonly LoneName[])[] = [];
  const onLoneNames = (names: readonly LoneName[]) => void loneNames.push(names);
  const variableRoots: SourceNode[] = [];
  const onParsed = (root: SourceNode) => void variableRoots.push(root);
  let ownValues: Variables = {};
  const onOwnValues = (values: Variables) => {
    ownValues = values;
  };
  const variables = await loadVariables({ ...options, onLoneNames, onParsed, onOwnValues }, access);
  const given = { access, variables, variableRoots, loneNames: loneNames.flat(), mistakes };
  const loader = new Loader(options, given);
  options.onVariables?.({
    names: Object.keys(variables.value),
    used: loader.usedVariables,
    listValues: () => loader.listValues(),
    findOwnValue: (name) => loader.findOwnValue(name, ownValues),
    isCredential: (name, value) => loader.isCredential(name, value),
  });
  for (const path of options.paths) {
    const files = await filesAt(path, access);
    if (files.length === 0) {
      loader.refuse({ file: path, message: "the directory has no check file" });
    }
    for (const file of files) await loader.load(file);
  }
  return loader;
}

/** A smaller template always stays inside its check. */
const SPREAD_MIN_BYTES = 4 * 1024;
/** Bytes that are reserved for the settings of a schedule. */
const SETTINGS_BYTES = 1024;
/** The most bytes that a body of one check has in addition to that check. */
const BODY_BYTES = 16;
/** A file of this size always stays in its check. */
const SMALL_FILE_BYTES = 512;

function isSecret(check: Check): boolean {
  return hasSecretFile(check) ||
    (check.onlyIf?.type === "check" && hasSecretFile(check.onlyIf.check));
}

function namesFile(check: Check): boolean {
  return hasSource(check) || namesTemplate(check);
}

/** The use of a file that has produced a check, with the item of the check's `for`. */
type Maker = FileUse & Pick<Scope, "item">;

class Loader {
  readonly #options: LoadOptions;
  readonly #access: FileAccess;
  readonly #files: IncludeReader;
  /** The user's variables that may be misspelled (see `LoneName`). */
  readonly #loneNames: readonly LoneName[];
  /** The files of variables, and the check files, which have the items of `for` and the parameters of includes. */
  readonly #roots: SourceNode[];
  /** How many of them are files of variables. */
  readonly #variableRoots: number;
  #longIntegers: LongIntegers | undefined;
  readonly #given: Written<Variables>;
  /** The variables in the templates of checks with `secret`. */
  readonly #secretNames = new Set<string>();
  /** The uses that have produced each check. Several includes of one file can produce the same check. */
  readonly #makers = new Map<Check, Maker[]>();
  readonly #problems: Problem[] = [];
  /** The known mistakes that are to be refused. It grows until all is loaded. */
  readonly #mistakes: readonly Problem[];
  /**
   * The problems and warnings so far, so that a file or template that is used often reports each only once.
   */
  readonly #reported = new Set<string>();

  constructor(
    options: LoadOptions,
    { access, variables, variableRoots, loneNames, mistakes }: {
      readonly access: FileAccess;
      readonly variables: Written<Variables>;
      readonly variableRoots: readonly SourceNode[];
      readonly loneNames: readonly LoneName[];
      readonly mistakes: readonly Problem[];
    },
  ) {
    this.#mistakes = mistakes;
    this.#given = variables;
    this.#loneNames = loneNames;
    this.#roots = [...variableRoots];
    this.#variableRoots = variableRoots.length;
    this.#options = options;
    this.#access = options.isOffline ? { ...access, download: undefined } : access;
    this.#files = new IncludeReader({
      ...options,
      access,
      variables,
      warn: (warning) => this.#warn(warning),
      refuse: (problem) => this.refuse(problem),
      onParsed: (root) => this.#roots.push(root),
    });
  }

  refuse(problem: Problem): void {
    if (this.#isNew(problem)) this.#problems.push(problem);
  }

  #warn(warning: Warning): void {
    if (this.#isNew(warning)) this.#options.warn?.(warning);
  }

  #isNew(problem: Problem): boolean {
    const { size } = this.#reported;
    return this.#reported.add(JSON.stringify(problem)).size > size;
  }

  /** Loads a file and what it includes. */
  load(path: string): Promise<void> {
    return this.#files.load(path);
  }

  /**
   * Reads the local files that a check refers to into the check. Returns undefined after reporting a problem.
   */
  async #withFiles(
    check: Check,
    maker: Maker,
    { spreadBytes }: { readonly spreadBytes?: number } = {},
  ): Promise<Check | undefined> {
    const { path, source: { variables = NO_VARIABLES }, item } = maker;
    const onVariable = (name: string) => {
      maker.onVariable(name);
      if (isSecret(check)) this.#secretNames.add(name);
    };
    const inlineBytes = spreadBytes ?? this.#options.inlineBytes ?? CHECK_FILE_MAX_BYTES;
    if (this.#files.bytes > CHECKS_MAX_LENGTH) return undefined;
    const read = async (source: string) => {
      const content = await this.#access.read(source);
      this.#files.bytes += content.length;
      if (this.#files.bytes <= CHECKS_MAX_LENGTH) return content;
      throw new UsageError(
        `makes the checks over ${CHECKS_MAX_LENGTH} bytes long; use gcheck copy`,
      );
    };
    const warn = (warning: Warning) => this.#warn(warning);
    const place = { file: shownPath(path), check: check.name, field: "template" };
    try {
      const scope = { variables, item };
      const wanted = {
        isFolder: false,
        inlineBytes,
        exclude: [],
        deletes: false,
      };
      const readArtifact = async (file: string) =>
        spreadBytes ? await this.#access.readArtifact?.(file, wanted) : undefined;
      const templated = await withTemplates(check, {
        from: path,
        scope,
        read,
        onVariable,
        warn,
        readArtifact,
      });
      place.field = "source";
      const whole = await withSources(templated, path, { ...this.#access, read, inlineBytes });
      const unfilled = "source" in check.fields &&
        findUnrenderedName(whole.fields, { scope, isOffline: this.#options.isOffline });
      if (unfilled) warn({ ...place, ...unfilled });
      return whole;
    } catch (error) {
      if (error instanceof HostError) {
        // A failed download is not an error in the check file, so it is not reported as one.
        const text = formatProblem({ check: check.name, message: error.message });
        throw new UsageError(`${place.file}: ${text}`, { cause: error });
      }
      if (!(error instanceof UsageError || error instanceof CheckFileError)) throw error;
      const isInTemplate = error instanceof CheckFileError && place.field === "template";
      const problems = isInTemplate ? error.problems : [{ ...place, message: error.message }];
      for (const problem of problems) this.refuse({ check: check.name, ...problem });
      return undefined;
    }
  }

  /**
   * Moves the largest files out of their checks into artifacts, until the checks fit the size limit. The
   * other files stay inline, where `render` can read them.
   */
  async #spreadFiles(given: readonly Check[], whole: Check[]): Promise<Check[]> {
    const { forBatch, inlineBytes = BATCH_BODY_MAX_BYTES } = this.#options;
    if (!forBatch || !given.some(namesFile)) return whole;
    const mostBytes = encodeChecks(whole).length + whole.length * BODY_BYTES + SETTINGS_BYTES;
    if (mostBytes <= inlineBytes) return whole;
    const checks = [...whole];
    const bytesOf = (check: Check) => encodeBody({ type: "checks", checks: [check] }).length;
    const sizes = checks.map(bytesOf);
    let excess = sizes.reduce((sum, bytes) => sum + bytes, SETTINGS_BYTES - inlineBytes);
    const spread = async (isMovable: (check: Check) => boolean, spreadBytes: number) => {
      for (const index of [...sizes.keys()].sort((a, b) => sizes[b]! - sizes[a]!)) {
        if (excess <= 0 || sizes[index]! <= spreadBytes) return;
        const check = given[index]!;
        if (!isMovable(check)) continue;
        const [maker] = this.#makers.get(check)!;
        checks[index] = await this.#withFiles(check, maker!, { spreadBytes }) ?? check;
        const size = bytesOf(checks[index]);
        excess -= sizes[index]! - size;
        sizes[index] = size;
      }
    };
    // Large templates go first: another order would change the form of stored schedules.
    await spread(namesTemplate, SPREAD_MIN_BYTES);
    if (excess > 0 && encodeBody({ type: "checks", checks }).length > inlineBytes) {
      await spread(namesFile, SMALL_FILE_BYTES);
    }
    return checks;
  }

  get usedVariables(): ReadonlySet<string> {
    return this.#files.named;
  }

  listValues(): VariableValue[] {
    const scopes = [...this.#files.scopes, this.#given].map(({ written }) => written);
    return listUsedValues(scopes, { used: this.usedVariables, secret: this.#listSecretNames() })
      .map((it) =>
        it.shown && this.isCredential(it.name, it.shown) ? { ...it, shown: undefined } : it
      );
  }

  findOwnValue(name: string, given: Variables): VariableValue | undefined {
    const defaults = readWrittenDefaults(this.#roots.slice(this.#variableRoots));
    const names = { used: new Set([name]), secret: this.#listSecretNames() };
    return listUsedValues([mergeVariables([defaults, given])], names)[0];
  }

  isCredential(name: string, value: string): boolean {
    return isInCredential([...this.#makers.keys()], name, value);
  }

  #listSecretNames(): Set<string> {
    const makers = [...this.#makers].flatMap(([check, all]) => isSecret(check) ? all : []);
    const inFiles = makers.length > 0
      ? listSecretNames(this.#roots, makers.some((it) => it.isRole))
      : [];
    return new Set([...this.#secretNames, ...inFiles]);
  }

  /** The checks of all files. Rejects with `CheckFileError`. */
  async checks(): Promise<Check[]> {
    const given = this.#read();
    let checks = given.map((check) => this.#withVariableIntegers(check));
    for (const [index, check] of given.entries()) {
      if (!namesFile(check)) continue;
      const makers = this.#makers.get(check) ?? [];
      for (const maker of namesTemplate(check) ? makers : makers.slice(0, 1)) {
        const whole = await this.#withFiles(check, maker);
        if (whole === undefined) break;
        if (maker === makers[0]) checks[index] = whole;
        else if (JSON.stringify(whole) !== JSON.stringify(checks[index])) {
          this.refuse({ file: maker.source.file, check: check.name, message: DIFFERS_BY_INCLUDE });
        }
      }
    }
    if (this.#problems.length === 0) this.#reviewContents(checks, given);
    // A command that sends the checks knows whether the stored schedule already has such a mistake.
    if (this.#problems.length === 0 && this.#options.isOffline) {
      for (const mistake of await findFileMistakes(checks)) this.#warn(mistake);
    }
    if (this.#problems.length === 0) {
      checks = await subscribeMounted(await this.#spreadFiles(given, checks), checks);
    }
    if (this.#problems.length === 0) this.#warnOfUnusedNames();
    this.#mustUseVariables();
    const onMistake = this.#problems.length === 0 && this.#options.onMistake;
    for (const mistake of this.#mistakes) {
      if (onMistake) onMistake(mistake);
      else this.refuse({ ...mistake, message: adviseForce(mistake.message) });
    }
    if (this.#problems.length === 0) {
      const { forBatch, warn } = this.#options;
      const sent = forBatch ? checks.map(withoutSource) : [];
      for (const warning of passwordWarnings(sent)) warn?.(warning);
      const message = forBatch ? batchProblem(checks) : undefined;
      if (message === undefined) return checks;
      this.refuse({ message });
    }
    const order = new Map(this.#files.paths.map((path, index) => [shownPath(path), index]));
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

  /**
   * Returns the checks as they were written. The checks of roles have their parameters substituted. Raises
   * `UsageError`.
   */
  written(): WrittenCheck[] {
    const made = Map.groupBy(this.#makers, ([, [first]]) => first!.source);
    return this.#files.uses.flatMap(({ source, isRole }) => {
      const { root, variables, isUnused } = source;
      if (isUnused) return [];
      if (isRole) {
        return (made.get(source) ?? []).map(([check]) =>
          writtenRoleCheck(this.#withVariableIntegers(check))
        );
      }
      return (root.children ?? []).flatMap(({ children: [key, body] = [] }) => {
        // Skips `$schema`, which is not a check.
        if (key === undefined || body?.type !== "object") return [];
        const check = { name: String(key.value), fields: writtenFields(body) };
        // Double braces have no meaning in a translated file, so escape them.
        const escaped = variables === undefined ? escapedTexts(check) as typeof check : check;
        return [{ ...escaped, longIntegers: listLongIntegers(body) }];
      });
    });
  }

  #withVariableIntegers(check: Check): Check {
    return withVariableIntegers(check, () => {
      this.#longIntegers ??= listLongIntegers({ type: "array", offset: 0, children: this.#roots });
      return this.#longIntegers;
    });
  }

  /** Reviews the checks with the contents of their files, before large contents become artifacts. */
  #reviewContents(checks: readonly Check[], written: readonly Check[]): void {
    // A command that sends the checks knows which members run Debian.
    for (const { isOfDebian, isCertain, ...warning } of warnOfIgnoredFiles(checks)) {
      this.#warn({ ...warning, isCertain: isCertain && !isOfDebian });
    }
    const sent = this.#options.forBatch ? checks.map(withoutSource) : [];
    for (const mistake of [...findBrokenScripts(checks), ...privateKeyWarnings(sent)]) {
      const { fields } = written.find(({ name }) => name === mistake.check)!;
      const isOfSource = mistake.field === "content" && "source" in fields;
      this.#warn({ ...mistake, ...isOfSource && { field: "source" }, isCertain: true });
    }
  }

  #warnOfUnusedNames(): void {
    this.#files.warnOfUnusedParameters();
    const { sharedVariables } = this.#options;
    sharedVariables?.add(this.#loneNames, this.#files.named);
    const names = [sharedVariables ? [] : this.#loneNames, ...this.#files.loneNames.values()]
      .flat();
    const warnings = warnOfLoneNames(names, this.#files.named);
    for (const warning of warnings.slice(0, CHECK_PROBLEMS_MAX)) this.#warn(warning);
  }

  /** Refuses a `-var` that no file uses. A misspelled variable would silently leave a default in effect. */
  #mustUseVariables(): void {
    const unused = Object.keys({ ...this.#options.variables, ...this.#options.overrides }).find((
      name,
    ) => !this.#files.named.has(name) && !this.#options.optionalVariables?.includes(name));
    if (unused === undefined || this.#problems.length > 0) return;
    // The flags of a fleet file are optional for each of its schedules.
    const remedy = this.#options.sharedVariables
      ? 'remove it from the key "var"'
      : `leave out -var ${unused}`;
    throw new UsageError(`no check file uses vars.${unused}: ${remedy}, or correct it`);
  }

  #read(): Check[] {
    const sources = this.#files.uses.map((use): CheckSource => ({
      ...use.source,
      onCheck: (check, item) => {
        const makers = this.#makers.get(check) ?? [];
        this.#makers.set(check, makers);
        makers.push({ ...use, item });
      },
    }));
    if (sources.length === 0) {
      const file = this.#files.selfIncluding;
      const problem = file === undefined ? { message: "the files have no checks" } : {
        file,
        message: "the file includes itself, and has no checks; include a file that has checks",
      };
      if (this.#problems.length === 0) this.refuse(problem);
      return [];
    }
    try {
      return readCheckSources(sources, this.#options.warn);
    } catch (error) {
      if (!(error instanceof CheckFileError)) throw error;
      this.#problems.push(...error.problems);
      return [];
    }
  }
}

function writtenRoleCheck(check: Check): WrittenCheck {
  if (check.ignoresSkips) {
    throw new UsageError(
      `include ${
        quote(check.name)
      } has a name and conditions, which a single file cannot express: ` +
        "keep the includes",
    );
  }
  if (!namesTemplate(check)) return writtenCheck(check);
  throw new UsageError(
    `check ${
      quote(check.name)
    } has a template with parameters or defaults, which a single file cannot ` +
      "express: keep the includes",
  );
}

/**
 * Returns the fields of a check. Numbers in `for` keep their spelling, since they may be inserted into
 * strings.
 */
function writtenFields({ children = [] }: SourceNode): FieldValues {
  const entries = children.flatMap(({ children: [key, node] = [] }) => {
    const field = String(key?.value);
    if (node === undefined) return [];
    const value = field === "for" ? asWritten(node).written : fieldValueOf(node, { field });
    return [[field, value]];
  });
  return Object.fromEntries(entries);
}

/**
 * The MessagePack values that a body has in addition to its checks: its row, its type and the list of checks.
 */
const BODY_VALUES = 3;

/** Why a daemon would refuse a batch of these checks; `undefined` if it would accept it. */
function batchProblem(checks: readonly Check[]): string | undefined {
  const body = encodeChecks(checks);
  const remedy = "split them into several batches or schedules";
  if (body.length > BATCH_BODY_MAX_BYTES) {
    return `the checks are ${body.length} bytes long; maximum ${BATCH_BODY_MAX_BYTES}; ${remedy}`;
  }
  try {
    roundTripChecks(checks);
    return undefined;
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const values = checks.reduce((sum, check) => sum + countOf(CHECK.encode(check)), BODY_VALUES);
    return values > MESSAGE_MAX_VALUES
      ? `the checks have ${values} values; maximum ${MESSAGE_MAX_VALUES}; ${remedy}`
      : `the checks cannot be sent: ${error.message}`;
  }
}

/** Counts the MessagePack values in a value. The keys of a map count as values too. */
function countOf(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  const keys = Array.isArray(value) ? 0 : Object.keys(value).length;
  return Object.values(value).reduce((sum: number, each) => sum + countOf(each), 1 + keys);
}
