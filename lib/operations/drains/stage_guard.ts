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
  const members = targeted(stage, peers);
  const names = healthSchedules(schedule);
  if (names.length === 1) {
    return await keepServing({ ...stage, members, earlier }, mayWait, options);
  }
  // Each service must keep a member of its own.
  for (const { name, target } of options.schedules.list()) {
    if (!names.includes(name)) continue;
    const own = members.filter((member) => matchesTarget(target, member));
    const isOwn = Set.prototype.has.bind(new Set(own.map((member) => member.name)));
    const nodes = stage.nodes.filter(isOwn);
    if (nodes.length === 0) continue;
    const part = {
      schedule: name,
      nodes,
      waiting: stage.waiting.filter(isOwn),
      members: own,
      earlier: new Map([...earlier].filter(([member]) => isOwn(member))),
    };
    const verdict = await keepServing(part, mayWait, options);
    if (verdict === undefined || Object.keys(verdict).length > 0) return verdict;
  }
  return {};
}

/** The part of a stage that one schedule targets. */
interface ServicePart extends Pick<StageDue, "schedule" | "nodes" | "waiting"> {
  readonly members: readonly Peer[];
  /** The answers of the members of earlier stages. */
  readonly earlier: ReadonlyMap<string, HealthAnswer>;
}

/** Decides whether a member outside the stage is serving. The result is as in `decide`. */
async function keepServing(
  { schedule, nodes, waiting, members, earlier }: ServicePart,
  mayWait: boolean,
  options: StageGuardOptions,
): Promise<StageVerdict | undefined> {
  if (members.length < 2 || earlier.values().some(isServing)) return {};

  const unasked = members.filter(({ name }) => !earlier.has(name));
  const answers = await askAll(unasked, schedule, options);
  // A member that does not answer may still be serving.
  const isOut = (name: string) => {
    const { isDrained = false, problem } = answers.get(name) ?? {};
    return isDrained || problem !== undefined;
  };
  const isHarmless = nodes.every((name) => isOut(name) || answers.get(name)?.failure === "down");
  if (isHarmless) return {};
  if (waiting.some(isOut)) return { first: [...nodes, ...waiting].filter(isOut) };
  const inStage = new Set(nodes);
  const others = [...answers].filter(([name]) => !inStage.has(name)).map(([, answer]) => answer);
  if (others.some(isServing)) return {};
  if (mayWait && others.some(({ isChanging }) => isChanging)) return undefined;
  const names = shortList(nodes);
  return {
    objection: `no member of the target is healthy by schedule ${schedule} outside of ${names}`,
  };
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
