/**
 * Parses check files. A file with any error is refused as a whole.
 * @module
 */
import { CheckFileError, type Problem, UsageError } from "../../base/errors.ts";
import {
  CHECK_NAME_MAX_BYTES,
  CHECK_PROBLEMS_MAX,
  CHECKS_MAX,
  CHECKS_MAX_LENGTH,
} from "../../base/limits.ts";
import { nearWord } from "../../base/near_word.ts";
import { printable } from "../../base/printable.ts";
import { quote } from "../../base/quote.ts";
import { utf8Length } from "../../base/utf8.ts";
import type { Check, Condition, FieldValue } from "../../model/check.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import { isPattern } from "../../model/node_patterns.ts";
import type { CheckType } from "../check_type.ts";
import { commonOf, dependencyProblems, expandDependencies } from "./common.ts";
import { type Clause, isCompound, readBoolean } from "./conditions.ts";
import { COMMON_FIELDS, type FieldProblem, fieldProblems, valueProblem } from "../fields/fields.ts";
import { fieldValueOf } from "./files/field_value.ts";
import { applyIncludeRules, type IncludeRules, type RuledCheck } from "./files/include_rules.ts";
import { madeAndRemoved, managedTwice } from "./files/managed_twice.ts";
import { findRiskyLayouts } from "./files/risky_layouts.ts";
import { mistakesIn } from "./files/mistakes.ts";
import { reviewFields } from "./files/review.ts";
import {
  adviseOnField,
  adviseOnPlaybook,
  adviseOnSection,
  adviseOnValue,
  findJinja,
  warnOfOperator,
} from "./files/ansible_habits.ts";
import {
  type Positions,
  propertyNamed,
  type SourceNode as Node,
  SourceText,
} from "../../base/data_formats/source.ts";
import { NAME, TEXT } from "../fields/kinds.ts";
import { checkType } from "../registry.ts";
import { suggestType } from "../type_hints.ts";
import { NO_COMMAND } from "../repairs/repair.ts";
import { findFollowingProblems, markFollowed } from "./files/followed.ts";
import { Expansion, type Items } from "./variables/expansion.ts";
import { fillFields } from "./variables/fields.ts";
import { fillIn, hasBraces, type Names } from "../variables/fill.ts";
import { clientNames, NO_VARIABLES, type Scope, type ScopeVariables } from "../variables/names.ts";

/** A parsed check file: an object keyed by check name. */
export interface CheckSource {
  readonly root: Node;
  readonly positions: Positions;
  /** Its name in problems, if there are several files. */
  readonly file?: string;
  /** The values for `{{vars.x}}`; absent if double braces have no meaning in the file. */
  readonly variables?: ScopeVariables;
  /** The include that passed parameters to this file, for messages: `web.yaml, line 3`. */
  readonly includedAt?: string | undefined;
  /**
   * Set if the file is included by an empty `for`. It then produces no checks, but patterns may refer to
   * their names.
   */
  readonly isUnused?: boolean | undefined;
  /** The enclosing includes that have a name, conditions or dependencies, the outermost first. */
  readonly within?: readonly IncludeEntry[] | undefined;
  /** Set if this source is not a file, but the last include of `within`, represented as a check. */
  readonly entry?: IncludeEntry;
  /** Called with the fields of each check whose `for` has no item. */
  readonly onEmptyLoop?: (fields: Node) => void;
  /** For a translated file: adds the properties that check files have no field for. */
  readonly amend?: (check: Check) => Check;
  /** Gets each valid check of this file, with the item of its `for`. */
  readonly onCheck?: (check: Check, item: Scope["item"]) => void;
}

/** One use of an include that has a name, conditions or dependencies. */
export interface IncludeEntry {
  /** A named include also becomes a check, which depends on all the included checks. */
  readonly isNamed: boolean;
  /** The item of its `for`. */
  readonly item?: Scope["item"];
}

/** A valid check, before the rules of its includes apply. */
interface ReadCheck {
  readonly check: Check;
  /** Its `only_if`, if that is a list or a boolean. */
  readonly clauses: readonly Clause[];
  readonly found: FoundCheck;
}

/** Where a check was defined. */
type Place = { readonly key: Node; readonly source: Origin };

/** The file of a check, as messages name it. */
type Origin = Pick<CheckSource, "positions" | "file" | "includedAt">;

