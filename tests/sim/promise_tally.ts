/**
 * Counts the seeds that put each promise of a model to the test. The runner adds up the printed counts of
 * all jobs of a part, and fails the part if one sum is zero.
 * @module
 */

/** By promise: a number of seeds. */
export type TestedCounts = Readonly<Record<string, number>>;

/**
 * The promises of one model, and the number of seeds that have tested each.
 *
 *     const TALLY = new PromiseTally(["a bad change is rolled back"]);
 *     if (isBad) TALLY.note("a bad change is rolled back");
 */
export class PromiseTally<const Name extends string = string> {
  readonly #counts: Map<Name, number>;
  readonly #ofSeed = new Set<Name>();

  constructor(names: readonly Name[]) {
    this.#counts = new Map(names.map((name) => [name, 0]));
  }

  /** Notes that the precondition of a promise has occurred, and that the checker judges it without an allowance. */
  note(name: Name): void {
    if (!this.#counts.has(name)) throw new Error(`the model has no promise "${name}"`);
    this.#ofSeed.add(name);
  }

  /** Counts each promise that was noted since the last call once. */
  endSeed(): void {
    for (const name of this.#ofSeed) this.#counts.set(name, this.#counts.get(name)! + 1);
    this.#ofSeed.clear();
  }

  /** One line for each promise, which `parseTested` reads. */
  describe(): string {
    return Array.from(this.#counts, ([name, count]) => `tested by ${count} seeds: ${name}`)
      .join("\n");
  }
}

/** Reads the counts from the output of a model. Other output has none. */
export function parseTested(output: string): TestedCounts {
  const lines = output.matchAll(/^tested by (\d+) seeds: (.+)$/gm);
  return Object.fromEntries(lines.map(([, count, name]) => [name, Number(count)]));
}

/** The promises that have the count zero in all the runs. */
export function listUntested(runs: readonly TestedCounts[]): string[] {
  const names = new Set(runs.flatMap(Object.keys));
  return [...names].filter((name) => !runs.some((counts) => counts[name]));
}
