/**
 * A compact encoding of the outcomes of a run, without details. Every node knows the list of a schedule's
 * checks, so a summary identifies each check by its position and never has to omit an outcome.
 *
 * A byte below 128 encodes one check: bits 0 to 2 are the outcome, bit 3 is `isLasting`, bit 4 is `flapping`,
 * and bits 5 and 6 say why its repair is blocked. The byte 127 + n repeats the previous check n times.
 *
 * `criticals` uses the same run-length encoding. Bits 0 and 1 are set if `isCriticalLasting` and
 * `isCriticalFlapping` differ from their usual values. The usual values are false after a warning, and
 * otherwise follow `isLasting` and `flapping`.
 * @module
 */
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { type CheckResult, isAccepted, isSuccess, isTolerated, type Outcome } from "../check.ts";
import { deriveReason } from "../private_span.ts";
import type { CheckState, RunState, Series } from "./fleet_model.ts";
import { type HoldReason, type ScheduleInfo, scheduleOfVersion } from "./schedule_model.ts";

const reason = 'no details here; "gcheck status -nodes NAME" has them';
/** The outcomes, indexed by their codes. The codes are part of the protocol between nodes. */
const OUTCOMES: readonly Outcome[] = [
  { status: "pass" },
  { status: "repaired", reason },
  { status: "warning", reason },
  { status: "fail", reason },
  { status: "error", reason },
  { status: "skipped", reason },
  { status: "skipped", reason, planned: true },
  { status: "skipped", reason: `accepted (${reason})`, planned: true, accepted: true },
];
const PLANNED = 6;
const ACCEPTED = 7;
const WARNING = 2;
const ERROR = 4;
/**
 * The reasons for a blocked repair that raise an alert, indexed by their codes. Other reasons are not
 * encoded.
 */
const REPAIR_LIMITS: readonly (HoldReason | undefined)[] = [undefined, "max_repairs", "no_lease"];
const LASTING = 0b1000;
const FLAPPING = 0b1_0000;
const LIMIT_SHIFT = 5;
const REPEAT = 128;
/** Only clients get this code. It reuses the bits for a blocked repair, which an accepted failure never has. */
const TOLERATED = ACCEPTED | 3 << LIMIT_SHIFT;
const TOLERATED_OUTCOME = makeExemptOutcome("tolerated", `below -fail-when (${reason})`);

/** A check that flaps, or whose outcome is not `pass`. */
export interface Finding {
  readonly check: string;
  readonly outcome: Outcome;
  /** Whether it flaps, or has had this outcome in as many runs as its schedule alerts after. */
  readonly isLasting: boolean;
  readonly flapping: boolean;
  /** The values that `isLasting` and `flapping` would have if warnings counted as successes. */
  readonly isCriticalLasting: boolean;
  readonly isCriticalFlapping: boolean;
  readonly held: HoldReason | undefined;
  /** Absent if the summary had no room for its details. */
  readonly state?: CheckState;
}

/** The findings of a run. */
export interface Findings {
  readonly findings: readonly Finding[];
  /** False if some findings cannot be decoded, because the run belongs to another version of the schedule. */
  readonly isComplete: boolean;
}

/** Whether a summary must name a check. */
export function isFinding({ result, flapping }: CheckState): boolean {
  return flapping || result.outcome.status !== "pass";
}

/** Whether an outcome is worse than a warning. */
export function isCritical({ status }: Outcome): boolean {
  return status === "fail" || status === "error";
}

/**
 * Whether a finding counts as worse than a warning. That is the case if the check fails, flaps between
 * failures and other outcomes, or was skipped because of a dependency, so that its real state is unknown.
 */
export function isGrave(
  { outcome, isCriticalFlapping }: Pick<Finding, "outcome"> & Partial<Finding>,
): boolean {
  return isCriticalFlapping || (!isSuccess(outcome) && outcome.status !== "warning");
}

/** The counts of the runs of a check that were worse than a warning. */
export function criticalSeries(
  { critical, result: { outcome }, runs, recent, flapping }:
    & Series
    & Pick<CheckState, "critical" | "result">,
): Series {
  if (critical !== undefined) return critical;
  if (outcome.status === "warning") return { runs: 0, recent: 0, flapping: false };
  return { runs: isCritical(outcome) ? runs : 0, recent, flapping };
}

/** Encodes the outcomes of all checks of a run. */
export function encodeOutcomes(checks: readonly CheckState[], alertAfter: number): Uint8Array {
  return encodeCodes(
    checks.map((state) => isFinding(state) ? codeOf(findingOf(state, alertAfter)) : 0),
  );
}

/**
 * Encodes `criticals`, the part of the state that `encodeOutcomes` omits. Returns undefined if all values are
 * the usual ones.
 */