/** A field in the file. */
interface FoundField {
  readonly value: FieldValue;
  /** Whether validation skips the value, because members substitute it or because it already has an error. */
  readonly isOpen?: boolean;
  readonly keyOffset: number;
  readonly valueOffset: number;
}

/** A check in the file, before validation. */
interface FoundCheck {
  readonly name: string;
  readonly keyOffset: number;
  readonly fields: ReadonlyMap<string, FoundField>;
  /** The fields that members substitute. A field of the check in `only_if` is listed as in `only_if.path`. */
  readonly templates: readonly string[];
  readonly source: Origin;
}

/** A check as it is written in the file, with the items of its `for`. */
interface Definition {
  readonly source: CheckSource;
  readonly property: Node;
  readonly items?: Items;
}

/** A single check: either a definition without `for`, or one item of a definition with `for`. */
interface Instance {
  readonly source: CheckSource;
  readonly property: Node;
  /** Absent if double braces have no meaning in the file. */
  readonly names: Names | undefined;
  readonly item?: Scope["item"];
}

const EXPECTED_TYPE = 'expected a type such as "command"; "gcheck help types" lists all';
/** The message for a check that has the same name, but different fields, in two includes of its file. */
export const DIFFERS_BY_INCLUDE: string = "differs between two includes of its file; put a " +
  "parameter such as {{vars.name}} into its name";
const ACTION_AS_ROOT = 'runs as root, since "user" applies only to the command; add action_user';

const NAME_THE_CHECK = 'the check needs a name above its fields, as in {"my-check": {"type": …}}';

/** Gets a warning: something in a file that is accepted, but probably not what its author meant. */
export type Warn = (warning: Problem) => void;

/**
 * Reads the checks of several files as those of one, in order. Raises `CheckFileError` with all errors,
 * or the first `CHECK_PROBLEMS_MAX`.
 */
export function readCheckSources(sources: readonly CheckSource[], warn?: Warn): Check[] {
  return new CheckFileReader(warn).read(sources);
}

/** Formats a problem as one line: `line 3, column 5: check "web", field "path": is missing; …`. */
export function formatProblem(problem: Problem): string {
  const { line, column, check, field, message } = problem;
  const where = [
    ...(line === undefined ? [] : [`line ${line}`]),
    ...(column === undefined ? [] : [`column ${column}`]),
  ].join(", ");
  const what = [
    ...(check === undefined ? [] : [`check ${quote(check)}`]),
    ...(field === undefined ? [] : [`field ${quote(field)}`]),
  ].join(", ");
  return [where, what, message].filter((part) => part !== "").join(": ");
}

class CheckFileReader {
  #source: Origin & Pick<CheckSource, "amend"> = { positions: new SourceText("") };
  readonly #problems: Problem[] = [];
  readonly #found: FoundCheck[] = [];
  /** The names, as written, of the checks whose `for` is empty. */
  readonly #unmade = new Set<string>();
  readonly #expansion = new Expansion();
  readonly #warn: Warn | undefined;
  /** The values that already have a warning, so that a `for` does not repeat it for each item. */
  readonly #warned = new Set<string>();

  constructor(warn: Warn | undefined) {
    this.#warn = warn;
  }

