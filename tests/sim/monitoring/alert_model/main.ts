/**
 * Checks that the alerts of the shipped daemons keep their promises. As a program it tries the seeds from the
 * first argument to the second (default: 1 to 500), and prints the first broken promise of each. Of a
 * single seed it prints the whole story, shrunk if it fails.
 *
 *     --size N    the senders see N members
 *     --hours N   the story lasts for N hours, with the default times
 *     --whole     does not shrink
 *     --text      prints the shrunk story of a seed for `tests/data/alert_stories/`
 *
 * A _story_ is one randomly generated scenario. It has two to five daemons, of which some send
 * alerts (the _senders_). The disks have no faults. Every fifth story has partitions, and beside them
 * only failures, crashes and boots. Another fifth begin with an acknowledged failure. By default, a story lasts
 * five minutes, the checks run every 20 or 30 s, and `notify-wait` is 4 s. Every fourth story continues until
 * no check is flapping any more, and every 250th story lasts two days. Simulating an hour with three
 * senders takes about 6 s of CPU time. Stories are generated from these ingredients:
 * - outcomes: failures, warnings, single bad runs, warnings that become failures and the reverse, values
 *   that hover around a threshold
 * - checks: files, measured values, logs with new words, `same`, and checks that are slower than their
 *   interval
 * - repairs: repairs that succeed, repairs that fail, and the limit `-max-repairs`
 * - silences: `silence`, also with `-hold`; `maintenance`, `ack`, `accept` and a pause
 * - schedules: new versions with other checks, intervals, `-alert-after`, `-alert-when` and `-fail-when`;
 *   removals
 * - jobs: runs of a job with `-drain`, whose repairs help or leave a member drained
 * - members: shutdowns, crashes, boots, `forget`, a new member, and senders that are frozen for a minute
 *   or more
 * - settings: a change to a receiver's `match`, applied to one sender at a time
 * - receivers: three webhooks (plain, with `severity: critical`, and with `per_member`), and Alertmanager;
 *   from seed 6 on, a fourth webhook with `after`
 *
 * `--size` tests a large cluster without running more daemons. The results of one member are duplicated
 * for all the additional members, and one sender reads that enlarged status. Every step from the status to
 * the notification therefore runs at the full size. These stories have no `ack`, no job and no receiver
 * with `per_member`. If a story would exceed the limit of 5,000 alerts for Alertmanager, it runs without
 * Alertmanager. `--size 1` runs a single daemon.
 * @module
 */
import { parseArgs } from "@std/cli/parse-args";
import { print } from "../../seed_program.ts";
import { play } from "./play.ts";
import { type BrokenPromise, checkPromises } from "./promises.ts";
import { drawStory, type Story } from "./story.ts";
import { formatStory } from "./story_text.ts";
import { TALLY } from "./tally.ts";
import type { TimedFact } from "./trace.ts";

/** A story that was played. */
export interface Trial {
  readonly story: Story;
  readonly trace: Awaited<ReturnType<typeof play>>;
  readonly broken: readonly BrokenPromise[];
}

/** Plays a story, and checks the promises. */
export async function tryStory(story: Story): Promise<Trial> {
  const trace = await play(story);
  return { story, trace, broken: checkPromises(story, trace) };
}

/** Plays a story, and returns its trace. Throws with all that has happened if a promise is broken. */
export async function assertPromises(story: Story): Promise<Trial["trace"]> {
  const trial = await tryStory(story);
  if (trial.broken.length > 0) throw new Error(tell(trial));
  return trial.trace;
}

/** Leaves out steps of a story for as long as its first broken promise stays: halves first, then less. */
export async function shrink(failed: Trial, run = tryStory): Promise<Trial> {
  const [first] = failed.broken as [BrokenPromise];
  const isSame = ({ rule, subject }: BrokenPromise) =>
    rule === first.rule && subject === first.subject;
  let best = failed;
  for (let size = Math.ceil(best.story.steps.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let end = best.story.steps.length; end > 0; end -= size) {
      const trial = await run(leaveOut(best, Math.max(0, end - size), end, isSame));
      if (trial.broken.some(isSame)) best = trial;
    }
  }
  return best;
}

