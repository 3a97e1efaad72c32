/**
 * The stories of the stream model: what operators send to a cluster in about a minute, and the faults meanwhile.
 * @module
 */
import { SeededRandom } from "../../simulator/time.ts";

/** The `-max-parallel` of all members. Only a `flood` uses it up. */
export const SLOTS = 24;
/** The value of the tag `slot` of all members at the start. */
export const FIRST_SLOT = "blue";
/** Faults begin before this time, one after the other. */
const FAULTS_END_MS = 35_000;
/** The senders stop at this time. */
export const STREAM_END_MS = 75_000;
/** The flood is sent at this time, or as soon as all members have caught up with the stream. */
export const FLOOD_MS = 85_000;
/** The story ends at this time, plus the delay of the flood. */
export const STORY_END_MS = 95_000;

/**
 * What a batch contains:
 * - `run`: a command, as `gcheck run` sends it. `large`: the same with a large input.
 * - `repair`: an action that all such batches share, so that they wait for each other.
 * - `serial`: an action with the same `serial` as all such batches.
 * - `path`: a new content for the one file that all such batches manage.
 * - `tags`: a new value of the tag `slot`.
 * - `flood`: slow checks that fill the slots twice. `probe`: one quick check. Neither changes a host.
 */
export type Kind = "run" | "large" | "repair" | "serial" | "path" | "tags" | "flood" | "probe";

/** One batch. */
export interface Job {
  readonly name: string;
  readonly kind: Kind;
  readonly origin: string;
  readonly targets: readonly string[];
  /** How long its command takes; up to half as long again on some members. */
  readonly takesMs: number;
  /** For `path`: whether it is sent as `gcheck copy` sends it, and not as a check with a repair. */
  readonly isCopy?: boolean;
  /** Absent for the default. */
  readonly expiresMs?: number;
  readonly cancelAfterMs?: number;
  /** Makes it a roll-out with stages of this size, which no failure stops. */
  readonly stageSize?: number;
  /** For `tags`: the new value. For another kind: it is only for the `targets` that have this value. */
  readonly slot?: string;
  /** Whether the second key signs it, which the story's `strictMember` refuses. */
  readonly hasOtherSigner?: boolean;
  /** Whether its sender waits for its end. */
  readonly isAwaited?: boolean;
  /** Sent as soon as this batch has ended. */
  readonly next?: Job;
}

/** What happens to one member. `stop` is a graceful one, and `slow` limits the rate of its link. */
export interface Fault {
  readonly kind: "freeze" | "crash" | "stop" | "cut" | "slow";
  readonly member: string;
  readonly startMs: number;
  readonly endMs: number;
  /** For `crash` and `stop`: from when the member's disk is full. It has room again at the restart. */
  readonly fullFromMs?: number;
  /** Whether the audit log can still grow on that disk. If not, the member refuses all but `run`. */
  readonly hasAuditRoom?: boolean;
  /** For written stories: another member that does not learn of the return for a time. */
  readonly unseenBy?: { readonly member: string; readonly forMs: number };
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
  /** If present, all batches are signed, and this member trusts only the first of two keys. */
  readonly strictMember?: string;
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
    return random.pick([deadline, cancelled, serial, repair, {
      ...path,
      isCopy: random.chance(0.5),
    }]);
  };
  // In a quiet story, no backlog hides the order in which a member gets the batches that it has missed.
  const isQuiet = seed % 4 === 3;
  const intervalMs = seed % 10 === 0 ? 250 : between(800, 1_500) * (isQuiet ? 20 : 1);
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
    const disk = isFull && { fullFromMs: startMs - 2_000, hasAuditRoom: random.chance(0.7) };
    faults.push({ kind, member, startMs, endMs, ...disk });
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
    if (isFull) {
      const quick = { origin, targets: members, takesMs: 100 };
      // Before it, an action is refused, and one copy overwrites another.
      send(startMs - 1_990, { ...quick, kind: "serial" });
      send(startMs - 1_970, { ...quick, kind: "path", isCopy: true });
      send(startMs - 1_950, { ...quick, kind: "path", isCopy: true });
      send(startMs - 1_900, quick);
    }
    if (kind === "crash") send(startMs - 1_500, { origin, targets: [member], takesMs: 20_000 });
    // A long command loses its origin, or a member falls behind with it.
    if (random.chance(0.5)) {
      send(startMs - 1_000, { origin: random.pick([member, origin]), takesMs: 12_000 });
    }
    startMs = endMs + between(4_000, 14_000);
  }

  send(FLOOD_MS, { kind: "flood", takesMs: 10_000, targets: [random.pick(members)] });
  send(FLOOD_MS + 1_000, { kind: "probe", takesMs: 10, targets: members });
  send(FLOOD_MS + 1_500, { targets: members });
  const strictMember = random.chance(0.3) ? faults[0]!.member : undefined;
  for (const fault of faults) {
    const origin = random.pick(members.filter((other) => other !== fault.member));
    const parts = { random, members, origin, makeJob, send };
    random.pick([sendRollout, sendTags, sendAcrossCut])(fault, parts);
    if (fault.member === strictMember) sendWithTwoKeys(fault, parts);
  }
  // This command shows whether a member still lags. An origin that was away may delay it by two seconds.
  if (isQuiet) send(STREAM_END_MS - 3_000, { targets: members });
  return {
    seed,
    members,
    strictMember,
    delayMs: random.pick([1, 5, 40]),
    loss: random.pick([0, 0, 0.03]),
    // A signature is valid only at the right time.
    hasWrongClocks: random.chance(0.3) && strictMember === undefined,
    hasClusterKey: seed % 2 === 1,
    stream,
    script: Array.from(
      { length: isQuiet ? 0 : 30 },
      () => makeJob({ takesMs: between(200, 1_500) }),
    ),
    faults,
  };
}

