/**
 * Detects when a failure gets another _part_, such as a second full disk, so that its alert is updated.
 * @module
 */
import { PART_NAMES_MAX_BYTES } from "../../base/limits.ts";
import { weightOf } from "../../base/rendezvous.ts";
import { utf8Length } from "../../base/utf8.ts";
import { type CheckResult, isSuccess } from "../../model/check.ts";
import { hashPart } from "../../model/views/fleet/accepted.ts";
import {
  type CheckState,
  type FailedPart,
  PARTS_MAX,
  UNNAMED_PART,
} from "../../model/views/fleet_model.ts";
import { isCritical } from "../../model/views/outcomes.ts";

/**
 * A part stays known for this many runs after its last failure, so that a flapping part is reported only
 * once.
 */
const KNOWN_RUNS = 20;

/** A run of one check. */
export interface PartsRun {
  readonly result: CheckResult;
  readonly atMs: number;
  /** The number of consecutive runs, including this one, in which the check has not passed. */
  readonly runs: number;
  readonly alertAfter: number;
}

/**
 * Updates the parts after a run. A part is reported as new when it has failed in `alertAfter` consecutive
 * runs. A part that was already in the reason when the check's alert was raised is not new.
 */
export function nextParts(
  before: CheckState | undefined,
  { result: { outcome, parts: found }, atMs, runs, alertAfter }: PartsRun,
): Pick<CheckState, "news" | "parts" | "failingParts"> {
  if (isSuccess(outcome) || (found === undefined && before?.parts === undefined)) return {};
  // A check that was skipped for its dependency has found nothing.
  const names = limitNames(found ?? (outcome.status === "skipped" ? [] : [UNNAMED_PART]));
  // A critical part also counts as a warning, so it is not reported again if it improves to a warning.
  const severities = isCritical(outcome) ? ["critical", "warning"] as const : ["warning"] as const;
  const failing = new Set(names.flatMap((name) => severities.map((it) => hashPart(name, it))));
  const earlier = new Map(before?.parts?.map((part) => [part.id, part]));
  // The alert is raised now, and includes these parts. Assume the same for an alert that began under an
  // earlier release, which did not track parts.
  const beganUntracked = before?.parts === undefined &&
    before?.result.outcome.status === outcome.status;
  const areTold = runs === alertAfter || (runs > alertAfter && beganUntracked);
  let news = before?.news;
  const present = Array.from(failing, (id): FailedPart => {
    const { runs: last = 0, goodRuns } = earlier.get(id) ?? {};
    if (goodRuns === undefined && !areTold) {
      if (last + 1 < alertAfter) return { id, runs: last + 1 };
      news = weightOf(String(id), String(atMs)) * 2 ** 32;
    }
    return { id, runs: 0, goodRuns: 0 };
  });
  const known = earlier.values().flatMap(({ id, goodRuns = KNOWN_RUNS }) =>
    failing.has(id) || goodRuns >= KNOWN_RUNS ? [] : [{ id, runs: 0, goodRuns: goodRuns + 1 }]
  );
  return {
    parts: [...present, ...known].slice(0, PARTS_MAX),
    failingParts: names,
    ...(news !== undefined && { news }),
  };
}

/** The names that a state has room for. `UNNAMED_PART` stands for the others. */
function limitNames(names: readonly string[]): readonly string[] {
  const kept = names.slice(0, PARTS_MAX / 2 - 1);
  while (utf8Length(kept.join("")) > PART_NAMES_MAX_BYTES) kept.pop();
  return kept.length < names.length ? [...kept, UNNAMED_PART] : names;
}
