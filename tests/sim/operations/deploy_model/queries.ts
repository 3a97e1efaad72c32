/**
 * The questions about a trace that several rules ask.
 * @module
 */
import type { Allowance } from "./allowances.ts";
import { hasEffect, includes, listFiles } from "./fleet.ts";
import { FLAWS, MEMBER_FAULTS } from "./story.ts";
import type { Command, ServiceState, Snapshot, Start, Strike, Trace } from "./trace.ts";

/** The cluster may take this long to notice that a member is back. */
const RETURN_MS = 30_000;
/** The time that a deployment needs to notice a member that has arrived, and to give it a stage. */
const ARRIVAL_MS = 45_000;
const INTERRUPTED = 130;

/** Whether a command was killed or interrupted. */
export function isCutShort({ end }: Command): boolean {
  return end !== undefined && (end.code ?? INTERRUPTED) === INTERRUPTED;
}

/** The commands that have come to their own end, except for `apply`. */
export function listFinished({ commands }: Trace): Command[] {
  return commands.filter((it) => !isCutShort(it) && !it.line.startsWith("apply"));
}

/** Whether a command repeats one that has ended. */
export function isRepeated({ commands }: Trace, { source, startMs }: Command): boolean {
  return commands.some((it) => it.source === source && it.end?.atMs <= startMs);
}

/** Whether the change of the round must not be deployed. */
export function isBad({ round }: Trace): boolean {
  return round.flaw !== undefined && !round.ignores;
}

/**
 * Whether the members must keep the versions of the cancelled deploys. Allowance "no state to return to": they need
 * not if those fail, if they have left a new password with only some members, if that password is replaced, or
 * if a member has had a fault, which a version may have caused.
 */
export function mustKeepCancelled(trace: Trace): boolean {
  const { cancelled, applied, round, facts, story, old, wanted } = trace;
  if (cancelled === undefined || round.followsCancelled!.some(({ flaw }) => flaw)) return false;
  const keys = new Set(applied!.services.flatMap(({ files }) => files.key ?? []));
  const isReplaced = !keys.has(old.db.key) && !keys.has(wanted.db.key);
  return applied!.serving.length === story.size && keys.size === 1 && !isReplaced &&
    !facts.some(({ kind }) => MEMBER_FAULTS.includes(kind));
}

/** Why a bad version may reach a further member. */
export function findSpreadAllowance(
  { round, story, old, wanted }: Trace,
  start: Start | undefined,
): Allowance | undefined {
  if (round.flaw === "loopback" && story.balancer === "random") return "random backend";
  const isLockedOut = old.db.key !== wanted.db.key &&
    start?.servingBefore.includes(start.node) === false;
  return isLockedOut && story.installer === "script" ? "no own service" : undefined;
}

/** Whether a command leaves a schedule to the deploy before it: `rollback app` names none of the earlier ones. */
export function isBeyond({ line }: Command, schedule: string): boolean {
  return line === "rollback app" && ["db", "schema"].includes(schedule);
}

/** A colleague's `apply`. */
export function findApply({ commands }: Trace): Command | undefined {
  return commands.find(({ line }) => line.startsWith("apply"));
}

/** The schedules that an `apply` has written. */
export function listApplied(trace: Trace): string[] {
  const schedules = findApply(trace)?.record?.schedules ?? [];
  return schedules.filter(({ change }) => change !== "unchanged").map(({ schedule }) => schedule);
}

/** The starts with other files than before. */
export function listChanges({ facts }: Trace): Start[] {
  return facts.filter(({ isChange }) => isChange);
}

/** The starts by which a member gets the wanted version of a schedule, or of any. */
export function listUpdates(trace: Trace, name?: string): Start[] {
  return listChanges(trace).filter(({ schedule, files, previous }) => {
    const wanted = trace.wanted[schedule];
    return schedule === (name ?? schedule) && includes(files, wanted) &&
      !includes(previous, wanted);
  });
}

/** The starts by which a member loses the wanted version. */
export function listRollbackStarts(trace: Trace): Start[] {
  return listChanges(trace).filter(({ schedule, files, previous }) =>
    includes(previous, trace.wanted[schedule]) && !includes(files, trace.wanted[schedule])
  );
}

/** Whether a cancelled deploy has failed only after it had deployed a schedule, which therefore stays. */
export function isKeptFromCancelled({ records = [] }: Trace, schedule: string): boolean {
  return records.some(({ user, outcome, schedules }) =>
    user === "eve" && outcome === "aborted" &&
    schedules.some((it) => it.schedule === schedule && it.state === "deployed")
  );
}

/** Whether a start takes its own member out of service. */
export function isHarmful({ node, servingBefore, servingAfter }: Start): boolean {
  return servingBefore.includes(node) && !servingAfter.includes(node);
}

