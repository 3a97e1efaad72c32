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
 * 7. A bad release is withdrawn soon, and a new warning is named before the next stage.
 * @module
 */
import { enforce, type Files, hasEffect, listFiles } from "./fleet.ts";
import { FLAWS, MEMBER_FAULTS, type ScheduleName, SCHEDULES } from "./story.ts";
import {
  type Command,
  describeState,
  type ServiceState,
  type Snapshot,
  type Trace,
} from "./trace.ts";
import { checkPlan } from "./plan_checker.ts";
import type { Allowance } from "./allowances.ts";

/** Ten seconds, and the time of one poll. */
const SILENT_MS = 11_000;
/** The cluster may take this long to notice that a member is back. */
const RETURN_MS = 30_000;
const INTERRUPTED = 130;
/** The longest silence after a line that says what the command waits for: two minutes for a member, and a poll. */
const EXPLAINED_MS = 140_000;
/** The longest silence behind another change: `-healthy-timeout`, and the timeouts of one run. */
const QUEUED_MS = 5 * 60_000 + EXPLAINED_MS;
/** The longest wait for a member that a job has taken out of service, by the manual. */
const UPKEEP_MS = 15 * 60_000;
/** From the start of a bad release to the line that reports it: its crash, an inspection and the confirmation. */
const DETECTION_MS = 45_000;