/** The other steps keep their times, and the story ends soon after its broken promise. */
function leaveOut(
  { story, trace, broken }: Trial,
  start: number,
  end: number,
  isSame: (each: BrokenPromise) => boolean,
): Story {
  const gapMs = story.steps.slice(start, end).reduce((sum, { afterMs }) => sum + afterMs, 0);
  const later = story.steps.slice(end)
    .map((step, index) => index === 0 ? { ...step, afterMs: step.afterMs + gapMs } : step);
  const spareMs = Math.max(0, trace.endMs - broken.find(isSame)!.atMs - 60_000);
  const restMs = Math.max(0, story.restMs + (later.length === 0 ? gapMs : 0) - spareMs);
  return { ...story, steps: [...story.steps.slice(0, start), ...later], restMs };
}

/** A broken promise for people. */
export function describe({ atMs, receiver, subject, node, rule }: BrokenPromise): string {
  return `${seconds(atMs)} ${receiver}, ${subject}${node ? ` on ${node}` : ""}: ${rule}`;
}

/** What happened in a story, what was told, and what is wrong with that. */
export function tell({ story, trace, broken }: Trial): string {
  const { steps: _steps, schedules: _schedules, ...settings } = story;
  const last = new Map<string, string>();
  const describeFact = ({ atMs: _at, ...fact }: TimedFact) => {
    if (fact.type !== "run") return Object.values(fact).map((it) => JSON.stringify(it)).join(" ");
    const bad = Object.entries(fact.outcomes).filter(([, it]) => it.level > 0 || it.content)
      .map(([check, { level, held, content }]) =>
        content
          ? `${check} has ${content.slice(0, 4)}`
          : `${check} ${level === 1 ? "warns" : "fails"} ${held ?? ""}`
      );
    const key = `${fact.node} runs ${fact.schedule}`;
    const isNews = bad.length > 0 || last.get(key);
    last.set(key, bad.join());
    return isNews ? `${key}: ${bad.map((it) => it.trim()).join(", ") || "all pass"}` : "";
  };
  const lines: [number, string][] = [
    ...trace.facts.map((fact): [number, string] => [fact.atMs, describeFact(fact)]),
    ...trace.texts.map(([atMs, text]): [number, string] => [atMs, `  ${text}`]),
    ...trace.messages.filter(({ receiver }) => receiver === "alertmanager").map((it) =>
      [it.atMs, `  alertmanager: ${it.subject} on ${it.node} ${it.state} ${it.level}`] as [
        number,
        string,
      ]
    ),
  ];
  return [
    JSON.stringify(settings),
    ...lines.filter(([, text]) => text).sort((a, b) => a[0] - b[0])
      .map(([atMs, text]) => `${seconds(atMs)} ${text.replaceAll('"', "")}`),
    ...broken.map((each) => `WRONG ${describe(each)}`),
  ].join("\n");
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)}s`;
}

if (import.meta.main) {
  const flags = parseArgs(Deno.args, {
    string: ["size", "hours"],
    boolean: ["whole", "text"],
  });
  const [first = 1, last = flags._.length > 0 ? first : 500] = flags._.map(Number);
  const [size, hours] = [flags.size, flags.hours].map((it) => it ? Number(it) : undefined);
  let [failed, messages, virtualMs] = [0, 0, 0];
  for (let seed = first; seed <= last; seed++) {
    const trial = await tryStory(drawStory(seed, { size, hours }));
    const [wrong] = trial.broken;
    if (flags._.length === 1) {
      const shown = wrong && !flags.whole ? await shrink(trial) : trial;
      print(flags.text ? formatStory(shown.story, wrong?.rule ?? "") : tell(shown));
    } else if (wrong) print(`seed ${seed}: ${describe(wrong)}`);
    TALLY.endSeed();
    failed += Number(wrong !== undefined);
    messages += trial.trace.messages.length;
    virtualMs += trial.trace.endMs;
  }
  if (flags._.length !== 1) print(TALLY.describe());
  const time = `${(virtualMs / 3_600_000).toFixed(1)} hours`;
  print(`seeds ${first} to ${last}: ${failed} failed, ${messages} messages in ${time}`);
  if (failed > 0) Deno.exitCode = 1;
}
