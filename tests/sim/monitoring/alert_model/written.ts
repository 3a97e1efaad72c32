/**
 * Helpers for written stories.
 * @module
 */
import type { Step, Story } from "./story.ts";
import type { Message, Trace } from "./trace.ts";

/** A step that sets the next outcomes of `base/disk` on a member. */
export function outcomes(afterMs: number, node: string, runs: string): Step {
  return { type: "outcomes", afterMs, node, check: "base/disk", runs };
}

/** Two members that run `base/disk` every 20 s, and the outcomes of each. Only `n0` sends. */
export function twoMembers(alertAfter: number, ...steps: Parameters<typeof outcomes>[]): Story {
  return {
    seed: 1,
    crowd: 1,
    isMeasured: false,
    waitMs: 4_000,
    repeatMs: 120_000,
    leftAfterMs: 40_000,
    members: ["n0", "n1"],
    senders: ["n0"],
    schedules: { base: { checks: ["disk"], everyMs: 20_000, alertAfter } },
    steps: steps.map((each) => outcomes(...each)),
    restMs: 110_000,
  };
}

/** As `twoMembers`, with a third member. It is the first sender for `chat` and for Alertmanager. */
export function twoSenders(alertAfter: number, ...steps: Step[]): Story {
  return { ...twoMembers(alertAfter), members: ["n0", "n1", "n2"], senders: ["n0", "n2"], steps };
}

/** The messages that a receiver has got about a subject. */
export function listMessages(
  { messages }: Trace,
  receiver: string,
  subject = "check base/disk",
): Message[] {
  return messages.filter((it) => it.receiver === receiver && it.subject === subject);
}

/** When the runs of a member ended in which a check did not pass. */
export function listBadRuns({ facts }: Trace, node: string, check = "disk"): number[] {
  return facts.filter((it) => it.type === "run" && it.node === node && it.outcomes[check]?.level)
    .map(({ atMs }) => atMs);
}