  read(sources: readonly CheckSource[]): Check[] {
    const definitions = sources.flatMap((source) =>
      this.#properties(source).flatMap((property) => this.#definition(property, source))
    );
    if (sources[0] !== undefined) this.#checkSize(definitions, sources[0]);
    for (const definition of definitions) this.#checkWriting(definition);
    const instances = definitions.flatMap(instancesOf);
    const places = new Map<string, Place>();
    const read = new Map<string, ReadCheck & { readonly instances: Instance[] }>();
    const includes = new Map<IncludeEntry, IncludeRules>();
    for (const instance of instances) {
      this.#source = instance.source;
      const whole = this.#readCheck(instance, places);
      if (whole === undefined) continue;
      const { entry } = instance.source;
      if (entry) includes.set(entry, this.#toRules(whole, instance));
      if (entry && !entry.isNamed) continue;
      const made = entry ? withoutRules(whole) : whole;
      const { check, clauses } = made;
      const first = read.get(check.name);
      if (first === undefined) read.set(check.name, { ...made, instances: [instance] });
      else if (JSON.stringify([first.check, first.clauses]) === JSON.stringify([check, clauses])) {
        first.instances.push(instance);
      } else {this.#add(instance.property.offset, {
          check: check.name,
          message: DIFFERS_BY_INCLUDE,
        });}
    }
    const unmade = [...this.#unmade];
    this.#checkDependencies(unmade);
    if (this.#problems.length > 0) throw this.#refusal();
    const names = [...places.keys()];
    const marked = markFollowed(
      Array.from(read.values(), ({ check }) => withDependencies(check, names, unmade)),
    );
    const included = Array.from(read.values(), ({ instances, ...made }, index) => ({
      ...this.#toRules(made, instances[0]!),
      check: marked[index]!,
      uses: instances.map(({ source }) => (source.within ?? []).map((each) => includes.get(each)!)),
      isInclude: instances[0]!.source.entry !== undefined,
    }));
    const ruled = applyIncludeRules(included, unmade);
    if (this.#problems.length > 0) throw this.#refusal();
    const all = ruled.flatMap(({ check, newGates }) => [...newGates, check]);
    if (all.length > CHECKS_MAX) {
      const message =
        `the file has ${all.length} checks with its conditions; maximum ${CHECKS_MAX}`;
      included[0]!.refuse({ message });
    }
    this.#checkFollowing(all, unmade);
    const checks = [...read.values()].flatMap(({ instances }, index) => {
      const { check, newGates } = ruled[index]!;
      for (const { source, item } of instances) source.onCheck?.(check, item);
      return [...newGates, instances[0]!.source.amend?.(check) ?? check];
    });
    this.#warnOfSharedPaths(ruled);
    this.#warnOfLayouts(checks);
    return checks;
  }

  #toRules({ check, clauses, found }: ReadCheck, { source, item }: Instance): IncludeRules {
    const { name, onlyIf, templates = [], dependsOn, after } = check;
    return {
      name,
      clauses: source.entry && onlyIf ? [{ onlyIf, templates }] : clauses,
      dependsOn,
      after,
      refuse: (problem) => {
        this.#source = found.source;
        this.#addField(found, problem);
      },
      onGate: (gate) => source.onCheck?.(gate, item),
    };
  }

  /** Returns the properties of a file that define checks. */
  #properties(source: CheckSource): readonly Node[] {
    const { root } = source;
    this.#source = source;
    if (root.type === "object") return (root.children ?? []).filter((each) => !isSchema(each));
    const found = root.type === "null" ? "empty" : nameOf(root);
    const expected = root.type === "null"
      ? 'checks by their names, or "schedules" in a fleet file'
      : "an object keyed by check name";
    const advice = adviseOnPlaybook(root) ?? `expected ${expected}`;
    const message = `the file is ${found}; ${advice}`;
    this.#add(root.offset, { message });
    return [];
  }

