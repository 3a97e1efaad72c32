/** The status of a fleet of any size. @module */
import type { FleetStatus } from "../../../lib/model/views/fleet_model.ts";
import { MEMBER_SAMPLE, RUN_SAMPLE } from "./fleet_samples.ts";

/** Members with one schedule of 20 checks, of which one fails on every hundredth member. */
export function largeFleet(size: number): FleetStatus {
  const names = ["motd", ...Array.from({ length: 19 }, (_, index) => `check_${index}`)];
  const members = Array.from({ length: size }, (_, index) => {
    const fail = index % 100 === 99 ? 1 : 0;
    const counts = { ...RUN_SAMPLE.counts, pass: names.length - fail, fail };
    return {
      ...MEMBER_SAMPLE,
      name: `web-${index}`,
      standing: fail ? "failing" as const : "ok" as const,
      runs: [{ ...RUN_SAMPLE, counts, checks: fail ? RUN_SAMPLE.checks : [] }],
      repairs: [],
    };
  });
  return {
    members,
    collectors: ["web-0"],
    schedules: [{
      name: "base",
      version: RUN_SAMPLE.version,
      writer: "web-0",
      timing: { type: "every", everyMs: 60_000 },
      target: {},
      brakes: { maxRepairs: 3, repairWindowMs: 3_600_000, arbiters: [] },
      alertAfter: 2,
      paused: false,
      checks: names.map((name) => ({ name, type: "port", severity: "critical", hasAction: false })),
    }],
  };
}
