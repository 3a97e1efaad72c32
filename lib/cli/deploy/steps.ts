/**
 * Turns the results of a dry run on one member into the steps of a plan.
 * @module
 */
import { noteDroppedBytes } from "../../base/lists.ts";
import { checkForViewers, hiddenCheck } from "../../checks/fields/private_fields.ts";
import { noteUnknownMode } from "../../checks/repairs/edited_file.ts";
import { findServiceTraits, listRestarted } from "../../checks/repairs/restarts.ts";
import { actionText, findRepair, hasOwnAction } from "../../checks/repairs/traits.ts";
import { findWaiting } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSettled } from "../../model/check.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import { findCode } from "../../model/outcome_code.ts";
import { BATCH_LABEL } from "../../model/views/node_results.ts";
import type { PlanStepRecord } from "../../model/views/records/plan_records.ts";
import {
  covers,
  effectsOf,
  type SilenceInfo,
  withEffect,
} from "../../model/views/silence_model.ts";
import type { ResultsByCheck } from "./ask_members.ts";
import type { AdaptedChecks } from "./dry_run_checks.ts";
import { namesSecret } from "../../checks/secrets/named.ts";

/** What one check would do on one member. */
export interface PlanStep extends Omit<PlanStepRecord, "nodes"> {
  readonly node: string;
  /** Set on a `silenced` step if an acceptance blocks it. The member still takes part in the stages. */
  readonly isAccepted?: true;
  /** Set if its file may already have the value of a secret that the member is going to get. */
  readonly mayNotRestart?: true;
  /** Set on a change whose description says what is wrong, and not what it would do. */
  readonly isUnplanned?: true;
}

/** Whether a step runs an action, or may run one. */
export function runsAction({ check, kind }: PlanStep, checks: readonly Check[]): boolean {
  return (isChange({ kind }) || kind === "unknown") &&
    checks.some((each) => each.name === check && hasOwnAction(each));
}

/** A dry run of one schedule on one member. */
export interface MemberDryRun {
  readonly node: string;
  readonly schedule: string;
  /** The checks of the schedule, before `adaptChecks`. */
  readonly checks: readonly Check[];
  readonly adapted: AdaptedChecks;
  readonly results: ResultsByCheck;
  readonly silences: readonly SilenceInfo[];
  readonly isAdmin: boolean;
  /** Whether an earlier schedule has a repair that was not planned. Such a repair might create anything. */
  readonly followsUnplanned: boolean;
  /** Whether an earlier schedule changes the member. */
  readonly followsChange?: boolean;
  /** The secrets whose new value is known to differ from the current one. */
  readonly rotated: readonly string[];
  /** Whether a check differs from the version that the member runs. */
  isNew(check: string): boolean;
}

/** Whether a step would change its host. */
export function isChange({ kind }: Pick<PlanStep, "kind">): boolean {
  return kind === "change" || kind === "drift";
}

/** Whether a silence blocks the repair of a check; without `check`, of the whole schedule. */
export function isSilenced(
  silences: readonly SilenceInfo[],
  subject: { readonly node: string; readonly schedule: string; readonly check?: string },
): boolean {
  return withEffect(silences, "repairs")
    .some((each) => !effectsOf(each).includes("accept") && covers(each, subject));
}

/** The checks that are not planned although they have a repair or an action. */
export function listUnplannedRepairs(
  checks: readonly Check[],
  { omitted }: AdaptedChecks,
): string[] {
  return checks.filter(({ name, action }) => omitted.has(name) && action !== undefined)
    .map(({ name }) => name);
}

/**
 * The steps in the order of the checks. A check that passes has no step. An accepted check has one only
 * if the new version changes it, so that the plan says which change the member will not make.
 */
