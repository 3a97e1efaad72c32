/**
 * Detects changes once for all event streams. The status and other origins' batches are polled, because other
 * members do not push their changes to this node.
 * @module
 */
import { fingerprintOf } from "../../../model/views/fleet/fingerprint.ts";
import type { FleetStatus } from "../../../model/views/fleet_model.ts";
import type { BatchInfo } from "../../../model/views/read_model.ts";
import type { CallerClient } from "./client.ts";
import { hashOf } from "../secrets.ts";
import type { Topic } from "./types.ts";

/** The least time between two polls. */
const POLL_MS = 1_000;
/** A poll visits every member, so a fleet of more than 2,000 members is polled less often. */
const POLL_MS_PER_MEMBER = 0.5;
/** How often to announce changes that affect only timestamps, and to poll batches while none is running. */
const SLOW_MS = 10_000;
/**
 * How often a running roll-out is announced as changed. The list of batches does not show changes of phase.
 */
const PHASES_MS = 3_000;

/** The result of a poll. */
export interface Poll {
  readonly topics: readonly Topic[];
  /** The time until the next one. */
  readonly delayMs: number;
}

/** Compares each poll with the one before, from its construction to `close`. */
export class Changes {
  readonly #client: CallerClient;
  readonly #readStatus: () => Promise<FleetStatus>;
  readonly #hashes = new Map<Topic, string>();
  /** What the daemon has reported since the last poll. */
  readonly #reported = new Set<Topic>();
  #slowAtMs = -Infinity;
  #phasesAtMs = -Infinity;
  #isUnderWay = false;

  /** Ends the subscription to the daemon's events. */
  readonly close: () => void;

  constructor(client: CallerClient, readStatus: () => Promise<FleetStatus>) {
    this.#client = client;
    this.#readStatus = readStatus;
    this.close = client.context.watch((topic) => this.#reported.add(topic));
  }

  /** The topics that have changed; the first poll names all that it has read. */
  async poll(): Promise<Poll> {
    const nowMs = this.#client.context.clock.nowMs();
    const isSlow = nowMs - this.#slowAtMs >= SLOW_MS;
    if (isSlow) this.#slowAtMs = nowMs;
    const topics = new Set(this.#reported);
    this.#reported.clear();
    const [status, batches] = await Promise.all([
      this.#readStatus(),
      isSlow || this.#isUnderWay || topics.has("batches")
        ? this.#client.ask({ type: "batches" })
        : undefined,
    ]);
    const { members, schedules, silences, ...rest } = status;
    const compare = (topic: Topic, value: unknown) => {
      const hash = hashOf(JSON.stringify([value]));
      if (hash !== this.#hashes.get(topic)) topics.add(topic);
      this.#hashes.set(topic, hash);
    };
    const timeless = schedules.map((schedule) => ({ ...schedule, nextRunAtMs: 0 }));
    const outcomes = members.map((member) => fingerprintOf(member, () => 1));
    compare("status", [outcomes, timeless, silences, rest]);
    compare("schedules", timeless);
    compare("silences", silences);
    if (batches !== undefined) {
      compare("batches", batches);
      this.#isUnderWay = batches.batches.some(isUnderWay);
      const isRolling = batches.batches.some((batch) => batch.rollout && isUnderWay(batch));
      if (isRolling && nowMs - this.#phasesAtMs >= PHASES_MS) topics.add("batches");
      if (topics.has("batches")) this.#phasesAtMs = nowMs;
    }
    if (isSlow && schedules.length > 0) topics.add("status").add("schedules");
    const delayMs = Math.max(POLL_MS, members.length * POLL_MS_PER_MEMBER);
    return { topics: [...topics], delayMs };
  }
}

function isUnderWay({ counts }: BatchInfo): boolean {
  if (counts === undefined) return false;
  return counts.answered + counts.unreached + counts.skipped + counts.refused < counts.targeted;
}
