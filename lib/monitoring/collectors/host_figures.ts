/**
 * The uptime and the pending updates of members. These values change constantly or are rarely needed, so they
 * are not in the summaries, and each member is asked for them.
 * @module
 */
import { ignoreHostError } from "../../base/errors.ts";
import { count, type Decoded, optional, record } from "../../base/msgpack_codec.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { parsePerformance } from "../../model/performance.ts";
import type { Host } from "../../base/platform/host.ts";
import type { RunState } from "../../model/views/fleet_model.ts";
import { isUp } from "../../model/views/read_model.ts";
import { checkOf, type ScheduleInfo } from "../../model/views/schedule_model.ts";
import { fleetMembers, type FleetPeers } from "./members.ts";
import { TIME } from "../../model/value_codecs.ts";

/** What a member knows of its host. */
export type HostFigures = Decoded<typeof FIGURES>;
const FIGURES = record({
  uptimeS: optional(count()),
  /** This field and the next come from the latest run of an `updates` check that counts them. */
  pendingUpdates: optional(count()),
  securityUpdates: optional(count()),
  /** The start of the earlier of those runs. */
  updatesAtMs: optional(TIME),
});

/** Reads the figures of a member. */
export const HOST_FIGURES: Method<Record<never, never>, HostFigures> = {
  name: "fleet.host",
  request: record({}),
  response: FIGURES,
};

/** What `serveHostFigures` needs of its node. */
export interface HostFiguresService {
  readonly peers: FleetPeers;
  readonly calls: PeerCalls;
  readonly host: Pick<Host, "kernelText">;
  /** This member's last runs, with all checks. */
  readonly runs: () => readonly RunState[];
  readonly schedules: () => readonly ScheduleInfo[];
}

/** Asks the named members that are up. Members that do not answer are missing from the result. */
export type HostFiguresReader = (names: readonly string[]) => Promise<Map<string, HostFigures>>;

/** Answers other members, and returns the function that asks them. */
export function serveHostFigures(
  { peers, calls, host, runs, schedules }: HostFiguresService,
): HostFiguresReader {
  calls.serve(HOST_FIGURES, async () => {
    const uptimeS = parseInt(await ignoreHostError(host.kernelText("/proc/uptime")) ?? "");
    return { ...uptimeS >= 0 && { uptimeS }, ...countUpdates(runs(), schedules()) };
  });
  return async (names) => {
    const wanted = new Set(names);
    const figures = new Map<string, HostFigures>();
    const asked = fleetMembers(peers).filter((peer) => isUp(peer) && wanted.has(peer.name));
    await askEach(asked, async ({ name }) => {
      const answer = await calls.call(name, HOST_FIGURES, {});
      if (answer.ok) figures.set(name, answer.response);
    });
    return figures;
  };
}

/** The updates that the checks of some runs have counted last. */
export function countUpdates(
  runs: readonly RunState[],
  schedules: readonly ScheduleInfo[],
): HostFigures {
  const values = runs.toSorted((a, b) => b.atMs - a.atMs).flatMap(({ schedule, atMs, checks }) =>
    checks.filter(({ result }) =>
      result.performance && checkOf(schedules, schedule, result.check)?.type === "updates"
    ).flatMap(({ result }) =>
      parsePerformance(result.performance!).map(({ label, value }) => ({ label, value, atMs }))
    )
  );
  const [pending, security] = ["pending", "security"]
    .map((name) => values.find(({ label }) => label === name));
  const times = [pending, security].flatMap((each) => each?.atMs ?? []);
  if (times.length === 0) return {};
  const updatesAtMs = Math.min(...times);
  return { pendingUpdates: pending?.value, securityUpdates: security?.value, updatesAtMs };
}
