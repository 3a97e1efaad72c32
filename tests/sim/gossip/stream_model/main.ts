/**
 * `deno task sim:stream [FIRST [LAST]]`: sends a steady stream of batches through the real queue, locks and
 * slots, while members and origins freeze, crash, are cut off or have a slow link. With a single seed, it prints
 * the faults and each batch's times on each member.
 * @module
 */
import { assert } from "@std/assert";
import { print, trySeeds } from "../../seed_program.ts";
import { listViolations, TALLY } from "./guarantees.ts";
import { play } from "./play.ts";
import { drawStory, type Story } from "./story.ts";
import { runOn, Timeline } from "./timeline.ts";

/** Plays a story. Rejects with the first violation of each guarantee, and else resolves with counts. */
export async function assertGuarantees(
  story: Story,
  { isVerbose = false } = {},
): Promise<Record<string, number>> {
  const timeline = new Timeline(story, await play(story));
  const violations = listViolations(timeline);
  if (isVerbose) [...describe(timeline), ...violations].forEach((line) => print(line));
  const firsts = Map.groupBy(violations, (line) => line[0]).values().map(([line]) => line);
  assert(violations.length === 0, firsts.map((line) => `guarantee ${line}`).toArray().join("; "));
  return { batches: timeline.batches.length, faults: story.faults.length };
}

function* describe({ story, batches }: Timeline): Iterable<string> {
  const seconds = (ms: number | undefined) => ms === undefined ? "-" : (ms / 1_000).toFixed(2);
  for (const { kind, member, startMs, endMs } of story.faults) {
    yield `${kind} of ${member} from ${seconds(startMs)} to ${seconds(endMs)}`;
  }
  yield "each member: arrival (start to end)";
  for (const batch of batches) {
    const { name, kind, origin, sentMs, expiresMs, cancelledMs, settledMs } = batch;
    const notes = Object.entries({ expiresMs, cancelledMs, settledMs })
      .flatMap(([key, ms]) => ms === undefined ? [] : ` ${key.slice(0, -2)} ${seconds(ms)}`);
    const { stageSize, slot, hasOtherSigner } = batch;
    notes.push(stageSize ? ` stages of ${stageSize}` : "", slot ? ` slot ${slot}` : "");
    notes.push(hasOtherSigner ? " other signer" : "", batch.isCopy ? " as a copy" : "");
    const parts = batch.targets.map((member) => {
      const run = runOn(batch, member);
      const times = run && ` (${seconds(run.startMs)} to ${seconds(run.endMs)})`;
      return `${member} ${seconds(batch.arrivals.get(member))}${times ?? ""}`;
    });
    yield `${seconds(sentMs)} ${name} ${kind} by ${origin}${notes.join("")}: ${parts.join(", ")}`;
  }
}

if (import.meta.main) {
  const isVerbose = Deno.args.length === 1;
  await trySeeds((seed) => assertGuarantees(drawStory(seed), { isVerbose }), 200, TALLY);
}
