/**
 * Judges the state in which a round ends: the hosts have what the commands have reported, and they work.
 * @module
 */
import type { Violation } from "./checker.ts";
import { enforce, type Files, includes, listFiles, NEW_NAME, type Source } from "./fleet.ts";
import {
  failsWithOldRelease,
  findApply,
  findService,
  isBad,
  isBeyond,
  listFailing,
} from "./queries.ts";
import { FLAWS, type ScheduleName, SCHEDULES, TRANSITIONS } from "./story.ts";
import { describeState, type ServiceState, type Snapshot, type Trace } from "./trace.ts";

/** Judges a state after the last command. */
export function* checkEnd(trace: Trace, snapshot: Snapshot): Generator<Violation> {
  const { round, commands } = trace;
  const guarantee = commands.at(-1)!.end!.code === 0 ? 1 : 3;
  const judged = snapshot.services.filter((it) => !mayDiffer(trace, snapshot, it));
  for (const [schedule, states] of Map.groupBy(judged, (it) => it.schedule)) {
    const ends = listEnds(trace, schedule);
    const hasFailed = trace.cancelled && ends.includes(trace.old) && !isRolledBackOnRequest(trace);
    if (hasFailed && states.every((it) => hasOwnVersion(trace, it))) continue;
    if (ends.some((source) => states.every((it) => hasFiles(trace, it, source[schedule])))) {
      continue;
    }
    yield {
      guarantee,
      rule: "ends with wrong files",
      detail: states.map(describeState).join("; "),
    };
  }
  const isSplit = findApply(trace) && round.edits.some((edit) => TRANSITIONS.includes(edit));
  for (const state of listFailing(trace, snapshot).filter((it) => !keepsNewFile(it))) {
    yield {
      guarantee,
      rule: "ends broken",
      detail: describeState(state),
      allowance: isSplit && "mixed by apply",
    };
  }
  yield* checkBystanders(trace, snapshot);
}

/** Whether a member may have another version than its schedule. The rules of guarantee 3 judge such a member. */
export function mayDiffer(trace: Trace, { serving }: Snapshot, state: ServiceState): boolean {
  const { node, schedule, files } = state;
  // A member that was down loses nothing by a version that only starts.
  const wasDown = trace.round.outage?.kind === "crash" && trace.round.outage.nodes.includes(node);
  const keepsFix = failsWithOldRelease(trace, node) && (serving.includes(node) || wasDown) &&
    includes(files, trace.wanted[schedule]);
  return keepsFix || keepsNewFile(state) || trace.round.outage?.stuck !== undefined;
}

/**
 * A failed deploy after a cancelled one has no exact end. A member has the old version, the one that it had at the
 * start, or one for which it has had a turn. Other rules demand that it serves, and that the output is true.
 */
function hasOwnVersion(trace: Trace, state: ServiceState): boolean {
  const { node, schedule } = state;
  const hasHadTurn = trace.commands.some(({ turns = {} }) => `${schedule} ${node}` in turns);
  return isAsCancelled(trace, state) || hasFiles(trace, state, trace.old[schedule]) ||
    (hasHadTurn && includes(state.files, trace.wanted[schedule]));
}

function isAsCancelled({ applied }: Trace, { node, schedule, files }: ServiceState): boolean {
  return listFiles(files) === listFiles(findService(applied!, node, schedule)?.files);
}

function isRolledBackOnRequest({ commands, old }: Trace): boolean {
  return commands.some(({ source, end }) => source === old && end!.code !== 2);
}

/** Allowance "new file": a rollback may leave a new file that belongs to no service. */
function keepsNewFile({ files, loaded }: ServiceState): boolean {
  return "extra" in { ...files, ...loaded };
}

/** A rollback leaves alone what others have written, and a secret goes with its schedules. */
function* checkBystanders(trace: Trace, { services, secret }: Snapshot): Generator<Violation> {
  for (const { node, shared, token, files } of services.filter((it) => "port" in it.files)) {
    const lines = node === trace.round.outage?.stuck ? ["by hand"] : ["by hand", files.conf];
    if (shared && !lines.every((line) => shared.includes(line))) {
      yield {
        guarantee: 3,
        rule: "a shared file loses a line",
        detail: `${node}: ${JSON.stringify(shared)}`,
      };
    }
    if (token !== (trace.token ?? token)) {
      yield { guarantee: 3, rule: "secret set is overridden", detail: `${node}: ${token}` };
    }
  }
  // Allowance "staged secret": a new value becomes current only with a commit, which a cancelled deploy
  // has not reached.
  const isStaged = trace.cancelled && trace.commands.at(-1)!.record?.stopped &&
    isAsCancelled(trace, services[0]!);
  const expected = isStaged ? trace.applied!.secret : services[0]!.files.key;
  if (trace.before.secret !== undefined && secret !== expected) {
    yield { guarantee: 3, rule: "the secret is not that of the database", detail: `${secret}` };
  }
}

/** The versions with which a schedule may end. There is only one, unless a command has left no result. */
function listEnds(trace: Trace, schedule: ScheduleName): Source[] {
  const { round: { flaw }, commands, old, wanted } = trace;
  const applied = findApply(trace)?.source;
  // The release of `apply` stays, with whichever password.
  if (applied) {
    return schedule === "app" ? [{ app: { conf: applied.app.conf } }] : [applied, wanted];
  }
  const isFrom = (first: string) => SCHEDULES.indexOf(schedule) >= SCHEDULES.indexOf(first);
  if (isBad(trace) && isFrom(FLAWS[flaw!])) return [old];
  let ends = [old];
  for (const command of commands.toSorted((a, b) => a.end!.atMs - b.end!.atMs)) {
    const { line, source, record, end } = command;
    // A refused deploy has sent nothing. `checkGoodCommand` judges the refusal.
    if (end!.code === 2 && line.startsWith("deploy")) continue;
    const [, withdrawn] = /^schedule rollback (\w+)/.exec(line) ?? [];
    const names = schedule === "keys" ? [NEW_NAME, schedule] : [schedule];
    const { result } = record?.schedules?.find((it) => names.includes(it.schedule)) ?? {};
    if (withdrawn) ends = isFrom(withdrawn) ? [old] : ends;
    else if (isBeyond(command, schedule)) ends = [...ends, source];
    else if (end!.code === 0 || end!.code === 2 || result === "deployed") ends = [source];
    else if (result !== "rolled_back" && result !== "skipped") ends = [...ends, source];
  }
  return ends;
}

function hasFiles(trace: Trace, { node, schedule, files }: ServiceState, version: Files): boolean {
  const before = findService(trace.before, node, schedule)?.files;
  if (!before || findApply(trace)) return includes(files, version);
  if (listFiles(files) === listFiles(enforce(version, before))) return true;
  // After a version was deployed, the old files are an ordinary change, which leaves what they do not manage.
  const last = trace.commands.at(-1)!;
  const isRestored = !last.line.startsWith("rollback") || files.local === before.local;
  const wasDeployed = trace.commands.some((it) =>
    it.source !== last.source && (it.hasSentCommit || isBad(trace))
  );
  return wasDeployed && isRestored && includes(files, version);
}