export function encodeCriticals(
  checks: readonly CheckState[],
  alertAfter: number,
): Uint8Array | undefined {
  const codes = checks.map((state) => {
    if (state.critical === undefined) return 0;
    const { outcome, isLasting, flapping, ...finding } = findingOf(state, alertAfter);
    const bits = Number(finding.isCriticalLasting) | Number(finding.isCriticalFlapping) << 1;
    return bits ^ usualCriticalBits(outcome, isLasting, flapping);
  });
  return codes.some(Boolean) ? encodeCodes(codes) : undefined;
}

function encodeCodes(codes: readonly number[]): Uint8Array {
  const bytes: number[] = [];
  for (let index = 0; index < codes.length;) {
    const code = codes[index++]!;
    const first = index;
    while (codes[index] === code && index - first < REPEAT) index++;
    bytes.push(code, ...index > first ? [REPEAT - 1 + index - first] : []);
  }
  return Uint8Array.from(bytes);
}

/** The findings of a run, with and without details. `info` is its schedule, if this node has it. */
export function findingsOf(run: RunState, info: ScheduleInfo | undefined): Findings {
  const findings = run.checks.filter(isFinding).map((each) =>
    findingOf(each, info?.alertAfter ?? 1)
  );
  if (!run.omitted) return { findings, isComplete: true };
  const { checks = [] } = scheduleOfVersion(info, run.version) ?? {};
  const codes = decodeOutcomes(run.outcomes ?? [], checks.length);
  if (codes.length !== checks.length || codes.length === 0) {
    return { findings, isComplete: false };
  }
  const detailed = new Set(findings.map(({ check }) => check));
  const unusual = decodeOutcomes(run.criticals ?? [], checks.length);
  codes.forEach((code, index) => {
    const { name: check } = checks[index]!;
    if (code === 0 || detailed.has(check)) return;
    const outcome = code === TOLERATED
      ? TOLERATED_OUTCOME
      : OUTCOMES[code & 0b111] ?? OUTCOMES[ERROR]!;
    const isLasting = (code & LASTING) !== 0;
    const flapping = (code & FLAPPING) !== 0;
    const critical = usualCriticalBits(outcome, isLasting, flapping) ^ (unusual[index] ?? 0);
    findings.push({
      check,
      outcome,
      isLasting,
      flapping,
      isCriticalLasting: (critical & 1) !== 0,
      isCriticalFlapping: (critical & 2) !== 0,
      held: REPAIR_LIMITS[code >> LIMIT_SHIFT],
    });
  });
  return { findings, isComplete: true };
}

/** A run as if its schedule had only one check. */
export function runOfCheck(run: RunState, info: ScheduleInfo, check: string): RunState {
  const { omitted: _omitted, outcomes: _outcomes, criticals: _criticals, ...head } = run;
  const { findings, isComplete } = findingsOf(run, info);
  const finding = findings.find((each) => each.check === check);
  const checks = run.checks.filter(({ result }) => result.check === check);
  const counts = { pass: 0, repaired: 0, warning: 0, fail: 0, error: 0, skipped: 0 };
  if (checks.length > 0) counts[checks[0]!.result.outcome.status]++;
  else if (finding !== undefined) {
    counts[finding.outcome.status]++;
    return { ...head, counts, checks, omitted: 1, outcomes: Uint8Array.of(codeOf(finding)) };
  } else if (!isComplete) return { ...head, checks, omitted: run.omitted };
  else if (scheduleOfVersion(info, run.version)?.checks.some(({ name }) => name === check)) {
    counts.pass++;
  }
  return { ...head, counts, checks };
}

/** Why a failure does not count: an operator has accepted it, or it stays below `-fail-when`. */
export type Exemption = "accepted" | "tolerated";

/**
 * Marks some failures of a run as accepted or tolerated. Returns the same object if there are none.
 * `whyExempt` returns the reason for a check, or undefined if its failure counts. `info` is needed only if
 * the run omits details.
 */
export function exemptFailures(
  run: RunState,
  { info, as }: { readonly info?: ScheduleInfo; readonly as: Exemption },
  whyExempt: (check: string) => string | undefined,
): RunState {
  const counts = { ...run.counts };
  const reasons = new Map<string, string>();
  for (const { check, outcome } of findingsOf(run, info).findings) {
    const why = isSuccess(outcome) ? undefined : whyExempt(check);
    if (why === undefined) continue;
    reasons.set(check, why);
    counts[outcome.status]--;
    counts.skipped++;
  }
  if (reasons.size === 0) return run;
  const exempt = as === "tolerated" ? TOLERATED : ACCEPTED;
  const checks = run.checks.map((state) => {
    const why = reasons.get(state.result.check);
    if (why === undefined) return state;
    const { held: _held, critical: _critical, result, ...rest } = state;
    return { ...rest, flapping: false, result: exemptResult(result, as, why) };
  });
  const all = scheduleOfVersion(info, run.version)?.checks;
  const outcomes = all && run.outcomes && encodeCodes(
    decodeOutcomes(run.outcomes, all.length)
      .map((code, index) => reasons.has(all[index]?.name ?? "") ? exempt : code),
  );
  return { ...run, counts, checks, ...(outcomes && { outcomes }) };
}

