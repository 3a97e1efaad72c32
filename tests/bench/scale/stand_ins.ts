/**
 * A process of stand-in members. Its argument is a `StandInPlan`. It reads a `StandInOrder` from each line
 * of its input, prints `done` and the type when it has carried that out, and ends with its input.
 * @module
 */
import { assert } from "@std/assert";
import { TextLineStream } from "@std/streams/text-line-stream";
import { decodeMeta } from "../../../lib/gossip/swim/meta.ts";
import { Envelope } from "../../../lib/gossip/wire/envelope.ts";
import { Keyring } from "../../../lib/gossip/wire/keyring.ts";
import type { PushPull } from "../../../lib/gossip/wire/messages.ts";
import { DenoRandom } from "../../../lib/base/deno/runtime.ts";
import { parseKey } from "../../../lib/model/encryption_key.ts";
import { print } from "../../../scripts/print.ts";
import { pause } from "../../support/faults/soak_batches.ts";
import { standInName, standInNode, type StandInOrder, type StandInPlan } from "./plan.ts";
import { StandIn, type StandInHost } from "./stand_in.ts";

/**
 * Stand-ins of a process that act at once. They share a processor, so with more of them they would
 * answer late, and the daemon's work would be mostly retransmissions.
 */
const AT_ONCE = 16;
/** Dead messages in one packet, and the pause between two packets of a process. */
const GOSSIP = { messages: 25, pauseMs: 100 };

const plan: StandInPlan = JSON.parse(Deno.args[0]!);
const keyring = new Keyring({ keys: [parseKey(plan.key)] });
const envelope = new Envelope({ label: "", keyring, random: new DenoRandom(), compress: false });
/** The first of the failed stand-ins, and the reply to a push/pull once it was needed. */
const known: { failedFrom: number; reply?: Uint8Array | undefined } = { failedFrom: plan.size };

const host: StandInHost = {
  plan,
  envelope,
  byName: new Map(),
  exchange({ nodes: [sender] }: PushPull) {
    const { name, address, meta } = sender!;
    if (host.daemon === undefined) tell({ type: "daemon", name, address, meta: meta.toHex() });
    known.reply ??= sealState();
    return known.reply;
  },
  pushed: (message) => tell({ type: "batch", message: message.toHex() }),
};
const members = Array.from(
  { length: plan.to - plan.from },
  (_, offset) => new StandIn(plan.from + offset, host),
);

function tell(order: StandInOrder): void {
  print(JSON.stringify(order));
}

function sealState(): Uint8Array {
  const nodes = Array.from({ length: plan.size }, (_, index) => ({
    ...standInNode(index, plan.port),
    ...(index >= known.failedFrom && { state: "dead" as const }),
  }));
  const message = { type: "pushPull", join: false, nodes, userState: new Uint8Array() } as const;
  return envelope.sealStream(message, { reply: true });
}

async function inTurn(some: readonly StandIn[], act: (member: StandIn) => unknown): Promise<void> {
  const queue = some.values();
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const member of queue) await act(member);
  }));
}

/** Each process spreads all failures, so the daemon hears each more than once, as in a real cluster. */
async function gossipFailures(): Promise<void> {
  for (let first = known.failedFrom; first < plan.size; first += GOSSIP.messages) {
    const offset = first % members.length;
    const from = standInName(plan.from + offset);
    const length = Math.min(GOSSIP.messages, plan.size - first);
    members[offset]!.send(Array.from({ length }, (_, index) => (
      { type: "dead", name: standInName(first + index), incarnation: 1, from }
    )));
    await pause(GOSSIP.pauseMs);
  }
}

async function carryOut(order: StandInOrder): Promise<void> {
  switch (order.type) {
    case "daemon": {
      const { tags, presence } = decodeMeta(Uint8Array.fromHex(order.meta));
      const { session, protocol: { max: protocol } } = presence!;
      const { name, address } = order;
      host.daemon = {
        name,
        address,
        tags,
        session,
        protocol,
        state: "alive",
        runsGossipcheck: true,
      };
      return;
    }
    case "batch": {
      const message = Uint8Array.fromHex(order.message);
      return await inTurn(members, (member) => member.receiveBatch(message));
    }
    case "run": {
      const fails = order.failing > 0;
      const some = fails ? members.slice(0, Math.max(0, order.failing - plan.from)) : members;
      return await inTurn(some, (member) => member.run(order.schedule, { fails }));
    }
    case "drain":
      return await inTurn(members, async (member) => assert(await member.drain(), "refused"));
    case "failed":
      known.failedFrom = order.from;
      known.reply = undefined;
      return await gossipFailures();
  }
}

print("done start");
const lines = Deno.stdin.readable.pipeThrough(new TextDecoderStream())
  .pipeThrough(new TextLineStream());
for await (const line of lines) {
  const order: StandInOrder = JSON.parse(line);
  await carryOut(order);
  print(`done ${order.type}`);
}
Deno.exit(0);
