/**
 * Judges the trace of a round. It imports nothing of the product.
 *
 * 1. After exit code 0, every service answers, and runs with the deployed files.
 * 2. A version that no member has passed reaches no further member.
 * 3. After an abort, each member has its old files, services and secret again. What stays is reported, and
 *    nothing else is. An abort needs no client, and does not override `apply`.
 * 4. A good change is deployed, and each member applies it in the order of the file.
 * 5. Every command ends, and after ten seconds it says what it waits for.
 * 6. A deploy does what its plan says, and nothing else (`plan_checker.ts`).
 * @module
 */
import { enforce, type Files, listFiles } from "./fleet.ts";
import { FLAWS, MEMBER_FAULTS, type ScheduleName, SCHEDULES } from "./story.ts";
import {
  type Command,
  describeState,
  type ServiceState,
  type Snapshot,
  type Trace,
} from "./trace.ts";
import { checkPlan } from "./plan_checker.ts";

/** Ten seconds, and the time of one poll. */
const SILENT_MS = 11_000;
/** The cluster may take this long to notice that a member is back. */
const RETURN_MS = 30_000;
const INTERRUPTED = 130;

/** A broken assertion. */
export interface Violation {
  readonly assertion: 1 | 2 | 3 | 4 | 5 | 6;
  /** What is wrong, in words that are the same for all stories. */
  readonly rule: string;
  readonly detail: string;
}

/** Judges a round. */
export function checkTrace(trace: Trace): Violation[] {
  return [
    ...trace.commands.flatMap((command) => [
      ...checkExit(trace, command),
      ...checkReport(trace, command),
      ...checkWaits(command),
    ]),
    ...checkStarts(trace),
    ...checkPlan(trace),
    ...trace.unattended ? checkUnattended(trace, trace.unattended) : [],
    ...trace.after ? checkEnd(trace, trace.after) : [],
  ];
}

/** Whether a command was killed or interrupted. */
export function isCutShort({ end }: Command): boolean {
  return end !== undefined && (end.code ?? INTERRUPTED) === INTERRUPTED;
}

/** Assertions 3 and 4, for the state in which a round ends. */
export function* checkEnd(trace: Trace, { services, secret }: Snapshot): Generator<Violation> {
  const applied = findApply(trace);
  if (applied) {
    const lost = services.find((it) =>
      it.schedule === "app" && it.files.conf !== applied.source.app.conf
    );
    if (lost) yield { assertion: 3, rule: "apply is overridden", detail: describeState(lost) };
    return;
  }
  for (const [schedule, states] of Map.groupBy(services, (it) => it.schedule)) {
    const ends = listEnds(trace, schedule);
    const isRight = ends.some((versions) => states.every((it) => hasFiles(trace, it, versions)));
    const detail = states.map(describeState).join("; ");
    const assertion = ends.some(({ length }) => length === 0) ? 3 : 4;
    if (!isRight) yield { assertion, rule: "ends with wrong files", detail };
    else if (!states.every((it) => works(trace, it))) {
      yield { assertion, rule: "ends broken", detail };
    }
  }
  if (secret !== services[0]!.files.key) {
    yield { assertion: 3, rule: "the secret is not that of the database", detail: `${secret}` };
  }
}

/** Assertions 1 and 4, for the exit code of a command. */
function* checkExit(trace: Trace, command: Command): Generator<Violation> {
  const { end, line, source, startMs } = command;
  if (!end || isCutShort(command) || findApply(trace)) return;
  const isDeploy = line.startsWith("deploy");
  const detail = `${line}: exit code ${end.code}`;
  if (end.code === 0 && isDeploy) {
    const cut = listStruck(trace, command, ["power cut", "new member"]);
    const wrong = end.services.filter(({ node }) => !cut.includes(node))
      .find((it) => !works(trace, it) || !includes(it.files, source[it.schedule]));
    if (wrong) yield { assertion: 1, rule: "succeeds wrongly", detail: describeState(wrong) };
  }
  if (end.code === 0 || end.code === 1 && isDeploy && source === trace.wanted && isBad(trace)) {
    return;
  }
  const isLeftOut = listStruck(trace, command, [...MEMBER_FAULTS, "new member"]).length > 0;
  // A member that fails during its change may have failed because of it.
  const isHit = trace.facts.some(({ kind, atMs, endMs }) =>
    MEMBER_FAULTS.includes(kind) && atMs > trace.commands[0]!.startMs && endMs + RETURN_MS > startMs
  );
  if (end.code === 3 && isLeftOut || end.code === 1 && (isHit || isHarmful(trace, command))) return;
  yield { assertion: 4, rule: "a good command fails", detail };
}

