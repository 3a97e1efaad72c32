/**
 * Collects the errors and warnings of a check file, each with its position.
 * @module
 */
import { CheckFileError, type Problem, type Warning } from "../../base/errors.ts";
import { CHECK_PROBLEMS_MAX } from "../../base/limits.ts";
import { quote } from "../../base/quote.ts";
import type { FieldProblem } from "../fields/fields.ts";
import type { CheckSource, Warn } from "./check_source.ts";

/** The file of a check, as messages name it. */
export type ProblemSource = Pick<CheckSource, "positions" | "file" | "includedAt" | "amend">;

/** Where a check and its fields are written. */
export interface LocatedCheck {
  readonly name: string;
  readonly source: ProblemSource;
  readonly keyOffset: number;
  readonly fields: ReadonlyMap<string, { readonly valueOffset: number }>;
}

/** The errors of a check file. Warnings are passed on at once. */
export class ProblemList {
  readonly #problems: Problem[] = [];
  readonly #warn: Warn | undefined;
  /** The values that already have a warning, so that a `for` does not repeat it for each item. */
  readonly #warned = new Set<string>();
  readonly #mistaken = new Set<string>();

  constructor(warn: Warn | undefined) {
    this.#warn = warn;
  }

  /** The number of errors so far. */
  get count(): number {
    return this.#problems.length;
  }

  /**
   * Records an error. Raises `CheckFileError` above a maximum, because finding each column is expensive in a
   * file with one long line.
   */
  add(source: ProblemSource, offset: number, problem: Problem): void {
    if (this.count === CHECK_PROBLEMS_MAX) {
      throw this.#toError(
        `over ${CHECK_PROBLEMS_MAX} problems; only the first ${CHECK_PROBLEMS_MAX} are listed`,
      );
    }
    const { includedAt } = source;
    const message = includedAt ? `${problem.message} (included by ${includedAt})` : problem.message;
    this.#problems.push({ ...problem, message, ...locate(source, offset) });
  }

  /** Records an error at the value of a field, or at the name of the check if it lacks that field. */
  addAtField(check: LocatedCheck, problem: FieldProblem): void {
    const field = problem.field === undefined ? undefined : check.fields.get(problem.field);
    const offset = field?.valueOffset ?? check.keyOffset;
    this.add(check.source, offset, { check: check.name, ...problem });
  }

  /** Reports a warning, unless its position already has one. A guess never displaces a known mistake. */
  warn(source: ProblemSource, offset: number, { isCertain, ...warning }: Warning): void {
    // A translated file must have the same outcomes as in its original program.
    const mark = isCertain && source.amend === undefined && { isCertain };
    const warned = mark ? this.#mistaken : this.#warned;
    const place = `${source.file}:${offset}`;
    if (warned.has(place) || warned.size === CHECK_PROBLEMS_MAX) return;
    warned.add(place);
    this.#warn?.({ ...warning, ...mark, ...locate(source, offset) });
  }

  /** Like `addAtField`, for a warning. */
  warnAtField(check: LocatedCheck, warning: Warning): void {
    const offset = check.fields.get(warning.field ?? "")?.valueOffset ?? check.keyOffset;
    this.warn(check.source, offset, { check: check.name, ...warning });
  }

  /** Raises `CheckFileError` with all errors, if there is one. */
  throwIfAny(): void {
    if (this.count > 0) throw this.#toError(`${this.count} problem${this.count === 1 ? "" : "s"}`);
  }

  #toError(summary: string): CheckFileError {
    return new CheckFileError(`the check file has ${summary}`, { problems: this.#problems });
  }
}

function locate({ positions, file }: ProblemSource, offset: number): Partial<Problem> {
  return { ...(file !== undefined && { file }), ...positions.position(offset) };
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

/** The message of a known mistake that is refused. */
export function adviseForce(message: string): string {
  return `${message} (-force accepts it)`;
}