export function listSteps(run: MemberDryRun): PlanStep[] {
  const { node, schedule, checks, adapted, results, silences } = run;
  const refusal = results.get(BATCH_LABEL)?.outcome.reason;
  if (refusal !== undefined) {
    const step = { node, check: BATCH_LABEL, restarts: [], introduced: false };
    return [{ ...step, kind: "impossible", description: refusal }];
  }
  const accepting = withEffect(silences, "accept");
  const unsure = findWaiting(checks, listUnplannedRepairs(checks, adapted));
  const applies = ({ name }: Check) => {
    const outcome = results.get(name)?.outcome;
    return outcome?.status !== "skipped" || !outcome.planned;
  };
  const classes = new Map(checks.map((it) => [it.name, it.skip ? undefined : classify(it, run)]));
  const following = findWaiting(
    checks,
    classes.keys().filter((it) => classes.get(it)?.kind === "change"),
  );
  return checks.flatMap((check): PlanStep[] => {
    const subject = { node, schedule, check: check.name };
    const found = classes.get(check.name) ??
      (following.has(check.name) || (run.followsChange && run.isNew(check.name))
        ? describePossible(check, run)
        : undefined);
    if (found === undefined) return [];
    const introduced = run.isNew(check.name) || adapted.withNewSecret.has(check.name);
    const services = found.kind === "change" ? listRestarted(checks, check).filter(applies) : [];
    const isBlocked = [check, ...services]
      .some(({ name }) => isSilenced(silences, { ...subject, check: name }));
    const step = { ...found, node, check: check.name, introduced, restarts: [] };
    if (accepting.some((each) => covers(each, subject))) {
      const isWithheld = introduced && found.kind === "change";
      return isWithheld ? [{ ...step, kind: "silenced", isAccepted: true }] : [];
    }
    if (isBlocked) return check.action === undefined ? [] : [{ ...step, kind: "silenced" }];
    if (found.kind === "impossible" && (run.followsUnplanned || unsure.has(check.name))) {
      return [{ ...step, kind: "unknown" }];
    }
    if (found.kind !== "change") return [step];
    const end = run.results.get(check.name)?.action?.end;
    const restarted = end?.type === "would_run" && end.needsNoRestart ? [] : services;
    const restarts = restarted.map((each) => withoutMemberValues(findServiceTraits(each)!.name));
    if (mayHaveValue(check, run)) {
      const description = `${step.description} (unless the file already has the secret's value)`;
      return [{
        ...step,
        description,
        restarts,
        ...restarts.length > 0 && { mayNotRestart: true },
      }];
    }
    return [{ ...step, kind: introduced ? "change" : "drift", restarts }];
  });
}

/** A plan sends no secret, so it cannot compare a file with one that the member does not have yet. */
function mayHaveValue(check: Check, { adapted, rotated }: MemberDryRun): boolean {
  return adapted.withNewSecret.has(check.name) && !adapted.omitted.has(check.name) &&
    !rotated.some((name) => namesSecret([check], name));
}

function classify(
  check: Check,
  { adapted, results, isAdmin }: MemberDryRun,
): Pick<PlanStep, "kind" | "description" | "details" | "isUnplanned"> | undefined {
  const repairs = check.action !== undefined;
  const omitted = adapted.omitted.get(check.name);
  if (omitted === "token") return { kind: "unknown", description: "it needs an admin token" };
  if (omitted === "secret") {
    return repairs
      ? {
        kind: "change",
        description: `if it fails with the new secret: ${showAction(check, true)}${
          noteUnknownMode(check)
        }`,
      }
      : undefined;
  }
  const result = results.get(check.name);
  if (result === undefined || isSettled(result.outcome)) return undefined;
  const { outcome: { status, reason: description = "" }, action } = result;
  if (action?.end.type === "would_run") {
    const { words = `run: ${action.end.command}` } = action.end;
    return { kind: "change", description: words, ...isAdmin && findDetails(result) };
  }
  if (action?.end.type === "refused") return { kind: "impossible", description: action.end.reason };
  // A confined token gets an error for each path outside its own.
  if (status === "error" && !isAdmin) return { kind: "unknown", description };
  if (status === "error" && repairs && findCode(result.outcome, "transient")) {
    return { kind: "unknown", description };
  }
  if (status === "skipped") return repairs ? { kind: "unknown", description } : undefined;
  if (repairs && status === "error") return { kind: "impossible", description };
  if (repairs) return { kind: "change", description, isUnplanned: true };
  return status === "warning" ? undefined : { kind: "failing", description };
}

/** A check that passes now may fail after the changes before it. Only a built-in repair can foresee that. */
function describePossible(
  check: Check,
  { isAdmin }: MemberDryRun,
): Pick<PlanStep, "kind" | "description"> | undefined {
  if (check.skip || check.action === undefined || findRepair(check) !== undefined) return undefined;
  return {
    kind: "unknown",
    description: `after the changes before it, it may run: ${showAction(check, isAdmin)}`,
  };
}

/** The steps of a job with an interval, which starts at once on a member that has not run it lately. */
export function listJobSteps(
  checks: readonly Check[],
  nodes: readonly string[],
  isAdmin: boolean,
): PlanStep[] {
  return checks.filter(({ skip, action }) => !skip && action !== undefined).flatMap((check) => {
    const description = `without a canary, it may run at once: ${showAction(check, isAdmin)}`;
    return nodes.map((node) => ({
      node,
      check: check.name,
      kind: "unknown",
      description,
      restarts: [],
      introduced: true,
    }));
  });
}

function showAction(check: Check, isAdmin: boolean): string {
  return withoutMemberValues(
    actionText(isAdmin ? hiddenCheck(check) : checkForViewers(check)) ?? "",
  );
}

function findDetails({ action }: CheckResult): Pick<PlanStep, "details"> {
  const { output, excerpts = [] } = action!;
  const text = [output, ...excerpts.map((each) => each.text)]
    .flatMap((part) => part.replace(/\n$/, "") || []).join("\n");
  const details = [text, ...noteDroppedBytes(action!.droppedBytes)].join("\n");
  return text === "" ? {} : { details };
}
