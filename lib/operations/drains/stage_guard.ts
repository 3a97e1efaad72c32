/**
 * The origin's decision before each stage of a roll-out with `-healthy`:
 * - The members of earlier stages must still be healthy.
 * - Members that are not serving are changed first.
 * - At least one member outside the stage must be serving.
 * @module
 */
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Peer, PeerView, StageDue, StageVerdict } from "../../gossip/batches/types.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { healthSchedules } from "../../model/guard.ts";
import { matchesTarget } from "../../model/target.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { foldNames } from "../../model/views/name_list.ts";
import type { ScheduleView } from "../../model/views/schedule_model.ts";
import type { Drains } from "./drains.ts";
import { askHealth, CHANGE_WAIT_MS, type HealthAnswer, isServing } from "./member_health.ts";

/** For this long after its start, an origin waits for the members that it has not heard from. */
const REJOIN_MS = 60_000;
const RETRY_MS = 2_000;
/** The polling interval while another roll-out or a schedule is changing a member. */
const CHANGE_RETRY_MS = 10_000;
/** The place of a member that is out of no service, in the order of a roll-out. */
const SERVING_RANK = 2;

export interface StageGuardOptions {
  /** Calls back with each stage that waits for a decision. */
  readonly onStageDue: (listener: (stage: StageDue) => void) => void;
  readonly dissemination: Pick<Dissemination, "clearStage" | "isCancelled">;
  readonly peers: PeerView;
  readonly calls: PeerCalls;
  readonly drains: Pick<Drains, "of">;
  readonly schedules: Pick<ScheduleView, "list">;
  /** Whether an operator has taken a member out of service. */
  readonly isInMaintenance: (member: string) => boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Aborts when this node stops. */
  readonly signal: AbortSignal;
}

/** Decides on the stages of the roll-outs of this node. */
export function guardStages(options: StageGuardOptions): void {
  const { onStageDue, dissemination, peers, clock, timers, signal } = options;
  const startMs = clock.nowMs();
  onStageDue(async (stage) => {
    const isRejoining = () =>
      clock.nowMs() - startMs < REJOIN_MS && targeted(stage, peers).some(({ unheard }) => unheard);
    while (!signal.aborted && isRejoining()) await pause(RETRY_MS, timers, signal);
    const untilMs = clock.nowMs() + CHANGE_WAIT_MS;
    while (!signal.aborted && !dissemination.isCancelled(stage.batchId)) {
      const verdict = await decide(stage, clock.nowMs() < untilMs, options);
      if (signal.aborted) return;
      if (verdict !== undefined) return dissemination.clearStage(stage, verdict);
      await pause(CHANGE_RETRY_MS, timers, signal);
    }
  });
}

function targeted({ target }: StageDue, peers: PeerView): Peer[] {
  return [peers.self, ...peers.peers()]
    .filter((peer) => peer.runsGossipcheck && matchesTarget(target, peer));
}

/** Resolves with undefined if the decision must wait for the end of another change. */
async function decide(
  stage: StageDue,
  mayWait: boolean,
  options: StageGuardOptions,
): Promise<StageVerdict | undefined> {
  const { passed, schedule, spareFailures } = stage;
  const { isInMaintenance, peers } = options;
  const changed = passed.filter((name) => !isInMaintenance(name))
    .flatMap((name) => peers.peer(name) ?? []);
  const earlier = await askAll(changed, schedule, options);
  const relapsed = [...earlier].filter(([, { problem, failure }]) => problem ?? failure);
  if (relapsed.length > spareFailures) return { objection: relapseText(schedule, relapsed) };
  if (mayWait && earlier.values().some(({ isChanging }) => isChanging)) return undefined;
  const services = await surveyServices(stage, earlier, options);
  const verdict = keepServing(stage, services, mayWait);
  const first = listFirst(stage, services);
  // The objection applies if the stage has begun, so that its members cannot be exchanged any more.
  return first === undefined ? verdict : { ...verdict, first };
}

/** A health schedule that no member of an earlier stage serves. */
interface ServiceAtRisk {
  readonly schedule: string;
  /** The answers of its members, except those of earlier stages. */
  readonly answers: ReadonlyMap<string, HealthAnswer>;
}

