/** No bound refuses or undercounts 10,000 members, and the work grows with their number only. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { SilenceChanges } from "../../../../lib/daemon/api/silence_changes.ts";
import { encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import { encodeContent, entryOf } from "../../../../lib/gossip/replication/entry.ts";
import { Replication } from "../../../../lib/gossip/replication/replication.ts";
import type { PeerCalls } from "../../../../lib/gossip/transport/peer_calls.ts";
import { Envelope } from "../../../../lib/gossip/wire/envelope.ts";
import {
  gatherHistory,
  serveHistoryAsDelegate,
} from "../../../../lib/monitoring/collectors/history.ts";
import { EVENTS } from "../../../../lib/monitoring/collectors/methods.ts";
import { memoryRecords } from "../../../../lib/daemon/journal/records.ts";
import {
  FORGET_RECORD,
  FORGOTTEN,
  ForgottenMembers,
} from "../../../../lib/gossip/identity/forgotten.ts";
import { MissedForgetting } from "../../../../lib/gossip/identity/missed_forgetting.ts";
import { StreamServer } from "../../../../lib/daemon/network/stream_server.ts";
import { Drains } from "../../../../lib/operations/drains/drains.ts";
import { decodeSilence, encodeSilence } from "../../../../lib/monitoring/silences/entry.ts";
import type { SilenceInfo } from "../../../../lib/model/views/silence_model.ts";
import { MemoryCalls } from "../../../support/fakes/memory_calls.ts";
import { VirtualTime } from "../../../support/fakes/virtual_time.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { addressOf, nodeOf, pushPullOf, Recorder } from "../../simulator/recorder.ts";
import { SeededRandom } from "../../simulator/time.ts";

const SIZE = 10_000;
const LOG = { write() {} };

function numbered<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index));
}

function member(index: number, state = "alive") {
  const address = { host: `10.1.${index >> 8}.${index & 255}`, port: 3505 };
  return { ...nodeOf(1), name: `web-${index}`, address, state };
}

/** Counts the steps of all loops over maps and sets. */
async function countSteps(work: () => Promise<unknown>): Promise<number> {
  const iterators = [new Map().keys(), new Set().keys()].map(Object.getPrototypeOf);
  let steps = 0;
  using restore = new DisposableStack();
  for (const iterator of iterators) {
    const { next } = iterator;
    restore.defer(() => {
      iterator.next = next;
    });
    iterator.next = function () {
      steps++;
      return next.call(this);
    };
  }
  await work();
  return steps;
}

Deno.test("a daemon learns 21,000 members in a few steps for each", async () => {
  using world = new DaemonWorld();
  const nodes = numbered(21_000, member);
  const { address } = nodes[0]!;
  const seed = world.network.addHost(address).start();
  const { random } = world;
  const envelope = new Envelope({ label: "", keyring: undefined, random, compress: false });
  const reply = envelope.sealStream(pushPullOf(nodes), { reply: true });
  const listener = seed.listenStreams(address);
  const server = { listener, envelope, timers: seed, drops: { add() {} }, onMessage: () => reply };
  void new StreamServer(server).run();
  const peers = [{ hostname: address.host, port: address.port }];
  const steps = await countSteps(async () => {
    const { logged } = await world.add("new", { peers });
    await world.passUntil(() => logged.some(({ event }) => event === "join_succeeded"), 10_000);
    assertEquals(logged.filter(({ event }) => event === "member_joined").length, nodes.length);
  });
  assertLess(steps / nodes.length, 20);
});

Deno.test("10,000 failed members stay listed, and a new node learns all of them", () => {
  const [old, added] = [{}, { name: "new", address: addressOf(9) }].map((each) =>
    new Recorder(each)
  );
  const nodes = numbered(SIZE, member);
  old.machine.join([nodes[0]!.address]);
  old.machine.receiveReply(old.takeExchange("join").exchange, pushPullOf(nodes));
  for (let start = 0; start < SIZE; start += 100) {
    const failing = nodes.slice(start, start + 100);
    old.hear(1, ...failing.map((each) => ({ ...each, type: "dead", from: "other" })));
  }
  const failed = ({ machine }: Recorder) => machine.members().filter((m) => m.state === "dead");
  assertEquals(failed(old).length, SIZE);
  old.pass(60_000);
  const reply = old.stream(1, { ...pushPullOf([member(SIZE)]), join: true });
  added.machine.join([old.machine.self().address]);
  added.machine.receiveReply(added.takeExchange("join").exchange, reply!);
  assertEquals(failed(added).length, SIZE);
});