  /** Reads the items of a check's `for`. Returns no definition if the `for` has an error. */
  #definition(property: Node, source: CheckSource): readonly Definition[] {
    const [key, body] = property.children ?? [];
    const { variables } = source;
    const loop = body?.type === "object" ? propertyNamed("for", body) : undefined;
    if (source.isUnused) {
      this.#unmade.add(String(key?.value));
      return [];
    }
    if (variables === undefined || loop === undefined) return [{ source, property }];
    try {
      const items = this.#expansion.items(loop, { variables });
      if (items.value.length === 0) {
        this.#unmade.add(String(key?.value));
        source.onEmptyLoop?.(body!);
      }
      return [{ source, property, items }];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const problem = { check: String(key?.value), field: "for", message: error.message };
      this.#add(loop.offset, problem);
      return [];
    }
  }

  #checkDependencies(unmade: readonly string[]): void {
    const values = (found: FoundCheck, field: string) => found.fields.get(field)?.value;
    for (const { index, ...problem } of dependencyProblems(this.#found, values, unmade)) {
      const found = this.#found[index];
      if (found === undefined) continue;
      this.#source = found.source;
      this.#addField(found, problem);
    }
  }

  #checkFollowing(checks: readonly Check[], unmade: readonly string[]): void {
    for (const { check, ...problem } of findFollowingProblems(checks, unmade)) {
      const found = this.#found.find(({ name }) => name === check)!;
      this.#source = found.source;
      this.#addField(found, problem);
    }
    if (this.#problems.length > 0) throw this.#refusal();
  }

  #warnOfSharedPaths(checks: readonly RuledCheck[]): void {
    // Checks behind different gates are assumed to run on different members, like checks with different
    // `only_if`.
    const shareMembers = (one: RuledCheck, other: RuledCheck) =>
      one.gate === other.gate || [one, other].some(({ check, gate }) => !gate && !check.onlyIf);
    for (const { path, first, second } of managedTwice(checks, shareMembers)) {
      const found = this.#found.find(({ name }) => name === second.check.name);
      if (found === undefined) continue;
      this.#source = found.source;
      const message = `is ${quote(withoutMemberValues(path))}, which check ` +
        `${quote(first.check.name)} also manages; they may overwrite each other: remove one`;
      this.#warnOfField(found, { field: "path", message });
    }
    for (const { subject, first, second } of madeAndRemoved(checks, shareMembers)) {
      const found = this.#found.find(({ name }) => name === second.check.name);
      if (found === undefined) continue;
      this.#source = found.source;
      const message =
        `removes ${printable(subject)}, which check ${quote(first.check.name)} creates; they ` +
        "may keep undoing each other's changes: remove one";
      this.#warnOfField(found, { field: "absent", message });
    }
  }

  #warnOfLayouts(checks: readonly Check[]): void {
    for (const { check, message } of findRiskyLayouts(checks)) {
      const found = this.#found.find(({ name }) => name === check);
      if (found === undefined) continue;
      this.#source = found.source;
      this.#warnOfField(found, { field: "action", message });
    }
  }

  #refusal(what?: string): CheckFileError {
    const count = this.#problems.length;
    const problems = what ?? `${count} problem${count === 1 ? "" : "s"}`;
    return new CheckFileError(`the check file has ${problems}`, { problems: this.#problems });
  }

  /**
   * Raises `CheckFileError` if the checks would be too many or too long. It runs before any check is created.
   */
  #checkSize(definitions: readonly Definition[], first: CheckSource): void {
    const refuse = (message: string) => {
      this.#source = first;
      this.#add(first.root.offset, { message });
      return this.#refusal();
    };
    const count = definitions.reduce((sum, { items }) => sum + (items?.value.length ?? 1), 0);
    if (count === 0 && this.#problems.length === 0) {
      throw refuse("the file has no checks; expected at least one");
    }
    if (count > CHECKS_MAX) throw refuse(`the file has ${count} checks; maximum ${CHECKS_MAX}`);
    let length = 0;
    for (const { source: { variables = NO_VARIABLES }, property, items } of definitions) {
      length += this.#expansion.lengthOf(property, { variables }, items);
    }
    if (length <= CHECKS_MAX_LENGTH) return;
    throw refuse(
      `the checks are about ${length} characters long with their variables and aliases; ` +
        `maximum ${CHECKS_MAX_LENGTH}`,
    );
  }

  /** Reports the places that the parser has read differently from what the author probably meant. */
  #checkWriting({ source, property: { children: [key, body] = [] } }: Definition): void {
    if (body?.type !== "object") return;
    this.#source = source;
    const check = String(key?.value);
    let loops = 0;
    for (const { offset, children: [name, value] = [] } of body.children ?? []) {
      const field = String(name?.value);
      if (field === "for" && ++loops > 1) {
        this.#add(offset, { check, field, message: "appears twice; remove one" });
      }
      for (const { offset, message, isWarning } of value === undefined ? [] : mistakesIn(value)) {
        if (isWarning) this.#addWarning(offset, { check, field, message });
        else this.#add(offset, { check, field, message });
      }
    }
  }

  #readCheck(instance: Instance, places: Map<string, Place>): ReadCheck | undefined {
    const { property, names, source: { entry } } = instance;
    const [key, body] = property.children ?? [];
    if (key === undefined || body === undefined) return undefined;
    const before = this.#problems.length;
    const name = this.#readName(key, names);
    const isListed = entry?.isNamed !== false && !this.#checkName(name, { key, places });
    if (body.type !== "object") {
      const message = `must be an object with at least a "type", not ${nameOf(body)}`;
      const advice = name === "type" ? NAME_THE_CHECK : adviseOnSection(name);
      this.#add(body.offset, { check: name, message: advice ? `${message}; ${advice}` : message });
      return undefined;
    }
    const { clauses, ...filled } = this.#fillWithClauses({
      name,
      keyOffset: key.offset,
      fields: this.#readFields(body, name),
      templates: [],
      source: this.#source,
    }, names);
    const found = this.#withRepair(filled);
    // `applyIncludeRules` validates the order of an include.
    if (isListed) this.#found.push(entry ? { ...found, fields: new Map() } : found);
    const type = this.#readType(found);
    this.#checkCommonFields(found);
    const own = [...found.fields].filter(([field]) => !isCommon(field));
    const ownFields = Object.fromEntries(own.map(([field, { value }]) => [field, value]));
    if (type !== undefined) {
      for (const problem of fieldProblems(type, ownFields)) {
        const { field = "" } = problem;
        const isOpen = Object.hasOwn(type.fields, field) && found.fields.get(field)?.isOpen;
        if (!isOpen) this.#addField(found, withRemedy(problem, type, ownFields[field]));
      }
    }
    if (type === undefined || this.#problems.length > before) return undefined;
    const common = [...found.fields].filter(([field]) => field !== "type" && isCommon(field));
    const commonFields = Object.fromEntries(common.map(([field, { value }]) => [field, value]));
    const { onlyIf, ...settings } = commonOf(commonFields);
    const message = COMMON_FIELDS.action.kind.warning?.(settings.action ?? "", "action");
    if (message !== undefined) this.#warnOfField(found, { field: "action", message });
    if (type.userOf?.(ownFields) && settings.action && !settings.actionUser) {
      this.#warnOfField(found, { field: "action", message: ACTION_AS_ROOT });
    }
    const ofSetup = settings.action && type.warnOfAction?.(ownFields, settings.action);
    if (ofSetup) this.#warnOfField(found, { field: "action", message: ofSetup });
    const check = {
      name,
      type: type.name,
      fields: reviewFields(ownFields, {
        type,
        isTemplate: (field) => found.templates.includes(field),
        warn: (warning) => this.#warnOfField(found, warning),
        refuse: (problem) => this.#refuseReviewed(found, problem),
      }),
      ...settings,
      ...(onlyIf !== undefined && { onlyIf: this.#reviewCondition(onlyIf, found) }),
      ...(found.templates.length > 0 && { templates: found.templates }),
    };
    return { check, clauses, found };
  }

  /**
   * Substitutes the references in a check. An `only_if` that is a list or a boolean is converted to clauses.
   */
  #fillWithClauses(
    found: FoundCheck,
    names: Names | undefined,
  ): FoundCheck & { readonly clauses: readonly Clause[] } {
    const without = (each: FoundCheck) => ({
      ...each,
      fields: new Map(each.fields.entries().filter(([field]) => field !== "only_if")),
    });
    const written = found.fields.get("only_if");
    if (written && isCompound(written.value)) {
      const clauses = this.#readClauses(found, written.value, names);
      return { ...this.#fill(without(found), names), clauses };
    }
    const filled = this.#fill(found, names);
    const value = filled.fields.get("only_if")?.value;
    if (!isCompound(value)) return { ...filled, clauses: [] };
    return { ...without(filled), clauses: this.#readClauses(found, value!, undefined) };
  }

  /**
   * Reads each condition as if it were the only one. If `names` is absent, the value is already substituted.
   */
  #readClauses(found: FoundCheck, value: FieldValue, names: Names | undefined): Clause[] {
    if (Array.isArray(value)) return value.flatMap((each) => this.#readClauses(found, each, names));
    const fields = new Map([["only_if", { ...found.fields.get("only_if")!, value }]]);
    const before = this.#problems.length;
    const one = this.#fill({ ...found, fields }, names);
    const filled = one.fields.get("only_if")?.value;
    if (filled === undefined || this.#problems.length > before) return [];
    if (Array.isArray(filled)) return this.#readClauses(found, filled, undefined);
    const decided = readBoolean(filled);
    if (decided !== undefined) return [decided];
    this.#checkCommonFields(one);
    if (this.#problems.length > before) return [];
    const onlyIf = this.#reviewCondition(COMMON_FIELDS.only_if.kind.read(filled), one);
    return [{ onlyIf, templates: one.templates }];
  }

  /** Gives a check with `repair: true` an action, even if no command follows the repair. */
  #withRepair(found: FoundCheck): FoundCheck {
    const { fields } = found;
    const type = fields.get("type")?.value;
    const repair = fields.get("repair");
    const refuse = (field: string, message: string) => this.#addField(found, { field, message });
    const { repair: definition, fields: own = {} } = checkType(String(type)) ?? {};
    if (repair === undefined) {
      for (const field of definition?.ownFields?.filter((field) => fields.has(field)) ?? []) {
        refuse(field, "has no effect without a repair; add repair: true or remove it");
      }
    }
    if (repair?.value !== true || definition === undefined) return found;
    const given = [...fields].filter(([field]) => Object.hasOwn(own, field));
    const known = given.filter(([field, { value, isOpen }]) =>
      !isOpen && valueProblem(own[field]!.kind, value) === undefined
    );
    const values = Object.fromEntries(known.map(([field, { value }]) => [field, value]));
    const problems = definition.problems?.(values, new Set(given.map(([field]) => field)));
    for (const problem of problems ?? []) this.#addField(found, problem);
    const detach = fields.get("detach")?.value;
    const isAlways = definition.detach === "always";
    if (detach === false && isAlways) refuse("detach", 'must be true with "repair"');
    if (detach === true && !definition.detach) refuse("detach", 'cannot be given with "repair"');
    const defaults = {
      action: NO_COMMAND,
      ...(isAlways && { detach: true }),
      ...definition.defaults,
    };
    const added = Object.entries(defaults).filter(([field]) => !fields.has(field))
      .map(([field, value]) => [field, { ...repair, value }] as const);
    return { ...found, fields: new Map([...fields, ...added]) };
  }

  #reviewCondition(condition: Condition, found: FoundCheck): Condition {
    if (condition.type !== "check") {
      const message = warnOfOperator(condition.target.where ?? "");
      if (message !== undefined) this.#warnOfField(found, { field: "only_if", message });
      return condition;
    }
    const { type } = condition.check;
    const fields = reviewFields(condition.check.fields, {
      type: checkType(type)!,
      isCondition: true,
      isTemplate: (field) => found.templates.includes(`only_if.${field}`),
      warn: ({ field, message }) =>
        this.#warnOfField(found, { field: "only_if", message: `${field} ${message}` }),
      refuse: ({ field, message }) =>
        this.#refuseReviewed(found, { field: "only_if", message: `${field} ${message}` }),
    });
    return { type: "check", check: { type, fields } };
  }

  /**
   * Reports a problem that the review has found. For a translated file (which has `amend`) it is only a
   * warning, so that the outcomes stay the same as in the original program.
   */
  #refuseReviewed(found: FoundCheck, problem: FieldProblem): void {
    if (this.#source.amend === undefined) this.#addField(found, problem);
    else this.#warnOfField(found, problem);
  }

  /** Substitutes the references whose values the client knows. */
  #fill(found: FoundCheck, names: Names | undefined): FoundCheck {
    const content = found.fields.get("content")?.value;
    const jinja = names && typeof content === "string" ? findJinja(content) : undefined;
    if (jinja) this.#warnOfField(found, { field: "content", message: jinja.message });
    if (!found.fields.values().some(({ value }) => hasBraces(value))) return found;
    const raw = new Map([...found.fields].map(([field, { value }]) => [field, value]));
    const { values, templates, problems, warnings } = fillFields(raw, names);
    for (const warning of warnings) this.#warnOfField(found, warning);
    for (const problem of problems) this.#addField(found, problem);
    const open = new Set([...templates, ...problems.map(({ field }) => field)]);
    const fields = new Map<string, FoundField>();
    for (const [field, each] of found.fields) {
      if (!values.has(field)) continue;
      const value = values.get(field) ?? each.value;
      fields.set(field, { ...each, value, isOpen: open.has(field) });
    }
    return { ...found, templates, fields };
  }

  #readName(key: Node, names: Names | undefined): string {
    const name = String(key.value);
    try {
      const { value, later, isOmitted } = fillIn(name, { names, kind: NAME });
      if (isOmitted) throw new UsageError("has omit in its name; write skip to leave out a check");
      if (later === undefined) return String(value);
      throw new UsageError(`has ${later} in its name, which must be the same on every node`);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#add(key.offset, { check: name, message: error.message });
      return name;
    }
  }

  #checkCommonFields(found: FoundCheck): void {
    // Fast path: most checks have no common field other than `type`.
    if (!found.fields.keys().some((field) => field !== "type" && isCommon(field))) return;
    for (const [field, { kind }] of Object.entries(COMMON_FIELDS)) {
      const { value, isOpen = false } = found.fields.get(field) ?? {};
      const message = value === undefined || isOpen ? undefined : valueProblem(kind, value);
      // #readType reports errors of the type, in more detail.
      if (message !== undefined && field !== "type") this.#addField(found, { field, message });
    }
    this.#checkCondition(found);
    const action = found.fields.get("action")?.value;
    if (action !== undefined && action !== NO_COMMAND) return;
    const message = "has no effect without an action; add an action or remove it";
    for (const field of ["action_user", ...action ? [] : ["recheck", "serial", "detach"]]) {
      if (found.fields.has(field)) this.#addField(found, { field, message });
    }
  }

  #checkCondition(found: FoundCheck): void {
    const value = found.fields.get("only_if")?.value;
    const { kind } = COMMON_FIELDS.only_if;
    if (value === undefined || valueProblem(kind, value) !== undefined) return;
    const condition = kind.read(value);
    if (condition.type !== "check") return;
    const { type: name, fields } = condition.check;
    const type = checkType(name);
    const problems = type === undefined
      ? [{ field: "type", message: unknownType(name) }]
      : fieldProblems(type, fields);
    for (const { field, message } of problems) {
      const isKnown = type !== undefined && Object.hasOwn(type.fields, field ?? "");
      if (isKnown && found.templates.includes(`only_if.${field}`)) continue;
      const what = field === undefined ? message : `field ${quote(field)} ${message}`;
      this.#addField(found, { field: "only_if", message: `is not valid: ${what}` });
    }
  }

  /** Validates a name. Returns whether another include of the same file has already produced this check. */
  #checkName(
    name: string,
    { key, places }: { readonly key: Node; readonly places: Map<string, Place> },
  ): boolean {
    const source = this.#source;
    const first = places.get(name);
    if (first === undefined) {
      places.set(name, { key, source });
    } else if (first.key === key) {
      if (first.source !== source) return true;
      const message = `has a "for" and one name for several items; put {{item}} into its name`;
      this.#add(key.offset, { check: name, message });
    } else {
      const where = first.source.file === source.file ? "" : ` of ${first.source.file}`;
      const line = first.source.positions.line(first.key.offset);
      const message = `appears twice, first on line ${line}${where}; rename one`;
      this.#add(key.offset, { check: name, message });
    }
    const message = nameProblem(name);
    if (message !== undefined) this.#add(key.offset, { check: name, message });
    return false;
  }

  #readFields(body: Node, check: string): Map<string, FoundField> {
    const found = new Map<string, FoundField>();
    for (const property of body.children ?? []) {
      const [key, value] = property.children ?? [];
      if (key === undefined || value === undefined) continue;
      const field = String(key.value);
      if (field === "for") continue;
      if (found.has(field)) {
        this.#add(key.offset, { check, field, message: "appears twice; remove one" });
      } else {
        const entry = { keyOffset: key.offset, valueOffset: value.offset };
        const warn = (message: string) => this.#addWarning(value.offset, { check, field, message });
        found.set(field, { value: fieldValueOf(value, { field, warn }), ...entry });
      }
    }
    return found;
  }

  #readType(found: FoundCheck): CheckType | undefined {
    const { value, isOpen } = found.fields.get("type") ?? {};
    if (isOpen) return undefined;
    const type = typeof value === "string" ? checkType(value) : undefined;
    if (type !== undefined) return type;
    let message = `is missing; ${adviseOnSection(found.name) ?? EXPECTED_TYPE}`;
    if (value !== undefined) {
      message = valueProblem(TEXT, value) ?? unknownType(String(value));
    }
    if (found.name === "defaults") {
      message += "; with a type, defaults is a check: rename that variable";
    }
    this.#addField(found, { field: "type", message });
    return undefined;
  }

  #addField(found: FoundCheck, problem: FieldProblem): void {
    const field = problem.field === undefined ? undefined : found.fields.get(problem.field);
    this.#add(field?.valueOffset ?? found.keyOffset, { check: found.name, ...problem });
  }

  #warnOfField(found: FoundCheck, warning: FieldProblem): void {
    const offset = found.fields.get(warning.field ?? "")?.valueOffset ?? found.keyOffset;
    this.#addWarning(offset, { check: found.name, ...warning });
  }

  #addWarning(offset: number, warning: Problem): void {
    const { positions, file } = this.#source;
    const place = `${file}:${offset}`;
    if (this.#warned.has(place) || this.#warned.size === CHECK_PROBLEMS_MAX) return;
    this.#warned.add(place);
    const where = { ...(file !== undefined && { file }), ...positions.position(offset) };
    this.#warn?.({ ...warning, ...where });
  }

  /**
   * Records a problem. Stops at a maximum, because finding each column is expensive in a file with one long
   * line.
   */
  #add(offset: number, problem: Problem): void {
    if (this.#problems.length === CHECK_PROBLEMS_MAX) {
      throw this.#refusal(
        `over ${CHECK_PROBLEMS_MAX} problems; only the first ${CHECK_PROBLEMS_MAX} are listed`,
      );
    }
    const { positions, file, includedAt } = this.#source;
    const where = { ...(file !== undefined && { file }), ...positions.position(offset) };
    const message = includedAt ? `${problem.message} (included by ${includedAt})` : problem.message;
    this.#problems.push({ ...problem, message, ...where });
  }
}

