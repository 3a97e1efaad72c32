import { assertEquals } from "@std/assert";
import { submissionOf } from "../../../tests/support/samples/batches.ts";
import { MemoryNetwork } from "../../../tests/support/fakes/memory_network.ts";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { SeededRandom } from "../../../tests/sim/simulator/time.ts";
import { StoreError } from "../../base/errors.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../gossip/batches/settings.ts";
import type { Peer } from "../../gossip/batches/types.ts";
import type { Recorded } from "../journal/batch_store.ts";
import { Envelope } from "../../gossip/wire/envelope.ts";
import { DisseminationHost } from "./dissemination_host.ts";

const AT = { host: "127.0.0.1", port: 7000 };

/** A host whose journal answers when the test says so, with its events and drops in their order. */
function bench() {
  const time = new VirtualTime();
  const network = new MemoryNetwork();
  const random = new SeededRandom(1);
  const happened: string[] = [];
  const unanswered: Recorded[] = [];
  const session = "0".repeat(16);
  const peer = (name: string): Peer => (
    { name, address: AT, state: "alive", runsGossipcheck: true, tags: new Map(), session }
  );
  const host = new DisseminationHost({
    network,
    timers: time,
    clock: time,
    random,
    session,
    settings: DEFAULT_GOSSIP_SETTINGS,
    envelope: new Envelope({ label: "", keyring: undefined, random, compress: false }),
    drops: { add: ({ reason }) => happened.push(reason) },
    peers: { self: peer("me"), peers: () => [], peer },
    members: { sendUserPacket() {}, verify() {}, streamWorked() {}, streamFailed() {} },
    store: { keep: (_, done) => void (done && unanswered.push(done)) },
    onEvent: ({ type }) => happened.push(type),
    onSession() {},
  });
  return { host, time, network, happened, unanswered };
}

Deno.test("the journal's answer to a record reaches the machine, but not after close", () => {
  const { host, happened, unanswered } = bench();
  for (let count = 0; count < 3; count++) host.dissemination.submit(submissionOf());
  unanswered[0]!(undefined);
  unanswered[1]!(new StoreError("the disk is full"));
  host.close();
  unanswered[2]!(undefined);
  assertEquals(happened, ["batch_accepted", "batch_not_stored"]);
});

Deno.test("a peer that closes without an answer has refused the message, and sent nothing bad", async () => {
  const { host, time, network, happened } = bench();
  const listener = network.listenStreams(AT);
  host.transport.send({
    to: { name: "peer", address: AT },
    message: new Uint8Array(10_000),
    done: (ok) => happened.push(`done ${ok}`),
  });
  (await listener.accept())?.close();
  await time.pass(1);
  assertEquals(happened, ["done false"]);
  host.close();
  listener.close();
});
