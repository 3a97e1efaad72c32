/**
 * Lets a rollback use the checks of a run. It needs them if somebody has edited a file since the change wrote
 * it, to decide whether that edit has fixed the service.
 * @module
 */
import { isWithin } from "../../../base/paths.ts";
import { findManagedPath } from "../../repairs/traits.ts";
import type { ChangeGroup } from "../../../model/change_groups.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { findRefusal } from "../deciding.ts";
import type { Task } from "../task.ts";
import { areValid } from "./commands.ts";
import type { EditReview } from "./rollback.ts";
import { hasCrashedSince } from "./states.ts";
import { SETTLE_MS } from "./units.ts";
import type { Verification } from "./verification.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";

/** Creates the `EditReview` for a group. `members` are the tasks of the group in the current run. */
export function makeEditReview(
  group: ChangeGroup,
  members: readonly Task[],
  verification: Verification,
): EditReview {
  const services = members.filter(({ check }) => group.services.has(check.name));
  const files = members.filter((task) => !services.includes(task));
  return {
    async servicePasses() {
      const allowed = services.filter((task) => task.check.action && !findRefusal(task));
      return await verification.passesNow() && await areValid(allowed, crypto.randomUUID()) &&
        await areStable(services);
    },
    async save(paths, restore) {
      const { replaced } = files[0]!.pipeline;
      const byOwner = Map.groupBy(paths, (path) => findOwner(files, path) ?? files[0]!);
      const tasks = await Promise.all(Array.from(byOwner, async ([owner, own]) => {
        const task = { ...owner, run: { ...owner.run, id: crypto.randomUUID() } };
        await replaced?.keep(task, { operations: own.map((path) => ({ kind: "remove", path })) });
        return task;
      }));
      try {
        await restore();
      } finally {
        // Pass no `memories`: the check has not passed, so its remembered desired state must not change.
        const outcome = { status: "fail", reason: "rolled back" } as const;
        for (const { pipeline: { memories: _, ...pipeline }, ...task } of tasks) {
          await replaced?.settle({ ...task, pipeline }, { check: "", outcome, durationMs: 0 });
        }
      }
    },
  };
}

/**
 * Finds the check that manages a path. The writer reports paths with their links resolved, so the fallback
 * compares only the last component.
 */
function findOwner(files: readonly Task[], path: string): Task | undefined {
  const managedBy = ({ revealed }: Task) => findManagedPath(revealed.real)?.path ?? "\0";
  return files.find((task) => isWithin(path, managedBy(task))) ??
    files.find((task) => path.includes(managedBy(task).replace(/.*(?=\/)/, "")));
}

/**
 * Whether the services do not crash for `SETTLE_MS`. A service in a crash loop can pass its checks between
 * two crashes. Rejects with `HostError`.
 */
async function areStable(services: readonly Task[]): Promise<boolean> {
  const { units, timers, closing } = services[0]!.pipeline;
  const watched = services.flatMap(({ revealed }) => findServiceTraits(revealed.real) ?? [])
    .flatMap(({ name, project, allowsRestarts }) => allowsRestarts ? [] : { unit: name, project });
  const read = () => Promise.all(watched.map((each) => units.readService(each)));
  const before = await read();
  if (!closing.aborted) await pause(SETTLE_MS, timers, closing);
  return (await read()).every((now, index) =>
    now.state !== "crashed" && !hasCrashedSince(before[index]!, now)
  );
}