/** Expands the patterns in `depends_on` and `after` to the names of checks. */
function withDependencies(
  check: Check,
  names: readonly string[],
  unmade: readonly string[],
): Check {
  return (["dependsOn", "after"] as const).reduce((given, key) => {
    if (!given[key]?.some(isPattern)) return given;
    const { [key]: dependsOn, ...without } = given;
    const expanded = expandDependencies({ name: given.name, dependsOn }, names, unmade);
    return expanded.length === 0 ? without : { ...given, [key]: expanded };
  }, check);
}

/**
 * Returns the check that represents a named include. Its rules are removed here, and are later applied to it
 * in the same way as to the included checks.
 */
function withoutRules(
  { check: { name, type, fields, actionTimeoutMs }, found }: ReadCheck,
): ReadCheck {
  return { check: { name, type, fields, actionTimeoutMs }, clauses: [], found };
}

function instancesOf({ source, property, items }: Definition): readonly Instance[] {
  const { variables, entry: { item } = {} } = source;
  if (variables === undefined || items === undefined) {
    return [{ source, property, names: variables && clientNames({ variables, item }), item }];
  }
  return items.value.map((value, index) => {
    const item = { value, written: items.written[index] ?? value };
    return { source, property, names: clientNames({ variables, item }), item };
  });
}

