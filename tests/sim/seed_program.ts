/**
 * What the programs that run a scenario for many seeds have in common.
 * @module
 */
import type { PromiseTally } from "./promise_tally.ts";

/** Writes a line to stdout. */
export function print(line: string): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
}

/**
 * Runs a scenario for the seeds from the first argument to the second; by default 1 to `count`. Prints
 * each failure, the sums of what the others return and the counts of `tally`, and sets the exit code.
 */
export async function trySeeds(
  scenario: (seed: number) => Promise<Record<string, number>>,
  count: number,
  tally?: PromiseTally,
): Promise<void> {
  const [first = 1, last = Deno.args.length > 0 ? first : count] = Deno.args.map(Number);
  const sums: Record<string, number> = { failed: 0 };
  for (let seed = first; seed <= last; seed++) {
    const counts = await scenario(seed).catch((error) => {
      print(`seed ${seed}: ${error.name === "AssertionError" ? error.message : error.stack}`);
      Deno.exitCode = 1;
      return { failed: 1 };
    });
    tally?.endSeed();
    for (const [name, value] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + value;
  }
  if (tally !== undefined) print(tally.describe());
  const texts = Object.entries(sums).map(([name, sum]) => `${sum} ${name}`);
  print(`seeds ${first} to ${last}: ${texts.join(", ")}`);
}