/** Nodes that replicate only when a test calls `sync`. */
function replicas() {
  const time = new VirtualTime();
  const random = new SeededRandom(1);
  const start = (self: string, calls: PeerCalls) => {
    const peers: string[] = [];
    const records = memoryRecords();
    const common = { records, random, log: LOG, timers: time, clock: time };
    const never = { after: () => () => {} };
    const options = { ...common, timers: never, self, calls, alive: () => peers };
    const replication = new Replication(options);
    const sync = async (peer: string) => {
      peers.push(peer);
      let result: boolean | undefined;
      void replication.sync().then((ok) => {
        result = ok;
      });
      while (result === undefined) await time.pass(1_000);
      peers.length = 0;
      assert(result);
    };
    return { ...common, replication, sync };
  };
  return { start };
}

/** Calls that are answered at once, by the handlers of other such calls. */
function directCalls() {
  const handlers = new Map<string, (request: unknown) => unknown>();
  const answers: { method: string; bytes: number }[] = [];
  const of = (self: string): PeerCalls => ({
    supports: () => true,
    serve: ({ name }, handler) => handlers.set(`${self} ${name}`, handler),
    async call(to, method, request) {
      const handler = handlers.get(`${to} ${method.name}`);
      if (handler === undefined) {
        return { ok: false, failure: "unsupported" };
      }
      const response = await handler(request);
      answers.push({ method: method.name, bytes: encodeMessage(method.response, response).length });
      return { ok: true, response };
    },
  });
  return { of, answers };
}

Deno.test("10,000 members are drained, and one change costs a peer a few kilobytes", async () => {
  const { start } = replicas();
  const { of, answers } = directCalls();
  const [a, b] = ["a", "b"].map((name) => start(name, of(name)));
  const [here, there] = [a, b].map((node) => new Drains({ ...node, isMember: () => true }));
  const steps = await countSteps(async () => {
    for (let index = 0; index < SIZE; index++) {
      await here.set(`web-${index}`, { state: "changing" });
    }
  });
  assertLess(steps / SIZE, 10);
  await b.sync("a");
  assertEquals(there.changing().length, SIZE);
  assertLess(answers.find(({ method }) => method === "replica.versions")!.bytes, 3_000 * 40);

  await here.set("web-7", undefined);
  await there.set("web-9999", undefined);
  answers.length = 0;
  await b.sync("a");
  assertEquals([here.changing().length, there.changing().length], [SIZE - 2, SIZE - 2]);
  assertLess(answers.reduce((sum, { bytes }) => sum + bytes, 0), 5_000);
});

Deno.test("one command forgets 10,000 members", async () => {
  const node = replicas().start("a", directCalls().of("a"));
  const membership = { self: () => ({ name: "a" }), member: () => undefined };
  const forgotten = new ForgottenMembers({ ...node, membership, onForget() {} });
  const value = encodeMessage(FORGET_RECORD, { atMs: 1, user: "ann" });
  const content = { collection: FORGOTTEN, removals: 0, counter: 1, writer: "a", value };
  const map = node.replication.find(FORGOTTEN)!;
  const steps = await countSteps(async () => {
    for (let index = 0; index < SIZE; index++) {
      await map.put(entryOf(encodeContent({ ...content, key: `web-${index}` })));
    }
    map.prune();
  });
  assertEquals(forgotten.names.length, SIZE);
  assertLess(steps / SIZE, 10);
});

Deno.test("a node that was down asks about all members that it has not seen since", async () => {
  const time = new VirtualTime();
  const network = new MemoryCalls(time);
  const unheard = numbered(SIZE, (index) => ({ name: `web-${index}`, incarnation: 0 }));
  const start = (self: string, listed: typeof unheard) => {
    const members = new Map(listed.map((each) => [each.name, each]));
    const membership = {
      members: () => [...members.values()],
      member: (name: string) => members.get(name),
      forget: (name: string) => members.delete(name),
    };
    const runtime = { clock: time, timers: time, random: new SeededRandom(1), log: LOG };
    const options = { alive: () => ["b"], wasKnown: () => true, runningMs: () => 2, keptMs: 1 };
    const calls = network.of(self);
    return { members, missed: new MissedForgetting({ ...runtime, ...options, membership, calls }) };
  };
  const { members, missed } = start("a", unheard);
  start("b", unheard.slice(0, SIZE / 2));
  void missed.start();
  await time.pass(1_000);
  assertEquals(members.size, SIZE / 2);
});

