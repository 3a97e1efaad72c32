/**
 * What a failure of a whole fleet costs a collector and a sender. One member runs, in virtual time, and
 * its calls to one collector are repeated under the names of all others.
 * @module
 */
import { assertEquals } from "@std/assert";
import { decodeMessage, encodeMessage } from "../../lib/base/msgpack_codec.ts";
import { encodeCall } from "../../lib/gossip/transport/call_codec.ts";
import { Fleet } from "../../lib/monitoring/collectors/fleet.ts";
import { PUBLISH } from "../../lib/monitoring/collectors/methods.ts";
import { memoryRecords } from "../../lib/daemon/journal/records.ts";
import { Dispatcher } from "../../lib/monitoring/alerts/send/dispatcher.ts";
import { Observer } from "../../lib/monitoring/alerts/observe/observer.ts";
import { parseReceivers } from "../../lib/monitoring/alerts/receiver_settings.ts";
import { VirtualTime } from "../support/fakes/virtual_time.ts";
import { median, type Section } from "./figure.ts";

const ROUNDS = 30;
const WAIT_MS = 10_000;

/** The section `large-failure`. */
export const LARGE_FAILURE: Section = {
  name: "large-failure",
  measure: async (tell) => {
    for (const [size, failing] of [[1_000, 300], [10_000, 20]]) {
      const { bytes, logBytes, changedMs, restMs } = await measure(size, failing);
      const what = `${size} members with ${failing} failing checks`;
      tell({ what: `${what}, into a collector`, value: bytes / 1e6, unit: "MB" });
      tell({ what: `${what}, the log of a receiver`, value: logBytes / 1e3, unit: "kB" });
      tell({ what: `${what}, a sender's round with a change`, value: changedMs, unit: "ms" });
      tell({ what: `${what}, without a change, median`, value: restMs, unit: "ms" });
    }
  },
};

async function measure(size: number, failing: number) {
  const time = new VirtualTime();
  const schedule = scheduleOf(failing);
  const members = Array.from({ length: size }, (_, index) => ({
    name: `web-${index}`,
    state: "alive",
    tags: new Map([["role", "web"]]),
    runsGossipcheck: true,
    session: "0123456789abcdef",
  }));
  const sent = new Map();
  const member = startFleet(members, schedule, time, (to, method, body) => {
    if (method === PUBLISH) sent.set(to, [...sent.get(to) ?? [], body]);
  });
  const sender = startFleet(members, schedule, time);
  await time.pass(60_000);
  sent.clear();
  for (let run = 0; run < 3; run++) {
    for (const { fleet } of [member, sender]) fleet.notice(failingRun(schedule, time));
    await time.pass(1_000);
  }
  const [bodies] = sent.values();
  const call = { type: "call", nonce: new Uint8Array(8), method: PUBLISH.name, datagram: false };
  const bytes = size * bodies.reduce((sum, body) => sum + encodeCall({ ...call, body }).length, 0);

  const [first, last] = [bodies[0], bodies.at(-1)]
    .map((body) => decodeMessage(body, { codec: PUBLISH.request, what: "a summary" }));
  let { sequence } = last;
  const publish = (name, changes = {}) =>
    sender.handlers.get(PUBLISH.name)({ ...last, sequence: ++sequence, ...changes }, name);
  for (const { name } of members) publish(name);
  const { round, told, published } = startSender(sender.fleet, time);
  const timesMs = [];
  for (let index = 0; index < 2 * ROUNDS; index++) {
    // Refreshes go on.
    publish(members[index].name);
    timesMs.push(await round());
  }
  assertEquals(
    told.flatMap(({ alerts }) => alerts).map(({ count }) => count),
    Array(failing).fill(size),
  );
  const changesMs = [];
  for (let index = 1; index <= 5; index++) {
    publish(members[index].name, { summary: first.summary });
    changesMs.push(await round());
  }
  const logBytes = published.get().value.length;
  return { bytes, logBytes, changedMs: median(changesMs), restMs: median(timesMs.slice(ROUNDS)) };
}

/** A schedule with so many checks. */
export function scheduleOf(length: number) {
  const checks = Array.from({ length }, (_, index) => ({
    name: `control_${index}`,
    type: "file_exists",
    title: `Ensure that the hardening control number ${index} is configured`,
    severity: "critical",
  }));
  return {
    name: "audit",
    version: { counter: 1, hash: "0123456789abcdef01234567" },
    timing: { type: "every", everyMs: 60_000 },
    brakes: { arbiters: [] },
    alertAfter: 2,
    checks,
  };
}

function failingRun({ name: schedule, version, checks }, time) {
  const results = checks.map(({ name: check, title }) => {
    const outcome = { status: "fail", reason: `/etc/security/${check}.conf does not exist` };
    return { check, title, outcome, durationMs: 1 };
  });
  const atMs = Math.floor(time.wallMs());
  return { type: "schedule_ran", schedule, version, atMs, durationMs: 40, results, held: [] };
}

/** The first member. It answers its own calls, whomever they are for. */
export function startFleet([self, ...others], schedule, time, onCall = () => {}) {
  const byName = new Map([self, ...others].map((each) => [each.name, each]));
  const handlers = new Map();
  const fleet = new Fleet({
    accepted: () => [],
    lag: { report: () => {} },
    peers: { self, peers: () => others, peer: (name) => byName.get(name) },
    self: () => self,
    unjoinedPeers: () => [],
    schedules: { list: () => [schedule], applies: () => true, overdueAfterMs: () => Infinity },
    calls: {
      isSlow: () => false,
      serve: ({ name }, handler) => handlers.set(name, handler),
      supports: () => true,
      call: async (to, method, request) => {
        onCall(to, method, encodeMessage(method.request, request));
        return { ok: true, response: await handlers.get(method.name)(request, self.name) };
      },
    },
    records: memoryRecords(),
    clock: time,
    timers: time,
    random: { next: () => 0.5 },
  });
  return { fleet, handlers };
}

/** `round` lets two seconds pass, and returns how long a round of a webhook's sender then takes. */
function startSender(fleet, time) {
  const told = [];
  const isolation = { update() {}, isIsolated: false, isReturning: false };
  const observer = new Observer(
    {
      fleet,
      silences: () => [],
      forgotten: () => [],
      forgetAfterMs: 0,
      clock: time,
      records: memoryRecords(),
    },
    isolation,
  );
  const [receiver] = parseReceivers('[{ "name": "ops", "webhook": "http://127.0.0.1/" }]');
  const map = () => {
    let entry;
    let hash = 0;
    return {
      get: () => entry,
      write: (_, value) => {
        entry = { value, hash: ++hash };
        return entry;
      },
    };
  };
  const published = map();
  const dispatcher = new Dispatcher(receiver, {
    self: "web-0",
    cluster: { id: "0123456789abcdef", name: "bench" },
    stored: memoryRecords()("logs"),
    published,
    ledgers: map(),
    otherSenders: () => [],
    calls: { isSlow: () => false },
    turns: { take: () => true, leave: () => {} },
    client: { deliver: (_, notification) => Promise.resolve(void told.push(notification)) },
    onChange: () => {},
    log: { write: () => {} },
    clock: time,
    timers: time,
    random: { next: () => 0.5 },
  });
  const round = async () => {
    await time.pass(2_000);
    const startMs = performance.now();
    const observation = await observer.observe({ alertLeftAfterMs: 600_000 });
    dispatcher.round({ observation, rank: 0, waitMs: WAIT_MS, isCurrent: true });
    return performance.now() - startMs;
  };
  return { round, told, published };
}