/**
 * Whether a good change would cause an outage now: it would drain the only web server that is up, or lock a
 * member that cannot be changed out of its database.
 */
function isHarmful(trace: Trace, command: Command): boolean {
  const { story: { drains, size }, old, wanted } = trace;
  const failed = command.output.map(({ text }) => text).filter((it) => it.startsWith("failed on"));
  const isLast = drains && listStruck(trace, command, MEMBER_FAULTS).length >= size - 1;
  const frozen = old.db.key === wanted.db.key
    ? []
    : listStruck(trace, command, ["silence", "full disk"]);
  return failed.length > 0 &&
    failed.every((text) =>
      isLast && text.includes("is queued") ||
      frozen.some((node) => text.startsWith(`failed on ${node}:`) && text.includes("answers"))
    );
}

/** From assertion 3: only a migration cannot be rolled back, and only a member with a fault does not recover. */
function* checkReport(trace: Trace, command: Command): Generator<Violation> {
  if (findApply(trace)) return;
  const lines = command.output.map(({ text }) => text);
  const struck = listStruck(trace, command, MEMBER_FAULTS);
  const migrated = trace.facts.filter(({ schedule }) => schedule === "schema");
  for (const detail of lines) {
    const [, what, nodes] = /^not (recovered|rolled back) on (.*?):/.exec(detail) ?? [];
    const isTrue = what === "recovered"
      ? nodes!.split(", ").every((node) => struck.includes(node))
      : what === undefined || migrated.length > 0 && detail.includes("check migrated");
    if (!isTrue) yield { assertion: 3, rule: `says wrongly: not ${what}`, detail };
  }
  const detail = "schedule schema rolled back";
  // While a command waits for a colleague's deploy, the migrations are the colleague's.
  const waited = lines.findLastIndex((text) => text.startsWith("waiting for the deploy"));
  const beganMs = command.output[waited + 1]?.atMs;
  const isOwn = migrated.some(({ atMs, node }) =>
    beganMs < atMs && atMs < command.end?.atMs && !struck.includes(node)
  );
  if (isOwn && lines.includes(detail)) yield { assertion: 3, rule: "hides a migration", detail };
}

/** Assertion 5. */
function* checkWaits({ line, startMs, output, end }: Command): Generator<Violation> {
  if (!end) return yield { assertion: 5, rule: "does not end", detail: line };
  if (line.startsWith("apply")) return;
  const moments = [...Map.groupBy([{ atMs: startMs, text: line }, ...output], (it) => it.atMs)];
  for (const [index, [atMs, lines]] of moments.entries()) {
    const silentMs = (moments[index + 1]?.[0] ?? end.atMs) - atMs;
    if (silentMs <= SILENT_MS || lines.some(({ text }) => /waiting|watching|first/.test(text))) {
      continue;
    }
    const detail = `${Math.round(silentMs / 1_000)} s after: ${lines.at(-1)!.text}`;
    yield { assertion: 5, rule: "waits in silence", detail };
  }
}