/**
 * Downgrades some failures of a run to warnings. Returns the same object if there are none. `whyLowered`
 * returns the reason for a check, or undefined if it remains a failure.
 */
export function lowerFailures(
  run: RunState,
  info: ScheduleInfo,
  whyLowered: (check: string) => string | undefined,
): RunState {
  const lowered = findingsOf(run, info).findings
    .filter(({ check, outcome }) => isCritical(outcome) && whyLowered(check) !== undefined);
  if (lowered.length === 0) return run;
  const counts = { ...run.counts, warning: run.counts.warning + lowered.length };
  for (const { outcome } of lowered) counts[outcome.status]--;
  const names = new Set(lowered.map(({ check }) => check));
  const checks = run.checks.map((state) => {
    const { critical: _, result, ...rest } = state;
    if (!names.has(result.check)) return state;
    return { ...rest, result: lowerResult(result, whyLowered(result.check)!) };
  });
  const all = scheduleOfVersion(info, run.version)?.checks;
  const recode = (bytes: Uint8Array | undefined, lower: (code: number) => number) =>
    all && bytes && encodeCodes(
      decodeOutcomes(bytes, all.length)
        .map((code, index) => names.has(all[index]?.name ?? "") ? lower(code) : code),
    );
  const outcomes = recode(run.outcomes, (code) => code & ~0b111 | WARNING);
  const criticals = recode(run.criticals, () => 0);
  return { ...run, counts, checks, ...(outcomes && { outcomes }), ...(criticals && { criticals }) };
}

/** Downgrades a failure to a warning, and puts `why` before the original reason. */
export function lowerResult(result: CheckResult, why: string): CheckResult {
  const { text: reason } = truncateUtf8(`${why} (${result.outcome.reason})`, REASON_MAX_BYTES);
  return { ...result, outcome: { status: "warning", ...deriveReason(result.outcome, reason) } };
}

/** Turns a failure into a planned skip, which all releases count as a success. */
export function exemptResult(
  { action: _, ...result }: CheckResult,
  as: Exemption,
  why: string,
): CheckResult {
  const { text: reason } = truncateUtf8(`${why} (${result.outcome.reason})`, REASON_MAX_BYTES);
  const outcome = { ...makeExemptOutcome(as, reason), ...deriveReason(result.outcome, reason) };
  return { ...result, outcome };
}

function makeExemptOutcome(as: Exemption, reason: string): Outcome {
  const outcome = { status: "skipped", reason, planned: true, accepted: true } as const;
  return as === "tolerated" ? { ...outcome, tolerated: true } : outcome;
}

function findingOf(state: CheckState, alertAfter: number): Finding {
  const { result: { check, outcome }, runs, flapping, held } = state;
  const critical = criticalSeries(state);
  return {
    check,
    outcome,
    isLasting: flapping || runs >= alertAfter,
    flapping,
    isCriticalLasting: critical.flapping || critical.runs >= alertAfter,
    isCriticalFlapping: critical.flapping,
    held,
    state,
  };
}

function usualCriticalBits(outcome: Outcome, isLasting: boolean, flapping: boolean): number {
  if (outcome.status === "warning") return 0;
  return flapping ? 0b11 : Number(isLasting && isCritical(outcome));
}

function codeOf({ outcome, isLasting, flapping, held }: Finding): number {
  if (isTolerated(outcome)) return TOLERATED;
  const status = outcome.status === "skipped" && outcome.planned
    ? isAccepted(outcome) ? ACCEPTED : PLANNED
    : OUTCOMES.findIndex(({ status }) => status === outcome.status);
  const limit = Math.max(0, REPAIR_LIMITS.indexOf(held));
  return status | (isLasting ? LASTING : 0) | (flapping ? FLAPPING : 0) | limit << LIMIT_SHIFT;
}

/** Decodes one code for each check. Decoding stops soon after `expected` codes, which bounds the work. */
function decodeOutcomes(bytes: Iterable<number>, expected: number): number[] {
  const codes: number[] = [];
  for (const byte of bytes) {
    if (codes.length > expected) break;
    if (byte < REPEAT) codes.push(byte);
    else codes.push(...new Array<number>(byte - REPEAT + 1).fill(codes.at(-1) ?? 0));
  }
  return codes;
}

/** Whether a result in the history stands for a file that the rollback of a deployment has restored. */
export function isRestore({ outcome, isUndone }: CheckResult): boolean {
  return outcome.status === "repaired" && isUndone === true;
}
