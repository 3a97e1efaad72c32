/**
 * The services of a change, as the trait `service` of their type describes them.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../base/limits.ts";
import type { ServiceTraits } from "../../checks/repairs/repair.ts";
import { findRepair } from "../../checks/repairs/traits.ts";
import { readUnitBefore, type UnitBefore, type UnitState } from "../../checks/repairs/units.ts";
import type { Verb } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { pause } from "../../runtime/on_abort.ts";
import type { Task } from "../task.ts";
import { isWorking, type RecordedService } from "./states.ts";

/** A service counts as stable if it has not crashed for this time. */
export const STABLE_MS: number = 5 * 60_000;

/** The interval at which a service that is starting is read again. */
export const START_POLL_MS: number = 1_000;

/** A service as it was before its change. */
export interface ChangedService extends UnitBefore {
  readonly task: Task;
  /** By the name of each check that it subscribes to: what it does after its repair. */
  readonly verbs: ReadonlyMap<string, Verb>;
  /** Whether it is a oneshot that is to run after each change, and is inactive in between. */
  readonly runsOnce: boolean;
}

/** The traits of the service of a check; undefined if it has none, as a check that is not valid. */
export function findServiceTraits(check: Check): ServiceTraits | undefined {
  return findRepair(check)?.service?.(check.fields);
}

/**
 * Reads the state of a service. If the service is starting, waits for that up to the timeout of its
 * check. Rejects with `HostError` if it cannot be a part of a change now.
 */
export async function readService(
  task: Task,
  verbs: ChangedService["verbs"],
): Promise<ChangedService> {
  const { name } = findServiceTraits(task.revealed.real)!;
  const { clock, timers, units } = task.pipeline;
  const untilMs = clock.nowMs() + (task.check.timeoutMs ?? CHECK_TIMEOUT_MS);
  for (;;) {
    const before = await units.ask((context) => readUnitBefore(name, [...verbs.values()], context));
    if (!before.isStarting) return { ...before, task, verbs, runsOnce: isRunOnce(task, before) };
    if (task.stopping.aborted || clock.nowMs() >= untilMs) {
      throw new HostError(`${before.unit} is still starting`);
    }
    await pause(START_POLL_MS, timers, task.stopping);
  }
}

/** As `runsOnce` of `ChangedService`, for any state of the unit. */
export function isRunOnce({ check }: Task, { isOneshot }: UnitState): boolean {
  return isOneshot && findServiceTraits(check)!.mustRun;
}

/** What a service does after the repairs of these checks; undefined if it subscribes to none of them. */
export function chooseVerb(
  { verbs }: Pick<ChangedService, "verbs">,
  changed: Iterable<string>,
): Verb | undefined {
  const all = [...changed].flatMap((name) => verbs.get(name) ?? []);
  return all.includes("restart") ? "restart" : all[0];
}

/** Whether a crash of a service after its change would be news. */
export function wasStable({ task, state, restarts, uptimeMs = 0 }: ChangedService): boolean {
  const { allowsRestarts, mayRun } = findServiceTraits(task.check)!;
  return mayRun && !allowsRestarts && state === "running" &&
    (restarts === 0 || uptimeMs >= STABLE_MS);
}

/** A service for the record of its change. */
export function recordService(service: ChangedService, verb: Verb): RecordedService {
  const { unit, invocation, changedAt, dependents, runsOnce } = service;
  const wasDown = !isWorking(service, service);
  return { unit, verb, wasDown, invocation, changedAt, dependents, runsOnce };
}