function unknownType(name: string): string {
  return `is unknown: ${quote(name)}; ${suggestType(name) ?? EXPECTED_TYPE}`;
}

/**
 * Adds advice to a message: the correct form of a known mistake, or else the field that is most similar to an
 * unknown field.
 */
function withRemedy(problem: FieldProblem, type: CheckType, value?: FieldValue): FieldProblem {
  const { field } = problem;
  const known = [...Object.keys(type.fields), ...Object.keys(COMMON_FIELDS)];
  if (field === undefined) return problem;
  const advice = (known.includes(field) ? adviseOnValue : adviseOnField)(field, value, type);
  if (advice !== undefined) return { field, message: `${problem.message}; ${advice}` };
  if (known.includes(field)) return problem;
  const nearest = nearWord(field, known);
  const all = known.join(", ");
  const hint = nearest === undefined
    ? `expected one of ${all}`
    : `the nearest known field is "${nearest}" (all: ${all})`;
  return { field, message: `${problem.message}; ${hint}` };
}

function nameProblem(name: string): string | undefined {
  if (name.trim() === "") return "must have a name that is not blank";
  if (/\p{Cc}/u.test(name)) return "has a control character in its name";
  if (!name.isWellFormed()) return "has a lone surrogate in its name";
  const bytes = utf8Length(name);
  if (bytes <= CHECK_NAME_MAX_BYTES) return undefined;
  return `has a name of ${bytes} bytes; maximum ${CHECK_NAME_MAX_BYTES}`;
}

/** Whether a property of the file names its JSON Schema, for editors. */
function isSchema({ children: [key, value] = [] }: Node): boolean {
  return key?.value === "$schema" && value?.type === "string";
}

function isCommon(field: string): boolean {
  return Object.hasOwn(COMMON_FIELDS, field);
}

function nameOf(node: Node): string {
  if (node.type === "null") return "null";
  return `${/^[aeiou]/.test(node.type) ? "an" : "a"} ${node.type}`;
}