/** A broken assertion. */
export interface Violation {
  readonly assertion: 1 | 2 | 3 | 4 | 5 | 6 | 7;
  /** What is wrong, in words that are the same for all stories. */
  readonly rule: string;
  readonly detail: string;
  /** Present if it is accepted. */
  readonly allowance?: Allowance | false | undefined;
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
    ...checkNotice(trace),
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
  for (const state of services.filter(({ schedule }) => schedule !== "db")) {
    const { node, shared, token, files } = state;
    if (shared && !["by hand", files.conf].every((line) => shared.includes(line))) {
      yield { assertion: 3, rule: "a shared file loses a line", detail: `${node}: ${shared}` };
    }
    if (token !== (trace.token ?? token)) {
      yield { assertion: 3, rule: "secret set is overridden", detail: `${node}: ${token}` };
    }
  }
  for (const [schedule, states] of Map.groupBy(services, (it) => it.schedule)) {
    if (applied) {
      yield* checkApplied(trace, applied, states);
      continue;
    }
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

/** From assertion 3: the release of `apply` stays, and the members of any other schedule agree on one version. */
function* checkApplied(
  trace: Trace,
  { source }: Command,
  states: ServiceState[],
): Generator<Violation> {
  const { schedule } = states[0]!;
  const detail = states.map(describeState).join("; ");
  const versions = schedule === "app"
    ? [{ conf: source.app.conf }]
    : [source[schedule], trace.wanted[schedule]];
  if (!versions.some((version) => states.every(({ files }) => includes(files, version)))) {
    yield { assertion: 3, rule: "apply is overridden", detail };
  } else if (!states.every((it) => works(trace, it))) {
    const isSplit = trace.round.edits.some((edit) => edit === "port" || edit === "password");
    yield { assertion: 3, rule: "ends broken", detail, allowance: isSplit && "mixed by apply" };
  }
}

/** Assertions 1 and 4, for the exit code of a command. */
function* checkExit(trace: Trace, command: Command): Generator<Violation> {
  const { end, line, source } = command;
  if (!end || isCutShort(command) || line.startsWith("apply")) return;
  // The end of the round shows whether there was really nothing to roll back.
  const hasNoWork = end.code === 2 && command.output.at(-1)!.text.includes("give -to");
  if (hasNoWork && line.startsWith("rollback")) return;
  const isDeploy = /^(?:deploy|rollback)/.test(line);
  if (end.code === 0 && isDeploy) {
    const away = listStruck(trace, command, ["power cut", "new member", "patch job"]);
    for (const it of end.services) {
      if (works(trace, it) && includes(it.files, source[it.schedule])) continue;
      const subjects = it.schedule === "proxy" ? ["app", "proxy"] : [it.schedule];
      const allowance = away.includes(it.node) && "down at the end" ||
        subjects.some((name) => listApplied(trace).includes(name)) && "overtaken by apply";
      yield { assertion: 1, rule: "succeeds wrongly", detail: describeState(it), allowance };
    }
  }
  if (end.code === 0 || end.code === 1 && isDeploy && source === trace.wanted && isBad(trace)) {
    return;
  }
  // After a renamed column, the old release is a bad change.
  const isOutdated = trace.facts.some(({ files }) =>
    hasEffect(files, "renames") && files.version > source.app.needs
  );
  const isRenamed = isOutdated &&
    command.output.some(({ text }) => /^(?:failed|not recovered) on .*site\/page/.test(text));
  const isLeftOut = listStruck(trace, command, [...MEMBER_FAULTS, "new member"]).length > 0;
  const allowance = end.code === 3
    ? isLeftOut && "left out"
    : isRenamed && "renamed column" || excuseFailure(trace, command);
  yield {
    assertion: 4,
    rule: "a good command fails",
    detail: `${line}: exit code ${end.code}`,
    allowance,
  };
}

/** Why a good command may fail. Each of the failures that it prints needs a reason. */
function excuseFailure(trace: Trace, command: Command): Allowance | undefined {
  const { old, wanted } = trace;
  const isLast = cannotDrain(trace, command);
  const frozen = old.db.key === wanted.db.key
    ? []
    : listStruck(trace, command, ["silence", "full disk"]);
  const excuses = command.output.flatMap(({ text }): (Allowance | undefined)[] => {
    // This line quotes the failure of an earlier command.
    if (text.startsWith("ending the unfinished deployment")) return [];
    const [, overtaken] = /(\w+)"? (?:was changed meanwhile|still differs)/.exec(text) ?? [];
    if (listApplied(trace).includes(overtaken)) return ["overtaken by apply"];
    const lacking = /^ *(.*?): lacks version \d+: no space/.exec(text)?.[1]?.split(", ");
    if (lacking?.every((node) => isHit(trace, node))) return ["struck during its change"];
    const nodes = /(?:failed|differs|not recovered) on (.*?):/.exec(text)?.[1]?.split(", ");
    if (nodes === undefined || text.startsWith("not recovered") && command.source === wanted) {
      return [];
    }
    if (nodes.every((node) => isHit(trace, node))) return ["struck during its change"];
    // A canary that was cut off keeps its lease, so the last server does not even ask to be drained.
    if (
      isLast &&
      /not drained within 2m: it is the last server|other members are repairing/.test(text)
    ) {
      return ["last server"];
    }
    const isLockedOut = nodes.every((node) => frozen.includes(node)) && text.includes("answers");
    return [isLockedOut ? "locked out" : undefined];
  });
  return excuses.includes(undefined) ? undefined : excuses[0];
}

/** Whether a member had a fault after its stage began. A maintenance is no fault. */
function isHit({ commands, facts }: Trace, node: string): boolean {
  const stage = commands.flatMap(({ output }) => output)
    .find(({ text }) => /^(?:canary|stage \d+) of/.test(text) && text.includes(node));
  return stage !== undefined &&
    facts.some((fact) =>
      fact.node === node && MEMBER_FAULTS.includes(fact.kind) && fact.kind !== "silence" &&
      fact.endMs > stage.atMs
    );
}

/** Assertion 7, for a round without disturbances. */
function* checkNotice(
  { round, facts, old, wanted, commands: [first] }: Trace,
): Generator<Violation> {
  if (round.disturbances?.length || round.ignores) return;
  const find = (pattern: RegExp) => first!.output.findIndex(({ text }) => pattern.test(text));
  const start = facts.find(({ files }) => files && hasFlaw(files));
  const isSeen = ["late crash", "no answer", "bad proxy"].includes(round.flaw);
  const lastedMs = first!.output[find(/^failed on/)]?.atMs - start?.atMs;
  if (isSeen && lastedMs > DETECTION_MS) {
    yield { assertion: 7, rule: "a bad release stays too long", detail: `${lastedMs} ms` };
  }
  const warns = hasEffect(wanted.app, "warns") && !hasEffect(old.app, "warns");
  const named = find(/warning.*app\/quiet/);
  const next = find(/^stage 2 of app/);
  if (warns && next >= 0 && (named < 0 || named > next)) {
    yield { assertion: 7, rule: "a new warning is not named", detail: wanted.app.conf! };
  }
}

/** From assertion 3: only a migration cannot be rolled back, and only a member with a fault does not recover. */
function* checkReport(trace: Trace, command: Command): Generator<Violation> {
  const lines = command.output.map(({ text }) => text);
  const struck = listStruck(trace, command, MEMBER_FAULTS);
  const migrated = trace.facts.filter(({ schedule }) => schedule === "schema");
  const leftovers = listLeftovers(trace, command);
  for (const detail of command.end?.code === 0 ? leftovers : []) {
    if (!/(?:\.site|purge):$/.test(detail)) {
      yield { assertion: 3, rule: "a rollback leaves a replaced file", detail };
    }
    if (lines.some((text) => text.startsWith("not rolled back") && text.includes(detail))) continue;
    yield { assertion: 3, rule: "a rollback hides what stays", detail };
  }
  for (const detail of lines) {
    const [, what, nodes] = /^not (recovered|rolled back) on (.*?):/.exec(detail) ?? [];
    const lasting = what === "recovered" ? /check (?:site\/)?page/ : /check migrated/;
    const isRenamed = trace.round.edits.includes("rename");
    const isTrue = migrated.length > 0 && lasting.test(detail) &&
      (what !== "recovered" || isRenamed);
    if (what === undefined || isTrue || leftovers.some((it) => detail.includes(it))) continue;
    const isHeldUp = (node: string) =>
      struck.includes(node) ||
      cannotDrain(trace, command) && /is queued|is the last server/.test(detail) &&
        startsLater(trace, command, node);
    const allowance = what === "recovered" &&
      (nodes!.split(", ").every(isHeldUp) && "not recovered" ||
        findApply(trace) && detail.includes("answers") && "mixed by apply");
    yield { assertion: 3, rule: `says wrongly: not ${what}`, detail, allowance };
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

/** Whether faults have left at most one web server, which must then not be drained. */
function cannotDrain(trace: Trace, command: Command): boolean {
  const { drains, size } = trace.story;
  return Boolean(drains) && listStruck(trace, command, MEMBER_FAULTS).length >= size - 1;
}

/** Whether a member starts a service after a command has ended. */
function startsLater({ facts }: Trace, { end }: Command, node: string): boolean {
  return facts.some((it) => it.node === node && it.schedule !== undefined && it.atMs > end?.atMs);
}

/** `gcheck rollback` removes no file, and restores none that was purged. The checks of such files, as it names them. */
function listLeftovers({ before }: Trace, { line, end }: Command): string[] {
  if (!line.startsWith("rollback") || end === undefined) return [];
  return before.services.flatMap(({ files: old }, index) => {
    const { files } = end.services[index]!;
    const names = Object.keys({ ...old, ...files }).filter((name) => !name.startsWith("."));
    return names.filter((name) => old[name] !== files[name])
      .map((name) => `check file ${name in files ? name : "purge"}:`);
  });
}

/** Assertion 5. */
function* checkWaits({ line, startMs, output, end }: Command): Generator<Violation> {
  if (!end) return yield { assertion: 5, rule: "does not end", detail: line };
  if (line.startsWith("apply")) return;
  const moments = [...Map.groupBy([{ atMs: startMs, text: line }, ...output], (it) => it.atMs)];
  for (const [index, [atMs, lines]] of moments.entries()) {
    const silentMs = (moments[index + 1]?.[0] ?? end.atMs) - atMs;
    const says = (pattern: RegExp) => lines.some(({ text }) => pattern.test(text));
    if (silentMs <= (says(/waiting|watching|first|Continue\?/) ? EXPLAINED_MS : SILENT_MS)) {
      continue;
    }
    const isQueued = says(/is queued|stays drained|first|waiting for the deploy/);
    const isBounded = silentMs <= QUEUED_MS && !says(/last server/);
    const awaitsJob = output.some((it) =>
      it.text.includes("a job, patch or reboot") && it.atMs <= atMs &&
      atMs + silentMs <= it.atMs + UPKEEP_MS
    );
    const isLostInJob = awaitsJob && moments[index + 1]?.[1][0]?.text.endsWith("it is down");
    const allowance = isQueued && isBounded && "queued repair" || isLostInJob && "lost in a job";
    const detail = `${Math.round(silentMs / 1_000)} s after: ${lines.at(-1)!.text}`;
    yield { assertion: 5, rule: "waits in silence", detail, allowance };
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
  if (!isBad(trace)) return;
  const starts = facts.filter((it) => it.schedule === FLAWS[flaw!] && hasFlaw(it.files));
  const reached = new Set(starts.map(({ node }) => node));
  // Each `deploy` may choose a canary of its own.
  const tries = commands.filter((it) => it.source === trace.wanted && it.line.startsWith("deploy"));
  const excess = reached.size - tries.length - Number(flaw === "second member");
  if (excess <= 0) return;
  const isReplaced = excess === 1 &&
    facts.some((it) => it.kind === "silence" && reached.has(it.node));
  const allowance = isHidden && "hidden by a transition" || isReplaced && "another canary";
  yield { assertion: 2, rule: "a bad version spreads", detail: [...reached].join(), allowance };
}

/** From assertion 3: without a client, the members end each failure by themselves. */
function* checkUnattended(trace: Trace, { services }: Snapshot): Generator<Violation> {
  for (const state of services.filter((it) => !works(trace, it))) {
    const isStruck = trace.facts.some((it) =>
      MEMBER_FAULTS.includes(it.kind) && it.node === state.node
    );
    const allowance = isStruck && "no member to roll back";
    yield {
      assertion: 3,
      rule: "stays broken without a client",
      detail: describeState(state),
      allowance,
    };
  }
}

/** The ways in which a schedule may end, each as the versions that have left their files. */
function listEnds(trace: Trace, schedule: ScheduleName): Files[][] {
  const { round: { flaw }, commands, old, wanted } = trace;
  const last = commands.toSorted((a, b) => a.end!.atMs - b.end!.atMs).at(-1)!;
  const isFrom = (first: string) => SCHEDULES.indexOf(schedule) >= SCHEDULES.indexOf(first);
  if (isBad(trace) && isFrom(FLAWS[flaw!])) return [[]];
  const [, withdrawn] = /^schedule rollback (\w+)/.exec(last.line) ?? [];
  if (withdrawn && isFrom(withdrawn)) return [[]];
  // If all web servers are away, the command stops. "left out" counts that.
  const isStopped = last.end!.code === 3 &&
    last.output.some(({ text }) => text.includes("no canary can test it"));
  if (withdrawn || last.end!.code === 1 || isStopped) return [[], [wanted[schedule]]];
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
  const isIgnored = round.ignores === true && (schedule === "proxy" || round.flaw === "no answer");
  return listFiles(files) === listFiles(loaded) && !files.conf?.endsWith("-late") &&
    (answers || isIgnored);
}

function includes(files: Files, managed: Files): boolean {
  return listFiles(enforce(managed, files)) === listFiles(files);
}

function hasFlaw(files: Files): boolean {
  return Object.values(files).some((text) => /-\d+-(?!fine|renames|warns)/.test(text));
}

function isBad({ round }: Trace): boolean {
  return round.flaw !== undefined && !round.ignores;
}

function findApply({ commands }: Trace): Command | undefined {
  return commands.find(({ line, end }) => line.startsWith("apply") && end?.code !== 2);
}

/** The schedules that an `apply` has written. */
function listApplied(trace: Trace): string[] {
  const lines = findApply(trace)?.output.map(({ text }) => text) ?? [];
  return lines.flatMap((text) => /^schedule (\w+) (?:replaced|rolled back)/.exec(text)?.[1] ?? []);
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
