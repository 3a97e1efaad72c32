/**
 * Parses check files, and applies the rules that concern several checks: size, dependencies, includes and
 * conflicts. `check_reader.ts` reads each check. A file with any error is refused as a whole.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { CHECKS_MAX, CHECKS_MAX_LENGTH } from "../../base/limits.ts";
import { printable } from "../../base/printable.ts";
import { quote } from "../../base/quote.ts";
import type { Check } from "../../model/check.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import { isPattern } from "../../model/node_patterns.ts";
import {
  type CheckInstance,
  CheckReader,
  describeNodeType,
  type FoundCheck,
  type ValidCheck,
} from "./check_reader.ts";
import type { CheckSource, IncludeEntry, Warn } from "./check_source.ts";
import { dependencyProblems, expandDependencies } from "./common.ts";
import { applyIncludeRules, type IncludeRules, type RuledCheck } from "./files/include_rules.ts";
import {
  alwaysUndo,
  contradict,
  madeAndRemoved,
  managedTwice,
  managesKeys,
} from "./files/managed_twice.ts";
import { findRiskyLayouts } from "./files/risky_layouts.ts";
import { mistakesIn } from "./files/mistakes.ts";
import { adviseOnPlaybook } from "./files/ansible_habits.ts";
import { findUnindentedCheck } from "./files/yaml_layout.ts";
import { propertyNamed, type SourceNode as Node } from "../../base/data_formats/source.ts";
import { findSubscriptionProblems, markSubscribed } from "./files/subscriptions.ts";
import { ProblemList } from "./problems.ts";
import { Expansion, type Items } from "./variables/expansion.ts";
import { clientNames, NO_VARIABLES } from "../variables/names.ts";

/** A check as it is written in the file, with the items of its `for`. */
interface Definition {
  readonly source: CheckSource;
  readonly property: Node;
  readonly items?: Items;
}

/** The message for a check that has the same name, but different fields, in two includes of its file. */
export const DIFFERS_BY_INCLUDE: string = "differs between two includes of its file; put a " +
  "parameter such as {{vars.name}} into its name";
/**
 * Reads the checks of several files as those of one, in order. Raises `CheckFileError` with all errors,
 * or the first `CHECK_PROBLEMS_MAX`.
 */
export function readCheckSources(sources: readonly CheckSource[], warn?: Warn): Check[] {
  return new CheckFileReader(warn).read(sources);
}

class CheckFileReader {
  readonly #problems: ProblemList;
  readonly #reader: CheckReader;
  /** The names, as written, of the checks whose `for` is empty. */
  readonly #unmade = new Set<string>();
  readonly #expansion = new Expansion();

  constructor(warn: Warn | undefined) {
    this.#problems = new ProblemList(warn);
    this.#reader = new CheckReader(this.#problems);
  }

