/**
 * Waits for the results of members during a deployment or its rollback.
 * @module
 */
import { formatDuration } from "../../../../base/duration.ts";
import { UnreachableError } from "../../../../base/errors.ts";
import { printable } from "../../../../base/printable.ts";
import { isDetached } from "../../../../checks/repairs/traits.ts";
import { pause } from "../../../../runtime/on_abort.ts";
import { changeMs, guardMs, runMs } from "../../../../schedules/timing.ts";
import type { FleetStatus, MemberStatus } from "../../../../status/fleet_model.ts";
import { foldNames } from "../../../../status/name_list.ts";
import { isUp } from "../../../../status/read_model.ts";
import type { StageFailureRecord } from "../../../../status/records/schedule_records.ts";
import { type ScheduleVersion, stagedVersion } from "../../../../status/schedule_model.ts";
import type { Signer } from "../../../signed_submission.ts";
import type { CommandContext } from "../../context.ts";
import { apiOf } from "../../daemon_replies.ts";
import { writerOf } from "../../entries.ts";
import {
  countingFailures,
  judgeMember,
  pollMs,
  type WrittenVersion,
} from "../../schedules/stage_verdict.ts";
import { isSilenced } from "../steps.ts";
import { showProgress } from "../deploy_output.ts";
import { Overtaken, untilAnswered } from "../session.ts";

/** The pause before a daemon or a member is asked again. */
const RETRY_MS = 1_000;
/** After its drain period, a member has this long before the wait for it is explained. */
const EXPLAIN_AFTER_MS = 15_000;
/**
 * Outside a stage, a failure counts only if this many further runs have it too. The first run may overlap
 * with the end of a repair.
 */
const CONFIRMATIONS = 2;

/** A version, and the members that are to run it now. */
export interface AwaitedVersion extends Omit<WrittenVersion, "hash"> {
  /** The version of the schedule's replicated entry. */
  readonly version: ScheduleVersion;
  /** Whether `nodes` are the members of its stage. */
  readonly isStaged: boolean;
  readonly nodes: readonly string[];
  /**
   * The members that are being changed. If one goes down, the change may be the cause, so that is a
   * failure.
   */
  readonly changing: readonly string[];
  /** Whether to wait for all members after a failure. */
  readonly awaitsAll?: boolean;
}

/**
 * Resolves with the failures as soon as one counts, or with none when all members have passed. Silenced
 * members do not count. It gives up if no member is decided within `-timeout` plus the time that the
 * repairs may take. Rejects with `Overtaken`.
 */
export async function awaitMembers(
  context: CommandContext,
  awaited: AwaitedVersion,
): Promise<StageFailureRecord[]> {
  const { clock, timers, interrupted, settings } = context;
  const { name: schedule, definition: { checks, guard }, version, changing } = awaited;
  const patienceMs = settings.timeoutMs + Math.max(runMs(checks), changeMs(checks)) +
    guardMs(guard);
  const { hash } = awaited.isStaged ? stagedVersion(version) : version;
  const open = new Set(awaited.nodes);
  const failures: StageFailureRecord[] = [];
  const downSinceMs = new Map<string, number>();
  // A detached action may restart the daemon, or reboot the member.
  const mayReturn = (node: string, member: MemberStatus | undefined) => {
    if (!downSinceMs.has(node)) downSinceMs.set(node, clock.nowMs());
    const isRecent = clock.nowMs() - downSinceMs.get(node)! < settings.timeoutMs;
    return checks.some(isDetached) && (isRecent || !!member?.repairing.length);
  };
  using line = showProgress(context, () => `waiting for ${foldNames(open).join(", ")}`);
  // A drained member has `-healthy-timeout` to pass, so its failure is not final. Say why it takes long.
  const explainFromMs = clock.nowMs() + (guard?.drainMs ?? 0) + EXPLAIN_AFTER_MS;
  const explained = new Set<string>();
  const explainWait = async (written: WrittenVersion, member: MemberStatus) => {
    if (!guard || clock.nowMs() < explainFromMs || explained.has(member.name)) return;
    const [failure] = await judgeMember(context, written, member) ?? [];
    if (failure === undefined) return;
    explained.add(member.name);
    const text = `${member.name} stays drained for up to ${formatDuration(guard.timeoutMs)} ` +
      `(-healthy-timeout) while check ${failure.check} fails: ${failure.reason}`;
    line.above(() => context.printError(`${printable(text)}\n`));
  };
  for (let deadlineMs = clock.nowMs() + patienceMs;;) {
    const status = await readStatus(context, schedule, version);
    const { silences = [] } = status;
    const written: WrittenVersion = {
      ...awaited,
      hash,
      isKnownFailure: (node, check) =>
        isSilenced(silences, { node, schedule, check }) || !!awaited.isKnownFailure?.(node, check),
    };
    const byName = new Map(status.members.map((member) => [member.name, member]));
    for (const node of open) {
      const member = byName.get(node);
      let found: StageFailureRecord[] | undefined;
      if (isSilenced(silences, { node, schedule })) found = [];
      else if (member && isUp(member)) {
        const isDraining = member.drain?.isChanging && member.drain.schedule === schedule;
        if (isDraining) await explainWait(written, member);
        else found = await judgeMember(context, written, member);
      } else if (!changing.includes(node)) found = [];
      else if (!mayReturn(node, member)) {
        found = [{
          node,
          reason: `it went down during its change: ${member?.why ?? "it has left"}`,
        }];
      }
      if (found === undefined) continue;
      failures.push(...found);
      open.delete(node);
      deadlineMs = clock.nowMs() + patienceMs;
    }
    const schedules = status.schedules.filter(({ name }) => name === schedule);
    const counting = countingFailures(failures, written, { ...status, schedules }, open);
    if (open.size === 0 || counting.length > 0 && !awaited.awaitsAll) return counting;
    if (clock.nowMs() >= deadlineMs) {
      const reason = `no result within ${formatDuration(patienceMs)}`;
      return [...counting, ...Array.from(open, (node) => ({ node, reason }))];
    }
    await pause(pollMs(status), timers, interrupted);
  }
}

