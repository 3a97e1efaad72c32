/**
 * Compares `deploy` with the model. As a program it tries the seeds from the first argument to the second
 * (default: 1 to 1,000), and prints the violations. Of a single seed it prints the whole story.
 *
 *     --story JSON   plays this story, as the first line of a printed one has it
 *     --flaky        counts the good deploys that fail because of a flaky check; give it after the seeds
 * @module
 */
import { AssertionError } from "@std/assert";
import { parseArgs } from "@std/cli/parse-args";
import { print, trySeeds } from "../../seed_program.ts";
import { checkTrace } from "./checker.ts";
import { play } from "./play.ts";
import { drawFlakyStory, drawStory } from "./generator.ts";
import type { Story } from "./story.ts";
import { TALLY } from "./tally.ts";
import { describeTrace, type Trace } from "./trace.ts";
import { ALLOWANCES } from "./allowances.ts";

/** Plays a story. Throws with all that has happened if a guarantee is violated. */
export async function assertHolds(story: Story): Promise<void> {
  const traces = await play(story);
  if (listViolations(traces).length > 0) throw new AssertionError(describeStory(story, traces));
}

/** The first violation of each rule. */
function listViolations(traces: readonly Trace[]): string[] {
  return Array.from(
    Map.groupBy(
      traces.flatMap(checkTrace).filter(({ allowance }) => !allowance),
      ({ rule }) => rule,
    ).values(),
    ([{ guarantee, rule, detail }]) => `WRONG (guarantee ${guarantee}) ${rule}: ${detail}`,
  );
}

function describeStory(story: Story, traces: readonly Trace[]): string {
  const head = JSON.stringify(story, (_, value) => value || undefined);
  return [head, ...traces.flatMap(describeTrace), ...listViolations(traces)].join("\n");
}

/** Resolves with the numbers of the disturbances, of the exit codes, and of the rounds that needed each allowance. */
async function trySeed(seed: number): Promise<Record<string, number>> {
  const traces = await play(drawStory(seed));
  const wrong = listViolations(traces);
  if (wrong.length > 0) throw new AssertionError(wrong.join("\n  "));
  const names = traces.flatMap(({ commands, facts }) => [
    ...commands.map(({ end }) => `with exit code ${end!.code ?? "none"}`),
    ...facts.flatMap(({ kind }) => kind ?? []),
  ]);
  const counts = Object.fromEntries(Object.keys(ALLOWANCES).map((name) => [`allowed: ${name}`, 0]));
  for (const trace of traces) {
    names.push(...new Set(checkTrace(trace).map(({ allowance }) => `allowed: ${allowance}`)));
  }
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1;
  return counts;
}

/** Counts a good deploy under the rate at which its check fails. */
async function tryFlakySeed(seed: number): Promise<Record<string, number>> {
  const story = drawFlakyStory(seed);
  const [{ commands: [{ end }] }] = await play(story);
  const failed = Number(end?.code !== 0);
  if (failed) print(`flaky seed ${seed}: exit code ${end?.code}`);
  const rate = `at ${100 * story.flakeRate!} %`;
  return { failed, [`played ${rate}`]: 1, [`failed ${rate}`]: failed };
}

if (import.meta.main) {
  const flags = parseArgs(Deno.args, { string: ["story"], boolean: ["flaky"] });
  const draw = flags.flaky ? drawFlakyStory : drawStory;
  if (flags.story || flags._.length === 1) {
    const story = flags.story ? JSON.parse(flags.story) : draw(Number(flags._[0]));
    const traces = await play(story);
    print(describeStory(story, traces));
    Deno.exitCode = Number(listViolations(traces).length > 0);
  } else if (flags.flaky) await trySeeds(tryFlakySeed, 1_000);
  else await trySeeds(trySeed, 1_000, TALLY);
}