/** Assertion 2, and the order of assertion 4. */
function* checkStarts(trace: Trace): Generator<Violation> {
  const { round: { flaw, edits }, facts, commands } = trace;
  for (const { node } of facts.filter(({ isEarly }) => isEarly)) {
    yield { assertion: 4, rule: "a release starts before its migration", detail: node };
  }
  // If the proxy is expected to fail until a later turn, the canary of the application has passed.
  const isHidden = flaw === "port alone" && (edits.includes("port") || edits.includes("password"));
  if (!isBad(trace) || isHidden) return;
  const starts = facts.filter((it) => it.schedule === FLAWS[flaw!] && hasFlaw(it.files));
  const reached = new Set(starts.map(({ node }) => node));
  // Each `deploy` may choose a canary of its own.
  const tries = commands.filter((it) => it.source === trace.wanted && it.line.startsWith("deploy"));
  if (reached.size <= tries.length + Number(flaw === "second member")) return;
  yield { assertion: 2, rule: "a bad version spreads", detail: [...reached].join() };
}

/** From assertion 3: without a client, the members end each failure by themselves. */
function* checkUnattended(trace: Trace, { services }: Snapshot): Generator<Violation> {
  const struck = trace.facts.filter(({ kind }) => MEMBER_FAULTS.includes(kind)).map((it) =>
    it.node
  );
  const wrong = services.find((it) => !struck.includes(it.node) && !works(trace, it));
  if (!wrong || findApply(trace)) return;
  yield { assertion: 3, rule: "stays broken without a client", detail: describeState(wrong) };
}

/** The ways in which a schedule may end, each as the versions that have left their files. */
function listEnds(trace: Trace, schedule: ScheduleName): Files[][] {
  const { round: { flaw }, commands, old, wanted } = trace;
  const last = commands.toSorted((a, b) => a.end!.atMs - b.end!.atMs).at(-1)!;
  const isFrom = (first: string) => SCHEDULES.indexOf(schedule) >= SCHEDULES.indexOf(first);
  if (isBad(trace) && isFrom(FLAWS[flaw!])) return [[]];
  const [, withdrawn] = /^schedule rollback (\w+)/.exec(last.line) ?? [];
  if (withdrawn && isFrom(withdrawn)) return [[]];
  if (withdrawn || last.end!.code === 1) return [[], [wanted[schedule]]];
  if (last.source === wanted) return [[wanted[schedule]]];
  // If the schedule was deployed already, the old files are an ordinary change.
  const isDeployed = commands.some(({ source, output }) =>
    source === wanted && output.some(({ text }) => text.startsWith(`schedule ${schedule} deployed`))
  );
  return isDeployed ? [[], [wanted[schedule], old[schedule]]] : [[]];
}

function hasFiles(
  trace: Trace,
  { node, schedule, files }: ServiceState,
  versions: Files[],
): boolean {
  const before = trace.before.services.find((it) => it.node === node && it.schedule === schedule);
  // A member that was away may have missed the version in between.
  if (!before || versions.length > 1) {
    return includes(files, versions.at(-1) ?? trace.old[schedule]);
  }
  return listFiles(files) === listFiles(enforce(versions[0] ?? {}, before.files));
}

function works({ round }: Trace, { schedule, files, loaded, answers }: ServiceState): boolean {
  const isIgnored = round.ignores === true && schedule === "proxy";
  return listFiles(files) === listFiles(loaded) && !files.conf?.endsWith("-late") &&
    (answers || isIgnored);
}

function includes(files: Files, managed: Files): boolean {
  return listFiles(enforce(managed, files)) === listFiles(files);
}

function hasFlaw(files: Files): boolean {
  return Object.values(files).some((text) => /-\d+-(?!fine)/.test(text));
}

function isBad({ round }: Trace): boolean {
  return round.flaw !== undefined && !round.ignores;
}

function findApply({ commands }: Trace): Command | undefined {
  return commands.find(({ line, end }) => line.startsWith("apply") && end?.code !== 2);
}

/** The members that had one of these disturbances during a command. */
function listStruck(
  { facts }: Trace,
  { startMs, end }: Command,
  kinds: readonly string[],
): string[] {
  return facts.filter(({ kind, atMs, endMs }) =>
    kinds.includes(kind) && atMs <= (end?.atMs ?? Infinity) && endMs + RETURN_MS > startMs
  ).map(({ node }) => node);
}