/**
 * Like `awaitMembers`. Outside a stage, a member does not mark a result as outdated by a repair, so a
 * failure there counts only if further runs confirm it.
 */
export async function awaitConfirmed(
  context: CommandContext,
  awaited: AwaitedVersion,
  signer: Signer | undefined,
): Promise<StageFailureRecord[]> {
  if (awaited.isStaged) return await awaitMembers(context, awaited);
  const all = { ...awaited, awaitsAll: true };
  let failures = await awaitMembers(context, all);
  for (let count = 0; count < CONFIRMATIONS; count++) {
    const nodes = [
      ...new Set(failures.flatMap(({ node, check }) => check === undefined ? [] : node)),
    ];
    if (nodes.length === 0) break;
    await pause(RETRY_MS, context.timers, context.interrupted);
    const later = await checkNow(context, { ...all, nodes }, signer);
    // Prefer the first report of a failure, because only that one quotes the output of the failed repair.
    failures = [
      ...failures.filter(({ node }) => !nodes.includes(node)),
      ...later.map((each) =>
        failures.find(({ node, check }) => node === each.node && check === each.check) ?? each
      ),
    ];
  }
  return failures;
}

/** Runs the checks of members now, without repairs. Resolves as `awaitMembers` does. */
export async function checkNow(
  context: CommandContext,
  awaited: AwaitedVersion,
  signer: Signer | undefined,
): Promise<StageFailureRecord[]> {
  const notBeforeMs = await requestRun(context, awaited, { repairs: false, signer });
  // Without actions, a failure does not wait for its repair.
  const checks = awaited.definition.checks.map(({ action: _, ...check }) => check);
  const definition = { ...awaited.definition, checks };
  return await awaitMembers(context, { ...awaited, definition, notBeforeMs });
}

/** Reads the status. Rejects with `Overtaken` unless a schedule still runs in this version. */
export async function readStatus(
  context: CommandContext,
  name: string,
  version: ScheduleVersion,
): Promise<FleetStatus> {
  const status = await untilAnswered(context, () => apiOf(context).status());
  const info = status.schedules.find((each) => each.name === name);
  if (info?.version.hash !== version.hash) {
    throw new Overtaken(name);
  }
  if (!info.paused) return status;
  throw new Overtaken(name, { isPaused: true });
}

/** Asks members to run the schedule now. Resolves with the `notBeforeMs` that excludes their earlier runs. */
export async function requestRun(
  context: CommandContext,
  { name, version, nodes }: Pick<AwaitedVersion, "name" | "version" | "nodes">,
  { repairs, signer }: { readonly repairs: boolean; readonly signer: Signer | undefined },
): Promise<Map<string, number>> {
  const { members } = await readStatus(context, name, version);
  // A member's summary is not updated by a later run with the same outcomes, so ask for its details.
  const detailed = await Promise.all(
    members.filter((member) => nodes.includes(member.name)).map((member) =>
      apiOf(context).withDetails(member, (error) => error instanceof UnreachableError)
    ),
  );
  await writerOf(context, signer).requestRun(name, {
    atMs: Math.floor(context.clock.wallMs()),
    target: { nodes },
    endsBackOff: repairs,
    skipsRepairs: !repairs,
  });
  return new Map(detailed.map((member) => {
    const last = member.runs.find(({ schedule }) => schedule === name);
    return [member.name, (last?.atMs ?? 0) + 1];
  }));
}
