/**
 * Notices when the machine is so busy that a daemon waits for the processor most of the time. Its
 * peers may then rightly declare it failed, so that is an outage like those that the drill causes.
 * @module
 */
import type { Feature } from "../feature.ts";
import type { Lab } from "../lab.ts";

const PERIOD_MS = 2000;
/** A probe of a member ends after this time. */
const STARVED_MS = 1000;

/** Reads the waiting time of each daemon's main thread from the kernel. */
export function starvation(lab: Lab): Feature {
  const waitedMs = new Map<number, number>();
  const look = () => {
    for (const member of lab.running) {
      const pid = member.pid!;
      const totalMs = runQueueMs(pid);
      if (totalMs - (waitedMs.get(pid) ?? Infinity) > STARVED_MS) {
        lab.log("timeline", `${new Date().toISOString()} ${member.name} lacks processor time`);
        member.outage("cut", { isStarved: true })();
      }
      waitedMs.set(pid, totalMs);
    }
  };
  return { prepare: () => void setInterval(look, PERIOD_MS) };
}

/** NaN if the process has ended, or the kernel does not count. */
function runQueueMs(pid: number): number {
  try {
    return Number(Deno.readTextFileSync(`/proc/${pid}/schedstat`).split(" ")[1]) / 1e6;
  } catch {
    return NaN;
  }
}
