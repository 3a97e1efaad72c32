/**
 * The stories of the stream model: what operators send to a cluster in about a minute, and the faults meanwhile.
 * @module
 */
import { SeededRandom } from "../../simulator/time.ts";

/** The `-max-parallel` of all members. Only a `flood` uses it up. */
export const SLOTS = 24;
/** Faults begin before this time, one after the other. */
const FAULTS_END_MS = 35_000;
/** The senders stop at this time. */
export const STREAM_END_MS = 75_000;
/** Until this time, the flood is sent, and the members finish the stream. */
export const STORY_END_MS = 95_000;

/**
 * What a batch contains:
 * - `run`: a command, as `gcheck run` sends it. `large`: the same with a large input.
 * - `repair`: an action that all such batches share, so that they wait for each other.
 * - `serial`: an action with the same `serial` as all such batches.
 * - `path`: a new content for the one file that all such batches manage.
 * - `flood`: slow checks that fill the slots twice. `probe`: one quick check. Neither changes a host.
 */
export type Kind = "run" | "large" | "repair" | "serial" | "path" | "flood" | "probe";

/** One batch. */
export interface Job {
  readonly name: string;
  readonly kind: Kind;
  readonly origin: string;
  readonly targets: readonly string[];
  /** How long its command takes; up to half as long again on some members. */
  readonly takesMs: number;
  /** Absent for the default. */
  readonly expiresMs?: number;
  readonly cancelAfterMs?: number;
}

/** What happens to one member. `stop` is a graceful one, and `slow` limits the rate of its link. */
export interface Fault {
  readonly kind: "freeze" | "crash" | "stop" | "cut" | "slow";
  readonly member: string;
  readonly startMs: number;
  readonly endMs: number;
  /** For `crash` and `stop`: from when the member's disk is full. It has room again at the restart. */
  readonly fullFromMs?: number;
}

export interface Story {
  readonly seed: number;
  readonly members: readonly string[];
  readonly delayMs: number;
  /** The share of packets that each link loses, all the time. */
  readonly loss: number;
  /** Whether the wall clocks are wrong, by up to an hour. */
  readonly hasWrongClocks: boolean;
  readonly hasClusterKey: boolean;
  /** Sent at their times, without waiting for anything. */
  readonly stream: readonly { readonly atMs: number; readonly job: Job }[];
  /** Each is sent as soon as the one before has ended. */
  readonly script: readonly Job[];
  readonly faults: readonly Fault[];
}

/** Draws the story of a seed. */
export function drawStory(seed: number): Story {
  const random = new SeededRandom(`stream ${seed}`);
  const between = (least: number, most: number) => least + random.below(most - least + 1);
  const members = Array.from({ length: random.pick([3, 3, 3, 4, 5]) }, (_, index) => `n${index}`);
  let count = 0;
  const makeJob = (fields: Partial<Job>): Job => {
    const some = members.filter(() => random.chance(0.5));
    return {
      name: `job${count++}`,
      kind: "run",
      origin: random.pick(members),
      targets: some.length > 0 && random.chance(0.25) ? some : members,
      takesMs: between(1_000, 3_000),
      ...fields,
    };
  };
  const stream: Story["stream"][number][] = [];
  const send = (atMs: number, fields: Partial<Job>) => stream.push({ atMs, job: makeJob(fields) });

  const drawVariant = (): Partial<Job> => {
    const deadline = { expiresMs: between(1_000, 4_000) };
    const cancelled = { takesMs: 300_000, cancelAfterMs: between(50, 1_000) };
    const serial = { kind: "serial", takesMs: 500 } as const;
    const repair = { kind: "repair", ...random.chance(0.5) && deadline } as const;
    const path = { kind: "path", takesMs: 1_500, ...random.chance(0.3) && deadline } as const;
    return random.pick([deadline, cancelled, serial, repair, path]);
  };
  const intervalMs = seed % 10 === 0 ? 250 : between(800, 1_500);
  for (let atMs = 0; atMs < STREAM_END_MS; atMs += intervalMs / 2 + random.below(intervalMs)) {
    send(atMs, random.chance(0.3) ? drawVariant() : {});
  }

  const faults: Fault[] = [];
  for (let startMs = between(2_000, 8_000); startMs < FAULTS_END_MS;) {
    const kind = random.pick(["freeze", "crash", "stop", "cut", "cut", "slow"] as const);
    const member = random.pick(members);
    const endMs = startMs +
      (kind === "slow" ? 20_000 : between(1_000, random.pick([4_000, 14_000])));
    const isFull = (kind === "crash" || kind === "stop") && random.chance(0.5);
    faults.push({ kind, member, startMs, endMs, ...isFull && { fullFromMs: startMs - 2_000 } });
    const origin = random.pick(members.filter((other) => other !== member));
    if (kind === "slow") send(startMs + 100, { kind: "large", origin, targets: members });
    // A batch is cancelled while a copy is on its way, or after its expiry while the member runs it.
    if (kind === "cut") {
      const endless = { origin, targets: members, takesMs: 300_000 };
      send(endMs - 900, { ...endless, cancelAfterMs: 100 });
      send(startMs - 500, { ...endless, expiresMs: 1_000, cancelAfterMs: 1_500 });
    }
    // Batches wait for a lock when their member goes down, or are sent just after its return.
    const kindWithLock = random.pick(["repair", "serial", "path"] as const);
    for (const atMs of [startMs - 600, startMs - 500, startMs - 400]) {
      send(atMs, { kind: kindWithLock, origin, targets: members, takesMs: 800 });
    }
    send(endMs + 200, { origin, targets: members, expiresMs: between(3_000, 6_000) });
    // A command ends on a full disk, or outlives its daemon.
    if (isFull) send(startMs - 1_900, { origin, targets: members, takesMs: 100 });
    if (kind === "crash") send(startMs - 1_500, { origin, targets: [member], takesMs: 20_000 });
    // A long command loses its origin, or a member falls behind with it.
    if (random.chance(0.5)) {
      send(startMs - 1_000, { origin: random.pick([member, origin]), takesMs: 12_000 });
    }
    startMs = endMs + between(4_000, 14_000);
  }

  const floodMs = STREAM_END_MS + 10_000;
  send(floodMs, { kind: "flood", takesMs: 10_000, targets: [random.pick(members)] });
  send(floodMs + 1_000, { kind: "probe", takesMs: 10, targets: members });
  send(floodMs + 1_500, { targets: members });
  return {
    seed,
    members,
    delayMs: random.pick([1, 5, 40]),
    loss: random.pick([0, 0, 0.03]),
    hasWrongClocks: random.chance(0.3),
    hasClusterKey: seed % 2 === 1,
    stream,
    script: Array.from({ length: 30 }, () => makeJob({ takesMs: between(200, 1_500) })),
    faults,
  };
}
