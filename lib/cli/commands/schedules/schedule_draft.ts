/**
 * Makes the draft of a schedule from its flags and files.
 * @module
 */
import { SCHEDULE_COUNT_MAX } from "../../../base/limits.ts";
import { checkType } from "../../../checks/registry.ts";
import type { Check } from "../../../model/check.ts";
import { HEALTHY_TIMEOUT_MS } from "../../../model/guard.ts";
import { UsageError } from "../../../base/errors.ts";
import { inFlag } from "../../../base/flag_errors.ts";
import { CRON_MAX_BYTES } from "../../../model/schedule_codec.ts";
import { zoneOffsets } from "../../../operations/schedules/cron.ts";
import { defaultAlertAfter, makeTimetable } from "../../../operations/schedules/timing.ts";
import type { ScheduleSettings } from "../../../model/schedule_settings.ts";
import { countsLines, type Timing } from "../../../model/views/schedule_model.ts";
import { SCHEDULE_DEFAULTS } from "../../../model/schedule_defaults.ts";
import { warn } from "../../safety_checks.ts";
import { timeZoneWarning } from "../../time_zones.ts";
import { readChecks } from "../check_file.ts";
import type { ContextWith } from "../context.ts";
import type { Draft } from "./schedule_plan.ts";
import type { CommandField } from "../../client_flags.ts";

/** The schedule of the flags; undefined after its check files had errors. Raises `UsageError`. */
export async function draftOf(
  context: ContextWith<"alertAfter">,
  name: string,
): Promise<Draft | undefined> {
  const settings = settingsOf(context, name);
  const checks = await readChecks(context);
  checks?.forEach(requireSchedulable);
  const { alertAfter } = context.settings;
  const isAlertAfterGiven = checks?.some(countsLines) && alertAfter !== 1 &&
    alertAfter === defaultAlertAfter(settings.timing, settings.job);
  return checks && { ...settings, name, checks, ...(isAlertAfterGiven && { isAlertAfterGiven }) };
}

/** The settings of the flags, without voters. Raises `UsageError`. */
function settingsOf(
  context: ContextWith<CommandField<"schedule">>,
  name: string,
): ScheduleSettings {
  const given = { ...SCHEDULE_DEFAULTS, ...context.settings };
  const { alertWhen, failWhen } = given;
  const { haltAfter: maxFailures, everyMs, cron = "", timeZone: zone } = given;
  if (maxFailures !== undefined && (maxFailures < 1 || maxFailures > SCHEDULE_COUNT_MAX)) {
    throw new UsageError(
      `flag -max-failures is ${maxFailures}; for a schedule expected 1 to ${SCHEDULE_COUNT_MAX}: ` +
        "the number of members with a failed repair at which all repairs halt",
    );
  }
  const timing: Timing = everyMs ? { type: "every", everyMs } : { type: "cron", cron, zone };
  if (timing.type === "cron") {
    inFlag("-time-zone", () => zoneOffsets(zone));
    inFlag("-cron", () => requireRuns(timing, context.clock.wallMs()));
  }
  const ambiguity = timeZoneWarning(zone);
  if (ambiguity !== undefined) warn(context, `flag -time-zone: ${ambiguity}`);
  const alertAfter = given.alertAfter ?? defaultAlertAfter(timing, given.isJob);
  return {
    ...readScope(context, name),
    timing,
    alertAfter,
    alertWhen,
    failWhen,
    job: given.isJob || undefined,
  } satisfies Record<keyof ScheduleSettings, unknown>;
}

/** The target, the repair limits and the drain of the flags. */
function readScope(
  context: ContextWith<CommandField<"schedule">>,
  name: string,
): Pick<ScheduleSettings, "target" | "brakes"> & { readonly guard: ScheduleSettings["guard"] } {
  const given = { ...SCHEDULE_DEFAULTS, ...context.settings };
  const { target, maxRepairing, maxRepairs, repairWindowMs, haltAfter: maxFailures } = given;
  const { drainMs, healthy: schedule = name, healthyTimeoutMs: timeoutMs = HEALTHY_TIMEOUT_MS } =
    given;
  const guard = drainMs === undefined ? undefined : { schedule, timeoutMs, drainMs };
  const limits = {
    maxRepairing: maxRepairing ?? (guard && { type: "count", count: 1 } as const),
    maxRepairs,
    repairWindowMs,
    maxFailures,
    arbiters: [],
  };
  return { target, brakes: limits, guard };
}

function requireRuns(timing: Timing & { type: "cron" }, wallMs: number): void {
  const { cron } = timing;
  if (cron.length > CRON_MAX_BYTES) {
    throw new UsageError(`the expression is ${cron.length} bytes long; maximum ${CRON_MAX_BYTES}`);
  }
  if (makeTimetable(timing).next(wallMs, 0) !== undefined) return;
  throw new UsageError(`${JSON.stringify(cron)} names no time in the future`);
}

function requireSchedulable({ name, type, fields }: Check): void {
  const why = checkType(type)?.whyUnschedulable?.(fields);
  if (why !== undefined) throw new UsageError(`check ${JSON.stringify(name)} ${why}`);
}
