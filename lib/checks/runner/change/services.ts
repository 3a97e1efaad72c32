/**
 * The services that take part in a change. The trait `service` of a check type describes them.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import { readUnitBefore, type UnitBefore, type UnitState } from "../../repairs/units.ts";
import type { Verb } from "../../../model/change_groups.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import type { Task } from "../task.ts";
import { isWorking, type RecordedService } from "./states.ts";
import type { ProjectSpec } from "../../probes/compose/spec.ts";
import { NO_PATH } from "../../repairs/compose/readers.ts";
import { findManagedPath } from "../../repairs/traits.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";

/** A service counts as stable if it has not crashed for this time. */
export const STABLE_MS: number = 5 * 60_000;

/** The interval at which a service that is starting is read again. */
export const START_POLL_MS: number = 1_000;

/** A service as it was before its change. */
export interface ChangedService extends UnitBefore {
  readonly task: Task;
  /** For each check that the service subscribes to: whether to reload or restart after its repair. */
  readonly verbs: ReadonlyMap<string, Verb>;
  /** Whether the service is a oneshot unit that runs after each change, and is inactive in between. */
  readonly runsOnce: boolean;
  /** As in `ServiceTraits`. */
  readonly project?: ProjectSpec | undefined;
}

/**
 * Reads the state of a service. Rejects with `HostError` if it cannot be a part of a change now, for example
 * because it is starting. With `waitsForStart`, it first waits for that start, up to the timeout of the check. If
 * that start ends in a crash, the next one is not awaited: a service in a crash loop may be starting all the time.
 */
export async function readService(
  task: Task,
  verbs: ChangedService["verbs"],
  { waitsForStart }: { readonly waitsForStart: boolean },
): Promise<ChangedService> {
  const { name, project } = findServiceTraits(task.revealed.real)!;
  const { clock, timers, units } = task.pipeline;
  const untilMs = clock.nowMs() + (task.check.timeoutMs ?? CHECK_TIMEOUT_MS);
  for (let restarts = Infinity;;) {
    const before = project
      ? await units.projects.read(name, project)
      : await units.ask((context) => readUnitBefore(name, [...verbs.values()], context));
    const service = { ...before, task, verbs, project, runsOnce: isRunOnce(task, before) };
    if (!before.isStarting) return service;
    if (before.restarts > restarts) return { ...service, state: "crashed", isStarting: false };
    restarts = before.restarts;
    if (!waitsForStart || task.stopping.aborted || clock.nowMs() >= untilMs) {
      throw new HostError(`${before.unit} is still starting`);
    }
    await pause(START_POLL_MS, timers, task.stopping);
  }
}

/** As `runsOnce` of `ChangedService`, for any state of the unit. */
export function isRunOnce({ check }: Task, { isOneshot }: UnitState): boolean {
  return isOneshot && findServiceTraits(check)!.mustRun;
}

/**
 * Chooses between reload and restart after the repairs of the `changed` checks. Returns undefined if the
 * service subscribes to none of them.
 */
export function chooseVerb(
  { verbs }: Pick<ChangedService, "verbs">,
  changed: Iterable<string>,
): Verb | undefined {
  const all = [...changed].flatMap((name) => verbs.get(name) ?? []);
  return all.includes("restart") ? "restart" : all[0];
}

/**
 * Whether a service was running stably before the change, so that a later crash points to the change. A project is
 * left to the rule of its check for a crash loop.
 */
export function wasStable(service: ChangedService): boolean {
  const { allowsRestarts, mayRun, project } = findServiceTraits(service.task.check)!;
  return !project && mayRun && !allowsRestarts && service.state === "running" &&
    !hasCrashedLately(service);
}

/** Whether a service is down after a crash, or has not run for `STABLE_MS` since one. */
export function hasCrashedLately({ state, restarts, uptimeMs = 0 }: UnitBefore): boolean {
  return state === "crashed" || (restarts > 0 && uptimeMs < STABLE_MS);
}

/** Converts a service to the form that the record of a change stores. `causes` are the changed checks. */
export function recordService(
  service: ChangedService,
  verb: Verb,
  causes: readonly string[] = [...service.verbs.keys()],
): RecordedService {
  const { unit, invocation, changedAt, dependents, runsOnce, sockets } = service;
  const wasDown = !isWorking(service, service);
  const recorded = { unit, verb, wasDown, invocation, changedAt, dependents, runsOnce, sockets };
  if (service.project === undefined) return recorded;
  const names = causes.filter((name) => verb === "restart" && service.verbs.get(name) === verb);
  const changed = (service.task.allChecks?.() ?? []).filter(({ name }) => names.includes(name))
    .map((check) => findManagedPath(check)?.path ?? NO_PATH);
  return { ...recorded, project: { ...service.project, changed } };
}
