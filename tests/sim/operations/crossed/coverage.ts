/**
 * Counts the pairs of command and fault that seeds of the crossed simulation have tried.
 * @module
 */
import { COMMANDS } from "./commands.ts";
import { FAULTS } from "./faults.ts";

const COLUMN = 4;

/** How often a daemon has taken each command amid each fault. */
export class Coverage {
  readonly #counts = new Map(
    Object.keys(COMMANDS).map((name) => [name, new Map(Object.keys(FAULTS).map((it) => [it, 0]))]),
  );

  /** Counts one command. */
  add(command: string, faults: readonly string[]): void {
    const row = this.#counts.get(command)!;
    for (const fault of faults) row.set(fault, row.get(fault)! + 1);
  }

  /** The pairs that have not occurred. */
  missing(): string[] {
    return [...this.#counts].flatMap(([command, row]) =>
      [...row].filter(([, count]) => count === 0).map(([fault]) => `${command} × ${fault}`)
    );
  }

  /** A row for each command, a column for each fault, and the sum. */
  table(): string {
    const faults = Object.keys(FAULTS);
    const letters = faults.map((_, index) => String.fromCharCode(65 + index));
    const width = Math.max(...this.#counts.keys().map(({ length }) => length));
    const line = (head: string, cells: readonly unknown[]) =>
      head.padEnd(width) + cells.map((cell) => `${cell || "-"}`.padStart(COLUMN)).join("");
    const pairs = this.#counts.size * faults.length;
    return [
      line("", letters),
      ...Array.from(this.#counts, ([command, row]) => line(command, [...row.values()])),
      faults.map((name, index) => `${letters[index]} ${name}`).join(", "),
      `${pairs - this.missing().length} of ${pairs} pairs of command and fault are covered`,
    ].join("\n");
  }
}
