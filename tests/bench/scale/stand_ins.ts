/**
 * A process of stand-in members. Its argument is a `StandInPlan`. It reads a `StandInOrder` from each line
 * of its input, prints `done` and the type when it has carried that out, and ends with its input.
 * @module
 */
import { TextLineStream } from "@std/streams/text-line-stream";
import { decodeMeta } from "../../../lib/cluster/swim/meta.ts";
import { Envelope } from "../../../lib/cluster/wire/envelope.ts";
import { Keyring } from "../../../lib/cluster/wire/keyring.ts";
import type { PushPull } from "../../../lib/cluster/wire/messages.ts";
import { DenoRandom } from "../../../lib/deno/runtime.ts";
import { parseKey } from "../../../lib/model/encryption_key.ts";
import { print } from "../../../scripts/print.ts";
import { pause } from "../../support/faults/soak_batches.ts";
import { standInName, standInNode, type StandInOrder, type StandInPlan } from "./plan.ts";
import { StandIn, type StandInHost } from "./stand_in.ts";

/** Members spread their reports over this time for each of them, as `report_spread.ts` does. */
const SPREAD_MS = 0.25;
/** Dead messages in one packet, and the pause between two packets of a process. */
const GOSSIP = { messages: 25, pauseMs: 100 };
/** Stand-ins of a process that drain themselves at once. */
const DRAINS_AT_ONCE = 25;

const plan: StandInPlan = JSON.parse(Deno.args[0]!);
const keyring = new Keyring({ keys: [parseKey(plan.key)] });
const envelope = new Envelope({ label: "", keyring, random: new DenoRandom(), compress: false });
let failedFrom = plan.size;
let state: Uint8Array | undefined;

const host: StandInHost = {
  plan,
  envelope,
  exchange({ nodes: [sender] }: PushPull) {
    const { name, address, meta } = sender!;
    if (host.daemon === undefined) tell({ type: "daemon", name, address, meta: meta.toHex() });
    return state ??= sealState();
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
    ...(index >= failedFrom && { state: "dead" as const }),
  }));
  const message = { type: "pushPull", join: false, nodes, userState: new Uint8Array() } as const;
  return envelope.sealStream(message, { reply: true });
}

async function spread(some: readonly StandIn[], act: (member: StandIn) => unknown): Promise<void> {
  await Promise.all(some.map(async (member) => {
    await pause(Math.random() * plan.size * SPREAD_MS);
    await act(member);
  }));
}

/** Each process spreads all failures, so the daemon hears each more than once, as in a real cluster. */
async function gossipFailures(): Promise<void> {
  for (let first = failedFrom; first < plan.size; first += GOSSIP.messages) {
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
      return await spread(members, (member) => member.receiveBatch(message));
    }
    case "run": {
      const fails = order.failing > 0;
      const some = fails ? members.slice(0, Math.max(0, order.failing - plan.from)) : members;
      return await spread(some, (member) => member.run(order.schedule, { fails }));
    }
    case "drain": {
      const queue = members.values();
      await Promise.all(Array.from({ length: DRAINS_AT_ONCE }, async () => {
        for (const member of queue) {
          if (!await member.drain()) throw new Error("a drain is refused");
        }
      }));
      return;
    }
    case "failed":
      failedFrom = order.from;
      state = undefined;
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
