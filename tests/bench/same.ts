/**
 * What `same` costs a collector, beside the same schedule without it. One member runs, in virtual time,
 * and its calls to one collector are repeated under the names of all others.
 * @module
 */
import { decodeMessage } from "../../lib/base/msgpack_codec.ts";
import { encodeCall } from "../../lib/cluster/transport/call_codec.ts";
import { PUBLISH } from "../../lib/fleet/methods.ts";
import { judgeFleet } from "../../lib/status/fleet_verdict.ts";
import { VirtualTime } from "../support/fakes/virtual_time.ts";
import { median, type Section } from "./figure.ts";
import { scheduleOf, startFleet } from "./large_failure.ts";

const [MEMBERS, CHECKS, COMPARED, RUNS, ROUNDS] = [10_000, 20, 3, 60, 5];

/** The section `same`. */
export const SAME: Section = {
  name: "same",
  measure: async (tell) => {
    const [plain, compared] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      plain.push(await measure(0));
      compared.push(await measure(COMPARED));
    }
    const figures = [
      ["megabytes", "into a collector in the first hour", "MB"],
      ["receiveMs", "a collector's time for those", "ms"],
      ["readMs", "to read and judge the status", "ms"],
    ] as const;
    for (const [key, what, unit] of figures) {
      const [floor, value] = [plain, compared].map((all) => median(all.map((each) => each[key])));
      tell({
        what: `${MEMBERS} members, ${COMPARED} of ${CHECKS} checks with same, ${what}`,
        value,
        unit,
        floor: { what: "without same", value: floor },
      });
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
  const bytes = bodies.reduce((sum, body) => sum + encodeCall({ ...call, body }).length, 0);
  const startMs = performance.now();
  for (const body of bodies) {
    for (const { name } of members) {
      const request = decodeMessage(body, { codec: PUBLISH.request, what: "a summary" });
      collector.handlers.get(PUBLISH.name)(request, name);
    }
  }
  const receivedMs = performance.now();
  judgeFleet(await collector.fleet.status(), []).checks(schedule.name);
  const readMs = performance.now() - receivedMs;
  for (const { fleet } of [member, collector]) fleet.close();
  return { megabytes: MEMBERS * bytes / 1e6, receiveMs: receivedMs - startMs, readMs };
}