/** Asks the members of each service at risk. `earlier` has the answers of the members of earlier stages. */
async function surveyServices(
  stage: StageDue,
  earlier: ReadonlyMap<string, HealthAnswer>,
  options: StageGuardOptions,
): Promise<ServiceAtRisk[]> {
  const services: ServiceAtRisk[] = [];
  for (const [schedule, members] of listServiceMembers(stage, options)) {
    const isServed = members.some(({ name }) => earlier.has(name) && isServing(earlier.get(name)!));
    if (members.length < 2 || isServed) continue;
    const unasked = members.filter(({ name }) => !earlier.has(name));
    services.push({ schedule, answers: await askAll(unasked, schedule, options) });
  }
  return services;
}

/** The targeted members by health schedule. If there are several, each must keep a member of its own. */
function listServiceMembers(
  stage: StageDue,
  { peers, schedules }: StageGuardOptions,
): Map<string, Peer[]> {
  const members = targeted(stage, peers);
  const names = healthSchedules(stage.schedule);
  if (names.length === 1) return new Map([[stage.schedule, members]]);
  const named = schedules.list().filter(({ name }) => names.includes(name));
  return new Map(
    named.map(({ name, target }) => [name, members.filter((each) => matchesTarget(target, each))]),
  );
}

/** Whether a member is known not to serve. One that does not answer may still be serving. */
function isOut({ isDrained = false, problem }: HealthAnswer): boolean {
  return isDrained || problem !== undefined;
}

/**
 * The members that must move forward; undefined if the order is right. Those that are out of all their services
 * come first, and then those that are out of some. One order for all services keeps them from undoing each other's.
 */
function listFirst(
  { nodes, waiting }: StageDue,
  services: readonly ServiceAtRisk[],
): string[] | undefined {
  const rank = (name: string): number => {
    const own = services.flatMap(({ answers }) => answers.get(name) ?? []);
    if (!own.some(isOut)) return SERVING_RANK;
    return own.every(isOut) ? 0 : 1;
  };
  const byRank = (one: string, other: string): number => rank(one) - rank(other);
  const present = [...nodes.toSorted(byRank), ...waiting];
  const wanted = present.toSorted(byRank);
  if (wanted.every((name, index) => name === present[index])) return undefined;
  return wanted.filter((name) => rank(name) < SERVING_RANK);
}

/** Decides whether each service keeps a member outside the stage. The result is as in `decide`. */
function keepServing(
  stage: StageDue,
  services: readonly ServiceAtRisk[],
  mayWait: boolean,
): StageVerdict | undefined {
  const inStage = new Set(stage.nodes);
  for (const { schedule, answers } of services) {
    const nodes = stage.nodes.filter((name) => answers.has(name));
    const isHarmless = nodes.map((name) => answers.get(name)!)
      .every((answer) => isOut(answer) || answer.failure === "down");
    const others = [...answers].filter(([name]) => !inStage.has(name)).map(([, answer]) => answer);
    if (isHarmless || others.some(isServing)) continue;
    if (mayWait && others.some(({ isChanging }) => isChanging)) return undefined;
    const names = shortList(nodes);
    return {
      objection: `no member of the target is healthy by schedule ${schedule} outside of ${names}`,
    };
  }
  return {};
}

function relapseText(schedule: string, relapsed: readonly [string, HealthAnswer][]): string {
  const [, { problem, failure }] = relapsed[0]!;
  const names = shortList(relapsed.map(([name]) => name));
  const why = problem ?? (failure === "down" ? "it is down" : "it does not answer");
  const text =
    `${names} passed an earlier stage, but schedule ${schedule} no longer passes there: ${why}`;
  return truncateUtf8(text, REASON_MAX_BYTES).text;
}

function shortList(names: readonly string[]): string {
  return foldNames(names).slice(0, 3).join(", ");
}

async function askAll(
  members: readonly Peer[],
  schedule: string,
  options: StageGuardOptions,
): Promise<Map<string, HealthAnswer>> {
  const answers = new Map<string, HealthAnswer>();
  await askEach(members, async (member) => {
    answers.set(member.name, await askHealth(member, schedule, options));
  });
  return answers;
}