Deno.test("the history of 10,000 members takes few calls, and has each failure", async () => {
  const all = numbered(SIZE, (index) => ({
    ...member(index, index < 6_000 ? "alive" : "dead"),
    runsGossipcheck: true,
  }));
  const byName = new Map(all.map((each) => [each.name, each]));
  const peers = { self: all[0], peers: () => all.slice(1), peer: (name) => byName.get(name) };
  const failed = all.filter(({ state }) => state === "dead");
  const waiting: (() => void)[] = [];
  let collectors = 0;
  let calls = 0;
  const call = async (to: string, _: unknown, { all: isObserver, members }) => {
    calls++;
    await new Promise<void>((resolve) => waiting.push(resolve));
    const responses = [encodeMessage(EVENTS.response, { events: [] })];
    if (members) return { ok: true, response: { responses, numbers: members.map(() => 1) } };
    const events = (isObserver && collectors++ < 3 ? failed : []).map(({ name: node }) => (
      { type: "member", atMs: 1_000 + collectors, node, change: "failed", seenBy: [to] }
    ));
    return { ok: true, response: { events } };
  };
  const history = gatherHistory({ sinceMs: 0 }, { peers, calls: { call, supports: () => true } });
  let roundTrips = 0;
  for (const time = new VirtualTime(); waiting.length > 0; roundTrips++) {
    for (const answer of waiting.splice(0)) answer();
    await time.pass(1);
  }
  const { events, more, unanswered } = await history;
  assertEquals([events.length, more, unanswered.length], [4_000, false, 4_000]);
  assertLess(roundTrips, 6);
  assertLess(calls, 120);
});

Deno.test("the maintenance of one of 10,000 members of 0.14.0 ends, and that of all others stays", async () => {
  const time = new VirtualTime();
  const members = numbered(SIZE, (index) => ({
    name: `web-${index}.example.org`,
    tags: {},
    self: index === 0,
    runsGossipcheck: true,
    version: "0.14.0",
  }));
  const times = { createdAtMs: 0, endsAtMs: time.wallMs() + 60_000 };
  const all = {
    id: "00000000",
    kind: "maintenance",
    nodes: ["web-*"],
    author: "bo",
    comment: "",
    ...times,
  };
  const api = {
    members: () => members,
    silences: () => [all],
    status: () => ({ members: [] }),
    entry: () => ({}),
  };
  const staying: string[] = [];
  const writer = {
    addSilence: () => ({ receipts: [] }),
    settleSilence(silence: SilenceInfo) {
      assertEquals(silence.author, "bo");
      if (silence.id !== all.id) staying.push(...decodeSilence(encodeSilence(silence)).nodes!);
    },
  };
  const options = { author: "ann", clock: time, random: new SeededRandom(1), warn() {} };
  const changes = new SilenceChanges({ ...options, api, writer });
  await changes.endMaintenance({ nodes: [members[0]!.name] });
  assertEquals(staying, members.slice(1).map(({ name }) => name).sort());
});

Deno.test("a delegate reads all pages of a member's history", async () => {
  const { of } = directCalls();
  const all = numbered(300, (index) => ({ ...member(index), runsGossipcheck: true }));
  for (const { name: node } of all) {
    const calls = of(node);
    const event = { type: "member", atMs: 1_000, node, change: "started", seenBy: [node] };
    calls.serve(EVENTS, ({ before }) => before ? { events: [event] } : { events: [], next: 1 });
    serveHistoryAsDelegate(calls);
  }
  const peer = (name: string) => all.find((each) => each.name === name);
  const peers = { self: all[0], peers: () => all.slice(1), peer };
  const { events, unanswered } = await gatherHistory({ sinceMs: 0 }, { peers, calls: of("asker") });
  assertEquals([events.length, unanswered], [all.length, []]);
});

Deno.test("delegates get the receipts of many members, also of one that is late", async () => {
  const time = new VirtualTime();
  const { of } = directCalls();
  const names = numbered(300, (index) => `web-${index}`);
  const nodes = names.map((self) => {
    const runtime = { timers: time, random: new SeededRandom(1), log: LOG, alive: () => [] };
    const options = { self, calls: of(self), records: memoryRecords() };
    const replication = new Replication({ ...runtime, ...options });
    const refusal = () => self === "web-7" ? "no" : undefined;
    // Only the first delegate needs its timers.
    if (self !== "web-0") replication.close();
    return { replication, map: replication.map({ name: "things", maxKeys: 1, refusal }) };
  });
  const entry = await nodes[0]!.map.write("a", Uint8Array.of(7));
  for (const { map } of nodes.slice(2)) await map.merge(entry);
  const asking = nodes[0]!.replication.receipts(names, entry, new AbortController().signal);
  await time.pass(100);
  await nodes[1]!.map.merge(entry);
  await time.pass(1_000);
  const receipts = await asking;
  assertEquals(receipts.size, names.length);
  assertEquals([...receipts].filter(([, { state }]) => state !== "held"), [
    ["web-7", { state: "refused", reason: "no" }],
  ]);
});
