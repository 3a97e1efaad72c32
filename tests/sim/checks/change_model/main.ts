/**
 * Holds the changes of services against the model. As a program it tries the seeds from the first
 * argument to the second (default: 1 to 1,000), prints the first violation of each assertion, and counts the
 * allowances. Of a single seed it prints the whole story, shrunk if it fails.
 *
 *     --whole        does not shrink
 *     --story JSON   plays this story, as the first line of a printed one has it
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { print } from "../../seed_program.ts";
import { ALLOWANCES } from "./allowances.ts";
import { checkFacts, describeState, type Findings, TALLY, type Violation } from "./checker.ts";
import { play } from "./play.ts";
import { drawStory, type Story } from "./story.ts";
import { type Fact, listVersions } from "./trace.ts";

/** A story that was played and judged. */
export interface Trial extends Findings {
  readonly story: Story;
  readonly facts: readonly Fact[];
}

/** Plays a story, and judges it. */
export async function tryStory(story: Story): Promise<Trial> {
  const facts = await play(story);
  return { story, facts, ...checkFacts(facts) };
}

/** Plays a story, and returns its facts. Throws with all that has happened if an assertion is broken. */
export async function assertHolds(story: Story): Promise<readonly Fact[]> {
  const trial = await tryStory(story);
  if (trial.violations.length > 0) throw new Error(describeTrial(trial));
  return trial.facts;
}

/** Leaves out rounds, disturbances and options for as long as the first violation stays. */
async function shrink(failed: Trial): Promise<Trial> {
  for (const story of listSimpler(failed.story)) {
    const trial = await tryStory(story);
    if (trial.violations[0]?.rule === failed.violations[0]!.rule) return await shrink(trial);
  }
  return failed;
}

function* listSimpler(story: Story): Generator<Story> {
  const { rounds } = story;
  for (const [at, round] of [...rounds.entries()].reverse()) {
    if (rounds.length > 1) yield { ...story, rounds: rounds.toSpliced(at, 1) };
    for (const index of round.disturbances?.keys() ?? []) {
      const disturbances = round.disturbances!.toSpliced(index, 1);
      yield { ...story, rounds: rounds.with(at, { ...round, disturbances }) };
    }
  }
  const options = Object.entries(story).filter(([, value]) => value !== true);
  if (options.length < Object.keys(story).length) yield Object.fromEntries(options) as Story;
}

function describeViolation({ assertion, atMs, node = "the cluster", rule, detail }: Violation) {
  return `${formatTime(atMs)} (${assertion}) ${node}: ${rule}${detail ? `: ${detail}` : ""}`;
}

/** What happened in a story, and what is wrong with that. */
function describeTrial({ story, facts, violations }: Trial): string {
  const last = new Map<string, string>();
  const lines = facts.flatMap((fact) => {
    const text = describeFact(fact);
    const key = `${fact.type} ${fact.node}`;
    const isRepeated = fact.type === "run" && last.get(key) === text;
    last.set(key, text);
    return text && !isRepeated ? `${formatTime(fact.atMs)} ${text}` : [];
  });
  const wrong = violations.slice(0, 8).map((each) => `WRONG ${describeViolation(each)}`);
  return [JSON.stringify(story, (_, value) => value || undefined), ...lines, ...wrong].join("\n");
}

function describeFact(fact: Fact): string {
  switch (fact.type) {
    case "wanted":
      return `the operator sends ${listVersions(fact.files)}`;
    case "host":
      return `${fact.node} ${describeState(fact)}`;
    case "run":
      return `${fact.node} ${
        fact.failures.length > 0 ? `fails ${fact.failures.join("; ")}` : "passes"
      }`;
    case "health":
      return `${fact.node} is ${fact.state}`;
    case "crash":
      return `the service of ${fact.node} crashes`;
    case "disturbance":
      return `${fact.kind.toUpperCase()} on ${fact.node} until ${formatTime(fact.endMs)}`;
    case "alert":
      return `alert ${fact.subject} ${fact.state}: ${fact.text.split("\n")[0]}`;
    case "printed secrets":
    case "text":
      return "";
    default:
      return fact.type.toUpperCase();
  }
}

function formatTime(ms: number): string {
  return `${(ms / 1_000).toFixed(1)}s`;
}

if (import.meta.main) {
  const flags = parseArgs(Deno.args, { boolean: ["whole"], string: ["story"] });
  const [first = 1, last = 1_000] = flags._.map(Number);
  if (flags.story || flags._.length === 1) {
    const trial = await tryStory(flags.story ? JSON.parse(flags.story) : drawStory(first));
    const hasFailed = trial.violations.length > 0;
    print(describeTrial(hasFailed && !flags.whole ? await shrink(trial) : trial));
    Deno.exit(Number(hasFailed));
  }
  const counts = new Map(Object.keys(ALLOWANCES).map((name) => [name, 0]));
  let failed = 0;
  let virtualMs = 0;
  for (let seed = first; seed <= last; seed++) {
    const trial = await tryStory(drawStory(seed)).catch((error) =>
      print(`seed ${seed}: ${error.stack}`)
    );
    const broken = Map.groupBy(trial?.violations ?? [], ({ assertion }) => assertion);
    for (const [violation] of broken.values()) {
      print(`seed ${seed}: ${describeViolation(violation)}`);
    }
    TALLY.endSeed();
    failed += Number(!trial || broken.size > 0);
    virtualMs += trial ? trial.facts.at(-1)!.atMs : 0;
    for (const [name, count] of trial?.allowances ?? []) {
      counts.set(name, counts.get(name)! + count);
    }
  }
  for (const [name, count] of counts) {
    print(`${String(count).padStart(6)} ${name} (${ALLOWANCES[name]})`);
  }
  print(TALLY.describe());
  print(`seeds ${first} to ${last}: ${failed} failed, ${(virtualMs / 3_600_000).toFixed(1)} hours`);
  if (failed > 0) Deno.exitCode = 1;
}