/** What is needed to send batches during a fault. `origin` is not the member of that fault. */
interface Sender {
  readonly random: SeededRandom;
  readonly members: readonly string[];
  readonly origin: string;
  readonly makeJob: (fields: Partial<Job>) => Job;
  readonly send: (atMs: number, fields: Partial<Job>) => void;
}

/** A roll-out may end without the member of the fault, or lose its origin. A command follows its end. */
function sendRollout({ member, startMs }: Fault, sender: Sender): void {
  const { random, members, makeJob, send } = sender;
  const fields = { targets: members, takesMs: 200 };
  send(startMs + random.below(3_000), {
    ...fields,
    kind: "large",
    origin: random.pick([sender.origin, sender.origin, member]),
    stageSize: random.pick([1, 2, members.length]),
    next: makeJob({ ...fields, origin: sender.origin }),
  });
}

/** The member of the fault gets another slot, and then there is a command for the old and the new one. */
function sendTags({ member, startMs }: Fault, { random, members, origin, send }: Sender): void {
  const slots = [FIRST_SLOT, "green"];
  const targets = [member, random.pick(members.filter((other) => other !== member))];
  send(startMs + 300, { kind: "tags", origin, targets, slot: random.pick([...slots, "green"]) });
  for (const slot of slots) {
    send(startMs + 1_200 + random.below(1_000), { origin, targets: members, slot, takesMs: 300 });
  }
}

/** If the fault is a cut, its member sees a long command end that still runs, and sends the next one. */
function sendAcrossCut(fault: Fault, sender: Sender): void {
  const { members, makeJob, send } = sender;
  const { kind, member, startMs } = fault;
  if (kind !== "cut") return sendRollout(fault, sender);
  const fields = { origin: member, targets: members.filter((other) => other !== member) };
  send(startMs - 1_000, { ...fields, takesMs: 18_000, next: makeJob(fields) });
}

/** A batch that the member of the fault refuses lies between two that it accepts. */
function sendWithTwoKeys({ member, startMs }: Fault, { members, origin, send }: Sender): void {
  const others = members.filter((other) => other !== member);
  const fields = { origin, takesMs: 100 };
  send(startMs + 400, { ...fields, kind: "large", targets: members });
  send(startMs + 700, { ...fields, targets: others, hasOtherSigner: true });
  send(startMs + 1_000, { ...fields, targets: members });
}