  read(sources: readonly CheckSource[]): Check[] {
    const definitions = sources.flatMap((source) =>
      this.#properties(source).flatMap((property) => this.#definition(property, source))
    );
    if (sources[0] !== undefined) this.#checkSize(definitions, sources[0]);
    for (const definition of definitions) this.#checkWriting(definition);
    const instances = definitions.flatMap(instancesOf);
    const read = new Map<string, { made: ValidCheck; instances: CheckInstance[] }>();
    const includes = new Map<IncludeEntry, IncludeRules>();
    for (const instance of instances) {
      const whole = this.#reader.read(instance);
      if (whole === undefined) continue;
      const { source, source: { entry } } = instance;
      if (entry) includes.set(entry, this.#toRules(whole, instance));
      if (entry && !entry.isNamed) continue;
      const made = entry ? withoutRules(whole) : whole;
      const { check } = made;
      const first = read.get(check.name);
      if (first === undefined) read.set(check.name, { made, instances: [instance] });
      else if (formatCheck(first.made) === formatCheck(made)) {
        first.instances.push(instance);
      } else {
        const problem = { check: check.name, message: DIFFERS_BY_INCLUDE };
        this.#problems.add(source, instance.property.offset, problem);
      }
    }
    const unmade = [...this.#unmade];
    this.#checkDependencies(unmade);
    this.#problems.throwIfAny();
    const { names } = this.#reader;
    const marked = markSubscribed(
      Array.from(read.values(), ({ made }) => withDependencies(made.check, names, unmade)),
    );
    const included = Array.from(
      read.values(),
      ({ instances, made }, index) =>
        Object.assign(this.#toRules(made, instances[0]!), {
          check: marked[index]!,
          uses: instances.map(({ source }) =>
            (source.within ?? []).map((each) => includes.get(each)!)
          ),
          isInclude: instances[0]!.source.entry !== undefined,
        }),
    );
    const ruled = applyIncludeRules(included, unmade);
    this.#problems.throwIfAny();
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

  #toRules({ check, clauses, found }: ValidCheck, { source, item }: CheckInstance): IncludeRules {
    const { name, onlyIf, templates = [], dependsOn, after } = check;
    return {
      name,
      clauses: source.entry && onlyIf ? [{ onlyIf, templates }] : clauses,
      dependsOn,
      after,
      refuse: (problem) => {
        this.#problems.addAtField(found, problem);
      },
      onGate: (gate) => source.onCheck?.(gate, item),
    };
  }

  /** Returns the properties of a file that define checks. */
  #properties(source: CheckSource): readonly Node[] {
    const { root } = source;
    const unindented = root.type === "object" ? findUnindentedCheck(root) : undefined;
    if (unindented !== undefined) {
      // Each of its fields would be reported as a broken check.
      const message = "has no fields; indent them below the name";
      this.#problems.add(source, unindented.offset, { check: String(unindented.value), message });
      return [];
    }
    if (root.type === "object") return (root.children ?? []).filter((each) => !isSchema(each));
    const found = root.type === "null" ? "empty" : describeNodeType(root);
    const expected = root.type === "null"
      ? 'checks by their names, or "schedules" in a fleet file'
      : "an object keyed by check name";
    const advice = adviseOnPlaybook(root) ?? `expected ${expected}`;
    const message = `the file is ${found}; ${advice}`;
    this.#problems.add(source, root.offset, { message });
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
      this.#problems.add(source, loop.offset, problem);
      return [];
    }
  }

  #checkDependencies(unmade: readonly string[]): void {
    const values = (found: FoundCheck, field: string) => found.fields.get(field)?.value;
    for (const { index, ...problem } of dependencyProblems(this.#reader.found, values, unmade)) {
      const found = this.#reader.found[index];
      if (found === undefined) continue;
      this.#problems.addAtField(found, problem);
    }
  }

  #checkFollowing(checks: readonly Check[], unmade: readonly string[]): void {
    for (const { check, ...problem } of findSubscriptionProblems(checks, unmade)) {
      const found = this.#reader.found.find(({ name }) => name === check)!;
      this.#problems.addAtField(found, problem);
    }
    this.#problems.throwIfAny();
  }

  #warnOfSharedPaths(checks: readonly RuledCheck[]): void {
    // Checks behind different gates are assumed to run on different members, like checks with different
    // `only_if`.
    const shareMembers = (one: RuledCheck, other: RuledCheck) =>
      one.gate === other.gate || [one, other].some(({ check, gate }) => !gate && !check.onlyIf);
    for (const { path, first, second } of managedTwice(checks, shareMembers)) {
      const found = this.#reader.found.find(({ name }) => name === second.check.name);
      if (found === undefined) continue;
      const message = `is ${quote(withoutMemberValues(path))}, which check ` +
        `${quote(first.check.name)} also manages; they may overwrite each other: remove one`;
      // With another condition or order, one may be meant to follow the other.
      const rules = ({ onlyIf, dependsOn, after }: Check) =>
        JSON.stringify([onlyIf, dependsOn, after]);
      const isCertain = rules(first.check) === rules(second.check) &&
        contradict(first.check, second.check);
      this.#problems.warnAtField(found, { field: "path", message, isCertain });
    }
    for (const { subject, first, second } of madeAndRemoved(checks, shareMembers)) {
      const found = this.#reader.found.find(({ name }) => name === second.check.name);
      if (found === undefined) continue;
      const [removed, maker] = [
        `removes ${printable(subject)}`,
        `check ${quote(first.check.name)}`,
      ];
      const isCertain = first.gate === second.gate && alwaysUndo(first.check, second.check);
      const message = isCertain && managesKeys(first.check)
        ? `${removed}, but ${maker} manages its keys, and so creates it again; remove that check`
        : `${removed}, which ${maker} creates; they may keep undoing each other's changes: remove one`;
      this.#problems.warnAtField(found, { field: "absent", message, isCertain });
    }
  }

  #warnOfLayouts(checks: readonly Check[]): void {
    for (const { check, message } of findRiskyLayouts(checks)) {
      const found = this.#reader.found.find(({ name }) => name === check);
      if (found === undefined) continue;
      this.#problems.warnAtField(found, { field: "action", message });
    }
  }

  /**
   * Raises `CheckFileError` if the checks would be too many or too long. It runs before any check is created.
   */
  #checkSize(definitions: readonly Definition[], first: CheckSource): void {
    const refuse = (message: string) => {
      this.#problems.add(first, first.root.offset, { message });
      this.#problems.throwIfAny();
    };
    const count = definitions.reduce((sum, { items }) => sum + (items?.value.length ?? 1), 0);
    if (count === 0 && this.#problems.count === 0) {
      refuse("the file has no checks; expected at least one");
    }
    if (count > CHECKS_MAX) refuse(`the file has ${count} checks; maximum ${CHECKS_MAX}`);
    let length = 0;
    for (const { source: { variables = NO_VARIABLES }, property, items } of definitions) {
      length += this.#expansion.lengthOf(property, { variables }, items);
    }
    if (length <= CHECKS_MAX_LENGTH) return;
    refuse(
      `the checks are about ${length} characters long with their variables and aliases; ` +
        `maximum ${CHECKS_MAX_LENGTH}`,
    );
  }

  /** Reports the places that the parser has read differently from what the author probably meant. */
  #checkWriting({ source, property: { children: [key, body] = [] } }: Definition): void {
    if (body?.type !== "object") return;
    const check = String(key?.value);
    let loops = 0;
    for (const { offset, children } of body.children ?? []) {
      const field = String(children?.[0]?.value);
      const value = children?.[1];
      if (field === "for" && ++loops > 1) {
        this.#problems.add(source, offset, { check, field, message: "appears twice; remove one" });
      }
      for (const { offset, message, isWarning } of value === undefined ? [] : mistakesIn(value)) {
        if (isWarning) this.#problems.warn(source, offset, { check, field, message });
        else this.#problems.add(source, offset, { check, field, message });
      }
    }
  }
}

/** A string that is the same for two equal checks. */
function formatCheck({ check, clauses }: ValidCheck): string {
  return JSON.stringify([check, clauses]);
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
  { check: { name, type, fields, actionTimeoutMs }, found }: ValidCheck,
): ValidCheck {
  return { check: { name, type, fields, actionTimeoutMs }, clauses: [], found };
}

function instancesOf({ source, property, items }: Definition): readonly CheckInstance[] {
  const { variables, entry: { item } = {} } = source;
  if (variables === undefined || items === undefined) {
    return [{ source, property, names: variables && clientNames({ variables, item }), item }];
  }
  return items.value.map((value, index) => {
    const item = { value, written: items.written[index] ?? value };
    return { source, property, names: clientNames({ variables, item }), item };
  });
}

/** Whether a property of the file names its JSON Schema, for editors. */
function isSchema({ children }: Node): boolean {
  return children?.[0]?.value === "$schema" && children[1]?.type === "string";
}