/** The disturbances of these kinds during a command. */
export function listStrikes(
  { facts }: Trace,
  { startMs, end }: Command,
  kinds: readonly string[],
): Strike[] {
  return facts.filter(({ kind, atMs, endMs }) =>
    kinds.includes(kind) && atMs <= end!.atMs && endMs + RETURN_MS > startMs
  );
}

/** The members that had one of these disturbances during a command. */
export function listStruck(trace: Trace, command: Command, kinds: readonly string[]): string[] {
  return listStrikes(trace, command, kinds).map(({ node }) => node);
}

/** Whether a disturbance has ended so long before the end of a command that its member must have a stage. */
export function endsInTime({ endMs }: Strike, { end }: Command): boolean {
  return endMs + ARRIVAL_MS < end!.atMs;
}

/** The members that have joined, or have entered the target again, in the last moments of a command. */
export function listLatecomers(trace: Trace, command: Command): string[] {
  return listStrikes(trace, command, ["new member", "other role"])
    .filter((it) => it.endMs <= command.end!.atMs && !endsInTime(it, command))
    .map(({ node }) => node);
}

/** Whether a member had any disturbance in the round. */
export function isDisturbed({ facts }: Trace, node: string): boolean {
  return facts.some((it) => it.type === "disturbance" && it.node === node);
}

/** The web servers that did not serve before the round. */
export function listBroken({ before: { services, serving } }: Trace): string[] {
  return services.filter((it) => it.schedule === "app" && !serving.includes(it.node)).map((
    { node },
  ) => node);
}

/** Whether the round brings another application to a fleet with broken members. */
export function isFix(trace: Trace): boolean {
  return listBroken(trace).length > 0 && listFiles(trace.old.app) !== listFiles(trace.wanted.app);
}

/** The state of one service. */
export function findService(
  { services }: Snapshot,
  node: string,
  schedule: string,
): ServiceState | undefined {
  return services.find((it) => it.node === node && it.schedule === schedule);
}

/** Whether a migration of this round has renamed a column on a member. */
export function isRenamed({ facts }: Trace, node: string): boolean {
  return facts.some((it) =>
    it.node === node && it.schedule === "schema" && hasEffect(it.files, "renames")
  );
}

/** Whether the application from before the round cannot serve on a member. */
export function failsWithOldRelease(trace: Trace, node: string): boolean {
  return listBroken(trace).includes(node) || isRenamed(trace, node);
}

/** The services that fail, although their member has a release that can work there. */
export function listFailing(trace: Trace, snapshot: Snapshot): ServiceState[] {
  const { round, old } = trace;
  return snapshot.services.filter(({ node, schedule, files, loaded, answers }) => {
    const app = findService(snapshot, node, "app");
    const applied = round.followsApply && findService(trace.applied!, node, "app")?.files;
    const isUnfixed = app && [old.app, applied || old.app].some((it) => includes(app.files, it));
    if (
      node === round.outage?.stuck ||
      ((isUnfixed || isBad(trace)) && listBroken(trace).includes(node))
    ) return false;
    if (listFiles(files) !== listFiles(loaded) || hasEffect(files, "late")) return true;
    if (round.ignores && (schedule === "proxy" || round.flaw === "no answer")) return false;
    const mustServe = schedule === "proxy" && !(isUnfixed && isRenamed(trace, node));
    return mustServe ? !snapshot.serving.includes(node) : !answers;
  });
}

/** The first start of the bad version on each member that it has harmed. */
export function listVictims(trace: Trace): Start[] {
  if (!isBad(trace)) return [];
  const { round: { flaw }, facts } = trace;
  const starts = listUpdates(trace, FLAWS[flaw!]).filter(({ node, servingBefore, atMs }) => {
    if (listBroken(trace).includes(node)) return false;
    // This flaw passes the checks of its schedule, and cannot harm a member that a new password has locked out.
    if (flaw === "port alone" && !servingBefore.includes(node)) return false;
    // A canary that a maintenance or a tag takes away before it is seen to fail has shown nothing.
    const away = facts.find((it) =>
      ["silence", "other role"].includes(it.kind) && it.node === node && it.endMs > atMs
    );
    // Nor does a failure that a new password had caused before.
    if (away && !servingBefore.includes(node)) return false;
    // Outside the target, it runs no checks. Its successor does not wait for its return.
    const seenUntilMs = away?.kind === "other role" ? away.atMs : Infinity;
    return !away ||
      facts.some((it) =>
        it.type === "failure" && it.node === node && it.atMs > atMs && it.atMs < seenUntilMs
      );
  });
  const firsts = Array.from(Map.groupBy(starts, ({ node }) => node).values(), ([first]) => first!);
  return flaw!.startsWith("second ") ? firsts.slice(1) : firsts;
}
