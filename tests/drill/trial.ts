/**
 * One drill, inside the namespaces of `main.ts`.
 *
 * After a start without faults, each round lets the features disturb the fleet, injects a few faults,
 * lifts them, and waits for a calm. The last round fixes all. The first violation ends the drill.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { sample } from "../../lib/gossip/batches/sample.ts";
import { print } from "../../scripts/print.ts";
import { SeededRandom } from "../sim/simulator/time.ts";
import { type Fault, FAULTS, type Lift } from "./faults.ts";
import type { Feature } from "./feature.ts";
import { FEATURES } from "./features/registry.ts";
import { unsettled } from "./judge/calm.ts";
import { judge, type Verdict } from "./judge/judge.ts";
import { type Lab, MEMBERS } from "./lab.ts";
import { enterLab } from "./enter.ts";

const FAULTS_A_ROUND = 4;
/** Long enough for a member to be declared failed, and for an attempt to send to time out. */
const HOLD_MS = 15_000;
/** About the time of a round. A slow machine runs the same rounds, and takes longer. */
const ROUND_MS = 40_000;
/** A calm ends as soon as all is as expected, so this costs time only if the drill fails. */
const PATIENCE_MS = 360_000;
/** With `--quota`, the number of members that it limits in each round. */
const THROTTLED = 3;
const SHOWN_OF_A_RULE = 6;
const REPAIRS_SHOWN = 12;

const { lab, seed, minutes } = await enterLab();

/** Each part of each round draws its own numbers, so that their order in time changes nothing. */
function randomOf(...path: readonly unknown[]): SeededRandom {
  return new SeededRandom([seed, ...path].join("/"));
}

/** The faults of each round, in an order in which all occur before any occurs again. */
function* rounds(): Generator<Fault[]> {
  for (let deal = 0;; deal++) {
    const deck = sample(FAULTS, FAULTS.length, randomOf("deck", deal));
    while (deck.length > 0) yield deck.splice(0, FAULTS_A_ROUND);
  }
}

/** Waits until all is as expected, and records that moment. Returns what the features still lack. */
async function calm(lab: Lab, features: readonly Feature[]): Promise<string[]> {
  const startMs = Date.now();
  while (true) {
    const wrong = unsettled(lab.evidence, { atMs: Date.now(), views: [] });
    const isLate = Date.now() - startMs > PATIENCE_MS;
    const lacking = async () =>
      (await Promise.all(features.map((each) => each.lacks?.() ?? []))).flat();
    // The status is costly to read, so it is asked last.
    if (isLate || wrong.length === 0) {
      const lacks = await lacking();
      const views = features.flatMap((each) => each.views?.() ?? []);
      // What is still recorded in this millisecond is after the calm.
      const moment = { atMs: Date.now() - 1, views };
      if (isLate || lacks.length + unsettled(lab.evidence, moment).length === 0) {
        lab.evidence.calms.push(moment);
        lab.note(`${isLate ? "no calm" : "calm"} after ${seconds(moment.atMs - startMs)}`);
        if (isLate) await showRepairs(lab);
        return lacks;
      }
      await sleep(1500);
    }
    await sleep(500);
  }
}

/** Says what has become of each open repair: the logs may be gone when someone reads the output. */
async function showRepairs(lab: Lab): Promise<void> {
  const status = await lab.running[0]!.gcheck(["status", "-v"], [0, 1, 3]).catch(String);
  const open = lab.evidence.failures.filter((it) => it.repairable && it.untilMs === undefined);
  const rows = status.split("\n").filter((row) => open.some((it) => row.includes(`${it.check} `)));
  for (const row of rows.slice(0, REPAIRS_SHOWN)) {
    lab.note(row.replaceAll(`${lab.path()}/`, "").replaceAll(/ +/g, " "));
  }
}

/** Injects faults at the same time, and lifts them. Returns how to lift those that outlast the calm. */
async function inject(lab: Lab, faults: readonly Fault[], round: number): Promise<Lift[]> {
  const free = [...lab.members];
  const lasting = await Promise.all(faults.map(async (fault, index) => {
    const random = randomOf(round, "fault", index);
    const [member] = free.splice(fault.prefersOldest ? 0 : random.below(free.length), 1);
    await sleep(random.below(4000));
    const lift = await fault.inject({ lab, member: member!, random });
    await sleep(HOLD_MS + random.below(5000));
    if (fault.lasts) return [lift];
    await lift();
    return [];
  }));
  return lasting.flat();
}

/** Runs all rounds, or until an assertion fails. Returns what the features lack then. */
async function run(lab: Lab): Promise<string[]> {
  const features = FEATURES.map((create) => create(lab));
  for (const feature of features) await feature.prepare?.();
  await Promise.all(Array.from({ length: MEMBERS }, () => lab.addMember()));
  await lab.formed();
  for (const feature of features) await feature.start?.();
  let lacks = await calm(lab, features);
  let lasting: Lift[] = [];
  const plan = rounds();
  for (let round = 1; lacks.length + judge(lab.evidence).violations.length === 0; round++) {
    const isLast = round > Math.ceil(minutes * 60_000 / ROUND_MS);
    lab.note(isLast ? "last round: all is fixed" : `round ${round}`);
    for (const [index, feature] of features.entries()) {
      const random = randomOf(round, FEATURES[index]!.name);
      await (isLast ? feature.fix?.() : feature.disturb?.(round, random));
    }
    for (const lift of lasting) await lift();
    if (isLast) return await calm(lab, features);
    const liftQuota = lab.throttle(sample(lab.members, THROTTLED, randomOf(round, "quota")));
    const faults = inject(lab, plan.next().value, round);
    // Some faults end only when a daemon has started, which takes minutes under a quota.
    [lasting] = await Promise.all([faults, sleep(HOLD_MS).then(liftQuota)]);
    lacks = await calm(lab, features);
  }
  return lacks;
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}

function report(lab: Lab, { violations, allowed }: Verdict, lacks: readonly string[]): void {
  const say = (text: string) => print(`seed ${seed}: ${text}`);
  for (const text of lacks) say(`VIOLATED: ${text}`);
  for (const [rule, all] of Map.groupBy(violations, ({ rule }) => rule)) {
    for (const { atMs, text } of all.slice(0, SHOWN_OF_A_RULE)) {
      say(`VIOLATED: ${rule}, at ${seconds(atMs - lab.startMs)}: ${text}`);
    }
    if (all.length > SHOWN_OF_A_RULE) {
      say(`VIOLATED: ${rule}, ${all.length - SHOWN_OF_A_RULE} more`);
    }
  }
  say(`allowed: ${Object.entries(allowed).map(([name, count]) => `${count} ${name}`).join(", ")}`);
  const { failures, sessions, notices, actions } = lab.evidence;
  say(
    `${lacks.length + violations.length === 0 ? "passed" : "FAILED"} after ` +
      `${seconds(Date.now() - lab.startMs)}: ${failures.length} failures, ` +
      `${sessions.length} starts, ${notices.length} alerts told, ${actions.length} actions`,
  );
}

const lacks = await Promise.race([run(lab), lab.crashed.then(() => [])])
  .catch((error) => [`the drill cannot go on: ${error instanceof Error ? error.stack : error}`]);
const verdict = judge(lab.evidence);
report(lab, verdict, lacks);
Deno.writeTextFileSync(lab.path("logs", "evidence.json"), JSON.stringify(lab.evidence));
Deno.exit(verdict.violations.length + lacks.length === 0 ? 0 : 1);
