/**
 * What `same` costs a collector, beside the same schedule without it. One member runs, in virtual time,
 * and its calls to one collector are repeated under the names of all others.
 * @module
 */
import { decodeMessage } from "../../lib/base/msgpack_codec.ts";
import { encodeCall } from "../../lib/gossip/transport/call_codec.ts";
import { PUBLISH } from "../../lib/monitoring/collectors/methods.ts";
import { judgeFleet } from "../../lib/model/views/fleet/fleet_verdict.ts";
import { VirtualTime } from "../support/fakes/virtual_time.ts";
import { median, type Section } from "./figure.ts";
import { scheduleOf, startFleet } from "./large_failure.ts";

const [MEMBERS, CHECKS, ROUNDS] = [10_000, 20, 5];
/** Each member refreshes its summary once in this many runs. */
const RUNS = 210;

/** The section `same`. */
export const SAME: Section = {
  name: "same",
  measure: async (tell) => {
    const rounds = new Map([0, 1, 5].map((compared) => [compared, []]));
    for (let round = 0; round < ROUNDS; round++) {
      for (const [compared, all] of rounds) all.push(await measure(compared));
    }
    const figures = [
      ["megabytes", "a summary of each, into a collector", "MB"],
      ["receiveMs", "a collector's time for those", "ms"],
      ["readMs", "to read and judge the status", "ms"],
      ["startMegabytes", "into a collector after schedule add", "MB"],
    ] as const;
    for (const compared of [1, 5]) {
      for (const [key, what, unit] of figures) {
        const [floor, value] = [0, compared].map((each) =>
          median(rounds.get(each).map((round) => round[key]))
        );
        tell({
          what: `${MEMBERS} members, same in ${compared} of ${CHECKS} checks, ${what}`,
          value,
          unit,
          floor: { what: "without same", value: floor },
        });
      }
    }
  },
};

async function measure(compared: number) {
  const time = new VirtualTime();
  const schedule = scheduleOf(CHECKS);
  for (const check of schedule.checks.slice(0, compared)) check.same = {};
  const members = Array.from({ length: MEMBERS }, (_, index) => ({
    name: `web-${index}`,
    state: "alive",
    tags: new Map(),
    runsGossipcheck: true,
    session: "0123456789abcdef",
  }));
  const sent = new Map();
  const member = startFleet(members, schedule, time, (to, method, body) => {
    if (method === PUBLISH) sent.set(to, [...sent.get(to) ?? [], body]);
  });
  const collector = startFleet(members, schedule, time);
  const results = schedule.checks.map(({ name: check, same }) => (
    { check, outcome: { status: "pass" }, durationMs: 1, ...(same && { compared: "#01234567" }) }
  ));
  for (let run = 0; run < RUNS; run++) {
    const { name, version } = schedule;
    const ran = { schedule: name, version, atMs: Math.floor(time.wallMs()), durationMs: 40 };
    member.fleet.notice({ type: "schedule_ran", ...ran, results, held: [] });
    await time.pass(schedule.timing.everyMs);
  }
  const [bodies] = sent.values();
  const call = { type: "call", nonce: new Uint8Array(8), method: PUBLISH.name, datagram: false };
  const sizes = bodies.map((body) => MEMBERS * encodeCall({ ...call, body }).length / 1e6);
  const startMs = performance.now();
  for (const { name } of members) {
    const request = decodeMessage(bodies.at(-1), { codec: PUBLISH.request, what: "a summary" });
    collector.handlers.get(PUBLISH.name)(request, name);
  }
  const receivedMs = performance.now();
  judgeFleet(await collector.fleet.status(), []).checks(schedule.name);
  const readMs = performance.now() - receivedMs;
  for (const { fleet } of [member, collector]) fleet.close();
  const startMegabytes = sizes.slice(0, -1).reduce((sum, size) => sum + size, 0);
  return { megabytes: sizes.at(-1), startMegabytes, receiveMs: receivedMs - startMs, readMs };
}
